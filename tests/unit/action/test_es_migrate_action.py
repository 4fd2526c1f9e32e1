# SPDX-License-Identifier: GPL-3.0-or-later
"""A broken host that still answers is left out of a migration only if it is declared lost, and runs no node."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_migrate
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.decision import Wish
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Node
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes

NODE = Node("one/database", "/etc/a.yaml", "/data", "/data/index")
PROBLEMS = [{"text": "this node is not deployed"}]
DEAD_DISK = ModuleFailed({"msg": "Input/output error"})


class Inspection(es_migrate.ActionModule):
    """The action on the host ``one``, whose description is ``found``, or fails with it."""

    host = "one"

    def __init__(self, found: t.Any, lost: list[str], *, runs: bool = False) -> None:
        self.found, self.lost, self.runs = found, lost, runs
        self.plan = t.cast("t.Any", {"hosts": {"one": {"config_dir": "/etc", "nodes": [{"config": NODE.config}]}}})

    def _read_plans(self, _looks: t.Any) -> t.Any:
        return {}

    def _read_wish(self) -> Wish:
        return Wish(lost=self.lost)

    def run_step(self, *_given: t.Any, **_how: t.Any) -> t.Any:
        return {"silent": "", "runs": self.runs}

    def _describe_host(self, *_given: t.Any) -> t.Any:
        if isinstance(self.found, Exception):
            raise self.found
        return self.found


@pytest.mark.parametrize(
    ("found", "lost", "silent"),
    [
        (DEAD_DISK, ["one"], "Input/output error"),
        ({"look": {}, "nodes": [], "problems": PROBLEMS}, ["one"], "this node is not deployed"),
        ({"nodes": [], "problems": PROBLEMS}, ["two"], ""),
        ({"nodes": [NODE._replace(is_running=True)], "problems": PROBLEMS}, ["one"], ""),
        ({"nodes": [NODE], "problems": []}, ["one"], ""),
    ],
    ids=["dead disk", "reinstalled", "not declared", "its node runs", "intact"],
)
def test_which_host_is_left_out(monkeypatch: pytest.MonkeyPatch, found: t.Any, lost: list[str], silent: str) -> None:
    stored: dict[str, t.Any] = {}
    monkeypatch.setattr(notes, "store", stored.__setitem__)
    Inspection(found, lost)._inspect()
    assert stored["migrate host one"]["silent"] == silent
    assert bool(stored["migrate host one"].get("could_start")) == (found is DEAD_DISK)  # whose data are unknown


@pytest.mark.parametrize(("lost", "runs"), [([], False), (["one"], True)], ids=["not declared", "its node runs"])
def test_any_other_broken_host_fails_the_run(lost: list[str], runs: bool) -> None:
    with pytest.raises(ModuleFailed, match="Input/output error"):
        Inspection(DEAD_DISK, lost, runs=runs)._inspect()
