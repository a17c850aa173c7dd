"""What differs between two states of an object, as people read it."""

from typing import Any

import yaml
from hypothesis import given
from hypothesis import strategies as st

from bot.core.json_values import get_path
from bot.core.objects.diff import diff_objects, render_diff, render_yaml_lines
from bot.core.plan import FieldChange, ObjectChange, ObjectRef
from bot.core.reply import DiffSign

REF = ObjectRef("dev", "apps/v1", "Deployment", "deployments", "shop", "myapp")


def make_deployment(image: str = "myapp:v1", **metadata: Any) -> dict[str, Any]:
    containers = [{"name": "myapp", "image": image}, {"name": "proxy", "image": "envoy:1"}]
    return {
        "kind": "Deployment",
        "metadata": {"name": "myapp", **metadata},
        "spec": {"replicas": 3, "template": {"spec": {"containers": containers}}},
    }


def test_a_new_image_is_one_field_named_by_its_container() -> None:
    assert diff_objects(make_deployment(), make_deployment("myapp:v2")) == (
        FieldChange("spec.template.spec.containers[name=myapp].image", "myapp:v1", "myapp:v2"),
    )


def test_server_managed_fields_are_ignored() -> None:
    noisy = make_deployment(resourceVersion="7", generation=3, managedFields=[{"manager": "x"}])
    noisy["metadata"]["annotations"] = {"steersman.dev/action-id": "a1", "deployment.kubernetes.io/revision": "4"}
    noisy["metadata"]["annotations"]["deprecated.daemonset.template.generation"] = "2"

    assert diff_objects(make_deployment(), noisy | {"status": {"replicas": 3}}) == ()


def test_absent_and_empty_are_the_same() -> None:
    assert diff_objects(make_deployment(), make_deployment(labels={})) == ()


def test_the_first_annotation_is_a_field_of_its_own() -> None:
    after = make_deployment()
    after["spec"]["template"]["metadata"] = {"annotations": {"kubectl.kubernetes.io/restartedAt": "now"}}

    assert diff_objects(make_deployment(), after) == (
        FieldChange('spec.template.metadata.annotations."kubectl.kubernetes.io/restartedAt"', None, "now"),
    )


def test_values_of_secrets_are_never_shown() -> None:
    before: dict[str, Any] = {"kind": "Secret", "data": {"token": "b2xk", "gone": "eA=="}}
    after: dict[str, Any] = {"kind": "Secret", "data": {"token": "bmV3"}, "stringData": {"plain": "hunter2"}}

    text = str(diff_objects(before, after))

    assert "b2xk" not in text
    assert "bmV3" not in text
    assert "hunter2" not in text
    assert "data.token" in text


def test_one_change_reads_as_two_lines_under_its_container() -> None:
    diff = render_diff(ObjectChange(REF, diff_objects(make_deployment(), make_deployment("myapp:v2"))))

    assert diff.title == "deployment/myapp"
    assert diff.lines == (
        (DiffSign.WHERE, "spec.template.spec.containers[name=myapp]"),
        (DiffSign.GONE, "image: myapp:v1"),
        (DiffSign.NEW, "image: myapp:v2"),
    )


def test_changes_at_several_places_show_their_paths() -> None:
    after = make_deployment("myapp:v2")
    after["spec"]["replicas"] = 5

    diff = render_diff(ObjectChange(REF, diff_objects(make_deployment(), after)))

    assert [text for diff_sign, text in diff.lines if diff_sign is DiffSign.WHERE] == [
        "spec",
        "spec.template.spec.containers[name=myapp]",
    ]


def test_an_added_list_reads_as_yaml() -> None:
    after = make_deployment()
    after["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "A", "value": "true"}]

    diff = render_diff(ObjectChange(REF, diff_objects(make_deployment(), after)))

    assert [text for _, text in diff.lines[1:]] == ["env:", "  - name: A", '    value: "true"']


TEXT = st.text("aZ0.-_:#=?!'\"\\ {}[]&*|>%@`,~/éß\n", max_size=12)
JSON = st.recursive(
    st.none() | st.booleans() | st.integers(-99, 99) | TEXT,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(TEXT.filter(bool), inner, max_size=3),
    max_leaves=12,
)


@given(st.dictionaries(TEXT.filter(bool), JSON, max_size=4))
def test_yaml_output_reads_back_the_same(value: dict[str, Any]) -> None:
    text = "\n".join(render_yaml_lines(value))

    assert yaml.safe_load(text) == value


@given(st.dictionaries(st.sampled_from(["a", "b.c", "d/e"]), st.integers(), min_size=1), st.integers())
def test_every_changed_path_leads_back_to_its_value(before: dict[str, int], new: int) -> None:
    key = next(iter(before))
    after = before | {key: new}

    for change in diff_objects(before, after):
        assert get_path(before, change.path) == change.before
        assert get_path(after, change.path) == change.after
