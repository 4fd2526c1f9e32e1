# SPDX-License-Identifier: GPL-3.0-or-later
"""Which checks of the deployed nodes apply to a playbook, and which refusal comes first."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.checks import check_record
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.keeping import OUTSIDE
from tests.unit.module_utils.deploy.deployed.test_changes import (
    MOVED,
    OTHER_FILE,
    OTHER_PORT,
    UNREADABLE,
    look_with,
    plan_with,
)

ELSEWHERE = {"options": {"ReplicationIp": "10.0.0.9"}}


@pytest.mark.parametrize(
    ("playbook", "writes_files", "nodes", "codes"),
    [
        ("restore", True, [ELSEWHERE], ["address-moves"]),
        ("start", False, [ELSEWHERE], []),
        ("restore", True, [OTHER_PORT], ["pending-change"]),
        ("site", True, [OTHER_PORT], [OUTSIDE]),
        ("site", True, [{"options": {"CertificateReservedNodeCommonName": "old"}}], [OUTSIDE]),
        ("site", True, [{**MOVED, **OTHER_FILE}], ["pending-change"]),
        ("", True, [UNREADABLE], ["unknown-options"]),
        ("start", False, [UNREADABLE], []),
        ("patch", False, [{}, {"is_ours": False}], ["shared-machine"]),
        ("site", True, [{}, {"is_ours": False}], []),
    ],
)
def test_a_run_that_has_seen_only_one_host(playbook: str, writes_files: bool, nodes: t.Any, codes: list[str]) -> None:
    plan, gossip = plan_with(is_address_found=True), {"members": [], "views": []}
    problems = check_record(playbook, plan, look_with(*nodes), gossip, writes_files=writes_files)
    assert [problem.code for problem in problems] == codes
