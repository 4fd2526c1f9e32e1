# SPDX-License-Identifier: GPL-3.0-or-later
"""Versions as the vendor numbers releases, and ranges of them."""

from __future__ import annotations

import contextlib
import re
import typing as t

from .errors import UpgradeError

# The code of a problem: a node runs, or last ran, another version than the planned one.
OTHER_VERSION = "other-version"
# /info adds a fourth number (3.4.0.0, measured); a hotfix comes after the release that it fixes.
_RELEASE = re.compile(r"(\d{1,4})\.(\d{1,4})\.(\d{1,4})(?:\.\d{1,9})?(?:-hotfix(\d{1,4}))?", re.ASCII)


class Version(t.NamedTuple):
    """A release; ``hotfix`` is 0 for the release itself."""

    major: int
    minor: int
    patch: int
    hotfix: int = 0

    @classmethod
    def parse(cls, text: str, *, where: str = "") -> Version:
        """Read ``5.0.11``, ``3.4.0.0`` as a server says it, or ``4.1.1-hotfix1``; UpgradeError for anything else."""
        match = _RELEASE.fullmatch(text)
        if not match:
            raise UpgradeError(
                f"expected a release such as 5.0.11 or 4.1.1-hotfix1, got {text[:60]!r}",
                where=where,
                hint="Write all three numbers. Upgrade documents contain no previews and release candidates",
            )
        return cls(*(int(number or 0) for number in match.groups()))

    @property
    def series(self) -> str:
        return f"{self.major}.{self.minor}"

    def __str__(self) -> str:
        release = f"{self.series}.{self.patch}"
        return f"{release}-hotfix{self.hotfix}" if self.hotfix else release


def parse_release(text: str) -> Version | None:
    """Parse a release number; return None if the string is not one."""
    with contextlib.suppress(UpgradeError):
        return Version.parse(text)
    return None


def drop_suffix(said: str) -> str:
    """Return the version that a server reports without the suffix of a build from source, such as ``-prerelease``."""
    match = _RELEASE.match(said)
    return match[0] if match and said[match.end() :].startswith(("-", "+")) else said


def is_newer(one: str, other: str) -> bool:
    """Tell whether a release came after another; no, if either text names none."""
    first, second = parse_release(one), parse_release(other)
    return first is not None and second is not None and first > second


def is_older_series(one: str, other: str) -> bool:
    """Tell whether a release belongs to an earlier series than another; no, if either text names none."""
    first, second = parse_release(one), parse_release(other)
    return first is not None and second is not None and first[:2] < second[:2]


def is_release(said: str, version: str) -> bool:
    """Tell whether the version that a server reports is this release, or of this series if it has two numbers.

    4.1.1-hotfix1 reports 4.1.1.0, too.
    """
    found, wanted = parse_release(drop_suffix(said)), parse_release(version)
    if found and found.series == version:
        return True
    return found is not None and wanted is not None and found[:3] == wanted[:3]


class Span(t.NamedTuple):
    """The versions from ``first`` on and before ``end``."""

    first: Version
    end: Version

    def __contains__(self, version: object) -> bool:
        return isinstance(version, Version) and self.first <= version < self.end


def span(first: str, end: str) -> Span:
    """Return the range of versions from ``first`` up to, but not including, ``end``."""
    return Span(Version.parse(first), Version.parse(end))


def series(name: str) -> Span:
    """Return the range of all patch releases of a series such as ``20.10``."""
    major, minor = map(int, name.split("."))
    return Span(Version(major, minor, 0), Version(major, minor + 1, 0))
