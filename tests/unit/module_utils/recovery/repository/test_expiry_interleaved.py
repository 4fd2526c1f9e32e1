# SPDX-License-Identifier: GPL-3.0-or-later
"""Two hosts upload and expire at once: in every order with few turns, and in seeded orders with faults."""

from __future__ import annotations

import contextlib
import itertools
import json
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import upload
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.expiry import expire
from tests.doubles.memory_storage import (
    DATABASE,
    add_backup,
    add_segment,
    connect,
    list_broken_backups,
    locate,
    make_manifest,
)

KEEP_DAYS, RUNS = 3, 14
# Few contents, so that an upload often wants one that an expiry is deleting.
CONTENTS = [f"chunk {number}".encode() for number in range(9)]
OTHER_DATABASE = "0b0b0b0b-0000-4000-8000-000000000000"


class World:
    """The storage and the true time. Only the host whose turn it is runs."""

    def __init__(self, seed, directory):
        self.random, self.directory = random.Random(seed), directory
        self.files, self.day, self.segments, self.deleted = {}, 0, {}, set()
        self.published = {}
        self.turns = {host: threading.Semaphore(0) for host in ("es1", "es2")}
        self.down, self.uploading = set(), {}
        # An upload that freezes for days just before its manifest can only withdraw that afterwards, and fail.
        self.notes, self.too_late = {}, set()

    def pass_turn(self, host):
        self.turns[self.random.choice(sorted(self.turns))].release()
        assert self.turns[host].acquire(timeout=60)

    def request(self, host, kind, path):
        if self.random.random() < 0.15:
            self.pass_turn(host)
        if self.random.random() < 0.004:
            self.down.add(host)  # for the storage, a killed run and one that has lost the network are the same
        if host in self.down:
            raise StorageError("outage")
        self.check()
        if kind == "put" and path.startswith("uploads/"):
            self.notes[host] = path
        elif kind == "put" and path == self.uploading.get(host) and self.notes[host] not in self.files:
            self.too_late.add(path)
        elif kind == "delete" and path == self.uploading.get(host):
            self.published.pop(path, None)  # an upload that was taken for dead withdraws its own manifest, and fails
        elif kind == "delete":
            self.deleted.add(path.partition("/")[0])

    def check(self):
        assert self.too_late.issuperset(list_broken_backups(self.files))
        for path, content in self.files.items():
            if path.startswith("backups/") and path not in self.published:
                self.published[path] = json.loads(content.splitlines()[0])
        for path, head in self.published.items():
            if path not in self.files:
                self.check_replaced(head["database"], head["position"])
        for path, end in self.segments.items():
            if path not in self.files:
                self.check_replaced(DATABASE, end)

    def check_replaced(self, database, position):
        """A listed backup has those events, and is old enough by the true time, which its position shows."""
        heads = [head for path, head in self.published.items() if path in self.files]
        later = [head["position"] for head in heads if head["database"] == database and head["position"] >= position]
        assert later
        assert self.day - min(later) // 1000 >= KEEP_DAYS

    def back_up(self, repository, host, skew):
        self.day += 1
        day = self.day
        self.segments[add_segment(self.files, 1000 * day - 1000, 1000 * day, day)] = 1000 * day
        contents = self.random.sample(CONTENTS, 2)
        database = DATABASE if day < 18 else OTHER_DATABASE
        new = make_manifest(day + skew, contents, node=f"{host}/database", position=1000 * day, database=database)
        self.uploading[host] = f"backups/{new.backup.name}"
        with upload.begin_upload(repository, new.backup.node) as running:
            for content in contents:
                running.add(self.directory / content.decode(), is_final=True)
            running.publish(new)
        assert self.uploading[host] not in self.too_late

    def run_host(self, host):
        assert self.turns[host].acquire(timeout=60)
        repository, skew = connect(self.files, lambda kind, path: self.request(host, kind, path)), 0
        try:
            for _run in range(RUNS):
                self.down.discard(host)
                if self.random.random() < 0.1:
                    skew = 0 if skew else self.random.choice([-3650, 3650])
                with contextlib.suppress(StorageError):  # the outage
                    self.back_up(repository, host, skew)
                del self.uploading[host]
                for _expiry in range(self.random.randrange(4)):
                    expire(repository, KEEP_DAYS)
        finally:
            del self.turns[host]
            for other in self.turns.values():
                other.release()


@pytest.mark.parametrize("seed", range(4))
def test_no_backup_is_broken_and_none_is_deleted_before_its_time(seed, tmp_path):
    for content in CONTENTS:
        (tmp_path / content.decode()).write_bytes(content)
    world = World(seed, tmp_path)
    with ThreadPoolExecutor(2) as pool:
        runs = [pool.submit(world.run_host, host) for host in list(world.turns)]
        world.turns["es1"].release()
        for run in runs:
            run.result()
    world.check()
    assert {"backups", "segments"} <= world.deleted


class Race:
    """An upload wants a copy that an expiry is about to delete. They make their requests in turns.

    ``turns``: the number of requests in each of the first turns. After those, each run goes on to its end.
    Requests count from the first one for a note of an upload, and only if the other run can change their effect.
    """

    def __init__(self, chunk, turns):
        self.chunk, self.turns, self.files = chunk, list(turns), {}
        for day in range(KEEP_DAYS + 2):
            add_backup(self.files, day)
        self.waiting, self.has_begun = {}, False

    def upload(self, repository):
        new = make_manifest(KEEP_DAYS + 2, [self.chunk.read_bytes()], node="es2/database", position=100_000)
        with upload.begin_upload(repository, new.backup.node) as running:
            running.add(self.chunk, is_final=True)
            running.publish(new)

    def expire(self, repository):
        expire(repository, KEEP_DAYS)

    def run(self, first, second):
        """Return the number of turns that were not used up, because a run had ended."""
        self.waiting = {first: threading.Semaphore(1), second: threading.Semaphore(0)}
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(self.take_part, (first, second), (second, first)))
        return len(self.turns)

    def take_part(self, own, other):
        def request(kind, path):
            self.has_begun |= path.startswith("uploads")
            is_contested = kind != "get" and not path.startswith(("damaged", "segments"))
            if not (self.has_begun and is_contested and other in self.waiting):
                return
            if self.turns[:1] == [0]:
                del self.turns[0]
                self.waiting[other].release()
                assert self.waiting[own].acquire(timeout=60)
            if self.turns and other in self.waiting:
                self.turns[0] -= 1

        assert self.waiting[own].acquire(timeout=60)
        try:
            own(self, connect(self.files, request))
        finally:
            del self.waiting[own]
            if other in self.waiting:
                self.waiting[other].release()


def run_each_order(chunk, runs, switches, earlier=()):
    """Yield the turns and the resulting files of each race in which the runs are interrupted at most so many times."""
    for requests in itertools.count(1):
        turns = (*earlier, requests)
        race = Race(chunk, turns)
        if race.run(*runs):
            return
        yield turns, race.files
        if switches > 1:
            yield from run_each_order(chunk, runs, switches - 1, turns)


@pytest.mark.parametrize(("runs", "switches"), [((Race.expire, Race.upload), 3), ((Race.upload, Race.expire), 2)])
def test_no_order_of_the_requests_of_an_upload_and_an_expiry_breaks_a_backup(runs, switches, tmp_path):
    chunk = tmp_path / "chunk"
    chunk.write_bytes(b"only in backup 1")
    is_kept = set()
    for turns, files in run_each_order(chunk, runs, switches):
        assert not list_broken_backups(files), turns
        is_kept.add(locate(chunk.read_bytes()) in files)
    assert is_kept == {True, runs[0] is Race.upload}, "an expiry that comes first must win some of the races"
