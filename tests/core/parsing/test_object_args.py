"""What people write for an object of any kind."""

import pytest

from bot.core.args import AppRef
from bot.core.command import CommandRegistry
from bot.core.errors import UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.object_args import KindAndName, PodRef
from bot.core.workload import WorkloadKind
from commands import logs, show

PARSER = CommandParser(CommandRegistry([show.show, logs.logs]))


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("show myapp", AppRef("myapp")),
        ("show deploy/web", AppRef("web", WorkloadKind.DEPLOYMENT)),
        ("show deploy web", AppRef("web", WorkloadKind.DEPLOYMENT)),
        ("show ingress web", KindAndName("ingress", "web")),
        ("show svc/web", KindAndName("svc", "web")),
        ("show clusterrole system:node", KindAndName("clusterrole", "system:node")),
        ("show certificates.cert-manager.io/web-tls", KindAndName("certificates.cert-manager.io", "web-tls")),
        ("logs web", AppRef("web")),
        ("logs pods/web-7f9c", PodRef("pod", "web-7f9c")),
    ],
)
def test_object_reference_is_parsed_and_survives_a_round_trip(line: str, meant: object) -> None:
    parsed = PARSER.parse(line)

    assert getattr(parsed.args, "app", None) == meant
    assert getattr(PARSER.parse(parsed.format_line_at("dev", "shop")).args, "app", None) == meant


@pytest.mark.parametrize(
    "line", ["show svc/", "show /web", "show svc/../x", "show svc/a/b", "logs svc/", "logs pod/", "show deploy/"]
)
def test_invalid_name_is_refused(line: str) -> None:
    with pytest.raises(UsageError):
        PARSER.parse(line)
