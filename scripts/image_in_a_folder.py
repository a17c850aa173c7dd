"""Build `deploy/Dockerfile` in a folder, and run the image from there: for machines without a container engine.

    python scripts/image_in_a_folder.py build FOLDER
    python scripts/image_in_a_folder.py run FOLDER [ARGUMENT …]

The instructions come from the Dockerfile itself. The base image is a fresh Debian of the same name, which `mmdebstrap`
makes. `run` starts the image's entry point as its user, on a read-only file system. Both need root.
"""

import json
import os
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

REPOSITORY: Final = Path(__file__).parents[1]
DOCKERFILE: Final = REPOSITORY / "deploy" / "Dockerfile"
_NOTES: Final = "image.json"
_UNSHARE: Final = ("unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
"""Whatever mounts the machine's folders runs in namespaces of its own. Its mounts end with it, even if it is killed,
and are never seen from outside: deleting the folder deletes nothing of the machine."""


@dataclass
class Stage:
    """One stage: its file system in a folder, and what later instructions and `run` need to know of it."""

    root: Path
    environment: dict[str, str] = field(
        default_factory=lambda: {"PATH": "/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin"}
    )
    folder: str = "/"
    user: str = "0:0"
    entrypoint: list[str] = field(default_factory=list)
    command: list[str] = field(default_factory=list)


def parse_instructions(dockerfile: str) -> Iterator[tuple[str, str]]:
    """Each instruction's word and its arguments, long lines joined."""
    lines = [line for line in dockerfile.splitlines() if not line.lstrip().startswith("#")]
    for line in "\n".join(lines).replace("\\\n", "").splitlines():
        if line.strip():
            word, _, rest = line.strip().partition(" ")
            yield word, rest.strip()


def build(folder: Path) -> Stage:
    """Follow every instruction; the last stage is the image."""
    folder.mkdir(parents=True)
    stages: dict[str, Stage] = {}
    stage = Stage(folder)
    for word, rest in parse_instructions(DOCKERFILE.read_text()):
        sys.stdout.write(f"{word} {rest}\n")
        sys.stdout.flush()
        match word:
            case "FROM":
                base, _, name = rest.partition(" AS ")
                stage = Stage(folder / (name or "image"))
                if base in stages:
                    subprocess.run(["cp", "--archive", stages[base].root, stage.root], check=True)
                else:
                    _bootstrap_debian(base, stage.root)
                stages[name or "image"] = stage
            case "RUN":
                _run_step(stage, rest)
            case "COPY":
                _copy(stage, stages, shlex.split(rest))
            case "WORKDIR":
                stage.folder = rest
                _resolve_path(stage, rest).mkdir(parents=True, exist_ok=True)
            case "ENV":
                for name, value in (pair.split("=", 1) for pair in shlex.split(rest)):
                    stage.environment[name] = value.replace("$PATH", stage.environment["PATH"])
            case "USER":
                stage.user = rest
            case "ENTRYPOINT":
                stage.entrypoint = json.loads(rest)
            case "CMD":
                stage.command = json.loads(rest)
            case _:
                raise ValueError(f"{word} is an instruction that this program does not know")
    return stage


def _bootstrap_debian(image: str, root: Path) -> None:
    """The base image `debian:SUITE-slim`, from where this machine takes its own Debian packages."""
    suite = image.removeprefix("debian:").removesuffix("-slim")
    query = ["apt-get", "indextargets", "--format", "$(SITE)", "Created-By: Packages", "Component: main"]
    mirror = subprocess.run(query, check=True, capture_output=True, text=True).stdout.split()[0]
    subprocess.run([*_UNSHARE, "mmdebstrap", "--quiet", "--variant=minbase", suite, root, mirror], check=True)


def _copy(stage: Stage, stages: dict[str, Stage], words: Sequence[str]) -> None:
    """A folder's content goes into the target, a file under its own name, as COPY does it."""
    source = REPOSITORY
    if words[0].startswith("--from="):
        source, words = stages[words[0].removeprefix("--from=")].root, words[1:]
    *names, target = words
    for name in names:
        source_path, to = source / name.lstrip("/"), _resolve_path(stage, target)
        if source_path.is_dir():
            ignored = shutil.ignore_patterns("__pycache__") if source == REPOSITORY else None
            shutil.copytree(source_path, to, symlinks=True, dirs_exist_ok=True, ignore=ignored)
        else:
            shutil.copy2(source_path, to)


def _resolve_path(stage: Stage, path: str) -> Path:
    return stage.root / (Path(stage.folder) / path).relative_to("/")


def _run_step(stage: Stage, line: str) -> None:
    """Carry out a RUN line as root, with this machine's settings for apt and pip."""
    root, settings = shlex.quote(str(stage.root)), "/run/settings"
    variables = {"APT_CONFIG": f"{settings}/apt.conf", "DEBIAN_FRONTEND": "noninteractive"}
    mounts = [
        f"mkdir -p {root}{settings}",
        f"mount -t tmpfs tmpfs {root}{settings}",
        f"apt-config dump Acquire >{root}{settings}/apt.conf",
        f"cp -L /etc/resolv.conf {root}/etc/resolv.conf",
    ]
    if certificates := os.environ.get("PIP_CERT"):
        mounts.append(f"cp {certificates} {root}{settings}/certificates")
        variables["PIP_CERT"] = f"{settings}/certificates"
    code = _run_in_stage(stage, mounts, "0:0", variables, ["/bin/sh", "-c", line])
    if code:
        raise SystemExit(f"the step ended with {code}")


def start(image: Stage, arguments: Sequence[str]) -> int:
    """Run the entry point as the image's user; only the two folders that the Dockerfile names can be written."""
    root = shlex.quote(str(image.root))
    state = f"{root}/var/lib/steersman"
    mounts = [
        f"mount -t tmpfs -o mode=1777 tmpfs {root}/tmp",  # noqa: S108  # the image's own
        f"mount --bind {state} {state}",
        f"mount -o remount,bind,ro {root}",
    ]
    return _run_in_stage(image, mounts, image.user, {}, [*image.entrypoint, *(arguments or image.command)])


def _run_in_stage(
    stage: Stage, mounts: Sequence[str], user: str, variables: Mapping[str, str], command: Sequence[str]
) -> int:
    """Run a command that sees the stage as its whole file system; its mounts end with it."""
    root = shlex.quote(str(stage.root))
    first = [f"mount --bind {root} {root}", f"mount -t proc proc {root}/proc", f"mount --rbind /dev {root}/dev"]
    pairs = [f"{name}={value}" for name, value in {**stage.environment, **variables}.items()]
    enter = ["chroot", f"--userspec={user}", str(stage.root), "env", "--ignore-environment", "-C", stage.folder, *pairs]
    script = " && ".join([*first, *mounts, f"exec {shlex.join([*enter, *command])}"])
    return subprocess.run([*_UNSHARE, "/bin/sh", "-c", script], check=False).returncode


def main(operation: str, directory: str, *arguments: str) -> int:
    folder = Path(directory).absolute()
    if operation == "build":
        image = build(folder)
        notes = {name: value for name, value in vars(image).items() if name != "root"}
        (folder / _NOTES).write_text(json.dumps(notes))
        return 0
    image = Stage(folder / "image", **json.loads((folder / _NOTES).read_text()))
    return start(image, arguments)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
