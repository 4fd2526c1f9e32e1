# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup of one cluster with which a node of another starts: each user logs in, or does not."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import trial_start
from tests.doubles import restored_node
from tests.doubles.certificates import authority
from tests.integration.lab.modern_nodes import ModernNodes, build, until
from tests.integration.lab.nodes import Nodes
from tests.support.lab_site import curl
from tests.unit.module_utils.recovery.restore.steps.test_clone_task import make_copy

IP = "127.0.124.1"
OLD, NEW = "of-production", "of-staging"


@pytest.mark.parametrize("version", ["3.4.0", "24.10.4"])
def test_no_password_of_the_first_cluster_works_in_the_clone(
    tmp_path: Path, run_module, monkeypatch, version: str
) -> None:
    monkeypatch.setattr(trial_start, "READ_S", 5.0)
    program = build(version, tmp_path / "software")
    is_legacy = server_traits.traits(version).managers
    single: t.Any = Nodes(program, tmp_path, [IP], ClusterSize=1, GossipSeed=[]) if is_legacy else None
    single = single or ModernNodes(program, tmp_path, [IP])
    trust: dict[str, object] = {}
    if not is_legacy:
        single.secure()
        trust = {"tls": {"ca": authority().certificate_pem.decode()}}
        (tmp_path / "ca.crt").write_bytes(authority().certificate_pem)
    address = f"{IP}:2113"
    web = address if is_legacy else f"https://{address}"

    def ask(path: str, user: str, *more: str) -> int:
        return curl(f"{web}{path}", "-u", user, "--cacert", str(tmp_path / "ca.crt"), *more)[0]

    def post(path: str, body: dict[str, object]) -> int:
        return ask(path, "admin:changeit", "-d", json.dumps(body), "-H", "Content-Type: application/json")

    def logs_in(name: str, password: str) -> bool:
        return ask("/users/$current", f"{name}:{password}") == 200

    data = str(tmp_path / "1" / ("data" if is_legacy else "db"))
    endpoints = [{"name": "n1", "address": address}]
    path = str(tmp_path / "backups")
    production = {"name": "orders", "endpoints": endpoints, "cluster_size": 1, **trust}
    staging = {**production, "name": "staging"}
    try:
        single.start(1)
        until("it has users", lambda: logs_in("admin", "changeit"))
        for name in ("app", "report"):
            user = {"loginName": name, "fullName": name, "groups": [], "password": OLD}
            assert post("/users/", user) == 201
        assert post("/users/admin/command/reset-password", {"newPassword": OLD}) == 200
        made = run_module("es_backup", {"name": "n1", "data": data, "path": path, "cluster": production})
        assert made.get("changed"), made
        single.close()
        task = {
            "name": "n1",
            "source": "orders",
            "backup": Path(made["directory"]).name,
            "path": path,
            "executable": str(program),
            "version": version,
            "options": {"Db": data, **({} if is_legacy else single.files(1))},
            "password": NEW,
            "users": [{"name": "report", "password": NEW}, {"name": "ops", "groups": ["$ops"]}],
            "timeout": 60,
            "cluster": staging,
        }
        before = sorted(tmp_path.rglob("*"))
        assert "the new password of admin is missing" in make_copy({**task, "password": None})["msg"]
        assert "msg" not in make_copy(task, check=True)
        assert sorted(tmp_path.rglob("*")) == before
        refused = make_copy({**task, "backup_password": "wrong"})
        assert "Set clone_password to the password of admin" in refused["msg"]
        cloned = make_copy({**task, "backup_password": OLD})
        assert sorted(cloned.get("changes", cloned)) == ["app: disabled", "ops: disabled", "report: password"]
        restore = {"name": "n1", "data": data, "path": path, "version": version, "cluster": staging}
        assert restored_node.restore_backup({**restore, "backup": cloned["backup"]})["changed"]
        single.start(1)
        until("it has users", lambda: logs_in("admin", NEW))
        assert logs_in("report", NEW)
        for name, password in (("admin", OLD), ("ops", "changeit"), ("app", OLD), ("report", OLD)):
            assert not logs_in(name, password), name
    finally:
        single.close()
    assert not list((tmp_path / "backups").glob("*/.*"))
