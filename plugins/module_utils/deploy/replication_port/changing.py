# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs and removes the table of a host. No node is stopped, and no other table is touched."""

from __future__ import annotations

import subprocess
import typing as t

from ...common.errors import DistributionError, ServiceError
from ...host import programs, vendor
from ...host.files import atomic, notes
from ...service.providers import systemd
from ..software.repositories import run_when_unlocked
from . import reading
from .table import Table, find_nft, locate_unit, render_removal

NO_NFTABLES = "no-nftables"
_INSTALL_S = 600.0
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
    before, after = reading.read_table(table.service)[1], table.render_unit()
    if reading.is_in_force(table, before):
        return Change(False, after, after)
    if not find_nft():
        _install_package(download_only=check)
    if nft := find_nft():
        _run(nft, "--check", table.render_script())
    _require_valid_units(table.service)
    if not check:
        unit = locate_unit(table.service)
        notes.write(unit, after, 0o644)
        _run("systemctl", "enable", unit.name)  # which also reloads the units
        for link in systemd.UNITS.glob(f"*.wants/{unit.name}"):
            atomic.sync_parent(link)
        atomic.sync_parent(unit)
        _run("systemctl", "restart", unit.name)
    return Change(True, before or "", after)


def remove(service: str, *, check: bool) -> Change:
    """Delete the table and its unit. The unit's file goes last, so that the next run finishes an interrupted one."""
    unit, before = locate_unit(service), reading.read_table(service)[1]
    if before is not None and not check:
        _require_valid_units(service)
        programs.said("systemctl", "stop", unit.name)  # systemd may not have loaded it
        programs.said("systemctl", "reset-failed", unit.name)
        for link in list(systemd.UNITS.glob(f"*.wants/{unit.name}")):
            notes.remove(link)
        _run("systemctl", "daemon-reload")  # or the next start of the service nftables would load the table again
        if nft := find_nft():
            _run(nft, render_removal(service))
        notes.remove(unit)
    return Change(before is not None, before or "", "")


def _require_valid_units(service: str) -> None:
    """Refuse to reload the units beside an invalid one: once systemd has loaded it, it no longer restarts the node."""
    for name in systemd.list_installed_services():
        is_own = name == service or name.startswith(f"{service}-")
        if is_own and (faults := systemd.verify(f"{name}.service", {})):
            raise ServiceError(faults[0], where=name, hint="Correct the unit or its drop-ins", codes=["cannot-start"])


def _install_package(*, download_only: bool) -> None:
    """Install nftables, whose own service stays off. A dry run downloads it, which shows that a source has it."""
    manager = vendor.program()
    if manager == "apt-get":
        run_when_unlocked(["apt-get", "--quiet", "update"], _run_package_manager)  # the lists at hand may do
        options = ["--assume-yes", "--no-install-recommends", "--no-remove", *["--download-only"] * download_only]
    else:
        options = ["--assumeyes", *["--downloadonly"] * download_only]
    reason = "this host has neither apt-get nor dnf"
    if manager:
        code, output, errors = run_when_unlocked([manager, "-q", *options, "install", "nftables"], _run_package_manager)
        if code == 0:
            return
        reason = _find_last_line(errors or output)
    raise DistributionError(
        f"nftables is needed to close the replication port to other hosts, and cannot be installed: {reason}",
        hint=f"Install it. {_WAY_OUT}",
        codes=[NO_NFTABLES],
    )


def _run_package_manager(command: list[str]) -> tuple[int, str, str]:
    # After an installation, needrestart would restart every service that has an outdated library.
    quiet = {"DEBIAN_FRONTEND": "noninteractive", "NEEDRESTART_SUSPEND": "1"}
    return _try(command, {**programs.make_plain_environment(), **quiet}, _INSTALL_S)


def _try(command: t.Sequence[str], environment: dict[str, str] | None, timeout_s: float) -> tuple[int, str, str]:
    try:
        return programs.run(command, environment=environment, timeout_s=timeout_s)
    except subprocess.TimeoutExpired:
        return 1, "", f"{command[0]} did not finish within {timeout_s:g} s"


def _run(*command: str) -> None:
    code, output, errors = _try(command, None, programs.TIMEOUT_S)
    if code:
        reason = (errors or output).strip().partition("\n")[0]
        raise ServiceError(
            f"the table for the replication port cannot be changed: {command[0]} exited with code {code}: {reason}",
            hint=f"It needs root, and a kernel with nftables. {_WAY_OUT}",
            codes=[NO_NFTABLES],
        )


def _find_last_line(text: str) -> str:
    return text.strip().rpartition("\n")[2]
