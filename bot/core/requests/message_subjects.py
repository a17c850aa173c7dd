"""Find what somebody's message, an alert or a card is about: the apps that it names, at the places that it names."""

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Final

from bot.core.plan import Place

_NAME: Final = r"[a-z0-9](?:[a-z0-9-]*[a-z0-9])?"
_LABEL: Final = re.compile(rf"(?<![a-z0-9-])(cluster|namespace)[*`]? ?= ?[\"'`]?({_NAME})")


def find_subjects(
    text: str, clusters: Mapping[str, Sequence[str]], homes: Mapping[str, Collection[Place]]
) -> list[tuple[str, str]]:
    """Return each app of a message with a place, "" if it names none.

    `clusters` are the clusters by what people call them, and `homes` the places of each app. Of several readings, those
    count in which the app runs at the place.
    """
    places, rest = _extract_places(text.lower(), clusters)
    words = re.findall(_NAME, rest)
    apps = dict.fromkeys(app for word in words if (app := _match_app(word, homes)))
    subjects: list[tuple[str, Place]] = []
    for app in apps:
        namespaces = sorted({home.namespace for home in homes[app] if home.namespace in words} - {app}) or [""]
        subjects += [(app, Place(place.cluster, place.namespace or name)) for place in places for name in namespaces]
    # Nothing is known of a cluster that did not answer, so the app may run there.
    known_clusters = {"", *(home.cluster for app_homes in homes.values() for home in app_homes)}
    running = [
        (app, place)
        for app, place in subjects
        if place.cluster not in known_clusters
        or any(place.cluster in ("", home.cluster) and place.namespace in ("", home.namespace) for home in homes[app])
    ]
    return [(app, str(place).lstrip("/")) for app, place in dict.fromkeys(running or subjects)]


def _extract_places(text: str, clusters: Mapping[str, Sequence[str]]) -> tuple[list[Place], str]:
    """Return at least one place, whose parts may be empty, and the text without them.

    `prod/shop` goes before an alert's `cluster=prod`, and that before a mere word.
    """
    names = "|".join(map(re.escape, sorted(clusters, key=len, reverse=True))) or "(?!)"
    pattern = re.compile(rf"(?<![a-z0-9-])({names})(?![a-z0-9-])(?:/({_NAME}))?")
    labels = _LABEL.findall(text)
    text = _LABEL.sub(" ", text)
    named = [
        Place(cluster, "" if namespace in clusters else namespace)
        for word, namespace in pattern.findall(text)
        for cluster in (*clusters[word], *clusters.get(namespace, ()))  # "dev/prod" are two clusters
    ]
    labelled = [cluster for key, value in labels if key == "cluster" for cluster in clusters.get(value, (value,))]
    places = [place for place in named if place.namespace] or [
        Place(cluster, namespace)
        for cluster in labelled or [place.cluster for place in named] or [""]
        for namespace in [value for key, value in labels if key == "namespace"] or [""]
    ]
    return list(dict.fromkeys(places)), pattern.sub(" ", text)


def _match_app(word: str, apps: Collection[str]) -> str:
    """Return the app that a word names. `myapp-7d9c-x2k4q` names myapp, unless there is an app with a longer name."""
    return max((app for app in apps if word == app or word.startswith(f"{app}-")), key=len, default="")
