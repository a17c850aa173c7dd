"""What every test may use: the whole bot on the embedded clusters, at the speed of tests."""

import gc
import os
from collections.abc import AsyncIterator, Iterator

import pytest
import structlog
from hypothesis import HealthCheck
from hypothesis import settings as hypothesis_settings
from rigs.bots.chat import Bot
from rigs.bots.warm_start import run_warm_server
from rigs.clusters.cached_history import cache_history
from rigs.databases.cached_tables import migrate_once
from rigs.oracle.kubectl import needs_kubectl

from bot.cli.chat import open_demo_pipeline
from bot.demo.clusters import DemoClusters
from bot.demo.controllers.delays import FAST
from bot.settings import Settings

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
pytest_plugins = [
    "rigs.controlplane.around_pytest",
    "rigs.plugins.forbidden_requests",
    "rigs.databases.around_pytest",
    "rigs.slack.around_pytest",
    "rigs.plugins.xdist_groups",
]

# The same examples each time, but for the soak. How long they take depends on what else the machine does.
hypothesis_settings.register_profile(
    "steersman", derandomize=not SOAK, max_examples=100 if SOAK else 40, suppress_health_check=[HealthCheck.too_slow]
)
hypothesis_settings.load_profile("steersman")


def pytest_sessionstart() -> None:
    """No inherited width (in xdist's workers it was seen to be 80): tests speak of a pipe's or a terminal's own."""
    for name in ("COLUMNS", "LINES"):
        os.environ.pop(name, None)
    cache_history()
    migrate_once()
    gc.set_threshold(50_000, 5, 10)  # at its usual pace the collector takes a twelfth of the tests' time


def pytest_itemcollected(item: pytest.Item) -> None:
    """Let `-m kubectl` choose the tests that run kubectl."""
    if needs_kubectl.mark in item.iter_markers():
        item.add_marker("kubectl")


def pytest_collection_finish() -> None:
    """Thousands of tests wait all the time: the collector need not look at them again and again."""
    gc.freeze()


@pytest.fixture(autouse=True)
def _reset_logging() -> Iterator[None]:
    """What a test set up for its logs, perhaps on a stream that is closed by now, is not the next one's."""
    yield
    structlog.reset_defaults()


@pytest.fixture(scope="session")
def steersman() -> Iterator[list[str]]:
    """The command, for tests that need a process of its own and are not about its start."""
    with run_warm_server() as command:
        yield command


@pytest.fixture
def settings() -> Settings:
    """Defaults alone: neither the environment's nor a `.env` file's."""
    return Settings.model_construct()


@pytest.fixture
async def demo(settings: Settings) -> AsyncIterator[tuple[Bot, DemoClusters]]:
    """The bot and the world that it acts on."""
    async with open_demo_pipeline(settings, FAST) as (pipeline, world):
        yield Bot(pipeline), world


@pytest.fixture
async def bot(demo: tuple[Bot, DemoClusters]) -> Bot:
    return demo[0]


@pytest.fixture
async def world(demo: tuple[Bot, DemoClusters]) -> DemoClusters:
    return demo[1]
