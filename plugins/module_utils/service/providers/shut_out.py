# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps replaced hosts away from a service, with IPAddressDeny in a drop-in. That file is the only record of them.

systemd applies it to a running service, and to the nodes below a manager, at its next reload.
"""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

from ...common.errors import ServiceError
from ...common.http import names
from ...host import programs
from ...host.files import notes
from . import systemd

if t.TYPE_CHECKING:
    from ..context import ShutOut
    from ..states import ServiceOutcome

DROP_IN = "es_replaced.conf"
_DIRECTIVE = "IPAddressDeny"
_RESOLVE_S = 5.0
_HEAD = "# Written by eventstore.cluster: the addresses of replaced hosts, until the inventory has them again.\n"


def _locate(service: str) -> Path:
    return systemd.UNITS / f"{service}.service.d" / DROP_IN


def read(service: str) -> list[str]:
    """Return the addresses that a service is not to talk to."""
    lines = (line.partition("=") for line in (notes.read_if_exists(_locate(service)) or "").splitlines())
    return [address for name, _equals, value in lines if name == _DIRECTIVE for address in value.split()]


def apply(service: str, change: ShutOut, result: ServiceOutcome, *, is_dry_run: bool) -> None:
    """Change the addresses without a restart. The unit need not exist yet."""
    path, unit, before = _locate(service), f"{service}.service", read(service)
    admitted = names.resolve_hosts(change["admit"], _RESOLVE_S).values()
    after = sorted({*before, *change["deny"]}.difference(found for found in admitted if isinstance(found, str)))
    if after == before and (not after or _is_loaded(unit)):
        return
    if faults := systemd.verify(unit, {}):  # once systemd has loaded an invalid unit, it no longer restarts the node
        hint = "The unit was not changed. Correct it or its drop-ins"
        raise ServiceError(faults[0], where=service, hint=hint, codes=["cannot-start"])
    result.change(str(path), _render(before), _render(after))
    if is_dry_run:
        return
    if after:
        path.parent.mkdir(exist_ok=True)
        notes.write(path, _render(after), 0o644)
    else:
        remove(service)
    code, _output, errors = programs.run(["systemctl", "daemon-reload"])
    if code:
        raise ServiceError(f"'systemctl daemon-reload' exited with code {code}: {errors.strip()}", where=service)


def remove(service: str) -> None:
    """Delete the drop-in, and its directory unless others have drop-ins there."""
    path = _locate(service)
    if path.exists():
        notes.remove(path)
        with contextlib.suppress(OSError):
            path.parent.rmdir()


def _is_loaded(unit: str) -> bool:
    """Tell whether systemd has read the drop-in: a run can be interrupted before the reload."""
    state = systemd.show(unit, "LoadState", "DropInPaths", "NeedDaemonReload")
    is_known = any(Path(path).name == DROP_IN for path in state["DropInPaths"].split())
    return state["LoadState"] != "loaded" or (is_known and state["NeedDaemonReload"] != "yes")


def _render(addresses: t.Sequence[str]) -> str:
    return f"{_HEAD}[Service]\n{_DIRECTIVE}={' '.join(addresses)}\n" if addresses else ""
