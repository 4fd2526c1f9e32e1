# SPDX-License-Identifier: GPL-3.0-or-later
"""Progress reaches the controller, and only read-only work ends with the playbook."""

from __future__ import annotations

import os
import queue
import subprocess
import sys

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.relay import read_progress
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import module_progress

MIB = 1024 * 1024


def test_a_line_with_rate_and_time_left_comes_at_least_every_30_seconds(monkeypatch):
    clock, lines = [0], {}
    monkeypatch.setattr(meter.time, "monotonic", lambda: clock[0])
    with meter.report_to(lambda line: lines.update({clock[0]: line})), meter.step("copying", 100 * 1024 * MIB):
        for _second in range(100):
            clock[0] += 1
            meter.advance(10 * MIB)
    assert list(lines) == [10, 30, 50, 70, 90]
    assert lines[10] == "copying: 100.0 MiB of 100.0 GiB, 10.0 MiB/s, 2 h 50 min left"


def test_the_controller_shows_each_step_of_a_module(monkeypatch):
    monkeypatch.setattr(meter, "FIRST_LINE_S", 0.01)
    monkeypatch.setattr(meter, "LINE_S", 0.01)
    monkeypatch.setattr(meter, "SILENCE_S", 0.01)
    lines = queue.Queue()
    with module_progress.watch("es1", {"es1": {"ansible_connection": "local"}}, lines.put) as environment:
        monkeypatch.setenv(meter.VARIABLE, environment[meter.VARIABLE])
        assert lines.get(timeout=30).startswith("running for")
        for title in ("copying", "verifying"):
            with meter.step(title, 4 * MIB):
                meter.advance(MIB)
                assert any(lines.get(timeout=30).startswith(f"{title}: 1.0 MiB of 4.0 MiB") for _try in range(1000))
    assert read_progress(environment[meter.VARIABLE], 1) == ""


def test_a_line_without_news_waits_for_half_a_minute(monkeypatch):
    idle = f"working: running for 2 s\n{meter.Meter(meter.WORKING, None).news}\n0.0"
    copied = [f"copying: {size} B\ncopying {size}\n{size}.0" for size in (1, 1, 1, 2)]
    answers = iter([idle, "", idle, *copied])
    monkeypatch.setattr(meter, "FIRST_LINE_S", 0)
    monkeypatch.setattr(meter, "LINE_S", 0.001)
    monkeypatch.setattr(module_progress, "read_progress", lambda *_asked: next(answers))
    lines = queue.Queue()
    with module_progress.watch("es1", {"es1": {"ansible_connection": "local"}}, lines.put):
        assert [lines.get(timeout=30), lines.get(timeout=30)] == ["copying: 1 B", "copying: 2 B"]


@pytest.mark.parametrize("read_only", [True, False])
def test_only_read_only_work_ends_when_nobody_waits_for_it(read_only):
    code = f"import {meter.__name__} as m\nwith m.step('reading', read_only={read_only}): m.advance(1)"
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), meter.VARIABLE: f"test-{os.getpid()}"}
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "wb") as output:
        done = subprocess.run(
            [sys.executable, "-c", code], stdout=output, stderr=subprocess.PIPE, env=environment, check=False
        )
    assert (done.returncode, b"interrupted while reading" in done.stderr) == (int(read_only), read_only)
