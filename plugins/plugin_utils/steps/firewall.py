# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the firewall rules for the ports of a host's servers. NAME is eventstore_service_name.

Windows has two rules if eventstore_firewall_clients is set: NAME-peers opens all ports to the other hosts, and
NAME-clients opens the ports for clients to that list. Under systemd and up to 5.x, the nftables table eventstore-NAME
closes the replication ports to all but the cluster's hosts and eventstore_firewall_peers. A port that the plan no
longer has stays in the rules while a server listens on it.
"""

from __future__ import annotations

import typing as t

from ..deploy import replication_port

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def apply(task: Task) -> StepResult:
    """Bring the rules to the plan."""
    return _bring_windows_to(task, "present") if task.is_on_windows else replication_port.close(task)


def remove(task: Task) -> StepResult:
    return _bring_windows_to(task, "absent") if task.is_on_windows else replication_port.remove(task)


def retire(task: Task) -> StepResult | None:
    """Remove a table that the planned version does not need. It would shut out a host that is added later."""
    return None if task.is_on_windows else replication_port.retire(task)


def _bring_windows_to(task: Task, state: t.Literal["present", "absent"]) -> StepResult:
    from ..windows import firewall

    with task.open_windows() as host:
        return firewall.bring_to(host, task.plan, state)
