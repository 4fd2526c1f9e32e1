# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook definitions with an inventory as people keep it: queries in files beside it, and a slip now and then."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.doubles.admin import Nodes
from tests.integration.admin.test_users import OTHER, SECRET, playbook

STATES = {"127.0.213.11": "Slave", "127.0.213.12": "Master", "127.0.213.13": "Slave"}
QUERY = "fromStream('bücher').when({})"
DEFINED = {
    "eventstore_admin_password": SECRET,
    "eventstore_users": [{"name": "ops", "password": OTHER}],
    "eventstore_default_acl": {"user_streams": {"write": ["ops"]}},
    "eventstore_projections": [
        {"name": "marked", "file": "projections/marked.js"},
        {"name": "wide", "file": "projections/wide.js"},
        {"name": "former", "file": "projections/deleted.js", "state": "absent"},
    ],
}


@pytest.mark.slow  # integration/admin/test_definitions.py
def test_files_beside_the_inventory_and_slips(tmp_path: Path) -> None:
    hosts = {f"node{number}": {"eventstore_int_ip": ip} for number, ip in enumerate(STATES, 1)}
    variables = {
        "eventstore_version": "3.4.0",
        "eventstore_cluster_mode": "nodes",
        "eventstore_discovery": "seeds",
        **DEFINED,
    }

    def run(book: str, *arguments: str, fails: bool = False, **given: object) -> str:
        group = {"hosts": hosts, "vars": {**variables, **given}}
        said = playbook(tmp_path, f"playbooks/{book}.yml", *arguments, fails=fails, eventstore=group)
        assert SECRET not in said
        assert OTHER not in said
        return " ".join(said.split())

    with Nodes(dict(STATES)) as nodes:
        missing = [{"name": "totals", "query": "{{ lookup('ansible.builtin.file', 'missing.js') }}"}]
        run("render", "-e", f"render_directory={tmp_path}/files", eventstore_projections=missing)
        assert f"there is no file {tmp_path}/projections/marked.js" in run("definitions", fails=True)
        (tmp_path / "projections").mkdir()
        (tmp_path / "projections/marked.js").write_text(QUERY, "utf-8-sig")
        (tmp_path / "projections/wide.js").write_text(QUERY, "utf-16")
        said = run("definitions", fails=True, eventstore_default_acl={"user_stream": {"write": []}})
        assert "default_acl has the unknown key user_stream: write user_streams" in said
        said = run("definitions", "--check")
        assert "projection marked would be changed: created" in said
        assert "user_streams.write_metadata" in said
        assert nodes.changes() == []
        run("definitions")
        for name in ("marked", "wide"):
            assert nodes.definitions.answer("GET", f"/projection/{name}/query", None)[1]["query"] == QUERY
