"""Who wrote which fields of an object, as managedFields tell it."""

from datetime import UTC, datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bot.core.json_values import Json, JsonValue
from bot.core.objects.managed_fields import describe_fields, list_edits, name_tool

IMAGE: Json = {"f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"web"}': {".": {}, "f:image": {}}}}}}}
REPLICAS: Json = {"f:spec": {"f:replicas": {}}}


def make_entry(manager: str, operation: str = "Update", time: str = "", sub: str = "", fields: Json = IMAGE) -> Json:
    return {
        "manager": manager,
        "operation": operation,
        "fieldsV1": fields,
        **({"time": time} if time else {}),
        **({"subresource": sub} if sub else {}),
    }


def make_managed_object(*entries: JsonValue) -> Json:
    return {"metadata": {"managedFields": entries}}


def test_the_newest_writer_comes_first_and_one_without_a_time_last() -> None:
    fields_edits = list_edits(
        make_managed_object(
            make_entry("old", time="2026-11-01T00:00:00Z"),
            make_entry("ancient"),
            make_entry("new", time="2026-11-02T00:00:00Z"),
        )
    )

    assert [edit.manager for edit in fields_edits] == ["new", "old", "ancient"]
    assert fields_edits[0].at == datetime(2026, 11, 2, tzinfo=UTC)
    assert fields_edits[0].fields == ("spec.template.spec.containers[name=web].image",)


@pytest.mark.parametrize(
    ("one", "who", "wanted"),
    [
        (make_entry("kubectl-edit"), "kubectl edit", True),
        (make_entry("kubectl-client-side-apply"), "kubectl apply", True),
        (make_entry("kubectl", "Apply"), "kubectl apply", True),
        (make_entry("kubectl", sub="scale", fields=REPLICAS), "kubectl scale", True),
        (make_entry("argocd-controller"), "Argo CD", True),
        (make_entry("helm-controller"), "Flux (Helm)", True),
        (make_entry("helm"), "Helm", True),
        (make_entry("k9s"), "k9s", True),
        (make_entry("kube-controller-manager", sub="scale", fields=REPLICAS), "an autoscaler", True),
        (make_entry("kube-controller-manager", sub="status"), "Kubernetes itself", False),
        (make_entry("kube-controller-manager"), "Kubernetes itself", False),
        (make_entry("helm", sub="status"), "Helm", False),
    ],
)
def test_writers_are_called_as_people_call_them(one: Json, who: str, wanted: bool) -> None:
    [fields_edit] = list_edits(make_managed_object(one))

    assert (fields_edit.tool_name, fields_edit.is_intentional) == (who, wanted)


def test_scale_and_apply_are_distinguished_from_an_update() -> None:
    fields_edits = list_edits(
        make_managed_object(make_entry("a", sub="scale"), make_entry("b", "Apply"), make_entry("c"))
    )

    assert {edit.manager: edit.method for edit in fields_edits} == {
        "a": "update of scale",
        "b": "server-side apply",
        "c": "update",
    }


def test_fields_get_readable_names_with_the_most_relevant_first() -> None:
    fields: Json = {
        "f:metadata": {"f:labels": {"f:app": {}}, "f:annotations": {"f:a.b/c": {}, "f:steersman.dev/action-id": {}}},
        "f:spec": {
            "f:progressDeadlineSeconds": {},
            "f:replicas": {},
            "f:template": {
                "f:spec": {
                    "f:containers": {
                        'k:{"name":"web"}': {
                            "f:env": {'k:{"name":"DB_URL"}': {".": {}, "f:name": {}, "f:value": {}}},
                            "f:image": {},
                            "f:ports": {'k:{"containerPort":80,"protocol":"TCP"}': {".": {}, "f:containerPort": {}}},
                        }
                    }
                }
            },
        },
        "f:status": {"f:replicas": {}},
    }
    [fields_edit] = list_edits(make_managed_object(make_entry("kubectl-create", fields=fields)))

    assert describe_fields(fields_edit.fields[:0]) == ""
    assert describe_fields(fields_edit.fields).startswith("image of web, replicas, ")
    assert "env DB_URL of web" in describe_fields(fields_edit.fields)
    assert "steersman.dev/action-id" not in " ".join(fields_edit.fields)
    assert describe_fields(fields_edit.fields).endswith(" more")
    assert describe_fields(("metadata.labels.app", 'metadata.annotations."a.b/c"')) == "label app, annotation a.b/c"


def test_kubectls_managers_are_its_commands() -> None:
    assert name_tool("kubectl-set") == "kubectl set"
    assert name_tool("somebody") == "somebody"


JUNK = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=8),
    lambda inner: (
        st.lists(inner, max_size=3)
        | st.dictionaries(st.sampled_from(["f:a", "k:{}", 'k:{"name":7}', "k:[", "v:1", ".", "f:x.y", "f:", ""]), inner)
    ),
    max_leaves=8,
)


@given(JUNK, JUNK)
def test_no_managed_fields_are_a_bug(whole: JsonValue, fields: JsonValue) -> None:
    for manifest in (
        make_managed_object(whole),
        make_managed_object({"manager": fields, "fieldsV1": fields, "time": whole}),
        {"metadata": whole},
    ):
        for fields_edit in list_edits(manifest):
            assert isinstance(describe_fields(fields_edit.fields), str)
            assert isinstance(fields_edit.tool_name, str)
