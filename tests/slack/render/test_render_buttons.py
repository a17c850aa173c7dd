"""Buttons and mentions in a message: what they carry, what they ask first, and who is notified."""

from inline_snapshot import snapshot
from rigs.slack.mentions import find_by_type, list_visible_texts
from rigs.slack.samples import render_part

from bot.core.people import Actor
from bot.core.reply import Button, Buttons, Mention, Reply, Style
from bot.slack.render.blocks import PRESS
from bot.slack.render.render import render


def test_buttons_carry_their_id_alone_and_ask_before_they_act() -> None:
    row = Buttons(
        (
            Button("Approve", "approve a1", Style.PRIMARY, ask="Deploy myapp v2 to prod/shop?", id="b1"),
            Button("Deny", "deny a1", Style.DANGER, ask="never asked twice", form="reason", id="b2"),
            Button("Logs", "logs myapp", id="b3"),
        )
    )

    assert render_part(row) == snapshot(
        [
            {
                "type": "actions",
                "elements": [
                    {
                        "type": "button",
                        "action_id": "steersman:press:0",
                        "text": {"type": "plain_text", "text": "Approve", "emoji": False},
                        "value": "b1",
                        "style": "primary",
                        "confirm": {
                            "title": {"type": "plain_text", "text": "Approve", "emoji": False},
                            "text": {"type": "plain_text", "text": "Deploy myapp v2 to prod/shop?", "emoji": False},
                            "confirm": {"type": "plain_text", "text": "Approve", "emoji": False},
                            "deny": {"type": "plain_text", "text": "Not now", "emoji": False},
                            "style": "primary",
                        },
                    },
                    {
                        "type": "button",
                        "action_id": "steersman:press:1",
                        "text": {"type": "plain_text", "text": "Deny", "emoji": False},
                        "value": "b2",
                        "style": "danger",
                    },
                    {
                        "type": "button",
                        "action_id": "steersman:press:2",
                        "text": {"type": "plain_text", "text": "Logs", "emoji": False},
                        "value": "b3",
                    },
                ],
            }
        ]
    )


def test_a_button_that_few_may_press_is_shown_to_them_alone() -> None:
    crowd = tuple(f"U0{number:04}" for number in range(1000))
    row = Buttons(
        (
            Button("Approve", "approve a1", id="b1", shown_to=("U0BOB", "U0CAROL")),
            Button("Confirm", "confirm a1", id="b2", only="U0ALICE"),
            Button("Deny", "deny a1", id="b3", shown_to=crowd),
            Button("Logs", "logs myapp", id="b4"),
        )
    )

    shown_to = [element.get("visible_to_user_ids") for element in render_part(row)[0]["elements"]]

    assert shown_to == [["U0BOB", "U0CAROL"], ["U0ALICE"], None, None]


def test_every_button_of_a_message_has_its_own_id_of_the_same_form() -> None:
    row = Buttons((Button("Logs", "logs myapp", id="b1"), Button("Logs", "logs myapp", id="b1")))

    rendered = render(Reply("Hello", parts=(row, row)))
    ids = [button["action_id"] for button in find_by_type(rendered.blocks, "button")]

    assert len(set(ids)) == 4
    assert all(PRESS.fullmatch(str(each)) for each in ids)


def test_a_button_that_was_not_stored_is_not_shown() -> None:
    assert render_part(Buttons((Button("Logs", "logs myapp"),))) == []


def test_labels_are_cut_to_what_slack_takes() -> None:
    row = render_part(Buttons((Button("x" * 500, "x", ask="y" * 500, id="b1"),)))

    assert [len(text) for text in list_visible_texts(row)] == [75, 100, 300, 30, len("Not now")]


def test_more_buttons_than_slack_takes_are_left_out_and_the_file_names_them() -> None:
    many = Buttons(tuple(Button(f"Show web-{n}", f"show pod/web-{n}", id=f"b{n}") for n in range(40)))

    rendered = render(Reply("Which one?", parts=(many,)))

    assert len(list(find_by_type(rendered.blocks, "button"))) == 25
    assert rendered.overflow is not None
    assert b"show pod/web-39" in rendered.overflow.content


def test_people_and_groups_with_slack_ids_are_notified_and_the_others_named() -> None:
    mention = Mention(
        (Actor("U02BOB", "bob"), Actor("carol", "<!channel> carol")), ("S0SRE1234", "the SREs"), "please decide"
    )

    assert render_part(mention) == snapshot(
        [
            {
                "type": "rich_text",
                "elements": [
                    {
                        "type": "rich_text_section",
                        "elements": [
                            {"type": "user", "user_id": "U02BOB"},
                            {"type": "text", "text": " "},
                            {"type": "text", "text": "@<!channel> carol"},
                            {"type": "text", "text": " "},
                            {"type": "usergroup", "usergroup_id": "S0SRE1234"},
                            {"type": "text", "text": " "},
                            {"type": "text", "text": "(the SREs)"},
                            {"type": "text", "text": " "},
                            {"type": "text", "text": "please decide"},
                        ],
                    }
                ],
            }
        ]
    )
