"""Typical replies of the bot, for screenshots, golden tests and benchmarks."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from bot.core.json_values import Json
from bot.core.people import Actor
from bot.core.reply import (
    Button,
    Buttons,
    Code,
    Diff,
    DiffSign,
    Fields,
    Mention,
    Note,
    Part,
    Progress,
    Reply,
    Style,
    Table,
    Text,
    Tone,
)
from bot.slack.render.level import Level
from bot.slack.render.render import render

ALICE: Final = Actor("U01ALICE", "alice")
BOB: Final = Actor("U02BOB", "bob")
IMAGE: Final = Diff(
    "deployment/myapp",
    ((DiffSign.GONE, "image: reg.example.com/shop/myapp:v1"), (DiffSign.NEW, "image: reg.example.com/shop/myapp:v2")),
)
_UNDO: Final = Button("Undo", "undo myapp --cluster dev -n shop", id="b-undo")
_LOGS: Final = Button("Logs", "logs myapp --cluster dev -n shop", id="b-logs")
_PAUSE: Final = Button("Pause", "rollout pause deploy/myapp --cluster dev -n shop", id="b-pause")

CARD: Final = Reply(
    "Deploy myapp v2",
    Tone.WAIT,
    (
        Fields((("Asked by", "@alice"), ("Reason", "the fix for `GET /cart`"), ("Waits for", "an SRE, until 09:30"))),
        IMAGE,
        Note("`myapp:v2` uses a tag that can be moved. Use a version or a digest to pin the image.", Tone.WARN),
        Note("Every pod is replaced: 3 of 3."),
        Mention((BOB,), ("S0SRE1234",), "please decide"),
        Buttons(
            (
                Button(
                    "Approve", "approve a17", Style.PRIMARY, ask="Deploy myapp v2 to prod/shop as alice?", id="b-yes"
                ),
                Button("Deny", "deny a17", Style.DANGER, form="reason", id="b-no"),
                Button("Cancel", "cancel a17", only="U01ALICE", id="b-cancel"),
            )
        ),
    ),
    "prod/shop",
)
PROGRESS: Final = Reply(
    "Rolling out myapp v2",
    Tone.WAIT,
    (
        Progress(2, 3, "2/3 ready · 1 old pod left · 4 s"),
        Buttons((_UNDO, _PAUSE)),
    ),
    "dev/shop",
)
ROLLOUT_REPLY: Final = Reply("myapp v2 rolled out (6 s)", Tone.GOOD, (Buttons((_UNDO, _LOGS)),), "dev/shop")
FAILED: Final = Reply(
    "myapp v-crash is stuck: container crashes; v1 still serves 3/3",
    Tone.BAD,
    (
        Progress(0, 3, "0/3 ready · 3 old pods left · 12 s"),
        Text("Container `myapp` crashed 2 times; its last exit code is 1."),
        Fields(
            (
                ("Pod", "myapp-556bc44fdd-58w7m"),
                ("Container", "myapp"),
                ("Changed", "the image changed from `myapp:v1` to `myapp:v-crash`"),
                ("Next", "Its last lines say why; mend it, or undo."),
            )
        ),
        Code(
            "09:01:07.944 ERROR [main] Application failed to start\n"
            "java.lang.IllegalStateException: Failed to connect to db.example.com:5432: connection refused\n"
            "    at com.example.store.Database.connect(Database.java:87)",
            title="last lines of myapp",
        ),
        Buttons((replace(_UNDO, label="Undo", style=Style.PRIMARY), _LOGS, _PAUSE)),
    ),
    "dev/shop",
)
PODS: Final = Reply(
    "5 pods: 3 Running, 1 ImagePullBackOff, 1 Pending.",
    Tone.WARN,
    (
        Table(
            ("Name", "Ready", "Status", "Restarts", "Age"),
            (
                ("myapp-68f847796f-4dtzb", "0/1", "ImagePullBackOff", "0", "42s"),
                ("cart-worker-6d9b564965-drfcm", "0/1", "Pending", "0", "42s"),
                ("myapp-fcdc67657-2vxkp", "1/1", "Running", "0", "3d6h"),
                ("myapp-fcdc67657-8kq2z", "1/1", "Running", "2", "3d6h"),
                ("myapp-fcdc67657-x9dlm", "1/1", "Running", "11", "75d"),
            ),
        ),
        Buttons(
            (
                Button("Logs of myapp-68f847796f-4dtzb", "logs pod/myapp-68f847796f-4dtzb", id="b-1"),
                Button("Show myapp-68f847796f-4dtzb", "show pod/myapp-68f847796f-4dtzb", id="b-2"),
            )
        ),
    ),
    "dev/shop",
)
LOGS: Final = Reply(
    "6 lines of pod myapp-fcdc67657-2vxkp (ready).",
    Tone.PLAIN,
    (
        Code(
            "\n".join(f"2026-11-23 09:00:{n:02} INFO GET /api/items?page={n} 200 {n * 7 % 31} ms" for n in range(6)),
            cut="The last 6 lines; `--tail` and `--since` ask for others.",
        ),
        Note("Values that look like secrets are hidden."),
        Buttons((Button("Refresh", "logs myapp --tail 6", id="b-r"),)),
    ),
    "dev/shop",
)
ERROR: Final = Reply(
    "There is no app `myap` in dev/shop.",
    Tone.WAIT,
    (
        Text("Did you mean one of these?"),
        Buttons((Button("myapp", "status myapp", id="b-a"), Button("mailer", "status mailer", id="b-b"))),
    ),
    "dev/shop",
)
HELP: Final = Reply(
    "This is what I understand.",
    Tone.PLAIN,
    (
        Table(
            ("Ship", "What it does"),
            (
                ("deploy <app> [version]", "Change what an app runs, and follow the rollout to its verdict."),
                ("scale <app> <replicas>", "Change the number of replicas."),
                ("undo <app>", "Go back to the last good revision."),
            ),
        ),
        Table(("Look", "What it does"), (("pods [app]", "List pods: ready, status, restarts, age."),)),
        Note("Name the place with `to prod`, `in shop`, `myapp@prod`, or `--cluster` and `-n`."),
    ),
)
SAMPLES: Final[Mapping[str, Reply]] = {
    "card": CARD,
    "progress": PROGRESS,
    "verdict": ROLLOUT_REPLY,
    "failed": FAILED,
    "pods": PODS,
    "logs": LOGS,
    "error": ERROR,
    "help": HELP,
}


def render_part(part: Part, level: Level = Level.NATIVE) -> list[Json]:
    """What a part becomes in a message that says nothing else."""
    return list(render(Reply("Hello", parts=(part,)), level).blocks[1:])
