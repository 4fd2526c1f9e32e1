# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""What a restore costs each node, and whether the hosts can afford it. Does no I/O."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.backup.copying import RESERVE_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.progress import format_byte_size

NO_SPACE = "restore-space"


class DiskUse(t.TypedDict):
    """The bytes that a directory has ``free``, that new files have ``needed``, and that ``old`` ones would release."""

    path: str
    device: str
    free: int
    needed: int
    old: int


class Cost(t.TypedDict):
    """The bytes that a node keeps, reads from its own disks, and gets over the network.

    Its log then ends at ``position`` and has so many ``chunks``. Its index goes up to ``indexed``.
    """

    keep: int
    read: int
    transfer: int
    position: int
    indexed: int
    chunks: int
    disks: list[DiskUse]


# The cost of each node, by host and node.
Work = t.Mapping[str, t.Mapping[str, Cost]]


def format_costs(work: Work) -> list[str]:
    """Describe the work of each node in a line."""
    return [_format_cost(node, cost) for host in sorted(work) for node, cost in work[host].items()]


def _format_cost(node: str, cost: Cost) -> str:
    written, rest = sum(use["needed"] for use in cost["disks"]), cost["position"] - cost["indexed"]
    keep, read, transfer, space = map(format_byte_size, (cost["keep"], cost["read"], cost["transfer"], written))
    index = f"{'index ready but for the last' if cost['indexed'] else 'index rebuilt from'} {format_byte_size(rest)}"
    return f"{node}: keep {keep}, read {read}, transfer {transfer}, extra space {space}; {index} of log"


def list_full_disks(costs: t.Iterable[Cost]) -> list[DiskUse]:
    """List the disks of one host on which the new files do not fit beside the old ones."""
    disks: dict[str, DiskUse] = {}
    for use in (use for cost in costs for use in cost["disks"]):
        total = disks.setdefault(use["device"], {**use, "needed": 0, "old": 0})
        total["needed"] += use["needed"]
        total["old"] += use["old"]
    return [use for use in disks.values() if use["needed"] and use["needed"] + RESERVE_BYTES > use["free"]]


def fits_alone(full: t.Iterable[DiskUse]) -> bool:
    """Tell whether the new files would fit once the old ones are deleted."""
    return all(use["needed"] + RESERVE_BYTES <= use["free"] + use["old"] for use in full)


def report_space(host: str, use: DiskUse) -> Problem:
    """Report a disk that is too small."""
    free, needed, reserve = map(format_byte_size, (use["free"], use["needed"], RESERVE_BYTES))
    return Problem(
        NO_SPACE,
        f"{use['path']} has {free} free, but the restore needs {needed}, plus {reserve} for the node",
        "Add space, or remove before-restore directories that you no longer need",
        host,
    )


__all__ = [
    "NO_SPACE",
    "Cost",
    "DiskUse",
    "Work",
    "fits_alone",
    "format_costs",
    "list_full_disks",
    "report_space",
]
