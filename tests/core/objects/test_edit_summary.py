"""The fields that a tool manages are never passed off as those that it changed."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from bot.core.objects.edit_summary import describe_edit
from bot.core.objects.managed_fields import FieldsEdit
from bot.core.workload import Revision, WorkloadKind

AT = datetime(2026, 1, 5, tzinfo=UTC)
IMAGES = tuple(f"spec.template.spec.containers[name={name}].image" for name in ("proxy", "web"))
HELM = FieldsEdit("helm", "Apply", "", AT, (*IMAGES, "spec.replicas"))


def build_revision(number, seconds, image):
    pod = {"spec": {"containers": [{"name": "proxy", "image": "proxy:v1"}, {"name": "web", "image": image}]}}
    return Revision(number, f"web-{number}", f"uid-{number}", AT + timedelta(seconds=seconds), (), "", {}, pod)


OLD, NEW = build_revision(1, -600, "web:v1"), build_revision(2, 1, "web:v2")


def test_edit_is_described_by_the_revision_that_it_made():
    assert describe_edit(HELM, WorkloadKind.DEPLOYMENT, (OLD, NEW)) == "changed image of web (revision 2)"


@pytest.mark.parametrize(
    "revisions",
    [
        (),
        (NEW,),
        (OLD, build_revision(2, -60, "web:v2")),
        (OLD, build_revision(2, 60, "web:v2")),
        (OLD, replace(NEW, number=3)),
        (OLD, replace(NEW, annotations={"deployment.kubernetes.io/revision-history": "1"})),
        (OLD, NEW, build_revision(3, 1, "web:v3")),
        (build_revision(1, 0, "web:v1"), build_revision(2, 8, "web:v2")),  # it created the workload; another wrote next
    ],
)
def test_an_edit_that_no_revision_explains_names_what_its_tool_manages(revisions):
    assert describe_edit(HELM, WorkloadKind.DEPLOYMENT, revisions) == (
        "not known what changed; it manages image of proxy, image of web, replicas"
    )


def test_an_edit_is_not_blamed_for_the_revision_of_another_writer():
    other = replace(HELM, fields=(IMAGES[0], "spec.replicas"))

    assert describe_edit(other, WorkloadKind.DEPLOYMENT, (OLD, NEW)).startswith("not known what changed")
