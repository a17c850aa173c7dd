"""Fail a test in which RBAC refuses the bot as a person or as the observer: the printed rights must suffice.

The bot answers with less where it may not read, so a missing right would otherwise go unnoticed. A test that takes
rights away says what it expects: `@pytest.mark.forbidden("list pods", "get *")`, or `@pytest.mark.forbidden` for all.
"""

import re
from collections.abc import Generator, Iterable, Sequence
from fnmatch import fnmatchcase
from typing import Final

import pytest

from bot.core.people import Impersonated
from bot.demo.server import EmbeddedCluster
from bot.demo.status import Forbidden
from bot.kube import errors

_REFUSAL: Final = re.compile(r'User "[^"]*" cannot (?P<verb>\S+) (?:resource|path) "(?P<resource>[^"]*)".*')
_EXEMPT_FOLDERS: Final = ("demo", "kube")  # these folders test the API server and the client, with rights of their own
_refusals: list[str] = []


def find_unexpected(refusals: Iterable[str], expected: Sequence[str]) -> list[str]:
    """Return the refusals of RBAC whose `verb resource` matches no expected pattern. Admission's do not count."""
    matches = (match for refusal in dict.fromkeys(refusals) if (match := _REFUSAL.search(refusal)))
    return [
        match[0]
        for match in matches
        if not any(fnmatchcase(f"{match['verb']} {match['resource']}", pattern) for pattern in expected)
    ]


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "forbidden(*rights): RBAC may refuse the bot these rights; all if none is named")
    patch = pytest.MonkeyPatch()
    config.add_cleanup(patch.undo)
    answer = EmbeddedCluster._dispatch

    async def record_refusal(cluster, exchange):
        """At the server, so that a bot in a process of its own is seen too."""
        try:
            return await answer(cluster, exchange)
        except Forbidden as refusal:
            headers = exchange.request.headers
            if "Impersonate-User" in headers and headers.get("User-Agent", "").startswith("steersman"):
                _refusals.append(refusal.as_status()["message"])
            raise

    patch.setattr(EmbeddedCluster, "_dispatch", record_refusal)


@pytest.fixture(autouse=True)
def _record_real_refusals(request: pytest.FixtureRequest) -> Generator[None, None, None]:
    """The real API server is shared by all tests, so its refusals are recorded in the bot's client."""
    translate = errors._translate_forbidden

    def record_refusal(status, request_info, identity, *more):
        if isinstance(identity, Impersonated):
            _refusals.append(status.message or "")
        return translate(status, request_info, identity, *more)

    with pytest.MonkeyPatch.context() as patch:
        # Tests on `lone` restart its API server, which refuses everything until it has read its roles.
        if request.node.get_closest_marker("real") and "lone" not in request.fixturenames:
            patch.setattr(errors, "_translate_forbidden", record_refusal)
        yield


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    _refusals.clear()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, None, None]:
    yield
    expected = [pattern for mark in item.iter_markers("forbidden") for pattern in mark.args or ("*",)]
    if item.path.parent.name not in _EXEMPT_FOLDERS and (unexpected := find_unexpected(_refusals, expected)):
        hint = 'Declare the right in `needs`, or expect this with `@pytest.mark.forbidden("verb resource")`.'
        pytest.fail("\n".join(["The cluster answered the bot with 403:", *unexpected, hint]), pytrace=False)
