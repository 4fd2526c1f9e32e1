# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook status names each job that will not run as the inventory says."""

from __future__ import annotations

import collections

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import mismatches
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.timers import Unit

SERVICE, MASKED = Unit(is_loaded=True), Unit(is_masked=True)
TIMER = Unit(is_loaded=True, is_active=True, is_enabled=True, schedules=("daily",))


def compare(schedules: dict[str, str], units: dict[str, Unit]) -> list[str]:
    found = collections.defaultdict(Unit, {f"es-{name}": unit for name, unit in units.items()})
    return [problem.text for problem in mismatches.compare_units("es", schedules, found)]


@pytest.mark.parametrize(
    ("name", "unit", "words"),
    [
        ("backup.timer", TIMER._replace(schedules=()), ""),
        ("backup.timer", Unit(), "not installed"),
        ("backup.timer", TIMER._replace(is_active=False), "stopped"),
        ("backup.timer", TIMER._replace(is_enabled=False), "next boot"),
        ("backup.timer", TIMER._replace(schedules=("daily", "hourly")), "daily and hourly"),
        ("backup.timer", TIMER._replace(has_elapsed=True), "no time in the future"),
        ("backup.service", MASKED, "masked"),
        ("resume.service", Unit(), "not installed"),
        ("resume.timer", Unit(), ""),
        ("scavenge.timer", MASKED, ""),
        ("scavenge.timer", Unit(is_active=True), "still has a timer"),
        ("scavenge.timer", Unit(is_enabled=True), "still has a timer"),
    ],
)
def test_one_unit_that_differs_is_one_problem(name: str, unit: Unit, words: str) -> None:
    units = {"backup.timer": TIMER, "backup.service": SERVICE, "resume.timer": TIMER, "resume.service": SERVICE}
    assert [words in text for text in compare({"backup": "daily"}, {**units, name: unit})] == [True] * bool(words)


def test_the_timer_that_only_resumes_others_may_be_left_over() -> None:
    assert compare({}, {"resume.timer": TIMER}) == []


@pytest.mark.parametrize(
    ("planned", "names"),
    [
        ({"keep": 7}, []),
        ({"keep": 30}, ["eventstore_backup_keep"]),
        ({"keep": 7, "password": "new"}, ["eventstore_admin_password"]),
    ],
)
def test_outdated_settings_are_named_and_the_password_only_if_it_is_known(planned, names: list[str]) -> None:
    problems = mismatches.compare_settings(planned, {"keep": 7, "password": "old"})
    assert [problem.text.partition(" for ")[2] for problem in problems] == names
