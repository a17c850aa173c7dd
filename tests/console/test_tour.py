"""The guided tour as data, walked through the real pipeline: every step works, and shows what it says."""

import pytest
from rigs.bots.captured_output import CapturedOutput, make_session, play_script
from rigs.bots.chat import Bot

from bot.console.tour import TOUR

SHOWS = {
    "/k8s": ["6 apps", "myapp        v1"],
    "/k8s deploy myapp v2": ["- image: myapp:v1", "+ image: myapp:v2", "rolled out"],
    "/k8s myapp": ["v2, 3/3 ready"],
    "/k8s deploy myapp v-bad": ["stuck: image cannot be pulled; v2 still serves 3/3", "[1] Undo"],
    "click Undo": ["runs v2 again"],
    "/k8s rollout history myapp": ["v-bad", "got stuck"],
    "/k8s digest": ["All is well", "3 changes since"],
    "/k8s config set myapp feature.beta-api=true": ["+ feature.beta-api=true", "myapp restarted with"],
    "/k8s alerts here -A": ["This channel gets alerts of dev"],
    "/k8s config set demo-faults nodes=dev-worker-1 in kube-system": ["+ nodes: dev-worker-1"],
    "/k8s config set demo-faults nodes= in kube-system": ["- nodes: dev-worker-1"],
    "/k8s deploy myapp v2 to prod": ["prod/shop", "needs approval", "@bob (sre) please decide.", "[1] Approve"],
    "click Approve": ["You requested this, so another person has to approve it."],
    "@bob click Approve": ["approved by @bob", "myapp v2 rolled out"],
    "/k8s why myapp in prod": ["@alice changed deploy/myapp last", "approved by @bob"],
    "@bob /k8s versions myapp": ["myapp runs v2 everywhere."],
}


@pytest.fixture
def script() -> list[str]:
    return [stop.line if stop.by == "alice" else f"@{stop.by} {stop.line}" for stop in TOUR]


async def test_every_step_shows_what_it_says(bot: Bot, script: list[str]) -> None:
    paper = CapturedOutput()
    chat = make_session(bot.pipeline, paper)

    assert script == list(SHOWS)
    for line, words in SHOWS.items():
        await play_script(chat, line)
        answer = paper.take_text()
        assert [word for word in words if word not in answer] == [], answer


def test_every_step_says_why(script: list[str]) -> None:
    assert all(stop.explanation.endswith((".", "?")) for stop in TOUR)
