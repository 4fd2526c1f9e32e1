# SPDX-License-Identifier: GPL-3.0-or-later
"""Which groups stop an election, judged by responses of 24.10.14 and 26.1.0 from before and after real losses."""

from __future__ import annotations

import json
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import backlogs
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.backlogs import Backlog, Risk
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.groups import Group, Groups, Name
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from tests.doubles.waited_time import WaitedTime
from tests.unit.module_utils.cluster.admin.test_consumers import CAPTURES, load, load_groups, read_group, serve

LOSSES = sorted(path.stem for path in CAPTURES.glob("guard-*"))
CAUSES = {"from-end": "would start at the end again", "in-flight": "no acknowledgements", "late": "has no consumer"}


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> WaitedTime:
    return WaitedTime(monkeypatch)


def judge(*samples: Group | None) -> Risk:
    backlog = Backlog()
    for sample in samples:
        backlog.add(sample)
    return backlog.risk


def flow(group: Group, steps: int, *, checkpoint_every: int) -> list[Group]:
    """Return samples of a consumer that always has messages in flight, and acknowledges 20 from one to the next."""
    samples, size = [], len(group.last_known)
    for step in range(steps):
        saved = step - step % checkpoint_every
        checkpoint = (group.last_known[0] + saved * 20 - group.pending,) * size if saved else group.checkpoint
        last_known = (group.last_known[0] + step * 20,) * size
        delivered = group.delivered + step * 20
        samples.append(group._replace(delivered=delivered, last_known=last_known, checkpoint=checkpoint))
    return samples


@pytest.mark.parametrize("name", LOSSES)
def test_each_recorded_loss_is_refused_unless_the_group_is_named(name: str) -> None:
    capture = load(name)
    assert len(capture["received_after_election"]) < capture["written"]
    group = read_group(capture["before"])
    (cause,) = (text for word, text in CAUSES.items() if word in name)
    with pytest.raises(ServiceError, match=f"{cause}.*allow_skipped_events={group.name.group}.*would-skip"):
        backlogs.await_backlogs(serve(group), [], 0.3)
    (warning,) = backlogs.await_backlogs(serve(group), [group.name.group], 0.3)
    assert "will skip events" in warning


@pytest.mark.parametrize("name", LOSSES)
def test_a_restore_warns_of_each_recorded_loss_and_of_no_drained_group(name: str) -> None:
    before, after = (read_group(load(name)[key]) for key in ("before", "after"))
    (warning,) = backlogs.warn_of_restore(serve(before), 0)
    assert warning.startswith(f"Subscription {before.name} (backlog")
    assert backlogs.warn_of_restore(serve(after), 60) == []


def test_a_restore_can_take_away_the_first_checkpoint() -> None:
    group = read_group(load("guard-from-end-no-checkpoint.26")["before"])._replace(checkpoint=(9,))
    assert judge(group) is Risk.NONE
    assert len(backlogs.warn_of_restore(serve(group), 0)) == 1
    assert backlogs.warn_of_restore(serve(group._replace(starts_at_end=False)), 60) == []


@pytest.mark.parametrize("name", sorted(path.stem for path in CAPTURES.glob("group-*") if "-all-" not in path.stem))
def test_a_group_that_starts_at_a_number_never_delays_an_election(name: str) -> None:
    leader = serve(*load_groups(name))
    assert (backlogs.await_backlogs(leader, [], 60, show=pytest.fail), leader.asked) == ([], 1)


@pytest.mark.parametrize("name", sorted(path.stem for path in CAPTURES.glob("healthy-group-*")))
def test_a_loss_that_no_sample_shows_is_announced(name: str) -> None:
    """The recorded groups had processed everything. They lost an event that was written just before the election."""
    events = load(name)["events"]
    lost = next(number for number, event in enumerate(events) if not event["received"])
    last, shown = events[lost - 1]["commit"], list[str]()
    group = load_groups("group-all-idle.26")[0]._replace(last_known=(last, last), checkpoint=(last + 1, last + 1))
    assert backlogs.await_backlogs(serve(group), [], 60, show=shown.append) == []
    assert f"can miss an event that is written just before an election: {group.name}." in shown[0]


@pytest.mark.parametrize("name", ["guard-in-flight.26", "guard-from-end-no-checkpoint.26"])
def test_a_busy_consumer_is_never_refused(name: str) -> None:
    group = read_group(load(name)["before"])._replace(connections=1, buffered=0, outstanding=5)
    assert judge(*flow(group, 6, checkpoint_every=4)) is Risk.NONE
    assert judge(*flow(group, 30, checkpoint_every=100)) is Risk.UNCERTAIN
    assert judge(group) is Risk.UNCERTAIN
    assert judge(group, group, group._replace(outstanding=0)) is Risk.NONE


def test_a_consumer_that_works_off_a_backlog_in_order_is_not_refused() -> None:
    group = load_groups("group-all-slow.26")[1]._replace(status="Behind", buffered=400)
    assert judge(*flow(group, 12, checkpoint_every=4)) is Risk.UNCERTAIN


def test_repeated_deliveries_are_no_progress() -> None:
    group = read_group(load("guard-in-flight.24")["before"])
    assert judge(group, group._replace(delivered=10)) is Risk.SKIPS


def test_a_group_on_all_without_a_checkpoint_resumes_at_its_start() -> None:
    info = {**load("guard-one-late-event.26")["before"], "lastCheckpointedEventPosition": None}
    assert judge(read_group(info)) is Risk.SKIPS
    assert judge(read_group({**info, "config": {"startFrom": 0, "startPosition": "C:0/P:0"}})) is Risk.UNCERTAIN


def test_a_server_that_shows_no_positions_is_not_taken_to_have_no_checkpoint() -> None:
    info = load("guard-from-end-no-checkpoint.24")["before"]
    info = {key: value for key, value in info.items() if not key.endswith("Position")} | {"config": {"startFrom": -1}}
    assert judge(read_group(info)) is Risk.UNCERTAIN
    assert judge(read_group({**info, "lastProcessedEventNumber": 9})) is Risk.NONE


# Has a consumer, 5 messages in flight, and its checkpoint before them.
BUSY = Group(Name("$all", "billing"), "Live", 1, 0, 0, 5, 100, 0, (10,), (20,), 10, 10, 30.0)
changed = BUSY._replace
IDLE, AHEAD, LEFT = changed(outstanding=0), changed(checkpoint=(20,)), changed(connections=0)
NEW = changed(name=Name("orders", "new"), checkpoint=(), starts_at_end=True)
SERIES = {
    "never read": (Risk.UNCERTAIN, None),
    "drained a moment ago": (Risk.NONE, IDLE, BUSY, BUSY, BUSY),
    "drained too long ago": (Risk.UNCERTAIN, IDLE, BUSY, BUSY, BUSY, BUSY),
    "drained, then unreadable": (Risk.UNCERTAIN, IDLE, None, None, None, None),
    "drained, then left by its consumer": (Risk.SKIPS, IDLE, LEFT),
    "drained before a reload": (Risk.UNCERTAIN, IDLE, changed(delivered=5)),
    "reloaded": (Risk.UNCERTAIN, BUSY, changed(delivered=5)),
    "still reading the log": (Risk.UNCERTAIN, IDLE._replace(status="Behind", connections=0)),
    "checkpoint ahead": (Risk.SKIPS, AHEAD),
    "checkpoint ahead of an earlier sample": (Risk.SKIPS, BUSY, AHEAD._replace(delivered=104, last_known=(30,))),
    "checkpoint ahead, but drained since": (Risk.UNCERTAIN, AHEAD, IDLE, *[changed(delivered=200)] * 4),
    "checkpoint ahead on a stream": (Risk.NONE, AHEAD._replace(name=NEW.name)),
    "buffer dropped": (Risk.NONE, changed(buffered=9), AHEAD._replace(outstanding=0)),
    "unknown end": (Risk.UNCERTAIN, changed(last_known=())),
    "just keeps up": (Risk.NONE, BUSY, AHEAD._replace(delivered=105, last_known=(30,), buffered=5)),
    "falls behind": (Risk.UNCERTAIN, BUSY, AHEAD._replace(delivered=105, last_known=(30,), buffered=6)),
    "checkpoint within the first backlog": (Risk.UNCERTAIN, BUSY, changed(delivered=105, checkpoint=(19,))),
    "checkpoint has not moved": (Risk.SKIPS, AHEAD, AHEAD._replace(delivered=105, last_known=(30,))),
    "first backlog not settled": (Risk.UNCERTAIN, changed(last_known=()), changed(delivered=104, checkpoint=(11,))),
    "acknowledges one": (Risk.UNCERTAIN, BUSY, changed(outstanding=4)),
    "acknowledges none while events arrive": (Risk.SKIPS, BUSY, changed(last_known=(30,))),
    "buffer shrinks": (Risk.UNCERTAIN, changed(buffered=9), changed(buffered=8, delivered=101)),
    "buffer stays small": (Risk.UNCERTAIN, BUSY, changed(delivered=105, last_known=(30,), buffered=5)),
    "buffer grows": (Risk.SKIPS, BUSY, changed(delivered=105, last_known=(30,), buffered=6)),
    "new and busy": (Risk.UNCERTAIN, NEW._replace(buffered=5)),
    "new and behind": (Risk.SKIPS, NEW._replace(buffered=6)),
    "new without a consumer": (Risk.SKIPS, NEW._replace(connections=0)),
    "new and stuck": (Risk.SKIPS, NEW, NEW),
}


@pytest.mark.parametrize("name", SERIES)
def test_a_group_stops_an_election_only_if_its_samples_show_a_loss(name: str) -> None:
    risk, *samples = t.cast("t.Any", SERIES[name])
    assert judge(*samples) is risk


def serve_together(*groups: Group) -> t.Any:
    by_name, asked = {group.name: group for group in groups}, list[Name]()
    return SimpleNamespace(
        count_connections=lambda: by_name,
        find_filtered=serve().find_filtered,
        sample=lambda names: asked.extend(names) or by_name,
        asked=asked,
    )


def test_neither_a_safe_nor_a_permitted_group_speaks_for_another(clock: WaitedTime) -> None:
    safe = changed(name=Name("orders", "safe"))
    leader = serve_together(safe, NEW, LEFT, LEFT._replace(name=Name("$all", "{{ x }}")))
    with pytest.raises(
        ServiceError, match=r"eventstore_unfiltered_subscriptions.*allow_skipped_events=billing,new,GROUP"
    ):
        backlogs.await_backlogs(leader, ["billing"], 3)
    assert (clock.now, leader.asked.count(safe.name)) == (3, 1)
    with pytest.raises(ServiceError) as refused:
        backlogs.await_backlogs(serve_together(NEW, LEFT), ["$all::billing", "other::new"], 3)
    assert "filters" not in str(refused.value)


def test_an_uncertain_loss_is_a_warning() -> None:
    def fail() -> t.NoReturn:
        raise GossipError("no answer")

    leader = serve_together(BUSY, NEW, IDLE._replace(name=Name("$all", "idle")))
    first, second = backlogs.await_backlogs(leader, [], 0)
    assert ("has a filter" in first, "starts at the end" in second) == (True, True)
    leader.count_connections = fail
    assert "were not checked" in backlogs.await_backlogs(leader, [], 0)[0]


def test_a_checkpoint_is_ahead_of_what_was_pending_in_any_sample() -> None:
    drained = BUSY._replace(outstanding=0, delivered=95, last_known=(10,))
    backlog = Backlog()
    for sample in (drained, BUSY, AHEAD._replace(last_known=(30,))):
        backlog.add(sample)
    assert backlog.cause == "has a checkpoint ahead of unprocessed events"


def test_a_group_that_was_idle_in_between_is_not_stuck() -> None:
    backlog = Backlog()
    for sample in (BUSY, IDLE, BUSY):
        backlog.add(sample)
    assert not backlog.cause


def test_the_wait_goes_on_while_any_group_is_at_risk(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = WaitedTime(monkeypatch)
    found = {Name("$all", name): group for name, group in zip("abc", (IDLE, BUSY, IDLE))}
    backlogs._watch(
        SimpleNamespace(count_connections=lambda: found, find_filtered=set, sample=lambda _names: found), 10
    )
    assert clock.now >= 10


ENTRY = {"stream": "$all", "group": "billing"}
FILTER = {"context": "eventtype", "type": "regex", "data": "^order", "isAllStream": True}


@pytest.mark.parametrize(
    ("group", "stored", "named", "is_refused"),
    [
        (LEFT, {"version": "2", "entries": [ENTRY]}, [], False),
        (LEFT, {"version": "2", "entries": [{**ENTRY, "filter": FILTER}]}, ["billing"], True),
        (LEFT, {"version": "2", "entries": [{**ENTRY, "stream": "orders"}]}, [], True),
        (LEFT, {"version": "3", "entries": [ENTRY]}, [], True),
        (LEFT, None, ["other"], True),
        (LEFT, None, ["billing"], False),
        (LEFT, None, ["$all::billing"], False),
        (LEFT._replace(starts_at_end=True, checkpoint=()), {"version": "2", "entries": [ENTRY]}, ["billing"], True),
    ],
)
def test_only_a_group_with_a_checkpoint_and_no_filter_may_keep_its_backlog(
    group: Group, stored: object, named: list[str], is_refused: bool
) -> None:
    answer = SimpleNamespace(body=json.dumps(stored).encode() if stored else b"")
    admin: t.Any = SimpleNamespace(get_paths=lambda *_asked, **_how: [answer])
    leader = serve(group)
    leader.find_filtered = Groups(admin, admin, named).find_filtered
    if is_refused:
        with pytest.raises(ServiceError, match="would-skip"):
            backlogs.await_backlogs(leader, [], 1)
    else:
        assert backlogs.await_backlogs(leader, [], 1, show=pytest.fail) == []
        assert backlogs.warn_of_restore(leader, 1) == []
