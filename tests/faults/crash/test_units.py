# SPDX-License-Identifier: GPL-3.0-or-later
"""A unit, and whether it starts at boot, stay as a task has reported them. systemctl itself syncs nothing."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining import replacement
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd, unit_files
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from tests.faults.crash.changes import check_cuts, read
from tests.faults.crash.disks import Disks

NODE = Definition("node", "database", ("/opt/node",), {"KEY": "value"})


@pytest.fixture
def link(disks: Disks, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Stand in for systemctl, and return the link that starts the node at boot."""
    path = disks.root / "multi-user.target.wants/node.service"

    def run(_program: str, verb: str, *_units: str, **_how: float) -> str:
        if verb == "enable" and not path.is_symlink():
            path.parent.mkdir(exist_ok=True)
            path.symlink_to("../node.service")
        if verb == "disable":
            path.unlink(missing_ok=True)
        return ""

    def show(_unit: str, *names: str) -> dict[str, str]:
        state = {"LoadState": "loaded", "MainPID": "0", "UnitFileState": "enabled" if path.is_symlink() else "disabled"}
        return {name: state.get(name, "") for name in names}

    monkeypatch.setattr(systemd, "UNITS", disks.root)
    monkeypatch.setattr(systemd, "_run", run)
    monkeypatch.setattr(systemd, "show", show)
    monkeypatch.setattr(replacement.vendor, "list_database_packages", lambda _run: [])
    return path


def test_a_service_stays_installed_and_stays_removed(disks: Disks, link: Path) -> None:
    unit = disks.root / "node.service"
    for is_present in (True, False):

        def install(is_present: bool = is_present) -> None:
            unit_files.SystemdProvider(NODE).install(
                ServiceOutcome(), present=is_present, enabled=is_present, is_dry_run=False
            )

        check_cuts(disks, install, lambda: read(unit))
        assert (unit.exists(), link.is_symlink()) == (is_present, is_present)


def test_the_unit_of_a_package_stays_barred_and_stays_released(disks: Disks, link: Path) -> None:
    link.parent.mkdir()
    link.symlink_to("../node.service")
    bar = disks.root / "node.service.d/es_taken_over.conf"
    for may_start in (False, True):

        def install(may_start: bool = may_start) -> None:
            replacement.OthersProvider(NODE).install(ServiceOutcome(), enabled=may_start, is_dry_run=False)

        check_cuts(disks, install, lambda: read(bar))
        assert (bar.exists(), link.is_symlink()) == (not may_start, may_start)
