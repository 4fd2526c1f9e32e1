# SPDX-License-Identifier: GPL-3.0-or-later
"""Slips in the values of variables: a mistyped key gets the nearest right one, and a harmless repetition passes."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import format_problem_lines
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.summary import format_machine_notes
from tests.unit.module_utils.deploy.plan.test_licence import planned


@pytest.mark.parametrize(
    ("variables", "said"),
    [
        ({"eventstore_turn": {"canery": True}}, "has the unknown key canery: write canary"),
        ({"eventstore_nodes": [{"name": "database", "data_dr": "/srv"}]}, "Write data_dir"),
        ({"eventstore_nameservers": ["127.0.0.10", "127.0.0.10:54"]}, "only one port per address is queried"),
    ],
)
def test_a_slip_is_refused(variables, said):
    assert said in "".join(format_problem_lines(planned("4.1.4", **variables)["problems"]))


@pytest.mark.parametrize("second", ["127.0.0.10", "127.0.0.10:53"])
def test_the_same_name_server_twice_is_planned(second):
    assert planned("4.1.4", eventstore_nameservers=["127.0.0.10", second])["problems"] == []


@pytest.mark.parametrize(
    ("version", "options"),
    [
        ("24.10.4", {"AdvertiseHostToClientAs": "lb.example.test", "AdvertiseNodePortToClientAs": 443}),
        ("22.10.5", {"AdvertiseHostToClientAs": "lb.example.test"}),
    ],
)
def test_one_address_of_all_nodes_for_clients_is_advised_against(version, options):
    made = planned(version, eventstore_database_options=options)
    (line,) = format_machine_notes({host: machine["notes"] for host, machine in made["hosts"].items()})
    assert line.startswith(
        "- node1, node2, node3: database: 3 nodes advertise the same address to clients, lb.example.test:"
    )
    assert planned(version)["hosts"]["node1"]["notes"] == []


@pytest.mark.parametrize("cron", ["30 2 * * *", "*/5 * * * mon-fri", "@daily"])
def test_a_schedule_for_cron_is_refused_on_the_controller(cron):
    problem = planned("24.10.4", eventstore_scavenge_schedule=cron)["problems"][0]
    assert f"eventstore_scavenge_schedule is {cron!r}, a cron schedule; expected" in problem["text"]


@pytest.mark.parametrize("time", ["", "02:30", "Sun *-*-1..7 04:00 Europe/Berlin", "*-*-* *:0/5:00 UTC", "@1790000000"])
def test_a_schedule_for_systemd_is_planned(time):
    assert planned("24.10.4", eventstore_backup_schedule=time)["problems"] == []


@pytest.mark.parametrize("empty", [None, ""])
def test_an_empty_cluster_name_is_refused_in_yaml_as_in_ini(empty):
    problem = planned("26.0.4", eventstore_cluster_name=empty)["problems"][0]
    assert (problem["code"], problem["text"]) == ("wrong-value", "eventstore_cluster_name is empty")
    assert "cluster1" in problem["hint"]


@pytest.mark.parametrize(
    ("name", "default"),
    [("data_dir", "/var/lib/eventstore"), ("backup_dir", "/var/backups/eventstore"), ("tls", "certificates")],
)
def test_the_default_of_another_empty_variable_is_named(name, default):
    made = planned("26.0.4", **{f"eventstore_{name}": None})
    assert made["problems"] == []
    assert made["hosts"]["node1"]["notes"] == [f"eventstore_{name} is empty, so its default {default} applies"]


@pytest.mark.parametrize("name", ["log_dir", "manager_log_dir", "database_options", "backup_schedule", "leaving"])
def test_an_empty_variable_that_means_none_gets_no_note(name):
    assert planned("26.0.4", **{f"eventstore_{name}": None})["hosts"]["node1"]["notes"] == []


DIGEST = "5e88" * 16


@pytest.mark.parametrize(
    "typed",
    [
        *(DIGEST, DIGEST.upper(), f"{DIGEST}  files/a b.deb\r\n", f"{DIGEST}  -", f"\\{DIGEST}  a\\\\b.deb"),
        *(f"sha256:{DIGEST} *a.deb", f"SHA256:{DIGEST}", f"sha256: {DIGEST}\n", f"{DIGEST}  {'0' * 64}.deb"),
        *(f"SHA256 (a.deb) = {DIGEST}", f"SHA2-256(a.deb)= {DIGEST}"),
    ],
)
def test_a_checksum_is_accepted_as_it_is_pasted(typed):
    made = planned("26.0.4", eventstore_archive="a.deb", eventstore_archive_checksum=typed)
    assert made["problems"] == []
    assert made["hosts"]["node1"]["software"]["checksum"] == f"sha256:{DIGEST}"


def test_a_choice_may_have_any_letter_case():
    choices = {"discovery": "SEEDS", "tls": "Insecure", "cluster_mode": "Nodes", "service_provider": "SystemD"}
    typed = {f"eventstore_{name}": value for name, value in choices.items()}
    made = planned("26.0.4", eventstore_nodes=[{"name": "database", "role": "VOTING"}], **typed)
    assert made["problems"] == []
    lower = {name: value.lower() for name, value in typed.items()}
    assert made == planned("26.0.4", eventstore_nodes=[{"name": "database", "role": "voting"}], **lower)


@pytest.mark.parametrize(
    "typed",
    ["sha256:…", DIGEST * 2, f"md5:{DIGEST}", f"sha256:{DIGEST[1:]}", f"{DIGEST}  a.deb\n{'0' * 64}  b.deb"],
)
def test_what_is_no_sha256_is_refused(typed):
    problem = planned("26.0.4", eventstore_archive="a.deb", eventstore_archive_checksum=typed)["problems"][0]
    assert problem["hint"] == "Paste the line that sha256sum FILE prints"
