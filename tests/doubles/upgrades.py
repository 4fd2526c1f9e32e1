# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts the steps of an upgrade into the state in which ``upgrade.decide`` leaves them."""

from __future__ import annotations

import contextlib
import typing as t
import uuid
from pathlib import Path

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.config.state_types import UpgradeTraces
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.host_files import Found
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import upgrade, upgrade_run
from tests.doubles.steps import Values, make_task


def isolate(monkeypatch: pytest.MonkeyPatch, folder: Path) -> None:
    """Give the test its own notes, and let a call on another host run in this process too."""
    (folder / "notes").mkdir()
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(folder / "notes"))
    monkeypatch.setattr(host_calls, "visit_host", lambda task, _host: contextlib.nullcontext(task))


def begin(hop: t.Any, *, stops_all: bool = False) -> None:
    """Begin a new run, which knows nothing of earlier ones."""
    notes.store("playbook", uuid.uuid4().hex)
    notes.keep(upgrade_run.DECISION, upgrade_run.Decision(hop or None, stops_all))


def find(host: str, *, indexes: t.Any = (), **given: t.Any) -> None:
    """Stand for the step ``upgrade.inspect`` on a host."""
    traces = t.cast("UpgradeTraces", {"note": "", "note_age_s": 0.0, "chunk_sizes": [], **given})
    notes.keep(upgrade_run.FOUND.of(host), Found(traces, indexes))


def take_turn(task: t.Any) -> t.Any:
    """Run ``upgrade.prepare_turn`` for a host whose turn has come."""
    schedule.assign(task, task.host, schedule.Turn("upgraded", spares_leader=False))
    return upgrade.prepare_turn(task)


def take(step: t.Callable[..., t.Any], variables: Values, *, check: bool = False, **arguments: object) -> Values:
    """Return the result of a step. Unlike with ``run_step``, its errors keep their types."""
    task = make_task(variables, check=check)
    return task._add_passed_on({"changed": False, **(step(task, **arguments) or {})})
