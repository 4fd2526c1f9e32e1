# SPDX-License-Identifier: GPL-3.0-or-later
"""Which settings of a Windows service are overwritten, which are left, and which are a reason to restart it."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import nssm
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import servers
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.registration import Launch, Registration
from tests.unit.plugin_utils.windows.with_services import FILE, NEW, NSSM, OLD, PROGRAMS, TASK, Service, ServiceHost

LINE, NEW_LINE = (f"{PROGRAMS[version]} --config={FILE}" for version in (OLD, NEW))
ACCOUNT, WITH_PASSWORD = "NT AUTHORITY\\LocalService", "CONTOSO\\events"
FOREIGN, OWN_NSSM = "c:\\winsw.exe", "c:\\es\\nssm-0123456789ab.exe"
PARAMETERS = nssm.locate_parameters("es")


class Host(ServiceHost):
    def register(self, found: Service | None, **params: t.Any) -> Registration:
        """Begin a task for this service; ``result`` gets its changes."""
        self.services = {"es": dataclasses.replace(found, state="STOPPED")} if found else {}
        self.server, self.result = servers.Server(self, {**TASK, **params}), ServiceOutcome()
        self.server.read()
        return Registration(self, self.server, {**TASK, **params}, self.result)

    def wrap(self) -> None:
        self.registry[PARAMETERS] = {"Application": PROGRAMS[OLD], "AppParameters": f"--config={FILE}"}


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(monkeypatch)


@pytest.mark.parametrize(
    ("found", "wrapper", "planned"),
    [
        (Service(line=f"{LINE} --mine", account=WITH_PASSWORD), None, Launch(f"{NEW_LINE} --mine", "")),
        (Service(line=PROGRAMS[NEW], account="LocalSystem"), None, Launch(NEW_LINE, ACCOUNT)),
        (Service(line=NSSM), NSSM, Launch(NEW_LINE, ACCOUNT, NSSM)),
        (Service(line=f'"{OWN_NSSM}"'), None, Launch(NEW_LINE, ACCOUNT)),
        (Service(line=FOREIGN, account="LocalSystem"), NSSM, Launch(FOREIGN, ACCOUNT)),
        (Service(line=FOREIGN, account=WITH_PASSWORD), None, Launch(FOREIGN, "")),
        (None, NSSM, Launch("", "", NSSM)),
    ],
)
def test_own_arguments_a_foreign_wrapper_and_an_account_with_a_password_stay(
    host: Host, found: Service | None, wrapper: str | None, planned: Launch
) -> None:
    assert host.register(found, wrapper=wrapper).planned(PROGRAMS[NEW]) == planned


def test_only_a_new_node_gets_a_command_line_and_a_manager_keeps_that_of_its_installer(host: Host) -> None:
    assert host.register(None).planned(PROGRAMS[OLD], is_new=True).line == LINE
    assert host.register(Service(line=FOREIGN), kind="manager").planned(FOREIGN, is_new=True).line == FOREIGN


@pytest.mark.parametrize(
    ("found", "count"),
    [
        (None, 0),
        (Service(line=NEW_LINE), 0),
        (Service(line=f"{FOREIGN} {LINE}"), 0),
        (Service(line=FOREIGN, account=WITH_PASSWORD), 2),
    ],
)
def test_only_what_stays_against_the_plan_is_a_warning(host: Host, found: Service | None, count: int) -> None:
    assert len(host.register(found).warnings(PROGRAMS[OLD])) == count


@pytest.mark.parametrize(
    ("line", "wanted", "changed"),
    [
        (LINE, Launch(NEW_LINE, ACCOUNT), [(LINE, NEW_LINE)]),
        (LINE, Launch(LINE, "LocalSystem"), [(ACCOUNT, "LocalSystem")]),
        (NSSM, Launch(f'"{PROGRAMS[NEW]}" --config={FILE}', ACCOUNT, NSSM), [(PROGRAMS[OLD], PROGRAMS[NEW])]),
        (f'"{PROGRAMS[NEW]}" -x', Launch(f'"{PROGRAMS[NEW]}" -x', ACCOUNT, NSSM), [(" -x", " -x"), (" -x", NSSM)]),
    ],
)
def test_a_launch_is_written_once_and_the_diff_has_what_was_overwritten(
    host: Host, line: str, wanted: Launch, changed: list[tuple[str, str]]
) -> None:
    host.wrap()
    registration = host.register(Service(line=line), wrapper=wanted.wrapper)
    for _run in range(2):
        registration.set_launch(wanted)
        assert (registration.launch, len(host.commands)) == (wanted, len(changed))
    assert all(old in host.result.before and new in host.result.after for old, new in changed)


def test_a_dry_run_for_a_new_service_shows_nothing_as_overwritten(host: Host) -> None:
    host.is_dry_run = True
    host.register(None, wrapper=NSSM).set_launch(Launch(LINE, "", NSSM))
    assert (host.result.changed, host.result.before, host.registry) == (True, "", {})


def test_nssm_gives_a_node_the_timeout_to_stop_before_it_kills_it(host: Host) -> None:
    host.wrap()
    for is_first in (True, False):
        registration = host.register(Service(line=NSSM), wrapper=NSSM, timeout=90)
        registration.keep(is_to_run=True)
        assert (host.result.changed, host.registry[PARAMETERS]["AppStopMethodConsole"]) == (is_first, "90000")
        assert registration.differences(PROGRAMS[OLD]) == []


def test_a_start_mode_that_cannot_be_read_is_not_overwritten(host: Host) -> None:
    host.register(Service(mode="unknown")).keep(is_to_run=True)
    host.register(None).keep(is_to_run=True)
    assert host.commands == []


def test_a_manual_service_becomes_automatic_even_if_it_is_not_to_run(host: Host) -> None:
    host.register(Service(mode="demand")).keep(is_to_run=False)
    assert host.services["es"].mode == "delayed-auto"


@pytest.mark.parametrize(
    ("line", "params", "is_dry_run", "is_deleted"),
    [
        (OWN_NSSM, {}, False, True),
        (LINE, {"enabled": False}, False, True),
        (LINE, {"wrapper": NSSM}, False, False),
        (LINE, {"wrapper": NSSM}, True, True),
        (LINE, {}, True, False),
    ],
)
def test_the_restart_task_is_deleted_only_for_nssm_or_a_manual_start(
    host: Host, line: str, params: dict[str, t.Any], is_dry_run: bool, is_deleted: bool
) -> None:
    host.is_dry_run = is_dry_run
    host.register(Service(line=line), **params).keep_task(is_wanted=True)
    assert host.commands == ["schtasks.exe /Delete /TN es-restart /F"] * is_deleted


@pytest.mark.parametrize(
    ("found", "params", "is_granted"),
    [
        (Service(), {}, True),
        (None, {}, True),
        (Service(account=WITH_PASSWORD), {}, False),
        (Service(), {"user": "LocalSystem"}, False),
    ],
)
def test_local_service_may_write_its_data_and_only_read_its_configuration(
    host: Host, found: Service | None, params: dict[str, str], is_granted: bool
) -> None:
    readable = "D:(A;OICI;0x1200a9;;;LS)"
    host.permissions = {"d:\\db": readable, f"c:\\es\\{OLD}": readable, "c:\\config": "D:(A;OICI;FA;;;BA)"}
    registration = host.register(found, writable=["d:\\absent"], **params)
    missing = registration.missing_rights(host.server.files(required=True))
    assert missing == ({"c:\\config": False, "d:\\db": True} if is_granted else {})
    registration.grant(missing)
    assert host.result.after.splitlines()[1::2] == (["read", "modify"] if is_granted else [])
    assert [path for path, sddl in host.permissions.items() if "0x1301bf;;;LS" in sddl] == ["d:\\db"] * is_granted
