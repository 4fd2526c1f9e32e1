# SPDX-License-Identifier: GPL-3.0-or-later
"""Work with the data of a Windows host is kept apart from other work and from stops."""

from __future__ import annotations

import contextlib
import types
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import claim, job_lock, peers
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import work
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import Mirror, open_mirror
from tests.unit.plugin_utils.windows.in_memory import NOW, MemoryHost

DATA = {"d:\\db\\writer.chk": b"end"}
ENDPOINTS = [{"name": "n", "address": "10.0.0.1:2113"}, {"name": "m", "kind": "manager", "address": "10.0.0.1:30778"}]


@pytest.fixture(autouse=True)
def _no_connections(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(claim.Claim, "_reach", lambda _self, _endpoint: "")


@contextlib.contextmanager
def lock(host: MemoryHost) -> t.Iterator[Mirror]:
    with open_mirror(host) as mirror, work.lock_directory(mirror, mirror.mount("d:\\db"), "locked"):
        yield mirror


@pytest.mark.parametrize(
    ("holder", "age_s", "probed", "is_void"),
    [
        ("elsewhere-7", 899, ProcessLookupError, False),
        ("elsewhere-7", 900, None, True),
        ("{here}-07", 0, ProcessLookupError, True),
        ("{here}-07", 0, PermissionError, False),
        ("{here}-07", 0, None, False),
        ("{here}-copy", 0, ProcessLookupError, False),
    ],
)
def test_a_lock_holds_until_it_is_stale_or_its_process_is_known_to_have_ended(
    monkeypatch: pytest.MonkeyPatch, holder: str, age_s: int, probed: type[OSError] | None, is_void: bool
) -> None:
    def probe(pid: int, signal: int) -> None:
        assert (pid, signal) == (7, 0)
        if probed:
            raise probed

    monkeypatch.setattr("os.kill", probe)
    path = "d:\\db\\.es-lock-" + holder.format(here=work._identify_controller())
    host = MemoryHost({**DATA, path: b""})
    host.times = {path: NOW - age_s, "d:\\db\\writer.chk": 0}
    with contextlib.nullcontext() if is_void else pytest.raises(ServiceError, match="locked"), lock(host):
        assert len(host.files) == 2
    assert host.files == (DATA if is_void else {**DATA, path: b""})


def test_a_lock_is_renewed_each_minute_and_its_loss_ends_the_work(
    monkeypatch: pytest.MonkeyPatch, clock: list[float]
) -> None:
    monkeypatch.setattr(work, "time", types.SimpleNamespace(time=lambda: clock[0]))
    host = MemoryHost(DATA)
    with lock(host) as mirror:
        (path,), db = host.changed, mirror.mount("d:\\db")
        for clock[0], writes in ((60, 1), (61, 2), (62, 2)):
            mirror.make_directories(db)
            assert host.changed == [path] * writes
        del host.files[path]
        clock[0] = 2000
        with pytest.raises(ServiceError, match="another one has taken its lock"):
            mirror.remove_scratch(db)
    assert (host.files, mirror.keepers) == (DATA, [])


@pytest.mark.parametrize(
    ("machines", "takes"),
    [
        ({}, 0),
        ({"windows": True, "linux": False}, 0),
        ({"windows": True, "linux": True}, 2),
        ({"linux": True, "windows": True}, 2),
    ],
)
def test_the_lease_is_taken_and_renewed_where_a_built_in_manager_grants_it(
    monkeypatch: pytest.MonkeyPatch, clock: list[float], machines: dict[str, bool], takes: int
) -> None:
    host, lease = MemoryHost(DATA), mock.Mock()
    monkeypatch.setattr(peers, "LeaseClient", lambda *_managers, **_names: lease)
    monkeypatch.setattr(job_lock, "time", types.SimpleNamespace(monotonic=lambda: clock[0]))
    host.answers["EsConnections"] = "CONNECTIONS:"
    if machines:
        host.plan = {"hosts": {name: {"platform": name, "manager": has} for name, has in machines.items()}}
    with open_mirror(host) as mirror:
        job = work.WindowsExclusive(mirror, mirror.mount("d:\\db"), {"name": "c", "endpoints": ENDPOINTS}, "refused")
        with job.held(job.target("n")) as keep:
            assert host.list_names("d:\\db")[0].startswith(".es-lock-")
            clock[0] += 3600
            keep()
    assert (lease.take.call_count, mirror.keepers, host.files) == (takes, [], DATA)


def test_a_rival_is_an_open_connection_to_the_node_from_a_reserved_port() -> None:
    host = MemoryHost()
    rows = [
        "Established 10.0.0.1:2113 10.0.0.2:700",
        "CloseWait [::1]:2113 [::2]:1023",
        "TimeWait 10.0.0.1:2113 10.0.0.3:701",
        "Established 10.0.0.1:12113 10.0.0.4:702",
        "Established 10.0.0.1:2113 10.0.0.5:1024",
    ]
    host.answers["EsConnections"] = "CONNECTIONS:" + "|".join(rows)
    own = work._ControllerClaim(host, Endpoint("10.0.0.1", 2113))
    own._port = 700
    assert own.rivals() == [Endpoint("10.0.0.2", 700), Endpoint("::2", 1023)]
    own._held.append(mock.Mock())
    assert own.rivals() == [Endpoint("::2", 1023)]
