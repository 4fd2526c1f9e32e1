# SPDX-License-Identifier: GPL-3.0-or-later
"""What is said of a version that is old or has a known defect, on which day."""

from __future__ import annotations

import re
import typing as t
from datetime import date

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.releases import SERIES
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import Version, span
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import matrix, support

RELEASE = r"\d+\.\d+\.\d+"


def told(version: str, today: date) -> list[tuple[str, str]]:
    return [(problem.code, problem.text) for problem in support.check_vendor_support([version, version, ""], today)]


@pytest.mark.parametrize(
    ("version", "today", "expected"),
    [
        ("3.4.0.0", date(2026, 12, 24), []),
        ("24.10.14", date(2026, 8, 15), []),
        (
            "24.10.14",
            date(2026, 8, 16),
            ["24.10 is supported at least until 2026-11-13, according to the vendor's schedule as of 2026-10-27"],
        ),
        (
            "24.10.14",
            date(2026, 11, 14),
            ["24.10 was supported at least until 2026-11-13, according to the vendor's schedule as of 2026-10-27"],
        ),
        (
            "25.1.4",
            date(2026, 1, 17),
            ["25.1 was supported until 2026-01-16, according to the vendor's schedule as of 2026-10-27"],
        ),
        (
            "26.1.3",
            date(2026, 10, 1),
            ["26.1 was supported until 2026-09-30, according to the vendor's schedule as of 2026-10-27"],
        ),
        ("26.2.2", date(2030, 1, 1), []),  # no later release was known
        ("29.0.0", date(2030, 1, 1), []),
    ],
)
def test_the_end_of_support(version: str, today: date, expected: list[str]) -> None:
    assert [text for code, text in told(version, today) if code == "support-ends"] == expected


@pytest.mark.parametrize(
    ("version", "fixed_in"),
    [
        ("22.10.5", ["26.0.4"]),
        ("23.10.1.0", ["26.0.4", "26.0.4"]),
        ("23.10.8", ["26.0.4"]),
        ("25.1.0", ["26.0.4", "26.0.4", "26.0.4", "26.0.4", None]),
        ("25.1.3", ["26.0.4", None]),
        ("26.0.0", ["26.0.4", "26.0.4", "26.0.4", None]),
        ("26.0.4", [None]),
        ("21.10.10", ["26.0.4", "26.0.4"]),
        ("24.10.1", ["26.0.4", "26.0.4", "26.0.4"]),
        ("26.1.0", ["26.2.3", "26.2.3"]),
        ("26.1.1", ["26.2.3"]),
        ("24.10.16", ["26.0.4"]),
        ("24.10.17", []),
        ("26.1.2", ["26.2.3"]),
        ("26.1.3", []),
        ("26.2.0", ["26.2.3", "26.2.3", "26.2.3"]),
        ("26.2.1", ["26.2.3"]),
        ("26.2.2", []),
        ("26.2.3", []),
    ],
)
def test_a_known_defect_names_the_best_release_without_it(version: str, fixed_in: list[str | None]) -> None:
    hints = [problem.hint for problem in support.find_known_defects(Version.parse(version), support.READ)]
    unfixed = "No supported long-term release is known to fix this"
    assert hints == [f"Upgrade to {release}" if release else unfixed for release in fixed_in]


@pytest.mark.parametrize(("version", "hints"), [("26.0.4", set()), ("26.0.3", {"Upgrade to 26.0.4"})])
def test_a_routine_check_names_only_the_defects_that_an_upgrade_fixes(version: str, hints: set[str]) -> None:
    assert {problem.hint for problem in support.check_vendor_support([version], support.READ, is_routine=True)} == hints


def test_a_routine_check_names_a_vulnerability_that_no_release_fixes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(support, "DEFECTS", [support.DEFECTS[-1]._replace(is_advisory=True)])
    monkeypatch.setattr(support, "list_targets", lambda _version, _today: [])
    assert len(list(support.check_vendor_support(["26.0.4"], support.READ, is_routine=True))) == 1


def test_a_supported_series_is_not_left_for_a_defect_that_it_fixes() -> None:
    (problem,) = support.find_known_defects(Version.parse("24.10.13"), date(2026, 5, 1))
    assert problem.hint == "Upgrade to 24.10.17"


def list_releases() -> t.Iterator[Version]:
    for series in SERIES:
        newest = Version.parse(series.newest)
        yield from (Version.parse(f"{series.name}.{patch}") for patch in range(newest.patch + 1))


@pytest.mark.parametrize(
    "today", [date(2026, 5, 1), support.READ, date(2027, 1, 1), date(2028, 1, 1), date(2030, 1, 1)]
)
def test_no_advice_names_a_release_with_an_advisory_or_without_support(today: date) -> None:
    advisories = [defect for defect in support.DEFECTS if re.search("CVE-|GHSA-", defect.text)]
    assert advisories == [defect for defect in support.DEFECTS if defect.is_advisory]
    named = set()
    for version in list_releases():
        upgrades = [problem.hint for problem in support.check_vendor_support([str(version)], today)]
        upgrades += map(str, support.advise_to_plan(version, today))
        assert "or later" not in str(upgrades)
        targets = set(map(Version.parse, re.findall(RELEASE, str(upgrades))))
        assert all(target > version for target in targets)
        others = support.name_supported_releases(today), support.describe_term(version, today).partition(";")[2]
        named |= targets | set(map(Version.parse, re.findall(RELEASE, str(others))))
    assert named
    for release in named:
        assert str(release) in [series.newest for series in SERIES]
        assert not any(defect.affects(release) for defect in advisories)
        assert "support-ends" not in dict(told(str(release), today))


def test_a_release_with_an_advisory_is_not_advised_even_as_the_newest(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(support, "DEFECTS", [support.Defect("", (span("26.0.4", "26.0.5"),), is_advisory=True)])
    assert support.name_supported_releases(support.READ) == "Supported for longer: 26.2.3"


def test_no_stop_of_a_longer_upgrade_has_an_advisory() -> None:
    assert not any(each.is_advisory and each.affects(stop) for each in support.DEFECTS for stop in matrix.WAYPOINTS)


@pytest.mark.parametrize(
    ("version", "today", "said"),
    [
        ("26.1.0", support.READ, "26.1.0 is not a long-term support release; 26.0.4 is"),
        ("25.0.0", support.READ, "25.0.0 is not a long-term support release; 26.0.4 is"),
        ("26.2.3", date(2030, 1, 1), "26.2.3 is not a long-term support release"),
        *((version, support.READ, "") for version in ("24.10.1", "26.0.0", "5.0.11")),
    ],
)
def test_a_short_term_release_names_a_supported_long_term_one(version: str, today: date, said: str) -> None:
    assert support.describe_term(Version.parse(version), today) == said


@pytest.mark.parametrize(
    ("start", "end", "count"),
    [
        *(("26.0.2", "26.0.4", 1), ("26.1.0", "26.1.2", 1), ("24.10.14", "26.0.3", 1), ("24.10.14", "26.2.3", 1)),
        *(("24.10.14", "26.0.2", 0), ("24.10.14", "26.1.0", 0), ("26.0.3", "26.0.4", 0), ("26.0.4", "26.1.2", 0)),
    ],
)
def test_the_state_of_projections_changed_in_two_patch_releases(start: str, end: str, count: int) -> None:
    crossings = matrix.find_crossings(Version.parse(start), Version.parse(end))
    assert sum("transformBy" in crossing.note for crossing in crossings) == count


def test_the_table_is_in_order() -> None:
    assert list(support.RELEASED.values()) == sorted(support.RELEASED.values())
    assert max(support.RELEASED.values()) <= support.READ


def test_the_plan_of_an_upgrade_names_supported_releases_and_not_itself() -> None:
    today = date(2026, 12, 24)
    (problem,) = support.check_vendor_support(["26.1.3"], today, hint=support.name_supported_releases(today))
    assert problem.hint == "Supported for longer: 26.0.4, 26.2.3"


@pytest.mark.parametrize(
    ("start", "end", "count"), [("22.10.4", "24.10.14", 1), ("22.10.4", "23.10.0", 0), ("22.10.5", "24.10.14", 0)]
)
def test_passwords_are_reset_once_they_can_no_longer_leak(start: str, end: str, count: int) -> None:
    assert str([*support.describe_remaining_work(Version.parse(start), Version.parse(end))]).count("Reset the") == count


@pytest.mark.parametrize(
    ("version", "year", "target"),
    [
        ("24.10.14", 2027, "26.0.4"),
        ("24.10.14", 2030, "26.2.3"),
        ("26.0.3", 2030, "26.2.3"),
        ("26.1.2", 2027, "26.2.3"),
    ],
)
def test_the_command_to_plan_has_a_target(version: str, year: int, target: str) -> None:
    assert (
        f"upgrade_plan -e upgrade_to={target}`" in next(support.check_vendor_support([version], date(year, 1, 1))).hint
    )
