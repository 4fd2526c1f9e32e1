# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs and removes the table of a host. No node is stopped, and no other table is touched."""

from __future__ import annotations

import contextlib
import typing as t

from ...common.errors import DistributionError, ServiceError
from ...service.providers import nft_unit, systemd
from ..software import nftables
from . import reading
from .table import Table, name_table, name_unit

NO_NFTABLES = "no-nftables"
_WAY_OUT = (
    "If another firewall closes the replication port, set eventstore_firewall_peers: [any], or omit firewall_peers "
    "in a task of es_service"
)


class Change(t.NamedTuple):
    """The text of the unit before and after; both are equal if the table only had to be loaded again."""

    is_changed: bool
    before: str
    after: str


def install(table: Table, *, check: bool) -> Change:
    """Put the table in force, also after a boot. ``check``: only raise the errors that would keep it from that."""
    loader = table.loader
    before, after = reading.read_table(table.service)[1], loader.render_unit()
    if loader.is_written() and reading.is_in_force(table, before):
        return Change(False, after, after)
    if not nft_unit.find_nft() and (failure := nftables.install(download_only=check)):
        raise DistributionError(
            f"nftables is needed to close the replication port to other hosts, and cannot be installed: {failure}",
            hint=f"Install it. {_WAY_OUT}",
            codes=[NO_NFTABLES],
        )
    with _explain_refusal():
        loader.check()
        _require_valid_units(table.service)
        if not check:
            loader.install()
    return Change(True, before or "", after)


def remove(service: str, *, check: bool) -> Change:
    """Delete the table and its unit."""
    before = reading.read_table(service)[1]
    if before is not None and not check:
        _require_valid_units(service)
        with _explain_refusal():
            nft_unit.remove(name_unit(service), name_table(service))
    return Change(before is not None, before or "", "")


def _require_valid_units(service: str) -> None:
    """Refuse to reload the units beside an invalid one: once systemd has loaded it, it no longer restarts the node."""
    for name in systemd.list_installed_services():
        is_own = name == service or name.startswith(f"{service}-")
        if is_own and (faults := systemd.verify(f"{name}.service", {})):
            raise ServiceError(faults[0], where=name, hint="Correct the unit or its drop-ins", codes=["cannot-start"])


@contextlib.contextmanager
def _explain_refusal() -> t.Iterator[None]:
    try:
        yield
    except nft_unit.Refused as refusal:
        raise ServiceError(
            f"the table for the replication port cannot be changed: {refusal}",
            hint=f"It needs root, and a kernel with nftables. {_WAY_OUT}",
            codes=[NO_NFTABLES],
        ) from None
