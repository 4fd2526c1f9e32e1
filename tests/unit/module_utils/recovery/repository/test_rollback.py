# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback by the owner of a node must not put files or events of the abandoned log into the current one."""

from __future__ import annotations

import os
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import ORIGINAL_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import rollback, upload
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.held_chunks import HeldChunks
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segment_cutter import Branch
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.survey import Survey

if t.TYPE_CHECKING:
    from tests.doubles.shared_repository import Bucket


def test_a_chunk_that_is_overwritten_before_it_is_sent_is_not_stored_under_its_old_checksum(bucket: Bucket) -> None:
    (site := bucket.deploy("es1")).write(*"abcde")
    chunk = site.db / "chunk-000000.000000"
    with upload.begin_upload(bucket.open(), site.node) as running:
        running.add(chunk, is_final=True)
        chunk.write_bytes(chunk.read_bytes().replace(b"...", b"old"))
        os.utime(chunk, (1, 1))  # as cp -a does
        with pytest.raises(StorageError, match="overwritten"):
            running.flush()
    assert not list(bucket.root.glob("objects/*"))


@pytest.mark.parametrize("number", [0, 1], ids=["the logs part in it", "the logs have parted before it"])
def test_an_open_chunk_of_the_abandoned_log_is_not_used(bucket: Bucket, number: int) -> None:
    (abandoned := bucket.deploy("es1")).write("a")
    current, held = abandoned.copy("es1"), HeldChunks(abandoned.db)
    for site in (abandoned, current):
        site.write(*"bcdefghijk")
    held.hold(0, Log(abandoned.db).epochs[-1].id)
    found = [held.find(Branch(Log(site.db)), number * 4096) for site in (abandoned, current)]
    held.release()
    assert [each is not None for each in found] == [True, False]


@pytest.mark.parametrize("ran_side_by_side", [False, True])
def test_a_restart_does_not_decide_between_two_nodes_that_have_both_uploaded(
    bucket: Bucket, ran_side_by_side: bool
) -> None:
    (original := bucket.deploy("es1")).write("a")
    original.back_up()
    copy = original.copy("test", "original")
    if ran_side_by_side:
        copy.store("test")
    original.store("b")
    copy.elect()
    history = rollback.find_history(Branch(Log(copy.db)), Survey(bucket.open()), ORIGINAL_HISTORY)
    assert (history == ORIGINAL_HISTORY) == ran_side_by_side


def test_a_rollback_outranks_a_history_that_was_named_by_a_clock_that_is_ahead(bucket: Bucket) -> None:
    abandoned = bucket.deploy("es1").copy("es1", "backup@20261219T000000Z")
    abandoned.write("a")
    abandoned.back_up()
    current = abandoned.copy("es1", abandoned.history, starts=False)
    abandoned.store("dropped")
    current.elect()
    survey = Survey(bucket.open())
    history = rollback.find_history(Branch(Log(current.db)), survey, ORIGINAL_HISTORY)
    assert history.began > survey.backups[-1].history_began > bucket.now
