# SPDX-License-Identifier: GPL-3.0-or-later
"""Entries that nodes would store and not run, or that would not do what they say: refused before the first write."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import (
    all_definitions,
    definitions,
    nodes,
    outputs,
    projections,
    users,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.projection_definitions import Query
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.streams import DefaultAcl, Subscription
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from tests.doubles.admin import Nodes, User
from tests.integration.admin.test_definitions import COUNT, bring, there  # noqa: F401 (a fixture)

# ruff: noqa: F811
LINKS = "fromStream('orders').when({$any: (s, e) => linkTo('output', e)})"
LINKS_OF_ALL = LINKS.replace("fromStream('orders')", "fromAll()")
METADATA = {"$maxAge": 86400, "$acl": {"$r": "orders"}}
BYTES = "checkpoint_unhandled_bytes_threshold"
GROUP = {"stream": "orders", "group": "billing"}
OPS = users.Wanted("ops", "new-of-ops")


def bring_all(
    there: Nodes, *wanted: definitions.Definition, of_users: t.Sequence[users.Wanted] = (), check: bool = False
) -> dict[str, t.Any]:
    there.asked.clear()
    login = users.Wanted("admin", "new-of-admin" if of_users else "changeit")
    return all_definitions.apply_users_and_definitions(
        nodes.find_living_nodes(there.endpoints, None), None, login, of_users, wanted, check=check
    )


def warnings(there: Nodes, *wanted: definitions.Definition, **how: t.Any) -> str:
    return "\n".join(bring_all(there, *wanted, **how)["warnings"])


def append(there: Nodes, path: str, data: object) -> None:
    event = {"eventId": "6f1f6a5e-7a3b-4c52-9d0e-0123456789ab", "eventType": "by-hand", "data": data}
    assert there.definitions.answer("POST", path, [event])[0] == 201


def status(there: Nodes) -> list[tuple[str, str]]:
    found = projections.read(there.definitions.answer("GET", "/projections/any", None)[1])
    return [(problem.code, problem.text) for problem in projections.find_projection_problems(found)]


@pytest.mark.parametrize(
    ("entry", "said"),
    [
        ({"query": ""}, "the query has no JavaScript"),
        ({"query": "\ufeff \r\n"}, "the query has no JavaScript"),
        ({"query": "// to do", "file": "totals.js"}, "the file totals.js has no JavaScript"),
        ({BYTES: 1000}, f"threshold would be 4000 and {BYTES} 1000"),
        ({"checkpoint_handled_threshold": 20_000_000}, f"threshold would be 20000000 and {BYTES} 10000000"),
        ({"checkpoint_handled_threshold": 0}, "is 0. Nothing was changed. Set it to 1 or more"),
        ({"projection_execution_timeout": 0}, "Set it to 1 or more"),
        ({"max_allowed_writes_in_flight": -1}, "Set it to 0 or more"),
        ({"name": "new", "query": COUNT, BYTES: 3999}, "nodes cannot start it"),
        ({"name": "$by_category", "state": "absent"}, "cannot be removed. Nothing was changed. To stop it"),
        ({"name": "c%2Fd", "query": COUNT}, "nodes read %2F in c%2Fd as another character"),
        ({"name": " ", "query": COUNT}, "a name is empty"),
    ],
)
def test_a_bad_projection_keeps_all_else_from_being_written(there: Nodes, entry: dict[str, t.Any], said: str) -> None:
    bring(there, Query({"name": "totals", "query": COUNT}))
    there.asked.clear()
    acl = DefaultAcl({"user_streams": {"write": ["ops"]}})
    with pytest.raises(EventStoreError, match=said):
        bring_all(there, acl, Query({"name": "totals", **entry}), of_users=[OPS])
    assert there.changes() == []


@pytest.mark.parametrize(
    ("entry", "said"),
    [({"stream": "nc%41"}, "read %41"), ({"group": "a%2fb"}, "read %2f"), ({"max_retry_count": -1}, "0 or more")],
)
def test_a_bad_subscription_is_refused(entry: dict[str, t.Any], said: str) -> None:
    with pytest.raises(EventStoreError, match=said):
        Subscription({**GROUP, **entry})


@pytest.mark.parametrize(
    ("of_users", "said"),
    [
        ([OPS, users.Wanted("orders")], "a new one needs a password"),
        ([OPS, users.Wanted("c%2Fd", state="absent")], "read %2F"),
        ([users.Wanted("orders", "of-orders")], "ops: the password is still changeit"),
    ],
)
def test_a_bad_user_keeps_all_else_from_being_written(there: Nodes, of_users: list[users.Wanted], said: str) -> None:
    with pytest.raises(EventStoreError, match=said):
        bring_all(there, Subscription(GROUP), of_users=of_users)
    assert there.changes() == []


def test_the_first_check_logs_in_with_changeit(there: Nodes) -> None:
    told = ["user admin: password", "user ops: password", "projection totals: created"]
    wanted = Query({"name": "totals", "query": COUNT})
    assert bring_all(there, wanted, of_users=[OPS], check=True)["changes"] == told
    assert there.changes() == []
    assert bring_all(there, wanted, of_users=[OPS])["changes"] == told
    assert not bring_all(there, wanted, of_users=[OPS])["changed"]


def test_definitions_are_written_with_a_password_that_the_same_run_sets(there: Nodes) -> None:
    done = bring_all(there, Subscription(GROUP), of_users=[users.Wanted("admin", "the-next"), OPS])
    assert done["changes"].count("user admin: password") == 1
    assert there.users["admin"] == User("the-next", ["$admins"])
    assert there.changes()[-1] == "PUT /subscriptions/orders/billing"


def test_only_a_byte_order_mark_and_line_ends_are_taken_from_a_query(there: Nodes) -> None:
    query = COUNT.replace("n: 0", "n: 'a\u2028b\x0c',\r m: 1")
    wanted = Query({"name": "totals", "query": f"\ufeff{query}\r\n"})
    assert bring(there, wanted) == ["projection totals: created"]
    assert there.definitions.answer("GET", "/projection/totals/query", None)[1]["query"] == query.replace("\r", "\n")
    assert bring(there, wanted) == []


def test_a_query_that_was_emptied_is_given_back_without_a_reset(there: Nodes) -> None:
    wanted = Query({"name": "totals", "query": LINKS_OF_ALL})
    bring(there, wanted)
    there.definitions.answer("PUT", "/projection/totals/query", "")
    assert bring(there, wanted) == ["projection totals: query"]


def with_bad_threshold(there: Nodes) -> Query:
    """Gives a running projection a threshold that nodes cannot run; the entry that corrects it."""
    bring(there, Query({"name": "totals", "query": COUNT, "state": "disabled"}))
    config = {"checkpointHandledThreshold": 4000, "checkpointUnhandledBytesThreshold": 1000}
    there.definitions.answer("PUT", "/projection/totals/config", config)
    assert there.definitions.answer("POST", "/projection/totals/command/enable", {})[0] == 408
    return Query({"name": "totals", BYTES: 4000})


def test_a_projection_with_a_bad_threshold_is_reported_and_corrected(there: Nodes) -> None:
    corrected = with_bad_threshold(there)
    assert status(there) == [
        ("projections-stuck", "totals is Stopped (Enabled) after 10 s, neither running nor stopped")
    ]
    assert bring(there, corrected) == ["projection totals: stopped, settings, started"]
    assert status(there) == []


def test_after_an_election_it_is_loaded_and_the_way_out_is_named(there: Nodes) -> None:
    corrected = with_bad_threshold(there)
    there.definitions.elect()
    assert [code for code, _text in status(there)] == ["projections-stuck"]
    for wanted in (corrected, Query({"name": "totals", "state": "absent"})):
        with pytest.raises(EventStoreError, match=r"it is Loaded.* the stream \$projections-totals again"):
            bring(there, wanted)
        assert there.changes() == []


@pytest.mark.parametrize(
    ("shown", "codes"),
    [
        *((shown, []) for shown in ("Running/Paused", "Stopped", "Faulted/Stopped", "Completed/Stopped", "Aborted")),
        *((shown, ["projections-faulted"]) for shown in ("Faulted", "Faulted/Stopped (Enabled)")),
        *((shown, ["projections-unknown"]) for shown in ("Writing", "Starting")),
    ],
)
def test_what_status_makes_of_a_status(shown: str, codes: list[str]) -> None:
    assert [
        problem.code for problem in projections.find_projection_problems([projections.Projection("totals", shown)])
    ] == codes


def test_the_lines_of_a_reason_are_joined_by_spaces() -> None:
    found = projections.read({"projections": [{"name": "a", "status": "Faulted", "stateReason": "It failed.\r\nAt 3"}]})
    assert [(each.name, each.status, each.reason) for each in found] == [("a", "Faulted", "It failed. At 3")]


@pytest.mark.parametrize("lingers", range(5))
@pytest.mark.parametrize("settings", [{}, {"max_write_batch_length": 9}])
def test_a_removal_ends_between_any_two_requests(
    there: Nodes, monkeypatch: pytest.MonkeyPatch, lingers: int, settings: dict[str, int]
) -> None:
    monkeypatch.setattr("lab.node.modern.projections.LINGERS", lingers)
    monkeypatch.setattr(definitions, "AGREE_S", 30.0)
    entry = {"name": "totals", "query": COUNT, **settings}
    bring(there, Query(entry))
    assert len(bring(there, Query({**entry, "state": "absent"}), Subscription(GROUP))) == 2
    assert [request.split()[0] for request in there.changes()] == ["POST", "DELETE", "PUT"]


def test_a_projection_with_a_syntax_error_can_be_disabled(there: Nodes) -> None:
    bring(there, Query({"name": "totals", "query": COUNT}))
    there.definitions.answer("PUT", "/projection/totals/query", COUNT[:-1])
    disabled = Query({"name": "totals", "state": "disabled"})
    assert (bring(there, disabled), bring(there, disabled), status(there)) == (["projection totals: stopped"], [], [])


def test_a_new_name_for_the_same_output_stream_is_explained(there: Nodes) -> None:
    bring(there, Query({"name": "links", "query": LINKS, "emit": True}))
    with pytest.raises(EventStoreError, match=r"is faulted: Multiple projections .* write to other streams, or soft"):
        bring(there, Query({"name": "links2", "query": LINKS, "emit": True}))


def test_a_reset_names_the_metadata_before_and_writes_them_again(there: Nodes) -> None:
    bring(there, Query({"name": "links", "query": LINKS, "emit": True}))
    append(there, "/streams/output/metadata", METADATA)
    entry = {"name": "links", "query": LINKS_OF_ALL}
    with pytest.raises(EventStoreError, match=r"truncates each .* removes the ACL .* other output streams") as refused:
        bring(there, Query(entry))
    assert f"output {json.dumps(METADATA)}" in str(refused.value)
    assert "removes the ACL" in warnings(there, Query(entry, may_reset=True), check=True)
    assert "has not written" not in warnings(there, Query(entry, may_reset=True))
    assert there.definitions.answer("GET", "/streams/output/metadata", None)[1] == {"$tb": 3, **METADATA}


def test_metadata_that_a_reset_will_remove_later_are_shown(there: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(outputs, "FIRST_WRITE_S", 0.1)
    bring(there, Query({"name": "links", "query": LINKS, "emit": True}))
    append(there, "/streams/output/metadata", METADATA)
    said = warnings(there, Query({"name": "links", "query": LINKS_OF_ALL, "state": "disabled"}, may_reset=True))
    assert f"Set them again then: output {json.dumps(METADATA)}" in said


def test_only_fixed_names_of_output_streams_are_found() -> None:
    query = """emit("a", 'T', {}); linkTo( 'b/c', e); linkTo('d-' + e.id, e); emit(`e-${id}`, 'T'); x.outputTo(`f`)"""
    assert outputs.find_output_streams(query) == ["a", "b/c", "f"]


def test_a_node_that_runs_only_system_projections_gets_no_other(there: Nodes) -> None:
    there.definitions.named["RunProjections"] = "System"
    with pytest.raises(EventStoreError, match="Set RunProjections to All"):
        bring(there, Subscription(GROUP), Query({"name": "totals", "query": COUNT}))
    assert there.changes() == []


def test_no_time_between_checkpoints_is_read_back_as_0(there: Nodes) -> None:
    there.version = "20.6.1.0"
    wanted = Subscription({**GROUP, "check_point_after_milliseconds": 0})
    admin = Admin(None, "admin", "changeit")
    admin.version = there.version
    leader = nodes.find_living_nodes(there.endpoints, None)[0]
    assert [definitions.apply_definitions(leader, admin, [wanted], check=False)["changed"] for _run in (1, 2)] == [
        True,
        False,
    ]


@pytest.mark.parametrize("shown", [-(2**31), 2**31 - 1])
def test_5_x_does_not_get_the_number_back_that_it_shows_for_no_timeout(there: Nodes, shown: int) -> None:
    there.definitions.answer("PUT", "/subscriptions/orders/billing", {"messageTimeoutMilliseconds": shown})
    with pytest.raises(EventStoreError, match="would set message_timeout_milliseconds to its default"):
        bring(there, Subscription({**GROUP, "buffer_size": 90}))


def test_the_defaults_of_a_new_subscription_are_named_once(there: Nodes) -> None:
    wanted = Subscription({**GROUP, "message_timeout_milliseconds": 30000})
    said = warnings(there, wanted)
    assert ("all old events" in said, "10 consumers" in said, "10 s" in said) == (True, True, False)
    assert warnings(there, wanted) == ""


@pytest.mark.parametrize(
    ("rights", "said"),
    [
        ({"write": ["nobody"], "write_metadata": []}, "user_streams.write has nobody, and there is no such user"),
        ({"write": ["ops", "$ops"], "delete": [], "write_metadata": []}, ""),
    ],
)
def test_an_acl_that_locks_out_is_named(there: Nodes, rights: dict[str, t.Any], said: str) -> None:
    found = warnings(there, DefaultAcl({"user_streams": rights}))
    assert said in found if said else found == ""


def test_an_acl_may_name_users_and_groups_of_the_same_run(there: Nodes) -> None:
    acl = DefaultAcl({"user_streams": {"write": ["orders", "writers"], "write_metadata": []}})
    assert warnings(there, acl, of_users=[OPS, users.Wanted("orders", "of-orders", groups=["writers"])]) == ""


def test_an_acl_is_refused_where_nodes_have_no_users() -> None:
    with Nodes({"127.0.212.2": "Leader"}, is_modern=True) as insecure:
        with pytest.raises(EventStoreError, match="Insecure have no users, and enforce no ACL"):
            bring(insecure, DefaultAcl({"user_streams": {"write": []}}))
        assert insecure.changes() == []


@pytest.mark.parametrize(("policy", "is_named"), [("streampolicy", True), ("acl", False), ("", False)])
def test_stream_policies_in_place_of_acls_are_named(there: Nodes, policy: str, is_named: bool) -> None:
    there.policy = policy
    leader = definitions.Leader(
        nodes.find_living_nodes(there.endpoints, None)[0], Admin(None, "admin", "changeit"), "24.10.14"
    )
    acl = DefaultAcl({"user_streams": {"write_metadata": []}})
    definitions.prepare(leader, [acl])
    assert any("enforce no ACL" in warning for warning in acl.warnings) == is_named


@pytest.mark.parametrize("data", [[{"$userStreamAcl": {}}], None, "text", {"$userStreamAcl": 1}])
def test_an_unreadable_last_event_of_the_settings_counts_as_the_defaults(there: Nodes, data: object) -> None:
    append(there, "/streams/$settings", data)
    acl = DefaultAcl({"user_streams": {"write": ["ops"]}})
    changed = "default ACL of streams: user_streams.write, user_streams.write_metadata"
    assert (bring(there, acl), bring(there, acl)) == ([changed], [])
