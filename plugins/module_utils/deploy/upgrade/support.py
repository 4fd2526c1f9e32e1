# SPDX-License-Identifier: GPL-3.0-or-later
"""The end of the vendor's support for each series, and the known defects of each version.

Sources: the release schedule and the release notes in the vendor's repository. A long-term release is supported for at
least two years, and for two more months to upgrade; any other one until the next release. Nothing is known of 3.x to
5.x.
"""

from __future__ import annotations

import typing as t
from datetime import date, datetime, timedelta, timezone

from ...common.errors import Playbook, Problem, Remedy
from ...common.releases import READ, SERIES
from ...common.versions import Span, Version, parse_release, span

SOON = timedelta(days=90)
RELEASED = {series.name: series.began for series in SERIES if series.began}
LONG_TERM = {series.name for series in SERIES if series.began and series.is_station}
_NEWEST = {series.name: Version.parse(series.newest) for series in SERIES}
_FIRST_SCHEDULED = Version.parse(f"{next(iter(RELEASED))}.0")


class Defect(t.NamedTuple):
    """A known defect. ``versions``: the spans that have it, each up to the release that fixes it.

    ``afterwards``: what remains to be done after an upgrade to such a release. ``is_advisory``: it is a published
    vulnerability.
    """

    text: str
    versions: tuple[Span, ...]
    afterwards: str = ""
    is_advisory: bool = False

    def affects(self, version: Version) -> bool:
        return any(version in affected for affected in self.versions)


SKIPS_TRANSACTIONS = Defect(
    "events of transactions over TCP can be missing in $all",
    (span("20.6.0", "22.10.6"), span("23.6.0", "23.10.2"), span("24.2.0", "24.6.0")),
)
DEFECTS = (
    SKIPS_TRANSACTIONS,
    Defect(
        "a node can accept the old password and rights of a changed or removed user until it restarts",
        (span("20.10.5", "21.2.0"), span("21.10.1", "21.10.2")),
    ),
    Defect("its metrics do not show faulted projections", (span("24.10.0", "24.10.5"),)),
    Defect(
        "after appends to several streams at once, a stream can have a wrong last event number or appear not to exist",
        (span("25.1.0", "25.1.1"),),
    ),
    Defect(
        'a follower can fail to join with "Data sizes violation", which stops a rolling restart or upgrade',
        (span("25.1.0", "25.1.3"), span("26.0.0", "26.0.1")),
    ),
    Defect(
        "after a failed write, a projection can hang in Writing, and a persistent subscription can lose parked "
        "messages",
        (span("25.1.0", "26.0.4"), span("26.1.0", "26.1.2")),
    ),
    Defect(
        "a user who may read $all can read files of the host (GHSA-r8vq-5875-cq97)",
        (span("26.1.0", "26.1.1"),),
        is_advisory=True,
    ),
    Defect(  # these have SQLitePCLRaw 2.1.12
        "a scavenge fails with a glibc before 2.34, as on RHEL 8 and Ubuntu 20.04",
        (span("24.10.16", "24.10.17"), span("26.1.2", "26.1.3"), span("26.2.0", "26.2.1")),
    ),
    Defect("the schema registry can miss new schemas", (span("26.2.0", "26.2.1"),)),
    Defect(
        "a persistent subscription can stop delivering events",
        (span("23.10.0", "24.2.0"), span("24.10.0", "24.10.14"), span("25.1.0", "25.1.3"), span("26.0.0", "26.0.3")),
    ),
    Defect("the server leaks memory", (span("26.2.0", "26.2.2"),)),
    Defect(
        "custom projections can leak passwords into the log, and so into backups and clones (CVE-2024-26133)",
        (span("20.6.0", "20.10.6"), span("21.2.0", "21.10.11"), span("22.6.0", "22.10.5"), span("23.6.0", "23.10.1")),
        afterwards="Reset the passwords after the upgrade",
        is_advisory=True,
    ),
    Defect(
        "a replay of parked messages can lose the retries of a persistent subscription, and the server can fail to "
        "start on Windows Server 2016",
        (span("24.10.0", "24.10.2"),),
    ),
    Defect(
        "reads of a large secondary index ($idx-) skip most events without an error, so read $all instead (seen on "
        "26.0.3 built from source; not checked on 26.0.4)",
        (span("25.1.0", "26.1.0"),),
    ),
)


def get_today() -> date:
    return datetime.now(timezone.utc).date()


def find_end_of_support(series: str) -> date | None:
    """Return the last day for which support of a series is promised; None if it is not known."""
    if series in LONG_TERM:
        return RELEASED[series].replace(year=RELEASED[series].year + 2)
    later = [day for day in RELEASED.values() if series in RELEASED and day > RELEASED[series]]
    return min(later) if later else None


def list_sound_releases(today: date) -> list[Version]:
    """Return the only releases that advice may name, the newest first.

    Each is the newest of its series, has no advisory, and is supported for a while yet as far as the schedule is known.
    """
    sound = []
    for series in RELEASED:
        release, end = _NEWEST[series], find_end_of_support(series)
        has_advisory = any(defect.is_advisory and defect.affects(release) for defect in DEFECTS)
        if not has_advisory and (end is None or today <= end - SOON):
            sound.append(release)
    return sorted(sound, reverse=True)


def list_targets(version: Version, today: date) -> list[Version]:
    """Return the releases to which a version should be upgraded, the best first.

    Its own series comes first, and then the long-term ones. Others are advised only if neither is supported.
    """
    sound = [release for release in list_sound_releases(today) if release >= version]
    own = [release for release in sound if release.series == version.series]
    long_term = [release for release in sound if release.series in LONG_TERM and release not in own]
    return [release for release in own + long_term or sound if release > version]


def describe_term(version: Version, today: date) -> str:
    """Say that a version is of no long-term series, and name a supported one; empty for a long-term version."""
    if version.series in LONG_TERM or version < _FIRST_SCHEDULED:
        return ""
    others = [release for release in list_sound_releases(today) if release.series in LONG_TERM]
    return f"{version} is not a long-term support release{f'; {others[0]} is' if others else ''}"


def name_supported_releases(today: date) -> str:
    return f"Supported for longer: {', '.join(map(str, reversed(list_sound_releases(today))))}"


def describe_end_of_support(version: Version, today: date) -> str:
    """Say that the support of a version has ended, or ends soon; else return an empty string."""
    end = find_end_of_support(version.series)
    if not end or today <= end - SOON:
        return ""
    ended = "was" if today > end else "is"
    until = f"at least until {end}" if version.series in LONG_TERM else f"until {end}"
    return f"{version.series} {ended} supported {until}, according to the vendor's schedule as of {READ}"


def check_vendor_support(
    versions: t.Iterable[str], today: date, *, hint: str = "", is_routine: bool = False
) -> t.Iterator[Problem]:
    """Yield advice about the versions that nodes report: the end of support, with ``hint``, and known defects."""
    for version in sorted({version for version in map(parse_release, versions) if version}):
        if text := describe_end_of_support(version, today):
            yield Problem("support-ends", text, hint, remedies=[] if hint else advise_to_plan(version, today))
        yield from find_known_defects(version, today, is_routine=is_routine)


def advise_to_plan(version: Version, today: date, purpose: str = "To plan the upgrade") -> list[Remedy]:
    """Return the command that plans an upgrade to the best release of a later series, if there is one."""
    later = [release for release in list_targets(version, today) if release.series != version.series]
    return [Remedy(purpose, Playbook("upgrade_plan", {"upgrade_to": str(later[0])}))] if later else []


def find_known_defects(version: Version, today: date, *, is_routine: bool = False) -> t.Iterator[Problem]:
    """Yield the known defects of a version, each with the best release that does not have it.

    A routine check omits a defect that no upgrade fixes, unless it is a vulnerability: the warning would never go away.
    """
    for defect in DEFECTS:
        if defect.affects(version):
            fixed = [release for release in list_targets(version, today) if not defect.affects(release)]
            if is_routine and not fixed and not defect.is_advisory:
                continue
            hint = f"Upgrade to {fixed[0]}" if fixed else "No supported long-term release is known to fix this"
            yield Problem("known-defect", f"{version}: {defect.text}", hint)


def describe_known_defects(version: Version, today: date) -> list[str]:
    """Describe the known defects of a version, grouped by the release that fixes them."""
    by_fix: dict[str, list[str]] = {}
    for defect in find_known_defects(version, today):
        by_fix.setdefault(defect.hint, []).append(defect.text)
    return [". ".join([*texts, fix]) for fix, texts in by_fix.items()]


def describe_remaining_work(start: Version, end: Version) -> t.Iterator[str]:
    """Yield what the operator has to do about the defects that an upgrade fixes."""
    for defect in DEFECTS:
        if defect.afterwards and defect.affects(start) and not defect.affects(end):
            yield f"{start}: {defect.text}. {defect.afterwards}"
