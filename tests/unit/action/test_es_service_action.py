# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller adds to a task of es_service."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleActionFail
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.shell import sh

from ansible_collections.eventstore.cluster.plugins.action.es_service import ActionModule
from tests.doubles import certificates


@pytest.fixture
def sent(tmp_path):
    """``sent(cluster)``: the arguments with which the module runs on the host."""

    def run(cluster, state="started", **hostvars):
        task = MagicMock(
            action="eventstore.cluster.es_service",
            async_val=0,
            check_mode=False,
            args={"cluster": cluster, "state": state},
        )
        task.get_search_path.return_value = [str(tmp_path)]
        connection = MagicMock(transport="ssh")
        connection._shell = sh.ShellModule()
        more = {name: MagicMock() for name in ("play_context", "templar", "shared_loader_obj")}
        action = ActionModule(task=task, connection=connection, loader=DataLoader(), **more)
        action._execute_module = MagicMock(return_value={"changed": False})
        action.run(task_vars={"inventory_hostname": "node1", "hostvars": hostvars})
        return task.args["cluster"]

    return run


def test_the_authorities_are_read_on_the_controller_and_no_key_is_sent(sent, tmp_path):
    one, two = certificates.authority(), certificates.authority("another one")
    (tmp_path / "files/ca").mkdir(parents=True)
    (tmp_path / "files/ca/ca.crt").write_bytes(one.pem)  # with its key
    (tmp_path / "files/ca/ca.der").write_bytes(two.der)
    text = sent({"name": "c", "tls": {"ca": "ca"}})["tls"]["ca"]
    assert text == (one.certificate_pem + two.certificate_pem).decode()


def test_what_is_no_authority_is_said_before_anything_runs(sent, tmp_path):
    (tmp_path / "ca.crt").write_text("nothing")
    with pytest.raises(AnsibleActionFail, match="it holds no certificate that can be read"):
        sent({"name": "c", "tls": {"ca": str(tmp_path / "ca.crt")}})


@pytest.mark.parametrize("cluster", [None, {"name": "c"}, {"name": "c", "tls": None}])
def test_without_tls_nothing_is_read(sent, cluster):
    assert sent(cluster) == cluster


def test_what_the_play_knows_of_the_data_of_each_node_goes_to_the_machine(sent):
    endpoints = [{"name": f"node{number}/database", "host": f"node{number}"} for number in (1, 2, 3)]
    looks = {
        "node1": {"preflight_look": {"nodes": [{"name": "database", "has_data": True}]}},
        "node2": {"preflight_look": {"unreachable": True}},
        "node3": {},
    }
    assert sent({"name": "c", "endpoints": endpoints}, **looks)["data"] == {"node1/database": True}


@pytest.mark.parametrize(
    ("variables", "cluster", "warns"),
    [
        ({}, {}, True),
        ({"eventstore_admin_password": "x"}, {}, False),
        ({}, {"tls": None}, False),  # such nodes have no users
        ({}, {"endpoints": ["10.0.0.1:2113"]}, False),
        ({}, {"override": "c"}, False),
    ],
)
def test_check_mode_warns_that_a_switchover_needs_the_password(variables, cluster, warns, tmp_path):
    (tmp_path / "ca.crt").write_bytes(certificates.authority().certificate_pem)
    trust = {"ca": str(tmp_path / "ca.crt")}
    given = {"name": "c", "endpoints": ["10.0.0.1:2113", "10.0.0.2:2113"], "tls": trust, **cluster}
    arguments = {"cluster": given, "state": "started", "replaces": "eventstore"}
    task = MagicMock(action="eventstore.cluster.es_service", async_val=0, check_mode=True, args=arguments)
    connection = MagicMock(transport="ssh", _shell=sh.ShellModule())
    templar = MagicMock(template=lambda value: value)
    action = ActionModule(task, connection, MagicMock(), DataLoader(), templar, MagicMock())
    action._execute_module = MagicMock(return_value={"changed": True})
    result = action.run(task_vars={"inventory_hostname": "node1", "hostvars": {}, **variables})
    assert ("Without eventstore_admin_password" in "".join(result.get("warnings", []))) == warns


def test_the_steps_after_the_stop_of_an_operation_ask_for_its_hold_and_later_ones_do_not(sent, monkeypatch, tmp_path):
    monkeypatch.setenv("ANSIBLE_HOME", str(tmp_path))
    cluster = {"name": "c", "hold": "patch"}
    assert sent(cluster)["hold_owner"] == ""
    owner = sent(cluster, "stopped")["owner"]
    assert [sent(cluster, state)["hold_owner"] for state in ("stopped", "started", "started")] == [owner, owner, ""]
