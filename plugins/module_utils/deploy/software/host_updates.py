# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller calls on a Linux host to update it, and to keep automatic updates away from its nodes.

Nothing here stops a service or asks the cluster. The vendor's packages are put on hold and never updated, because their
scripts stop the node at each upgrade.
"""

from __future__ import annotations

import os
import typing as t
from dataclasses import dataclass

from ...host import programs, vendor
from ...host.files import atomic
from . import patches, reboots


@dataclass(frozen=True)
class HostUpdates:
    """The updates of a Linux or Windows host, and whether they are in effect."""

    updates: t.Sequence[str] = ()  # such as "libc6 2.36-9 to 2.36-10"; installed, or in a dry run pending
    reboot: t.Sequence[str] = ()  # why the host must reboot
    after_reboot: t.Sequence[str] = ()  # the updates that Windows installs only after that
    held: t.Sequence[str] = ()  # the packages of the database that were put on hold
    kept_back: t.Sequence[str] = ()  # apt does not update these: they are on hold, or that would remove others
    pinned_release: str = ""  # why the host sees no updates of later releases, as on Amazon Linux
    unattended_reboot: str = ""  # when automatic updates reboot the host: a time, or "now"
    not_booted: str = ""  # a newer kernel that the last boot has passed over, as the next one would
    kernel: str = ""  # the one that runs


@dataclass(frozen=True)
class Protection:
    """``changes``: a line for each. ``unattended_reboot``: as in HostUpdates."""

    changes: t.Sequence[str]
    unattended_reboot: str


def update(*, installs: bool, check: bool = False) -> HostUpdates:
    """Install the updates, and find out why the host must reboot. Without ``installs``, only find that out.

    A dry run also fetches the lists of packages. It fails like a real one if a repository does not answer, or if
    another process holds the lock of apt for two minutes.
    """
    held = vendor.list_database_packages(_run)
    found = patches.find_updates(_run) if installs else patches.Updates([])
    updates = [line for line in found.pending if line.split()[0] not in held]
    if not check:
        patches.hold(held, _run)
        if updates:
            patches.install(_run)
            patches.sync(_run)
    return HostUpdates(
        updates=updates,
        reboot=reboots.find_reboot_reasons(_run),
        held=held,
        kept_back=found.kept_back,
        pinned_release=patches.explain_pinned_release() if installs else "",
        unattended_reboot=reboots.read_unattended_reboot(_run),
        not_booted=reboots.find_skipped_kernel(),
        kernel=os.uname().release,
    )


def protect(services: t.Sequence[str], *, check: bool = False) -> Protection:
    """Keep updates from restarting these services of systemd: needrestart would do so on all hosts at once."""
    held, files = vendor.list_database_packages(_run), patches.find_unprotected(services)
    if not check:
        patches.hold(held, _run)
        for path, text in files.items():
            atomic.write(path, text.encode(), mode=0o644)
    changes = [*(f"{name} on hold" for name in held), *(f"{path}: {text.strip()}" for path, text in files.items())]
    return Protection(changes, reboots.read_unattended_reboot(_run))


def _run(command: t.Sequence[str]) -> tuple[int, str, str]:
    environment = {**os.environ, **programs.ENGLISH, "DEBIAN_FRONTEND": "noninteractive"}
    return programs.run(command, environment=environment, timeout_s=None)  # a killed update would do harm
