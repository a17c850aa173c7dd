"""What people write to select alerts: `for myapp`, `-l team=payments`, and the name of a rule."""

from typing import Annotated, ClassVar

from pydantic import AfterValidator

from bot.core.alerts.selection import Selection
from bot.core.alerts.settings import list_selected_subjects
from bot.core.args import ANY_OWNER, AppRef, Opt, WidePlaceArgs
from bot.core.command import Context
from bot.core.health.problem import Rule
from bot.core.health.tuning import build_workload_tags
from bot.core.objects.label_selectors import parse_selector_text
from bot.core.objects.lookup import PermittedReads
from bot.core.reply import Note, Tone
from bot.core.text.suggest import find_nearest, join_names


def _check_selector(text: str) -> str:
    parse_selector_text(text)
    return text


def _check_rule(text: str) -> str:
    names = [rule.value for rule in Rule]
    if text.lower() in names:
        return text.lower()
    if near := find_nearest(text, names):
        raise ValueError(f"must be a rule, such as {join_names(near, 'or')}")
    raise ValueError("must be a rule, such as `crash-loop`. The button Why of an alert names its rule")


LabelSelector = Annotated[str, AfterValidator(_check_selector)]
"""A label selector that the bot evaluates itself."""
RuleName = Annotated[str, AfterValidator(_check_rule)]
"""The id of a health rule."""


class SelectorArgs(WidePlaceArgs):
    """For commands about the alerts of a place, or of what has some labels there."""

    cluster_is_whole: ClassVar[bool] = True

    selector: Annotated[LabelSelector | None, Opt("-l", help="only what has these labels", metavar="team=payments")] = (
        None
    )


class SelectionArgs(SelectorArgs):
    """For those that may also be about one app, which must exist."""

    names_owner: ClassVar[bool] = True

    app: Annotated[AppRef | None, ANY_OWNER, Opt("--for", help="only this app: `for myapp`", metavar="app")] = None

    @property
    def selection(self) -> Selection:
        return Selection(str(self.app or ""), self.selector or "")


class EndingArgs(SelectorArgs):
    """For commands that end a setting. Its app is not looked up, because it may be gone."""

    for_: Annotated[
        AppRef | None, ANY_OWNER, Opt("--app", help="only that of this app: `for myapp`", metavar="app")
    ] = None
    id: Annotated[str, Opt(help="which one: `alerts` has a button for each", excludes=("for_", "selector"))] = ""

    @property
    def selection(self) -> Selection:
        return Selection(str(self.for_ or ""), self.selector or "")


async def note_unmatched_labels(ctx: Context, selection: Selection) -> tuple[Note, ...]:
    """Warn where no workload has the labels: a typo would otherwise go unnoticed until an alert is missed."""
    if not selection.selector or ctx.owners:
        return ()
    state = await ctx.alerts.get_state(ctx.place.cluster)
    if any(list_selected_subjects(incident, [ctx.place], selection) for incident in state.incidents):
        return ()
    workloads = await PermittedReads().get(ctx.reader.workloads.list(ctx.namespace), None)
    if workloads is None or any(selection.matches(build_workload_tags(workload)) for workload in workloads):
        return ()
    return (Note(f"No Deployment, StatefulSet or DaemonSet there matches `{selection.selector}` now.", Tone.WARN),)
