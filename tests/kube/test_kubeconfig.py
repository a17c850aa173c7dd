"""Kubeconfigs are read as kubectl reads them, and what cannot be used safely is refused."""

import base64
import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from rigs.network.recording_server import write_config
from rigs.oracle.kubectl import KUBECTL, needs_kubectl

from bot.core.errors import NotFound, Refused
from bot.kube.kubeconfig import list_contexts, load_context

HERE = "https://127.0.0.1:6443"


def make_kubeconfig(current: str | None, *names: str, server: str = "here", **more: Any) -> str:
    """A kubeconfig with a context, a cluster and a user for each name; the server and the token tell whose they are."""
    return yaml.safe_dump(
        {
            **({} if current is None else {"current-context": current}),
            "contexts": [{"name": name, "context": {"cluster": name, "user": name}} for name in names],
            "clusters": [
                {"name": name, "cluster": {"server": f"https://{name}.{server}", "certificate-authority": "ca.crt"}}
                for name in names
            ],
            "users": [{"name": name, "user": {"token": f"{name}-{server}"}} for name in names],
            **more,
        }
    )


SEVERAL = {
    "the first current context wins": {"a": make_kubeconfig("dev", "dev"), "b": make_kubeconfig("prod", "prod")},
    "an empty current context is none": {"a": make_kubeconfig("", "dev"), "b": make_kubeconfig("prod", "prod")},
    "a file without a current context": {"a": make_kubeconfig(None, "dev"), "b": make_kubeconfig("prod", "prod")},
    "a current context from another file": {"a": make_kubeconfig("prod", "dev"), "b": make_kubeconfig(None, "prod")},
    "an empty file is skipped": {"a": "", "b": make_kubeconfig("prod", "prod")},
    "a file of comments is skipped": {"a": "# later\n", "b": make_kubeconfig("prod", "prod")},
    "null sections are empty": {"a": "contexts: null\ncurrent-context: null\n", "b": make_kubeconfig("prod", "prod")},
    "of one name the first wins whole": {
        "a": make_kubeconfig("dev", "dev", server="first"),
        "b": make_kubeconfig("dev", "dev", "prod", server="second"),
    },
    "folders of their own": {"one/a": make_kubeconfig("prod", "dev"), "two/b": make_kubeconfig(None, "prod")},
    "the first of several documents": {"a": f"{make_kubeconfig('dev', 'dev')}---\n{make_kubeconfig('prod', 'prod')}"},
    "unknown keys are ignored": {"a": make_kubeconfig("dev", "dev", preferences={"colors": True}, more=[1])},
}


@needs_kubectl
@pytest.mark.parametrize("files", SEVERAL.values(), ids=SEVERAL)
def test_several_files_are_merged_as_kubectl_merges_them(tmp_path: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        file = tmp_path / name
        file.parent.mkdir(exist_ok=True)
        file.write_text(text)
        (file.parent / "ca.crt").write_text(f"the authority in {file.parent.name}")
    search_path = os.pathsep.join([str(tmp_path / "missing"), "", *(str(tmp_path / name) for name in files)])
    view = ("config", "view", "--minify", "--raw", "--flatten", "--output", "json")
    kubectl_result = subprocess.run(
        [str(KUBECTL), *view], env={"KUBECONFIG": search_path, "HOME": str(tmp_path)}, capture_output=True, check=True
    )
    expected = json.loads(kubectl_result.stdout)

    chosen = load_context(search_path)

    assert chosen.context.name == expected["current-context"]
    assert chosen.user.token == expected["users"][0]["user"]["token"]
    cluster = expected["clusters"][0]["cluster"]
    assert chosen.cluster.server == cluster["server"]
    authority = (chosen.cluster_folder / chosen.cluster.certificate_authority).read_text()
    assert authority.encode() == base64.b64decode(cluster["certificate-authority-data"])


def test_the_first_current_context_of_several_files_wins(tmp_path: Path) -> None:
    (tmp_path / "dev.yaml").write_text(make_kubeconfig("dev", "dev"))
    (tmp_path / "prod.yaml").write_text(make_kubeconfig("prod", "prod"))

    kube_contexts = list_contexts(f"{tmp_path}/dev.yaml:{tmp_path}/prod.yaml")

    assert [(context.name, context.current) for context in kube_contexts] == [("dev", True), ("prod", False)]


@pytest.mark.parametrize(
    "encode",
    [
        lambda text: b"\xef\xbb\xbf" + text.encode(),
        lambda text: text.encode("utf-16"),
        lambda text: text.replace("\n", "\r\n").encode(),
        lambda text: json.dumps(yaml.safe_load(text), indent="\t").encode(),
    ],
    ids=["byte order mark", "UTF-16", "CRLF", "JSON with tabs"],
)
def test_a_file_may_be_saved_by_any_editor(tmp_path: Path, encode: Any) -> None:
    (tmp_path / "config").write_bytes(encode(make_kubeconfig("dev", "dev", "prod")))

    assert [kube_context.name for kube_context in list_contexts(f"{tmp_path}/config")] == ["dev", "prod"]


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("users:\n- name: bot\n  user:\n\ttoken: hunter2", r"is not YAML \(line 4\)"),
        ("users: [{name: bot, user: {token: [hunter2]}}]", r"Expected `str`, got `array` - at `\$\.users\[0\]"),
        ("contexts: [{name: 17}]", r"Expected `str`, got `int` - at `\$\.contexts\[0\]\.name`"),
        ("contexts: [{name: dev}, {name: dev}]", "names the context dev twice"),
        ("{{{", "is not YAML"),
        ("- 1", "is not a kubeconfig"),
        ("contexts: 3", "is not a kubeconfig"),
        ("just words", "is not a kubeconfig"),
        ("\x00", "is not YAML"),
    ],
)
def test_a_file_that_is_no_kubeconfig_is_refused_without_quoting_it(tmp_path: Path, text: str, words: str) -> None:
    path = tmp_path / "config"
    path.write_text(text + "\n# token: hunter2\n")

    with pytest.raises(Refused, match=words) as raised:
        load_context(str(path))

    assert f"{path}" in raised.value.message
    assert "hunter2" not in f"{raised.value.message} {raised.value.__cause__}"


def test_a_missing_file_says_where_to_name_another(tmp_path: Path) -> None:
    with pytest.raises(NotFound, match="No kubeconfig") as raised:
        load_context(f"{tmp_path}/none")
    assert "KUBECONFIG" in raised.value.hint


def test_a_folder_is_no_kubeconfig(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="cannot be read") as raised:
        load_context(str(tmp_path))
    assert "is a file" in raised.value.hint


@pytest.mark.parametrize("text", ["", "users: [{}]", "current-context: ''"])
def test_a_file_without_a_current_context_asks_for_one(tmp_path: Path, text: str) -> None:
    (tmp_path / "config").write_text(text)

    with pytest.raises(NotFound, match="no current context"):
        load_context(f"{tmp_path}/config")


def test_an_unknown_context_is_answered_with_the_nearest(tmp_path: Path) -> None:
    with pytest.raises(NotFound, match="no context prdo") as raised:
        load_context(str(write_config(tmp_path / "config", HERE)), "prdo")
    assert "prod" in raised.value.hint


@pytest.mark.parametrize(
    ("parts", "words"),
    [
        ({"user": {}}, "has no credential"),
        ({"user": {"token": ""}}, "has no credential"),
        ({"user": {"token": None}}, "has no credential"),
        ({"user": {"token": "t", "as": "root"}}, "impersonates another user"),
        ({"user": {"token": "t", "as-groups": ["system:masters"]}}, "impersonates another user"),
        ({"user": {"token": "t", "as-user-extra": {"a": ["b"]}}}, "impersonates another user"),
        ({"user": {"auth-provider": {"name": "gcp"}}}, "auth provider gcp"),
        ({"context": {"cluster": "here"}}, "names no user"),
        ({"context": {"user": "bot"}}, "names no cluster"),
        (
            {"context": {"cluster": "here", "user": "nobody"}},
            "names the user nobody, which the kubeconfig does not hold",
        ),
        ({"context": {"cluster": "away", "user": "bot"}}, "names the cluster away"),
        ({"cluster": {"server": "http://api.corp:8080"}}, "unencrypted"),
        (
            {"cluster": {"server": "http://localhost:8080", "proxy-url": "http://proxy.corp:1"}},
            "unencrypted .* to the proxy proxy.corp",
        ),
        ({"cluster": {"server": "api.corp"}}, "no usable server address"),
        ({"cluster": {"server": "https://api.corp:port"}}, "no usable server address"),
        ({"cluster": {"server": "https://[::1"}}, "no usable server address"),
    ],
)
def test_a_context_that_cannot_be_used_safely_is_refused(tmp_path: Path, parts: dict[str, Any], words: str) -> None:
    with pytest.raises(Refused, match=words):
        load_context(str(write_config(tmp_path / "config", HERE, **parts)))


def test_a_user_is_never_printed_with_its_credential(tmp_path: Path) -> None:
    user = {"token": "hunter2", "password": "hunter2"}  # pragma: allowlist secret
    context_entry = load_context(str(write_config(tmp_path / "config", HERE, user=user)))

    assert "hunter2" not in repr(context_entry)


FIRST_READS = """
import os, sys
from concurrent.futures import ThreadPoolExecutor
from bot.kube.kubeconfig import _parse_file
text = b"{clusters: [{name: a, cluster: {server: x}}], users: [{name: a, user: {}}], contexts: [{name: a}]}"
for _ in range(20):
    if not os.fork():
        sys.setswitchinterval(1e-6)
        list(ThreadPoolExecutor(8).map(_parse_file, [text] * 8, "abcdefgh"))
        os._exit(0)
    print(os.wait()[1], flush=True)
"""


def test_a_new_process_reads_several_kubeconfigs_at_once_without_crashing() -> None:
    done = subprocess.run([sys.executable, "-c", FIRST_READS], capture_output=True, text=True, check=True)

    assert done.stdout.split() == ["0"] * 20
