"""The systemd unit: systemd understands it, and the settings that it passes exist."""

import re
import subprocess
from pathlib import Path

from rigs.programs.versions import require_version

from bot.settings import PREFIX, Settings

UNIT = Path(__file__).parents[2] / "deploy" / "steersman.service"


def test_every_setting_exists() -> None:
    names = re.findall(rf"^Environment={PREFIX}(\w+)=", UNIT.read_text(), re.MULTILINE)

    assert names
    assert {name.lower() for name in names} <= set(Settings.model_fields)


@require_version("systemd-analyze", "247", "systemd's ProtectProc")
def test_systemd_understands_every_line(tmp_path: Path) -> None:
    unit = tmp_path / UNIT.name
    unit.write_text(UNIT.read_text().replace("/opt/steersman/bin/steersman", "/bin/true"))

    ran = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True, text=True, check=False)

    assert UNIT.name not in ran.stderr, ran.stderr
