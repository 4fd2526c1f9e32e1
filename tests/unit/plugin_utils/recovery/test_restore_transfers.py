# SPDX-License-Identifier: GPL-3.0-or-later
"""From which source a node gets each file, and when it may delete its old data or its old index."""

from __future__ import annotations

import dataclasses
import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LOCAL, Space
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.pieces import sample
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.node_restore import Measurement
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.run import CONTROLLER
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.restore_transfers import RestoreTransfers
from tests.doubles.database import Database, back_up
from tests.unit.module_utils.recovery.restore.steps.test_coordinator import Restore

Result = dict[str, t.Any]
KEYS = FIRST, SECOND, TABLE = ("db/first", "db/second", "index/table")


class Site(Restore):
    """The node of es1 lacks the files that are not in its staging directory. Each file contains its key.

    ``sealed``: the mode with which the node has found them complete. ``reachable``: the hosts with a stream.
    """

    def __init__(self, folder: Path) -> None:
        self.folder, self.shown, self.reachable = folder, list[str](), {"es2", "es3"}
        self.sealed: Result = {}
        self.cost: Result | None = None
        self.also_missing: list[str] = []
        super().__init__(folder, hosts=())
        self.request = dataclasses.replace(self.request, hosts=("es1", "es2", "es3"))
        self.cluster["hosts"]["es3"] = self.cluster["hosts"]["es1"]
        self.cluster["hosts"]["es1"]["nodes"][0]["options"]["Db"] = str(folder / "data")
        self.staging = {part: folder / part for part in ("db", "index")}
        for directory in self.staging.values():
            directory.mkdir()
        for host in self.request.hosts:
            self.open(host).reset_state()
        self.decide()

    def decide(self, **decided: t.Any) -> None:
        self.open().store_plan(RestorePlan("h", backup="1-es2-database", **decided))

    def offer(self, host: str, *corrupt: str, keys: t.Sequence[str] = KEYS, prefix: str = "", indexed: int = 0) -> None:
        pieces = {}
        for key in keys:
            path = self.folder / f"{host}-{Path(key).name}"
            path.write_text(prefix + key)
            pieces[key] = sample(path)
            if key in corrupt:
                path.write_text(key.upper())
        with self.open().update_report(host) as report:
            report.blueprint = Blueprint("b", "orders", "26.1.0", "one", {}, pieces, indexed=indexed).pack()

    def answer(self, _host: str, function: str, arguments: Result) -> t.Any:
        if function in self.answers:
            return self.answers[function]
        if function == "measure":
            return Measurement(t.cast("t.Any", self.cost))
        source, mode = arguments["source"], arguments["mode"]._asdict()
        self.calls.append(mode)
        pieces = Blueprint.unpack(source.blueprint).pieces
        missing = [key for key in (*pieces, *self.also_missing) if not (self.folder / key).exists()]
        self.sealed = {} if missing else mode
        local = missing if source.is_local else []
        corrupt = [key for key in local if key not in pieces or Path(pieces[key].path).read_text() != key]
        return {"staging": self.staging, "missing": missing, "corrupt": corrupt}

    def show(self, line: str) -> None:
        self.shown.append(line)

    def on(self, host: str = "es1") -> RestoreTransfers:
        run = self.open(host)
        self.warnings, run.backup_directory = run.warnings, str(self.folder / "backups")
        return RestoreTransfers(run, mock.sentinel.action)

    def list_staged(self) -> tuple[str, ...]:
        return tuple((self.folder / key).read_text() for key in KEYS if (self.folder / key).exists())


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    found = Site(tmp_path)
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    monkeypatch.setattr(transfer, "Machine", lambda _action: transfer.Controller())
    monkeypatch.setattr(
        transfer, "reach", lambda _action, host: transfer.Controller() if host in found.reachable else None
    )
    return found


def test_each_file_comes_from_the_first_source_that_has_it_intact(site: Site) -> None:
    site.decide(delete_data_on=["es2"], delete_index_on=["es3"])
    site.offer("es1", *KEYS)
    site.offer("es2", SECOND)
    site.offer(CONTROLLER, FIRST)
    assert site.on().stage(is_relayed=False)
    assert (site.list_staged(), bool(site.sealed)) == (KEYS, True)
    assert [line.rpartition("/")[2] for line in site.shown] == ["es1-table on es1", "es2-second on es2"]
    assert not any(call["deletes_old_data"] or call["deletes_old_index"] for call in site.calls)


def test_a_node_that_lacks_nothing_waits_for_no_source(site: Site) -> None:
    site.offer("es2", keys=())
    site.reachable.clear()
    site.decide(delete_index_on=["es1"])
    assert site.on().stage(is_relayed=False)
    assert (site.sealed["deletes_old_index"], site.sealed["deletes_old_data"]) == (True, False)
    site.answers["stage"] = None  # it is restored
    assert site.on().stage(is_relayed=False)


def test_a_node_that_another_run_restores_during_the_copy_is_done(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    site.offer("es2")
    monkeypatch.setattr(transfer, "copy_pieces", lambda *_any: site.answers.update(stage=None) or [])
    assert site.on().stage(is_relayed=False)


def test_old_data_may_go_only_if_each_chunk_is_intact_somewhere(site: Site) -> None:
    site.decide(delete_data_on=["es1"])
    site.offer("es2", SECOND, TABLE)
    with pytest.raises(ServiceError, match=r"no intact copy was found of \S+second on es2"):
        site.on().stage(is_relayed=False)
    assert site.open().read_report("es1").missed_files == {
        "es2": [f"{site.folder}/es2-second", f"{site.folder}/es2-table"]
    }
    site.offer("es3", FIRST)
    site.reachable.remove("es3")
    assert not site.on().stage(is_relayed=False)
    assert site.open().read_report("es1").awaited_files == {"es3": [SECOND, TABLE]}
    assert site.on("es3").relay()
    assert site.on().stage(is_relayed=True)
    assert (site.list_staged(), {(call["only_kept"], call["deletes_old_data"]) for call in site.calls}) == (
        (),
        {(True, False)},
    )
    site.calls.clear()
    site.on().delete_old_data_and_stage()
    assert (site.list_staged(), site.calls[0]["deletes_old_data"]) == (KEYS, True)


def test_a_file_that_is_still_missing_after_the_copy_is_no_success(site: Site) -> None:
    site.offer("es1")
    site.offer("es2")
    site.also_missing = ["db/own"]
    with pytest.raises(ServiceError, match="no intact copy"):
        site.on().stage(is_relayed=False)
    assert (site.warnings, site.list_staged()) == ([], KEYS)


def test_a_corrupt_local_file_does_not_matter_once_another_copy_is_verified(site: Site) -> None:
    site.decide(delete_data_on=["es1"])
    site.offer("es2", SECOND, indexed=1)
    site.offer("es1", FIRST)
    assert site.on().stage(is_relayed=False)


@pytest.mark.parametrize(
    ("free", "old", "consent", "outcome"),
    [
        (None, 0, "orders", "kept"),
        (10, 9, "orders", "kept"),
        (9, 1, "orders", "deleted"),
        (9, 1, "", "asks"),
        (8, 1, "orders", "refuses"),
    ],
)
def test_the_old_index_is_deleted_for_a_rebuild_only_with_consent_and_if_that_helps(
    site: Site, free: int | None, old: int, consent: str, outcome: str
) -> None:
    site.request = dataclasses.replace(site.request, restore_discard=consent)
    site.offer("es2", TABLE)
    disks = [{"path": it, "device": it, "free": free, "old": old, "needed": 0, "abandoned": 0} for it in site.staging]
    site.cost = None if free is None else {"rebuild": 10, "disks": disks}
    if outcome in ("asks", "refuses"):
        with pytest.raises(ServiceError, match="index of the backup is corrupt") as raised:
            site.on().stage(is_relayed=False)
        assert (site.sealed, bool(raised.value.remedies)) == ({}, outcome == "asks")
    else:
        assert site.on().stage(is_relayed=False)
        assert (site.sealed["deletes_old_index"], site.sealed["deletes_old_data"]) == (outcome == "deleted", False)
        assert "rebuilds its index" in str(site.warnings)


def test_another_host_relays_a_file_only_if_it_has_the_same_one(site: Site) -> None:
    site.reachable.clear()
    site.offer("es2", SECOND)
    site.offer("es3", keys=KEYS[:2], prefix="other")
    assert not site.on().stage(is_relayed=False)
    assert [site.on(host).relay() for host in ("es1", "es3", "es2")] == [True, True, False]
    site.offer("es3", FIRST)
    assert site.on("es3").relay()
    assert (site.on().stage(is_relayed=True), site.list_staged()) == (True, KEYS)
    assert (site.folder / "orders/.unfinished-restore").stat().st_mode & 0o077 == 0
    (site.folder / "orders/backup").mkdir()
    site.on().remove_relayed()
    assert os.listdir(site.folder / "orders") == ["backup"]


def test_a_run_that_relays_nothing_needs_no_directory_on_the_controller(site: Site) -> None:
    (site.folder / "orders").symlink_to("orders")
    site.on().remove_relayed()


def test_the_controller_needs_space_only_if_it_has_to_relay(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(type(LOCAL), "measure_space", lambda *_any: Space("disk", 10))
    site.offer("es2")
    site.on().require_relay_space(11)
    site.reachable.clear()
    site.on().require_relay_space(10)
    with pytest.raises(ServiceError, match="without OpenSSH"):
        site.on().require_relay_space(11)
    site.offer(CONTROLLER)
    site.on().require_relay_space(11)
    site.decide(files={"the repository": site.open().list_sources()["es2"]})
    site.on().require_relay_space(11)


def test_a_host_keeps_the_backup_only_if_it_has_room(site: Site) -> None:
    Database(site.folder / "data").write(500)
    name = back_up(site.folder / "data", site.folder, "1").name
    for obstacle in ("full", ""):
        site.answers["explain_no_room"] = obstacle
        is_kept = site.on().keep_backup(site.open().nodes[0])
        assert is_kept == (site.folder / "backups/orders" / name).exists() == (not obstacle) == (not site.warnings)


def test_no_index_is_given_up_while_a_chunk_is_corrupt_too(site: Site) -> None:
    site.offer("es2", TABLE, SECOND, keys=KEYS[::-1])
    with pytest.raises(ServiceError, match="no intact copy"):
        site.on().stage(is_relayed=False)
    assert f"{site.folder}/es2-table" in site.open().read_report("es1").missed_files["es2"]
