"""What a person is told beside a change, where it depends on what others wrote."""

import json

import pytest
from rigs.fakes.planning import make_revision, make_workload

from bot.core.reply import Tone
from bot.core.rollouts.change_warnings import warn_of_owner, warn_of_undo
from bot.core.workload import Owner, RevertTrigger


@pytest.mark.parametrize(
    ("applied", "warns"),
    [("myapp:v1", False), ("myapp:v2", True), ("", True)],
    ids=["the older version", "the version that is undone", "no image"],
)
def test_an_apply_is_warned_of_only_where_it_may_bring_back_what_is_undone(applied: str, warns: bool) -> None:
    containers = [{"name": "myapp", "image": applied}] if applied else []
    text = json.dumps({"spec": {"template": {"spec": {"containers": containers}}}})
    now = make_workload(
        images={"myapp": "myapp:v2"}, annotations={"kubectl.kubernetes.io/last-applied-configuration": text}
    )

    notes = warn_of_undo(now, make_revision(now, 1, "myapp:v1"), "/k8s")

    assert any("the next apply may revert this" in note.text for note in notes) is warns


@pytest.mark.parametrize(
    ("owner", "text"),
    [
        (Owner("Argo CD", "s", RevertTrigger.SYNC), "Argo CD (`s`) owns deploy/myapp"),
        (Owner("Helm", "shop", RevertTrigger.UPGRADE), "next upgrade may revert this"),
        (Owner("Flux", "shop", RevertTrigger.DRIFT), "its next upgrade or its drift detection may revert this."),
        (Owner("Kafka", "main", RevertTrigger.OPERATOR), "its operator may revert this. Change the Kafka to keep it."),
    ],
)
def test_owner_warning_says_how_the_change_may_be_reverted(owner: Owner, text: str) -> None:
    note = warn_of_owner(owner, "deploy/myapp")

    assert text in note.text
    assert note.tone is Tone.WARN
