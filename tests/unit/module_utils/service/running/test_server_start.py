# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of a start that depend on the host."""

from __future__ import annotations

import os

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.server_start import Start

NEW, FORMER = "/var/lib/kurrentdb", "/var/lib/eventstore"


@pytest.mark.parametrize(
    ("arguments", "existing", "used"),
    [([], [FORMER], FORMER), ([], [FORMER, NEW], NEW), ([], [], NEW), ([f"--db={NEW}"], [FORMER], NEW)],
)
def test_kurrentdb_uses_the_former_default_directory_if_only_that_exists(
    monkeypatch: pytest.MonkeyPatch, arguments: list[str], existing: list[str], used: str
) -> None:
    monkeypatch.setattr(os.path, "isdir", existing.__contains__)
    start = Start(["/opt/kurrentd", "--insecure", *arguments])
    assert start.read_options(option_set("database", "26.0.3"), "").value("Db") == used
