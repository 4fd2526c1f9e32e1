# SPDX-License-Identifier: GPL-3.0-or-later
"""What adopt, site and status find out about a container, and what they advise."""

from __future__ import annotations

import os
import shutil
import typing as t
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.filter.es_plan import es_plan
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import find_servers
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import attach, dotnet
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.unmanaged import drop_refused_remedies
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import contents, standing
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import unmanaged
from tests.doubles.shared_repository import Bucket, bucket
from tests.doubles.steps import make_task
from tests.unit.module_utils.recovery.jobs.test_continuous_stopped import keep_open

if t.TYPE_CHECKING:
    from pathlib import Path

__all__ = ["bucket"]


class Container:
    """A process of any name that has a database open, and answers at ``ip`` as ``version``."""

    def __init__(self, db: Path) -> None:
        self.db, self.ip, self.version = db, "127.0.0.1", "24.10.14-prerelease"

    def sweep(self, peers: ClusterClient) -> SimpleNamespace:
        target = peers.targets[0]
        own = SimpleNamespace(epoch_id=Log(self.db).epochs[-1].id, is_master=True)
        view = SimpleNamespace(target=target, own=own, listed=[own], es_version=self.version, text="refused")
        if target.address != Endpoint(self.ip, 2113):
            view.own, view.es_version = None, ""
        return SimpleNamespace(views=[view])

    def make_action(self, **variables: object) -> t.Any:
        given = {"managed": False, "version": "24.10.14", "data_dir": str(self.db), "root": "/nowhere", **variables}
        host = {"ansible_connection": "local", **{f"eventstore_{name}": value for name, value in given.items()}}
        action = make_task({"inventory_hostname": "localhost"}, check=True)
        action.plan = es_plan(["localhost"], {"localhost": host})
        assert action.plan["problems"] == []
        return action

    def inspect(self, *, with_software: bool = False, **variables: object) -> t.Any:
        return unmanaged.inspect(self.make_action(**variables), registers=False, with_software=with_software)


@pytest.fixture
def container(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Container]:
    found = Container(bucket.deploy("es1").db)
    monkeypatch.setattr(attach, "RESTART_S", 0)
    monkeypatch.setattr(attach, "_check_host", lambda _node: ())
    monkeypatch.setattr(procfs, "is_of_container", lambda pid: procfs.parent(pid) == os.getpid())
    monkeypatch.setattr(locations, "find_outside", lambda _pid, inside: inside)
    with keep_open(found.db / "writer.chk", "r+b"), mock.patch.object(ClusterClient, "sweep", autospec=True) as sweep:
        sweep.side_effect = found.sweep
        yield found


@pytest.mark.parametrize("address", ["192.0.2.1", "localhost"])
def test_an_image_built_from_source_is_found_at_its_port_on_loopback(container: Container, address: str) -> None:
    assert find_servers.describe_volume(address) == {
        "eventstore_managed": False,
        "eventstore_data_dir": str(container.db),
        "eventstore_version": "24.10.14",
        "eventstore_node_port": 2113,
        "eventstore_int_ip": "127.0.0.1",
        "eventstore_query_from": "machines",
    }
    found = container.inspect()
    assert found["mismatches"] == found["versions"] == found["warnings"] == []


@pytest.mark.parametrize(
    ("planned", "running", "is_refused"),
    [("24.10.14", "26.0.3.1", False), ("22.10.5", "23.10.8", False), ("24.10.14", "23.10.8", True)],
)
def test_another_version_is_refused_only_if_it_can_do_less(container: Container, planned, running, is_refused) -> None:
    container.version = running
    found = container.inspect(version=planned)
    assert (bool(found["versions"]), bool(found["warnings"])) == (is_refused, not is_refused)


def test_the_exporter_learns_the_address_of_an_older_node(container: Container) -> None:
    ((_path, text),) = unmanaged.list_files(container.make_action(version="21.10.11", node_port=2114))
    assert {"ExtIp: 127.0.0.1", "HttpPort: 2114"} <= set(text.splitlines())


def test_a_running_node_is_not_to_be_started(container: Container, tmp_path: Path) -> None:
    hint = container.inspect(int_ip="192.0.2.1")["mismatches"][0]["hint"]
    assert ("127.0.0.1:2113:2113" in hint, "Start" in hint) == (True, False)
    assert "Start the node" in container.inspect(int_ip="192.0.2.1", data_dir=str(tmp_path))["mismatches"][0]["hint"]


def test_the_containers_own_address_does_not_last(container: Container, monkeypatch: pytest.MonkeyPatch) -> None:
    assert "127.0.0.1" in attach._list_addresses(os.getpid())
    container.ip = "192.0.2.2"
    assert container.inspect(int_ip=container.ip)["warnings"] == []  # as behind NAT
    monkeypatch.setattr(attach, "_list_addresses", lambda pid: set() if pid == os.getpid() else {container.ip})
    assert "container's own address" in container.inspect(int_ip=container.ip)["warnings"][0]


def test_all_advice_leads_back_to_the_events_of_a_lost_volume(container: Container, bucket: Bucket) -> None:
    (former := bucket.deploy("es1")).write("a")
    former.back_up()
    volume = shutil.copytree(former.db, bucket.folder / "volumes" / ("0a" * 32) / "_data")
    found = container.inspect(data_dir=str(volume))
    assert "anonymous volume" in found["warnings"][0]
    assert f"events are still in {volume}" in found["mismatches"][0]["hint"]
    database = contents.identify_database(["es1"], {"es1": container.inspect()})
    assert "backup_export" in " ".join(contents.describe(bucket.open().rclone, database, is_unmanaged=True))
    assert "backup_export" in drop_refused_remedies(standing.Defect.OTHER_DATABASE.report("orders").facts())["hint"]


def test_a_copy_is_not_called_another_database(container: Container, tmp_path: Path) -> None:
    found = container.inspect(data_dir=str(shutil.copytree(container.db, tmp_path / "copy")))
    assert found["mismatches"][0]["hint"].endswith(f"with its data in {container.db}")


def test_a_host_without_icu_cannot_run_a_drill(container: Container, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(dotnet, "_ICU_LIBRARIES", ["absent"])
    assert "libicu" in container.inspect(with_software=True)["warnings"][0]
    invariant = {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1"}
    assert container.inspect(with_software=True, environment=invariant)["warnings"] == []


@pytest.mark.parametrize("runs", [True, False])
def test_a_node_that_does_not_answer_is_down_only_if_no_process_has_its_data_open(
    container: Container, monkeypatch: pytest.MonkeyPatch, runs: bool
) -> None:
    if not runs:
        monkeypatch.setattr(procfs, "all_pids", lambda: iter(()))
    assert container.inspect(node_port=2114)["nodes"][0]["is_down"] is not runs
