# SPDX-License-Identifier: GPL-3.0-or-later
"""Which inventories and playbooks are accepted for a node that somebody else runs."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Playbook, Problem, Remedy
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import PLAYBOOKS
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.adopt import adopt_volume
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.unmanaged import drop_refused_remedies
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.planning import fit_to_playbook

GIVEN = {"eventstore_managed": False, "eventstore_version": "26.0.4", "eventstore_data_dir": "/srv/volume"}


def list_problems(playbook: str = "site", hosts: int = 1, **more: object) -> list[t.Any]:
    inventory = {f"es{n}": {**GIVEN, "ansible_host": f"192.0.2.1{n}", **more} for n in range(hosts)}
    return fit_to_playbook(plan(inventory), playbook, list(inventory))["problems"]


def test_only_playbooks_that_leave_the_node_alone_run() -> None:
    accepted = " ".join(name for name in PLAYBOOKS if not list_problems(name))
    assert (
        accepted
        == "adopt backup backup_export backup_import backup_verify backups inspect remove site status verify_data"
    )
    assert "backup_export" in str(list_problems("restore"))


@pytest.mark.parametrize(
    ("more", "words"),
    [
        ({"hosts": 3}, "take_over"),
        ({"eventstore_version": "5.0.11"}, "20.6.0 or later"),
        ({"eventstore_version": "23.10.6", "eventstore_continuous_backup": "10s"}, "24.10.0 or later"),
        ({"ansible_connection": "winrm", "eventstore_data_dir": "d:\\data"}, "on Windows"),
        ({"eventstore_scavenge_schedule": "04:00"}, "would change the node"),
        ({"eventstore_archive": "package"}, "left to its owner"),
    ],
)
def test_an_inventory_is_refused(more: dict[str, t.Any], words: str) -> None:
    assert words in str(list_problems(**more))


def test_no_refused_playbook_is_suggested() -> None:
    kept, refused = Remedy("To look", Playbook("backups")), Remedy("To start it", Playbook("start"))
    found = drop_refused_remedies(Problem("no-answer", "it is down", "", remedies=[kept, refused]).facts())
    assert found == Problem("no-answer", "it is down", "", remedies=[kept]).facts()


def test_an_adopted_volume_is_reached_without_tls_unless_a_ca_is_given() -> None:
    variables = {**adopt_volume("es1", GIVEN, "orders")[0]["eventstore"]["vars"], "ansible_host": "192.0.2.1"}
    assert (plan({"es1": variables})["problems"], plan({"es1": variables})["tls"]) == ([], None)
    assert plan({"es1": {**variables, "eventstore_certificates": "own"}})["tls"] == {"ca": "own/ca"}
