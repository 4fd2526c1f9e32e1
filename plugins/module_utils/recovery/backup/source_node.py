# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the node to back up, and decides whether a backup can be restored."""

from __future__ import annotations

import typing as t

from ...cluster.gossip.members import REPLICA
from ...cluster.gossip.report import has_elected_leader, list_behind
from ...cluster.gossip.rules_quorum import QUORUM_UNKNOWN
from ...common.errors import SEE_STATUS, Again, GossipError, Playbook, Problem, Remedy, ServiceError
from ...database.backup_manifest import BackupName
from ...database.move_aside import now

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import ClusterFacts, MemberFacts
    from ...cluster.gossip.view import ClusterView
    from ...config.settings import Settings
    from ...database.backup_manifest import Backup
    from .store import Store

ARCHIVE_SWITCH = "Archive.Enabled"


LIST_BACKUPS = Remedy("To list the backups", Playbook("backups"))


def rank(gossip: ClusterFacts, hosts: t.Collection[str], stored: t.Collection[str] = ()) -> list[MemberFacts]:
    """Return the nodes on these machines that can be backed up; GossipError if there is none, or no quorum.

    Followers are first, then the leader, voters that are behind, and read-only replicas, those of unknown lag last.
    The order is by name: each night the same node is first, so that its backup is linked to the last one.

    ``stored``: the backups in the repository. Among the voters, and among the replicas, the node of the newest one is
    first: each node has its own scavenged chunks, so another would have to upload them all again.
    """
    master = gossip["master"]["name"] if gossip["master"] else ""
    behind, has_leader = list_behind(gossip), has_elected_leader(gossip)
    own = [member for member in gossip["members"] if member["host"] in hosts]
    there = [member for member in own if _is_replicating(member) or member["name"] in behind]
    # A leader that was just cut off takes itself for in sync, and lacks what the others have acknowledged since.
    if not there or not has_leader:
        states = ", ".join(f"{member['name']} {member['state'] or 'silent'}" for member in gossip["members"])
        reason = f"no node of the hosts {', '.join(hosts)} is in sync" if has_leader else "no quorum"
        codes = [] if has_leader else ["no-quorum"]
        if any(problem["code"] == QUORUM_UNKNOWN for problem in gossip.get("problems", ())):
            reason, codes = "it is not known whether the cluster has quorum", [QUORUM_UNKNOWN]
        raise GossipError(
            f"no backup was made: {reason} ({states or 'no node answers'})",
            remedies=[SEE_STATUS],
            codes=codes,
        )

    def make_sort_key(member: MemberFacts) -> tuple[bool, bool, int, bool, str]:
        """Put voters before replicas, and those that may lag last. Then prefer a recent upload, and a follower."""
        name, is_replica = member["name"], member["state"] == REPLICA
        may_lag = member.get("lag_s") is None if is_replica else name in behind
        return is_replica, may_lag, -find_last_upload(name, stored), name == master, name

    return sorted(there, key=make_sort_key)


def find_last_upload(node: str, stored: t.Iterable[str]) -> int:
    """Return the date of a node's newest backup among these, in ticks; 0 if none. Later days than today are ignored."""
    today = now().partition("T")[0]
    own = [name for name in map(BackupName.parse, stored) if name == BackupName.of_node(name.time, node)]
    return max((name.ticks or 0 for name in own if name.time.partition("T")[0] <= today), default=0)


def _is_replicating(member: MemberFacts) -> bool:
    """Tell whether a node is a voter that is in sync, or a read-only replica that answers and has a leader."""
    return member["in_sync"] or (member["state"] == REPLICA and member["answers"])


def choose(gossip: ClusterFacts, hosts: t.Collection[str]) -> MemberFacts:
    """Return the best node on these machines to back up, in the order of ``rank``."""
    return rank(gossip, hosts)[0]


def choose_next(
    gossip: ClusterFacts, hosts: t.Collection[str], tried: t.Mapping[str, bool], stored: t.Collection[str] = ()
) -> tuple[str, bool]:
    """Return the node to back up next, and whether that is the last attempt.

    ``tried``: for each node whose backup has failed, whether it was found corrupt. If no node gives an intact backup,
    the first corrupt one is copied as it is.
    """
    left = [member["name"] for member in rank(gossip, hosts, stored) if member["name"] not in tried]
    left += [name for name, is_corrupt in tried.items() if is_corrupt][:1]
    return left[0], len(left) == 1


def require_backup(backups: Store, name: str) -> Backup:
    """Return the backup of this name; if there is none, raise ServiceError with the names of the others."""
    backup = backups.find(name)
    if backup is None:
        for damaged in backups.describe_unlisted(name) if name else ():
            raise ServiceError(damaged, hint="Nothing was changed", remedies=[LIST_BACKUPS])
        there = ", ".join(entry.name for entry in backups.all()) or "none"
        copy = "No other host of the play has it, nor the directory eventstore_backup_fetch of the controller"
        raise ServiceError(
            f"{f'there is no backup {name}' if name else 'no backup was named'}. This host has: {there}",
            where=str(backups.path),
            hint=f"Nothing was changed. {copy if name else 'Set backup_name to one that every host has'}",
            remedies=[LIST_BACKUPS],
        )
    return backup


def require_no_archive(settings: Settings, node: str) -> None:
    """Raise ServiceError unless a node is known to have no archive, which would undo the restore of its cluster."""
    is_on, where = settings.is_on(ARCHIVE_SWITCH), settings.locate(ARCHIVE_SWITCH)
    if is_on is False:
        return
    finding = f"has an archive (section Archive, in {where})"
    hint = "To restore one node, add --limit. To go back, turn the archive off on all hosts; later use a new bucket"
    if is_on is None:
        finding, hint = (
            f"may have an archive, because of {where}",
            f"Correct that, so that {ARCHIVE_SWITCH} can be read",
        )
    text = "At its start it takes from the archive what the backup lacks, so deleted events would be deleted again"
    raise ServiceError.of(Problem("restore-archive", f"nothing was restored: the node {finding}. {text}", hint, node))


def require_restorable(cluster: ClusterView, host: str, position: int) -> None:
    """Raise ServiceError unless a node of this machine would keep a restored log that goes up to ``position``.

    Either no server of the cluster runs, and all nodes get the same backup; or the other nodes have a leader whose log
    is at least as long.
    """
    servers = [*cluster.managers, *cluster.nodes]
    running = [server for server in servers if server.answers]
    if cluster.has_quorum:  # a manager starts its node as soon as it can
        running = [server for server in running if server.target and server.target.host == host]
    if running:
        raise ServiceError.of(
            Problem(
                "restore-running",
                f"nothing was restored: {', '.join(server.label for server in running)} must not run",
                "To restore one node, the others must have quorum without it. To restore the cluster, all its "
                "managers and nodes must be stopped",
                host,
                [SEE_STATUS],
            )
        )
    master = cluster.master.own if cluster.has_quorum and cluster.master else None
    if master and master.writer_checkpoint < position:
        raise ServiceError.of(
            Problem(
                "restore-undone",
                f"nothing was restored: the other nodes have quorum and a log up to {master.writer_checkpoint}. They "
                f"would make this node remove what the backup has after that, up to {position}",
                "",
                host,
                [
                    Remedy(
                        "If the backup is right and the cluster is not, restore all hosts",
                        Again(without_limit=True),
                        discards="the cluster's events that the backup lacks",
                    )
                ],
            )
        )
