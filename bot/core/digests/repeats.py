"""Move what a channel's last digest said already into the details. Only remarks and advice: never what is broken."""

from collections.abc import Collection
from dataclasses import replace

from bot.core.digests.sections import PlaceSummary, Section
from bot.core.json_values import compute_digest


def drop_repeats(summary: PlaceSummary, told: Collection[str]) -> tuple[PlaceSummary, frozenset[str]]:
    """Return a summary without the lines whose topics were `told`, and the topics that the channel knows after it.

    A topic that is gone is forgotten, so it is news when it comes back.
    """

    def hash_topics(section: Section) -> list[str]:
        return [compute_digest([str(summary.place), topic])[:12] if topic else "" for topic in section.topics]

    def split_section(section: Section) -> tuple[Section, Section]:
        repeated = {at for at, topic in enumerate(hash_topics(section)) if topic in told}
        return _take_lines(section, set(range(len(section.lines))) - repeated), _take_lines(section, repeated)

    halves = [split_section(section) for section in summary.sections]
    new_practices, old_practices = split_section(summary.practices)
    shortened = replace(
        summary,
        sections=tuple(new for new, _ in halves if new.lines),
        practices=new_practices,
        unchanged=tuple(old for old in (*(old for _, old in halves), old_practices) if old.lines),
    )
    known = (*shortened.visible_sections, *shortened.unchanged)
    return shortened, frozenset(topic for section in known for topic in hash_topics(section) if topic)


def _take_lines(section: Section, positions: Collection[int]) -> Section:
    lines, details, topics = (
        [text for at, text in enumerate(texts) if at in positions]
        for texts in (section.lines, section.details, section.topics)
    )
    return Section(section.title, lines, details, topics)
