"""The form that asks for a reason, and the Home tab."""

from dataclasses import replace

import pytest
from inline_snapshot import snapshot
from rigs.slack.mentions import find_by_type, list_visible_texts
from rigs.slack.samples import CARD, HELP, PODS, ROLLOUT_REPLY
from rigs.slack.view_kit import find_view_errors

from bot.core.reply import Button, Code, Reply, Style, Tone
from bot.slack.render import limits
from bot.slack.render.blocks import PRESS
from bot.slack.render.views import build_form, build_home_view

DENY = Button("Deny", "deny a17", Style.DANGER, form="reason", id="b-no")


def test_form_asks_for_one_answer_and_returns_its_metadata() -> None:
    view = build_form(DENY, "Deny myapp v2", "Why?", "b-no")

    assert view == snapshot(
        {
            "type": "modal",
            "callback_id": "steersman:form",
            "private_metadata": "b-no",
            "title": {"type": "plain_text", "text": "Deny myapp v2", "emoji": False},
            "submit": {"type": "plain_text", "text": "Deny", "emoji": False},
            "close": {"type": "plain_text", "text": "Not now", "emoji": False},
            "blocks": [
                {
                    "type": "input",
                    "block_id": "reason",
                    "label": {"type": "plain_text", "text": "Why?", "emoji": False},
                    "element": {
                        "type": "plain_text_input",
                        "action_id": "steersman:answer",
                        "multiline": True,
                        "min_length": 1,
                        "max_length": 500,
                    },
                }
            ],
        }
    )
    assert find_view_errors(view) == []


def test_long_words_in_a_form_are_cut_to_what_slack_takes() -> None:
    view = build_form(replace(DENY, label="Deny " * 20), "Deny the deployment of myapp v2", "Why? " * 1_000, "b-no")

    assert [len(words) for words in list_visible_texts(view)] == [24, 24, len("Not now"), 2_000]
    assert find_view_errors(view) == []


def test_a_button_that_asks_for_nothing_has_no_form() -> None:
    with pytest.raises(ValueError, match="asks for nothing"):
        build_form(replace(DENY, form=""), "Deny", "Why?", "b-no")


def test_oversized_form_metadata_is_refused() -> None:
    with pytest.raises(ValueError, match="3,000 characters"):
        build_form(DENY, "Deny", "Why?", "x" * 3_001)


def test_the_home_tab_has_a_section_a_reply_with_a_line_between_them() -> None:
    view = build_home_view((Reply("You are @alice.", Tone.PLAIN), CARD, PODS, ROLLOUT_REPLY))

    blocks = list(find_by_type(view, "divider"))
    assert view["type"] == "home"
    assert len(blocks) == 3
    assert find_view_errors(view) == []


def test_the_home_tab_has_no_table_that_only_messages_may_have() -> None:
    view = build_home_view((PODS, HELP))

    assert not list(find_by_type(view, "data_table")) + list(find_by_type(view, "table"))
    assert "ImagePullBackOff" in "".join(list_visible_texts(view))


def test_every_button_of_the_home_tab_has_its_own_id() -> None:
    ids = [str(button["action_id"]) for button in find_by_type(build_home_view((CARD, PODS, ROLLOUT_REPLY)), "button")]

    assert len(set(ids)) == len(ids) == 7
    assert all(PRESS.fullmatch(each) for each in ids)


def test_a_home_tab_with_much_to_say_is_cut_and_says_so() -> None:
    long = Reply("Long", Tone.PLAIN, (Code("line\n" * 10_000),) * 20)

    view = build_home_view((long,) * 30)

    assert len(view["blocks"]) <= limits.VIEW_BLOCKS
    assert "There is more: ask me in a message." in list_visible_texts(view)
    assert find_view_errors(view) == []


def test_an_empty_home_tab_is_one_that_slack_takes() -> None:
    assert find_view_errors(build_home_view(())) == []
