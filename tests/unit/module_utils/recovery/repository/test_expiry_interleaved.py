# SPDX-License-Identifier: GPL-3.0-or-later
"""Two hosts upload and expire at once, request by request in a seeded order, with outages, kills and wrong clocks."""

from __future__ import annotations

import contextlib
import json
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import upload
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.expiry import expire
from tests.doubles.memory_storage import DATABASE, add_segment, connect, list_broken_backups, make_manifest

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


@pytest.mark.parametrize("seed", [*range(4), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(4, 30))])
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
