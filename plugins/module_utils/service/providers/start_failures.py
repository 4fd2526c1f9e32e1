# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from the output of their services why nodes do not run: over HTTP they only refuse connections."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ...common.errors import EventStoreError, Playbook, Problem, Remedy
from ...config.plan_types import InspectedMachine, ServicePlan
from ..states import Kind
from . import exit_reasons, systemd
from .definition import Definition


def read_reasons(machine: InspectedMachine, down: t.Collection[str]) -> dict[str, str]:
    """Map each node to the reason why it does not run. ``down``: the nodes that have no process now."""
    if machine["manager"]:  # which also knows of nodes that exit again and again
        output = exit_reasons.select_since_stop(_read_output(machine, machine["manager"], "manager"))
        failures = exit_reasons.read_manager_output(output)
        return {name: failure.text for name, failure in failures.items()}
    stopped = [node for node in machine["nodes"] if node["name"] in down]
    exits = {node["name"]: exit_reasons.read_last_exit(_read_output(machine, node, "database")) for node in stopped}
    return {name: f"exited: {end.reason}" for name, end in exits.items() if end.reason}


def advise_start(start: Playbook | None = None) -> Remedy:
    """Return what may be left to do for a node after the reason for its exit has been removed."""
    return Remedy("If the node does not start by itself then", start or Playbook("start"))


def explain_stopped_nodes(nodes: t.Mapping[str, t.Mapping[str, t.Any]], start: Playbook | None = None) -> list[Problem]:
    """Say of each node that does not run and is not held why, if known. ``nodes``: as preflight has seen them."""
    found = []
    for name, node in nodes.items():
        if node.get("reason") and not node.get("hold"):
            found.append(Problem("not-running", f"it {node['reason']}", "Fix the cause", name, [advise_start(start)]))
    return found


def _read_output(machine: InspectedMachine, service: ServicePlan, kind: str) -> str:
    from . import daemon  # rarely used

    definition = Definition(service["service"], Kind(kind), run_dir=Path(machine["run_dir"]))
    try:
        return (systemd.UnitProvider if systemd.runs(machine["provider"]) else daemon.ProcessProvider)(
            definition
        ).output()
    except EventStoreError:  # without permission to read it, nothing is known
        return ""
