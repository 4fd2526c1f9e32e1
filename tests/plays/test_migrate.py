# SPDX-License-Identifier: GPL-3.0-or-later
"""A whole migration and its way back, from three nodes to a single one. tests/faults/simulation has the failures."""

from __future__ import annotations

import uuid
from pathlib import Path

import yaml

from tests.plays.migration import provide_group
from tests.support.ansible_runs import run_playbook
from tests.support.lab_site import ROOT, append, curl, stored

OLD_NODES = [f"127.1.92.2{number}" for number in (1, 2, 3)]
OLD, NEW = OLD_NODES[0], "127.1.92.11"
OLD_PASSWORD = "of-the-old-admin"  # noqa: S105


def test_a_cluster_migrates_with_its_events_and_returns(tmp_path: Path) -> None:
    def play(playbook: str, group: str, *options: str, fails: bool = False) -> str:
        given = [ROOT / f"playbooks/{playbook}.yml", "-i", "hosts.yml", "-v"]
        for option in (f"eventstore_inventory_group={group}", *options):
            given += ["-e", option]
        done = run_playbook(*given, cwd=tmp_path, home=tmp_path / "home", timeout=None)
        said = done.stdout + done.stderr
        assert bool(done.returncode) == fails, said
        assert OLD_PASSWORD not in said
        return said

    def log_in(ip: str, password: str) -> int:
        return curl(f"http://{ip}:2113/users/$current", "-u", f"admin:{password}")[0]

    of_old = {"eventstore_cluster_mode": "nodes", "eventstore_environment": {"LAB_CHUNK_BYTES": "4096"}}
    of_new = {
        "eventstore_migrate_from": "old",
        "eventstore_tls": "insecure",
        "eventstore_database_options": {"EnableAtomPubOverHttp": True},
    }
    with (
        provide_group(tmp_path, "old", OLD_NODES, "3.4.0", eventstore_admin_password=OLD_PASSWORD, **of_old) as old,
        provide_group(tmp_path, "new", [NEW], "26.0.4", **of_new) as new,
    ):
        (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"old": old, "new": new}))
        play("site", "old")
        play("site", "new")
        events = [str(uuid.uuid4()) for _event in range(30)]
        assert {append(f"{OLD}:2113", event) for event in events} == {201}
        files = {path.name: path.read_bytes() for path in (tmp_path / "old/old1/data").glob("chunk-000000.*")}
        assert files
        assert (tmp_path / "old/old1/data/chunk-000001.000000").exists()

        said = play("migrate", "new", "stop_cluster=old")
        assert "proved equal to that of old" in said
        assert "were not checked for findings" not in said
        assert f"Clients connect with: esdb://{NEW}:2113?tls=false" in said
        assert all(event in stored(f"{NEW}:2113") for event in events)
        assert {name: (tmp_path / "old/old1/data" / name).read_bytes() for name in files} == files
        assert "Only one of the two clusters may run" in play("start", "old", "release_hold=old1,old2,old3", fails=True)
        assert [curl(f"http://{ip}:2113/info")[0] for ip in OLD_NODES] == [0, 0, 0]

        assert append(f"{NEW}:2113", late := str(uuid.uuid4())) == 201
        play("remove", "new", "stop_cluster=new")  # it has no hold, so site could start it beside the old cluster
        assert "without a hold" in play(
            "migrate", "new", "migrate_back=true", "stop_cluster=new", "lost=new1", fails=True
        )
        play("site", "new")
        assert "have written 1 event to new" in play("migrate", "new", "migrate_back=true", "stop_cluster=new")
        assert curl(f"http://{NEW}:2113/info")[0] == 0
        assert log_in(OLD, OLD_PASSWORD) == 200
        assert events[-1] in stored(f"{OLD}:2113")
        assert late not in stored(f"{OLD}:2113")

        play("remove", "new", "stop_cluster=new")
        assert "Only one of the two clusters may run" in play("site", "new", fails=True)
        assert "-e database_remove_data=new" in play("migrate", "new", fails=True)
        assert curl(f"http://{NEW}:2113/info")[0] == 0
        play("remove", "new", "stop_cluster=new", "database_remove_data=new")
        assert not list((tmp_path / "new").rglob("*.hold"))
