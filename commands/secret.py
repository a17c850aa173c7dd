"""`secret keys`, `secret set` and `secret unset`: values are entered in a form and never read."""

from typing import Annotated, Final

from bot.core.apps import list_app_aliases
from bot.core.args import Arg, ChangeArgs, DataKey, Opt, PlaceArgs
from bot.core.command import Context, action, create, get, patch, query
from bot.core.command_words import Keywords
from bot.core.config.changes.planning import add_restarts
from bot.core.config.changes.restarts import list_readers, select_for_restart, warn_of_deletion, warn_of_removed_keys
from bot.core.config.maps.environment import ConfigSource
from bot.core.config.maps.key_delivery import find_deliveries
from bot.core.config.maps.undo_data import build_data_path
from bot.core.config.maps.uses import list_config_uses
from bot.core.errors import Choice, NotFound, Refused
from bot.core.json_values import Json, get_mapping, get_strings, get_text
from bot.core.listing import listing, pluralize
from bot.core.masking import is_object_copy
from bot.core.objects.diff import build_empty_object
from bot.core.objects.managed_fields import OWN_FIELD_MANAGER, name_tool
from bot.core.objects.secret_keys import SECRETS, SecretKeys, read_secret_keys
from bot.core.parsing.kind_words import SecretName
from bot.core.plan import ACTION_ID, Absent, ClusterWrite, ObjectRef, PatchType, Plan, Risk, Verb, expect_unchanged
from bot.core.reply import Note, Reply, Tone
from bot.core.rights import CHANGE_PODS, FIND
from bot.core.text.suggest import find_nearest, format_did_you_mean

_PLACEHOLDER: Final = "e30="
"""The value in the dry run: `{}` in base64, because Secrets for registries must hold JSON."""


class SecretKeysArgs(PlaceArgs):
    """List the keys of a Secret, without their values."""

    name: Annotated[SecretName, Arg(help="the Secret", metavar="secret")]


class SecretSetArgs(ChangeArgs, SecretKeysArgs):
    """Set a key of a Secret. A form asks for the value."""

    key: Annotated[DataKey, Arg(help="the key, without a value")]
    no_restart: Annotated[bool, Opt(help="do not restart the workloads that read it")] = False


class SecretUnsetArgs(SecretSetArgs):
    """Remove a key from a Secret."""

    change: Annotated[str, Opt(help="only if this action set it last; Undo sets it", metavar="id", in_form=False)] = ""


@query(
    "secret keys",
    needs=(*FIND, get("secrets")),
    examples=("secret keys myapp-secrets",),
    aliases=("secret get",),
    group="Settings",
    keywords=(Keywords("{name}", ("key secret",), rank=290),),
)
async def secret_keys(ctx: Context, args: SecretKeysArgs) -> Reply:
    ref = _build_secret_ref(ctx, args)
    secret = await _read_existing_secret(ctx, ref)
    rows = [(key, ", ".join(map(name_tool, get_strings(managers)))) for key, managers in secret.keys.items()]
    table = listing(("Key", "Set by"), rows, "") if rows else ()
    inexact_note = Note(f"Its metadata names {pluralize(len(rows), 'key')}, so the list is not exact.", Tone.WARN)
    headline = f"{ref} ({secret.type}) has {pluralize(secret.count, 'key')}."
    return Reply(headline, parts=table if len(rows) == secret.count else (*table, inexact_note))


@action(
    "secret set",
    risk=Risk.CHANGE,
    needs=(*CHANGE_PODS, get("secrets"), create("secrets"), patch("secrets")),
    examples=("secret set myapp-secrets API_KEY", "secret set myapp-secrets DB_PASSWORD in prod"),
    group="Settings",
    keywords=(Keywords("{name} {key}", ("set change update rotate add replace new",), rank=270),),
)
async def secret_set(ctx: Context, args: SecretSetArgs) -> Plan:
    ref = _build_secret_ref(ctx, args)
    undo = _build_line(ctx, "unset", args, f" --change {ACTION_ID}")
    try:
        secret = await read_secret_keys(ctx.reader, ref)
    except NotFound:
        body: Json = {**build_empty_object(ref), "type": "Opaque", "data": {args.key: _PLACEHOLDER}}
        write = ClusterWrite(ref, Verb.CREATE, body, None, Absent())
        notes = [Note(f"{ref} is new in {ctx.place}.", Tone.WARN)]
    else:
        write, notes = _build_patch(ref, secret, args.key, _PLACEHOLDER), _warn_of_copied_values(secret)
        notes += warn_of_deletion(ref, secret.manifest)
        if secret.may_have(args.key):
            notes.append(Note(f"This overwrites `{args.key}`. The old value is not kept: Undo asks for it.", Tone.WARN))
            undo = _build_line(ctx, "set", args)
    summary, done = f"Set {args.key} in {ref}", f"{args.key} is set in {ref}"
    plan = Plan(summary, (write,), Risk.CHANGE, notes=tuple(notes), done=done, undo=undo, secret_key=args.key)
    return await _add_reader_restarts(ctx, args, plan)


@action(
    "secret unset",
    risk=Risk.CHANGE,
    needs=(*CHANGE_PODS, get("secrets"), patch("secrets")),
    examples=("secret unset myapp-secrets API_KEY",),
    group="Settings",
    keywords=(Keywords("{name} {key}", ("remove unset delete drop",), rank=280),),
)
async def secret_unset(ctx: Context, args: SecretUnsetArgs) -> Plan:
    ref = _build_secret_ref(ctx, args)
    secret = await _read_existing_secret(ctx, ref)
    if not secret.may_have(args.key):
        near = find_nearest(args.key, secret.keys)
        choices = [Choice(key, _build_line(ctx, "unset", args.model_copy(update={"key": key}))) for key in near]
        raise NotFound(f"{ref} has no key `{args.key}`.", hint=format_did_you_mean(near), choices=choices)
    if args.change and await _was_set_again(ctx, ref, secret, args):
        anyway = Choice("Remove it anyway", _build_line(ctx, "unset", args))
        raise Refused(f"`{args.key}` was set again since.", hint="Nothing was changed.", choices=[anyway])
    plan = Plan(
        summary=f"Remove {args.key} from {ref}",
        steps=(_build_patch(ref, secret, args.key, None),),
        risk=Risk.CHANGE if args.change else Risk.DANGER,
        notes=(Note("The value is not kept: Undo asks for it.", Tone.WARN), *_warn_of_copied_values(secret)),
        done=f"{args.key} is removed from {ref}",
        undo=_build_line(ctx, "set", args),
    )
    return await _add_reader_restarts(ctx, args, plan)


async def _add_reader_restarts(ctx: Context, args: SecretSetArgs, plan: Plan) -> Plan:
    """Add the restart of the workloads that read the key."""
    workloads = await ctx.reader.workloads.list(ctx.place.namespace)
    usages = find_deliveries(workloads, [(ConfigSource("secret", args.name), args.key)], {})
    missed = () if plan.secret_key else warn_of_removed_keys(list_readers(usages, declared=True), [args.key])
    restarted = [] if args.no_restart or missed else select_for_restart(list_readers(usages))
    return add_restarts(ctx, plan, usages, restarted, [args.key], missed)


async def _read_existing_secret(ctx: Context, ref: ObjectRef) -> SecretKeys:
    """Raises NotFound, with the Secrets that workloads name: the right to list all of them is not needed."""
    try:
        return await read_secret_keys(ctx.reader, ref)
    except NotFound:
        workloads = await ctx.reader.workloads.list(ref.namespace)
    used = [(workload, use.config_map) for workload in workloads for use in list_config_uses(workload, "secret")]
    of_app = {name for workload, name in used if ref.name in list_app_aliases(workload)} - {ref.name}
    near = sorted(of_app) or find_nearest(ref.name, {name for _, name in used} - {ref.name})
    raise NotFound(
        f"There is no Secret `{ref.name}` in {ctx.place}.",
        hint=format_did_you_mean(near) or "`secret set` creates one.",
        choices=[Choice(f"Keys of {name}", f"secret keys {name} {ctx.at()}") for name in near],
    )


async def _was_set_again(ctx: Context, ref: ObjectRef, secret: SecretKeys, args: SecretUnsetArgs) -> bool:
    """Tell whether the key was written after the action that is to be undone, by us or by another tool."""
    sets = [
        action_record
        for action_record in await ctx.ledger.list_changes(ref)
        if action_record.wrote and action_record.summary == f"Set {args.key} in {ref}"
    ]
    last = max(sets, key=lambda action_record: action_record.ran_at, default=None)
    return last is None or last.id != args.change or get_strings(secret.keys.get(args.key)) != (OWN_FIELD_MANAGER,)


def _build_patch(ref: ObjectRef, secret: SecretKeys, key: str, value: str | None) -> ClusterWrite:
    expects = expect_unchanged(get_text(secret.manifest, "metadata.uid"), secret.manifest, build_data_path(key))
    return ClusterWrite(ref, Verb.PATCH, {"data": {key: value}}, PatchType.MERGE, expects)


def _warn_of_copied_values(secret: SecretKeys) -> list[Note]:
    copied = filter(is_object_copy, get_mapping(secret.manifest, "metadata.annotations"))
    return [Note(f"The annotation `{name}` keeps a copy of the old values.", Tone.WARN) for name in copied]


def _build_secret_ref(ctx: Context, args: SecretKeysArgs) -> ObjectRef:
    return SECRETS.ref(ctx.place.cluster, ctx.place.namespace, args.name)


def _build_line(ctx: Context, verb: str, args: SecretSetArgs, options: str = "") -> str:
    return f"secret {verb} {args.name} {args.key}{options}{' --no-restart' if args.no_restart else ''} {ctx.at()}"
