# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight for playbook site, together with what three of its later steps would each read in a call of their own."""

from __future__ import annotations

import contextlib
import os
import typing as t

from ..common.dry_runs import read_only
from ..common.errors import EventStoreError
from ..config.certificates import placement
from ..config.plan_types import InspectedMachine
from ..config.state_types import HostState
from ..deploy.checks import preflight
from ..deploy.software import host_updates
from ..deploy.upgrade import note
from ..service.providers import systemd


class Found(t.NamedTuple):
    """``certificate`` and ``protection`` are None where unknown. The step then asks, and reports its own failure."""

    look: HostState
    certificate: placement.Examination | None = None
    protection: host_updates.Protection | None = None


class BackupPlace(t.NamedTuple):
    """The arguments of ``presence.has_backups``."""

    directory: str
    cluster: str
    data: str


@read_only
def inspect(
    machine: InspectedMachine,
    place: placement.Place | None,
    services: t.Sequence[str],
    backups: BackupPlace | None,
    *,
    controller_time: float,
) -> Found:
    """Also examine the certificate in ``place``, and find what these ``services`` lack against automatic updates.

    A host whose nodes have no data also tells whether it has ``backups``, unless they cannot be read.
    """
    look = preflight.inspect(machine, controller_time=controller_time)
    if any(os.path.exists(node["config"] + note.SUFFIX) for node in machine.get("nodes") or ()):
        look["has_upgrade_note"] = True
    if look["problems"]:
        return Found(look)
    if backups and (nodes := look.get("nodes")) and all(node.get("has_data") is False for node in nodes):
        from .backup import presence  # rarely used

        with contextlib.suppress(EventStoreError, OSError, ValueError):
            look["has_backups"] = presence.has_backups(*backups)
    certificate = protection = None
    with contextlib.suppress(EventStoreError, OSError, ValueError):
        if place:
            certificate = placement.examine(place)
        if systemd.runs(machine["provider"]):
            protection = host_updates.protect(services, check=True)
    if certificate and certificate.present.bundle and (look["absent_user"] or look["absent_group"]):
        certificate = None  # whether its key is private depends on the ID that the account will get
    return Found(look, certificate, protection)
