"""`vpa`: what the containers of a workload should request, beside what they do."""

import math

from bot.core.args import AppArgs
from bot.core.autoscaling.vertical import Recommendation, VerticalAutoscaler, vertical_autoscalers
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.json_values import pick
from bot.core.objects.quantity import quantity
from bot.core.reply import Button, Buttons, Part, Reply, Table, Text, Tone
from bot.core.rights import FIND
from bot.core.rollouts.deploy_targets import only
from bot.core.workload import Workload

_MODES = {
    "Off": "It only recommends: no pod is changed.",
    "Initial": "It sets the requests of new pods.",
    "InPlaceOrRecreate": "It changes the requests of running pods, and restarts them where it must.",
}


class VpaArgs(AppArgs):
    """Show what an app should request of cpu and memory."""


@query(
    "vpa",
    needs=(*FIND, list_("verticalpodautoscalers.autoscaling.k8s.io")),
    examples=("vpa cart-web", "vpa sts/db in data"),
    keywords=(Keywords("{app}", ("recommend recommendation rightsize oversize overprovision",), rank=940),),
)
async def vpa(ctx: Context, args: VpaArgs) -> Reply:
    workload = only(ctx.app, ctx.app.workloads, lambda label: f"vpa {label} {ctx.at()}")
    found = await vertical_autoscalers(ctx.reader, workload)
    if not found:
        use = Text(f"`{ctx.prefix} top {workload.label}` shows what its pods use now.")
        headline = f"No vertical autoscaler watches {workload.label}, so nothing is recommended."
        return Reply(headline, parts=(use,), place=str(ctx.place))
    one = found[0]
    mode = Text(_MODES.get(one.mode, "It restarts pods to change their requests."))
    if not one.recommendations:
        why = f": {one.waits.rstrip('.')}" if one.waits else ""
        return Reply(
            f"`{one.name}` recommends nothing yet for {workload.label}{why}.", Tone.WAIT, (mode,), str(ctx.place)
        )
    rows = tuple(_row(workload, each) for each in one.recommendations)
    table = Table(("Container", "Resource", "Requests", "Recommended", "Fine between"), rows)
    return Reply(
        f"What {workload.label} should request:",
        parts=(table, mode, *_buttons(ctx, workload, one)),
        place=str(ctx.place),
    )


def _row(workload: Workload, one: Recommendation) -> tuple[str, ...]:
    between = " and ".join(_readable(one.resource, bound) for bound in (one.least, one.most) if bound)
    return (one.container, one.resource, _now(workload, one) or "nothing", _readable(one.resource, one.amount), between)


def _now(workload: Workload, one: Recommendation, part: str = "requests") -> str:
    at = f"spec.template.spec.containers[name={one.container}].resources.{part}.{one.resource}"
    return str(pick(workload.manifest, at) or "")


def _buttons(ctx: Context, workload: Workload, scaler: VerticalAutoscaler) -> tuple[Part, ...]:
    """Offer a button per container whose requests differ, unless the autoscaler sets them itself."""
    if scaler.sets:
        return ()
    buttons = []
    for container in dict.fromkeys(one.container for one in scaler.recommendations):
        words = [
            f"{one.resource}={amount}{_limit(workload, one, amount)}"
            for one in scaler.recommendations
            if one.container == container and (amount := _readable(one.resource, one.amount)) != _now(workload, one)
        ]
        if words:
            line = f"resources {workload.label} {' '.join(words)} --container {container} {ctx.at()}"
            buttons.append(Button(f"Request this for {container}", line))
    return (Buttons(tuple(buttons)),) if buttons else ()


def _limit(workload: Workload, one: Recommendation, amount: str) -> str:
    """The limit too, where the request would be above it."""
    limit = _now(workload, one, "limits")
    return f"/{amount}" if limit and quantity(amount) > quantity(limit) else ""


def _readable(resource: str, amount: str) -> str:
    """Return an amount in whole millicores or mebibytes: recommendations come as `262144k` or `11500n`."""
    try:
        value = quantity(amount)
    except ValueError:
        return amount
    return f"{math.ceil(value * 1000)}m" if resource == "cpu" else f"{math.ceil(value / 2**20)}Mi"
