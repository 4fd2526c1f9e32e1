# SPDX-License-Identifier: GPL-3.0-or-later
"""SIGHUP would end a manager or an old node, so only a node that reloads gets it. No process runs."""

from __future__ import annotations

import contextlib
import signal
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import reload
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from tests.doubles.waited_time import WaitedTime


@pytest.mark.parametrize(
    ("kind", "reloads", "pid", "reason"),
    [
        ("manager", True, 2, "only database"),
        ("database", False, 2, "only database"),
        ("database", True, None, "not run"),
        ("database", True, 3, "nohup"),
        ("database", True, 2, ""),
    ],
)
def test_only_a_running_node_that_handles_the_signal_is_reloaded(monkeypatch, kind, reloads, pid, reason) -> None:
    monkeypatch.setattr(reload.procfs, "ignores", lambda *asked: asked == (3, signal.SIGHUP))
    definition = SimpleNamespace(name="es", kind=kind, traits=SimpleNamespace(sighup_reloads=reloads))
    with pytest.raises(ServiceError, match=reason) if reason else contextlib.nullcontext():
        reload.refuse(SimpleNamespace(definition=definition), pid)


@pytest.mark.parametrize(
    ("outputs", "renewed_at", "problem", "waited_s", "is_reloaded"),
    [
        ([reload.BUSY + reload.DONE], 0, "", 0, True),
        ([reload.BUSY, reload.DONE], 0, "", 1, True),
        ([""], 2, "", 2, True),
        ([""], 0, "", 10, True),
        ([reload.FAILED], 0, "", 0, False),
        ([reload.DONE], 99, "", 0, False),
        ([reload.DONE], 0, "no answer", 0, False),
    ],
)
def test_only_a_reload_that_has_worked_is_recorded(
    tmp_path: Path, monkeypatch, outputs, renewed_at, problem, waited_s, is_reloaded
) -> None:
    clock, sent = WaitedTime(monkeypatch), []
    monkeypatch.setattr("os.kill", lambda *signalled: sent.append(signalled))
    definition = Definition("es", "database", run_dir=tmp_path / "removed-by-a-boot")
    running = SimpleNamespace(
        definition=definition,
        record_reload=lambda _pid: definition.reload_mark.touch(),
        provider=SimpleNamespace(listen=lambda: sent.append("listen"), output=lambda: outputs[len(sent) // 2 - 1]),
        inspect=lambda: SimpleNamespace(problem=problem, outdated=clock.now < renewed_at),
    )
    with contextlib.nullcontext() if is_reloaded else pytest.raises(ServiceError):
        reload.run(running, 2)
    assert sent == ["listen", (2, signal.SIGHUP)] * len(outputs)
    assert (clock.now, definition.reload_mark.exists()) == (waited_s, is_reloaded)
