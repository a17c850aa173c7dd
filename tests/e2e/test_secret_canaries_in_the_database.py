"""No secret is in the database's raw bytes or in the exported audit."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

from rigs.bots.chat import Bot
from rigs.bots.pipelines import open_pipeline
from rigs.bots.whole_bot import run_small_world
from rigs.samples.app_with_secrets import (
    CANARIES,
    CHANGE_COMMANDS,
    READ_COMMANDS,
    change_password,
    create_app_with_secrets,
)

from bot.cli.audit import run_export
from bot.core.policy.directory import PolicyDirectory
from bot.demo.policy import build_demo_policy
from bot.kube.credentials import Kubeconfig
from bot.runtime.wiring import SystemClock
from bot.store.engine import open_store

PAGE = 4096


@dataclass
class BotWithDatabase:
    """A bot with a database in a file. `pages` are all that were ever seen in it and in its write-ahead log."""

    bot: Bot
    file: Path
    pages: dict[bytes, None] = field(default_factory=dict)

    async def run_line(self, line: str) -> None:
        """Say a line as bob, and look at the file while it is carried out and followed, and afterwards."""
        await self.bot.says(line, by="bob", settle=False)
        self.collect_pages()
        await self.bot.pipeline.wait_until_settled(f"r{len(self.bot.recorder.messages)}")
        self.collect_pages()

    def collect_pages(self) -> None:
        for path in self.file.parent.glob(f"{self.file.name}*"):
            content = path.read_bytes()
            self.pages |= dict.fromkeys(content[at : at + PAGE] for at in range(0, len(content), PAGE))

    @property
    def decode_pages(self) -> str:
        return b"".join(self.pages).decode(errors="replace")


@asynccontextmanager
async def run_bot_with_database(folder: Path) -> AsyncIterator[BotWithDatabase]:
    async with run_small_world() as world:
        for cluster in world.clusters.values():
            create_app_with_secrets(cluster.store)
        path, file, policy = folder / "kubeconfig", folder / "steersman.db", build_demo_policy()
        world.write_kubeconfig(path)
        sources = {name: Kubeconfig(str(path), name) for name in world.clusters}
        lease = timedelta(seconds=30)
        async with (
            open_store(f"sqlite:///{file}", owner="me", lease=lease, outbox=True, clock=SystemClock()) as store,
            open_pipeline(sources, PolicyDirectory(policy), store.services, guarded=True) as pipeline,
        ):
            bot_with_database = BotWithDatabase(Bot(pipeline), file)
            await bot_with_database.run_line("deploy bank v2")
            change_password(world)
            yield bot_with_database


async def test_no_secret_is_in_the_database_nor_in_its_log_nor_in_the_exported_audit(tmp_path: Path) -> None:
    exported: list[str] = []
    async with run_bot_with_database(tmp_path) as bot_with_database:
        for line in ("config edit bank", *CHANGE_COMMANDS, *READ_COMMANDS):  # its form holds what the deeds remove
            await bot_with_database.run_line(line)
        url = f"sqlite:///{bot_with_database.file}"
        count = await asyncio.to_thread(run_export, url, "", "", exported.append)
        bot_with_database.collect_pages()

    assert count >= 2 * len(CHANGE_COMMANDS)
    assert (
        "env[name=DB_PASSWORD]" in bot_with_database.decode_pages
    )  # the change itself is kept, and found by this search
    assert CANARIES.find_in(bot_with_database.decode_pages) == []
    assert CANARIES.find_in("\n".join(exported)) == []
