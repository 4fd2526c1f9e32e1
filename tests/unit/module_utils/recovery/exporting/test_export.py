# SPDX-License-Identifier: GPL-3.0-or-later
"""What backup_export writes, what it refuses, and how it resumes."""

from __future__ import annotations

import os
import re
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    EventStoreError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import mounts, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting import export
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import manifest, verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from tests.doubles import directory_rclone
from tests.doubles.cuts import run_export

if t.TYPE_CHECKING:
    from tests.doubles.shared_repository import Bucket, Site


@pytest.fixture
def site(bucket: Bucket) -> Site:
    found = bucket.deploy("es1")
    found.write(*"abcdef")
    found.back_up()
    found.store(*"ghij")
    return found


def run(bucket: Bucket, *, check: bool = False, **given: object) -> str:
    """Export the latest state on a bare host, and return what is printed."""
    params = {"cluster": "orders", "dest": str(bucket.folder / "copy"), "backup": "latest", "until": None, "owner": ""}
    params |= {"repository": str(bucket.folder / "none"), "settings": Path(bucket.settings).read_text(), "as_of": ""}
    params |= {"location": str(bucket.root.parent), "path": str(bucket.folder / "backups"), "data": []}
    return "\n".join(run_export({**params, **given}, check=check))


def read_events(bucket: Bucket) -> str:
    return "".join(event.stream.decode() for event in Log(bucket.folder / "copy").read_events())


def read_files(db: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for pattern in ("chunk-*", "*.chk") for path in db.glob(pattern)}


def test_a_bare_host_gets_the_files_of_the_node_and_only_reads_the_repository(bucket: Bucket, site: Site) -> None:
    bucket.requests.clear()
    assert "would have" in run(bucket, check=True)
    assert not (bucket.folder / "copy").exists()
    assert "Last event kept" in run(bucket)
    assert read_files(bucket.folder / "copy") == read_files(site.db)
    assert {kind for kind, _path in bucket.requests} == {"list", "get"}


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away")
@pytest.mark.usefixtures("site")
@pytest.mark.parametrize(("owner", "ids"), [("1001", (1001, 1001)), ("nobody:7", (65534, 7)), ("", (5, 6))])
def test_every_file_gets_the_owner(bucket: Bucket, owner: str, ids: tuple[int, int]) -> None:
    copy = bucket.folder / "copy"
    copy.mkdir()
    os.chown(copy, 5, 6)
    run(bucket, owner=owner)
    assert {(path.stat().st_uid, path.stat().st_gid) for path in (copy, *copy.rglob("*"))} == {ids}


@pytest.mark.parametrize("is_continuous", [True, False])
def test_a_time_comes_from_segments_or_from_inside_a_backup(bucket: Bucket, site: Site, is_continuous: bool) -> None:
    bucket.is_continuous = is_continuous
    site.write("k")
    time = bucket.tell_time()
    site.store("l")
    run(bucket, backup="", until=time, check=True)
    assert not (bucket.folder / "copy").exists()
    run(bucket, backup="", until=time)
    assert read_events(bucket) == "abcdefghijk"


@pytest.mark.usefixtures("site")
@pytest.mark.parametrize("is_corrupt", [False, True])
def test_a_backup_of_the_host_is_verified_too(bucket: Bucket, is_corrupt: bool) -> None:
    backups, name = store.Store(str(bucket.folder / "backups"), "orders"), os.listdir(bucket.root / "backups")[0]
    stored_task.receive(backups, name, bucket.settings, "")
    if is_corrupt:
        chunk = backups.path / name / "db/chunk-000001.000000"
        chunk.write_bytes(chunk.read_bytes().replace(b"...", b"!..", 1))
        with pytest.raises(CorruptionError):
            run(bucket, repository=None, location=None)
        assert not (bucket.folder / "copy/writer.chk").exists()
    else:
        run(bucket, repository=None, location=None)
        assert read_events(bucket) == "abcdef"


def test_mistakes_are_refused_before_anything_is_written(bucket: Bucket, site: Site) -> None:
    (bucket.folder / "link").symlink_to(site.db)
    before = sorted(bucket.folder.rglob("*"))
    for given, said in (
        ({"dest": str(site.db)}, "has a database"),
        ({"dest": str(bucket.folder)}, "new or empty"),
        ({"dest": str(bucket.folder / "link/index")}, "is inside"),
        ({"dest": str(bucket.root / "copy")}, "is inside"),
        ({"dest": "copy"}, "absolute"),
        ({"owner": "no-such-user"}, "does not exist"),
        ({"backup": ""}, "expected backup_name"),
        ({"backup": "typo"}, "no backup typo"),
        ({"until": bucket.tell_time()}, "latest time that can be restored"),
    ):
        with pytest.raises(EventStoreError, match=said):
            run(bucket, **given)
    assert sorted(bucket.folder.rglob("*")) == before
    site.copy("spare").store("test")
    site.store("k")
    with pytest.raises(ServiceError, match="competing"):
        run(bucket)


def test_an_interrupted_export_keeps_its_intact_files_only(
    bucket: Bucket, site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    copy = bucket.folder / "copy"
    site.write(*"klmnop")
    site.back_up()
    with monkeypatch.context() as patch:
        patch.setattr(export.Destination, "finish", lambda *_given: None)
        run(bucket)
    assert ((copy / "truncate.chk").is_dir(), (copy / "writer.chk").exists()) == (True, False)
    kept = (copy / "chunk-000000.000000").stat().st_mtime_ns
    shutil.copy(copy / "chunk-000000.000000", copy / "chunk-000001.000000")
    shutil.copy(copy / "chunk-000000.000000", copy / "chunk-000009.000000")
    site.store("q")
    run(bucket)
    assert (read_files(copy), (copy / "chunk-000000.000000").stat().st_mtime_ns) == (read_files(site.db), kept)


def list_stored(bucket: Bucket, directory: str = "segments") -> list[Path]:
    """List the segments, in order, or the objects that have events."""
    return [path for path in bucket.list_files() if directory in path.parts and b"..." in path.read_bytes()]


def corrupt_and_verify(bucket: Bucket, path: Path) -> None:
    path.write_bytes(path.read_bytes().replace(b"...", b"!..", 1))
    assert verification.verify(bucket.open(), "es1").faults


@pytest.mark.parametrize("number", [0, -1])
def test_status_asks_for_a_backup_after_any_corrupt_segment(bucket: Bucket, site: Site, number: int) -> None:
    corrupt_and_verify(bucket, list_stored(bucket)[number])
    assert bucket.ask("check_stored")["doubt"]
    assert [remedy["commands"][0]["playbook"] for remedy in site.check()["problem"]["remedies"]] == ["backup"]
    site.back_up()
    assert (site.check()["problem"], bucket.restore_latest()) == (None, list("abcdefghij"))


def test_a_replacement_is_preferred_to_its_corrupt_segment_although_a_later_one_has_none(
    bucket: Bucket, site: Site
) -> None:
    last = list_stored(bucket)[-1]
    corrupt_and_verify(bucket, last.rename(last.with_suffix(".0")))  # which sorts before its replacement
    site.upload()
    site.store("k")
    corrupt_and_verify(bucket, list_stored(bucket)[-1])
    run(bucket, backup=bucket.ask("check_stored")["latest"])
    assert read_events(bucket) == "abcdefghij"


def test_a_corrupt_segment_is_named_if_the_next_backup_has_another_history(bucket: Bucket, site: Site) -> None:
    snapshot = site.writer.fork(bucket.make_directory() / "db")
    site.store("k")
    time = bucket.tell_time()
    site.store("l")
    corrupt_and_verify(bucket, list_stored(bucket)[0])
    site.writer = snapshot
    restored = site.copy("es1")
    restored.write(*"xyz")
    restored.back_up()
    with pytest.raises(ServiceError, match="is unusable"):
        run(bucket, backup="", until=time, check=True)


def test_a_segment_that_was_put_back_is_preferred_to_the_next_backup(bucket: Bucket, site: Site) -> None:
    time, path = bucket.tell_time(), list_stored(bucket)[0]
    site.store("k")
    intact = path.read_bytes()
    corrupt_and_verify(bucket, path)
    site.back_up()
    path.write_bytes(intact)
    assert "segments from the repository" in run(bucket, backup="", until=time, check=True)


def test_a_time_after_a_corrupt_segment_comes_from_the_next_backup(bucket: Bucket, site: Site) -> None:
    time = bucket.tell_time()
    site.store("k")
    corrupt_and_verify(bucket, list_stored(bucket)[0])
    site.back_up()
    run(bucket, backup="", until=time)
    assert read_events(bucket) == "abcdefghij"


@pytest.mark.parametrize("directory", ["segments", "objects"])
def test_a_dry_run_refuses_known_corruption_until_the_file_is_put_back(
    bucket: Bucket, site: Site, directory: str
) -> None:
    site.store(*"klmnopqrstuvw")  # the preview reads only the last chunks
    path = list_stored(bucket, directory)[0]
    intact = path.read_bytes()
    corrupt_and_verify(bucket, path)
    with pytest.raises(EventStoreError) as refusal:
        run(bucket, check=True)
    assert "restore-corrupt" in refusal.value.codes
    path.write_bytes(intact)
    run(bucket)
    assert read_files(bucket.folder / "copy") == read_files(site.db)


@pytest.mark.usefixtures("site")
def test_one_bad_download_marks_no_file(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> None:
    copy_file, unread = directory_rclone._copy_file, {*list_stored(bucket), *list_stored(bucket, "objects")}

    def copy_badly_once(source: Path, target: Path) -> None:
        copy_file(source, target)
        if source in unread:
            unread.remove(source)
            target.write_bytes(b"garbled")

    monkeypatch.setattr(directory_rclone, "_copy_file", copy_badly_once)
    report = verification.verify(bucket.open(), "es1")
    assert (unread, report.faults, (bucket.root / "damaged").exists()) == (set(), [], False)
    assert report.warnings


def test_a_database_that_appears_while_the_export_is_planned_is_left_alone(tmp_path: Path) -> None:
    destination = export.Destination(tmp_path, "", [])
    (tmp_path / "writer.chk").write_bytes(bytes(8))
    with pytest.raises(ServiceError, match="has a database"), destination.open():
        pass
    assert os.listdir(tmp_path) == ["writer.chk"]


@pytest.mark.usefixtures("site")
@pytest.mark.parametrize("is_corrupt", [False, True])
def test_an_index_that_was_corrupt_on_the_node_is_left_out(bucket: Bucket, is_corrupt: bool) -> None:
    (path,) = bucket.root.glob("backups/*")
    stored = manifest.parse(path.read_bytes())
    table, content = "index/11111111-2222-3333-4444-555555555555", "db/chunk-000000.000000"  # any content will do
    stored.backup.files[table], stored.objects[table] = stored.backup.files[content], stored.objects[content]
    stored.backup.corrupt = [table] if is_corrupt else []
    path.write_bytes(stored.to_bytes())
    run(bucket)
    assert (read_events(bucket), (bucket.folder / "copy" / table).exists()) == ("abcdefghij", not is_corrupt)


def test_no_earlier_backup_is_suggested_if_its_way_leads_through_a_corrupt_segment(bucket: Bucket, site: Site) -> None:
    older = list_stored(bucket, "objects")
    site.back_up()
    min({*list_stored(bucket, "objects")} - {*older}).unlink()
    name = max(os.listdir(bucket.root / "backups"))
    with pytest.raises(EventStoreError, match="the same events"):
        run(bucket, backup=name, check=True)
    corrupt_and_verify(bucket, list_stored(bucket)[0])
    with pytest.raises(EventStoreError) as refusal:
        run(bucket, backup=name, check=True)
    assert "the same events" not in str(refusal.value)


def test_status_says_how_to_clear_the_unreadable_manifest_of_an_earlier_database(bucket: Bucket, site: Site) -> None:
    (torn := bucket.root / "backups/20200101T000000Z-es1-database").write_text("{")
    site.back_up()
    assert "delete it from the directory backups" in site.check()["problem"]["hint"]
    torn.unlink()
    assert site.check()["problem"] is None


def test_a_longer_log_on_the_host_is_named_with_the_command_that_exports_it(bucket: Bucket, site: Site) -> None:
    (other := bucket.deploy("other")).write(*"abcdefghijklmn")
    data = [str(site.db), str(other.db), str(bucket.folder / "missing")]
    site.write("$stats")
    assert "longer log" not in run(bucket, check=True, data=data)
    site.write("k")
    said = run(bucket, data=data, dest=str(bucket.folder / "short"))
    (until,) = re.findall(r"longer log.* without `backup_name` and with `-e restore_until=(\d+) .*/short-2`", said)
    run(bucket, backup="", until=until, data=data[:1])
    assert read_events(bucket) == "abcdefghij$statsk"


@pytest.mark.usefixtures("site")
def test_an_export_warns_of_the_schema_registry_and_names_later_events(bucket: Bucket) -> None:
    said = run(bucket, check=True, backup=os.listdir(bucket.root / "backups")[0])
    assert (said.startswith("The export gets"), "schema registry" in said) == (True, True)
    assert bucket.restore(*re.findall(r"backup_name=([\w-]+)", said))[-1] == "j"


@pytest.mark.usefixtures("site")
def test_a_disk_that_is_not_mounted_is_refused(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mounts, "FSTAB", bucket.folder / "fstab")
    mounts.FSTAB.write_text(f"/dev/new {bucket.folder}/copy ext4 nofail 0 2\n")
    with pytest.raises(EventStoreError, match="none is mounted"):
        run(bucket)
    assert not (bucket.folder / "copy").exists()


@pytest.mark.usefixtures("site")
def test_an_interrupted_export_of_a_local_backup_keeps_no_zeroed_chunk(
    bucket: Bucket, monkeypatch: pytest.MonkeyPatch
) -> None:
    backups, name = store.Store(str(bucket.folder / "backups"), "orders"), os.listdir(bucket.root / "backups")[0]
    stored_task.receive(backups, name, bucket.settings, "")
    with monkeypatch.context() as patch:
        patch.setattr(export.Destination, "finish", lambda *_given: None)
        run(bucket, repository=None, location=None)
    chunk = bucket.folder / "copy/chunk-000000.000000"
    chunk.write_bytes(bytes(chunk.stat().st_size))
    run(bucket, repository=None, location=None)
    assert read_events(bucket) == "abcdef"
