# SPDX-License-Identifier: GPL-3.0-or-later
"""A node goes to another service in an order in which no boot starts it twice, and back if it does not come up.

On machines with systemd and packages: molecule/take-over.
"""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host import programs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.control import Control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining import replacement
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining.replacement import Replacement, Run
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.processes import ServiceProcesses
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import conditions, holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome


class Steps:
    """Notes what is done to a service; ``fails``: the steps that end in an error."""

    def __init__(self, name, log, *, fails=(), db="/data", runs="", version="24.10.14", program="/bin/sh"):
        self._name, self._log, self._fails = name, log, fails
        self.running = SimpleNamespace(
            definition=SimpleNamespace(name=name, program=program, kind="database"),
            provider=SimpleNamespace(is_active=lambda: False),
            effective=SimpleNamespace(value=lambda _name: db),
            config=f"/etc/{name}.yaml",
            options=SimpleNamespace(version=version),
            places=list,
            pids=lambda: [1] if runs else [],
            inspect=lambda: SimpleNamespace(answer={"version": runs}),
        )

    def _step(self, step):
        self._log.append(f"{self._name} {step}")
        if step in self._fails:
            raise ServiceError(f"no {step}")

    def install(self, _result, *, present, enabled):
        assert present is (enabled or None)  # no unit is removed
        self._log.append(f"{self._name} {'enabled' if enabled else 'disabled'}")

    def start(self, _result):
        self._step("start")

    def stop(self, _result, _confirm=None):
        self._step("stop")

    def measure_work(self):
        return 0.0

    def check_crash_loop(self):
        return ""


class Noted(Steps, Replacement):
    """The new service."""

    def __init__(self, log, previous, *, is_dry_run=False, **steps):
        Steps.__init__(self, "es-orders", log, **steps)
        Replacement.__init__(
            self, self.running, previous, "eventstore", "es-orders", enabled=True, is_dry_run=is_dry_run
        )


@pytest.fixture
def log():
    return []


def start(log, *, fails=(), previous=(), lost=False):
    def wait_until_back(_problem, _work):
        log.append("wait")
        if lost and log.count("wait") == 1:
            raise ServiceError("it is not in sync")
        return {"state": "calm"}

    permitted = SimpleNamespace(wait_until_back=wait_until_back, keep=lambda: log.append("keep"))
    result = ServiceOutcome()
    Noted(log, Steps("eventstore", log, fails=previous), fails=fails).begin(result, permitted)
    return result


THERE = ["eventstore disabled", "es-orders enabled", "es-orders start"]
BACK = ["keep", "es-orders stop", "es-orders disabled", "eventstore enabled", "eventstore start", "wait"]


def test_the_old_service_cannot_start_before_the_new_one_can(log):
    assert start(log).seen == {"state": "calm"}
    assert log == [*THERE, "wait"]


@pytest.mark.parametrize(("given", "steps"), [({"fails": ["start"]}, THERE), ({"lost": True}, [*THERE, "wait"])])
def test_a_node_that_does_not_come_back_returns_to_the_old_service(log, given, steps):
    with pytest.raises(ServiceError, match=r"^es-orders, eventstore -> es-orders: .* failed: .*eventstore runs again"):
        start(log, **given)
    assert log == [*steps, *BACK]


def test_where_neither_starts_both_reasons_are_said(log):
    with pytest.raises(ServiceError, match=r"failed: no start\. And eventstore does not come back: no start"):
        start(log, fails=["start"], previous=["start"])


class Machine:
    """A node that was taken over and is stopped: its files, those of the package, and what systemd says."""

    def __init__(self, path, monkeypatch):
        self.path, self.shown, self.pids = path, {}, {"own": [], "package": []}
        for name in ("units/eventstore.service.d", "old", "new"):
            (path / name).mkdir(parents=True)
        for name in ("old", "new"):
            (path / name / "writer.chk").write_bytes((4096).to_bytes(8, "little"))
        self.bar = path / "units/eventstore.service.d/es_taken_over.conf"
        self.bar.touch()
        self.own, self.package = {"Db": f"{path}/old"}, {"Db": f"{path}/old"}
        self.last = self.planned = self.packaged = "24.10.14"
        self.noted, self.strays, self.result = f"{path}/old", [], ServiceOutcome()
        self.program, self.unreadable = path / "eventstored", ""
        monkeypatch.setattr(systemd, "UNITS", path / "units")
        monkeypatch.setattr(systemd, "show", lambda _unit, *names: {name: self.shown.get(name, "") for name in names})
        monkeypatch.setattr(conditions, "DATA_CONDITIONS", (*conditions.DATA_CONDITIONS, lambda *_case: self.strays))

    def _service(self, kind, name, options, program):
        config, known = self.path / f"{name}.yaml", option_set("database", self.planned)
        config.write_text("".join(f"{option}: {value}\n" for option, value in options.items()) + "Insecure: true\n")
        effective = None if name == self.unreadable else layers.effective(known, file=config.read_text())
        definition = Definition(name=name, kind="database", argv=(str(program),))
        running = kind(definition, None, options=known, config=str(config), effective=effective)
        running.pids = lambda: self.pids["own" if kind is ServiceProcesses else "package"]
        if effective:
            running.inspect = lambda: SimpleNamespace(answer={"version": self.last})
        return running

    def prepare(self, *, back):
        paths = {"own": self.path / self.last / "eventstored", "package": self.program}
        paths["own"].parent.mkdir()
        for program in paths.values():
            program.write_text(f"#!/bin/sh\necho 'EventStoreDB version {self.packaged}'\nexit 1\n")
            program.chmod(0o755)
        (self.path / "units/es-orders.service").write_text(f"{systemd.MARK}ExecStart={paths['own']}\n")
        own = self._service(ServiceProcesses, "es-orders", self.own, paths["own"])
        package = self._service(replacement.Others, "eventstore", self.package, paths["package"])
        package.start.directory = "/"
        if self.noted:
            history_marker.note_directory(own.config, self.noted)
        old, new = (own, package) if back else (package, own)
        made = Replacement(new, Control(old), old.definition.name, new.definition.name)
        made.prepare(self.result, present=True)
        return made

    def move(self):
        self.noted = self.own["Db"] = f"{self.path}/new"

    def move_index(self):
        self.own["Index"] = f"{self.path}/index"

    def upgrade(self):
        self.last = self.planned = "25.1.4"

    def upgrade_and_forget(self):
        """The inventory is that of the take-over again."""
        self.last = "25.1.4"

    def lose_disk(self):
        (self.path / "old/writer.chk").unlink()

    def get_other_database(self):
        self.strays = [Problem("two-databases", "it has another database than the others", "")]

    def be_held(self):
        holds.acquire(f"{self.path}/es-orders.yaml", "restore", "ann@laptop:17:es1")

    def break_package(self):
        self.packaged = ""

    def get_dependant(self):
        self.shown["RequiredBy"] = "shop.service"


@pytest.fixture
def machine(tmp_path, monkeypatch):
    return Machine(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    ("since", "said"),
    [
        (Machine.move, r"has its data in .*/new, and Db is .*/old. Nothing was stopped. Set Db: .*/new there"),
        (Machine.move_index, r"has its index in .*/index, and Index is .*/old/index"),
        (Machine.upgrade, "runs 25.1.4, and eventstore would start 24.10.14. Nothing was stopped. Install the package"),
        (Machine.upgrade_and_forget, "runs 25.1.4, and eventstore would start 24.10.14"),
        (Machine.lose_disk, "had its data in .*/old, and now there is no database"),
        (Machine.get_other_database, "another database"),
        (Machine.be_held, "held by playbook restore of ann@laptop"),
        (Machine.break_package, "the program of eventstore does not tell its version"),
        (Machine.get_dependant, "would stop shop.service together with it"),
    ],
)
def test_a_stopped_node_does_not_go_back_to_what_would_be_another_one(machine, since, said):
    since(machine)
    with pytest.raises(ServiceError, match=said):
        machine.prepare(back=True)


def test_a_stopped_node_goes_back_to_its_own_data_under_any_name(machine):
    (machine.path / "link").symlink_to("old")
    machine.package["Db"] = f"{machine.path}/link/"
    assert machine.prepare(back=True).stays(None) == (False, "")


@pytest.mark.parametrize(
    ("since", "why"),
    [
        (Machine.move, "has its data in"),
        (Machine.move_index, "has its index in"),
        (Machine.upgrade, "would start 24.10"),
    ],
)
def test_a_second_take_over_that_fails_does_not_fall_back_to_an_outdated_package(machine, since, why):
    since(machine)
    stays, said = machine.prepare(back=False).stays(None)
    assert stays
    assert why in said


def test_an_interrupted_take_over_can_fall_back_to_the_package(machine):
    assert machine.prepare(back=False).stays(None) == (False, "")


def test_a_package_that_was_upgraded_after_the_way_back_is_not_taken_over_by_the_old_version(machine):
    machine.bar.unlink()
    machine.packaged = "25.1.4"
    with pytest.raises(ServiceError, match=r"runs 25\.1\.4, and es-orders would start 24\.10\.14"):
        machine.prepare(back=False)


@pytest.mark.parametrize(
    ("db", "runs", "said"),
    [
        ("new", "24.10.14", "has its data in .*/old, and Db is .*/new. Nothing was stopped. Set eventstore_data_dir"),
        ("old", "24.10.13", "runs 24.10.13, and es-orders would start 24.10.14"),
        ("old", "24.10.14.0", ""),
    ],
)
def test_a_running_node_that_would_be_another_one_is_not_stopped(machine, monkeypatch, db, runs, said):
    monkeypatch.setattr(data, "used_by", lambda _pid: f"{machine.path}/old")
    machine.bar.unlink()
    machine.pids["package"], machine.own["Db"], machine.last = [1], f"{machine.path}/{db}", runs
    with pytest.raises(ServiceError, match=said) if said else contextlib.nullcontext():
        machine.prepare(back=False)


def test_a_node_without_a_way_back_is_not_stopped(log):
    with pytest.raises(ServiceError, match="a rollback would be impossible"):
        Noted(log, Steps("eventstore", log, program="/absent")).prepare(ServiceOutcome(), present=True)
    assert log == []


def test_a_run_that_was_killed_is_finished_without_a_stop(log, monkeypatch):
    """The node runs in its new service, and the old one could still start at the next boot."""
    their, own = Steps("eventstore", log).running, Steps("es-orders", log).running
    monkeypatch.setattr(replacement, "others", lambda *_name, **_more: their)
    own.provider.pid = lambda: 7
    own.definition.timeout_s = 1.0

    class Control(Steps):
        def __init__(self, running, **_given):
            super().__init__(running.definition.name, log)

        def bring_to(self, state, _result):
            log.append(f"{self._name} {state}")
            return ServiceOutcome()

    monkeypatch.setattr(replacement, "Control", Control)
    assert replacement.replace_service(own, "eventstore", "started")[0] is own
    assert log == ["es-orders started", "eventstore disabled"]


@pytest.fixture
def package(monkeypatch, tmp_path):
    """The unit of a package, with systemctl, dpkg-query and apt-mark that only note what they are asked."""
    asked = []

    def program(argv):
        asked.append(" ".join(argv))
        return (0, "ii  eventstoredb-ee\nhi  eventstore-oss\n", "") if argv[0] == "dpkg-query" else (0, "", "")

    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    monkeypatch.setattr(systemd, "show", lambda _unit, *names: dict.fromkeys(names, "loaded"))
    monkeypatch.setattr(systemd.UnitProvider, "_systemctl", lambda _self, *words: asked.append(" ".join(words)))
    monkeypatch.setattr(programs, "run", program)
    monkeypatch.setattr(replacement.vendor, "program", lambda: "apt-get")
    definition = Definition(name="eventstore", kind="database", argv=("/usr/bin/eventstored",))
    return replacement.OthersProvider(definition), asked, tmp_path / "eventstore.service.d/es_taken_over.conf"


def test_the_way_back_releases_only_what_the_take_over_has_put_on_hold(package):
    provider, asked, bar = package
    result = ServiceOutcome()
    provider.install(result, enabled=False, is_dry_run=False)
    assert "AssertPathExists=" in bar.read_text()
    provider.install(result, enabled=True, is_dry_run=True)
    assert bar.exists()
    provider.install(result, enabled=True, is_dry_run=False)
    assert result.after.splitlines() == [
        "eventstore.service can be started:",
        "False",
        *["eventstore.service can be started:", "True"] * 2,
    ]
    assert not bar.exists()
    assert [command for command in asked if command.startswith("apt-mark")] == ["apt-mark unhold eventstoredb-ee"]
    assert asked[-1] == "enable eventstore.service"


@pytest.mark.parametrize(
    ("is_barred", "is_back", "told"), [(False, False, "Set replaces"), (True, True, "es_taken_over.conf")]
)
def test_a_service_that_starts_no_node_is_neither_barred_nor_started(tmp_path, monkeypatch, is_barred, is_back, told):
    """An earlier release has barred cron or a supervisor; or replaces names such a service."""
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    (tmp_path / "cron.service.d").mkdir()
    if is_barred:
        (tmp_path / "cron.service.d/es_taken_over.conf").touch()
    state = {"LoadState": "loaded", "FragmentPath": str(tmp_path / "cron.service"), "MainPID": "0"}
    monkeypatch.setattr(systemd, "show", lambda _unit, *names: {name: state.get(name, "") for name in names})
    (tmp_path / "cron.service").write_text("[Service]\nExecStart=/usr/sbin/cron -f\n")
    own = SimpleNamespace(options=SimpleNamespace(version="24.10.14"), definition=SimpleNamespace(timeout_s=1.0))
    with pytest.raises(ServiceError, match=told) as raised:
        replacement.replace_service(own, "cron", "stopped" if is_back else "started")
    assert raised.value.codes == ("shared-service",)


def test_each_change_of_the_package_unit_is_made_once_and_synced(
    package: t.Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    def install(state: str, *, enabled: bool) -> list[str]:
        asked.clear()
        monkeypatch.setattr(systemd, "show", lambda _unit, *names: dict.fromkeys(names, state))
        provider = replacement.OthersProvider(Definition("eventstore", "database"))
        provider.install(result, enabled=enabled, is_dry_run=False)
        assert bool(provider.obstacles(is_dry_run=False)) == (state == "not-found")
        return [command.split()[0] for command in asked]

    (_provider, asked, bar), result = package, ServiceOutcome()
    bar.parent.mkdir()
    monkeypatch.setattr(replacement.atomic, "sync_tree", lambda _directory: asked.append("sync"))
    monkeypatch.setattr(replacement.vendor, "list_database_packages", lambda _run: [])
    assert install("not-found", enabled=False) == install("loaded", enabled=True) == []
    assert install("masked", enabled=True) == ["unmask", "enable", "sync"]
    assert install("loaded", enabled=False) == ["disable", "daemon-reload", "sync"]
    assert "on hold" not in bar.read_text()
    bar.write_text("")
    assert install("loaded", enabled=True) == ["daemon-reload", "unmask", "enable", "sync"]
    assert result.warnings == []


def test_a_package_that_stays_on_hold_is_reported(package: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    provider, result = package[0], ServiceOutcome()
    provider.install(result, enabled=False, is_dry_run=False)
    monkeypatch.setattr(programs, "run", lambda _argv: (1, "", "locked"))
    provider.install(result, enabled=True, is_dry_run=False)
    assert result.warnings[0].startswith("eventstoredb-ee is still on hold: locked")


def test_a_service_that_is_unknown_or_does_other_work_is_not_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        replacement.foreign_services, "find", {"shop.service": SimpleNamespace(sharing="it runs a shop")}.get
    )
    for name, said in (("unknown", "does not run a database node"), ("shop", "shared-service")):
        with pytest.raises(ServiceError, match=said):
            replacement.others(name, version="24.10.14", timeout_s=1)


def test_the_service_that_runs_the_node_is_stopped_with_the_confirmation(
    log: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Control, "stop", lambda service, _result, confirm: log.append(f"{service.name} {confirm()}"))
    old, new = Steps("old", log).running, Steps("new", log).running
    for old.provider.is_active in (lambda: True, lambda: False):
        Replacement(new, Control(old), "old", "new").stop(ServiceOutcome(), lambda: "confirmed")
    assert log == ["old confirmed", "new confirmed"]


def test_check_mode_shows_only_the_new_unit(log: list[str]) -> None:
    Noted(log, Steps("eventstore", log), is_dry_run=True).begin(ServiceOutcome(), None)
    assert log == ["es-orders enabled"]


def test_the_data_are_noted_before_the_first_start_in_the_new_service(log: list[str], machine: Machine) -> None:
    nodes = [Place(f"{machine.path}/{db}.yaml", f"{machine.path}/{db}", "", False, "Db") for db in ("old", "no")]
    made = Noted(log, Steps("eventstore", log))
    made.running.places = lambda: nodes
    made.go(ServiceOutcome())
    assert [history_marker.read_directory(node.config) for node in nodes] == [nodes[0].db, None]


def test_a_node_is_moved_unless_it_runs_only_in_the_wanted_service(monkeypatch: pytest.MonkeyPatch) -> None:
    their, own = Steps("eventstore", [], runs="24.10.14").running, Steps("es-orders", []).running
    their.provider.pid, own.provider.pid, own.definition.timeout_s = lambda: None, lambda: 7, 1
    monkeypatch.setattr(replacement, "others", lambda *_name, **_more: their)
    monkeypatch.setattr(Replacement, "bring_to", lambda service, state, _result: (service.running.previous, state))
    assert replacement.replace_service(own, "eventstore", "stopped") == (their, (own, "restarted"))
    their.definition.program, their.is_barred = "", lambda: True  # an interrupted take-over needs no program
    assert replacement.replace_service(own, "eventstore", "started") == (own, (their, "restarted"))


def test_what_is_not_known_prevents_only_the_way_back() -> None:
    known = ("/db", "/index", "5.0.11")
    for last, coming, refusal in [
        (known, ("", "", "5.0.11"), "Db is not known"),
        ((str(Path.cwd()), "", "5.0.11"), ("", "", "5.0.11"), "Db is not known"),
        (known, ("/db", "/other", "5.0.11"), "has its index in"),
        (known, ("/db", "/index", ""), "program of new does not tell"),
        (("/db", "/index", ""), known, "program of old does not tell"),
        (("", "/other", "5.0.11"), known, "None"),
        (("/db", "", "5.0.11"), known, "None"),
    ]:
        runs = Run("old", *last), Run("new", *coming)
        assert replacement.find_mismatch(*runs, "a.yaml", is_back=False) is None
        assert refusal in str(replacement.find_mismatch(*runs, "a.yaml", is_back=True))


@pytest.mark.parametrize("runs", [True, False])
def test_a_barred_package_is_still_compared_if_it_runs_or_the_node_has_never_left_it(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, runs: bool
) -> None:
    monkeypatch.setattr(data, "used_by", lambda _pid: None)
    machine.move()
    machine.pids["package"], machine.noted = ([1], machine.noted) if runs else ([], "")
    with pytest.raises(ServiceError, match=r"es-orders\.yaml: the node has its data in .*/old"):
        machine.prepare(back=False)


def test_the_open_files_of_a_node_count_and_not_its_edited_configuration(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(data, "used_by", lambda _pid: f"{machine.path}/old")
    machine.move()
    machine.pids["own"] = [1]
    machine.prepare(back=True)
    assert machine.result.changed


@pytest.mark.parametrize("options", [{"Db": "/none"}, {"MemDb": "true"}])
def test_a_package_without_data_is_taken_over_into_any_directory(machine: Machine, options: dict[str, str]) -> None:
    machine.bar.unlink()
    machine.move()
    machine.package |= options
    machine.prepare(back=False)


def test_a_relative_directory_is_below_the_working_directory_of_its_service(machine: Machine) -> None:
    machine.bar.unlink()
    machine.noted, machine.own["Db"], machine.package["Db"] = "", "../new", f"{machine.path}/old".lstrip("/")
    with pytest.raises(ServiceError, match=r"has its data in /.*/old, and Db is /.*/24\.10\.14/\.\./new"):
        machine.prepare(back=False)


def test_a_program_in_a_directory_without_a_version_is_asked_for_it(machine: Machine) -> None:
    machine.last = "bin"
    machine.prepare(back=True)


def test_a_held_node_is_not_started_by_a_take_over(machine: Machine) -> None:
    machine.be_held()
    with pytest.raises(ServiceError, match="held by playbook restore"):
        machine.prepare(back=False)


def test_the_directory_of_a_foreign_program_is_not_taken_for_its_version(machine: Machine) -> None:
    machine.bar.unlink()
    machine.program, machine.packaged = machine.path / "24.10.14/upgraded", "25.1.4"
    with pytest.raises(ServiceError, match=r"the node runs 25\.1\.4"):
        machine.prepare(back=False)


def test_a_stopped_node_without_a_unit_has_no_known_version(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "read_installed_command", lambda _name: [])
    with pytest.raises(ServiceError, match="the program of es-orders does not tell its version"):
        machine.prepare(back=True)


def test_a_node_with_an_unreadable_configuration_is_compared_by_its_open_files(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(data, "used_by", lambda _pid: f"{machine.path}/new")
    machine.pids["package"], machine.unreadable = [1], "eventstore"
    with pytest.raises(ServiceError, match=r"has its data in .*/new"):
        machine.prepare(back=False)
