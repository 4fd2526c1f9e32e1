# SPDX-License-Identifier: GPL-3.0-or-later
"""Which restores count as the same one."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import (
    resumption,
    stale_restores,
)


@pytest.mark.parametrize(("until", "is_refused"), [("100", True), ("1000", False), ("10", False), ("", False)])
def test_two_points_of_one_backup_are_two_restores(until: str, is_refused: bool) -> None:
    nodes = {"a": {"history": resumption.name_restore(resumption.name_point("b", "100"), "1")}}
    step = resumption.choose_restore_name(nodes, resumption.name_point("b", until), "2", again=False, is_clone=False)
    assert isinstance(step, Problem) == is_refused


@pytest.mark.parametrize("typed", ["2026-12-18T14:05:00.0000000Z", "2026-12-18T15:05+01:00", "2026-12-18 14:05 UTC"])
def test_two_spellings_of_a_point_are_one_restore(typed: str) -> None:
    first, point = resumption.name_restore("log~2026-12-18T14:05:00Z", "1"), resumption.name_point("", typed)
    refusal = resumption.choose_restore_name(
        {"a": {"history": first}}, point, "2", again=False, is_clone=False, cluster="orders"
    )
    assert getattr(refusal, "hint", "").endswith("restore_again=orders`")
    unfinished = {"a": {"history": first, "restore": first}}
    assert resumption.choose_restore_name(unfinished, point, "2", again=False, is_clone=False) == first


@pytest.mark.parametrize(
    ("history", "latest", "is_refused"),
    [("1-n@3", "4-n", True), ("1-n@3", "2-n", False), ("0-n@1", "4-n", False), ("original", "4-n", False)],
)
def test_latest_does_not_repeat_a_recent_restore_with_a_later_backup(
    history: str, latest: str, is_refused: bool
) -> None:
    assert bool(resumption.check_latest_is_meant({"a": {"history": history}, "b": {}}, latest, "2")) == is_refused


@pytest.mark.parametrize("fork", ["", "@900"])
@pytest.mark.parametrize(("backup", "stored"), [("b", "b"), ("b@5", "b@5"), ("my b/c", "my_b_c")])
def test_a_repetition_is_recognised_whatever_the_backup_is_called(backup: str, stored: str, fork: str) -> None:
    nodes = {"a": {"history": f"{stored}{fork}@1"}}
    assert isinstance(resumption.choose_restore_name(nodes, backup, "2", again=False, is_clone=False), Problem)


def decide(*nodes: dict[str, str], again: bool = False, is_clone: bool = False) -> object:
    seen = dict(zip("abc", nodes))
    name = resumption.choose_restore_name(seen, "b", "2", again=again, is_clone=is_clone)
    return (
        name if isinstance(name, Problem) else {"history": name, "is_put": resumption.has_replaced_all_data(seen, name)}
    )


def test_a_restore_is_continued_and_repeated_only_by_another_word() -> None:
    old, put, done = {"history": "original"}, {"history": "b@1", "restore": "b@1"}, {"history": "b@1"}
    assert decide(old, old) == {"history": "b@2", "is_put": False}
    assert decide(put, old) == decide(old, put) == {"history": "b@1", "is_put": False}
    assert decide(put, {"history": "unknown"}) == {"history": "b@1", "is_put": False}
    assert decide(put, old, is_clone=True) == {"history": "b@2", "is_put": False}
    assert decide(put, done, again=True) == decide(done, put, again=True) == {"history": "b@1", "is_put": True}
    assert isinstance(decide(done, done), Problem)
    assert decide(done, done, again=True) == {"history": "b@2", "is_put": False}


def test_the_undoing_of_one_restore_is_not_taken_for_that_of_another() -> None:
    first, second = (resumption.name_point("", f"before-restore-2026121{day}T120000Z") for day in (7, 8))
    assert (first, second) == ("log~before-restore-20261217T120000Z", "log~before-restore-20261218T120000Z")


DOUBTFUL = {"restore": "1-n@3", "restore_may_have_ended": True}


@pytest.mark.parametrize(
    ("other", "is_refused"), [({}, True), (DOUBTFUL, True), ({"hold": "restore"}, False), ({"restore": "1-n@3"}, False)]
)
def test_a_restore_may_have_ended_unless_one_node_shows_that_it_has_not(other: t.Any, is_refused: bool) -> None:
    nodes: t.Any = {"a": DOUBTFUL, "b": other, "c": DOUBTFUL}
    assert bool(stale_restores.check_repetition(nodes, "1-n")) == is_refused
    assert not stale_restores.check_repetition(nodes, "2-n")


STARTED = {"restore": "1-n@3", "history": "1-n@3"}


@pytest.mark.parametrize(
    ("node", "latest", "is_refused"),
    [
        (STARTED, "4-n", True),
        (STARTED, "2-n", True),  # the operator had named an older backup
        (STARTED, "1-n", False),
        (DOUBTFUL, "4-n", True),
        ({**STARTED, "hold": {"arguments": {"backup_name": "1-n"}}}, "4-n", False),
        ({**STARTED, "hold": {"arguments": {}}}, "4-n", False),  # of an early release
        ({**STARTED, "hold": {"arguments": {"backup_name": "4-n"}}}, "4-n", True),
    ],
)
def test_latest_is_ambiguous_once_the_nodes_of_a_restore_have_started(
    node: t.Any, latest: str, is_refused: bool
) -> None:
    assert bool(stale_restores.check_latest({"a": node}, "1-n", latest)) == is_refused


@pytest.mark.parametrize(("node", "keeps_events"), [(STARTED, True), ({"restore": "1-n@3"}, False)])
def test_both_meanings_of_latest_are_named_with_what_they_discard(node: t.Any, keeps_events: bool) -> None:
    older, latest = t.cast("t.Any", stale_restores.check_latest({"a": node}, "1-n", "4-n")).remedies
    assert ("backup_name=1-n" in str(older), "backup_name=4-n" in str(latest)) == (True, True)
    assert (bool(older.discards), bool(latest.discards)) == (not keeps_events, True)
