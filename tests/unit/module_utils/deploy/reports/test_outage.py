# SPDX-License-Identifier: GPL-3.0-or-later
"""In an outage, status shows one problem for each node, and first those that can be cured on a reachable host."""

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, format_problem_lines
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.common.space import check_free_space
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import start_failures
from tests.unit.module_utils.deploy.reports.test_down_node_advice import GONE, STOPPED, UP, look, review

EXITED = look(reason="exited: no space left")
FULL = {**t.cast(Problem, check_free_space(0, "/data")).facts(), "where": "es2"}


def report_silence(name: str) -> t.Any:
    return Problem("no-answer", f"{name} does not answer", "Check NodeIp", subject=name).facts()


def list_problems(second: t.Any, *more: t.Any, **given: t.Any) -> list[t.Any]:
    """Return the problems of a cluster in which es1 runs, es2 is down, and the host es3 is off."""
    problems = [
        Problem("no-quorum", "no quorum", "Work through the problems").facts(),
        *(report_silence(f"{host}/database") for host in ("es2", "es3")),
        Problem("no-master", "no leader", "Start 1 more").facts(),
        *(each.facts() for each in start_failures.explain_stopped_nodes({"es2/database": second["nodes"][0]})),
        *more,
    ]
    return review(UP, second, GONE, problems=problems, **given)


def show(problems: list[t.Any]) -> list[str]:
    """Return the code of each printed problem, and its commands."""
    shown = []
    for line in format_problem_lines(overview.drop_symptoms(problems)):
        commands = re.findall(r"eventstore\.cluster\.(.*?)`", line)
        shown.append(" | ".join([line.partition(":")[0].removeprefix("- "), *commands]))
    return shown


@pytest.mark.parametrize(
    ("second", "more", "cause"),
    [
        (EXITED, [FULL], "disk-full | start -e lost=es3 | move_data"),
        (STOPPED, [FULL], "disk-full | start -e lost=es3 | move_data"),
        (EXITED, [], "not-running | start -e lost=es3"),
        (STOPPED, [], "not-running | start -e lost=es3"),
        (look(hold={"operation": "patch"}), [Problem("held", "by patch", "Wait", "es2/database").facts()], "held"),
    ],
)
def test_each_node_has_one_problem_and_the_reachable_host_comes_first(second: t.Any, more: t.Any, cause: str) -> None:
    assert show(list_problems(second, *more)) == ["no-quorum", cause, "machine-unreachable | replace -e lost=es3"]


def test_the_symptoms_keep_their_codes_and_the_cause_quotes_the_last_words_of_the_node() -> None:
    problems = list_problems(EXITED, FULL)
    codes = {"no-quorum", "no-answer", "no-master", "not-running", "disk-full", "machine-unreachable"}
    assert {problem["code"] for problem in problems} == codes
    assert "es2/database exited: no space left" in overview.drop_symptoms(problems)[1]["text"]


@pytest.mark.parametrize(("error", "is_shown"), [(sweep.REFUSED, False), (sweep.TIMEOUT, True)])
def test_the_manager_of_a_stopped_host_has_its_own_problem_only_if_it_hangs(error: str, is_shown: bool) -> None:
    view = {"name": "es2/manager", "host": "es2", "kind": "manager", "error": error}
    problems = list_problems(STOPPED, report_silence("es2/manager"), views=[view])
    assert ("no-answer" in show(problems)) == is_shown


def test_an_election_that_has_enough_voters_keeps_its_problem() -> None:
    assert "no-master" in show(review(UP, UP, STOPPED, problems=[Problem("no-master", "none", "Wait").facts()]))


def test_a_disk_that_is_reported_as_full_is_not_called_unchecked() -> None:
    members = [
        {"name": f"{host}/database", "host": host, "free_bytes": 2**30 if host == "es1" else None}
        for host in ("es1", "es2", "es3")
    ]
    gossip: t.Any = {"members": members, "managers": [], "problems": [FULL], "master": None}
    assert next(overview.list_unchecked(gossip)) == "Free disk space on es3"


def test_the_disk_of_a_replaced_host_is_not_called_unchecked() -> None:
    members = [
        {"name": "es1/database", "host": "es1", "free_bytes": 2**30},
        {"name": "10.0.0.3:2113", "address": "10.0.0.3:2113", "host": "", "is_alive": False, "free_bytes": None},
    ]
    gossip: t.Any = {"members": members, "managers": [], "problems": [], "master": None}
    assert "disk" not in str(list(overview.list_unchecked(gossip)))
