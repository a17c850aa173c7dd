"""The command line: options and exit codes of each `steersman` command.

The work is wired in `bot.runtime.wiring`. This module imports little besides click, so that `--help` is fast: each
command imports its own heavy dependencies.

Exit codes: 0 done, 1 a bug, 2 something that the message explains, 130 interrupted.
"""

import sys
from pathlib import Path

import click

from bot.cli.process import get_script_input, pause_gc_for_imports
from bot.core.errors import SteersmanError


class _Steersman(click.Group):
    """A command group that turns errors into a message and an exit code."""

    def invoke(self, ctx: click.Context) -> None:
        try:
            code = super().invoke(ctx) or 0
        except (click.exceptions.Exit, BrokenPipeError):
            raise  # click handles these itself
        except (KeyboardInterrupt, click.Abort):
            code = 130
        except Exception as error:
            debug = ctx.params["debug"]
            as_json = ctx.invoked_subcommand == "run" and _is_json_logging()
            if not as_json and (debug or isinstance(error, click.ClickException)):
                raise
            code, message, hint = _describe_error(error)
            if as_json:
                from bot.runtime.wiring import log_exit

                log_exit(message, hint, error if debug else None)
            else:
                click.echo(f"{message}\n{hint}".rstrip(), err=True)
        ctx.exit(code)


def _describe_error(error: Exception) -> tuple[int, str, str]:
    """Return the exit code, what happened, and what to do next."""
    match error:
        case SteersmanError():
            return 2, error.message, error.hint
        case click.ClickException():
            return error.exit_code, error.format_message(), ""
        case _:
            return 1, f"This is a bug in Steersman ({type(error).__name__}); with --debug it shows where.", ""


def _is_json_logging() -> bool:
    from bot.settings import is_json_logging

    return is_json_logging()


def _show_version(ctx: click.Context, _option: click.Parameter, requested: bool) -> None:
    if requested:
        click.echo(_format_version())
        ctx.exit()


def _format_version() -> str:
    from importlib import metadata

    return f"steersman {metadata.version('steersman')}"


@click.group(cls=_Steersman, context_settings={"help_option_names": ["-h", "--help"]})
@click.option("--debug", is_flag=True, help="Show where in the program an error came from.")
@click.option(
    "--version", is_flag=True, is_eager=True, expose_value=False, callback=_show_version, help="Print the version."
)
def cli(debug: bool) -> None:
    """Steer Kubernetes by typing what you want: deploy, scale, follow, undo."""


_FILE = click.Path(exists=True, dir_okay=False, path_type=Path)


@cli.command()
@click.option("--policy", type=_FILE, metavar="FILE", help="Use this policy file; edits apply at once.")
@click.option(
    "--kubeconfig",
    type=click.Path(path_type=Path),
    metavar="FILE",
    help="Write an administrator's login for kubectl to this new file; it is deleted when the demo ends.",
)
def demo(policy: Path | None, kubeconfig: Path | None) -> int:
    """Try it: two simulated clusters and a guided tour.

    It needs no Slack, no cluster and no token. Lines on standard input are run as a script, and answered in plain text.
    """
    with pause_gc_for_imports():
        from bot.cli.chat import run_demo
        from bot.settings import read_settings

    if policy is not None:
        from bot.cli.demo_policy import run_trial

        return run_trial(read_settings(), policy, get_script_input(), kubeconfig)
    return run_demo(read_settings(), get_script_input(), kubeconfig)


@cli.command()
@click.option("--context", metavar="NAME", help="Context of the kubeconfig, if not its current one.")
@click.option(
    "--kubeconfig",
    type=_FILE,
    help="The kubeconfig, if not the usual one.",
)
@click.option("-n", "--namespace", metavar="NAME", help="The namespace for commands that name none.")
@click.option("--yes", is_flag=True, help="Write without asking; for scripts.")
def console(context: str | None, kubeconfig: Path | None, namespace: str | None, yes: bool) -> int:
    """The same chat on a real cluster, as the kubeconfig's own user.

    Every write shows its change and asks first, unless --yes. Lines on standard input are run as a script.
    """
    with pause_gc_for_imports():
        from bot.cli.chat import run_console
        from bot.settings import read_settings

    settings = read_settings()
    if kubeconfig is not None:
        settings = settings.model_copy(update={"kubeconfig": kubeconfig})
    return run_console(settings, context, namespace, yes, get_script_input())


@cli.group()
def policy() -> None:
    """Check a policy, explain it, or print its schema."""


@policy.command()
@click.argument("file", type=_FILE)
def check(file: Path) -> None:
    """Validate the policy in FILE, and list its errors by line (exit code 2)."""
    from bot.cli.policy import check_policy_file

    click.echo(check_policy_file(file))


_POLICY = click.option(
    "--policy",
    "file",
    type=click.Path(dir_okay=False, path_type=Path),
    default=Path("policy.yaml"),
    show_default=True,
    help="The policy's file.",
)


@policy.command()
@_POLICY
@click.option("--as", "person", metavar="PERSON", required=True, help="Who would type it: a name or an id.")
@click.option("--in", "channel", metavar="CHANNEL", default="", help="The channel they would type it in.")
@click.argument("line")
def explain(file: Path, person: str, channel: str, line: str) -> None:
    """Explain the policy's decision on LINE: the rule, the identity it would run as, and who else may run it."""
    from bot.cli.policy import show_explanation
    from bot.core.policy.explain import ExplainInput
    from bot.settings import read_settings

    show_explanation(file, ExplainInput(person, line, channel), read_settings().command)


@policy.command()
def schema() -> None:
    """Print the JSON schema of the policy's file, for editors."""
    from bot.cli.policy import render_schema

    click.echo(render_schema(), nl=False)


@cli.command()
@_POLICY
@click.option("--cluster", metavar="NAME", help="Which of the policy's clusters, where it has several.")
@click.option(
    "--mode",
    type=click.Choice(["person", "role"]),
    help="The identity with which people act on the cluster, if not the policy's.",
)
@click.option("--constrained", is_flag=True, help="Limit what the bot may do as others (Kubernetes 1.36).")
@click.option("--account", default="steersman/steersman", show_default=True, help="The bot's namespace/ServiceAccount.")
@click.option("--report", is_flag=True, help="List who can make the same changes without the bot.")
@click.option("--audit", is_flag=True, help="Exit with 2 if the login of --context has too many rights for a bot.")
@click.option("--context", metavar="NAME", help="The kubeconfig's context that --report and --audit ask.")
def rbac(
    file: Path,
    cluster: str | None,
    mode: str | None,
    constrained: bool,
    account: str,
    report: bool,
    audit: bool,
    context: str | None,
) -> int:
    """Print the rights that a policy needs on a cluster, for kubectl apply."""
    if report or audit:
        from bot.cli.rbac import run_audit, run_report
        from bot.settings import read_settings

        if report and audit:
            raise click.UsageError("--report and --audit are two questions: ask one.")
        settings = read_settings()
        return run_audit(settings, file, context) if audit else run_report(settings, file, account, context)
    from bot.cli.rbac import render_rights

    click.echo(render_rights(file, cluster, mode, account, constrained=constrained), nl=False)
    return 0


@cli.command()
@_POLICY
def run(file: Path) -> int:
    """Serve a Slack workspace: docs/slack.md connects it in five steps, .env.example has every setting.

    It runs until it is told to stop (SIGTERM, Ctrl-C). Standard output takes the audit's checkpoints.
    """
    from functools import partial

    with pause_gc_for_imports():
        from bot.settings import read_settings

        settings = read_settings()  # a wrong one is reported without waiting for the other imports
        from bot.cli.run import run_bot

    return run_bot(settings, file, partial(click.echo, err=True), click.echo)


@cli.command()
@click.argument("folder", type=click.Path(file_okay=False, path_type=Path), default=Path())
def init(folder: Path) -> None:
    """Write the files of a first bot into FOLDER, this one if none is named: policy, rights, login, Helm values.

    It asks for the clusters of your kubeconfig, the people, the approvers and the channel, and says which steps are
    left. Answers can be piped in, one on each line; where they end, the remaining questions take their defaults.
    """
    from bot.cli.init import run_init
    from bot.settings import read_settings

    run_init(read_settings(), folder, _prompt, click.echo)


def _prompt(question: str, default: str) -> str | None:
    """Return the answer, or None after the last line of a pipe. At a terminal, Ctrl-D aborts."""
    if sys.stdin.isatty():
        return str(click.prompt(question, default=default, show_default=bool(default))).strip()
    line = sys.stdin.readline()
    click.echo(f"{question}: {line.strip() or default}")
    return line.strip() if line else None


@cli.command()
def chart() -> None:
    """Print the folder of the Helm chart, for `helm install`."""
    from bot.cli.chart import find_chart

    click.echo(find_chart())


@cli.command()
@click.option("--kubeconfig", type=_FILE, help="Add the bot's kubeconfig, for the chart's `kubeconfig: true`.")
def secret(kubeconfig: Path | None) -> None:
    """Print the Secret that the Helm chart needs, for kubectl apply.

    It holds the Slack tokens, the audit's key and a PostgreSQL address, all from the settings (.env).
    """
    from bot.cli.secret import describe_missing_settings, render_secret
    from bot.settings import read_settings

    if sys.stdout.isatty():
        raise click.UsageError("It holds tokens. Pipe it to `kubectl --namespace steersman apply --server-side -f -`.")
    settings = read_settings()
    click.echo(render_secret(settings, kubeconfig))
    for note in describe_missing_settings(settings, Path("values.yaml")):
        click.echo(note, err=True)


@cli.command()
@_POLICY
@click.option("--send", metavar="CHANNEL", help="Instead, post test messages there and say which Slack refuses.")
@click.option("--user", metavar="ID", default="", help="With --send: the member (U…) who gets the private ones.")
def doctor(file: Path, send: str | None, user: str) -> int:
    """Check all that `run` needs, without serving: tokens, scopes, channels, clusters, rights, database, clock, policy.

    Each line that begins with WRONG says how to fix it. Exit codes: 0 in order, 2 something to correct.
    """
    from bot.cli.doctor import run_doctor
    from bot.cli.doctor_send import run_send_check
    from bot.runtime.wiring import SystemClock

    if send is not None:
        return run_send_check(file, send, user, SystemClock(), click.echo)
    if user:
        raise click.UsageError("--user needs --send CHANNEL.")
    return run_doctor(file, SystemClock(), click.echo)


@cli.command()
@click.option("--url", is_flag=True, help="Print a link that creates the app in Slack instead.")
@click.option("--address", metavar="URL", default="", help="Where Slack reaches the bot, if not by Socket Mode.")
def manifest(url: bool, address: str) -> None:
    """Print the manifest that makes the app in Slack: api.slack.com/apps, Create New App, From a manifest."""
    from bot.cli.manifest import render_slack_manifest
    from bot.settings import read_settings

    click.echo(render_slack_manifest(read_settings().command, address, link=url), nl=False)


@cli.group()
def audit() -> None:
    """Verify or export the audit, or create its key."""


@audit.command()
@click.option("--checkpoints", type=_FILE, metavar="FILE", multiple=True, help="What the bot wrote on standard output.")
@click.option("--public-key", type=_FILE, metavar="FILE", multiple=True, help="A public key to trust; can be repeated.")
def verify(checkpoints: tuple[Path, ...], public_key: tuple[Path, ...]) -> int:
    """Check whether any record was changed, deleted or inserted, and up to which record that is proved.

    Exit codes: 0 intact, 1 a problem was found, 2 the check could not run.
    """
    from bot.cli.audit import run_verify
    from bot.settings import read_settings

    return run_verify(read_settings().database_url.get_secret_value(), checkpoints, public_key, click.echo)


@audit.command()
@click.option("--since", metavar="WHEN", default="", help="Start time: 7d, 2026-11-01, 2026-11-01T10:00Z.")
@click.option("--until", metavar="WHEN", default="", help="End time, in the same formats.")
def export(since: str, until: str) -> None:
    """Write the records out, a line of JSON each, in their order."""
    from bot.cli.audit import run_export
    from bot.settings import read_settings

    if not run_export(read_settings().database_url.get_secret_value(), since, until, click.echo):
        click.echo("There is no record of that time.", err=True)


@audit.command()
@click.option("--new", is_flag=True, help="Make the key first; FILE must not exist.")
@click.argument("file", type=click.Path(dir_okay=False, path_type=Path))
def key(new: bool, file: Path) -> None:
    """Print a key's public half, for `verify --public-key`; with --new make the key."""
    from bot.cli.audit import read_or_create_key

    click.echo(read_or_create_key(file, new=new), nl=False)


@cli.command()
@click.argument("file", type=click.Path(path_type=Path))
def backup(file: Path) -> None:
    """Copy the whole database to the new file FILE, also while Steersman runs."""
    from bot.cli.backup import run_backup
    from bot.settings import read_settings

    click.echo(run_backup(read_settings().database_url.get_secret_value(), file))


@cli.command()
@click.argument("file", type=_FILE)
def restore(file: Path) -> None:
    """Put a backup in the place of the database that STEERSMAN_DATABASE_URL names.

    A backup of SQLite can be restored to PostgreSQL, and the reverse. An existing SQLite file is kept under another
    name; a PostgreSQL database must be empty.
    """
    from bot.cli.backup import run_restore
    from bot.settings import read_settings

    click.echo(run_restore(read_settings().database_url.get_secret_value(), file))


@cli.command()
def version() -> None:
    """Print the version."""
    click.echo(_format_version())


def main() -> None:
    """Start the `steersman` script."""
    cli(prog_name="steersman")


if __name__ == "__main__":
    main()
