# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook site reuses what its inspection has read, and asks again wherever that is not certain."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.placement import Examination
from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates.sets import Certificates
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.host_updates import Protection
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import before_site
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import patch, site_look
from tests.doubles.steps import make_task

USABLE = Examination(None, Certificates({}, "bundle"), "", is_usable=True, refused_by={})
PROTECTED = Protection([], "02:00")


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> mock.Mock:
    found = mock.Mock()
    found.inspect.return_value = {"problems": [], "absent_user": None, "absent_group": None}
    found.examine.return_value, found.protect.return_value = USABLE, PROTECTED
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(before_site.preflight, "inspect", found.inspect)
    monkeypatch.setattr(before_site.placement, "examine", found.examine)
    monkeypatch.setattr(before_site.host_updates, "protect", found.protect)
    return found


def inspect(playbook: str = "site", **options: str) -> Task:
    made = plan({"es1": {"eventstore_version": "24.10.4", "eventstore_int_ip": "10.0.0.1"}})
    made["hosts"]["es1"]["nodes"][0]["options"].update(options)
    task = make_task({"preflight_plan": made, "preflight_playbook": playbook})
    site_look.inspect(task, t.cast("t.Any", {"provider": "systemd"}))
    return task


def recall(task: Task) -> tuple[object, object]:
    return site_look.recall_certificate(task), site_look.recall_protection(task)


def test_a_host_that_is_as_planned_is_asked_once(host: mock.Mock) -> None:
    task = inspect()
    assert recall(task) == (USABLE, PROTECTED)
    services = [node["service"] for node in task.host_plan["nodes"]]
    assert patch.protect(task, services=services)["unattended_reboot"] == "02:00"
    assert "These reboots ignore the quorum" in task.passed_on["warnings"][0]
    host.protect.assert_called_once_with(services, check=True)


@pytest.mark.usefixtures("host")
def test_other_playbooks_ask_again() -> None:
    assert recall(inspect("scale")) == (None, None)


def test_a_missing_protection_is_not_taken_as_done(host: mock.Mock) -> None:
    host.protect.return_value = Protection(["kurrentdb on hold"], "")
    assert recall(inspect()) == (USABLE, None)


def test_a_key_is_judged_only_when_its_owner_exists(host: mock.Mock) -> None:
    host.inspect.return_value["absent_user"] = "eventstore"
    assert recall(inspect()) == (None, PROTECTED)


def test_the_password_of_the_key_is_not_sent(host: mock.Mock) -> None:
    assert recall(inspect(CertificatePrivateKeyPassword="hush")) == (None, PROTECTED)
    host.examine.assert_not_called()


def test_a_failure_is_left_to_the_step_and_ends_the_earlier_notes(host: mock.Mock) -> None:
    inspect()
    host.examine.side_effect = PermissionError
    assert recall(inspect()) == (None, None)


def test_a_host_with_problems_is_read_no_further(host: mock.Mock) -> None:
    host.inspect.return_value = {"problems": [Problem("no-yaml", "no PyYAML", "Install it").facts()]}
    assert recall(inspect()) == (None, None)
