"""The methods that post, edit and delete messages, and share files: what Slack refuses of them, and what it keeps."""

from __future__ import annotations

from typing import Final

from rigs.slack.block_kit import find_block_errors, is_too_long, with_ids
from rigs.slack.record import File, SlackMessage
from rigs.slack.refusal import SlackRefusal
from rigs.slack.state import SlackState
from rigs.slack.workspace import Json

_CUT_AT: Final = 40_000
_EDIT_CUT_AT: Final = 4_000
_METADATA: Final = 16_000


def check_content(slack: SlackState, args: Json, *, private: bool = False) -> None:
    """What a message says: something, and nothing that Slack refuses. Raises Refusal."""
    blocks = args.get("blocks") or []
    if not args.get("text") and not blocks and not args.get("attachments") and not args.get("files"):
        raise SlackRefusal("no_text")
    if not isinstance(blocks, list):
        raise SlackRefusal("invalid_blocks_format")
    installation = slack.installation
    refused = installation.refused | installation.refused_privately if private else installation.refused
    if errors := find_block_errors(blocks, refused=refused):
        if installation.refusal != "invalid_blocks":
            raise SlackRefusal(installation.refusal)
        raise SlackRefusal.of("invalid_blocks", errors)
    if is_too_long(blocks):
        raise SlackRefusal("msg_blocks_too_long")
    if blocks:
        args["blocks"] = with_ids(blocks)
    args["text"] = str(args.get("text") or "")[:_CUT_AT]


def _check_metadata(args: Json) -> None:
    match args.get("metadata"):
        case None:
            return
        case {"event_type": str(kind), "event_payload": dict() as payload} if kind:
            if len(str(payload)) > _METADATA:
                raise SlackRefusal("metadata_too_large")
        case _:
            raise SlackRefusal("invalid_metadata_format")


def check_post(slack: SlackState, args: Json) -> None:
    conversation = slack.conversations.resolve_for_post(args)
    check_content(slack, args)
    _check_metadata(args)
    if parent := args.get("thread_ts"):
        message = slack.record.message(conversation.id, str(parent))
        if message is None or message.seen_by or message.thread_ts not in ("", message.ts):
            raise SlackRefusal("cannot_reply_to_message")


def check_ephemeral(slack: SlackState, args: Json) -> None:
    slack.conversations.resolve_for_ephemeral(args)
    check_content(slack, args, private=True)


def _get_own_message(slack: SlackState, args: Json, error: str) -> SlackMessage:
    conversation = slack.conversations.resolve_for_read(args)
    message = slack.record.message(conversation.id, str(args.get("ts")))
    if message is None or message.deleted or message.seen_by:
        raise SlackRefusal("message_not_found")
    if not message.by_bot:
        raise SlackRefusal(error)
    return message


def check_update(slack: SlackState, args: Json) -> None:
    message = _get_own_message(slack, args, "cant_update_message")
    if len(str(args.get("text") or "")) > _EDIT_CUT_AT:
        raise SlackRefusal("msg_too_long")
    if args.get("text") is None and args.get("blocks") is None:  # then both stay
        args |= {"text": message.text, "blocks": list(message.blocks)}
    check_content(slack, args)
    _check_metadata(args)


def get_permalink(slack: SlackState, args: Json) -> Json:
    """The address of a message, as real ones are written: the local Slack has one of its own."""
    conversation = slack.conversations.resolve_for_read(args)
    message = slack.record.message(conversation.id, str(args.get("message_ts")))
    if message is None or message.deleted:
        raise SlackRefusal("message_not_found")
    thread = (
        f"?thread_ts={message.thread_ts}&cid={conversation.id}" if message.thread_ts not in ("", message.ts) else ""
    )
    domain = slack.installation.workspace.name.lower()
    address = f"https://{domain}.slack.com/archives/{conversation.id}/p{message.ts.replace('.', '')}{thread}"
    return {"ok": True, "channel": conversation.id, "permalink": address}


def check_delete(slack: SlackState, args: Json) -> None:
    _get_own_message(slack, args, "cant_delete_message")


def record_post(slack: SlackState, args: Json, answer: Json) -> None:
    """The page shows it a moment later; the caller may reply or edit at once."""
    if slack.installation.workspace.person(str(args["channel"])):
        slack.record.direct_channels[answer["channel"]] = args["channel"]
    slack.record.take({"t": "message", "message": answer["message"]})
    record_metadata(slack, args, answer)


def record_metadata(slack: SlackState, args: Json, answer: Json) -> None:
    if isinstance(args.get("metadata"), dict):
        slack.record.metadata[answer["channel"], answer["ts"]] = args["metadata"]
        answer.get("message", {})["metadata"] = args["metadata"]


def record_file(slack: SlackState, args: Json, answer: Json) -> None:
    ticket = answer["upload_url"].rpartition("/")[2]
    slack.record.files[answer["file_id"]] = File(answer["file_id"], str(args.get("filename")), ticket)


def share_files(slack: SlackState, args: Json) -> None:
    if args.get("channel_id"):
        slack.conversations.resolve_for_post({"channel": args["channel_id"]})
    for shared in args.get("files") or ():
        file = slack.record.files.get(shared["id"])
        if file is None or not file.data:
            raise SlackRefusal("file_not_found")
        file.title, file.comment = shared.get("title", ""), str(args.get("initial_comment") or "")
        file.channel, file.thread_ts = str(args.get("channel_id") or ""), str(args.get("thread_ts") or "")
