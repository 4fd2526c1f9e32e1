# SPDX-License-Identifier: GPL-3.0-or-later
"""Scavenges of stand-in nodes, one of each way in which servers say that a scavenge runs, with processes of their own.

The stand-ins free nothing, and write no temporary files: what real ones do with their chunks is not seen here.
"""

from __future__ import annotations

import functools
import json
import re
import shutil
import signal
import tempfile
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import Target
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import LAST_SCAVENGE
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import server_scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import job_lock
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.claim import Claim
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from tests.doubles.admin import Nodes as Cluster
from tests.integration.lab.modern_nodes import ADMIN, ModernNodes, build, until
from tests.integration.lab.nodes import Nodes
from tests.support.lab_site import curl

IP = "127.0.117.1"
URL = f"http://{IP}:2113"
USER = ("-u", ":".join(ADMIN))
# Each says of a scavenge what the versions up to the next one say.
VERSIONS = ("3.4.0", "5.0.11", "23.10.6", "24.10.4")


def is_legacy(version: str) -> bool:
    return version[0] in "345"


class Single:
    """A cluster of one node, which can be killed and started again."""

    def __init__(self, version: str, program: Path, folder: Path, seconds: float, **options: object) -> None:
        self.version = version
        self.nodes: Nodes | ModernNodes
        if is_legacy(version):
            self.nodes = Nodes(program, folder, [IP], ClusterSize=1, GossipSeed=[])
            self.data, self.log = folder / "1/data", folder / "1/log"
        else:
            self.nodes = ModernNodes(program, folder, [IP], **options)
            self.data, self.log = folder / "1/db", folder / "1/log"
        self.nodes.environment["LAB_SCAVENGE_S"] = str(seconds)
        self.start()

    def start(self) -> None:
        self.nodes.start(1)
        until("it leads", lambda: json.loads(curl(f"{URL}/info")[1])["state"] in ("master", "leader"))

    def kill(self) -> None:
        process = self.nodes.processes.pop(1)
        process.send_signal(signal.SIGKILL)
        process.wait(30)

    def said(self) -> str:
        """Its whole log."""
        return "".join(path.read_text() for path in self.log.rglob("*") if path.is_file())

    def task(self, **more: t.Any) -> dict[str, t.Any]:
        cluster = {"name": "orders", "endpoints": [{"name": "n1", "address": f"{IP}:2113"}], "cluster_size": 1}
        password = {"password": ADMIN[1]} if is_legacy(self.version) else {}
        return {"name": "n1", "data": str(self.data), "log": str(self.log), "cluster": cluster, **password, **more}


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> t.Callable[[str], Path]:
    """The program of a version, built once."""
    return functools.cache(lambda version: build(version, tmp_path_factory.mktemp("program")))


@pytest.fixture
def start(tmp_path: Path, program: t.Callable[[str], Path]) -> t.Iterator[t.Callable[..., Single]]:
    made: list[Single] = []

    def run(version: str, seconds: float = 0.5, **options: object) -> Single:
        made.append(Single(version, program(version), tmp_path, seconds, **options))
        return made[-1]

    yield run
    for single in made:
        single.nodes.close()


def post() -> int:
    return curl(f"{URL}/admin/scavenge", *USER, "-X", "POST", "-H", "Content-Length: 0")[0]


@pytest.mark.slow  # a scavenge of some seconds has to be caught while it runs, which a busy computer can miss
@pytest.mark.parametrize("version", VERSIONS)
def test_its_end_is_seen_and_so_is_that_of_one_that_was_under_way(start, run_module, version: str) -> None:
    single = start(version, 1.5)
    last = single.data / LAST_SCAVENGE  # for metrics
    assert run_module("es_scavenge", single.task(), check=True)["changed"]
    assert not last.exists()
    assert "SCAVENGING" not in single.said()
    assert post() == 200
    joined, alone = (run_module("es_scavenge", single.task()) for _ in range(2))
    how = server_scavenge.ENDED if version == "23.10.6" else server_scavenge.SUCCESS
    assert (joined["outcome"], alone["outcome"]) == (how, how), (joined, alone)
    assert time.time() - last.stat().st_mtime < 60
    assert (alone["changed"], alone["notes"]) == (True, [])
    if not is_legacy(version):  # up to 5.x a temporary file shows it, which the stand-in does not have
        assert "was under way" in joined["notes"][0]


@pytest.mark.slow  # a scavenge of some seconds has to be caught while it runs, which a busy computer can miss
@pytest.mark.parametrize("version", ["3.4.0", "24.10.4"])
def test_a_restart_cuts_it_off_and_it_is_begun_again(start, run_module, version: str) -> None:
    single = start(version, 3.0)

    def interrupt() -> None:
        until("it has begun", lambda: "started scavenging" in single.said())
        single.kill()
        single.start()

    with ThreadPoolExecutor() as pool:
        interrupted = pool.submit(interrupt)
        result = run_module("es_scavenge", single.task())  # a module runs only in the main thread
        interrupted.result()
    assert result.get("outcome") == server_scavenge.SUCCESS, result
    assert "a restart of the node interrupted the scavenge" in result["notes"][0]
    assert single.said().count("started scavenging") == 2


def test_who_has_only_waited_for_one_that_was_stopped_has_scavenged_nothing(start, run_module, monkeypatch) -> None:
    single, look = start("24.10.4", 300.0), server_scavenge.Scavenge._poll_outcome
    assert post() == 200

    def stop_first(self: server_scavenge.Scavenge) -> str:
        running = json.loads(curl(f"{URL}/admin/scavenge/current", *USER, "-H", "Accept: application/json")[1])
        if running["scavengeId"]:
            assert curl(f"{URL}/admin/scavenge/{running['scavengeId']}", *USER, "-X", "DELETE")[0] == 200
        return look(self)

    monkeypatch.setattr(server_scavenge.Scavenge, "_poll_outcome", stop_first)
    done = run_module("es_scavenge", single.task())
    assert done["failed"]
    assert "the scavenge that was under way was stopped, and none was started" in done["msg"]
    assert not (single.data / LAST_SCAVENGE).exists()


def points(single: Single) -> list[str]:
    return re.findall(r"(?:Using existing|Adding new) scavenge point \d+", single.said())


@pytest.mark.parametrize("version", ["23.10.6", "24.10.4"])
def test_a_node_that_has_lost_its_progress_scavenges_up_to_a_new_point(start, run_module, version: str) -> None:
    single = start(version, 0.0)
    assert run_module("es_scavenge", single.task())["notes"] == []
    assert points(single) == ["Adding new scavenge point 0"]
    shutil.rmtree(single.data / "index/scavenging")  # as after restore, clone or replace
    assert run_module("es_scavenge", single.task())["notes"] == []
    assert points(single)[1:] == ["Using existing scavenge point 0", "Adding new scavenge point 1"]
    shutil.rmtree(single.data / "index/scavenging")
    assert run_module("es_scavenge", single.task(sync_only=True))["changed"]
    assert points(single)[3:] == ["Using existing scavenge point 1"]


@pytest.mark.parametrize("is_apart", [False, True])
def test_nothing_begins_without_space_for_the_largest_table(start, run_module, tmp_path: Path, is_apart: bool) -> None:
    single = start("24.10.4")
    with tempfile.TemporaryDirectory(dir="/dev/shm" if is_apart else tmp_path) as other:  # noqa: S108 (another disk)
        index = Path(other) if is_apart else single.data / "index"
        index.mkdir(exist_ok=True)
        with (index / "a-table").open("wb") as table:
            table.truncate(2 * shutil.disk_usage(index).free)  # sparse
        refused = run_module("es_scavenge", single.task(index=str(index) if is_apart else None))
        (index / "a-table").unlink()
    assert "tables of the index next to the old ones" in refused["msg"]
    assert "SCAVENGING" not in single.said()


def silent(send: t.Callable[..., object]) -> t.Callable[..., t.NoReturn]:
    """Real nodes gave no answer to DELETE in 25 and 60 s, and had stopped (3 of 8)."""

    def run(*arguments: t.Any, **more: t.Any) -> t.NoReturn:
        send(*arguments, **more)
        raise GossipError("no answer within 5 s")

    return run


@pytest.mark.parametrize("version", ["23.10.6", "24.10.4"])
def test_it_is_stopped_also_where_the_request_gets_no_answer(start, run_module, monkeypatch, version: str) -> None:
    single = start(version, 300.0)
    assert run_module("es_scavenge", single.task(state="stopped")).items() >= {"changed": False}.items()
    assert post() == 200
    monkeypatch.setattr(Admin, "send", silent(Admin.send))
    assert run_module("es_scavenge", single.task(state="stopped"))["changed"]
    assert json.loads(curl(f"{URL}/admin/scavenge/current", "-H", "Accept: application/json")[1])["scavengeId"] == ""


@pytest.mark.parametrize(("version", "options"), [("3.4.0", {}), ("24.10.4", {"DisableAdminUi": True})])
def test_nodes_without_a_way_to_stop_it_say_so(start, run_module, version: str, options: dict[str, object]) -> None:
    refused = run_module("es_scavenge", start(version, **options).task(state="stopped"))
    assert "does not say which scavenge runs, so it cannot be stopped" in refused["msg"]


def test_nothing_begins_without_space_or_password_or_with_a_chunk_size_of_its_own(
    start, run_module, monkeypatch
) -> None:
    single = start("24.10.4", ChunkSize=1048576)
    assert "it runs with ChunkSize 1048576" in run_module("es_scavenge", single.task())["msg"]
    with monkeypatch.context() as patch:
        patch.setattr(server_scavenge, "NEEDED_BYTES", 2**60)
        assert "MiB are free in" in run_module("es_scavenge", single.task())["msg"]
    assert "SCAVENGING" not in single.said()
    single.kill()
    single = start("3.4.0")
    assert "this needs a user of the database" in run_module("es_scavenge", single.task(password=None))["msg"]
    refused = run_module("es_scavenge", single.task(**{"password": "not-that"}))
    assert "the password of user admin is wrong" in refused["msg"]


def test_a_node_that_the_cluster_needs_is_not_scavenged(run_module, tmp_path: Path) -> None:
    states = {"127.0.117.11": "Master", "127.0.117.12": "Slave"}
    with Cluster({**states, "127.0.117.13": "Slave dead"}) as nodes:
        endpoints = [{"name": f"n{number}", "address": f"{ip}:2113"} for number, ip in enumerate(nodes.states, 1)]
        cluster = {"name": "orders", "endpoints": endpoints, "cluster_size": 3}
        task = {"name": "n2", "data": str(tmp_path), "password": ADMIN[1], "cluster": cluster}
        refused = run_module("es_scavenge", task)
    assert "not scavenged: if this node failed in the meantime, the cluster could not do without it" in refused["msg"]
    assert "no-majority" in refused["codes"]
    assert nodes.changes() == []


def test_without_managers_it_and_a_stop_keep_each_other_away(monkeypatch) -> None:
    monkeypatch.setattr(job_lock, "CLAIM_WAIT_S", 0.5)
    with Cluster({"127.0.117.21": "Leader", "127.0.117.22": "Follower"}, is_modern=True) as nodes:
        given = {"name": "orders", "endpoints": nodes.endpoints, "owner": "me"}
        first, second = (Target(Endpoint.parse(address)) for address in nodes.endpoints)
        scavenge_of_first, stop_of_second = job_lock.Exclusive(given, "not scavenged"), Claim([second.address])
        with scavenge_of_first.held(first):
            assert [rival.host for rival in stop_of_second.attempt([first.address])] == ["127.0.0.1"]
        assert stop_of_second.attempt([first.address]) == []
        refused = pytest.raises(
            LeaseHeld, match="not scavenged: a stop or other work with the data is in progress, on 127"
        )
        with refused, scavenge_of_first.held(first):
            pytest.fail("both had it")
        stop_of_second.drop()


@pytest.mark.parametrize("version", ["23.10.6", "24.10.4"])
def test_a_first_scavenge_point_that_comes_late_costs_only_a_second_run(
    start, run_module, monkeypatch, version: str
) -> None:
    monkeypatch.setenv("LAB_SCAVENGE_POINT_IS_LATE", "yes")
    single = start(version, 0.1)
    result = run_module("es_scavenge", single.task())
    assert "failed" not in result, result
    assert "NullReferenceException" in single.said()
    assert next(single.data.rglob("scavenging.db")).read_text() == "0"
