"""The methods that open and change forms and homes: triggers, hashes, and what Slack refuses of a view."""

from __future__ import annotations

from rigs.slack.block_kit import with_ids
from rigs.slack.refusal import SlackRefusal
from rigs.slack.state import SlackState
from rigs.slack.view_kit import find_view_errors
from rigs.slack.workspace import Json


def check_view(slack: SlackState, args: Json) -> None:
    if errors := find_view_errors(args.get("view"), slack.installation.refused):
        raise SlackRefusal.of("invalid_arguments", errors)
    takes_file = any(block.get("element", {}).get("type") == "file_input" for block in args["view"]["blocks"])
    if takes_file and "files:read" not in slack.installation.scopes:
        raise SlackRefusal("missing_scope", needed="files:read")
    args["view"]["blocks"] = with_ids(args["view"]["blocks"])


def validate_view(slack: SlackState, args: Json) -> Json:
    """`blocks.validate`, of a view."""
    if errors := find_view_errors(args.get("view"), slack.installation.refused):
        raise SlackRefusal.of("invalid_view", errors)
    return {"ok": True}


def check_open(slack: SlackState, args: Json) -> None:
    if error := slack.tickets.exchange(str(args.get("trigger_id"))):
        raise SlackRefusal(error)
    check_view(slack, args)


def check_update(slack: SlackState, args: Json) -> None:
    stored = next((view for view in slack.record.views if args.get("view_id") == view["id"]), None)
    if stored is None and args.get("external_id"):
        stored = next((view for view in slack.record.views if args["external_id"] == view.get("external_id")), None)
    if stored is None:
        raise SlackRefusal("not_found")
    if args.get("hash") and args["hash"] != stored["hash"]:
        raise SlackRefusal("hash_conflict")
    check_view(slack, args)


def check_publish(slack: SlackState, args: Json) -> None:
    if slack.installation.workspace.person(str(args.get("user_id"))) is None:
        raise SlackRefusal("invalid_arguments")
    home = slack.record.homes.get(args["user_id"])
    if args.get("hash") and home and args["hash"] != home["hash"]:
        raise SlackRefusal("hash_conflict")
    check_view(slack, args)
