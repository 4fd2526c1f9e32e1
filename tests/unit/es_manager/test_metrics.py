# SPDX-License-Identifier: GPL-3.0-or-later
"""The text for Prometheus, read by a strict parser of the format's description."""

from __future__ import annotations

import cProfile
import dataclasses
import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import Member
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from es_manager.disks import Disk
from es_manager.metrics import Facts, render
from es_manager.process import Node, Process, Running

ROOT = Path(__file__).parents[3]
RULES = ROOT / "examples/prometheus/alerts.yml"
ALERTS = {rule["alert"]: rule["expr"] for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"]}
PANELS = json.loads((ROOT / "examples/grafana/eventstore.json").read_text())["panels"]
# Metrics of the servers themselves.
SERVED = set(re.findall(r"``…_(\w+)``", (ROOT / "docs/docsite/rst/metrics.rst").read_text()))
PROMTOOL = shutil.which("promtool")
NAME = r"[a-zA-Z_:][a-zA-Z0-9_:]*"
PAIR = r'([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\\n]|\\\\|\\"|\\n)*)"'
HELP = re.compile(rf"# HELP ({NAME}) ((?:[^\\\n]|\\\\|\\n)+)")
TYPE = re.compile(rf"# TYPE ({NAME}) (counter|gauge)")
SAMPLE = re.compile(rf"({NAME})(?:\{{({PAIR}(?:,{PAIR})*)\}})? (-?[0-9]+(?:\.[0-9]+)?(?:e[+-]?[0-9]+)?)")
# promtool's word on the names of exporters that others have dashboards for.
KNOWN_NAMES = r'eventstore_(disk_io|tcp)_\w+_bytes counter metrics should have "_total" suffix\n'
ESCAPES = {r"\\": "\\", r"\"": '"', r"\n": "\n"}

Samples = dict[tuple[str, ...], float]
NODE = Node("database", ("eventstored",), Path("/dev/null"), cluster_size=3)
DISKS = [Disk(0, 40, {}, {}), Disk(10, 40, {"last-backup": 7.0}, {})]
OWN = dataclasses.replace(NODE, restarts=2, exit_code=-9, disks=DISKS)
# From the answer of a node 4.1.4 to GET /stats.
STATS = json.loads("""{
    "proc": {"startTime": "2026-11-28T09:40:44.1568280Z", "id": 28878, "mem": 422301696, "cpu": 3.522385,
        "gc": {"gen0ItemsCount": 165, "gen1ItemsCount": 154, "gen2ItemsCount": -1},
        "diskIo": {"readBytes": 12288, "writtenBytes": 331276288},
        "tcp": {"connections": 2, "pendingSend": 0, "receivedBytesTotal": 732735746, "sentBytesTotal": 752034979}},
    "es": {"checksum": 300796936,
        "queue": {
            "index Committer": {"queueName": "Index Committer", "length": 0, "totalItemsProcessed": 338},
            "mainQueue": {"queueName": "MainQueue", "length": 2, "totalItemsProcessed": 13910}},
        "writer": {"meanFlushDelayMs": 2.5, "queuedFlushMessages": 0},
        "readIndex": {"cachedRecord": 40, "notCachedRecord": 7}}
}""")


def parse(text: str) -> dict[str, Samples]:
    """Every metric: its help, its type, then all its samples, each set of labels once."""
    assert text.endswith("\n")
    found: dict[str, Samples] = {}
    lines = iter(text[:-1].split("\n"))
    for line in lines:
        if described := HELP.fullmatch(line):
            typed = TYPE.fullmatch(next(lines))
            assert typed, line
            assert typed[1] == described[1] not in found
            assert typed[2] == "counter" or not typed[1].endswith("_total")
            found[typed[1]] = {}
            continue
        sample = SAMPLE.fullmatch(line)
        assert sample, line
        assert sample[1] == list(found)[-1]
        pairs = re.findall(PAIR, sample[2] or "")
        labels = tuple(re.sub(r"\\.", lambda match: ESCAPES[match[0]], value) for _name, value in pairs)
        assert labels not in found[sample[1]]
        found[sample[1]][labels] = float(sample[7])
    return found


def node(number: int, state: str, written: int = 1000, *, is_alive: bool = True, epoch: int = 7) -> Member:
    http = Endpoint(f"192.0.2.{number}", 2112)
    seed = Member.manager(f"{number:08}-0000-0000-0000-000000000000", "2026-11-28T12:00:00Z", http, http, is_alive)
    tcp = Endpoint(http.host, 1112)
    return dataclasses.replace(seed, state=state, internal_tcp=tcp, writer_checkpoint=written, epoch_number=epoch)


def facts(*members: Member, size: int = 3, own: Node = OWN) -> Facts:
    return Facts(members, 0.00001, [dataclasses.replace(own, cluster_size=size)])


def test_a_cluster_with_a_slow_and_a_dead_node() -> None:
    manager = Member.manager(
        "1" * 8, "2026-11-28T12:00:00Z", Endpoint("192.0.2.1", 30777), Endpoint("192.0.2.1", 30778)
    )
    seen = parse(render(facts(manager, node(1, "Master"), node(2, "Slave", 400), node(3, "Slave", is_alive=False))))
    one, two, three = (f"192.0.2.{number}:2112" for number in (1, 2, 3))
    assert seen["eventstore_cluster_size"] == {(): 3}
    assert seen["eventstore_cluster_has_quorum"] == {(): 1}
    assert seen["eventstore_cluster_masters"] == {(): 1}
    assert seen["eventstore_cluster_in_sync_nodes"] == {(): 2}
    assert seen["eventstore_cluster_clock_skew_seconds"] == {(): 0.00001}
    assert seen["eventstore_cluster_node_state"] == {(one, "Master"): 1, (two, "Slave"): 1, (three, "Slave"): 1}
    assert seen["eventstore_cluster_node_alive"] == {(one,): 1, (two,): 1, (three,): 0}
    assert seen["eventstore_cluster_node_lag_bytes"] == {(one,): 0, (two,): 600, (three,): 0}
    assert seen["eventstore_cluster_node_epoch_number"] == {(one,): 7, (two,): 7, (three,): 7}
    assert seen["eventstore_machine_node_restarts_total"] == {("database",): 2}
    assert seen["eventstore_machine_node_last_exit_code"] == {("database",): -9}
    assert seen["eventstore_machine_data_free_bytes"] == {("database",): 0}
    assert seen["eventstore_machine_last_backup_timestamp_seconds"] == {("database",): 7}
    assert seen["eventstore_machine_last_sent_timestamp_seconds"] == {}


def test_the_processes_of_a_node_and_of_the_manager() -> None:
    own = dataclasses.replace(OWN, process=Process(Running(os.getpid(), 0, ())))
    seen = parse(render(facts(own=own)))
    assert seen["eventstore_machine_node_running"] == {("database",): 1}
    assert seen["eventstore_machine_node_open_fds"][("database",)] == seen["process_open_fds"][()] > 2
    assert seen["eventstore_machine_node_max_fds"][("database",)] == seen["process_max_fds"][()] > 2
    assert 0 < seen["process_start_time_seconds"][()] < time.time()
    assert 2**20 < seen["process_resident_memory_bytes"][()] < 2**40


@pytest.mark.parametrize(
    ("members", "size", "quorum"),
    [
        ([node(1, "Master"), node(2, "Slave")], 3, {(): 1}),
        ([node(1, "Leader"), node(2, "Follower")], 3, {(): 1}),
        ([node(1, "Master"), node(2, "Slave")], 5, {(): 0}),
        ([node(1, "Master"), node(2, "CatchingUp")], 3, {(): 0}),
        ([node(1, "Master"), node(2, "Slave", is_alive=False)], 3, {(): 0}),
        ([node(1, "Master", is_alive=False), node(2, "Slave"), node(3, "Slave")], 3, {(): 0}),
        ([node(1, "Master"), node(2, "Master"), node(3, "Slave")], 3, {(): 0}),
        ([], 3, {(): 0}),
        ([], 1, {}),
    ],
)
def test_quorum(members: list[Member], size: int, quorum: Samples) -> None:
    assert parse(render(facts(*members, size=size)))["eventstore_cluster_has_quorum"] == quorum


def test_the_numbers_of_a_node_have_the_names_of_the_known_exporters() -> None:
    seen = parse(render(facts(own=dataclasses.replace(OWN, stats=STATS))))
    one = ("database",)
    assert seen["eventstore_process_memory_bytes"] == {one: 422301696}
    assert seen["eventstore_process_cpu"][one] == pytest.approx(0.03522385)
    assert seen["eventstore_tcp_sent_bytes"] == {one: 752034979}
    assert seen["eventstore_gc_collections_total"] == {(*one, "0"): 165, (*one, "1"): 154}
    assert seen["eventstore_read_index_record_reads_total"] == {(*one, "hit"): 40, (*one, "miss"): 7}
    assert seen["eventstore_writer_mean_flush_seconds"] == {one: 0.0025}
    assert seen["eventstore_queue_length"] == {(*one, "Index Committer"): 0, (*one, "MainQueue"): 2}


@pytest.mark.parametrize(
    "stats",
    [
        {"proc": [], "es": {"queue": [1], "writer": None}},
        {"proc": {"mem": "many", "cpu": -1}, "es": {"queue": {"a": 1, "b": {"queueName": ["x\n"], "length": {}}}}},
        {"es": {"queue": {str(number): {"queueName": f"{number % 99}", "length": 1} for number in range(10_000)}}},
    ],
)
def test_a_strange_answer_of_a_node_gives_few_lines_and_no_wrong_one(stats: dict[str, object]) -> None:
    text = render(facts(own=dataclasses.replace(OWN, stats=stats)))
    parse(text)
    assert len(text) < 20_000


def test_without_a_master_no_lag_is_told() -> None:
    assert parse(render(facts(node(2, "Slave"))))["eventstore_cluster_node_lag_bytes"] == {}


def test_the_lag_is_counted_from_the_master_of_the_latest_epoch() -> None:
    frozen, successor = node(1, "Master", 500, epoch=7), node(2, "Master", 900, epoch=8)
    lags = parse(render(facts(frozen, successor)))["eventstore_cluster_node_lag_bytes"]
    assert lags == {("192.0.2.1:2112",): 400, ("192.0.2.2:2112",): 0}


@pytest.mark.parametrize("name", ['a"b', "a\\", "a\nb", 'a\\"\\n}', "Knoten-ä {x=1}"])
def test_any_name_of_a_file_is_one_label(name: str) -> None:
    seen = parse(render(facts(own=dataclasses.replace(NODE, name=name))))
    assert seen["eventstore_machine_node_running"] == {(name,): 0}
    assert seen["eventstore_machine_node_last_exit_code"] == {}


def used_in(expression: str) -> set[str]:
    """Names of metrics; those of the servers themselves without their prefix."""
    return set(re.findall(r"eventstore_\w+|(?<=kurrentdb\)_)\w+", expression.replace("(number|", "number|")))


def test_the_alerts_use_metrics_that_there_are() -> None:
    there = {*parse(render(facts())), *SERVED}
    for expression in ALERTS.values():
        used = used_in(expression)
        assert used <= there
        assert used or "up{" in expression


def test_each_metric_of_the_servers_is_used() -> None:
    panels = [panel["targets"][0]["expr"] for panel in PANELS]
    assert len(SERVED) > 3
    assert {name for expression in (*ALERTS.values(), *panels) for name in used_in(expression)} >= SERVED


def test_the_dashboard_uses_metrics_that_there_are_and_each_id_once() -> None:
    there = {*parse(render(facts())), *SERVED}
    assert len({panel["id"] for panel in PANELS}) == len({panel["title"] for panel in PANELS}) == len(PANELS) > 5
    for panel in PANELS:
        (query,) = panel["targets"]
        used = used_in(query["expr"]) - {"statuses"}  # which only tells who leads
        assert used
        assert used <= there
        assert query["expr"].count('cluster=~"$cluster"') == len(
            re.findall("|".join(used), query["expr"].replace("(number|", "number|"))
        )


@pytest.mark.skipif(not PROMTOOL, reason="promtool is not installed (Debian's package prometheus)")
def test_prometheus_takes_metrics_alerts_and_the_expressions_of_the_dashboard(tmp_path: Path) -> None:
    def accepted(*arguments: str, text: str = "") -> None:
        done = subprocess.run(
            [str(PROMTOOL), "check", *arguments], input=text, capture_output=True, text=True, check=False
        )
        said = re.sub(KNOWN_NAMES, "", done.stderr)
        assert done.returncode == 0 or not said, done.stdout + said

    text = render(facts(node(1, "Master"), node(2, "Slave"), own=dataclasses.replace(OWN, stats=STATS)))
    accepted("metrics", text=text)
    accepted("rules", str(RULES))
    panels = [
        {"record": f"panel:{index}", "expr": panel["targets"][0]["expr"].replace("$cluster", ".*")}
        for index, panel in enumerate(PANELS)
    ]
    (tmp_path / "panels.yml").write_text(json.dumps({"groups": [{"name": "panels", "rules": panels}]}))
    accepted("rules", str(tmp_path / "panels.yml"))


# What two machines say for 90 minutes while nothing is wrong, as promtool writes series.
HEALTHY = {
    'up{job="eventstore"': "1",
    "eventstore_cluster_size{": "3",
    "eventstore_cluster_has_quorum{": "1",
    "eventstore_cluster_masters{": "1",
    "eventstore_cluster_in_sync_nodes{": "3",
    "eventstore_cluster_clock_skew_seconds{": "0.1",
    "eventstore_cluster_replicas_answering{": "3",
    "eventstore_cluster_standby_loss_seconds{": "0.2",
    'eventstore_cluster_node_alive{node="n1"': "1",
    'eventstore_cluster_node_lag_bytes{node="n1"': "1000",
    'eventstore_cluster_node_epoch_number{node="n1"': "7",
    'eventstore_machine_node_running{name="database"': "1",
    'eventstore_machine_node_restarts_total{name="database"': "1",
    'eventstore_machine_node_held{name="database"': "0",
    'eventstore_machine_node_log_on_disk{name="database"': "1",
    'eventstore_machine_node_open_fds{name="database"': "100",
    'eventstore_machine_node_max_fds{name="database"': "1000",
    'eventstore_machine_data_free_bytes{name="database"': "5e9",
    'eventstore_machine_data_size_bytes{name="database"': "1e10",
    'eventstore_machine_last_backup_timestamp_seconds{name="database"': "0",  # promtool begins at 1970
    'eventstore_machine_last_scavenge_timestamp_seconds{name="database"': "0",
    'eventstore_machine_last_sent_timestamp_seconds{name="database"': "0",
    'eventstore_machine_last_drill_timestamp_seconds{name="database"': "0",
    'eventstore_machine_last_proof_timestamp_seconds{name="database"': "0",
    'eventstore_machine_last_verification_timestamp_seconds{name="database"': "0",
    'eventstore_machine_backup_loss_seconds{name="database"': "8",
    'eventstore_machine_corrupt_files{name="database"': "0",
    'eventstore_machine_job_failed{name="database",timer="send",exported_job="send",reason="lease-held"': "0",
    'eventstore_machine_certificate_start_timestamp_seconds{name="database"': f"-{77 * 86400}",
    'eventstore_machine_certificate_end_timestamp_seconds{name="database"': f"{30 * 86400}",
    'eventstore_queue_length{name="database",queue="MainQueue"': "3",
    'eventstore_writer_mean_flush_seconds{name="database"': "0.002",
    'kurrentdb_statuses{name="Node",status="Leader"': "0+60x90",  # the time of the scrape
    'kurrentdb_projection_status{projection="orders",status="Faulted"': "0",
    'kurrentdb_persistent_sub_parked_messages{event_stream_id="s",group_name="g"': "0",
    'kurrentdb_writer_flush_duration_max_seconds{range="16-20 seconds"': "0.01",
    'kurrentdb_queue_queueing_duration_max_seconds{name="Main",range="16-20 seconds"': "0.01",
    'kurrentdb_projection_running{projection="orders"': "1",
    'kurrentdb_projection_progress{projection="orders"': "1",
    'kurrentdb_projection_events_processed_after_restart_total{projection="orders"': "7",
    'kurrentdb_persistent_sub_items_processed_total{event_stream_id="s",group_name="g"': "0+1x90",
    'kurrentdb_persistent_sub_in_flight_messages{event_stream_id="s",group_name="g"': "0",
    'kurrentdb_persistent_sub_last_known_event_number{event_stream_id="s",group_name="g"': "0+1x90",
    'kurrentdb_persistent_sub_checkpointed_event_number{event_stream_id="s",group_name="g"': "0+1x90",
    'kurrentdb_proc_mem_bytes{kind="working-set"': "5e8",
    'kurrentdb_sys_mem_bytes{kind="total"': "15e9",
    'kurrentdb_gc_pause_duration_max_seconds{range="16-20 seconds"': "0.02",
}
WRONG = {
    "EventStoreProjectionStalled": {"projection_progress": "0.99"},
    "EventStoreSubscriptionNotDelivering": {"items_processed": "0"},
    "EventStoreSubscriptionNotAcknowledged": {"in_flight": "10", "checkpointed": "0"},
    "EventStoreSubscriptionLag": {"last_known": "200+1x90"},
    "EventStoreNodeMemoryHigh": {"proc_mem": "14e9"},
    "EventStoreNodeLongGcPause": {"gc_pause": "1.5"},
    "EventStoreNoQuorum": {"has_quorum": "0"},
    "EventStoreTwoMasters": {"masters": "2"},
    "EventStoreManyElections": {"epoch_number": "7x60 8x10 9x10 10"},
    "EventStoreNotWatched": {"up": "0"},
    "EventStoreNodeDead": {"node_alive": "0"},
    "EventStoreNodeMissing": {"in_sync_nodes": "2"},
    "EventStoreNodeFallsBehind": {"lag_bytes": "300000000+1000000x90"},
    "EventStoreStandbyBehind": {"standby_loss": "61"},
    "EventStoreNoReplicaAnswers": {"replicas_answering": "0"},
    "EventStoreClockSkew": {"clock_skew": "70"},
    "EventStoreDiskNearlyFull": {"free_bytes": "9e8"},
    "EventStoreDiskFull": {"free_bytes": "5e8", "size_bytes": "1e9"},
    "EventStoreBackupOld": {"last_backup": f"-{3 * 86400}"},
    "EventStoreBackupNotSent": {"last_sent": f"-{2 * 86400}"},
    "EventStoreContinuousBackupBehind": {"backup_loss": "61"},
    "EventStoreBackupNotProved": {"last_proof": f"-{61 * 86400}"},
    "EventStoreDrillOld": {"last_drill": f"-{9 * 86400}"},
    "EventStoreJobFailed": {"job_failed": "1"},
    "EventStoreCertificateEnds": {"certificate_end": f"{13 * 86400}"},
    "EventStoreScavengeOld": {"last_scavenge": f"-{61 * 86400}"},
    "EventStoreDataCorrupt": {"corrupt_files": "1"},
    "EventStoreVerificationOld": {"last_verification": f"-{36 * 86400}"},
    "EventStoreNodeHeld": {"node_held": "1"},
    "EventStoreLogDeleted": {"log_on_disk": "0"},
    "EventStoreOpenFiles": {"open_fds": "900"},
    "EventStoreQueueLong": {"queue_length": "101"},
    "EventStoreSlowDisk": {"mean_flush": "0.06"},
    "EventStoreNodeRestarts": {"restarts_total": "1x80 2x2 3x2 4x2 5"},
    "EventStoreNodeNotRunning": {"node_running": "0"},
    "EventStoreProjectionFaulted": {"projection_status": "1"},
    "EventStoreParkedMessages": {"parked_messages": "2"},
    "EventStoreNodeSlowDisk": {"flush_duration": "0.6"},
    "EventStoreNodeQueueSlow": {"queueing_duration": "1.1"},
}


@pytest.mark.skipif(not PROMTOOL, reason="promtool is not installed (Debian's package prometheus)")
def test_each_alert_comes_from_what_it_is_for_and_alone(tmp_path: Path) -> None:
    assert WRONG.keys() == ALERTS.keys()
    cases = []
    for expected, changes in {"": {}, **WRONG}.items():
        series = {
            name: next((values for part, values in changes.items() if part in name), value)
            for name, value in HEALTHY.items()
        }
        cases.append((expected if expected != "EventStoreJobFailed" else "", series))  # it waits for hours
    require_alerts(tmp_path, cases)


@pytest.mark.skipif(not PROMTOOL, reason="promtool is not installed (Debian's package prometheus)")
def test_what_a_former_leader_says_of_projections_is_no_alert(tmp_path: Path) -> None:
    """It goes on with its last numbers, as measured on 24.10.14, where names begin and end otherwise."""
    faulted = {'eventstore_projection_status{projection="orders",status="Faulted"': "1"}
    leads = {'eventstore_statuses_total{name="Node",status="Leader"': "0+60x90"}
    led = {**leads, 'eventstore_statuses_total{name="Node",status="Leader"': "0+60x3 180"}
    follows = {'eventstore_statuses_total{name="Node",status="Follower"': "0+60x90"}
    alert = "EventStoreProjectionFaulted"
    require_alerts(tmp_path, [(alert, {**faulted, **leads}), ("", {**faulted, **led, **follows})])


@pytest.mark.skipif(not PROMTOOL, reason="promtool is not installed (Debian's package prometheus)")
def test_the_alert_for_a_certificate_follows_its_lifetime(tmp_path: Path) -> None:
    start, end = (f'eventstore_machine_certificate_{name}_timestamp_seconds{{name="a"' for name in ("start", "end"))
    cases = [
        ("", {start: "0", end: "86400"}),
        ("", {start: "0", end: f"{6 * 86400}"}),
        ("", {start: f"-{16 * 3600}", end: f"{8 * 3600}"}),  # step is about to renew it
        ("EventStoreCertificateEnds", {start: f"-{21 * 3600}", end: f"{3 * 3600}"}),
        ("EventStoreCertificateEnds", {end: f"{13 * 86400}"}),  # from the exporter of an earlier release
    ]
    require_alerts(tmp_path, cases)


@pytest.mark.skipif(not PROMTOOL, reason="promtool is not installed (Debian's package prometheus)")
def test_what_has_never_happened_is_an_alert_too(tmp_path: Path) -> None:
    runs = {'eventstore_machine_node_running{name="database"': "1"}
    made = {**runs, 'eventstore_machine_last_backup_timestamp_seconds{name="database"': f"{2 * 86400}"}
    sends = {'eventstore_machine_job_failed{name="database",timer="send",exported_job="send",reason=""': "0"}
    # promtool begins in 1970, where the time 0 is not long ago.
    rules = RULES.read_text().replace("time() - (", "time() + 3 * 86400 - (")
    (tmp_path / "later.yml").write_text(rules)
    cases = [("EventStoreBackupOld", runs), ("", made), ("EventStoreBackupNotSent", {**made, **sends})]
    require_alerts(tmp_path, cases, tmp_path / "later.yml")


@pytest.mark.skipif(not PROMTOOL, reason="promtool is not installed (Debian's package prometheus)")
def test_an_unknown_loss_is_an_alert_unless_another_one_says_why(tmp_path: Path) -> None:
    quorum, answering = "eventstore_cluster_has_quorum{", "eventstore_cluster_replicas_answering{"
    cases = [
        ("EventStoreStandbyBehind", {quorum: "1", answering: "2"}),
        ("", {quorum: "1", answering: "2", "eventstore_cluster_standby_loss_seconds{": "0"}),
        ("", {quorum: "1"}),
        ("EventStoreNoReplicaAnswers", {quorum: "1", answering: "0"}),
        ("EventStoreNoQuorum", {quorum: "0", answering: "2"}),
    ]
    require_alerts(tmp_path, cases)


@pytest.mark.skipif(not PROMTOOL, reason="promtool is not installed (Debian's package prometheus)")
def test_stall_alerts_on_series_recorded_from_real_servers(tmp_path: Path) -> None:
    """Each recording has two scrapes. Counters continue at their rate, and gauges alternate between both values."""
    verdicts = {
        "stalled": "EventStoreProjectionStalled",
        "no-consumer": "EventStoreSubscriptionNotDelivering",
        "never-ack": "EventStoreSubscriptionNotAcknowledged",
    }
    rules = [{"alert": name, "expr": ALERTS[name], "for": "1m"} for name in verdicts.values()]
    (tmp_path / "stalls.yml").write_text(json.dumps({"groups": [{"name": "stalls", "rules": rules}]}))
    cases = []
    for path in sorted((ROOT / "tests/unit/fixtures/consumers").glob("[gp]ro*.json")):
        recorded = json.loads(path.read_text())
        first, second = (
            dict(line.split("} ") for line in recorded[key]) for key in ("first_metrics", "second_metrics")
        )
        series = {'kurrentdb_statuses{name="Node",status="Leader"': "0+60x90"}
        for name in second:
            before, after = (float(scrape.get(name, "0").split()[0]) for scrape in (first, second))
            is_counter = re.search("processed|_event_", name.partition("{")[0])
            series[name] = f"{before}{after - before:+}x90" if is_counter else " ".join([f"{before} {after}"] * 46)
        cases.append((next((alert for word, alert in verdicts.items() if word in path.name), ""), series))
    assert len(cases) == 43
    require_alerts(tmp_path, cases, tmp_path / "stalls.yml")


def require_alerts(folder: Path, cases: list[tuple[str, dict[str, str]]], rules: Path = RULES) -> None:
    """Each case: the only alert that fires after 90 minutes, and what two machines say."""
    tests = []
    for expected, series in cases:
        firing = [{"labels": f'{{alertname="{expected}"}}', "value": 1}] if expected else []
        query = 'group by (alertname) (ALERTS{alertstate="firing"})'
        tests.append(
            {
                "interval": "1m",
                "input_series": [
                    {
                        "series": f'{name}{"" if name[-1] == "{" else ","}instance="{machine}"}}',
                        "values": _for_long(values),
                    }
                    for name, values in series.items()
                    for machine in ("a", "b")
                ],
                "promql_expr_test": [{"expr": query, "eval_time": "90m", "exp_samples": firing}],
            }
        )
    path = folder / "tests.yml"
    # Each evaluation is costly. With an odd number of minutes, a gauge that alternates still shows both its values.
    path.write_text(json.dumps({"rule_files": [str(rules)], "evaluation_interval": "5m", "tests": tests}))
    done = subprocess.run([str(PROMTOOL), "test", "rules", str(path)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def _for_long(values: str) -> str:
    """The last number stays to the end."""
    return values if values.endswith("x90") else f"{values}x90"


def test_as_many_members_as_a_manager_lists_cost_little() -> None:
    """Calls are counted, as the time depends on what else the computer does; 100,000 take about 20 ms."""
    many = facts(node(0, "Master"), *(node(number, "Slave") for number in range(1, 256)))
    with cProfile.Profile() as profile:
        render(many)
    assert sum(entry.callcount for entry in profile.getstats()) < 100_000


@pytest.mark.parametrize(("behind", "in_sync", "has_quorum"), [((3,), 2, 1), ((2, 3), 1, 0), ((1,), 2, 0)])
def test_a_node_whose_log_does_not_keep_up_does_not_count(
    behind: tuple[int, ...], in_sync: int, has_quorum: int
) -> None:
    known = facts(node(1, "Master"), node(2, "Slave"), node(3, "Slave"))
    seen = parse(render(dataclasses.replace(known, behind={node(number, "Slave").key for number in behind})))
    assert seen["eventstore_cluster_in_sync_nodes"] == {(): in_sync}
    assert seen["eventstore_cluster_has_quorum"] == {(): has_quorum}
