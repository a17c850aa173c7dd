"""The indexes of an Indexed job: which are done, which come next, and the pod of one (indexed_job_utils.go)."""

from __future__ import annotations

from collections.abc import Iterable, Set
from itertools import count, islice

from bot.demo.objects import Json, get_annotations

_INDEX = "batch.kubernetes.io/job-completion-index"
_VARIABLE = "JOB_COMPLETION_INDEX"


def is_indexed(job: Json) -> bool:
    return bool(job["spec"].get("completionMode") == "Indexed")


def get_index(pod: Json) -> int:
    """Return a pod's index, -1 when it has none."""
    return int(get_annotations(pod).get(_INDEX, -1))


def parse_indexes(text: str) -> frozenset[int]:
    """Read ``0-2,5`` as ``status.completedIndexes`` has it."""
    spans = (part.partition("-") for part in text.split(",") if part)
    return frozenset(index for first, _, last in spans for index in range(int(first), int(last or first) + 1))


def format_indexes(indexes: Iterable[int]) -> str:
    """Write indexes as ``status.completedIndexes`` has them: three or more in a row are a span."""
    spans: list[list[int]] = []
    for index in sorted(indexes):
        if spans and spans[-1][-1] == index - 1:
            spans[-1].append(index)
        else:
            spans.append([index])
    return ",".join(f"{span[0]}-{span[-1]}" if len(span) > 2 else ",".join(map(str, span)) for span in spans)


def pick_next_indexes(used: Set[int], most: int) -> list[int]:
    """Return the lowest indexes that neither run nor are done."""
    return list(islice((index for index in count() if index not in used), most))


def with_index(pod: Json, job: str, index: int) -> Json:
    """Return the pod as the one of an index: it finds the number in its environment and in its host name."""
    meta, spec = pod["metadata"], pod["spec"]
    source = {"fieldRef": {"fieldPath": f"metadata.labels['{_INDEX}']"}}
    for container in (*(spec.get("initContainers") or ()), *spec["containers"]):
        if not any(variable["name"] == _VARIABLE for variable in container.get("env") or ()):
            container["env"] = [*(container.get("env") or ()), {"name": _VARIABLE, "valueFrom": source}]
    marks = {_INDEX: str(index)}
    return {
        **pod,
        "metadata": {
            **meta,
            "generateName": f"{job}-{index}-",
            "labels": {**meta["labels"], **marks},
            "annotations": {**(meta.get("annotations") or {}), **marks},
        },
        "spec": {**spec, "hostname": f"{job}-{index}"},
    }
