"""The bot's own login: what it may do is asked at the start, and too much of it is refused."""

import asyncio
from typing import cast

import pytest
from rigs.fakes.clock import FakeClock

import commands
from bot.core.cluster import Access, NamespaceScope, Reader, Right, Writer
from bot.core.command import CommandRegistry
from bot.core.errors import Forbidden, SteersmanError, Unavailable
from bot.core.people import Identity, KubeconfigUser
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.rules import AppRule, ChannelRule, ClusterRule, Environment, Grant
from bot.rbac.selfaudit import (
    EXCESS_RIGHTS,
    find_excess_rights,
    list_named_namespaces,
    recheck_blocked,
    refuse_overprivileged,
)

REGISTRY = CommandRegistry.of(commands)
SECRETS = "get secrets"  # pragma: allowlist secret


class FakeLogin:
    """A login that may do what it is given, in all namespaces or behind `@` in one; `down` answers nothing."""

    def __init__(self, *may: str, down: bool = False, slow: bool = False) -> None:
        self.may = set(may)
        self.down = down
        self.slow = slow

    async def review_access(self, right: Right, namespace: str, name: str = "") -> Access:
        if self.slow:
            await asyncio.Event().wait()
        if self.down:
            raise Unavailable("prod cannot be reached: no connection in time.")
        right_text = f"{right} {name}".strip()
        return Access(right_text in self.may or f"{right_text}@{namespace}" in self.may, "")


class FakeClusters:
    """Clusters with a login each."""

    def __init__(self, **logins: FakeLogin) -> None:
        self.logins = logins
        self.barred: dict[str, SteersmanError] = {}

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(self.logins)

    def get_reader(self, cluster: str, identity: Identity, visible_namespaces: NamespaceScope) -> Reader:
        assert identity == KubeconfigUser()
        return cast("Reader", self.logins[cluster])

    def get_writer(self, cluster: str, identity: Identity) -> Writer:
        raise AssertionError("an audit writes nothing")

    def block(self, cluster: str, error: SteersmanError | None) -> None:
        self.barred.pop(cluster, None)
        if error is not None:
            self.barred[cluster] = error


class FindingLog:
    """What whoever runs the bot is told."""

    def __init__(self) -> None:
        self.lines: list[tuple[str, SteersmanError]] = []

    def __call__(self, cluster: str, error: SteersmanError) -> None:
        self.lines.append((cluster, error))


async def test_a_bot_that_only_impersonates_by_name_is_fine() -> None:
    assert await find_excess_rights(cast("Reader", FakeLogin()), ["shop"]) == ()


async def test_each_question_finds_the_right_that_it_asks_for() -> None:
    for asked in EXCESS_RIGHTS:
        login = FakeLogin(f"{asked.right} {asked.name}".strip())

        assert await find_excess_rights(cast("Reader", login)) == (asked,)


async def test_a_right_that_a_role_of_one_namespace_gives_is_found_there() -> None:
    excess_rights = await find_excess_rights(cast("Reader", FakeLogin(f"{SECRETS}@shop")), ["data", "shop"])

    assert [str(right) for right in excess_rights] == ["read Secrets in shop (get secrets)"]


async def test_cluster_wide_right_is_reported_once() -> None:
    excess_rights = await find_excess_rights(cast("Reader", FakeLogin(SECRETS, f"{SECRETS}@shop")), ["shop"])

    assert [str(right) for right in excess_rights] == ["read Secrets (get secrets)"]


def test_the_namespaces_of_a_policy_are_those_that_it_calls_by_name() -> None:
    policy = Policy(
        "test",
        (ClusterRule("dev", Environment.DEVELOPMENT),),
        (),
        (),
        (Grant(("ann",), "viewer", namespaces=("shop", "team-*", "*")),),
        channels=(ChannelRule("ops", Place("dev", "ops")), ChannelRule("all", Place("dev", ""))),
        apps=(AppRule("db", "data"),),
    )

    assert list_named_namespaces(policy) == {"shop", "ops", "data"}


async def test_start_with_too_many_rights_is_refused_with_the_rights_and_a_fix() -> None:
    logins = FakeClusters(dev=FakeLogin(), prod=FakeLogin(SECRETS, "impersonate groups system:masters"))

    with pytest.raises(Forbidden) as refused:
        await refuse_overprivileged(logins, (), allowed=False, on_finding=FindingLog())

    assert refused.value.message == (
        "On prod Steersman's own login has too many rights: impersonate an administrator of the cluster "
        "(impersonate groups system:masters), read Secrets (get secrets)."
    )
    assert "`steersman rbac --cluster prod`" in refused.value.hint
    assert "`steersman rbac --audit --context prod`" in refused.value.hint
    assert "STEERSMAN_ALLOW_OVERPRIVILEGED=true" in refused.value.hint


async def test_many_rights_are_not_all_listed() -> None:
    everything = FakeLogin(*(f"{asked.right} {asked.name}".strip() for asked in EXCESS_RIGHTS))

    with pytest.raises(Forbidden, match=f", and {len(EXCESS_RIGHTS) - 4} more\\."):
        await refuse_overprivileged(FakeClusters(dev=everything), (), allowed=False, on_finding=FindingLog())


async def test_explicitly_allowed_extra_rights_are_reported_and_the_bot_starts() -> None:
    logins, log = FakeClusters(dev=FakeLogin(SECRETS), prod=FakeLogin(down=True)), FindingLog()

    assert await refuse_overprivileged(logins, (), allowed=True, on_finding=log) == ()

    assert logins.barred == {}
    ((cluster, steersman_error),) = log.lines
    assert cluster == "dev"
    assert "read Secrets" in steersman_error.message


async def test_a_cluster_that_cannot_be_asked_is_barred_and_the_others_are_served() -> None:
    logins, log = FakeClusters(dev=FakeLogin(), prod=FakeLogin(down=True)), FindingLog()

    assert await refuse_overprivileged(logins, (), allowed=False, on_finding=log) == ("prod",)

    assert list(logins.barred) == ["prod"]
    assert "permissions of Steersman's own login could not be checked" in logins.barred["prod"].message
    assert "prod cannot be reached" in logins.barred["prod"].message
    assert [cluster for cluster, _ in log.lines] == ["prod"]


async def test_unresponsive_cluster_delays_startup_by_seconds_only(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("bot.rbac.selfaudit._CHECK_TIMEOUT", 0.01)

    assert await refuse_overprivileged(
        FakeClusters(dev=FakeLogin(slow=True)), (), allowed=False, on_finding=FindingLog()
    ) == ("dev",)


async def test_a_barred_cluster_is_opened_once_it_is_found_in_order() -> None:
    prod = FakeLogin(down=True)
    logins, log, clock = FakeClusters(dev=FakeLogin(), prod=prod), FindingLog(), FakeClock()
    blocked = await refuse_overprivileged(logins, (), allowed=False, on_finding=log)

    class Turning(FakeClock):
        """The cluster comes up with too many rights at the third look, and is mended before the fifth."""

        async def sleep(self, seconds: float) -> None:
            await clock.sleep(seconds)
            prod.down = len(clock.slept) < 3
            prod.may = {SECRETS} if len(clock.slept) < 5 else set()

    await recheck_blocked(logins, blocked, (), clock=Turning(), on_finding=log)

    assert logins.barred == {}
    assert clock.slept == [30.0] * 5
    error_types = [type(error) for _, error in log.lines]
    assert error_types == [Unavailable, Unavailable, Unavailable, Forbidden, Forbidden]


async def test_number_of_checks_is_bounded_by_the_policys_namespaces() -> None:
    asked: list[str] = []

    class Counting(FakeLogin):
        async def review_access(self, right: Right, namespace: str, name: str = "") -> Access:
            asked.append(namespace)
            return await super().review_access(right, namespace, name)

    await find_excess_rights(cast("Reader", Counting()), ["shop", "shop", "data"])

    local = sum(question.local for question in EXCESS_RIGHTS)
    assert len(asked) == len(EXCESS_RIGHTS) + 2 * local
