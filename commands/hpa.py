"""`hpa`: why a workload has its number of replicas now, and what limits it."""

import math

from bot.core.args import AppArgs
from bot.core.autoscaling.horizontal import autoscaler_ref, in_words
from bot.core.autoscaling.reasons import reason
from bot.core.command import Context, get, list_, query
from bot.core.command_words import Keywords, Synonyms
from bot.core.json_values import mapping, number
from bot.core.listing import counted
from bot.core.objects.describe.autoscaler import measured, measures
from bot.core.reply import Button, Buttons, Reply, Text, Tone, fields
from bot.core.rights import FIND
from bot.core.rollouts.deploy_targets import scalable

_MORE = 1.5


class HpaArgs(AppArgs):
    """Tell why an app has its number of replicas now."""


@query(
    "hpa",
    needs=(*FIND, list_("horizontalpodautoscalers.autoscaling"), get("horizontalpodautoscalers.autoscaling")),
    examples=("hpa myapp", "hpa deploy/cart-web on prod"),
    synonyms=("autoscaler", "how many replicas", "how many pods", Synonyms(("replicas",), fallback=True)),
    keywords=(Keywords("{app}", ("autoscale autoscaler hpa scale replica max",), rank=980),),
)
async def hpa(ctx: Context, args: HpaArgs) -> Reply:
    workload = scalable(ctx.app, lambda label: f"hpa {label} {ctx.at()}")
    scaler = await ctx.reader.workloads.autoscaler(workload)
    has = f"{workload.label} has {counted(workload.replicas, 'replica')}"
    if scaler is None:
        most = max(2 * workload.replicas, 2)
        add = f"`{ctx.prefix} autoscale {workload.label} --min {max(workload.replicas, 1)} --max {most} --cpu 80`"
        return Reply(f"{has}: no autoscaler changes that.", parts=(Text(f"Add one: {add}."),), place=str(ctx.place))
    manifest = await ctx.reader.objects.get(autoscaler_ref(workload.place, scaler.name))
    why = reason(manifest, workload.replicas, ctx.now)
    most = number(manifest, "spec.maxReplicas")
    higher = math.ceil(most * _MORE)
    raised = f"autoscale {workload.label} --max {higher} {ctx.at()}"
    more = (Button(f"Allow up to {higher}", raised),) if why.at_maximum else ()
    show = Button("Details", f"show hpa/{scaler.name} {ctx.at()}")
    parts = (
        *measured(measures(manifest)),
        fields([("Set to", in_words(mapping(manifest, "spec")))]),
        Buttons((*more, show)),
    )
    tone = Tone.BAD if why.trouble else Tone.WARN if why.at_maximum else Tone.PLAIN
    return Reply(f"{has}. {why.sentence}", tone, parts, str(ctx.place))
