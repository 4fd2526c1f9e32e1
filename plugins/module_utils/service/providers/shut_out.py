# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps replaced hosts away from a service, with IPAddressDeny in a drop-in. That file is the only record of them.

systemd applies it to a running service, and to the nodes below a manager, at its next reload. Where that has no effect,
a table of nftables does the work.

The record counts how often each address was banned or let in again, so an odd number is a ban. Of two hosts, the one
with the higher number has the later decision, and a host that was down cannot undo it.
"""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

from ...common.endpoint import is_ip
from ...common.errors import ServiceError
from ...common.http import names
from ...host import programs
from ...host.files import notes
from . import ban_table, ip_filter, nft_unit, systemd

if t.TYPE_CHECKING:
    from ..context import ShutOut
    from ..states import ServiceOutcome

DROP_IN = "es_replaced.conf"
NOT_IN_FORCE = "ban-not-in-force"
NO_NFT = "nftables is not installed"
_DIRECTIVE, _CHANGES = "IPAddressDeny", "X-Changes"
_RESOLVE_S = 5.0
_HEAD = "# Written by eventstore.cluster: the addresses of replaced hosts, until the inventory has them again.\n"


class Gap(t.NamedTuple):
    """Banned ``addresses`` that still reach a service, and the ``reason`` why it has no table against them."""

    addresses: list[str]
    reason: str

    def __str__(self) -> str:
        return (
            f"the ban of {', '.join(self.addresses)} is not in force: systemd's IPAddressDeny has no effect on the "
            f"service, and {self.reason}"
        )


def _locate(service: str) -> Path:
    return systemd.UNITS / f"{service}.service.d" / DROP_IN


def list_banned(changes: t.Mapping[str, int]) -> list[str]:
    return sorted(address for address, count in changes.items() if count % 2)


def merge(records: t.Iterable[t.Mapping[str, int]]) -> dict[str, int]:
    """Return the latest decision on each address."""
    merged: dict[str, int] = {}
    for record in records:
        for address, count in record.items():
            merged[address] = max(count, merged.get(address, 0))
    return merged


def read(service: str) -> dict[str, int]:
    """Map each address that a service has ever banned to the number of its changes."""
    denied: list[str] = []
    lifted: dict[str, int] = {}
    for line in (notes.read_if_exists(_locate(service)) or "").splitlines():
        name, _equals, value = line.partition("=")
        address, _space, count = value.partition(" ")
        if name == _DIRECTIVE:
            denied += value.split()
        elif name == _CHANGES and count.isdecimal():
            lifted[address] = int(count) - int(count) % 2  # whether it is banned now is for the directive to say
    return {**lifted, **{address: lifted.get(address, 0) + 1 for address in denied}}


def list_passing(service: str) -> list[str]:
    """List the banned addresses that neither systemd nor the table keeps from a service. It needs root."""
    banned, table = _select_addresses(read(service)), ban_table.read(service)
    covered = table.addresses if table.addresses and table.is_in_force() else []
    others = [address for address in banned if address not in covered]
    return ip_filter.list_passing(service, others) if others else []


def apply(service: str, change: ShutOut, result: ServiceOutcome, *, is_dry_run: bool) -> Gap | None:
    """Change the bans without a restart, and return those that are not in force. The unit need not exist yet."""
    before = read(service)
    after = merge([before, change["changes"]])
    for found in names.resolve_hosts(change["admit"], _RESOLVE_S).values():
        # This is not counted: an outdated inventory must not lift a ban on the hosts that its run does not reach.
        if isinstance(found, str) and after.get(found, 0) % 2:
            after[found] -= 1
    _write(service, _render(before), _render(after), result, is_dry_run=is_dry_run)

    banned = _select_addresses(after)
    coming = [address for address in banned if is_dry_run and address not in list_banned(before)]
    stored = ban_table.read(service)
    if not stored.addresses and not (banned and ip_filter.list_passing(service, banned, coming=coming)):
        return None
    # A node keeps a former port until its restart.
    table = ban_table.BanTable(service, banned, sorted({*stored.ports, *change["ports"]}))
    try:
        _bring_table(table, result, is_dry_run=is_dry_run)
    except nft_unit.Refused as refusal:
        if not banned:
            raise ServiceError(f"the table of a lifted ban cannot be removed: {refusal}", where=service) from None
        passing = ip_filter.list_passing(service, banned, coming=coming)
        return Gap(passing, str(refusal)) if passing else None
    return None


def _write(service: str, before: str, after: str, result: ServiceOutcome, *, is_dry_run: bool) -> None:
    path = _locate(service)
    if after == before and (not after or _is_loaded(f"{service}.service")):
        return
    _require_valid(service)
    result.change(str(path), before, after)
    if is_dry_run:
        return
    if after:
        path.parent.mkdir(exist_ok=True)
        notes.write(path, after, 0o644)
    else:
        _remove_drop_in(service)
    code, _output, errors = programs.run(["systemctl", "daemon-reload"])
    if code:
        raise ServiceError(f"'systemctl daemon-reload' exited with code {code}: {errors.strip()}", where=service)


def _bring_table(table: ban_table.BanTable, result: ServiceOutcome, *, is_dry_run: bool) -> None:
    """Load the table, or remove it if it has no address; raise Refused if that fails."""
    loader = table.loader
    if table.addresses:
        if not nft_unit.find_nft():
            raise nft_unit.Refused(NO_NFT)
        if loader.is_written() and table.is_in_force():
            return
        loader.check()
    _require_valid(table.service)
    after = loader.render_unit() if table.addresses else ""
    result.change(str(nft_unit.locate(loader.name)), ban_table.read_text(table.service), after)
    if is_dry_run:
        return
    if not table.addresses:
        ban_table.remove(table.service)
        return
    loader.install()
    if not table.is_in_force():
        raise nft_unit.Refused(f"the kernel does not have the table that {loader.name}.service has loaded")


def _require_valid(service: str) -> None:
    """Refuse to reload the units: once systemd has loaded an invalid one, it no longer restarts the node."""
    if faults := systemd.verify(f"{service}.service", {}):
        hint = "The unit was not changed. Correct it or its drop-ins"
        raise ServiceError(faults[0], where=service, hint=hint, codes=["cannot-start"])


def remove(service: str) -> None:
    """Delete the table and the record."""
    try:
        ban_table.remove(service)
    except nft_unit.Refused as refusal:
        raise ServiceError(f"the table of the banned hosts cannot be removed: {refusal}", where=service) from None
    _remove_drop_in(service)


def _remove_drop_in(service: str) -> None:
    """Delete the drop-in, and its directory unless others have drop-ins there."""
    path = _locate(service)
    if path.exists():
        notes.remove(path)
        with contextlib.suppress(OSError):
            path.parent.rmdir()


def _select_addresses(changes: t.Mapping[str, int]) -> list[str]:
    """List the banned addresses, without anything else that an operator has added to the directive."""
    return [address for address in list_banned(changes) if is_ip(address) and "%" not in address]


def _is_loaded(unit: str) -> bool:
    """Tell whether systemd has read the drop-in: a run can be interrupted before the reload."""
    state = systemd.show(unit, "LoadState", "DropInPaths", "NeedDaemonReload")
    is_known = any(Path(path).name == DROP_IN for path in state["DropInPaths"].split())
    return state["LoadState"] != "loaded" or (is_known and state["NeedDaemonReload"] != "yes")


def _render(changes: t.Mapping[str, int]) -> str:
    banned = list_banned(changes)
    lines = [f"{_DIRECTIVE}={' '.join(banned)}\n"] if banned else []
    lines += (f"{_CHANGES}={address} {count}\n" for address, count in sorted(changes.items()) if count > 1)
    return f"{_HEAD}[Service]\n{''.join(lines)}" if lines else ""
