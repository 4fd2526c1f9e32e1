# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The record of what is deployed on a machine, key by key. es_preflight returns it as ``deployed``.

The plan is a wish; the record is what the next start of each server would read. None always means "unknown".
"""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import InspectedMachine
    from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.record import Fence

Looks = t.Mapping[str, t.Mapping[str, t.Any]]  # machine -> the result of es_preflight


class _IfOverridden(t.TypedDict, total=False):
    overridden: list[str]  # the options, and the keys below, that a drop-in or a JSON file gives another value


class DeployedServer(_IfOverridden):
    """A database node or a manager. If its options cannot be read, ``unknown`` says why, and later keys are None."""

    name: str  # of its configuration file, as in the plan
    service: str  # that starts it, for a node also its manager's; "" if none is installed
    config: str
    is_ours: bool  # of the cluster of the plan, whether the plan still has it or not
    running: bool
    starts_at_boot: bool
    version: str | None  # that it runs, or ran last
    unknown: str
    options: dict[str, t.Any] | None  # from file, environment and command line; without defaults and secrets
    address: str | None  # to query, as in the endpoints of the plan
    internal: str | None  # its name in gossip
    role: str | None  # voting, read_only or archiver; manager for a manager
    db: str | None  # "" for a manager, like index
    index: str | None
    log: str | None  # "" if the server chooses it
    archive: bool | None  # whether an archive is on, by file, environment or JSON files


class _IfAny(t.TypedDict, total=False):
    fence: Fence | None  # that playbook promote has set
    common_name: str  # in the certificate of the nodes, if that is a PEM file
    account: dict[str, str | None]  # owner and group of the nodes' files, if the units have others than the plan
    timers: list[str]  # the units that this collection has installed for scheduled jobs


class Record(_IfAny):
    """All servers of a machine: of this cluster, also if the machine leaves, and of other clusters."""

    nodes: list[DeployedServer]
    managers: list[DeployedServer]


def index_own_nodes(looks: Looks) -> dict[str, DeployedServer]:
    """Map HOST/NAME to each deployed node of this cluster. A machine without a record is unknown, and is left out."""
    nodes = {}
    for host, look in looks.items():
        for node in look.get("deployed", {}).get("nodes", ()):
            if node["is_ours"]:
                nodes[f"{host}/{node['name']}"] = node
    return nodes


def follow_configs(machine: InspectedMachine, record: Record) -> InspectedMachine:
    """Return the machine with the deployed file of each node: its notes are there, whatever the plan says."""
    deployed = {node["name"]: node["config"] for node in record["nodes"] if node["is_ours"]}
    followed = machine.copy()
    followed["nodes"] = [{**node, "config": deployed.get(node["name"], node["config"])} for node in machine["nodes"]]
    return followed
