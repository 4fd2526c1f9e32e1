# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the other cluster of a migration in the inventory, for the playbooks that run on only one of the two."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ...module_utils.config.state_types import HostStates
from ...module_utils.database.identity import index_seen_nodes
from ...module_utils.deploy.plan.group import DEFAULT_NAME
from ...module_utils.deploy.plan.group import VARIABLE as GROUP
from ...module_utils.recovery.migration import progress, record
from ...module_utils.recovery.migration.progress import Side
from ...module_utils.service.starting.holds import Migration
from ..common import findings
from ..common.inventory_variables import Reader

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ..common.action import Action

_SOURCE, _NAME = "eventstore_migrate_from", "eventstore_cluster_name"


def _read(action: Action, host: str, variable: str) -> str:
    """Return a variable of any host. Those of the play apply only to the hosts of this run's cluster."""
    try:
        reader = Reader.of_host(host, action.variables["hostvars"], in_task=host in action.plan["hosts"])
        return str(reader.read(variable) or "")
    except AnsibleError:  # the variables of another cluster must not fail this run
        return ""


def _read_group(action: Action) -> str:
    return str(action.resolve(action.variables.get(GROUP)) or "eventstore")


def _read_source(action: Action) -> str:
    """Return the group from which this run's cluster migrates; empty if there is none."""
    source = _read(action, next(iter(action.plan["hosts"])), _SOURCE)
    return source if source and source != _read_group(action) else ""


def _list_old_hosts(action: Action) -> list[str]:
    return list(action.variables.get("groups", {}).get(_read_source(action), ()))


def read_planned(action: Action) -> Migration | None:
    """Return the migration to this run's cluster, without the old name; None if its inventory has none."""
    return Migration(_read_group(action), "", action.plan["cluster_name"]) if _read_source(action) else None


def list_partners(action: Action) -> list[str]:
    """List the hosts of the play from which this run's cluster migrates, or to which it does."""
    group, old = _read_group(action), _list_old_hosts(action)
    if _read(action, next(iter(action.plan["hosts"])), _SOURCE) == group:  # set for all hosts, as with -e
        return []
    others = [host for host in action.variables["ansible_play_hosts"] if host not in action.plan["hosts"]]
    return [host for host in others if host in old or _read(action, host, _SOURCE) == group]


def list_partner_hosts(action: Action, host: str) -> list[str]:
    """List the hosts of the old or the new cluster to which a host outside this run's cluster belongs."""

    def identify(name: str) -> tuple[str, str]:
        return _read(action, name, _SOURCE), _read(action, name, _NAME)

    if host in (old := _list_old_hosts(action)):
        return old
    wanted = identify(host)  # no variable names the new group
    return [name for name in action.variables["groups"]["all"] if identify(name) == wanted]


def _describe_side(name: str, hosts: t.Iterable[str], looks: HostStates) -> Side:
    return Side(name, index_seen_nodes(looks), [host for host in hosts if not looks.get(host, {}).get("nodes")])


def _recall_partner(action: Action, host: str) -> Side:
    """Return what playbook status has seen of the other cluster that has this host."""
    hosts = list_partner_hosts(action, host)
    looks: HostStates = {name: {"nodes": findings.recall_status(name).get("partner_nodes", [])} for name in hosts}
    return _describe_side(_read(action, host, _NAME) or DEFAULT_NAME, hosts, looks)


def _find_new_cluster(action: Action, held_for: Migration | None) -> Side | None:
    """Return the cluster to which this one migrates. Beside a trial cluster, that is the one that has come further."""
    ignored, found = {*action.plan["hosts"], *_list_old_hosts(action)}, []
    for host in action.variables["ansible_play_hosts_all"]:
        if host in ignored or not findings.recall_status(host).get("partner_nodes", []):
            continue
        side = _recall_partner(action, host)
        ignored.update(name.rpartition("/")[0] for name in side.nodes)
        is_in_group = not held_for or host in action.variables["groups"].get(held_for.group, ())
        if is_in_group and (side.phase or side.held) and (not held_for or held_for.new in ("", side.name)):
            found.append(side)
    return max(found, key=lambda side: side.phase not in ("", record.COPYING, record.ABANDONED), default=None)


def _find_group(action: Action, side: Side) -> str:
    """Return a group that has exactly the hosts of a cluster; empty if there is none."""
    hosts = {*side.unseen, *(name.rpartition("/")[0] for name in side.nodes)}
    return next((str(group) for group, members in action.variables["groups"].items() if set(members) == hosts), "")


def add_migration(action: Action, gossip: GossipFacts, looks: HostStates) -> GossipFacts:
    """Return the facts to show for this run's cluster; the same ones if it takes part in no migration."""
    own = _describe_side(action.plan["cluster_name"], action.plan["hosts"], looks)
    planned = read_planned(action) if own.held or own.phase else None
    if not own.is_held_as_new(planned):
        new = _find_new_cluster(action, own.migration)
        if new:
            migration = own.migration or new.migration or Migration(_find_group(action, new), own.name, new.name)
            return _report(gossip, migration, own, new, is_new=False)
        if own.migration:
            return _report(gossip, own.migration, own, Side(own.migration.new or "the new cluster"), is_new=False)
        if not own.phase or (own.phase == record.FINISHED and not planned):
            return gossip
    hosts = _list_old_hosts(action)
    old = _recall_partner(action, hosts[0]) if hosts else None
    migration = own.migration or Migration(_read_group(action), old.name if old else "", own.name)
    return _report(gossip, migration, old or Side(migration.old or "the old cluster"), own, is_new=True)


def _report(gossip: GossipFacts, migration: Migration, old: Side, new: Side, *, is_new: bool) -> GossipFacts:
    own, other = (new, old) if is_new else (old, new)
    shown = progress.add_to_report(gossip, own, progress.describe(migration, old, new), is_new=is_new)
    if other.unseen or not other.nodes:
        where = (
            f" on {', '.join(other.unseen)}" if other.unseen else ": its hosts are not in this run, or do not answer"
        )
        shown["unchecked"] = [*gossip.get("unchecked", ()), f"The nodes of {other.name}{where}"]
    return shown
