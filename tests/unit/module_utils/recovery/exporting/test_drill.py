# SPDX-License-Identifier: GPL-3.0-or-later
"""What a drill downloads, and whom it blames. A check of the files stands in for the server here."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import random
import re
import shutil
import sys
import tracemalloc
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    EventStoreError,
    FormatError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting import drill, drill_node
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import (
    backup_proof,
    repository_proof,
    results,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    expiry,
    rebuild,
    verification,
)
from es_manager import jobs
from tests.doubles import logs

if t.TYPE_CHECKING:
    from pathlib import Path

    from tests.doubles.shared_repository import Bucket, Site

EVENTS = list("abcdefghijklmnopqr")


@pytest.fixture
def site(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> Site:
    def start(scratch: Path, *_how: object) -> t.ContextManager[None]:
        if any(b"rot" in path.read_bytes() for path in scratch.glob("db/chunk-*")):
            raise trial_start.Failed("it exited with code 1")
        return contextlib.nullcontext()

    monkeypatch.setattr(drill_node, "run", start)
    monkeypatch.setattr(drill_node, "require_served", lambda _node, _sample: True)
    monkeypatch.setattr(drill.confinement, "enter_private_network", contextlib.nullcontext)
    monkeypatch.setattr(drill.confinement, "read_available_memory", lambda: 2**31)
    return fill(bucket)


def fill(bucket: Bucket) -> Site:
    found = bucket.deploy("es1")
    found.write(*EVENTS[:9])
    found.back_up()
    for event in EVENTS[9:]:
        found.store(event)
    return found


def set_up(site: Site) -> drill.Setup:
    return drill.Setup(site.bucket.folder / "drill", trial_start.Software(sys.executable, "26.1.0"), str(site.db))


def verify(site: Site, setup: drill.Setup | None = None) -> str:
    return repository_proof.run(site.bucket.settings, "orders", str(site.db), setup=setup or set_up(site)).summarize()


def list_times(site: Site) -> list[int]:
    return [path.stat().st_mtime_ns for path in sorted(site.bucket.folder.glob("drill/copy/chunk-*"))]


def test_only_a_drill_says_that_a_node_was_started(bucket: Bucket, site: Site) -> None:
    assert "no node was started" in repository_proof.run(bucket.settings, "orders", str(site.db)).summarize()
    assert results.read_drill(site.db) is None
    assert results.read_last(str(site.db)).get("drill") is None
    said, noted = verify(site), results.read_last(str(site.db))["drill"]
    assert f"a node was started, and served {noted['name']}" in said
    assert sorted(os.listdir(bucket.folder / "drill")) == ["copy", "drill.json"]


def test_complete_chunks_are_kept_across_new_segments_and_a_new_backup(site: Site) -> None:
    verify(site)
    *complete, active = list_times(site)
    site.store("s")
    verify(site)
    site.back_up()
    verify(site)
    assert (list_times(site)[:4], len(complete), active in list_times(site)) == (complete, 4, False)


@pytest.mark.parametrize("number", [0, 3])
@pytest.mark.parametrize("is_silent", [False, True])
def test_a_damaged_copy_is_replaced_and_not_blamed_on_the_repository(site: Site, number: int, is_silent: bool) -> None:
    verify(site)
    chunk = site.bucket.folder / f"drill/copy/chunk-{number:06}.000000"
    time = chunk.stat().st_mtime_ns
    chunk.write_bytes(chunk.read_bytes().replace(b"...", b"rot" if is_silent else b"!!!", 1))
    os.utime(chunk, ns=(time, time + (not is_silent)))
    verify(site)
    assert chunk.read_bytes() == (site.db / chunk.name).read_bytes()


def test_a_log_with_which_no_node_starts_fails_the_drill(site: Site) -> None:
    site.store("rot")
    with pytest.raises(CorruptionError, match="exited with code 1"):
        verify(site)
    assert results.read_last(str(site.db)).keys() == {"uploaded"}


@pytest.mark.parametrize(
    "lack", ["of memory", "MiB are free", "eventstore_archive", "no drill has written", "is inside", "20.6"]
)
def test_a_host_that_cannot_run_a_drill_downloads_nothing(
    site: Site, monkeypatch: pytest.MonkeyPatch, lack: str
) -> None:
    setup = set_up(site)
    if lack == "of memory":
        monkeypatch.setattr(drill.confinement, "read_available_memory", lambda: 2**29)
    elif lack == "MiB are free":
        monkeypatch.setattr(node_copy, "RESERVE_BYTES", 2**60)
    changes = {
        "eventstore_archive": {"software": trial_start.Software("/none", "26.1.0")},
        "20.6": {"software": trial_start.Software(sys.executable, "5.0.11")},
        "no drill has written": {"directory": site.db},
        "is inside": {"directory": site.db / "drill"},
    }
    with pytest.raises(EventStoreError, match=lack) as refusal:
        verify(site, setup._replace(**changes.get(lack, {})))
    assert not isinstance(refusal.value, CorruptionError)
    assert not list(site.bucket.folder.rglob("copy"))


def test_the_timers_agree_on_one_follower_and_use_the_version_that_runs(site: Site, tmp_path: Path) -> None:
    hosts = ["es1", "es2", "es3"]
    members = [{"name": f"{host}/db", "host": host, "in_sync": True, "state": ""} for host in hosts]
    (tmp_path / "26.1.0").mkdir()
    given = {"executable": f"{tmp_path}/24.10.14/eventstored", "version": "24.10.14", "options": {}, "hosts": hosts}
    for has_quorum, chosen in ((True, "es2"), (False, "es1")):
        gossip: t.Any = {"master": members[0], "members": members, "has_quorum": has_quorum}
        for host in hosts:
            nodes = [{"name": f"{host}/db", "data": str(site.db)}]
            setup = repository_proof.plan_drill(
                {"drill": given, "drill_dir": "/d", "cluster": {"name": "orders"}, "nodes": nodes}, gossip
            )
            assert (setup and setup.software.executable) == (f"{tmp_path}/26.1.0/kurrentd" if host == chosen else None)


def plant(rng: random.Random, site: Site, stale: t.Sequence[bytes]) -> str:
    """Plant one fault in the repository, and return its name. ``stale``: the files of a log of the same shape."""
    fault = rng.choice(["missing", "truncated", "flipped", "swapped", "stale", "archived", "duplicate", "foreign"])
    one, other = rng.sample([path for path in site.bucket.list_files() if path.parent != site.bucket.root], 2)
    content, at = one.read_bytes(), rng.randrange(one.stat().st_size)
    if fault == "missing":
        one.unlink()
    elif fault == "archived":
        site.bucket.archived.add(str(one))
    elif fault == "foreign":
        site.copy("spare").store("test")
        site.store()
    elif fault == "duplicate":
        one.with_suffix(rng.choice([".0", ".ffffffffffffffff"])).write_bytes(bytes(len(content)))
    elif fault == "swapped":
        one.write_bytes(other.read_bytes())
        other.write_bytes(content)
    elif fault == "stale":
        one.write_bytes(max(stale, key=lambda each: (len(each) == len(content), each[:30] == content[:30])))
    else:
        one.write_bytes(content[:at] + (bytes([content[at] ^ 1]) + content[at + 1 :] if fault == "flipped" else b""))
    return f"{fault} {one}"


@pytest.mark.parametrize("count", [15, pytest.param(200, marks=pytest.mark.slow)])
def test_a_verification_passes_if_and_only_if_the_restore_does(bucket: Bucket, site: Site, count: int) -> None:
    stale = [path.read_bytes() for path in bucket.list_files()]
    for name in ("backups", "objects", "segments"):
        shutil.rmtree(bucket.root / name)
    site, verdicts = fill(bucket), set()
    intact = shutil.copytree(bucket.root, bucket.folder / "intact")
    for rng in map(random.Random, range(count)):
        shutil.rmtree(bucket.root)
        shutil.copytree(intact, bucket.root)
        bucket.archived.clear()
        shutil.rmtree(bucket.folder / "drill", ignore_errors=True)
        if rng.random() < 0.5:  # the kept copy then hides the fault from the node
            verify(site)
        fault, restored, said = plant(rng, site, stale), None, ""
        with contextlib.suppress(EventStoreError):
            said = verify(site)
        with contextlib.suppress(EventStoreError):
            found = bucket.ask("list_stored")
            restored = None if found["doubt"] or found["error"] else bucket.restore(found["latest"])
        if "duplicate" not in fault or "/backups/" not in fault:  # which is another backup, and cannot be restored
            assert bool(said) == bool(restored), fault
        assert restored in (None, EVENTS, EVENTS[:-1]), fault  # only status can know that the last segment is lost
        verdicts.add(bool(said))
    assert False in verdicts


@pytest.mark.parametrize("is_link", [False, True])
def test_a_copy_that_has_become_a_database_is_left_alone(site: Site, is_link: bool) -> None:
    verify(site)
    copy = set_up(site).directory / "copy"
    shutil.rmtree(copy)
    (os.symlink if is_link else shutil.copytree)(site.db, copy)
    with pytest.raises(EventStoreError, match="would overwrite it"):
        verify(site)
    assert (copy / "writer.chk").exists()
    with pytest.raises(EventStoreError, match="is inside"):
        drill.require_apart(copy.with_name("node"), "export_path")


def test_a_strict_umask_does_not_lock_the_node_out_and_a_forgotten_drill_has_no_result(site: Site) -> None:
    directory, usual = site.bucket.folder / "new/orders", os.umask(0o077)
    try:
        verify(site, set_up(site)._replace(directory=directory))
    finally:
        os.umask(usual)
    assert [each.stat().st_mode & 1 for each in (directory, directory.parent)] == [1, 1]
    results.forget_drill(str(site.db))
    assert results.read_drill(site.db) is None


@pytest.mark.parametrize(
    ("stream", "metadata", "verdict"),
    [
        (200, 200, None),  # expired, truncated or scavenged
        (404, 200, None),  # soft delete
        (410, 404, None),  # hard delete
        (200, 404, drill_node.WrongIndex),
        (404, 404, drill_node.WrongIndex),
        (500, 200, drill_node.WrongIndex),
        (408, 404, ServiceError),
        (404, 503, ServiceError),
    ],
)
def test_a_missing_event_is_blamed_on_the_backup_unless_it_was_deleted_or_the_host_is_busy(
    bucket: Bucket, monkeypatch: pytest.MonkeyPatch, stream: int, metadata: int, verdict: type[Exception] | None
) -> None:
    (site := bucket.deploy("es1")).write("a")
    sample, node = drill_node.choose_sample(Log(site.db)), t.cast("t.Any", None)
    pages: t.Any = {"$all": (200, [sample.last.id]), "a": (stream,), "$$a": (metadata,)}
    monkeypatch.setattr(drill_node, "_read_page", lambda _node, name, _start: drill_node._Page(*pages[name]))
    for read in (
        lambda: drill_node.require_served(node, sample),
        lambda: drill_node.require_indexed(node, sample.recent),
    ):
        with pytest.raises(verdict) if verdict else contextlib.nullcontext() as raised:
            assert not read()
        assert (raised and raised.type) is verdict


def test_old_events_come_from_the_whole_indexed_log_and_from_no_torn_batch(tmp_path: Path) -> None:
    writer, positions = logs.Writer(tmp_path), []
    writer.elect()
    for number in range(1000):
        positions.append(writer.write(b"s-%d" % number))
        writer.write(b"torn", flags=0x123)
    chosen = [positions.index(it.position) for it in drill_node.choose_indexed(Log(writer.close()), positions[799])]
    assert ({number // 100 for number in chosen}, max(chosen), len(chosen) <= 128) == (set(range(8)), 799, True)


def test_old_events_come_from_each_table_of_an_index_whose_tables_halve(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    writer.elect()
    positions = [writer.write(b"s-%04d" % number) for number in range(2048)]
    chosen = drill_node.choose_indexed(Log(writer.close()), positions[-1])
    ages = {len(positions) - positions.index(event.position) for event in chosen}
    for size in (2**power for power in range(11)):
        assert ages.intersection(range(size, 2 * size)), f"no event of the table with {size} events"


def test_the_stored_index_is_tested_unless_the_node_has_rejected_it(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(drill.index_rewind, "read_reach", lambda _index: 2000)
    monkeypatch.setattr(drill_node, "require_indexed", lambda _node, events: len(list(events)))
    assert "it read 2 older events" in verify(site)
    monkeypatch.setattr(drill_node, "run", lambda at, *_how: contextlib.nullcontext((at / "index-backup-1").mkdir()))
    assert "it read no older events" in verify(site)
    assert "has rejected the backup's index" in results.read_last(str(site.db))["drill"]["name"]


def test_the_drill_names_the_last_event_of_a_client(site: Site) -> None:
    site.store("$et-Noted")
    assert re.search(r"served 0@r .*followed by events of projections.*not counting", verify(site))


def test_a_tiny_download_does_not_set_the_rate_of_the_estimate() -> None:
    reader = mock.Mock(**{"files.rebuilt": [], "log.segments": []})
    copy, state = mock.Mock(pieces={"chunk": mock.Mock(used=2**28)}), drill._State({}, drill.Work(2**19, 1))
    assert drill._estimate_download(reader, copy, state, drill.Work(2**29, 10)) == 5


@pytest.mark.parametrize("key", ["index/table", "db/chunk-000000.000000"])
def test_a_large_index_needs_memory_and_room_also_if_it_has_to_be_built(site: Site, key: str) -> None:
    copy = mock.Mock(pieces={key: mock.Mock(size=2**42)}, directories={"db": site.db})
    with mock.patch.object(drill, "require_room") as room, pytest.raises(ServiceError, match="of memory"):
        drill._require_resources(copy, set_up(site))
    assert room.call_args.args[1] > 1.1 * 2**42


def run_job(site: Site) -> int:
    settings = {"repository": site.bucket.settings, "cluster": {"name": "orders"}, "nodes": [{"data": str(site.db)}]}
    with (
        mock.patch.object(jobs, "_read_cluster_state"),
        mock.patch.object(repository_proof, "plan_drill", return_value=set_up(site)),
    ):
        return jobs._run_once("proof", t.cast("t.Any", {**settings, "drill": {}}))


@pytest.mark.parametrize(
    ("owner", "name", "error"),
    [
        (drill, "require_room", node_copy.NoSpace("full")),
        (drill_node, "run", trial_start.Failed("no server starts")),
        (drill_node, "require_served", trial_start.Faulty("an event is missing")),
        (drill_node, "choose_sample", FormatError("a damaged record")),
        (drill_node, "require_served", KeyError("a bug")),
        (verification, "_require_deleted", ServiceError("a file is not delivered")),
    ],
)
def test_a_job_that_always_fails_downloads_no_more_than_one_that_passes(
    bucket: Bucket, site: Site, owner: object, name: str, error: Exception
) -> None:
    def measure_night(status: int) -> int:
        bucket.requests.clear()
        assert run_job(site) == status  # systemd does not restart after 2
        return sum(os.path.getsize(path) for kind, path in bucket.requests if kind == "get" and os.path.isfile(path))

    first, second = measure_night(0), measure_night(0)
    shutil.rmtree(set_up(site).directory)
    with mock.patch.object(owner, name, side_effect=error):
        assert 0 < measure_night(2) <= first
        assert 0 < measure_night(2) <= second
    result = results.read_results(site.db)["proof"]
    assert ("restore drill" in result["text"], "retry_at" in result) == (owner is not verification, False)
    assert "ansible-playbook" not in result["text"]


def run_playbook(
    site: Site, *, has_drill: bool = True, wanted: t.Any = None, **given: t.Any
) -> repository_proof.Verified:
    software = trial_start.Software(sys.executable, "26.1.0", {"Db": str(site.db)})
    request = backup_proof.Request("orders", software, 900, data=str(site.db))._replace(**given)
    drill_dir = str(site.bucket.folder / "by-hand") if has_drill else ""
    return repository_proof.verify(request, site.bucket.settings, drill_dir=drill_dir, wanted=wanted, check=False)


@pytest.mark.parametrize("error", [trial_start.Faulty("of the repository"), ServiceError("of the host")])
def test_a_verification_ends_only_the_alarm_that_it_disproves(bucket: Bucket, site: Site, error: Exception) -> None:
    def has_alarm_after(**given: t.Any) -> bool:
        if "has_drilled" in given:  # another host
            backup_proof.end_alarm(str(site.db), **given, check=False)
        else:
            run_playbook(site, **given)
        return bool(results.read_results(site.db)["proof"]["code"])

    with mock.patch.object(drill_node, "require_served", side_effect=error):
        run_job(site)
    assert has_alarm_after(has_drill=False)
    assert has_alarm_after(backup=os.listdir(bucket.root / "backups")[0])
    assert has_alarm_after(has_drilled=False)
    assert has_alarm_after(has_drilled=True) != isinstance(error, CorruptionError)
    assert not has_alarm_after()
    for has_drill in (True, False):
        verified = run_playbook(site, has_drill=has_drill)
        assert (verified.is_whole, verified.has_drilled) == (True, has_drill)


def test_the_playbook_works_before_an_upgrade_and_warns_of_another_passphrase(bucket: Bucket, site: Site) -> None:
    (bucket.folder / "26.1.0").mkdir()
    (bucket.folder / "26.1.0/kurrentd").touch()
    stored, typed = bucket.open().rclone.settings, "mistyped"
    planned = trial_start.Software(f"{bucket.folder}/26.2.0/kurrentd", "26.2.0")
    assert not run_playbook(site, wanted=stored, software=planned).warnings
    (warning,) = run_playbook(site, wanted=dataclasses.replace(stored, passphrase=typed)).warnings
    assert ("eventstore_backup_passphrase" in warning, typed in warning) == (True, False)


def test_an_encrypted_log_is_refused_before_the_download(site: Site) -> None:
    with pytest.raises(EventStoreError, match="encrypted at rest"):
        drill.run(mock.Mock(**{"log.manifest.backup.keys": {"1": ""}}), set_up(site))
    assert not set_up(site).directory.exists()


def test_status_says_if_the_index_was_not_tested(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(drill_node, "require_served", lambda _node, _sample: False)
    verify(site)
    assert "index was not tested" in results.read_last(str(site.db))["drill"]["name"]


def corrupt(bucket: Bucket, directory: str) -> None:
    """Change one byte of an event in the largest file, so not in an active chunk, which no later backup has."""
    path = max((each for each in bucket.list_files() if directory in each.parts), key=os.path.getsize)
    path.write_bytes(path.read_bytes().replace(b"...", b"!..", 1))


@pytest.mark.parametrize("directory", ["segments", "objects"])
@pytest.mark.parametrize("finder", ["read-back", "drill"])
def test_corruption_is_reported_until_the_file_is_stored_again(
    bucket: Bucket, site: Site, monkeypatch: pytest.MonkeyPatch, directory: str, finder: str
) -> None:
    def read_only_a_checkpoint() -> None:
        monkeypatch.setattr(verification, "choose_share", lambda files, _last: [min(files, key=lambda it: it.size)])

    if finder == "drill":
        read_only_a_checkpoint()
    else:
        verify(site)  # the kept copy then hides the corruption from later drills
    corrupt(bucket, directory)
    with pytest.raises(EventStoreError):
        verify(site)
    read_only_a_checkpoint()
    assert site.check()["problem"]
    with pytest.raises(CorruptionError):
        verify(site)
    site.upload() if directory == "segments" else site.back_up()
    assert "a node was started" in verify(site)
    assert (site.check()["problem"], bucket.restore_latest()) == (None, EVENTS)


def test_a_download_that_fails_once_marks_nothing(bucket: Bucket, site: Site) -> None:
    with (
        mock.patch.object(rebuild, "append", side_effect=CorruptionError("a bad sector of this host")),
        pytest.raises(EventStoreError, match="bad sector"),
    ):
        verify(site)
    assert not (bucket.root / "damaged").exists()


def test_expiry_keeps_the_mark_of_a_corrupt_segment_as_long_as_the_segment(bucket: Bucket, site: Site) -> None:
    corrupt(bucket, "segments")
    with pytest.raises(CorruptionError):
        verify(site)
    marks = []
    for _day in range(3):
        expiry.expire(bucket.open(), keep_days=1)
        marks.append(len(list(bucket.root.glob("damaged/*"))))
        bucket.wait(86400)
        site.back_up()
    assert marks == [1, 1, 0]


def test_large_events_are_not_all_held_in_memory(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path, chunk_size=2**20)
    writer.elect()
    for number in range(200):
        writer.write(b"stream-%d" % number, data=bytes(2**17))
    writer.close()
    tracemalloc.start()
    try:
        sample, (_now, peak) = drill_node.choose_sample(Log(tmp_path)), tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert [each.stream for each in sample.recent] == [b"stream-%d" % number for number in range(199, 189, -1)]
    assert peak < writer.position / 4


def test_the_drill_of_a_named_backup_is_not_recorded_as_one_of_the_latest_state(bucket: Bucket, site: Site) -> None:
    (name,) = os.listdir(bucket.root / "backups")
    report = repository_proof.run(bucket.settings, "orders", str(site.db), name, set_up(site))
    assert "a node was started" in report.drill
    assert results.read_drill(site.db) is None
