# SPDX-License-Identifier: GPL-3.0-or-later
"""A play that would stop more nodes than the cluster can lose stops none."""

from __future__ import annotations

import typing as t

import pytest
from ansible.errors import AnsibleActionFail

from tests.doubles.steps import run_step

SILENT = {"code": "no-answer", "subject": "c/db", "text": "c/db is silent", "hint": "", "where": ""}


def require(hosts: str, in_sync: str = "abc", typed: str = "", **facts: object) -> t.Any:
    node = {"is_replica": False, "answers": True, "state": "Follower"}
    members = [{**node, "name": f"{host}/db", "host": host, "in_sync": host in in_sync} for host in "abc"]
    gossip = {"has_quorum": True, "is_stalled": False, "can_lose": len(in_sync) - 2, "quorum_size": 2}
    gossip |= {"members": members, "problems": [SILENT], **facts}
    known = {"ansible_facts": {"es_gossip": gossip}, "ansible_play_hosts_all": list(hosts), "stop_cluster": typed}
    return run_step("spare.require", {"preflight_plan": {"cluster_name": "prod"}, **known})


@pytest.mark.parametrize("typed", ["", "test"])
def test_two_of_three_nodes_are_refused(typed: str) -> None:
    with pytest.raises(AnsibleActionFail, match="can lose 1 of its nodes in sync, but this play would stop 2") as error:
        require("ab", typed=typed)
    assert ("stop_cluster=prod" in str(error.value), "silent" in str(error.value)) == (True, False)


def test_a_node_that_is_not_in_sync_is_explained_and_may_be_stopped() -> None:
    with pytest.raises(AnsibleActionFail, match=r"(?s)stop 1: a/db\. Not in sync: c/db\..*c/db is silent"):
        require("a", in_sync="ab")
    assert require("c", in_sync="ab") == {"changed": False}


def test_nodes_whose_logs_stand_still_count() -> None:
    with pytest.raises(AnsibleActionFail, match="has a leader and can lose 1 of its nodes although their logs"):
        require("ab", in_sync="a", has_quorum=False, is_stalled=True)


def test_a_spare_node_a_confirmed_outage_and_a_cluster_without_quorum_pass() -> None:
    assert require("a") == require("abc", typed="prod") == require("abc", has_quorum=False) == {"changed": False}
