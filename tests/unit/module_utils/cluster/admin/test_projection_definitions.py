# SPDX-License-Identifier: GPL-3.0-or-later
"""What is checked in the entry of a projection: its JavaScript, its settings and its engine."""

from __future__ import annotations

import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import (
    definitions,
    projection_definitions,
    projections,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from tests.doubles.waited_time import WaitedTime
from tests.unit.module_utils.cluster.admin.test_consumers import CAPTURES, load

OF_ALL, OF_STREAM = "fromAll().when({}) /* end */", "fromStream('a').when({}) /* end */"
FIRST, SECOND = "projection-idle.26", "projection-engine-v2-busy.26"


def plan(capture: str, stored: str = OF_ALL, version: str = "26.1.0", **entry: t.Any) -> tuple[list[str], str]:
    """Return the paths of the changes to a recorded projection, or without a capture to a new one, and the warnings."""

    def ask(path: str) -> t.Any:
        config = {"checkpointHandledThreshold": 1, "checkpointUnhandledBytesThreshold": 1}
        if not capture:
            return None
        if path.endswith("/statistics"):
            return {"projections": [load(capture)["first"]]}
        return config if path.endswith("/config") else {"query": stored}

    leader: t.Any = SimpleNamespace(ask=ask, has=lambda _feature: True, version=version, projections_mode="all")
    wanted = projection_definitions.Query({"name": "p", **entry})
    steps = definitions.prepare(leader, [wanted])
    return [change.path for step in steps for change in step.changes], " ".join(wanted.warnings)


@pytest.mark.parametrize(
    "before",
    [
        "var glob = 'orders/*';",
        'var path = "a//b";',
        "var text = `a\n/* b`;",
        r"var quote = 'it\'s /*';",
        r"var slashes = /[/*]|\/\//;",
        "var quotes = /'/; var glob = '/*';",
        "var half = total / 2; var glob = '/*';",
        "var name = 'fromAll()';",
        "// don't use fromAll()\n",
        "var options = {a:// fromAll()\n1};",
    ],
)
def test_only_code_says_what_a_query_reads(before: str) -> None:
    for stored, other in ((OF_ALL, OF_STREAM), (OF_STREAM, OF_ALL)):
        assert plan(FIRST, stored, query=before + stored)[0] == ["/projection/p/query?emit=no"]
        with pytest.raises(ConfigError, match="cannot continue"):
            plan(FIRST, before + stored, query=before + other)


def test_batches_of_no_events_are_refused() -> None:
    with pytest.raises(ConfigError, match=r"max_write_batch_length is 0.*1 or more"):
        plan(FIRST, max_write_batch_length=0)
    assert "/projection/p/config" in plan(FIRST, max_write_batch_length=1)[0]


def test_a_threshold_at_which_reading_never_resumes_is_warned_of() -> None:
    assert "never resumes" in plan(FIRST, pending_events_threshold=1)[1]
    assert plan(FIRST, pending_events_threshold=2)[1] == ""


@pytest.mark.parametrize("name", sorted(path.stem for path in CAPTURES.glob("projection-*")))
def test_the_second_engine_is_recognized(name: str) -> None:
    (found,) = projections.read({"projections": [load(name)["first"]]}) or []
    assert (found.engine == 2) == (name == SECOND)


def test_an_entry_that_would_bring_a_projection_to_the_first_engine_is_warned_of() -> None:
    for state in ("present", "absent"):
        assert "Set engine_version: 2" in plan(SECOND, state=state)[1]
    assert plan(SECOND, engine_version=2) == plan(FIRST, engine_version=1) == plan(FIRST) == ([], "")


def test_the_engine_is_chosen_only_at_the_creation() -> None:
    assert plan("", query=OF_ALL, engine_version=2)[0][0].endswith("&engineversion=2")
    assert "engine" not in plan("", query=OF_ALL)[0][0]
    with pytest.raises(ConfigError, match="has no second engine"):
        plan("", version="26.0.3", query=OF_ALL, engine_version=2)
    with pytest.raises(ConfigError, match="runs on engine 1"):
        plan(FIRST, engine_version=2)


EMITTING = "fromStream('a').when({$any: () => emit('totals', 'Counted', {})})"
CONFIG = {"checkpointHandledThreshold": 10, "checkpointUnhandledBytesThreshold": 20}
NO_WAY_ON = "Faulted: position tag is not supported"
SETTING, EDITED = {"checkpoint_after_ms": 5}, {"query": f"{OF_STREAM};"}
ABSENT, DISABLED = {"state": "absent"}, {"state": "disabled"}
CREATE = "/projections/continuous?name=p&type=JS&enabled="


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> WaitedTime:
    return WaitedTime(monkeypatch)


def make_leader(state: str, name: str = "p", **query: object) -> t.Any:
    """Return a leader whose projection is in the state ``STATUS: REASON``, or which has none."""
    status, _colon, reason = state.partition(": ")
    own = {
        "query?config=yes": {"query": OF_STREAM, **query},
        "config": CONFIG,
        "statistics": {"projections": [{"name": name, "status": status, "stateReason": reason}]},
    }
    answers = {"/projection/$streams/config": CONFIG, "/streams/totals/metadata": {"$maxAge": 60}}
    answers = {**answers, **{f"/projection/{name}/{key}": t.cast("t.Any", own[key]) for key in own if state}}
    return SimpleNamespace(
        answers=answers,
        ask=answers.get,
        has=lambda _feature: True,
        send=None,
        version="24.10.14",
        projections_mode="all",
    )


def define(*, may_reset: bool = False, **entry: object) -> projection_definitions.Query:
    return projection_definitions.Query({"name": "p", **entry}, may_reset=may_reset)


def list_requests(leader: t.Any, wanted: projection_definitions.Query) -> str:
    paths = [change.path for step in definitions.prepare(leader, [wanted]) for change in step.changes]
    return " ".join(path.removeprefix("/projection/p").removeprefix("/command") for path in paths)


@pytest.mark.parametrize(
    ("state", "stored", "entry", "requests"),
    [
        ("Running", {}, {"query": f"\ufeff{OF_STREAM}\r\n"}, ""),
        ("Running", {"emitEnabled": True}, EDITED, "/query?emit=yes"),
        ("Running", {"query": None}, {"query": OF_ALL}, "/query?emit=no"),
        ("Running", {}, {"query": OF_ALL}, "/disable /reset /query?emit=no /enable"),
        ("Running", {}, SETTING, "/disable /config /enable"),
        ("Running", {}, DISABLED, "/disable"),
        ("Running", {}, {**ABSENT, "query": ""}, "/disable ?deleteCheckpointStream=yes"),
        ("Stopped", {"emitEnabled": True}, ABSENT, "?deleteCheckpointStream=no"),
        ("Stopped", {}, DISABLED, ""),
        ("Stopped", {}, EDITED, "/query?emit=no /enable"),
        ("Stopped (Enabled)", {}, SETTING, "/disable /config /enable"),
        ("Stopped (Enabled)", {}, DISABLED, "/disable"),
        ("Faulted: error", {}, {}, "/enable"),
        ("Faulted: error", {}, EDITED, "/query?emit=no"),
        (NO_WAY_ON, {}, {}, "/disable /reset /enable"),
        ("Loaded: error", {}, {**EDITED, **DISABLED}, "/query?emit=no"),
        ("", {}, {**ABSENT, "engine_version": 2}, ""),
        ("", {}, {**EDITED, "engine_version": 1}, f"{CREATE}yes&emit=no&engineversion=1"),
        ("", {}, {**EDITED, **SETTING}, f"{CREATE}no&emit=no"),
        ("", {}, {**EDITED, **DISABLED}, f"{CREATE}no&emit=no"),
    ],
)
def test_a_projection_is_stopped_or_reset_only_if_that_is_needed(state: str, stored, entry, requests: str) -> None:
    wanted = define(may_reset=True, **entry)
    assert (list_requests(make_leader(state, **stored), wanted), wanted.warnings) == (requests, [])


@pytest.mark.parametrize(
    ("state", "entry", "words"),
    [
        ("Running", {"name": "$streams", **ABSENT}, "cannot be removed"),
        ("Running", {"query": "// later"}, "no JavaScript"),
        ("Running", {"checkpoint_handled_threshold": 21}, "cannot start it"),
        ("Running", {"query": OF_ALL, "emit": True}, "other output streams"),
        (NO_WAY_ON, {}, "another name(?! and).*reset_projections=p"),
        ("Stopped (Enabled)", {}, "do not start it"),
        ("", {}, "needs a query"),
    ],
)
def test_an_entry_that_would_break_or_reset_a_projection_is_refused(state: str, entry, words: str) -> None:
    with pytest.raises(ConfigError, match=words):
        list_requests(make_leader(state), define(**entry))


def test_a_fault_after_the_check_is_no_permission_to_reset_and_a_removal_needs_none() -> None:
    leader, wanted = make_leader(NO_WAY_ON), define()
    assert [change.text for change in wanted.changes(wanted.look(leader))] == ["started"]
    assert list_requests(leader, define(**ABSENT)) == "/disable ?deleteCheckpointStream=yes"


def test_new_settings_keep_the_others() -> None:
    (step,) = definitions.prepare(make_leader("Stopped", emitEnabled=True), [define(**SETTING)])
    assert step.changes[0].body == {**CONFIG, "checkpointAfterMs": 5, "emitEnabled": True}


def test_thresholds_that_the_node_leaves_out_count_as_0() -> None:
    leader = make_leader("Running")
    leader.answers["/projection/p/config"] = {}
    for entry in (SETTING, {"checkpoint_handled_threshold": 1}):
        with pytest.raises(ConfigError, match="cannot start it"):
            list_requests(leader, define(**entry))


def test_nodes_without_settings_still_take_a_query() -> None:
    leader = make_leader("Loaded")
    del leader.answers["/projection/$streams/config"]
    assert list_requests(leader, define(**EDITED, **SETTING))
    del leader.answers["/projection/p/config"]
    assert list_requests(leader, define(**EDITED)) == "/query?emit=no"
    with pytest.raises(ConfigError, match="no per-projection settings"):
        list_requests(leader, define(**SETTING))


def test_nodes_that_run_only_system_projections_start_no_other() -> None:
    leader = make_leader("Running", "$streams")
    leader.projections_mode = "system"
    assert list_requests(leader, define(name="$streams")) == ""
    assert list_requests(leader, define(**EDITED, **DISABLED))
    with pytest.raises(ConfigError, match="only system projections"):
        list_requests(leader, define(**EDITED))


@pytest.mark.parametrize("path", ["query?config=yes", "config", "statistics"])
def test_a_projection_can_vanish_between_two_requests(path: str) -> None:
    leader = make_leader("Running")
    del leader.answers[f"/projection/p/{path}"]
    assert define(**SETTING).look(leader) is None


def test_a_projection_that_is_starting_is_left_to_start(clock: WaitedTime) -> None:
    leader = make_leader("Starting")
    clock.events[2] = lambda: leader.answers.update(make_leader("Running").answers)
    assert (list_requests(leader, define()), clock.now) == ("", 2)


@pytest.mark.parametrize(
    ("stored", "has_atom", "warnings"),
    [
        ({"query": EMITTING, "emitEnabled": True}, True, ["60}). A successful run", "has not written"]),
        ({"query": "fromStream('a').outputTo('totals')"}, True, ["60}). A successful run", "has not written"]),
        ({"query": EMITTING, "emitEnabled": True}, False, ["that stream. Set them again"]),
        ({"query": EMITTING}, True, []),
    ],
)
def test_the_metadata_that_a_reset_removes_are_restored_or_warned_of(
    stored, has_atom: bool, warnings: list[str]
) -> None:
    leader, wanted, sent = make_leader("Running", **stored), define(may_reset=True, query=OF_ALL), list[t.Any]()
    leader.has, leader.send = {"projections": True, "atomPub": has_atom}.get, sent.append
    list_requests(leader, wanted)
    wanted.finish(leader)
    assert len(wanted.warnings) == len(warnings)
    assert all(words in warning for words, warning in zip(warnings, wanted.warnings))
    leader.answers["/streams/totals/metadata"] = {"$tb": 7}
    wanted.finish(leader)
    assert [change.body[0]["data"] for change in sent] == [{"$tb": 7, "$maxAge": 60}] * (len(warnings) == 2)


def test_a_failure_says_what_to_correct() -> None:
    faulted, shared = (
        {"state": "Faulted: error"},
        {"state": "Faulted: Multiple projections emitting to the same stream"},
    )
    assert "Correct the query" in define().failure(faulted).hint
    assert "other streams" in define().failure(shared).hint
    assert "still has" in define().failure(None).problem
    assert "still has" in define(**ABSENT).failure(faulted).problem


def test_only_a_disabled_projection_is_called_disabled_and_faulted() -> None:
    wanted = define()
    wanted.finish(make_leader("Faulted: error"))
    assert wanted.warnings == []


def test_the_engine_of_a_projection_that_has_just_vanished_does_not_count() -> None:
    leader = make_leader("Running")
    leader.answers["/projection/p/statistics"] = {"projections": [load(SECOND)["first"]]}
    del leader.answers["/projection/p/config"]
    assert list_requests(leader, define(**EDITED, **SETTING, engine_version=1)).startswith(CREATE)


def test_a_difference_in_any_setting_counts() -> None:
    wanted: t.Any = SimpleNamespace(given={"a": 1, "b": 2, "c": 3})
    assert definitions.Definition.differs(wanted, {**wanted.given, "b": 0}, *wanted.given)
