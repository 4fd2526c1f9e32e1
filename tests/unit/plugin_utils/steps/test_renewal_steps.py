# SPDX-License-Identifier: GPL-3.0-or-later
"""Which part of its certificates a host gets in each step of a renewal, and when the renewal has not worked."""

from __future__ import annotations

import typing as t
from datetime import datetime, timedelta, timezone
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.placement import Replacement
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import service_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.service_calls import Intent
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import node_certificates, renewal, summary
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.node_certificates import Order
from tests.doubles.steps import make_task

HOSTS = {"es1": {"certificates": {"source": "certificates"}}, "es2": {"certificates": None}}


@pytest.fixture(autouse=True)
def others(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    found = mock.Mock()
    found.check_authority_end.return_value = None
    found.bring.return_value = {"changed": True}
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    for owner, name in (
        (Task, "run_step"),
        (node_certificates, "install"),
        (node_certificates, "check_authority_end"),
        (service_calls, "bring"),
        (summary, "finish"),
        (renewal, "show"),
    ):
        monkeypatch.setattr(owner, name, getattr(found, name))
    return found


def make(*, check: bool = False, **variables: object) -> Task:
    hosts = {"ansible_play_hosts": list(HOSTS), "ansible_play_hosts_all": list(HOSTS)}
    plan = {"cluster_name": "orders", "cluster": {}, "hosts": HOSTS}
    return make_task({"preflight_plan": plan, **hosts, **variables}, check=check)


def see(thumbprint: str, *, has_quorum: bool = True, is_stalled: bool = False) -> t.Any:
    views = [{"host": "es1", "certificate": {"thumbprint": thumbprint}}, {"host": "es2", "certificate": None}]
    return {"has_quorum": has_quorum, "is_stalled": is_stalled, "views": views}


def prepare(others: mock.Mock, before: object, installed: str) -> None:
    """Let the cluster be as ``before``, and es1 get a certificate that is valid for ten more days."""
    not_after = f"{datetime.now(timezone.utc) + timedelta(days=10, hours=1):%Y-%m-%dT%H:%M:%SZ}"
    facts: t.Any = {"thumbprint": installed, "not_after": not_after}
    others.install.return_value = Replacement(installed == "new", facts, {})
    others.run_step.return_value = {"ansible_facts": {"es_gossip": before}}
    renewal.survey(make())


def test_a_host_that_has_dropped_out_ends_the_renewal() -> None:
    renewal.require_hosts(make())
    with pytest.raises(TaskFailure, match=r"es2 could not be checked.*--limit es1"):
        renewal.require_hosts(make(ansible_play_hosts=["es1"]))


@pytest.mark.parametrize(
    ("has_quorum", "is_stalled", "part"),
    [(True, False, "authorities"), (False, True, "authorities"), (False, False, "all")],
)
def test_only_a_cluster_without_quorum_gets_the_certificates_with_the_cas(
    others: mock.Mock, has_quorum: bool, is_stalled: bool, part: str
) -> None:
    prepare(others, see("old", has_quorum=has_quorum, is_stalled=is_stalled), "old")
    renewal.add_authorities(make())
    assert others.install.call_args.args[1] == Order(part, is_renewal=True)


@pytest.mark.parametrize(
    ("installed", "check", "reloads", "last"),
    [
        ("new", False, True, "all"),
        ("new", True, False, "certificate"),
        ("old", False, False, "all"),
        ("old", True, False, "all"),
    ],
)
def test_a_new_certificate_is_served_before_the_old_cas_go(
    others: mock.Mock, installed: str, check: bool, reloads: bool, last: str
) -> None:
    prepare(others, see("old"), installed)
    renewal.replace(make(check=check, renew_days="36h"))
    renewal.drop_authorities(make(check=check))
    orders = [call.args[1] for call in others.install.mock_calls]
    assert orders == [Order("certificate", 2, is_renewal=True), Order(last, is_renewal=True)]
    assert [call.args[1] for call in others.bring.mock_calls] == [Intent("reloaded")] * reloads


def test_only_the_nodes_that_differ_from_their_files_are_reloaded(others: mock.Mock) -> None:
    found = {"results": [{"item": "a"}, {"item": "b", "reload_needed": ["certificate"], "restart_needed": ["option"]}]}
    others.bring.side_effect = [found, {"changed": True}]
    assert renewal.reload(make())["changed"]
    assert others.bring.call_args.args[1] == Intent("reloaded", only=["b"])


@pytest.mark.parametrize(
    ("installed", "served", "check", "said"),
    [
        ("new", "new", False, "orders: renewed on es1"),
        ("new", "old", True, "orders: would be renewed on es1"),
        ("old", "old", False, "nothing to renew: 10 days left"),
        ("old", "old", False, "`-e renew_days=12`"),
    ],
)
def test_the_last_line_says_what_was_renewed(
    others: mock.Mock, installed: str, served: str, check: bool, said: str
) -> None:
    prepare(others, see("old"), installed)
    others.finish.return_value = summary.Answer(see(served))
    for host in HOSTS:
        renewal.drop_authorities(make(check=check, inventory_hostname=host))
    renewal.conclude(make(check=check))
    assert said in others.show.call_args.args[0]


def test_the_last_line_tells_of_a_change_of_the_trusted_cas(others: mock.Mock) -> None:
    prepare(others, see("new"), "new")
    others.finish.return_value = summary.Answer(see("new"))
    renewal.drop_authorities(make())
    renewal.conclude(make())
    assert "the trusted CAs, were updated on es1" in others.show.call_args.args[0]


@pytest.mark.parametrize(("given", "days"), [({}, 30), ({"renew_days": 90}, 90), ({"renew_days": 400}, 30)])
def test_a_renewal_fails_if_the_ca_ends_within_its_days(others: mock.Mock, given: dict[str, int], days: int) -> None:
    prepare(others, see("old"), "old")
    others.finish.return_value = summary.Answer(see("old"))
    others.check_authority_end.return_value = Problem("authority-ends", "the CA expires in 10 days", "")
    renewal.drop_authorities(make())
    with pytest.raises(TaskFailure, match=r"no renewal can make them last longer:\n- authority-ends"):
        renewal.conclude(make(**given))
    assert others.check_authority_end.call_args.args[1] == days


def test_a_node_that_still_serves_its_old_certificate_fails_the_renewal(others: mock.Mock) -> None:
    prepare(others, see("old"), "new")
    others.finish.return_value = summary.Answer(see("old"))
    renewal.replace(make())
    with pytest.raises(TaskFailure, match="es1: the host has a new certificate, but its node serves another one"):
        renewal.conclude(make())
