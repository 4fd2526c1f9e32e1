# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook status finds on a Linux host: its nodes, why they are down, and the results of its scheduled jobs."""

from __future__ import annotations

import contextlib
import typing as t

from ..common.dry_runs import read_only
from ..common.errors import EventStoreError
from ..config import document
from ..config.plan_types import InspectedMachine, NodePlan
from ..config.state_types import HostState, UnmanagedState
from ..database import old_data
from ..database.replica_lag import LogEnd, date_replicas
from ..deploy.checks import attach, preflight
from ..deploy.checks.corruption import add_corruption
from ..deploy.checks.dotnet import get_planned_version
from ..deploy.checks.restarts import find_start_faults
from ..deploy.deployed import variable_record
from ..deploy.deployed.reading import read_record
from ..deploy.deployed.types import follow_configs
from ..deploy.upgrade.traces import read_traces
from ..service.running import lost_log
from ..service.units.planned import find_second_services, locate_data
from .jobs import results


class Manager(t.NamedTuple):
    service: str
    config: str


class PlannedHost(t.NamedTuple):
    """As much of a host's plan as finds its servers, which a plan with problems has too. It holds no secrets."""

    nodes: list[NodePlan]
    manager: Manager | None
    service_name: str
    provider: str
    run_dir: str
    home: str

    def to_machine(self) -> InspectedMachine:
        """Return it in the form of a plan. Without ``peers``, no check looks at the other hosts."""
        manager: dict[str, object] | None = {**self.manager._asdict(), "environment": {}} if self.manager else None
        return t.cast("InspectedMachine", {**self._asdict(), "manager": manager, "software": {"home": self.home}})


@read_only
def inspect(host: PlannedHost, replicas: t.Mapping[str, LogEnd]) -> HostState:
    """Inspect the planned nodes. Each voter also tells up to which time these ``replicas`` have all its events."""
    document.require_yaml()
    if not host.nodes:
        return {"problems": [], "nodes": []}
    machine = host.to_machine()
    record = read_record(machine, get_planned_version(machine), {})
    machine = follow_configs(machine, record)
    nodes, states = machine["nodes"], list(preflight.inspect_nodes(machine))
    add_corruption(states, record)
    for node, state in zip(nodes, states):
        if replicas and node["role"] == "voting":
            state["replicated_until"] = date_replicas(str(node["options"]["Db"]), replicas)
    # A node that runs reports its own disk.
    down = [node for node, state in zip(nodes, states) if not state["running"] or state.get("reason")]
    problems = [*find_second_services(nodes), *preflight.find_full_disks(down), *find_start_faults(record)]
    return {
        "deployed": record,
        "problems": [problem.facts() for problem in problems],
        "lost_logs": [lost._asdict() for node in nodes for lost in lost_log.find_of_node(node["config"])],
        "nodes": states,
        "variable_records": variable_record.read_with(nodes, record),
        "noted": _read_notes(nodes),
    }


@read_only
def inspect_for_upgrade(machine: InspectedMachine, *, controller_time: float) -> HostState:
    """Add the corrupt files, the results of the jobs and the upgrade's note to preflight, to save a second call."""
    look = preflight.inspect(machine, controller_time=controller_time)
    if look.get("nodes"):
        add_corruption(look["nodes"], look["deployed"])
        look["noted"] = _read_notes(machine["nodes"])
        with contextlib.suppress(OSError):  # the upgrade then asks again, and fails with the reason
            data = [locate_data(node).db for node in machine["nodes"]]
            look["upgrade"] = read_traces(machine["nodes"][0]["config"], data)
    return look


def inspect_unmanaged(node: attach.Node, *, registers: bool, check: bool = False) -> UnmanagedState:
    """Do as ``attach.inspect``, and add the results of the jobs."""
    document.require_yaml()
    found = attach.inspect(node, registers=registers and not check)
    found["noted"] = _read_notes([{"options": {"Db": node["data"]}}])
    return found


def _read_notes(nodes: t.Sequence[t.Mapping[str, t.Any]]) -> dict[str, t.Any]:
    """Return the results of the scheduled jobs, and the space that set-aside data holds."""
    try:
        noted = results.describe_jobs(nodes[0]["options"]["Db"])
        if noted and (old := old_data.measure(nodes))["bytes"]:
            noted["old_data"] = old
    except (OSError, EventStoreError):  # as without become: the jobs are unknown, and the rest still counts
        return {}
    return noted
