# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares gossip seeds without their order, which follows that of the inventory and means nothing to a server."""

from __future__ import annotations

OPTION = "GossipSeed"


def is_same_value(name: str, one: object, other: object) -> bool:
    """Tell whether two values of an option are equal, or are the same seeds in another order."""
    if name == OPTION and isinstance(one, (list, tuple)) and isinstance(other, (list, tuple)):
        return sorted(map(str, one)) == sorted(map(str, other))
    return one == other
