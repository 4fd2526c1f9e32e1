# SPDX-License-Identifier: GPL-3.0-or-later
"""What an inventory defines in the database, over real sockets: only what differs is sent, to the leader alone."""

from __future__ import annotations

import os
import time
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import (
    definitions,
    nodes,
    projection_definitions,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.projection_definitions import Query
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.streams import DefaultAcl, Subscription
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, GossipError
from tests.doubles.admin import Nodes

# Another file uses the fixture too, so each of pytest's workers has its own addresses.
WORKER = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
FIRST, LEADER, THIRD = (f"127.0.126.{3 * WORKER + number}" for number in (1, 2, 3))
STATES = {FIRST: "Slave", LEADER: "Master", THIRD: "Slave"}
COUNT = "fromStream('orders').when({$init: () => ({n: 0})})"
OF_ALL = COUNT.replace("fromStream('orders')", "fromAll()")


@pytest.fixture
def there(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Nodes]:
    for module in (definitions, projection_definitions):
        monkeypatch.setattr(module, "AGREE_S", 0.3)
    monkeypatch.setattr("lab.node.modern.projections.STARTING_S", 0.0)
    monkeypatch.setattr(definitions, "STORED_S", 0.0)
    with Nodes(dict(STATES), version="5.0.11.0") as found:
        yield found


def bring(there: Nodes, *wanted: definitions.Definition, check: bool = False) -> list[str]:
    """What has changed; the requests for it are all in ``there.changes()``."""
    there.asked.clear()
    living = nodes.find_living_nodes(there.endpoints, None)
    done = definitions.apply_definitions(living[0], Admin.of(living, None, "admin", "changeit"), wanted, check=check)
    assert {each.ip for each in there.asked if each.user} <= {LEADER}
    assert done["changed"] == bool(done["changes"])
    return t.cast("list[str]", done["changes"])


def test_one_list_makes_all_and_a_second_run_changes_nothing(there: Nodes) -> None:
    wanted = [
        DefaultAcl({"user_streams": {"write": ["writers"]}}),
        Query({"name": "totals", "query": COUNT, "projection_execution_timeout": 1000, "state": "present"}),
        Subscription({"stream": "orders", "group": "billing", "max_retry_count": 3}),
    ]
    told = [
        "default ACL of streams: user_streams.write, user_streams.write_metadata",
        "projection totals: created",
        "persistent subscription orders::billing: created",
    ]
    assert bring(there, *wanted, check=True) == told
    assert there.changes() == []
    assert bring(there, *wanted) == told
    assert bring(there, *wanted) == []
    assert there.changes() == []
    assert there.definitions.answer("GET", "/projection/totals/config", None)[1]["projectionExecutionTimeout"] == 1000


def test_a_changed_query_goes_on_from_its_checkpoint(there: Nodes) -> None:
    assert bring(there, Query({"name": "totals", "query": COUNT})) == ["projection totals: created"]
    longer = COUNT.replace("n: 0", "n: 0,\r\n m: 1") + "\n\n"
    assert bring(there, Query({"name": "totals", "query": longer})) == ["projection totals: query"]
    assert there.changes() == ["PUT /projection/totals/query?emit=no"]
    assert bring(there, Query({"name": "totals", "query": longer.replace("\r", "")})) == []
    assert bring(there, Query({"name": "totals", "emit": True})) == ["projection totals: emit"]


def test_one_that_would_start_again_is_refused_until_it_is_named(there: Nodes) -> None:
    one, other = (
        {"name": "totals", "query": COUNT, "emit": True},
        {"name": "totals", "query": f"// fromStream\n{OF_ALL}"},
    )
    new = Query({"name": "new", "query": COUNT})
    bring(there, Query(one))
    with pytest.raises(EventStoreError, match=r"projection totals: .* start again .*`-e reset_projections=totals"):
        bring(there, new, Query(other))
    assert there.changes() == []
    told = "projection totals: stopped, starts again from the first event, query, started"
    assert bring(there, new, Query(other, may_reset=True)) == ["projection new: created", told]
    assert len(there.changes()) == 5
    assert bring(there, new, Query(other)) == []


@pytest.mark.parametrize("cure", ["former query", "reset"])
def test_a_projection_that_emits_other_events_in_recovery_is_cured(there: Nodes, cure: str) -> None:
    query = "fromStream('orders').when({$any: () => emit('output', 'Counted', {})})"
    former = {"name": "totals", "query": query, "emit": True}
    changed = {**former, "query": query.replace("Counted", "Summed")}
    bring(there, Query(former))
    there.definitions.answer("POST", "/projection/totals/command/abort", {})
    with pytest.raises(GossipError, match=r"emitted in recovery.*put the former one back"):
        bring(there, Query(changed))

    wanted = Query(changed, may_reset=True) if cure == "reset" else Query(former)
    bring(there, wanted)
    assert there.changes().count("POST /projection/totals/command/reset") == (cure == "reset")
    assert there.definitions.answer("GET", "/projection/totals", None)[1]["status"] == "Running"
    assert bring(there, wanted) == []


def test_states_of_a_projection(there: Nodes) -> None:
    entry = {"name": "totals", "query": COUNT, "state": "disabled"}
    assert bring(there, Query(entry)) == ["projection totals: created"]
    assert bring(there, Query(entry)) == []
    on = {**entry, "state": "present"}
    assert bring(there, Query(on)) == ["projection totals: started"]
    assert bring(there, Query({**on, "max_write_batch_length": 9})) == ["projection totals: stopped, settings, started"]
    assert bring(there, Query({"name": "totals", "state": "absent"})) == ["projection totals: stopped, removed"]
    assert there.changes()[-1] == "DELETE /projection/totals?deleteCheckpointStream=yes"
    assert bring(there, Query({"name": "totals", "state": "absent"})) == []
    assert bring(there, Query({"name": "$streams", "state": "disabled"})) == ["projection $streams: stopped"]


def test_one_that_emits_keeps_its_checkpoints_when_it_is_removed(there: Nodes) -> None:
    """Otherwise nodes would never end the removal of one that reads several streams."""
    bring(there, Query({"name": "links", "query": COUNT, "emit": True}))
    bring(there, Query({"name": "links", "state": "absent"}))
    assert there.changes()[-1] == "DELETE /projection/links?deleteCheckpointStream=no"


def test_a_projection_starts_only_after_its_settings_are_stored(there: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(definitions, "STORED_S", 0.4)
    sent, send = {}, Admin.send

    def noted(admin: Admin, method: str, target: t.Any, path: str, *given: t.Any, **more: t.Any) -> t.Any:
        sent[path.rpartition("/")[2]] = time.monotonic()
        return send(admin, method, target, path, *given, **more)

    monkeypatch.setattr(Admin, "send", noted)
    bring(there, Query({"name": "totals", "query": COUNT, "max_write_batch_length": 9}))
    assert sent["enable"] - sent["config"] >= 0.4


def test_a_query_that_fails_is_told_and_can_be_corrected(there: Nodes) -> None:
    with pytest.raises(EventStoreError, match="projection totals: it was written, and is faulted: Unexpected end"):
        bring(there, Query({"name": "totals", "query": COUNT[:-1]}))
    assert bring(there, Query({"name": "totals", "query": COUNT})) == ["projection totals: query"]


@pytest.mark.parametrize("sent", range(4))
def test_an_interrupted_run_is_completed_by_the_next(there: Nodes, monkeypatch: pytest.MonkeyPatch, sent: int) -> None:
    entry = {"name": "totals", "query": COUNT, "max_write_batch_length": 9}
    bring(there, Query(entry))
    changed = Query({**entry, "query": OF_ALL, "max_write_batch_length": 8}, may_reset=True)
    send = Admin.send
    left = iter([send] * sent)
    monkeypatch.setattr(Admin, "send", lambda *given, **more: next(left, lost)(*given, **more))
    with pytest.raises(EventStoreError, match=r"no answer\. Earlier changes stay, .* run it again"):
        bring(there, changed)
    monkeypatch.setattr(Admin, "send", send)
    bring(there, changed)
    assert there.changes()[-1] == "POST /projection/totals/command/enable"
    assert bring(there, changed) == []


def lost(*_given: object, **_more: object) -> t.NoReturn:
    raise GossipError("no answer")


def test_a_node_that_runs_only_projections_of_the_system(there: Nodes) -> None:
    there.definitions.named["RunProjections"] = "System"
    with pytest.raises(EventStoreError, match="Set RunProjections to All"):
        bring(there, Query({"name": "totals", "query": COUNT}))


def test_a_changed_subscription_keeps_its_other_settings(there: Nodes) -> None:
    """A request replaces all of them."""
    group = {"stream": "orders", "group": "billing"}
    bring(there, Subscription({**group, "max_retry_count": 3, "named_consumer_strategy": "Pinned"}))
    assert bring(there, Subscription({**group, "buffer_size": 90})) == [
        "persistent subscription orders::billing: settings"
    ]
    config = there.definitions.answer("GET", "/subscriptions/orders/billing/info", None)[1]["config"]
    assert (config["maxRetryCount"], config["bufferSize"], config["namedConsumerStrategy"]) == (3, 90, "Pinned")
    assert bring(there, Subscription({**group, "state": "absent"})) == [
        "persistent subscription orders::billing: removed"
    ]


def test_a_value_that_the_node_does_not_take_is_told(there: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lab.node.modern.subscriptions.json", SimpleNamespace(loads=lambda _body: {}))
    with pytest.raises(EventStoreError, match="still has max_retry_count 10 and not 3"):
        bring(there, Subscription({"stream": "orders", "group": "billing", "max_retry_count": 3}))


@pytest.mark.parametrize(("version", "is_lost"), [("5.0.11.0", True), ("20.6.1.0", False)])
def test_a_change_of_another_setting_loses_no_0(there: Nodes, version: str, is_lost: bool) -> None:
    """Up to 5.x, 0 in a request counts as not given: a group for any number of consumers would get one for 10."""
    there.definitions.answer("PUT", "/subscriptions/orders/billing", {"maxSubscriberCount": 0})
    there.version = version
    wanted = Subscription({"stream": "orders", "group": "billing", "buffer_size": 90})
    if is_lost:
        with pytest.raises(EventStoreError, match="would set max_subscriber_count to its default"):
            bring(there, wanted)
        assert there.changes() == []
    else:
        assert len(bring(there, wanted)) == 1


def test_before_3_6_a_node_does_not_show_how_many_consumers_there_may_be(there: Nodes) -> None:
    there.version = "3.4.0.0"
    group = {"stream": "orders", "group": "billing"}
    there.definitions.answer("PUT", "/subscriptions/orders/billing", {})  # it shows 10
    assert bring(there, Subscription({**group, "max_subscriber_count": 20})) == []
    with pytest.raises(EventStoreError, match="Set max_subscriber_count too"):
        bring(there, Subscription({**group, "buffer_size": 90}))
    assert there.changes() == []
    assert len(bring(there, Subscription({**group, "buffer_size": 90, "max_subscriber_count": 20}))) == 1


@pytest.mark.parametrize(
    ("wanted", "said"),
    [
        ([("orders", "billing", {}), ("orders", "billing", {})], "orders::billing: this is listed twice"),
        ([("orders", "billing", {"read_batch_size": 500})], "buffer_size has to be larger"),
        ([("orders", "new", {}), ("$all", "billing", {})], "over gRPC only"),
    ],
)
def test_bad_entries_are_refused_before_anything_is_written(
    there: Nodes, wanted: list[tuple[str, str, dict[str, t.Any]]], said: str
) -> None:
    with pytest.raises(EventStoreError, match=said):
        bring(there, *(Subscription({"stream": stream, "group": group, **more}) for stream, group, more in wanted))
    assert there.changes() == []


@pytest.mark.parametrize(
    ("feature", "wanted", "said"),
    [
        ("projections", Query({"name": "totals", "query": COUNT}), "runs no projections"),
        ("atomPub", DefaultAcl({"system_streams": {"read": ["audit"]}}), "only with EnableAtomPubOverHttp"),
    ],
)
def test_what_a_node_has_off_is_told(there: Nodes, feature: str, wanted: definitions.Definition, said: str) -> None:
    there.features = {"projections": True, "atomPub": True, feature: False}
    with pytest.raises(EventStoreError, match=said):
        bring(there, wanted)


def test_rights_that_are_not_given_stay(there: Nodes) -> None:
    bring(there, DefaultAcl({"user_streams": {"write": ["writers"], "delete": []}}))
    assert bring(there, DefaultAcl({"system_streams": {"read": ["audit", "$admins"]}})) == [
        "default ACL of streams: system_streams.read"
    ]
    (entry, *_older) = there.definitions.answer("GET", "/streams/$settings?embed=body", None)[1]["entries"]
    assert '"$w": ["writers"], "$d": []' in entry["data"]
    assert '"$r": ["$admins", "audit"], "$w": ["$admins"]' in entry["data"]


def test_a_diff_shows_the_lines_of_a_query() -> None:
    state = {"query": "fromAll()\n.when({})", "emit": False, "state": "present", "checkpoint_after_ms": None}
    assert definitions.format_definition(state) == 'emit: false\nstate: "present"\nquery: |\n  fromAll()\n  .when({})\n'
    assert definitions.format_definition(None) == ""
