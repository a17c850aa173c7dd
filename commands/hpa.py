"""`hpa`: why a workload has its number of replicas now, and what limits it."""

import math

from bot.core.args import AppArgs
from bot.core.autoscaling.horizontal import build_autoscaler_ref, describe_spec
from bot.core.autoscaling.reasons import explain_replicas
from bot.core.command import Context, get, list_, query
from bot.core.command_words import Keywords, Synonyms
from bot.core.json_values import get_int, get_mapping
from bot.core.listing import pluralize
from bot.core.objects.describe.autoscaler import build_metrics_table, read_metrics
from bot.core.reply import Button, Buttons, Reply, Text, Tone, fields
from bot.core.rights import FIND
from bot.core.rollouts.deploy_targets import choose_scalable_workload

_RAISE_FACTOR = 1.5


class HpaArgs(AppArgs):
    """Tell why an app has its number of replicas now."""


@query(
    "hpa",
    needs=(*FIND, list_("horizontalpodautoscalers.autoscaling"), get("horizontalpodautoscalers.autoscaling")),
    examples=("hpa myapp", "hpa deploy/cart-web on prod"),
    group="Capacity",
    synonyms=("autoscaler", "how many replicas", "how many pods", Synonyms(("replicas",), fallback=True)),
    keywords=(Keywords("{app}", ("autoscale autoscaler hpa scale replica max",), rank=980),),
)
async def hpa(ctx: Context, args: HpaArgs) -> Reply:
    workload = choose_scalable_workload(ctx.app, lambda label: f"hpa {label} {ctx.at()}")
    scaler = await ctx.reader.workloads.find_autoscaler(workload)
    replicas_text = f"{workload.label} has {pluralize(workload.replicas, 'replica')}"
    if scaler is None:
        max_replicas = max(2 * workload.replicas, 2)
        add = (
            f"`{ctx.prefix} autoscale {workload.label} --min {max(workload.replicas, 1)} --max {max_replicas} --cpu 80`"
        )
        return Reply(
            f"{replicas_text}: no autoscaler changes that.", parts=(Text(f"Add one: {add}."),), place=str(ctx.place)
        )
    manifest = await ctx.reader.objects.get(build_autoscaler_ref(workload.place, scaler.name))
    explanation = explain_replicas(manifest, workload.replicas, ctx.now)
    max_replicas = get_int(manifest, "spec.maxReplicas")
    higher = math.ceil(max_replicas * _RAISE_FACTOR)
    raise_line = f"autoscale {workload.label} --max {higher} {ctx.at()}"
    more = (Button(f"Allow up to {higher}", raise_line),) if explanation.at_maximum else ()
    show = Button("Details", f"show hpa/{scaler.name} {ctx.at()}")
    parts = (
        *build_metrics_table(read_metrics(manifest)),
        fields([("Set to", describe_spec(get_mapping(manifest, "spec")))]),
        Buttons((*more, show)),
    )
    tone = Tone.BAD if explanation.failing else Tone.WARN if explanation.at_maximum else Tone.PLAIN
    return Reply(f"{replicas_text}. {explanation.sentence}", tone, parts, str(ctx.place))
