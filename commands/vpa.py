"""`vpa`: what the containers of a workload should request, beside what they do."""

import math

from bot.core.args import AppArgs
from bot.core.autoscaling.vertical import Recommendation, VerticalAutoscaler, list_vertical_autoscalers
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.json_values import get_path
from bot.core.objects.quantity import parse_quantity
from bot.core.reply import Button, Buttons, Part, Reply, Table, Text, Tone
from bot.core.rights import FIND
from bot.core.rollouts.deploy_targets import choose_workload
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
    group="Capacity",
    keywords=(Keywords("{app}", ("recommend recommendation rightsize oversize overprovision",), rank=940),),
)
async def vpa(ctx: Context, args: VpaArgs) -> Reply:
    workload = choose_workload(ctx.app, ctx.app.workloads, lambda label: f"vpa {label} {ctx.at()}")
    scalers = await list_vertical_autoscalers(ctx.reader, workload)
    if not scalers:
        use = Text(f"`{ctx.prefix} top {workload.label}` shows what its pods use now.")
        headline = f"No vertical autoscaler watches {workload.label}, so nothing is recommended."
        return Reply(headline, parts=(use,), place=str(ctx.place))
    scaler = scalers[0]
    mode = Text(_MODES.get(scaler.mode, "It restarts pods to change their requests."))
    if not scaler.recommendations:
        reason = f": {scaler.pending_reason.rstrip('.')}" if scaler.pending_reason else ""
        return Reply(
            f"`{scaler.name}` recommends nothing yet for {workload.label}{reason}.", Tone.WAIT, (mode,), str(ctx.place)
        )
    rows = tuple(_build_row(workload, recommendation) for recommendation in scaler.recommendations)
    table = Table(("Container", "Resource", "Requests", "Recommended", "Fine between"), rows)
    return Reply(
        f"What {workload.label} should request:",
        parts=(table, mode, *_build_buttons(ctx, workload, scaler)),
        place=str(ctx.place),
    )


def _build_row(workload: Workload, recommendation: Recommendation) -> tuple[str, ...]:
    between = " and ".join(
        _format_amount(recommendation.resource, bound)
        for bound in (recommendation.lower_bound, recommendation.upper_bound)
        if bound
    )
    return (
        recommendation.container,
        recommendation.resource,
        _get_current_amount(workload, recommendation) or "nothing",
        _format_amount(recommendation.resource, recommendation.amount),
        between,
    )


def _get_current_amount(workload: Workload, recommendation: Recommendation, part: str = "requests") -> str:
    path = f"spec.template.spec.containers[name={recommendation.container}].resources.{part}.{recommendation.resource}"
    return str(get_path(workload.manifest, path) or "")


def _build_buttons(ctx: Context, workload: Workload, scaler: VerticalAutoscaler) -> tuple[Part, ...]:
    """Offer a button per container whose requests differ, unless the autoscaler sets them itself."""
    if scaler.controlled_resources:
        return ()
    buttons = []
    for container in dict.fromkeys(recommendation.container for recommendation in scaler.recommendations):
        words = [
            f"{recommendation.resource}={amount}{_format_raised_limit(workload, recommendation, amount)}"
            for recommendation in scaler.recommendations
            if recommendation.container == container
            and (amount := _format_amount(recommendation.resource, recommendation.amount))
            != _get_current_amount(workload, recommendation)
        ]
        if words:
            line = f"resources {workload.label} {' '.join(words)} --container {container} {ctx.at()}"
            buttons.append(Button(f"Request this for {container}", line))
    return (Buttons(tuple(buttons)),) if buttons else ()


def _format_raised_limit(workload: Workload, recommendation: Recommendation, amount: str) -> str:
    """The limit too, where the request would be above it."""
    limit = _get_current_amount(workload, recommendation, "limits")
    return f"/{amount}" if limit and parse_quantity(amount) > parse_quantity(limit) else ""


def _format_amount(resource: str, amount: str) -> str:
    """Return an amount in whole millicores or mebibytes: recommendations come as `262144k` or `11500n`."""
    try:
        value = parse_quantity(amount)
    except ValueError:
        return amount
    return f"{math.ceil(value * 1000)}m" if resource == "cpu" else f"{math.ceil(value / 2**20)}Mi"
