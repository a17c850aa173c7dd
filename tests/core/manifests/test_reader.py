"""YAML to apply: what is accepted, in which order, and what is refused on which line before a cluster is asked."""

from pathlib import Path

import pytest

from bot.core.errors import Refused
from bot.core.manifests.pasted import decode_file
from bot.core.manifests.reader import read_contents, read_manifests

SEED = Path(__file__).parents[2].joinpath("rigs/data/seed_application.yaml").read_text()
WITHOUT_SECRET = "\n---\n".join(part for part in SEED.split("\n---\n") if "kind: Secret" not in part)
CONFIG = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\n"
ROLE = "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {name: reader}\n"
SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {name: keys}\n"  # pragma: allowlist secret
JOB = "apiVersion: batch/v1\nkind: Job\nmetadata: {name: once}\nspec:\n"


def read_refusal(text: str) -> str:
    with pytest.raises(Refused) as refused:
        read_manifests(text)
    return f"{refused.value.message} {refused.value.hint}"


def test_dependencies_of_pods_are_ordered_before_the_pods() -> None:
    assert [manifest.kind.kind for manifest in read_manifests(WITHOUT_SECRET)] == [
        "StorageClass", "ConfigMap", "PersistentVolumeClaim", "Service", "Deployment", "HorizontalPodAutoscaler",
        "Ingress",
    ]  # fmt: skip


def test_fields_added_by_the_cluster_are_left_out() -> None:
    text = (
        "apiVersion: v1\nkind: ConfigMap\nstatus: {a: b}\n"
        "metadata:\n  name: settings\n  uid: u\n  resourceVersion: '7'\n  managedFields: [{manager: kubectl}]\n"
        "  annotations: {kubectl.kubernetes.io/last-applied-configuration: '{}', steersman.dev/action-id: a1}\n"
    )

    [manifest] = read_manifests(text)

    assert manifest.body == {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}}


def test_words_without_quotes_mean_what_kubectl_takes_them_for() -> None:
    words = "[0644, 0x1F, 1_000, 0.5, 1e3, yes, off, ~, 1.2.3, 08, .inf, '5']"

    [manifest] = read_manifests(f"{JOB}  all: {words}\n")

    assert manifest.body["spec"] == {"all": [420, 31, 1000, 0.5, 1000.0, True, False, None, "1.2.3", 8.0, ".inf", "5"]}


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("", "There is no object in this text."),
        (f"{CONFIG}data:\n\ta: b", "Line 5: This line is indented with a tab, but YAML takes only spaces."),
        (f"{CONFIG}data:\n  a: b\n\tc: d", "Line 6: This line is indented with a tab"),
        (f"{CONFIG}data:\n\xa0\xa0a: b", "Line 5: Column 1 holds the character no-break space (U+00A0)"),
        (f"```\n{CONFIG}data:\n  a:\xa0b\n```", "Line 6: Column 5 holds the character no-break space"),
        (f"{CONFIG}data:\n  a\u200b: b", "Line 5: Column 4 holds the character zero width space (U+200B)"),
        (f"Here it is\n```yaml\n{CONFIG}```", "Line 1: This is not a Kubernetes object."),
        ("kind: List\nitems:\n- {apiVersion: v1, kind: ConfigMap}", "Line 3: ConfigMap has no valid `metadata.name`."),
        (f"{ROLE}---\n{SECRET}data: {{a: aHVudGVyMg==}}\n---\n{CONFIG}", "Nor do I apply: Role reader."),
        (f"{CONFIG}---\n{SECRET}stringData: {{a: hunter2}}", "Line 8 looks like a secret"),
        (f"{CONFIG}---\n{ROLE}spec: {{password: hunter2}}", "Line 8 looks like a secret"),
        ("just words", "Line 1: This is not a Kubernetes object."),
        (f"{CONFIG}data: {{a: b, a: c}}", "Line 4: `a` appears twice; first on line 4."),
        (f"{CONFIG}---\n{CONFIG}", "Line 5: ConfigMap settings is on line 1 already."),
        (f"{CONFIG}data: &all {{a: b}}", "Line 4: Anchors (&) and aliases (*) are not supported"),
        (f"{CONFIG}data: {'[' * 40}", "nested more than 32 deep"),
        (f"{CONFIG}data: !!binary aGk=", "Line 4: The tag"),
        (f"{CONFIG}data:\n  url: ${{DB_URL}}", "Line 5: `${DB_URL}` is a placeholder. Write its value"),
        (f"{CONFIG}data:\n  DB_PASSWORD: hunter2", "Line 5: This looks like a secret"),
        (f"{CONFIG}data:\n  DB_PASSWORD: '***'", "Line 5: This value is hidden."),
        (f"{CONFIG}data:\n  f: |\n    db.password=***\n", "Line 5: This value is hidden."),
        ("apiVersion: v1\nkind: Secret\nmetadata: {name: a}", "Line 2: I do not apply Secret of v1."),
        ("apiVersion: v1\nkind: Pod\nmetadata: {name: a}", "Use a Deployment"),
        ("apiVersion: extensions/v1beta1\nkind: Ingress", "Write `apiVersion: networking.k8s.io/v1`."),
        ("apiVersion: rbac.authorization.k8s.io/v1\nkind: Role", "The people who run the cluster create it."),
        ("apiVersion: v1\nkind: ConfigMap\nmetadata: {generateName: a-}", "I do not apply `metadata.generateName`."),
        ("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ../x}", "ConfigMap has no valid `metadata.name`."),
        ("apiVersion: v1\nkind: ConfigMap", "ConfigMap has no valid `metadata.name`."),
        ("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, labels: {n: 1}}", "The labels of a must be texts."),
    ],
)
def test_invalid_manifest_is_refused_with_its_line(text: str, says: str) -> None:
    refusal_text = read_refusal(text)

    assert says in refusal_text
    assert "hunter2" not in refusal_text


def test_a_shell_and_a_file_may_use_their_own_placeholders() -> None:
    shell = f'{JOB}  command: [sh, -c, "echo ${{HOME}}"]\n'
    file = f"{CONFIG}data:\n  app.properties: |\n    url=${{host}}/x\n    port=1\n"

    assert len(read_manifests(shell) + read_manifests(file)) == 2


FILE = f"{CONFIG}data:\n  notes: |\n    ```\n    \tPrix:\xa010\n    \xa0é\n    ```\n"


@pytest.mark.parametrize(
    "content",
    [
        f"```yaml\n{FILE}```\n".encode(),
        f"\n~~~\n{FILE}~~~".encode(),
        f"```{FILE}```".encode(),
        f"```yml\n---\n{FILE}```\n".replace("\n", "\r\n").encode("utf-8-sig"),
        FILE.replace("\n", "\r\n").encode("utf-16"),
    ],
)
def test_fences_and_encodings_change_no_value(content: bytes) -> None:
    [manifest] = read_manifests(decode_file(content))

    assert manifest.body["data"] == {"notes": "```\n\tPrix:\xa010\n\xa0é\n```\n"}


def test_fences_on_the_lines_of_the_text_and_around_each_object_are_removed() -> None:
    [inline] = read_manifests(f"```{CONFIG}data:\n  a: b```")

    assert inline.body["data"] == {"a": "b"}
    assert len(read_manifests(f"```yaml\n{CONFIG}```\n\n```yaml\n{JOB}```")) == 2


def test_other_kinds_and_a_secret_without_values_are_set_aside() -> None:
    contents = read_contents(f"{ROLE}---\n{CONFIG}---\n{SECRET}")

    assert [manifest.name for manifest in contents.manifests] == ["settings"]
    assert [(entry.kind, entry.line) for entry in contents.skipped] == [("Role", 2), ("Secret", 10)]
