"""The table of workload kinds, and the write of a patch to a workload."""

import re
from pathlib import Path

import pytest

from bot.core.args import KIND_WORDS
from bot.core.command import list_, patch
from bot.core.manifests.kinds import APPLIED_KINDS
from bot.core.plan import ClusterWrite, PatchType, Verb, expect_unchanged
from bot.core.rights import CHANGE_PODS, FIND
from bot.core.workload import WorkloadKind, patch_workload
from bot.kube.workloads import parse_workload

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize("kind", WorkloadKind)
def test_every_kind_can_be_typed_found_changed_and_applied(kind):
    assert KIND_WORDS[kind.short] is KIND_WORDS[kind.full_name] is kind
    assert list_(kind.full_name) in FIND
    assert patch(kind.full_name) in CHANGE_PODS
    assert kind.full_name in {applied.full_name for applied in APPLIED_KINDS if applied.runs_pods}


@pytest.mark.parametrize("kind", WorkloadKind)
def test_a_patch_is_strategic_and_expects_the_named_fields_unchanged(kind):
    manifest = {"metadata": {"name": "web", "namespace": "shop", "uid": "u1"}, "spec": {"minReadySeconds": 5}}
    workload = parse_workload(kind, "dev", manifest)
    body = {"spec": {"minReadySeconds": 10}}
    expects = expect_unchanged("u1", manifest, "spec.minReadySeconds")

    write = patch_workload(workload, body, "spec.minReadySeconds")

    assert write == ClusterWrite(workload.ref, Verb.PATCH, body, PatchType.STRATEGIC, expects)


def test_no_code_compares_with_one_kind_because_mypy_would_not_flag_it_for_a_new_kind():
    comparison = re.compile(rf"(\bis|\bis not|==|!=) Kind\.({'|'.join(kind.name for kind in WorkloadKind)})\b")
    sources = [*ROOT.glob("bot/**/*.py"), *ROOT.glob("commands/*.py")]

    assert sources
    assert [str(source.relative_to(ROOT)) for source in sources if comparison.search(source.read_text())] == []
