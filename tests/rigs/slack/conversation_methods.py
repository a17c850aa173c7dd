"""The methods that read conversations, people and user groups, and what Slack says of each of them."""

from __future__ import annotations

from rigs.slack.refusal import SlackRefusal
from rigs.slack.state import SlackState
from rigs.slack.workspace import Json


def _is_true(args: Json, name: str) -> bool:
    return str(args.get(name)).lower() in ("1", "true")  # a form has no other booleans


def check_readable(slack: SlackState, args: Json) -> None:
    slack.conversations.resolve_for_read(args)


def check_visible(slack: SlackState, args: Json) -> None:
    slack.conversations.resolve_for_lookup(args)


def check_openable(slack: SlackState, args: Json) -> None:
    slack.conversations.resolve_for_open(args)


def record_direct_channel(slack: SlackState, args: Json, answer: Json) -> None:
    slack.record.direct_channels[answer["channel"]["id"]] = args["users"]


def filter_history(slack: SlackState, args: Json, answer: Json) -> None:
    """History and replies: what all may see, from and to a time, so many at once, metadata where it is asked for."""
    conversation = slack.conversations.resolve_for_read(args)
    oldest, latest = float(args.get("oldest") or 0), float(args.get("latest") or "inf")
    cursor = float(str(args.get("cursor") or "").removeprefix("after:") or 0)
    inclusive = _is_true(args, "inclusive")
    limit = min(int(args.get("limit") or 100), 999)
    newest_first = args.get("ts") is None

    def is_selected(message: Json) -> bool:
        ts = float(message["ts"])
        beyond = not cursor or (ts < cursor if newest_first else ts > cursor)
        within = oldest <= ts <= latest if inclusive else oldest < ts < latest
        return beyond and (within or message["ts"] == args.get("ts")) and message.get("subtype") != "ephemeral"

    messages = [message for message in answer["messages"] if is_selected(message)]
    page = messages[:limit]
    for message in page:
        metadata = slack.record.metadata.get((conversation.id, message["ts"]))
        if metadata and _is_true(args, "include_all_metadata"):
            message["metadata"] = metadata
    more = len(messages) > len(page)
    answer |= {"messages": page, "has_more": more}
    answer["response_metadata"] = {"next_cursor": f"after:{page[-1]['ts']}" if more else ""}


def add_channel_details(slack: SlackState, args: Json, answer: Json) -> None:
    conversation = slack.conversations.resolve_for_lookup(args)
    answer["channel"] |= (
        conversation.channel.to_json() if conversation.channel else {"is_im": True, "user": conversation.person}
    )


def filter_channels(slack: SlackState, _args: Json, answer: Json) -> None:
    visible = []
    for entry in answer["channels"]:
        channel = slack.installation.workspace.channel(entry["id"])
        if channel is None or channel.with_app or not channel.private:
            visible.append(entry | (channel.to_json() if channel else {}))
    answer["channels"] = visible


def add_enterprise(slack: SlackState, _args: Json, answer: Json) -> None:
    if slack.installation.enterprise:
        answer["enterprise_id"] = slack.installation.enterprise


def complete_user(slack: SlackState, _args: Json, answer: Json) -> None:
    _add_user_details(slack, answer["user"])


def find_user_by_email(slack: SlackState, args: Json) -> Json:
    """By the addresses as they are now, in any case. Deactivated people are not found."""
    address = str(args.get("email")).lower()
    for person in slack.installation.workspace.people:
        if person.email and person.email.lower() == address and not person.deactivated:
            user = {"id": person.id, "name": person.name, "profile": {"email": person.email}, **person.to_json()}
            return {"ok": True, "user": user}
    raise SlackRefusal("users_not_found")


def complete_users(slack: SlackState, _args: Json, answer: Json) -> None:
    for user in answer["members"]:
        _add_user_details(slack, user)


def _add_user_details(slack: SlackState, user: Json) -> None:
    if person := slack.installation.workspace.person(user["id"]):
        user |= person.to_json()
        user["profile"] = {**user["profile"], "email": person.email} if person.email else user["profile"]
    if "users:read.email" not in slack.installation.scopes:
        user["profile"].pop("email", None)


def list_groups(slack: SlackState, args: Json) -> Json:
    workspace = slack.installation.workspace
    if not workspace.paid:
        raise SlackRefusal("plan_upgrade_required")
    include_disabled = _is_true(args, "include_disabled")
    with_users = _is_true(args, "include_users")
    groups = [group for group in workspace.groups if group.enabled or include_disabled]
    return {"ok": True, "usergroups": [group.to_json(with_users=with_users) for group in groups]}


def list_group_members(slack: SlackState, args: Json) -> Json:
    if not slack.installation.workspace.paid:
        raise SlackRefusal("plan_upgrade_required")
    group = slack.installation.workspace.group(str(args.get("usergroup")))
    if group is None or not (group.enabled or _is_true(args, "include_disabled")):
        raise SlackRefusal("no_such_subteam")
    return {"ok": True, "users": list(group.users)}
