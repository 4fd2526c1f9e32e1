# SPDX-License-Identifier: GPL-3.0-or-later
"""A play of three hosts for the steps of the playbooks about backups. The answers of the hosts are given."""

from __future__ import annotations

import inspect
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from tests.doubles.steps import make_task

HOSTS = ["es1", "es2", "es3"]


def plan_host(host: str) -> dict[str, t.Any]:
    options = {"Db": f"/{host}/db", "Index": f"/{host}/index"}
    node = {"name": "db", "service": "es-db", "options": options, "environment": {"A": "b"}, "log": None}
    software = {"home": "/opt/26.1.0", "executable": "kurrentd"}
    return {"platform": "linux", "config_dir": "/etc/es", "software": software, "nodes": [node], "manager": None}


def make_gossip(leader: str) -> dict[str, t.Any]:
    """Return the result of es_gossip_facts for nodes that are in sync, or without a ``leader`` for no quorum."""
    members = [
        {"name": f"{host}/db", "host": host, "state": "Leader" if host == leader else "Follower", "answers": True}
        | {"in_sync": bool(leader)}
        for host in HOSTS
    ]
    master = next((member for member in members if member["host"] == leader), None)
    gossip = {"members": members, "master": master, "has_quorum": bool(leader), "problems": []}
    return {"ansible_facts": {"es_gossip": gossip}}


class Play:
    """``call``: gets the calls of functions on the hosts. ``module``: those of public modules."""

    def __init__(self, capsys: pytest.CaptureFixture[str]) -> None:
        self._capsys, self.call, self.module = capsys, mock.Mock(), mock.Mock()
        plan = {"cluster_name": "orders", "version": "26.1.0", "cluster": {"name": "orders"}, "endpoints": []}
        self.plan: t.Any = {**plan, "hosts": {host: {**plan_host(host), "exporter": None} for host in HOSTS}}
        self.hosts = list(HOSTS)
        self.hostvars: dict[str, dict[str, t.Any]] = {host: {} for host in HOSTS}

    def set(self, **variables: object) -> None:
        """Give these variables to all hosts."""
        for each in self.hostvars.values():
            each.update(variables)

    def make_task(self, host: str = "es1", *, check: bool = False, **variables: object) -> t.Any:
        hosts = {"ansible_play_hosts": self.hosts, "ansible_play_hosts_all": self.hosts, "hostvars": self.hostvars}
        given = {**self.hostvars[host], **hosts, "inventory_hostname": host, "preflight_plan": self.plan, **variables}
        task: t.Any = make_task(given, check=check)
        task.call, task.run_step = self.call, self.module
        return task

    @property
    def arguments(self) -> dict[str, t.Any]:
        """Those of the last call on a host, by name."""
        function, *given = self.call.call_args.args
        return dict(inspect.signature(function).bind(*given, **self.call.call_args.kwargs).arguments)

    def read_lines(self) -> list[str]:
        """Return what was printed since the last time."""
        return self._capsys.readouterr().out.splitlines()


@pytest.fixture
def play(
    tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Play:
    notes: Path = tmp_path_factory.mktemp("notes")
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(notes))
    return Play(capsys)
