# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks and the playbooks for a node with TLS that the collection has not deployed."""

from __future__ import annotations

import json
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import tls
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import attach
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import units
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from tests.doubles import host_python
from tests.integration.lab import modern_nodes
from tests.integration.lab.nodes import until
from tests.support.ansible_runs import run_playbook

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="unmanaged nodes need root")
IP, VERSION = "127.0.149.1", "26.1.0"


@pytest.fixture
def db(tmp_path: Path) -> t.Iterator[Path]:
    nodes = modern_nodes.ModernNodes(modern_nodes.build(VERSION, tmp_path), tmp_path, [IP])
    nodes.environment["LAB_CHUNK_BYTES"] = "65536"
    nodes.secure()
    nodes.start()
    try:
        until("a write", lambda: nodes.write(1, stream="orders", user=modern_nodes.ADMIN).status == 201)
        yield tmp_path / "1/db"
    finally:
        nodes.close()
        shutil.rmtree(state_files.locate_outside(tmp_path / "1/db"), ignore_errors=True)


def test_an_inventory_must_describe_the_node_that_answers(
    db: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    trust = {"ca": tls.read_ca_certificates(f"{tmp_path}/1/certs/ca")}
    cluster = {"name": "orders", "endpoints": [{"address": f"{IP}:2113", "server_name": IP}], "tls": trust}
    right = {"name": "database", "data": str(db), "index": None, "version": VERSION, "config_dir": str(tmp_path)}

    def refuse(**changes: object) -> str:
        found = attach.inspect(
            t.cast("t.Any", {**right, "cluster": cluster, "units": "es-orders-job", **changes}), registers=False
        )
        return " ".join(
            each["text"] for key in ("problems", "mismatches", "versions", "outdated") for each in found[key]
        )

    assert refuse() == ""
    monkeypatch.setattr(attach, "RESTART_S", 0)
    assert refuse(version="26.0.4") == ""
    assert "no node answers" in refuse(cluster={**cluster, "tls": None})
    assert "is not the index" in refuse(index=str(tmp_path / "typo"))
    assert "does not have the log" in refuse(data=str(shutil.copytree(db, tmp_path / "copy")))
    (tmp_path / "copy/indexmap").touch()
    assert "is not the index" in refuse(index=str(tmp_path / "copy"))
    (tmp_path / "jobs.json").write_text('{"nodes": [{"data": "/former"}]}')
    assert "still use /former" in refuse()
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    for name, text in units.render_units(
        "es-orders-job", ["job", "--config", "/other/jobs.json"], {"backup": ""}
    ).items():
        (tmp_path / name).write_text(text)
    assert "which use /other/jobs.json" in refuse()
    (tmp_path / "jobs.json").write_text('{"cluster": {"name": "billing"}}')
    assert "has the jobs of billing" in refuse()
    for name in ("database.yaml", "database.yaml.data"):
        (tmp_path / name).write_text(str(db))
    assert "the collection has deployed" in refuse()


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("rclone"), reason="needs rclone")
def test_the_playbooks_change_nothing_of_the_node(db: Path, tmp_path: Path) -> None:
    given = {"managed": False, "version": VERSION, "int_ip": IP, "data_dir": db, "certificates": tmp_path / "1/certs"}
    given |= {name: tmp_path / name for name in ("root", "config_dir", "backup_repository")}
    host = {"ansible_connection": "local", "ansible_python_interpreter": host_python.install(tmp_path / "python")}
    variables = {
        f"eventstore_{name}": value
        for name, value in {**given, "admin_password": "changeit", "backup_passphrase": "a-long-passphrase"}.items()
    }
    (tmp_path / "hosts.json").write_text(
        json.dumps({"eventstore": {"hosts": {"es1": host}, "vars": variables}}, default=str)
    )
    (tmp_path / "backup_repository").mkdir()

    def play(name: str, options: str = "{}", status: int = 0) -> str:
        done = run_playbook("-i", tmp_path / "hosts.json", f"eventstore.cluster.{name}", "-e", options)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout

    def look() -> dict[Path, tuple[bytes, int]]:
        return {path: (path.read_bytes(), path.stat().st_nlink) for path in db.rglob("*") if path.is_file()}

    before = look()
    play("site")
    assert "changed=1" not in play("site")
    for name in ("backup", "backup_verify", "verify_data"):
        play(name)
    assert "Last backup verification: " in play("status")
    play("backup_export", f"backup_name=latest export_path={tmp_path}/export")
    assert b"orders" in [event.stream for event in Log(tmp_path / "export").read_events()]
    play("remove", "database_remove_data=cluster1", status=2)
    play("remove")
    assert (look(), os.listdir(tmp_path / "config_dir")) == (before, [])
