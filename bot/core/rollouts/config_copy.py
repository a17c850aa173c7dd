"""Copy a ConfigMap under a new name, and point the workloads that read it to the copy."""

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from bot.core.command import Context
from bot.core.config_maps.config_map import ConfigMap
from bot.core.config_maps.uses import config_maps_of, pointed_to
from bot.core.json_values import JsonValue
from bot.core.plan import Absent, ClusterWrite, Followed, PatchType, Plan, Risk, Verb, same
from bot.core.reply import Note
from bot.core.rollouts import change_warnings
from bot.core.rollouts.config_change import NewText, trace_texts
from bot.core.rollouts.config_lookup import read_config_maps
from bot.core.rollouts.config_reach import explain_reaches

_NUMBER: Final = re.compile(r"-(\d{1,6})$")
_TRIED: Final = 20


async def free_name(ctx: Context, name: str) -> str:
    """Return the name with the next number that no ConfigMap there has: `myapp-config-2`."""
    found = _NUMBER.search(name)
    first, stem = (int(found[1]) + 1, name[: found.start()]) if found else (2, name)
    names = [f"{stem}-{number}" for number in range(first, first + _TRIED)]
    taken = {one.name for one in await read_config_maps(ctx, names)}
    return next((one for one in names if one not in taken), names[-1])


async def copy_config(ctx: Context, source: ConfigMap, name: str, texts: Sequence[NewText], said: str) -> Plan:
    """Return the plan that creates the copy with these texts, and rolls out the workloads that read the original.

    An undo of the rollout lets them read the original again; the copy stays.
    """
    data: dict[str, JsonValue] = {**source.data, **{text.key: text.text for text in texts if text.text is not None}}
    kept = {key: source.manifest[key] for key in ("binaryData", "immutable") if key in source.manifest}
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data, **kept}
    workloads = [
        one for one in await ctx.reader.workloads.list(ctx.place.namespace) if source.name in config_maps_of(one)
    ]
    labels = " and ".join(one.label for one in workloads)
    reads = f"{labels} will read {name} instead of {source.name}." if labels else f"Nothing reads {source.name} yet."
    return Plan(
        summary=f"Copy {source.name} as {name}{f' with {said}' if said else ''}",
        steps=(
            ClusterWrite(replace(source.ref, name=name), Verb.CREATE, body, None, Absent()),
            *(
                ClusterWrite(
                    one.ref,
                    Verb.PATCH,
                    {"spec": {"template": {"spec": pointed_to(one, source.name, name)}}},
                    PatchType.STRATEGIC,
                    same(one.uid, one.manifest, "spec.template"),
                )
                for one in workloads
            ),
        ),
        risk=Risk.CHANGE,
        follow=tuple(Followed(one.ref) for one in workloads),
        notes=(
            Note(f"{reads} {source.name} stays as it is."),
            *explain_reaches(ctx, await trace_texts(ctx, workloads, texts)),
            *(note for one in workloads for note in change_warnings.held(one, ctx.prefix)),
        ),
        done=f"{labels} reads {name}" if labels else f"{name} was created",
        undo=f"undo {workloads[0].label} {ctx.at()}" if len(workloads) == 1 else "",
    )
