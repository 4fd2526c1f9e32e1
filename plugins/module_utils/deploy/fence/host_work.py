# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller calls on a host to check, record or keep a fence."""

from __future__ import annotations

import typing as t

from ...common.dry_runs import read_only
from ...config.certificates import installed
from ...config.state_types import Fence
from . import firewall, record, rules


class Difference(t.NamedTuple):
    """The text of the changed files, before and after."""

    is_changed: bool
    before: str
    after: str


@read_only
def count_rules(addresses: t.Sequence[str]) -> dict[str, int]:
    """Map each address to the number of directions in which this host drops its packets."""
    listing = firewall.read_rules()
    return {address: rules.count_directions(listing, address) for address in addresses}


@read_only
def list_closed(peers: t.Sequence[str]) -> list[str]:
    """List the addresses of running nodes to which this host cannot connect."""
    return [address for address in peers if not firewall.is_reached(address)]


@read_only
def read_common_name(path: str, *, password: str | None) -> str:
    return installed.read_common_name(path, password)


@read_only
def read_record(directory: str) -> Fence | None:
    return record.read_fence(directory)


def replace_record(directory: str, fence: Fence | None, *, check: bool = False) -> Difference:
    """Write the record of a fence; with None, remove it."""
    before, after = record.read_fence_text(directory), record.format_fence(fence)
    if before != after and not check:
        record.write_fence(directory, fence)
    return Difference(before != after, before, after)
