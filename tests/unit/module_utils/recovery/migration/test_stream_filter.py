# SPDX-License-Identifier: GPL-3.0-or-later
"""After a switch, the stream existence filter has every stream, wherever the earlier copies of the log have ended."""

from __future__ import annotations

import contextlib
import random
import shutil
import struct
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record, stream_filter, trial
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import Receiver
from tests.doubles.logs import Writer

SOFTWARE = Software("/nowhere/kurrentd", "26.0.3")
STORED = Path(__file__).parents[3] / "promises/stored/2.12.0/migration-filter/stream-filter.chk"


class Copy:
    """A growing log, and what the servers 21.10 to 26.0 do with their filter at a start."""

    def __init__(self, folder: Path) -> None:
        self.log = Writer(folder / "db", chunk_size=4096)
        self.log.elect()
        self.node = Receiver(str(folder / "node.yaml"), folder / "db", folder / "db/index", "run")
        self.checkpoint = self.node.index / "stream-existence/streamExistenceFilter.chk"
        self.prepares: dict[int, bytes] = {}
        self.commits: dict[int, bytes] = {}
        self.saves, self.builds = True, 0
        record.write(self.node.config, record.Record(record.SWITCHING))
        self.append(b"first")

    def append(self, stream: bytes, size: int = 2) -> None:
        position = self.log.write(stream, data=bytes(size))
        self.prepares[position] = self.commits[position] = stream

    def begin(self, stream: bytes) -> int:
        position = self.log.write(stream, flags=0x03)
        self.prepares[position] = stream
        return position

    def end(self, transaction: int) -> int:
        stream = self.prepares[transaction]
        self.prepares[self.log.write(stream, flags=0x04, part_of=(transaction, 1))] = stream
        return transaction

    def commit(self, transaction: int) -> None:
        self.commits[self.log.commit(transaction, 0)] = self.prepares[transaction]

    @property
    def saved(self) -> int:
        return int(struct.unpack("<q", self.checkpoint.read_bytes())[0]) if self.checkpoint.exists() else -1

    def start(self) -> set[bytes]:
        """Return the streams in the filter."""
        names, start = self.checkpoint.with_suffix(".dat"), self.saved
        if start < 0:
            known, start = set(self.commits.values()), max(self.commits)
            self.builds += 1
        else:
            known = set(names.read_bytes().split()) if names.exists() else set()
        known |= {stream for position, stream in self.prepares.items() if position >= start}
        if self.saves:
            names.parent.mkdir(parents=True, exist_ok=True)
            names.write_bytes(b" ".join(known))
            self.checkpoint.write_bytes(struct.pack("<q", max(start, *self.prepares)))
        return known

    @contextlib.contextmanager
    def run(self, *_arguments: object) -> t.Iterator[str]:
        self.start()
        yield ""

    def receive(self) -> None:
        for name, position in (("chaser", self.log.position), ("truncate", -1)):
            (self.log.close() / f"{name}.chk").write_bytes(struct.pack("<q", position))

    def prepare(self) -> bool:
        self.receive()
        return trial.build_index(self.node, SOFTWARE)

    def switch(self) -> set[bytes]:
        """Return the streams that the new node takes for absent."""
        self.receive()
        self.node.seal(self.log.position, 1.0)
        return set(self.commits.values()) - self.start()


@pytest.fixture
def copy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Copy:
    made = Copy(tmp_path)
    monkeypatch.setattr(trial, "_run", made.run)
    monkeypatch.setattr(Receiver, "require_copy", lambda node: record.read(node.config))
    return made


@pytest.mark.parametrize("preparations", [0, 1, 2])
def test_a_commit_after_the_first_copy_is_found_without_a_new_filter(copy: Copy, preparations: int) -> None:
    transaction = copy.end(copy.begin(b"invoice"))
    for _write in range(30):
        copy.append(b"other", 1000)
    copy.prepare()
    copy.commit(transaction)
    for _run in range(preparations):
        copy.append(b"later")
        copy.prepare()
    assert (copy.switch(), copy.builds) == (set(), 1)


def test_a_transaction_that_ends_after_the_checkpoint_does_not_lower_it(copy: Copy) -> None:
    transaction = copy.begin(b"invoice")
    copy.append(b"other")
    copy.prepare()
    saved, copy.saves = copy.saved, False
    copy.commit(copy.end(transaction))
    assert (copy.switch(), copy.saved) == (set(), saved)


@pytest.mark.parametrize("seed", range(20))
def test_any_history_of_transactions_and_preparations(copy: Copy, seed: int) -> None:
    dice, begun, ended = random.Random(seed), list[int](), list[int]()
    for number in range(80):
        choice = dice.randrange(9)
        if choice < 2:
            begun.append(copy.begin(b"transaction-%d" % number))
        elif choice < 4 and begun:
            ended.append(copy.end(begun.pop(dice.randrange(len(begun)))))
        elif choice < 5 and ended:
            copy.commit(ended.pop(dice.randrange(len(ended))))
        elif choice < 8:
            copy.append(b"stream-%d" % number)
        elif dice.random() < 0.2:
            copy.start()  # as release 2.11.0 does, and a run that is killed
        else:
            copy.saves = dice.random() < 0.7
            copy.prepare()
    for transaction in ended:
        copy.commit(transaction)
    assert copy.switch() == set()


@pytest.mark.parametrize("is_prepared_again", [False, True])
def test_the_filter_of_an_earlier_release_is_not_trusted(copy: Copy, is_prepared_again: bool) -> None:
    transaction = copy.end(copy.begin(b"invoice"))
    copy.append(b"other")
    copy.prepare()
    copy.commit(transaction)
    copy.append(b"later")
    assert b"invoice" not in copy.start()
    record.write(copy.node.config, record.Record(record.SWITCHING, indexed=copy.log.position))
    if is_prepared_again:
        assert copy.prepare()
        assert (copy.builds, copy.prepare()) == (2, False)
    assert (copy.switch(), copy.builds) == (set(), 2)


@pytest.mark.parametrize("fault", ["corrupt note", "beyond the log"])
def test_a_checkpoint_that_cannot_be_checked_is_not_trusted(copy: Copy, fault: str) -> None:
    copy.prepare()
    if fault == "corrupt note":
        (copy.node.db / stream_filter.VOUCHED).write_bytes(b"")
    else:
        copy.checkpoint.write_bytes(struct.pack("<q", copy.log.position + 1))
        stream_filter.vouch(copy.node.db, copy.node.index)
    assert stream_filter.make_safe(copy.node.db, copy.node.index)
    assert not copy.checkpoint.parent.exists()


def test_an_interrupted_removal_leaves_no_checkpoint(copy: Copy, monkeypatch: pytest.MonkeyPatch) -> None:
    copy.prepare()
    with monkeypatch.context() as patch:
        patch.setattr(gate, "remove_scratch", lambda folder: (folder / "streamExistenceFilter.dat").unlink())
        stream_filter.remove(copy.node.index)
    assert copy.switch() == set()


def test_the_stored_note_vouches_for_its_checkpoint(copy: Copy) -> None:
    copy.prepare()
    copy.checkpoint.write_bytes(bytes(8))
    shutil.copy(STORED, copy.node.db / ".migration-incoming")
    assert not stream_filter.make_safe(copy.node.db, copy.node.index)
    assert copy.saved == 0
