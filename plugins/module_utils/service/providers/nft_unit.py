# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a table of nftables loaded: at boot by a unit of its own, and whenever the service nftables flushes all."""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import typing as t
from pathlib import Path

from ...host import programs
from ...host.files import atomic, notes
from . import systemd

# Up to 238, systemd takes only an absolute path, and nft has another one on each system.
_NFT = "/usr/bin/env nft"
# Up to 234, a line has at most 2048 characters.
_CONTINUED = "\\\n"
_UNIT = """\
# Written by eventstore.cluster. Changes in this file are lost.
[Unit]
Description={description}
After=nftables.service
Before={before}
{record}
[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStartSec=30
ExecStart={command}

[Install]
WantedBy=multi-user.target
"""
# A dependency would not do: systemd does not start an active unit again, and starts none after a stop.
_DROP_IN = """\
# Written by eventstore.cluster. This service flushes all tables, so it loads that of {name}.service again.
[Service]
ExecStartPost=-{command}
ExecReload=-{command}
ExecStopPost=-{command}
"""


class Refused(Exception):
    """nft or systemctl has failed. The caller knows what the table is for, and so what the operator can do."""


class Loader(t.NamedTuple):
    """The unit ``name``, which runs the ``script`` of nft. ``record``: facts that the unit keeps for its readers."""

    name: str
    description: str
    script: str
    record: t.Mapping[str, t.Sequence[str]]
    before: str = "network.target"

    @property
    def _command(self) -> str:
        lines = self.script.replace(" ; add ", f" ; {_CONTINUED}add ")
        return f'{_NFT} "{lines}"'

    def render_unit(self) -> str:
        record = "".join(f"X-{key}={' '.join(words)}\n" for key, words in self.record.items())
        return _UNIT.format(description=self.description, before=self.before, record=record, command=self._command)

    def render_drop_in(self) -> str:
        return _DROP_IN.format(name=self.name, command=self._command)

    def runs_at_boot(self, text: str) -> bool:
        """Tell whether the unit is enabled, and runs the script with this text, whichever release has written it."""
        lines = text.replace(_CONTINUED, "").splitlines()
        has_script = any(line.startswith("ExecStart=") and line.endswith(f'nft "{self.script}"') for line in lines)
        return has_script and os.path.lexists(systemd.UNITS / "multi-user.target.wants" / f"{self.name}.service")

    def is_written(self) -> bool:
        found = notes.read_if_exists(locate(self.name)), notes.read_if_exists(_locate_drop_in(self.name))
        return found == (self.render_unit(), self.render_drop_in())

    def check(self) -> None:
        """Raise Refused unless nft and the kernel accept the script. Before 0.8, nft cannot tell without loading it."""
        if "--check" in programs.said(find_nft(), "--help"):
            _run(find_nft(), "--check", self.script)

    def install(self) -> None:
        """Load the table, now and from now on."""
        unit, drop_in = locate(self.name), _locate_drop_in(self.name)
        notes.write(unit, self.render_unit(), 0o644)
        _remove_links(self.name, "nftables.service")  # 3.0.0 has made one
        atomic.make_directory(drop_in.parent, 0o755)
        notes.write(drop_in, self.render_drop_in(), 0o644)
        _run("systemctl", "enable", unit.name)  # which also reloads the units
        for link in systemd.UNITS.glob(f"*.wants/{unit.name}"):
            atomic.sync_parent(link)
        atomic.sync_parent(unit)
        _run("systemctl", "restart", unit.name)


def locate(name: str) -> Path:
    return systemd.UNITS / f"{name}.service"


def read_record(text: str, key: str) -> list[str] | None:
    """Return a fact that the text of a unit keeps; None if it lacks it."""
    values = dict(line.partition("=")[::2] for line in text.splitlines())
    return values[f"X-{key}"].split() if f"X-{key}" in values else None


def remove(name: str, table: str) -> None:
    """Delete a table and what loads it. The unit's file goes last, so that the next run finishes an interrupted one."""
    unit, drop_in = locate(name), _locate_drop_in(name)
    programs.said("systemctl", "stop", unit.name)  # systemd may not have loaded it
    programs.said("systemctl", "reset-failed", unit.name)
    _remove_links(name, "*")
    if drop_in.exists():
        notes.remove(drop_in)
        with contextlib.suppress(OSError):  # it has other files
            drop_in.parent.rmdir()
    _run("systemctl", "daemon-reload")  # or the next start of the service nftables would load the table again
    if nft := find_nft():
        _run(nft, render_removal(table))
    notes.remove(unit)


def render_removal(table: str) -> str:
    """Return the commands of nft that delete a table, also if there is none."""
    return f"add table inet {table} ; delete table inet {table}"


def list_rules(table: str) -> str:
    """Return what the kernel has of a table; empty if it has none, or does not apply it."""
    listing = programs.said(find_nft() or "nft", "list", "table", "inet", table)
    return "" if "flags dormant" in listing else listing


def find_nft() -> str:
    """Return the path of nft; empty if it is not installed."""
    return shutil.which("nft", path=f"{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin") or ""


def _locate_drop_in(name: str) -> Path:
    return systemd.UNITS / "nftables.service.d" / f"{name}.conf"


def _remove_links(name: str, wanted_by: str) -> None:
    for link in list(systemd.UNITS.glob(f"{wanted_by}.wants/{name}.service")):
        notes.remove(link)


def _run(*command: str) -> None:
    try:
        code, output, errors = programs.run(command)
    except subprocess.TimeoutExpired:
        raise Refused(f"{command[0]} did not finish within {programs.TIMEOUT_S:g} s") from None
    if code:
        reason = (errors or output).strip().partition("\n")[0]
        raise Refused(f"{command[0]} exited with code {code}: {reason}")
