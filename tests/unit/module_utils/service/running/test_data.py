# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node would be started without the data it had: changed paths, disks that are away, copies, memory."""

from __future__ import annotations

import os
import pathlib
import shutil
import signal
import subprocess
import sys

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.database import data_directory, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import planned


def number(value: int) -> bytes:
    return value.to_bytes(8, "little", signed=True)


def database(directory: pathlib.Path, writer: int = 4096, *, epoch: int = 0, identity: bytes = b"one") -> pathlib.Path:
    """What a server leaves in its directory: two chunks, the first written again once, and the checkpoints."""
    directory.mkdir(parents=True)
    for name in ("chunk-000000.000000", "chunk-000000.000001", "chunk-000001.000000"):
        (directory / name).write_bytes((name.encode() + identity).ljust(256, b"\0"))
    for name, value in (("writer.chk", writer), ("chaser.chk", writer), ("epoch.chk", epoch), ("truncate.chk", -1)):
        (directory / name).write_bytes(number(value))
    return directory


@pytest.fixture
def config(tmp_path: pathlib.Path) -> pathlib.Path:
    path = tmp_path / "database.yaml"
    path.write_text(f"Db: {tmp_path}/old\n")
    return path


def losses(config: pathlib.Path, db: pathlib.Path, *used: pathlib.Path, in_memory: bool = False) -> list[data.Loss]:
    node = Place(str(config), str(db), f"{db}/index", in_memory, "Db")
    return data.losses(node, map(str, used))


def codes(*arguments, **keywords) -> list[str]:
    return [loss.code for loss in losses(*arguments, **keywords)]


def test_what_a_directory_has(tmp_path):
    found = data_directory.find(str(database(tmp_path / "old", 7, epoch=3)))
    assert found is not None
    assert (found.chunks, found.writer, found.epoch) == (3, 7, 3)
    assert found.header.startswith(b"chunk-000000.000001one")
    assert len(found.header) == 128
    assert "3 chunks, " in found.amount
    (tmp_path / "empty").mkdir()
    assert data_directory.find(str(tmp_path / "empty")) is None
    assert data_directory.find(str(tmp_path / "none")) is None
    assert data_directory.find(str(tmp_path / "old/writer.chk")) is None


def test_a_database_without_its_checkpoint_is_one(tmp_path):
    (database(tmp_path / "old") / "writer.chk").unlink()
    found = data_directory.find(str(tmp_path / "old"))
    assert found is not None
    assert found.writer > 0


def test_a_first_start_and_the_same_place_lose_nothing(tmp_path, config):
    assert not losses(config, tmp_path / "old")
    database(tmp_path / "old")
    history_marker.note_directory(str(config), str(tmp_path / "old"))
    assert not losses(config, tmp_path / "old")
    (tmp_path / "link").symlink_to("old")
    assert not losses(config, tmp_path / "link")


@pytest.mark.parametrize("known", ["noted", "used"])
def test_a_changed_path_is_refused_with_places_amount_and_ways_out(tmp_path, config, known):
    old = database(tmp_path / "old")
    if known == "noted":
        history_marker.note_directory(str(config), str(old))
    (loss,) = losses(config, tmp_path / "new", *([old] if known == "used" else []))
    assert loss.code == "data-left-behind"
    for word in (f"they are in {old} (3 chunks, ", "log up to 4096", f"Db is {tmp_path}/new now", "no database"):
        assert word in loss.text
    for word in (f"mv {old} {tmp_path}/new", "eventstore_data_dir", "-e start_empty="):
        assert word in loss.hint


def test_data_that_were_moved_are_the_same(tmp_path, config):
    old = database(tmp_path / "old")
    history_marker.note_directory(str(config), str(old))
    old.rename(tmp_path / "new")
    assert not losses(config, tmp_path / "new")


def test_a_whole_copy_is_the_same_and_an_older_one_is_not(tmp_path, config):
    old = database(tmp_path / "old")
    shutil.copytree(old, tmp_path / "new")
    history_marker.note_directory(str(config), str(old))
    assert not losses(config, tmp_path / "new")
    (old / "writer.chk").write_bytes(number(5000))
    (loss,) = losses(config, tmp_path / "new")
    assert "an older copy of it" in loss.text
    (tmp_path / "new/writer.chk").write_bytes(number(5000))
    (old / "epoch.chk").write_bytes(number(4500))
    assert codes(config, tmp_path / "new") == ["data-left-behind"]


def test_another_database_is_not_the_same(tmp_path, config):
    history_marker.note_directory(str(config), str(database(tmp_path / "old")))
    database(tmp_path / "new", 9999, identity=b"two")
    (loss,) = losses(config, tmp_path / "new")
    assert "another database" in loss.text


def test_a_database_that_nothing_was_written_to_is_no_loss(tmp_path, config):
    history_marker.note_directory(str(config), str(database(tmp_path / "old", 0, epoch=-1)))
    assert not losses(config, tmp_path / "new")


@pytest.mark.parametrize("how", ["not mounted", "emptied", "moved to nowhere"])
def test_a_node_that_had_data_is_not_started_on_nothing(tmp_path, config, how):
    old = database(tmp_path / "old")
    history_marker.note_directory(str(config), str(old))
    shutil.rmtree(old)
    if how != "moved to nowhere":
        old.mkdir()
    (loss,) = losses(config, tmp_path / ("new" if how == "moved to nowhere" else "old"))
    assert loss.code == "data-missing"
    assert f"database had its data in {old}, and now there is no database in" in loss.text
    assert "If the disk is not mounted" in loss.hint
    with history_marker.given_up(str(config)):
        assert not losses(config, tmp_path / "old")


@pytest.mark.parametrize("there", [True, False])
def test_memory_has_no_data(tmp_path, config, there):
    history_marker.note_directory(str(config), str(tmp_path / "old"))
    if there:
        database(tmp_path / "old")
    (loss,) = losses(config, tmp_path / "old", in_memory=True)
    assert "MemDb is true" in loss.text


@pytest.mark.parametrize(
    ("text", "environment", "arguments", "expected"),
    [
        ("Db: /data\n", {}, (), ("/data", "/data/index", False, "Db")),
        ("Db: /data\nIndex: /fast\n", {}, (), ("/data", "/fast", False, "Db")),
        ("MemDb: true\nFutureOption: 1\n", {}, (), ("/var/lib/eventstore", "/var/lib/eventstore/index", True, "Db")),
        ("Db: /data\n", {"EVENTSTORE_DB": "/other"}, (), ("/other", "/other/index", False, "EVENTSTORE_DB")),
        ("Db: /data\n", {"EVENTSTORE_DB": "/other"}, ("--db", "/last"), ("/last", "/last/index", False, "Db")),
        ("Db: /data\n", {"EVENTSTORE_MEM_DB": "true"}, (), ("/data", "/data/index", True, "Db")),
        ("Db: [\n", {}, (), None),
    ],
)
def test_every_layer_can_say_where_the_data_are(config, text, environment, arguments, expected):
    config.write_text(text)
    place = data.read_place(["--config", str(config), *arguments], environment)
    assert (place and (place.db, place.index, place.in_memory, place.option)) == expected
    if place:
        assert (place.config, place.name) == (str(config), "database")


def test_where_a_planned_node_looks(config):
    def place(options: dict[str, object], environment: dict[str, object]) -> Place:
        return planned.locate_data({"config": str(config), "options": options, "environment": environment})

    assert place({"Db": "/data", "ClusterSize": 3}, {"EVENTSTORE_CERTIFICATE_PASSWORD": "x"}).db == "/data"
    assert place({"Db": "/data", "MemDb": True, "Index": "/fast"}, {}).in_memory
    assert place({"Db": "/data"}, {"EVENTSTORE_DB": "${env:DISK}", "DISK": "/other"}).db == "/other"
    environment = {"EVENTSTORE_DB": "${env:DISK}", "DISK": "/other", "EVENTSTORE_CERTIFICATE_PASSWORD": "x"}
    assert planned.select_data_variables(environment) == {"EVENTSTORE_DB": "${env:DISK}", "DISK": "/other"}


def test_the_open_files_of_a_process_tell_where_its_data_are(tmp_path):
    """Whatever its configuration says by now."""
    old = database(tmp_path / "old")
    assert data.used_by(os.getpid()) is None
    with (old / "writer.chk").open("rb"):
        assert data.used_by(os.getpid()) == str(old)
    with (old / "chunk-000001.000000").open("rb"):
        assert data.used_by(os.getpid()) == str(old)


def test_an_index_that_stays_behind_is_told(tmp_path, config):
    def node(index: str) -> Place:
        return Place(str(config), str(tmp_path / "old"), str(tmp_path / index), False, "Db")

    assert not planned.check_index_left_behind(node("new"), node("before"))
    (tmp_path / "before").mkdir()
    (tmp_path / "before/indexmap").write_text("000000\n1\n")
    (loss,) = planned.check_index_left_behind(node("new"), node("before"))
    assert f"it is in {tmp_path}/before, and Index is {tmp_path}/new now" in loss.text
    assert "eventstore.cluster.move_data" in loss.hint
    shutil.copytree(tmp_path / "before", tmp_path / "new")
    assert not planned.check_index_left_behind(node("new"), node("before"))
    (tmp_path / "new/indexmap").write_text("another")
    assert planned.check_index_left_behind(node("new"), node("before"))


def test_a_directory_that_cannot_be_read_is_not_taken_for_an_empty_one(tmp_path, config, monkeypatch):
    history_marker.note_directory(str(config), str(database(tmp_path / "old")))

    def refuse(path: str) -> list[str]:
        raise PermissionError(13, "Permission denied", path)

    monkeypatch.setattr(os, "listdir", refuse)
    with pytest.raises(ServiceError, match="it is not known whether it contains a database"):
        losses(config, tmp_path / "new")


@pytest.mark.parametrize(
    ("noted", "left", "starts"),
    [
        pytest.param(False, (), True, id="a first start"),
        pytest.param(True, ("writer.chk", "chunk-000000.000000"), True, id="at home"),
        pytest.param(True, ("chunk-000000.000000",), True, id="without the checkpoint"),
        pytest.param(True, ("writer.chk",), True, id="without a chunk"),
        pytest.param(True, (), False, id="not mounted"),
        pytest.param(True, ("index", "lost+found"), False, id="without a database"),
    ],
)
def test_a_start_at_boot_checks_the_note(tmp_path, noted, left, starts):
    """The command of the unit, as systemd runs it; a blank and a quote in the names must not matter."""
    config, old = tmp_path / "a node's.yaml", tmp_path / "the disk's data"
    old.mkdir()
    for name in left:
        (old / name).touch()
    if noted:
        history_marker.note_directory(str(config), str(old))
    done = subprocess.run(boot.make_check(str(config)), capture_output=True, text=True, check=False)
    assert done.returncode == (0 if starts else 1), done.stderr
    assert done.stdout == ""
    assert (f"There is no database in {old}" in done.stderr) is not starts


def test_the_note_follows_data_that_were_moved_whole(tmp_path, config):
    def follow(directory: str) -> str | None:
        data.follow(Place(str(config), str(tmp_path / directory), "", False, "Db"))
        return history_marker.read_directory(str(config))

    old = database(tmp_path / "old")
    assert follow("old") is None  # only a node that ran is known to have had these
    history_marker.note_directory(str(config), str(old))
    database(tmp_path / "another", identity=b"two")
    for directory in ("another", "none", "old"):
        assert follow(directory) == str(old)
    old.rename(tmp_path / "new")
    (tmp_path / "link").symlink_to("new")
    assert follow("link") == str(tmp_path / "new")
    data.follow(Place(str(config), str(tmp_path / "another"), "", True, "Db"))
    assert history_marker.read_directory(str(config)) == str(tmp_path / "new")


@pytest.mark.parametrize("name", ["3f2.scavenge.tmp", "index/scavenging/scavenging.db"])
def test_a_scavenge_is_seen_by_its_files(tmp_path, name):
    node = Place("c.yaml", str(tmp_path / "db"), str(tmp_path / "db/index"), False, "Db")
    path = tmp_path / "db" / name
    path.parent.mkdir(parents=True)
    with path.open("wb"):
        assert data.is_scavenged(node, [os.getpid()])
    path.rename(tmp_path / "db/chunk-000000.000001")
    with (tmp_path / "db/chunk-000000.000000").open("wb"):
        assert not data.is_scavenged(node, [os.getpid()])


@pytest.mark.parametrize("kills", [signal.SIGKILL, signal.SIGTERM])
def test_a_killed_run_leaves_no_node_that_may_start_empty(config, kills):
    """The note is away for as long as the process that has asked for the empty start lives."""
    history_marker.note_directory(str(config), "/srv/old")
    script = f"""
import time
from {history_marker.__name__} import given_up
with given_up({str(config)!r}):
    print("begun", flush=True)
    time.sleep(60)
"""
    run = subprocess.Popen(
        [sys.executable, "-c", script], stdout=subprocess.PIPE, env={"PYTHONPATH": ":".join(sys.path)}
    )
    with run:
        assert run.stdout.readline() == b"begun\n"
        assert history_marker.read_directory(str(config)) is None
        run.send_signal(kills)
    waited = wait_until(lambda: history_marker.read_directory(str(config)), bool, timeout_s=10)
    assert waited.last == "/srv/old"


def test_the_note_of_a_new_database_stays(config):
    history_marker.note_directory(str(config), "/srv/old")
    with history_marker.given_up(str(config)):
        history_marker.note_directory(str(config), "/srv/new")
    assert history_marker.read_directory(str(config)) == "/srv/new"
    with history_marker.given_up(str(config)):
        pass
    assert history_marker.read_directory(str(config)) == "/srv/new"


def place(config: pathlib.Path, name: str, *, in_memory: bool = False) -> Place:
    return Place(str(config), str(config.with_name(name)), "", in_memory, "Db")


def test_a_node_whose_data_are_gone_is_not_taken_for_a_new_one(tmp_path: pathlib.Path, config: pathlib.Path) -> None:
    database(tmp_path / "old", 1)
    database(tmp_path / "unwritten", 0)
    nodes = [*(place(config, name) for name in ("old", "unwritten", "none")), place(config, "old", in_memory=True)]
    assert list(map(data.has_data, nodes)) == [True, False, False, False]
    history_marker.locate_directory_note(str(config)).touch()  # emptied by a power cut
    assert list(map(data.has_data, nodes)) == [True, False, None, None]
    assert codes(config, tmp_path / "none") == ["data-missing"]


def test_a_database_with_an_unreadable_file_still_has_data(
    tmp_path: pathlib.Path, config: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def find(directory: str, *, salvage: bool = False) -> data_directory.Data | None:
        if not salvage:
            raise ServiceError("Input/output error")
        return found if directory == found.directory else None

    found = data_directory.find(str(database(tmp_path / "old")))
    monkeypatch.setattr(data, "find", find)
    assert data.has_data(place(config, "old"))
    assert codes(config, tmp_path / "new", tmp_path / "old") == ["data-left-behind"]


def test_a_log_that_grows_while_it_is_compared_is_not_left_behind(
    tmp_path: pathlib.Path, config: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    old = database(tmp_path / "old")
    looks = [data_directory.find(str(old))]
    (old / "writer.chk").write_bytes(number(5000))
    looks.append(data_directory.find(str(old)))
    monkeypatch.setattr(data, "find", lambda *_directory, **_how: looks.pop(0))
    assert not losses(config, old, old)


def test_the_note_follows_to_no_directory_that_the_node_has_no_data_in(
    tmp_path: pathlib.Path, config: pathlib.Path
) -> None:
    history_marker.note_directory(str(config), str(database(tmp_path / "old", 0)))
    database(tmp_path / "new")
    data.follow(place(config, "none"))
    data.follow(place(config, "new", in_memory=True))
    assert data.read_noted_beside(str(tmp_path / "other.yaml")) == {str(tmp_path / "old")}


def test_the_directories_of_a_node_without_a_file() -> None:
    for more, expected in (([], ["/es/db"]), (["--index", "/fast"], ["/es/db", "/fast"]), (["--mem-db=true"], [])):
        node = data.read_place(["--db", "db", *more], {})
        assert (node.config, [*map(str, data.list_directories(node.effective, pathlib.Path("/es")))]) == ("", expected)


def test_the_database_of_a_neighbour_is_not_taken_for_that_of_a_node(monkeypatch: pytest.MonkeyPatch) -> None:
    commands = {1: ["node", "--config", "a.yaml"], 2: ["node", "--config=a.yaml"], 3: ["node", "--config=aa.yaml"]}
    monkeypatch.setattr(procfs, "command_line", commands.get)
    monkeypatch.setattr(data, "used_by", lambda pid: f"/db{pid}")
    assert data.find_open_databases("a.yaml", commands) == ["/db1", "/db2"]


def test_only_the_directories_that_a_node_has_used_may_be_emptied(tmp_path: pathlib.Path, config: pathlib.Path) -> None:
    def require(db: object, index: str = "index") -> None:
        data.require_own(str(config), str(db), f"{db}/{index}", refused="Nothing was removed")

    old, other = database(tmp_path / "old"), database(tmp_path / "other")
    require(old)
    for wrong in ((other,), (old, "other")):
        with pytest.raises(ServiceError, match="other-directory"):
            require(*wrong)
    config.unlink()
    with pytest.raises(ServiceError, match="no node of this cluster is known to have used it"):
        require(old)
    history_marker.note_directory(str(config), str(old))
    require(old)
