# SPDX-License-Identifier: GPL-3.0-or-later
"""A failure lists each code once, however many hosts have the problem."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure

CODES = ["wrong-value", "no-answer", "wrong-value"]


def test_the_failure_of_a_task() -> None:
    problems = [Problem(code, "it is wrong", "", f"es{number}").facts() for number, code in enumerate(CODES)]
    assert TaskFailure.of(problems).result["codes"] == ["wrong-value", "no-answer"]


def test_the_error_of_a_module() -> None:
    assert ServiceError("no", codes=CODES).facts() == {"msg": "no [wrong-value, no-answer]", "codes": CODES[:2]}
