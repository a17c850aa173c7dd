"""What a typed line means, who says it, and where it goes."""

import pytest
from rigs.bots.captured_output import CapturedOutput, make_session

from bot.console.session import ButtonPress, ConsoleInput, Quit, SwitchUser, TypedCommand
from bot.core.inbox import Conversation, Request
from bot.core.outbox import Message
from bot.core.reply import Button, Buttons, Reply


class RecordingPipeline:
    """A pipeline that notes what it is asked."""

    def __init__(self) -> None:
        self.requests: list[Request] = []

    async def handle(self, request: Request, conversation: Conversation) -> None:
        self.requests.append(request)
        await conversation.post(Message(request.id, request.channel, request.actor_id, Reply("Heard.")))

    async def wait_until_settled(self, request_id: str) -> None: ...

    async def complete(self, actor_id: str, channel: str, text: str) -> tuple[str, ...]:
        return (actor_id, channel, text)


@pytest.fixture
def pipeline() -> RecordingPipeline:
    return RecordingPipeline()


@pytest.fixture
def captured() -> CapturedOutput:
    return CapturedOutput()


@pytest.mark.parametrize(
    ("line", "wish"),
    [
        ("/k8s deploy myapp v2", TypedCommand("alice", "deploy myapp v2")),
        ("deploy myapp v2", TypedCommand("alice", "deploy myapp v2")),
        ("  /k8s   pods \r\n", TypedCommand("alice", "pods")),
        ("/k8s", TypedCommand("alice", "")),
        ("", TypedCommand("alice", "")),
        ("\ufeff/k8s pods", TypedCommand("alice", "pods")),
        ("\u00a0pods\u00a0", TypedCommand("alice", "pods")),
        ("/k8sfoo", TypedCommand("alice", "/k8sfoo")),
        ("/deploy myapp", TypedCommand("alice", "/deploy myapp")),
        ("?", TypedCommand("alice", "help")),
        ("/k8s ?", TypedCommand("alice", "help")),
        ("2", ButtonPress("alice", "2")),
        ("12", ButtonPress("alice", "12")),
        ("²", TypedCommand("alice", "²")),
        ("-1", TypedCommand("alice", "-1")),
        ("click Undo", ButtonPress("alice", "Undo")),
        ("CLICK  Deploy… ", ButtonPress("alice", "Deploy…")),
        ("click [2]", ButtonPress("alice", "2")),
        ("click", TypedCommand("alice", "click")),
        ("clicked", TypedCommand("alice", "clicked")),
        ("@bob", SwitchUser("bob")),
        ("@Bob", SwitchUser("bob")),
        ("@bob:", SwitchUser("bob")),
        ("@bob /k8s pods", TypedCommand("bob", "pods")),
        ("@bob, pods", TypedCommand("bob", "pods")),
        ("@bob 1", ButtonPress("bob", "1")),
        ("@bob click Undo", ButtonPress("bob", "Undo")),
        ("@mallory pods", TypedCommand("mallory", "pods")),
        ("@", TypedCommand("alice", "@")),
        ("@steersman pods", TypedCommand("alice", "@steersman pods")),
        ("quit", Quit()),
        ("EXIT", Quit()),
        ("q", Quit()),
        ("/k8s q", TypedCommand("alice", "q")),
    ],
)
def test_typed_line_is_interpreted(
    line: str, wish: ConsoleInput, pipeline: RecordingPipeline, captured: CapturedOutput
) -> None:
    assert make_session(pipeline, captured).parse_line(line) == wish


def test_speaker_cannot_change_in_a_single_user_session(pipeline: RecordingPipeline, captured: CapturedOutput) -> None:
    assert make_session(pipeline, captured, "root").parse_line("@bob pods") == TypedCommand("root", "@bob pods")


def test_next_line_comes_from_the_current_speaker(pipeline: RecordingPipeline, captured: CapturedOutput) -> None:
    chat = make_session(pipeline, captured)
    chat.current_person = "bob"

    assert chat.parse_line("pods") == TypedCommand("bob", "pods")


async def test_a_line_goes_to_the_pipeline_as_its_speaker(
    pipeline: RecordingPipeline, captured: CapturedOutput
) -> None:
    reply = await make_session(pipeline, captured).send(TypedCommand("bob", "pods"), "r1")

    assert pipeline.requests == [Request("r1", "bob", "shop", "pods")]
    assert reply == Reply("Heard.")


async def test_a_press_goes_to_the_pipeline_as_the_buttons_id(
    pipeline: RecordingPipeline, captured: CapturedOutput
) -> None:
    await captured.output.show_reply("a", Reply("Done.", parts=(Buttons((Button("Undo", "undo myapp", id="a.1"),)),)))

    await make_session(pipeline, captured).send(ButtonPress("bob", "1"), "r1")

    assert pipeline.requests == [Request("r1", "bob", "shop", button="a.1")]
    assert captured.output.get_request_line("r1") == "undo myapp"


async def test_a_confirmation_is_about_the_line_that_it_confirms(
    pipeline: RecordingPipeline, captured: CapturedOutput
) -> None:
    captured.output.open_message("a", "scale myapp 0")
    await captured.output.show_reply(
        "a", Reply("Sure?", parts=(Buttons((Button("Confirm", "confirm 7k2m4q", id="a.1"),)),))
    )

    await make_session(pipeline, captured).send(ButtonPress("alice", "Confirm"), "r1")

    assert captured.output.get_request_line("r1") == "scale myapp 0"


async def test_a_button_that_is_not_there_is_answered_with_those_that_are(
    pipeline: RecordingPipeline, captured: CapturedOutput
) -> None:
    await captured.output.show_reply("a", Reply("Done.", parts=(Buttons((Button("Undo", "undo myapp", id="a.1"),)),)))
    captured.take_text()

    await make_session(pipeline, captured).send(ButtonPress("alice", "Frob"), "r1")

    assert captured.text == "! There is no button `Frob` to press.\n  There are: [1] Undo\n"
    assert pipeline.requests == []


async def test_press_without_any_buttons_is_explained(pipeline: RecordingPipeline, captured: CapturedOutput) -> None:
    await make_session(pipeline, captured).send(ButtonPress("alice", "1"), "r1")

    assert captured.text == "! There is no button `1` to press.\n  The newest message has no buttons.\n"


async def test_completion_depends_on_the_speaker(pipeline: RecordingPipeline, captured: CapturedOutput) -> None:
    assert await make_session(pipeline, captured).complete("bob", "de") == ("bob", "shop", "de")
