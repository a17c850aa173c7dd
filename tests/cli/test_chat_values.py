"""`steersman console` takes text as it is: the name of a context, and values that look like Slack's encoding."""

import asyncio
import os
from pathlib import Path

import pytest
import yaml
from rigs.clusters.config_maps import create_config_map, read_data


@pytest.mark.parametrize("context", ["My Dev Cluster", "dév (eu) #1"])
async def test_console_on_a_context_with_any_name_writes_values_as_typed(
    steersman, world, tmp_path: Path, context: str
) -> None:
    create_config_map(world, "texts", {"TEXT": "before"})
    world.write_kubeconfig(tmp_path / "config", "alice")
    config = yaml.safe_load((tmp_path / "config").read_text())
    next(entry for entry in config["contexts"] if entry["name"] == "dev")["name"] = context
    (tmp_path / "config").write_text(yaml.safe_dump(config))
    value = "&amp; <xs:a|b> <@U1>"
    script = f'config set texts TEXT="{value}" --context "{context}"\nclick Confirm\n'

    process = await asyncio.create_subprocess_exec(
        *steersman,
        *("console", "--context", context, "-n", "shop"),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        env={**os.environ, "STEERSMAN_CONSOLE_STATE": str(tmp_path / "state"), "KUBECONFIG": str(tmp_path / "config")},
    )
    output, _ = await asyncio.wait_for(process.communicate(script.encode()), 60)

    assert read_data(world, "texts") == {"TEXT": value}, output.decode()
