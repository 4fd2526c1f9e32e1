# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what playbook site may deploy on the new cluster of a migration, whose nodes stay held with their copy."""

from __future__ import annotations

import typing as t

from ...cluster.gossip.types import GossipFacts
from ...common.errors import Again, Playbook, Problem, ProblemFacts, Remedy
from ...common.playbooks.table import CONFIG, DIRECTORY, DROPPED, LEAVING, NAME, ROLE
from ...config.options import option_set
from ...config.plan_types import Plan
from ...config.state_types import HostStates
from ...database.identity import index_seen_nodes
from ...deploy.checks.all_machines import check_all_machines
from ...deploy.deployed.changes import find_changes
from ...deploy.deployed.checks import check_record
from ...deploy.deployed.types import index_own_nodes
from ...service.starting import holds
from . import record
from .progress import Side

INVALID = "migration-invalid"
# These would part a node from its copy, its hold or its record, or change which nodes are a majority.
_FIXED = (DIRECTORY, CONFIG, NAME, DROPPED, LEAVING, ROLE)
# A log of 5.x or earlier can be opened only with the defaults of these.
_OF_THE_LOG = ("ChunkSize", "DbLogFormat", "MemDb")
_NEVER_STARTED = (record.COPYING, record.SWITCHING)


def find_migration(plan: Plan, looks: HostStates, planned: holds.Migration | None) -> holds.Migration | None:
    """Return the migration for which the whole cluster is to stay down; None if its holds refuse the playbook.

    A node may lack the hold only if nothing would start it with data, as after a reinstallation of its host.
    """
    side, deployed = Side(plan["cluster_name"], index_seen_nodes(looks)), index_own_nodes(looks)
    if not side.is_held_as_new(planned) or side.running:
        return None
    for name, node in side.nodes.items():
        has_service = name in deployed and bool(deployed[name]["service"])
        is_removed = name in side.held and name not in deployed and not _find_former_name(side)
        is_free = name not in side.held and has_service and node.get("has_data") is not False
        if is_removed or is_free:
            return None
    return side.migration


def find_problems(gossip: GossipFacts, plan: Plan, looks: HostStates) -> list[ProblemFacts]:
    """Return the reasons to refuse. Those against a start are left to playbook migrate, which makes it."""
    side = Side(plan["cluster_name"], index_seen_nodes(looks))
    if former := _find_former_name(side):
        text = f"the nodes are held for a migration to {former}, and eventstore_cluster_name is {side.name}"
        return [Problem(INVALID, text, "Nothing was changed. Set it back").facts()]
    if refused := [*_check_copy_stays_usable(plan, looks, side), *_check_unrecorded_copies(plan, side)]:
        return [problem.facts() for problem in refused]
    found = check_all_machines(gossip, plan, looks, sizes_change=True)
    if side.phase in _NEVER_STARTED:  # the first copy may not have begun
        found = [problem for problem in found if problem["code"] != "data-missing"]
    return found or [problem.facts() for problem in check_record("site", plan, looks, gossip, writes_files=True)]


def _find_former_name(side: Side) -> str:
    """Return the cluster's name in its holds if the inventory has another one; else empty."""
    name = side.migration.new if side.migration else ""
    return "" if name == side.name else name


def _check_copy_stays_usable(plan: Plan, looks: HostStates, side: Side) -> t.Iterator[Problem]:
    remedies = []
    if side.phase == record.COPYING:
        purpose = "If you need it now, deploy the cluster again after removing it without the change"
        remove = Playbook("remove", {"stop_cluster": side.name, "database_remove_data": side.name})
        remedies.append(Remedy(purpose, remove, discards="the copy"))
    for name, text in _list_refused_changes(plan, looks):
        hint = "Nothing was changed. Take this change out of the inventory"
        yield Problem(INVALID, f"it {text}, which cannot change during a migration", hint, name, remedies)


def _list_refused_changes(plan: Plan, looks: HostStates) -> t.Iterator[tuple[str, str]]:
    """Yield a node and what differs."""
    for change in find_changes(plan, looks):
        if change.kind in _FIXED:
            yield f"{change.host}/{change.server}", change.text
    deployed, known = index_own_nodes(looks), option_set("database", plan["version"])
    for host, machine in plan["hosts"].items():
        for node in machine["nodes"]:
            name = f"{host}/{node['name']}"
            if name not in deployed:
                continue
            version, options = deployed[name]["version"], deployed[name]["options"]
            if version not in (None, plan["version"]):
                yield name, f"has version {version}, and the inventory has {plan['version']}"
            for option in filter(None, map(known.find, ("ClusterSize", *_OF_THE_LOG) if options else ())):
                old, new = ((each or {}).get(option.name, option.default) for each in (options, node["options"]))
                allowed = (old, option.default) if option.name in _OF_THE_LOG else (old,)
                if str(new).lower() not in (str(value).lower() for value in allowed):
                    yield name, f"has {option.name} {old}, and the inventory has {new}"


def _check_unrecorded_copies(plan: Plan, side: Side) -> t.Iterator[Problem]:
    """Refuse a reinstalled host that has kept its data disk. Without the record, no preparation may use these data."""
    for name, node in side.nodes.items():
        if side.phase in _NEVER_STARTED and node.get("has_data") and name not in side.held:
            host, _slash, node_name = name.rpartition("/")
            (planned,) = (each for each in plan["hosts"][host]["nodes"] if each["name"] == node_name)
            remedy = Remedy(
                f"If they are only its former copy, empty {' and '.join(planned['data'])}, and then", Again()
            )
            yield Problem(INVALID, "it has data, but no record of the migration", "Nothing was changed", name, [remedy])
