"""Undo against a model, over random histories in which versions repeat. More and longer ones with STEERSMAN_SOAK=1."""

import os
import random
from pathlib import Path

import pytest
from rigs.bots.chat import get_labels
from rigs.models.undo import UndoModel, UndoRig, read_version, run_undo_rig
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import KINDS

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
BAD_TAGS = ("v4-bad", "v5-bad")
TAGS = ("v1", "v2", "v3", *BAD_TAGS)
STEPS = ("deploy",) * 5 + ("undo",) * 4 + ("restart", "config", "env", "scale", "kubectl image", "kubectl env")
# Every history ends with bad rollouts of which nothing is recorded: only the cluster knows the way back.
FINAL_STEPS = ("undo", "kubectl bad", "kubectl bad", "kubectl env", "undo")


async def apply_step(stage: UndoRig, model: UndoModel, step: str, chance: random.Random) -> str:
    """Make one change in the cluster and in the model, and return its line."""
    tag, mode = chance.choice(TAGS), chance.choice(("x", "y"))
    match step:
        case "deploy":
            line = f"deploy web {tag}"
            model.set_version(by_bot=True, tag=tag)
        case "env":
            line = f"env set web MODE={mode}"
            model.set_version(by_bot=True, mode=mode)
        case "config":
            line = f"config set web LEVEL={mode}"
            model.set_value("LEVEL", mode)
        case "scale" if stage.kind != "ds":
            replicas = chance.choice((3, 4, 5))
            line = f"scale web {replicas}"
            model.set_value("replicas", replicas)
        case "kubectl image" | "kubectl bad":
            tag = tag if step == "kubectl image" else chance.choice(BAD_TAGS)
            line = f"set image {stage.kind}/web web=web:{tag}"
            model.set_version(by_bot=False, tag=tag)
        case "kubectl env":
            line = f"set env {stage.kind}/web MODE={mode}"
            model.set_version(by_bot=False, mode=mode)
        case _:
            line = "restart web"
            model.observe()
    await (stage.run_kubectl(line) if step.startswith("kubectl") else stage.say(line))
    return line


async def undo_stuck_rollout(stage: UndoRig, model: UndoModel, served: dict, command_line: str) -> None:
    """Type `undo`, or press the button of a message that names what serves."""
    assert stage.serving_versions == {read_version(served)}
    answer = await stage.say(command_line)
    if command_line != "undo web":
        assert "still serves" in answer.text
        answer = await stage.click("Undo")
    assert stage.template == served, answer.text
    model.go_back(read_version(served))


async def undo_complete_rollout(stage: UndoRig, model: UndoModel) -> None:
    answer = await stage.say("undo web")
    earlier = [run for run in model.list_earlier_runs() if not (run.undone and run.observed)]
    good = next((run for run in earlier if not run.version.bad and not run.undone), None)
    unseen = [run.version for run in earlier[: earlier.index(good) + 1 if good else None] if not run.observed]
    if model.newest == "undo":
        assert answer.reply.headline.startswith("Already undone by @alice ")
    elif model.newest == "values":
        if answer.reply.headline.endswith("?"):
            await stage.click(get_labels(answer.reply.buttons())[0])
        model.values, model.newest = model.values_before, "undo"
        model.observe()
    elif unseen:  # kubectl set and replaced a version: the bot may ask, or take that one
        if stage.version != model.version:
            assert stage.version in (*unseen, good and good.version), answer.text
            model.observe()
            model.go_back(stage.version)
    elif good:
        model.observe()
        model.go_back(good.version)
    else:
        assert "cannot go back" in answer.reply.headline


@needs_kubectl
@pytest.mark.parametrize("seed", range(90 if SOAK else 3))
async def test_undo_does_what_its_model_does(seed: int, tmp_path: Path) -> None:
    chance, model, story = random.Random(seed), UndoModel(), []  # noqa: S311 - a history to repeat, nothing secret
    async with run_undo_rig(KINDS[seed % len(KINDS)], tmp_path) as stage:
        served = stage.template
        for step in (*chance.choices(STEPS, k=30 if SOAK else 12), *FINAL_STEPS):
            try:
                if step != "undo":
                    story.append(await apply_step(stage, model, step, chance))
                elif model.version.bad:
                    story.append(command_line := chance.choice(("undo web", "undo web", "status web", "app web")))
                    await undo_stuck_rollout(stage, model, served, command_line)
                else:
                    story.append("undo web")
                    await undo_complete_rollout(stage, model)

                assert (stage.version, stage.values) == (model.version, model.values)
            except (AssertionError, TimeoutError) as error:
                raise AssertionError(f"{stage.kind}, at {step} after: {'; '.join(story)}\n{error}") from error
            served = served if model.version.bad else stage.template
