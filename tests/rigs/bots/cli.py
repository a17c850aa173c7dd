"""The command line as the owner of a policy types it, about the example of `deploy/` or an edited one."""

from pathlib import Path

from click.testing import CliRunner, Result

from bot.__main__ import cli

EXAMPLE = str(Path(__file__).parents[3] / "deploy/policy.yaml")


def run_cli(*words: str, **more: str) -> Result:
    return CliRunner().invoke(cli, words, **more)


def join_lines(text: str) -> str:
    """What was printed, without the line breaks of a narrow terminal."""
    return " ".join(text.split())


def write_edited_policy(folder: Path, old: str, new: str) -> str:
    """The example with something else in it."""
    file = folder / "p.yaml"
    text = Path(EXAMPLE).read_text()
    assert text.count(old) == 1
    file.write_text(text.replace(old, new))
    return str(file)
