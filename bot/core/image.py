"""Image references as people and manifests write them: parsed, resolved against what runs, compared by version.

The grammar is that of the OCI distribution project (`reference` package): `[host[:port]/]path[:tag][@digest]`.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Final, Self

from bot.core.text.tokenizer import shorten

# The length is checked first, so that no regular expression runs on a long name.
_HOST: Final = re.compile(
    r"(?:\[[0-9a-fA-F:]+\]|[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*)"
    r"(?::[0-9]{1,5})?",
    re.ASCII,
)
_PART: Final = re.compile(r"[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*", re.ASCII)
_TAG: Final = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}", re.ASCII)
_DIGEST: Final = re.compile(r"[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,128}", re.ASCII)
_SHA256: Final = re.compile(r"sha256:[0-9a-f]{64}", re.ASCII)
_DIGEST_PREFIX: Final = re.compile(r"@?(sha256:[0-9a-f]{7,63})", re.ASCII)
_VERSION: Final = re.compile(r"(v?)(\d{1,9}(?:\.\d{1,9}){0,3})([-+.][A-Za-z0-9.+-]*)?", re.ASCII)
MOVING_TAGS: Final = frozenset({"latest", "main", "master", "stable", "edge", "nightly"})
_LONGEST_REPOSITORY: Final = 255
_SHORT_DIGEST: Final = 12


@dataclass(frozen=True, slots=True)
class Image:
    """An image reference. `repository` is kept as written, with its host if it has one; tag and digest may be empty."""

    repository: str
    tag: str = ""
    digest: str = ""

    @classmethod
    def parse(cls, text: str) -> Self:
        """Read a full reference. Raises ValueError with a sentence."""
        rest, at, digest = text.partition("@")
        if at:
            _check_digest(digest)
        # A colon after the last slash begins the tag; one before it belongs to the host's port.
        head, slash, last = rest.rpartition("/")
        name, colon, tag = last.partition(":")
        if colon:
            _check_tag(tag)
        repository = f"{head}{slash}{name}"
        _check_repository(repository)
        return cls(repository, tag, digest)

    @classmethod
    def resolve(cls, version: str, running: str) -> Self:
        """Resolve a typed version to a full image, relative to the running one.

        `v2` and `:v2` are a tag of the running repository, `@sha256:…` and `sha256:…` a digest of it, `:v2@sha256:…`
        and `v2@sha256:…` both; all else with a slash, a colon or an @ is a full reference. Raises ValueError.
        """
        tag, at, _ = version.partition("@")
        if at and _looks_like_tag(tag):
            version = f":{version}"
        digest = version.removeprefix("@")
        if version.startswith("@") or _SHA256.fullmatch(digest):
            _check_digest(digest)
            return cls(cls.parse(running).repository, "", digest)
        if version.startswith(":"):
            tag, at, digest = version[1:].partition("@")
            _check_tag(tag)
            if at:
                _check_digest(digest)
            return cls(cls.parse(running).repository, tag, digest)
        if any(mark in version for mark in "/:@"):
            return cls.parse(version)
        _check_tag(version)
        return cls(cls.parse(running).repository, version)

    @property
    def version(self) -> str:
        """The version for display: the tag, else the short digest, else `latest`."""
        if self.tag:
            return self.tag
        if self.digest:
            algorithm, _, value = self.digest.partition(":")
            return f"{algorithm}:{value[:_SHORT_DIGEST]}"
        return "latest"

    @property
    def pinned(self) -> bool:
        """Whether the reference says which content it means: it has a digest, or a tag other than `latest`."""
        return bool(self.digest) or self.tag not in ("", "latest")

    def has_same_repository(self, other: "Image") -> bool:
        return replace(self, tag="", digest="") == replace(other, tag="", digest="")

    def __str__(self) -> str:
        tag = f":{self.tag}" if self.tag else ""
        digest = f"@{self.digest}" if self.digest else ""
        return f"{self.repository}{tag}{digest}"


def format_version(image: str) -> str:
    """The version of an image for people; a reference that cannot be read is shown as it stands."""
    try:
        return Image.parse(image).version
    except ValueError:
        return image


def format_relative_version(image: str, running: str) -> str:
    """The version of an image for people, in full where the image that runs is of another repository."""
    try:
        parsed = Image.parse(image)
        return parsed.version if parsed.has_same_repository(Image.parse(running)) else image
    except ValueError:
        return image


def find_by_digest(prefix: str, images: Iterable[str]) -> tuple[str, ...]:
    """Return the known images that match a short digest as `Image.version` shows it; () for any other text."""
    prefix_match = _DIGEST_PREFIX.fullmatch(prefix)
    return tuple(dict.fromkeys(image for image in images if prefix_match and f"@{prefix_match[1]}" in image))


def is_short_digest(version: str) -> bool:
    return _DIGEST_PREFIX.fullmatch(version) is not None


def is_older(version: str, than: str) -> bool:
    """Whether a version is surely older than another: `v2` than `v14`, `1.8.1` than `1.9`.

    Only tags that both look like versions of the same style are compared, number by number. Where the numbers are
    equal, or one only continues the other (`1.8` and `1.8.1`), nothing is sure: False.
    """
    left, right = _VERSION.fullmatch(version), _VERSION.fullmatch(than)
    if not left or not right or left[1] != right[1]:
        return False
    left_numbers, right_numbers = ([int(number) for number in match[2].split(".")] for match in (left, right))
    first_difference = next(
        (pair for pair in zip(left_numbers, right_numbers, strict=False) if pair[0] != pair[1]), (0, 0)
    )
    return first_difference[0] < first_difference[1]


def _looks_like_tag(word: str) -> bool:
    """Whether a word before an @ is a tag (`v2`, `latest`) and not the name of an image (`nginx`)."""
    return bool(_TAG.fullmatch(word)) and (any(map(str.isdigit, word)) or word in MOVING_TAGS)


def _check_repository(name: str) -> None:
    if not name:
        raise ValueError("names no image")
    if len(name) > _LONGEST_REPOSITORY:
        raise ValueError(f"has a name of {len(name)} characters; {_LONGEST_REPOSITORY} are allowed")
    first, slash, path = name.partition("/")
    # The distribution project's rule for telling a registry host from a Docker Hub path.
    has_host = bool(slash) and (any(mark in first for mark in ".:[") or first == "localhost" or first != first.lower())
    if has_host and not _HOST.fullmatch(first):
        raise ValueError(f"names a registry {shorten(first)!r} that is not a host name")
    path = path if has_host else name
    if path != path.lower():
        raise ValueError("has capital letters in its name; image names are lower-case")
    if not all(_PART.fullmatch(part) for part in path.split("/")):
        raise ValueError("is not an image reference such as `myapp:v2` or `registry.example.com/team/myapp:v2`")


def _check_tag(tag: str) -> None:
    if not _TAG.fullmatch(tag):
        subject = f"{shorten(tag)!r} " if tag else "it "
        raise ValueError(
            f"has no valid tag: {subject}must be 1 to 128 letters, digits, dots, dashes and underscores, "
            "and not begin with a dot or dash"
        )


def _check_digest(digest: str) -> None:
    if not _DIGEST.fullmatch(digest) or (digest.startswith("sha256:") and not _SHA256.fullmatch(digest)):
        raise ValueError("has no valid digest: one looks like `sha256:` and 64 hexadecimal digits")
