# SPDX-License-Identifier: GPL-3.0-or-later
"""A banned address is asked over TLS, with the cluster's CA and without a password."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import former_hosts
from tests.doubles import certificates
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import judge
from tests.doubles.gossip.clusters import IN_SYNC, ask, make_plan
from tests.doubles.gossip.server import Act, ScriptedCluster
from tests.doubles.steps import make_task


def check(folder: Path, ip: str, pair: certificates.Pair, *, needs_user: bool = False) -> list[str]:
    (folder / "ca.crt").write_bytes(certificates.authority().certificate_pem)
    plan = make_plan(tls={"ca": str(folder / "ca.crt")})
    task: t.Any = make_task({"preflight_plan": plan, "eventstore_admin_password": "secret"})
    task._find_needle = lambda _kind, path: path
    task.read_looks = lambda: {"es1": {"deployed": {"nodes": [], "shut_out": [ip]}}}
    with ScriptedCluster({"admin": "secret"}) as cluster:
        cluster.serve_tls(f"{ip}:2113", pair)
        cluster.answer(f"{ip}:2113", "/gossip", Act(picture.modern_body(ip, {ip: "Unknown"}), needs_user=needs_user))
        return [problem.code for problem in former_hosts.check(task, judge(*ask(*IN_SYNC)))]


@pytest.mark.parametrize(
    ("ip", "name"), [("127.0.94.1", "127.0.94.1"), ("127.0.94.2", "es9.example.org"), ("127.0.94.3", "*.example.org")]
)
def test_the_node_is_found_under_any_name_that_the_ca_has_signed(tmp_path: Path, ip: str, name: str) -> None:
    assert check(tmp_path, ip, certificates.leaf(name)) == ["former-host-runs"]


def test_a_server_with_another_ca_is_not_ours(tmp_path: Path) -> None:
    stranger = certificates.leaf("es9.example.org", signer=certificates.authority("Another CA"))
    assert check(tmp_path, "127.0.94.4", stranger) == []


def test_a_server_that_demands_the_password_does_not_get_it(tmp_path: Path) -> None:
    assert check(tmp_path, "127.0.94.5", certificates.leaf("127.0.94.5"), needs_user=True) == []
