# SPDX-License-Identifier: GPL-3.0-or-later
"""Each unit and drop-in that the collection writes loads on systemd 219, that of CentOS 7."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.server_traits import traits
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.replication_port.table import Table
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import units
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining import replacement
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import shut_out, unit_files
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.ban_table import BanTable
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import Kind

PLUGINS = Path(__file__).parents[5] / "plugins"
LINE_MAX = 2048
# Each of these is in src/core/load-fragment-gperf.gperf.m4 of systemd 219, and none of IGNORED is.
KNOWN = {
    "Unit": "After AssertPathExists Before Description RequiresMountsFor Wants",
    "Service": """CPUQuota CapabilityBoundingSet Environment EnvironmentFile ExecReload ExecStart ExecStartPost
        ExecStartPre ExecStopPost Group IOSchedulingClass KillMode LimitNOFILE Nice NoNewPrivileges PIDFile
        PrivateDevices PrivateTmp ProtectHome ProtectSystem RemainAfterExit Restart RestartPreventExitStatus RestartSec
        RestrictAddressFamilies RuntimeDirectory RuntimeDirectoryMode StartLimitInterval SuccessExitStatus
        SystemCallArchitectures SystemCallErrorNumber SystemCallFilter TimeoutStartSec TimeoutStopSec Type UMask User
        WorkingDirectory""",
    "Timer": "AccuracySec OnActiveSec OnBootSec OnCalendar OnUnitInactiveSec Persistent",
    "Install": "WantedBy",
}
# systemd logs a directive that it does not know, and goes on. Why the service does without it:
IGNORED = {
    "hardening": """LockPersonality ProtectClock ProtectControlGroups ProtectHostname ProtectKernelLogs
        ProtectKernelModules ProtectKernelTunables ProtectProc RestrictNamespaces RestrictRealtime RestrictSUIDSGID""",
    "it ignores ProtectSystem=strict too, so they are writable": "ReadWritePaths TemporaryFileSystem",
    "it stops no service for a killed child anyway": "OOMPolicy",
    "it ignores a RuntimeDirectory with a slash too, so systemd-tmpfiles makes that": "RuntimeDirectoryPreserve",
    "its effect is tested, and nftables takes over": "IPAddressDeny",
    "servers also have the former name, and timers start jobs again": "StartLimitIntervalSec",
    "it only ends a job that hangs": "RuntimeMaxSec",
}
# The files that write a unit. The drop-in of systemd.py has the same directive as that of replacement.py.
WRITERS = {"nft_unit.py", "replacement.py", "shut_out.py", "systemd.py", "unit_files.py", "units.py"}


def render_all() -> dict[str, str]:
    texts = units.render_units("es", ["/usr/bin/python3"], dict.fromkeys(units.JOBS, "02:30"))
    for kind, version in ((Kind.MANAGER, "5.0.11"), (Kind.DATABASE, "5.0.11"), (Kind.DATABASE, "24.10.14")):
        argv = ("/opt/eventstore/server", "--config", "/etc/eventstore/database.yaml")
        definition = Definition("es", kind, argv, writable=("/var/lib/eventstore",), traits=traits(version))
        for is_drop_in in (False, True):
            texts[f"{kind} {version} {is_drop_in}"] = unit_files.unit(
                definition, Path("/es.env"), is_drop_in=is_drop_in
            )
    many = [f"2001:db8::{number}" for number in range(1, 40)]
    for loader in (Table("es", ["10.0.0.1:1112"], many).loader, BanTable("es", many, [1112, 2113]).loader):
        texts.update({loader.name: loader.render_unit(), f"{loader.name} drop-in": loader.render_drop_in()})
    return {**texts, "ban": shut_out._render({"192.0.2.13": 3}), "take-over": replacement._BAR}


TEXTS = render_all()


@pytest.mark.parametrize("name", TEXTS)
def test_it_loads(name: str) -> None:
    assert max(map(len, TEXTS[name].splitlines())) < LINE_MAX
    section = ""
    for line in TEXTS[name].replace("\\\n", " ").splitlines():
        key, _equals, value = line.partition("=")
        if line.startswith("["):
            section = line.strip("[]")
        elif line and not line.startswith(("#", "X-")):
            assert key in " ".join([KNOWN[section], *IGNORED.values()]).split()
        if key.startswith("Exec") and value:
            assert re.match(r'-?"?/', value)  # an absolute path, and no prefix that came later
        if key == "Type":
            assert value in ("simple", "oneshot")


def test_a_server_is_restarted_without_limit() -> None:
    assert "\nStartLimitInterval=0\n" in TEXTS[f"{Kind.DATABASE} 5.0.11 False"].partition("[Service]")[2]


def test_no_other_file_writes_a_unit() -> None:
    writes = re.compile(r"(?<!\w)(\\n)?\[(Unit|Service|Timer)\](\n|\\n)")
    assert {path.name for path in PLUGINS.rglob("*.py") if writes.search(path.read_text())} == WRITERS


def test_the_unit_of_an_earlier_release_is_replaced_without_a_restart() -> None:
    text = TEXTS[f"{Kind.DATABASE} 5.0.11 False"]
    earlier = text.replace("\\\n", " ").replace("StartLimitInterval=0\n", "")
    assert unit_files._needs_no_restart(unit_files._FileChange(Path("es.service"), earlier, text, 0o644))
