# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore and an export get the same events, also when backups lag or are corrupt."""

from __future__ import annotations

import errno
import hashlib
import re
import shutil
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, disk
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import sources
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import clone_steps
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import (
    stored_files,
    stored_task,
)
from tests.doubles import cuts, logs
from tests.unit.module_utils.recovery.restore.staging.test_file_reuse import rewrite
from tests.unit.module_utils.recovery.restore.steps import test_offsite
from tests.unit.module_utils.recovery.restore.steps.test_offsite import UNTIL, back_up_at

if t.TYPE_CHECKING:
    from pathlib import Path

    from tests.doubles.restores import Cluster
    from tests.unit.action.test_restore_from_repository import Original

cluster, original = test_offsite.cluster, test_offsite.original
Run = t.Callable[..., list[str]]
FIRST, TABLE = "db/chunk-000000.000000", "index/11111111-2222-3333-4444-555555555555"
WITH_TARGET = "db/chunk-000002.000000"


def run_export(cluster: Cluster, **given: object) -> list[str]:
    host, copy = cluster.folder / "es1", cluster.folder / "copy"
    params = {"cluster": "orders", "dest": str(copy), "backup": "", "until": None, "owner": "", "as_of": ""}
    params |= {"repository": cluster.repository and str(host / "repository.json"), "location": cluster.repository}
    params |= {"path": str(host / "backups"), "data": [str(cluster.db["es1"])]}
    cluster.said[:] = cuts.run_export({**params, **given})
    return re.findall("event-[0-9]+", "".join(path.read_text("latin-1") for path in sorted(copy.glob("chunk-*"))))


def run_restore(cluster: Cluster, **given: t.Any) -> list[str]:
    cluster.restore(**given)
    return cluster.read_streams("es1")


def list_events(last: int) -> list[str]:
    return [f"event-{number}" for number in range(1, last + 1)]


def refuse_and_offer(cluster: Cluster, run: Run, reason: str) -> str:
    """Require that UNTIL is refused, and return the earlier time that the refusal offers."""
    with pytest.raises(EventStoreError, match=reason) as refusal:
        run(cluster, until=UNTIL)
    return str(refusal.value.remedies[-1].commands[0].facts()["variables"]["restore_until"])


def edit(path: Path, change: t.Callable[[bytes], bytes]) -> None:
    path.write_bytes(change(path.read_bytes()))


both = pytest.mark.parametrize("run", [run_export, run_restore])
DAMAGES: dict[str, t.Callable[[Path], object]] = {
    "no log": lambda path: shutil.rmtree(path / "db"),
    "no first chunk": lambda path: (path / FIRST).unlink(),
    "no manifest": lambda path: (path / "backup.json").unlink(),
    "short chunk": lambda path: edit(path / WITH_TARGET, lambda old: old[:200]),
    "old checkpoint": lambda path: (path / "db/writer.chk").write_bytes((8192).to_bytes(8, "little")),
    "marked file": lambda path: store.Store.around(path).note_failure(path.name, [FIRST]),
}
FOUND_LATE: dict[str, t.Callable[[Path], object]] = {
    "flipped byte": lambda path: edit(path / WITH_TARGET, lambda old: old.replace(b"event-11", b"Event-11")),
    "short manifest": lambda path: edit(path / "backup.json", lambda old: old[:-60]),
}


def back_up_all(original: Original, host: str = "es1") -> Path:
    """Make a backup of 13 events, of which 11 are before UNTIL. Its last epoch is not in the first chunk."""
    original.write(*range(8, 14))
    original.writer.elect()
    return original.cluster.open_store(host).path / back_up_at(original, 16, host)


@pytest.mark.parametrize("place", ["es1", "elsewhere"])
def test_an_export_passes_over_the_backup_of_a_lagging_node(cluster: Cluster, original: Original, place: str) -> None:
    back_up_at(original, 15, place)
    back_up_all(original, "elsewhere")
    assert run_export(cluster, until=UNTIL) == list_events(11)


@both
@pytest.mark.parametrize("damage", DAMAGES)
@pytest.mark.parametrize("has_shorter", [False, True])
def test_an_unusable_backup_does_not_hide_its_copy_in_the_repository(
    cluster: Cluster, original: Original, run: Run, damage: str, has_shorter: bool
) -> None:
    if has_shorter:
        back_up_at(original, 15, "es1")
    DAMAGES[damage](back_up_all(original))
    assert run(cluster, until=UNTIL) == list_events(11)


@pytest.mark.parametrize(("run", "host"), [(run_export, "es1"), (run_restore, "es1"), (run_restore, "es3")])
@pytest.mark.parametrize(("until", "last"), [(None, 13), (UNTIL, 11), ("11050", 11)])
def test_a_named_backup_that_is_incomplete_comes_from_the_repository(
    cluster: Cluster, original: Original, run: Run, host: str, until: str | None, last: int
) -> None:
    DAMAGES["no first chunk"](backup := back_up_all(original, host))
    assert run(cluster, backup=backup.name, until=until) == list_events(last)


@both
@pytest.mark.parametrize("damage", FOUND_LATE)
def test_corruption_that_is_found_after_the_choice_fails_only_one_run(
    cluster: Cluster, original: Original, run: Run, damage: str
) -> None:
    FOUND_LATE[damage](backup := back_up_all(original))
    with pytest.raises(EventStoreError, match=backup.name):
        run(cluster, until=UNTIL)
    assert run(cluster, until=UNTIL) == list_events(11)


@pytest.mark.parametrize(
    ("run", "given"),
    [
        (run_restore, {"until": UNTIL}),
        (run_restore, {"backup": "latest"}),
        (run_export, {"until": UNTIL}),
        (run_export, {"backup": "latest"}),
    ],
)
def test_a_failed_backup_is_named_if_a_shorter_one_takes_its_place(
    cluster: Cluster, original: Original, run: Run, given: dict[str, str]
) -> None:
    back_up_at(original, 15, "es1")
    FOUND_LATE["flipped byte"](backup := back_up_all(original))
    (original.root / "backups" / backup.name).unlink()
    if run is run_export:  # whose latest would otherwise be the repository's
        cluster.repository = ""
    with pytest.raises(Exception, match="corrupt"):
        run(cluster, **given)
    if "until" in given:
        given = {"until": refuse_and_offer(cluster, run, f"{backup.name} may have more events")}
    assert run(cluster, **given) == list_events(7)
    assert any(backup.name in line and "FAILED" in line for line in cluster.said)


def test_a_corrupt_copy_that_is_in_use_is_not_deleted(cluster: Cluster, original: Original) -> None:
    DAMAGES["short chunk"](backup := back_up_all(original))
    with store.keep_in_use(backup), pytest.raises(Exception, match="another program is using it"):
        cluster.plan(until=UNTIL)
    assert (backup / WITH_TARGET).stat().st_size == 200
    assert run_restore(cluster, until=UNTIL) == list_events(11)


def test_a_directory_without_a_manifest_is_kept_under_another_name(cluster: Cluster, original: Original) -> None:
    DAMAGES["no manifest"](backup := back_up_all(original))
    cluster.plan(until=UNTIL)
    assert (backup.with_suffix(".other-files") / FIRST).read_bytes() == (backup / FIRST).read_bytes()


@both
@pytest.mark.parametrize("trouble", ["corrupt", "no room"])
def test_a_shorter_backup_is_only_offered_if_a_later_one_cannot_be_downloaded(
    cluster: Cluster, original: Original, run: Run, trouble: str
) -> None:
    back_up_at(original, 15, "es1")
    back_up_all(original, "elsewhere")
    if trouble == "corrupt":
        shutil.rmtree(original.root / "objects")
    with mock.patch.object(node_copy, "RESERVE_BYTES", 2**60 * (trouble == "no room")):
        shorter = refuse_and_offer(cluster, run, "may have more events up to that time")
    assert run(cluster, until=shorter) == list_events(7)


def test_a_failed_trial_start_does_not_shorten_a_restore(cluster: Cluster, original: Original) -> None:
    back_up_at(original, 15, "es2")
    cluster.open_store("es1").note_failure(name := back_up_all(original).name)
    refuse_and_offer(cluster, run_restore, f"anyway: the same command with `-e backup_name={name}`")
    assert run_restore(cluster, backup=name, until=UNTIL) == list_events(11)


def test_a_corrupt_segment_does_not_shorten_a_restore(cluster: Cluster, original: Original) -> None:
    back_up_at(original, 15, "es1")
    edit(original.ship(*range(8, 14))[-2], lambda old: old.replace(b"...", b"!..", 1))
    assert run_restore(cluster, until=refuse_and_offer(cluster, run_restore, "corrupt")) == list_events(7)


@pytest.mark.parametrize("place", ["es1", "elsewhere"])
def test_a_gap_in_the_segments_is_refused_if_its_backup_is_unusable(
    cluster: Cluster, original: Original, place: str
) -> None:
    test_offsite.drop_events_that_have_no_segments(original, lambda: back_up_at(original, 15, place))
    cluster.open_store(place).note_failure(cluster.open_store(place).all()[-1].name)
    full = mock.patch.object(node_copy, "RESERVE_BYTES", 2**60 * (place != "es1"))
    with full, pytest.raises(EventStoreError, match="may have more events") as refusal:
        cluster.plan(until=UNTIL)
    name = refusal.value.remedies[-1].commands[0].facts()["variables"]["backup_name"]
    assert run_restore(cluster, backup=name) == list_events(7)


@both
def test_a_stored_backup_with_a_corrupt_index_can_be_cut(cluster: Cluster, original: Original, run: Run) -> None:
    path = original.root / "backups" / back_up_all(original, "elsewhere").name
    stored = manifest.parse(path.read_bytes())
    stored.backup.files[TABLE], stored.objects[TABLE] = stored.backup.files[FIRST], stored.objects[FIRST]
    stored.backup.corrupt = [TABLE]
    path.write_bytes(stored.to_bytes())
    assert run(cluster, until=UNTIL) == list_events(11)


def test_an_export_leaves_out_a_corrupt_index(cluster: Cluster, original: Original) -> None:
    backup = backup_manifest.load(back_up_all(original))
    (backup.path / TABLE).write_bytes(b"x" * 600)
    backup.files[TABLE] = disk.File(600, 600, 1)
    (backup.path / "backup.json").write_text(backup.to_text())
    assert run_export(cluster, backup=backup.name) == list_events(13)
    assert not list(cluster.folder.glob("copy/index/*"))


def test_an_encrypted_backup_does_not_count_as_corrupt(cluster: Cluster, original: Original) -> None:
    db = original.writer.close()
    for path in db.glob("chunk-*"):
        content = bytearray(path.read_bytes())
        content[1], content[34:36], content[128:136] = 4, b"\4\1", b"\1\1\0\xf3\x91\x22\x87\x55"  # only its header
        if content[-128]:
            content[-16:] = hashlib.md5(content[:-16], usedforsecurity=False).digest()
        path.write_bytes(content)
    with mock.patch.object(original.writer, "close", return_value=db):
        name = original.back_up("es1")
    shutil.rmtree(original.root)
    assert run_export(cluster, backup=name) == list_events(7)


@pytest.mark.parametrize(("given", "last"), [({"backup": "latest"}, 13), ({"until": UNTIL}, 11)])
def test_an_export_of_segments_does_not_read_the_disk_of_the_node(
    cluster: Cluster, original: Original, given: dict[str, str], last: int
) -> None:
    original.back_up()
    original.ship(*range(8, 14))
    with mock.patch.object(sources, "list_asides", side_effect=OSError(errno.EIO, "Input/output error")):
        assert run_export(cluster, **given) == list_events(last)


@both
@pytest.mark.parametrize("until", [None, UNTIL])
def test_a_backup_of_another_database_with_the_same_name_is_no_copy(
    cluster: Cluster, original: Original, run: Run, until: str | None
) -> None:
    DAMAGES["short chunk"](backup := back_up_all(original))
    (original.root / "backups" / backup.name).unlink()
    original.writer = logs.Writer(cluster.folder / "other", chunk_size=4096)
    original.writer.elect()
    original.write(*range(101, 114))
    assert back_up_at(original, 16) == backup.name
    with pytest.raises(EventStoreError):
        run(cluster, backup=backup.name, until=until)
    with pytest.raises(Exception, match="has the same name"):
        run(cluster, until=UNTIL)
    DAMAGES["marked file"](backup)
    with pytest.raises(EventStoreError):
        run(cluster, backup=backup.name, until=until)
    assert (backup / WITH_TARGET).stat().st_size == 200
    backup.rename(cluster.folder / "moved away")  # as the error advises
    assert run(cluster, backup=backup.name, until=until)[0] == "event-101"


def test_a_failed_trial_start_is_not_forgotten(cluster: Cluster, original: Original) -> None:
    backups, name = cluster.open_store("es1"), back_up_all(original).name
    backups.note_failure(name)
    with pytest.raises(EventStoreError, match="is marked FAILED"):
        cluster.plan(until=UNTIL)
    assert run_restore(cluster, backup=name, until=UNTIL) == list_events(11)
    backups.note_failure(name, [TABLE])
    assert backups.has_failed_log(name)


def test_a_replaced_backup_keeps_its_place_in_the_order(cluster: Cluster, original: Original) -> None:
    back_up_at(original, 7, "es1")
    DAMAGES["short chunk"](backup := back_up_all(original))
    with pytest.raises(Exception, match="not downloaded yet") as refusal:
        cluster.plan(backup=backup.name, until=UNTIL, confirmed="")
    assert "To only download" not in str(refusal.value)  # which would be the same command
    cluster.plan(backup=backup.name, until=UNTIL)
    assert [each.sequence for each in cluster.open_store("es1").all()] == [1, 2]


def test_an_earlier_backup_supplies_a_missing_first_chunk(cluster: Cluster, original: Original) -> None:
    original.writer.elect()
    original.writer.time -= logs.SECOND
    original.back_up("es1")
    DAMAGES["no first chunk"](back_up_all(original))
    cluster.repository = ""
    assert run_restore(cluster, until=UNTIL) == list_events(11)


def test_the_corrupt_manifest_of_an_earlier_backup_fails_only_one_run(cluster: Cluster, original: Original) -> None:
    FOUND_LATE["short manifest"](base := cluster.open_store("es1").path / original.back_up("es1"))
    back_up_all(original)
    with pytest.raises(EventStoreError, match=base.name):
        cluster.plan(until=UNTIL)
    assert run_restore(cluster, until=UNTIL) == list_events(11)


@both
@pytest.mark.parametrize(("before", "after"), [("es1", "es2"), ("es2", "es1")])
def test_the_backups_around_a_scavenge_are_brought_to_one_host(
    cluster: Cluster, original: Original, run: Run, before: str, after: str
) -> None:
    original.write(8, 9)
    original.back_up(before)
    original.write(*range(10, 14))
    rewrite(original.writer.close(), 1, erases=True)
    back_up_at(original, 16, after)
    assert run(cluster, until=UNTIL) == list_events(11)


def test_an_interrupted_restore_downloads_the_backup_that_it_has_lost(cluster: Cluster, original: Original) -> None:
    back_up_at(original, 15, "es2")
    backup = back_up_all(original)
    test_offsite.interrupt_and_lose_staged_files(cluster, UNTIL)
    DAMAGES["marked file"](backup)
    cluster.restore(until=UNTIL)
    test_offsite.expect(cluster, *range(1, 12))


def test_a_clone_is_made_on_a_host_whose_copy_is_complete(cluster: Cluster, original: Original) -> None:
    backup = back_up_all(original)
    shutil.copytree(backup.parent, cluster.open_store("es2").path)
    DAMAGES["no first chunk"](backup)
    cluster.plan(backup="latest", clone_of="orders")
    assert clone_steps.choose_worker(cluster.open()) == "es2"


@both
def test_a_corrupt_local_copy_of_a_stored_log_is_replaced(cluster: Cluster, original: Original, run: Run) -> None:
    """A clone on full disks keeps the repository's log as a backup, whose name no manifest has."""
    original.back_up()
    original.ship(*range(8, 14))
    repository = stored_files.open_repository(str(cluster.folder / "es1/repository.json"), "orders", "")
    backups, name = cluster.open_store("es1"), stored_task.require_latest(repository)
    stored_task.receive_from(repository, backups, name)
    for damage in ("no first chunk", "marked file"):
        DAMAGES[damage](backups.path / name)
    assert run(cluster, backup=name) == list_events(13)


@pytest.mark.parametrize("has_node", [False, True])
def test_an_export_that_downloads_a_backup_leaves_room_for_the_node(
    cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch, has_node: bool
) -> None:
    backup = backup_manifest.load(back_up_all(original, "elsewhere"))
    if has_node:
        original.deploy()
    free, require_space = 2.9 * backup.size, node_copy.require_space
    monkeypatch.setattr(
        node_copy, "require_space", lambda at, size, **how: require_space(at, 2**60 * (size > free), **how)
    )
    if has_node:
        with pytest.raises(node_copy.NoSpace, match="room for the node's own data"):
            run_export(cluster, backup=backup.name, until=UNTIL)
        assert not (cluster.folder / "copy").exists()
    else:
        assert run_export(cluster, backup=backup.name, until=UNTIL) == list_events(11)
