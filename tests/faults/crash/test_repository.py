# SPDX-License-Identifier: GPL-3.0-or-later
"""Power cuts, disk faults and outages in the uploads, the continuous backup and the expiry of a repository.

The repository is a directory, which loses its power together with the host.
"""

from __future__ import annotations

import contextlib
import errno
import hashlib
import os
import shutil
import tempfile
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import SECOND, UNIX_EPOCH
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    continuous_note,
    expiry,
    host_setup,
    node_upload,
    rebuild,
    segments,
    settings,
)
from tests.doubles import directory_rclone
from tests.doubles.node_files import Content, NodeFiles, read_content
from tests.doubles.running_node import RunningNode
from tests.faults.crash.disks import Disks, Fault
from tests.faults.crash.test_backup import YEAR_2023

DAY_S = 86400
WRITE_FAULTS = [Fault.FULL, Fault.UNWRITABLE]


class Site:
    """A single node, and a repository on another disk. ``contents``: what the node had at each backup.

    ``requests_left``: so many requests succeed before an outage; None if there is none.
    """

    def __init__(self, disks: Disks, scratch: Path) -> None:
        self.disks, self.scratch = disks, scratch
        self.files, self.disk = NodeFiles(disks.add("data")), disks.add("storage")
        self.root, self.settings = self.disk / "orders", disks.add("etc") / "repository.json"
        self.contents = [self.files.write(3)]
        self.now = YEAR_2023
        self.requests_left: int | None = None
        self.has_failed = False

    def count_request(self, _kind: str, _path: str) -> None:
        if self.requests_left == 0:
            self.has_failed = True
            raise OSError(errno.EHOSTUNREACH, os.strerror(errno.EHOSTUNREACH))
        if self.requests_left:
            self.requests_left -= 1

    def set_up(self) -> None:
        wanted = settings.Settings(str(self.disk))
        host_setup.set_up(wanted, "orders", self.settings, host_setup.SetupPermissions(creates=True), check=False)

    def open(self) -> t.Any:
        return node_upload.open_stored(str(self.settings), "orders")

    def write(self, events: int = 2) -> None:
        self.contents.append(self.files.write(events))

    def back_up(self) -> dict[str, t.Any]:
        source = RunningNode(self.files.db, self.scratch).source
        params = {"name": "es1/database", "cluster": {"name": "orders"}, "event": ""}
        self.now += 1
        return node_upload.back_up_directly(self.open(), params, source, check=False)

    def upload_log(self) -> continuous.Outcome | None:
        """Start the continuous backup, and let it do one round."""
        role = continuous.Role(True, continuous.Term("", ""), None)
        with contextlib.closing(continuous.Uploader(self.files.db, lambda: role, self.open, mock.Mock())) as uploader:
            return uploader.run_round()

    def expire(self) -> expiry.Outcome:
        return expiry.expire(self.open(), 1)

    def list_outages(self, action: t.Callable[[], object], quick: int) -> t.Iterator[int]:
        """Yield each number of requests after which an outage can hit the action, each time from the present state."""
        saved = shutil.copytree(self.root, self.scratch / "saved")
        self.requests_left = plenty = 10**6
        action()
        count, self.requests_left = plenty - self.requests_left, None
        for number in range(count - 1, -1, -1 if self.disks.is_full else -max(1, count // quick)):
            shutil.rmtree(self.root)
            shutil.copytree(saved, self.root)
            self.disks.situation = f"An outage began after {number} requests"
            yield number

    @contextlib.contextmanager
    def fail_after(self, requests: int) -> t.Iterator[None]:
        self.requests_left, self.has_failed = requests, False
        yield
        self.requests_left = None
        assert self.has_failed
        self.disks.faults += 1

    @contextlib.contextmanager
    def unpack_backups(self) -> t.Iterator[dict[str, Path]]:
        """Put each backup together whose manifest is whole, as the guide does with a shell. Yield them by name."""
        stored = (path.read_bytes() for path in self.root.glob("objects/*"))
        by_digest = {hashlib.sha256(content).hexdigest(): content for content in stored}
        with tempfile.TemporaryDirectory(dir=self.scratch) as directory:
            for manifest in self.root.glob("backups/*"):
                body, _end, digest = manifest.read_bytes().rpartition(b"end ")
                if hashlib.sha256(body).hexdigest().encode() != digest.strip():
                    continue
                for sha256, size, *_rest, name in map(str.split, body.decode().splitlines()[1:]):
                    assert sha256 in set(by_digest), f"the repository has no intact copy of {name} of {manifest.name}"
                    path = Path(directory, manifest.name, name)
                    path.parent.mkdir(parents=True, exist_ok=True)
                    path.write_bytes(by_digest[sha256].ljust(int(size), b"\0"))
            yield {path.name: path for path in sorted(Path(directory).iterdir())}

    def read_backups(self) -> dict[str, Content]:
        """Return what each backup has, which must be an exact copy of the node at some time."""
        with self.unpack_backups() as backups:
            found = {name: read_content(path / "db", path / "index") for name, path in backups.items()}
        assert all(content in self.contents for content in found.values())
        return found

    def list_continued(self) -> list[str]:
        """List the backups that the segments continue to exactly the node's chunks. No segment may be corrupt."""
        repository, continued = self.open(), []
        listed = segments.list_segments(repository)
        with self.unpack_backups() as backups:
            for stored in repository.list_backups().backups:
                db, position = backups[stored.backup.name] / "db", stored.backup.position
                chain = segments.find_chain(position, stored.epoch_id, listed)
                for segment in chain.segments if chain else ():
                    position = rebuild.append(db, position, self.root / segment.path, segment.end)
                if _read_chunks(db) == _read_chunks(self.files.db):
                    continued.append(stored.backup.name)
        return continued

    def assert_at_risk(self) -> None:
        """Check that the time at risk begins no later than the first record that the repository lacks."""
        stored = [each.end for each in segments.list_segments(self.open())]
        end = max([*stored, *(each.backup.position for each in self.open().list_backups().backups)])
        lacking = Log(self.files.db).find_next(end) or Log(self.files.db).last
        assert lacking
        assert 0 < (continuous_note.read_time(self.files.db) or 0) <= (lacking.time - UNIX_EPOCH) / SECOND

    def assert_backed_up(self) -> None:
        name, content = self.read_backups().popitem()
        assert content == self.contents[-1]
        assert (self.files.db / "last-backup").read_text() == f"{name}\n"


def _read_chunks(db: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in db.glob("chunk-*")}


@pytest.fixture
def new_site(disks: Disks, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Site]:
    site = Site(disks, tmp_path)
    monkeypatch.setattr(node_upload, "time", mock.Mock(wraps=time, time=lambda: site.now))
    monkeypatch.setattr(tempfile, "tempdir", str(disks.root.parent))  # only for speed
    with directory_rclone.install(site.count_request):
        yield site


@pytest.fixture
def site(new_site: Site) -> Site:
    """Has one backup, and events that came after it."""
    new_site.set_up()
    new_site.back_up()
    new_site.write()
    return new_site


@pytest.fixture
def old_site(site: Site) -> Site:
    """Has a backup of each of four days with the segments between them, and segments after the last."""
    for _day in range(3):
        site.upload_log()
        site.now += DAY_S
        site.back_up()
        site.write()
    site.upload_log()
    return site


def test_a_new_repository_and_its_first_backup_survive(disks: Disks, new_site: Site) -> None:
    def begin() -> None:
        new_site.set_up()
        new_site.back_up()

    for crash in disks.cut_power(begin, quick=25):
        new_site.read_backups()
        if crash.is_done:
            new_site.open()
        else:
            begin()
        new_site.assert_backed_up()


def test_a_power_cut_in_an_upload_costs_no_backup_and_spoils_no_later_one(disks: Disks, site: Site) -> None:
    (older,) = site.read_backups()
    for crash in disks.cut_power(site.back_up, quick=60):
        found = site.read_backups()
        assert older in found
        assert (site.files.db / "last-backup").read_text().strip() in found
        if not crash.is_done:
            site.back_up()
        site.assert_backed_up()


def test_an_upload_after_an_outage_syncs_the_files_that_it_reuses(disks: Disks, site: Site) -> None:
    def fail_and_repeat(requests: int) -> None:
        with site.fail_after(requests), contextlib.suppress(StorageError):
            site.back_up()
        site.back_up()

    for requests in site.list_outages(site.back_up, quick=8):
        for _crash in disks.cut_power(lambda: fail_and_repeat(requests), only_end=True):  # noqa: B023 -- used here
            site.assert_backed_up()


def test_an_outage_fails_an_upload_unless_its_backup_is_stored(site: Site) -> None:
    (older,) = site.read_backups()
    for requests in site.list_outages(site.back_up, quick=30):
        with site.fail_after(requests):
            try:
                name = site.back_up()["uploaded"]
            except StorageError as error:
                name, codes = older, error.codes
                assert codes == (settings.STORAGE,)
        assert {older, name} <= site.read_backups().keys()
        site.back_up()
        site.assert_backed_up()


@pytest.mark.parametrize("fault", list(Fault))
def test_a_failing_repository_is_named_and_not_blamed_on_the_node(disks: Disks, site: Site, fault: Fault) -> None:
    (older,) = site.read_backups()
    for failure in disks.inject(fault, site.back_up, on=site.disk, quick=12):
        if failure.error:
            assert isinstance(failure.error, EventStoreError)
            assert failure.error.where.startswith(str(site.disk))
            assert failure.error.codes == (settings.STORAGE,)
        else:
            site.assert_backed_up()
        assert older in site.read_backups()
        assert not (site.files.db / "last-verification").exists()
        site.back_up()
        site.assert_backed_up()


@pytest.mark.parametrize("fault", WRITE_FAULTS)
def test_a_data_disk_that_cannot_write_does_not_stop_the_uploads(disks: Disks, site: Site, fault: Fault) -> None:
    def upload_both() -> dict[str, t.Any]:
        assert site.upload_log() == ("", "the committed log is in the repository")
        return site.back_up()

    for failure in disks.inject(fault, upload_both, on=site.files.db, quick=3):
        assert not failure.error
        assert failure.result["warnings"][0].startswith(str(site.files.db))
        assert len(site.list_continued()) == 2


def test_the_continuous_backup_resumes_after_a_power_cut(disks: Disks, site: Site) -> None:
    site.write(3)
    names = list(site.read_backups())
    for crash in disks.cut_power(site.upload_log):
        continued = site.list_continued()
        if crash.is_done:
            assert continued == names
            assert continuous_note.read_time(site.files.db)
        assert site.upload_log() == ("", "the committed log is in the repository")
        assert site.list_continued() == names


@pytest.mark.parametrize("fault", WRITE_FAULTS)
def test_a_segment_that_the_disk_refuses_leaves_its_events_at_risk(disks: Disks, site: Site, fault: Fault) -> None:
    site.upload_log()
    continuous_note.renew(site.files.db, YEAR_2023)
    site.write(3)
    for failure in disks.inject(fault, site.upload_log, on=site.disk):
        assert failure.result.code == settings.STORAGE
        assert str(site.disk) in failure.result.text
        site.assert_at_risk()
        failed_at = continuous_note.read_time(site.files.db)
        site.upload_log()
        assert site.list_continued()
        assert continuous_note.read_time(site.files.db) != failed_at


def test_the_continuous_backup_catches_up_after_an_outage(disks: Disks, site: Site) -> None:
    def fail_and_repeat(requests: int) -> None:
        continuous_note.renew(site.files.db, YEAR_2023)
        with site.fail_after(requests):
            outcome = site.upload_log()
        assert outcome
        assert outcome.code == settings.STORAGE
        site.assert_at_risk()
        site.upload_log()

    site.write(3)
    for requests in site.list_outages(site.upload_log, quick=10):
        for _crash in disks.cut_power(lambda: fail_and_repeat(requests), only_end=True):  # noqa: B023 -- used here
            assert site.list_continued()


def _assert_expiry_finishes(site: Site, kept: list[str]) -> None:
    """Require that the backups of the last day reach the present, before and after the next expiry."""
    assert site.list_continued()[-len(kept) :] == kept
    assert not site.expire().warnings
    assert site.list_continued() == list(site.read_backups()) == kept
    needed = {line[:64] for name in kept for line in (site.root / "backups" / name).read_text().splitlines()}
    assert {path.name[:64] for path in site.root.glob("objects/*")} <= needed


def test_a_power_cut_in_an_expiry_leaves_only_whole_backups(disks: Disks, old_site: Site) -> None:
    kept, outcomes = list(old_site.read_backups())[-2:], []
    for _crash in disks.cut_power(lambda: outcomes.append(old_site.expire()), quick=30):
        assert (len(outcomes[0].backups), outcomes[0].segments > 0, outcomes[0].copies > 0) == (2, True, True)
        _assert_expiry_finishes(old_site, kept)


def test_a_backup_that_follows_a_cut_expiry_survives_the_next(disks: Disks, old_site: Site) -> None:
    for _crash in disks.cut_power(old_site.expire, quick=8):
        old_site.back_up()
        old_site.expire()
        old_site.assert_backed_up()


@pytest.mark.parametrize("fault", list(Fault))
def test_a_failing_disk_makes_an_expiry_warn_and_lose_nothing(disks: Disks, old_site: Site, fault: Fault) -> None:
    kept, repository = list(old_site.read_backups())[-2:], old_site.open()
    for failure in disks.inject(fault, lambda: expiry.expire(repository, 1), on=old_site.disk, quick=6):
        assert failure.result.warnings[0].startswith(f"{old_site.root}: old backups have not expired")
        _assert_expiry_finishes(old_site, kept)


def test_an_outage_makes_an_expiry_warn_and_lose_nothing(old_site: Site) -> None:
    kept, repository = list(old_site.read_backups())[-2:], old_site.open()
    for requests in old_site.list_outages(lambda: expiry.expire(repository, 1), quick=12):
        with old_site.fail_after(requests):
            assert "old backups have not expired" in expiry.expire(repository, 1).warnings[0]
        _assert_expiry_finishes(old_site, kept)
