# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of the steps of a restore: nothing stops or is deleted before all checks have passed."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.schedule import list_tasks


def list_steps(**kind: bool) -> list[tuple[str, str]]:
    return [(step, task["file"]) for task in list_tasks(**kind) for step in task["steps"]]


@pytest.mark.parametrize("is_limited", [False, True])
def test_nodes_stop_after_the_staging_and_before_their_data_are_touched(is_limited: bool) -> None:
    steps = list_steps(only_plans=False, is_limited=is_limited, has_all_forks=True)
    order = [
        "approve",
        "try_stop",
        "stage",
        "receive",
        "abandon",
        "stop",
        "discard",
        "replace",
        "start",
        "wait",
        "finish",
    ]
    names = [name for name, _file in steps]
    assert [name for name in names if name in order] == order
    assert names[names.index("stop") - 1] == ("abandon" if is_limited else "retry_stop")
    assert {("stop", "restore_executing.yml"), ("wait", "restore_wait.yml")} < set(steps)
    assert (("relay", "restore_outside.yml") in steps) == is_limited
    assert list_steps(only_plans=False, is_limited=is_limited, has_all_forks=False) == steps
    assert list_steps(only_plans=True, is_limited=is_limited, has_all_forks=True) == steps[: names.index("stage")]


def test_steps_share_a_task_only_if_all_hosts_run_at_once() -> None:
    assert len(list_tasks(only_plans=True, is_limited=False, has_all_forks=True)) == 1
    assert {len(task["steps"]) for task in list_tasks(only_plans=False, is_limited=False, has_all_forks=False)} == {1}
