# SPDX-License-Identifier: GPL-3.0-or-later
"""A whole migration and its way back, from three nodes to a single one. tests/faults/simulation has the failures."""

from __future__ import annotations

import uuid

from tests.plays import default_cluster
from tests.plays.default_cluster import ATOMPUB, Project
from tests.support.default_site import append, ask, log_in, stored

project = default_cluster.project
OLD_IPS, NEW_IP = [f"127.1.92.2{number}" for number in (1, 2, 3)], "127.1.92.11"
OLD, NEW = f"{OLD_IPS[0]}:2113", f"{NEW_IP}:2113"


def test_a_cluster_migrates_with_its_events_and_returns(project: Project) -> None:
    play, home = project.play, project.folder / "old/old1"
    small_chunks = {"LAB_CHUNK_BYTES": "4096"}
    project.add("old", OLD_IPS, "3.4.0", eventstore_cluster_mode="nodes", eventstore_environment=small_chunks)
    project.add("new", [NEW_IP], "26.0.4", eventstore_migrate_from="old", **ATOMPUB)
    of_old = project.fetch_login(play("site", "old"))
    play("site", "new")
    events = [str(uuid.uuid4()) for _event in range(30)]
    assert {append(of_old, OLD, event) for event in events} == {201}
    files = {path: path.read_bytes() for path in (home / "data/chunk-000000.000000", home / "config/cluster.secrets")}
    assert (home / "data/chunk-000001.000000").exists()

    said = play("migrate", "new", stop_cluster="old")
    assert "proved equal to that of old" in said
    assert "were not checked for findings" not in said
    assert f"Clients connect with: esdb://{NEW}?tls=true" in said
    # admin keeps the password that the old cluster's applications know, so the playbooks get a user of their own.
    of_new = project.fetch_login(said)
    of_application = of_old._replace(ca_file=of_new.ca_file)
    assert (of_new.user, of_new.scheme) == ("ansible", "https")
    assert log_in(NEW, of_new, of_application, of_new.with_default_password()) == [200, 200, 401]
    assert ask(of_new._replace(password=""), NEW, "/streams/test", "-H", "Accept: application/json")[0] == 401
    assert all(event in stored(of_application, NEW) for event in events)
    assert {path: path.read_bytes() for path in files} == files
    assert "Only one of the two clusters may run" in play("start", "old", release_hold="old1,old2,old3", fails=True)
    assert [ask(of_old, f"{ip}:2113", "/info")[0] for ip in OLD_IPS] == [0, 0, 0]

    assert append(of_application, NEW, late := str(uuid.uuid4())) == 201
    play("remove", "new", stop_cluster="new")  # it has no hold, so site could start it beside the old cluster
    assert "without a hold" in play("migrate", "new", migrate_back=True, stop_cluster="new", lost="new1", fails=True)
    play("site", "new")
    assert log_in(NEW, of_new) == [200]
    assert "have written 1 event to new" in play("migrate", "new", migrate_back=True, stop_cluster="new")
    assert not project.list_processes("new", "new1")
    assert events[-1] in stored(of_old, OLD)
    assert late not in stored(of_old, OLD)

    play("remove", "new", stop_cluster="new")
    assert "Only one of the two clusters may run" in play("site", "new", fails=True)
    assert "-e database_remove_data=new" in play("migrate", "new", fails=True)
    assert not project.list_processes("new", "new1")
    play("remove", "new", stop_cluster="new", database_remove_data="new")
    assert not list((project.folder / "new").rglob("*.hold"))
