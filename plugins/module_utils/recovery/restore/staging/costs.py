# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore costs each node, and whether the hosts can afford it. Does no I/O."""

from __future__ import annotations

import typing as t

from ....common.errors import Again, Problem, Remedy
from ....common.space import format_byte_size
from ...backup.node_copy import RESERVE_BYTES

NO_SPACE = "restore-space"
_MAKE_ROOM = "Add space, or remove before-restore directories. They may hold the only copy of some events"
_LOG_DISK, _INDEX_DISK = 0, -1  # in the ``disks`` of a Cost


class _WithUnwritten(t.TypedDict, total=False):
    unwritten: int  # the part of ``needed`` that is the empty rest of an active chunk


class DiskUse(_WithUnwritten):
    """The bytes that a directory has ``free``, that new files have ``needed``, and that ``old`` ones would release.

    ``abandoned``: those of another restore's staged files, which are removed first.
    """

    path: str
    device: str
    free: int
    needed: int
    old: int
    abandoned: int


class _WithUnindexed(t.TypedDict, total=False):
    unindexed: int  # the bytes of the log after ``indexed``


class Cost(_WithUnindexed):
    """The bytes that a node keeps, reads from its own disks, and gets over the network.

    Its log then ends at ``position`` and has so many ``chunks``. Its index goes up to ``indexed``, and
    indexing the rest takes about ``rebuild`` bytes. ``disks``: those of the log and of the index.
    """

    keep: int
    read: int
    transfer: int
    position: int
    indexed: int
    rebuild: int
    chunks: int
    disks: list[DiskUse]


# The cost of each node, by host and node.
Work = t.Mapping[str, t.Mapping[str, Cost]]


def format_costs(work: Work) -> list[str]:
    """Describe the work of each node in a line."""
    lines = []
    for host in sorted(work):
        lines += [_format_cost(node, cost) for node, cost in work[host].items()]
    return lines


def _format_cost(node: str, cost: Cost) -> str:
    """Say how much a node keeps, reads and transfers, how much space it needs, and how much it has to index."""
    written, rest = sum(use["needed"] for use in cost["disks"]), cost["position"] - cost["indexed"]
    rest = min(rest, cost.get("unindexed", rest))
    keep, read, transfer, space = map(format_byte_size, (cost["keep"], cost["read"], cost["transfer"], written))
    index = f"{'index ready but for the last' if cost['indexed'] else 'index rebuilt from'} {format_byte_size(rest)}"
    return f"{node}: keep {keep}, read {read}, transfer {transfer}, extra space {space}; {index} of log"


def list_full_disks(costs: t.Iterable[Cost]) -> list[DiskUse]:
    """List the disks of one host on which the new files do not fit beside the old ones."""
    disks = _sum_by_device(costs).values()
    return [use for use in disks if use["needed"] and use["needed"] + RESERVE_BYTES > use["free"]]


def list_full_index_disks(costs: t.Collection[Cost]) -> list[DiskUse]:
    """List the disks of one host that rebuilding the indexes would fill. Each one's ``needed`` includes the rebuild.

    Its ``old`` counts only the old indexes, unless the new files do not fit either, so that all old data have to go.
    """
    found = []
    for device, total in _sum_by_device(costs).items():
        indexed_here = [cost for cost in costs if cost["disks"][_INDEX_DISK]["device"] == device]
        rebuild = sum(cost["rebuild"] for cost in indexed_here)
        has_log = any(cost["disks"][_LOG_DISK]["device"] == device for cost in costs)
        total["needed"] += rebuild + (min(rebuild, RESERVE_BYTES) if has_log else 0)
        if not list_full_disks(costs):
            total["old"] = sum(cost["disks"][_INDEX_DISK]["old"] for cost in indexed_here)
        if rebuild and total["needed"] > total["free"]:
            found.append(total)
    return found


def count_beyond_reserve(needed: int, unwritten: int) -> int:
    """Return the bytes that new files need on a disk, on top of the reserve that must stay free anyway.

    The reserve includes the room in one active chunk.
    """
    return needed - min(unwritten, RESERVE_BYTES // 2)


def _sum_by_device(costs: t.Iterable[Cost]) -> dict[str, DiskUse]:
    """Add up what the logs and indexes of one host need of each disk. Abandoned staged files count as free."""
    disks: dict[str, DiskUse] = {}
    for cost in costs:
        for use in cost["disks"]:
            total = disks.setdefault(use["device"], {**use, "needed": 0, "old": 0, "unwritten": 0})
            total["unwritten"] += use.get("unwritten", 0)
            total["needed"] += use["needed"]
            total["old"] += use["old"]
            total["free"] += use["abandoned"]
    for total in disks.values():
        total["needed"] = count_beyond_reserve(total["needed"], total["unwritten"])
    return disks


def fits_after_deletion(costs: t.Collection[Cost]) -> bool:
    """Tell whether the new files and the rebuilt indexes of one host would fit once the old ones are deleted."""
    fit = all(use["needed"] + RESERVE_BYTES <= use["free"] + use["old"] for use in list_full_disks(costs))
    return fit and all(use["needed"] <= use["free"] + use["old"] for use in list_full_index_disks(costs))


def suggest_deleting_index(cluster: str) -> Remedy:
    """Return the command that makes room for a rebuild by deleting the old index."""
    again = Again({"restore_discard": cluster})
    lost = "that index, and with backup_name all old data if even the new files no longer fit"
    return Remedy("To delete the old index", again, discards=lost)


def report_full_disks(host: str, for_files: t.Iterable[DiskUse], for_rebuild: t.Iterable[DiskUse]) -> list[Problem]:
    """Return one problem for each disk that is too small for the new files or for rebuilding the index.

    If both apply, that of the rebuild is returned, as it includes the files.
    """
    problems = {}
    for use in for_files:
        problems[use["device"]] = _report_no_space_for_files(host, use)
    for use in for_rebuild:
        problems[use["device"]] = report_no_space_for_rebuild(host, use)
    return list(problems.values())


def report_no_space_for_rebuild(host: str, use: DiskUse) -> Problem:
    """Return the problem of a disk that a node would fill when it rebuilds its index after the start."""
    free, needed = map(format_byte_size, (use["free"], use["needed"]))
    text = f"{use['path']} has {free} free, but with the rebuild of the index the restore needs about {needed}"
    return Problem(NO_SPACE, text, _MAKE_ROOM, host)


def _report_no_space_for_files(host: str, use: DiskUse) -> Problem:
    """Return the problem of a disk that is too small for the new files."""
    free, needed, reserve = map(format_byte_size, (use["free"], use["needed"], RESERVE_BYTES))
    return Problem(
        NO_SPACE,
        f"{use['path']} has {free} free, but the restore needs {needed}, plus {reserve} for the node",
        f"{_MAKE_ROOM}. If the node is corrupt, repair it first, so that it can keep more of its files",
        host,
    )
