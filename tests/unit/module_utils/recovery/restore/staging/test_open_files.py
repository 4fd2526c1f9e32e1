# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore is refused if the node could not open the restored log."""

from __future__ import annotations

import contextlib
import resource
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import open_files
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd


@pytest.mark.parametrize(
    ("chunks", "unit", "of_unit", "of_login", "is_refused"),
    [
        (1000, "loaded", "1099", 9999, True),
        (1000, "loaded", "1100", 1024, False),
        (1000, "loaded", "infinity", 1024, False),
        (1000, "not-found", "9999", 1024, True),
        (1000, "no systemd", "9999", 1024, True),
        (1000, "no systemd", "1024", resource.RLIM_INFINITY, False),
        (924, "loaded", "1000", 1000, False),
    ],
)
def test_a_long_log_must_fit_the_limit_of_the_unit_or_else_of_the_login(
    monkeypatch: pytest.MonkeyPatch, chunks: int, unit: str, of_unit: str, of_login: int, is_refused: bool
) -> None:
    units = {"es.service": {"LoadState": unit.replace("no systemd", "loaded"), "LimitNOFILE": of_unit}}
    monkeypatch.setattr(systemd, "BOOTED", SimpleNamespace(is_dir=lambda: unit != "no systemd"))
    monkeypatch.setattr(systemd, "show", lambda name, *_properties: units[name])
    monkeypatch.setattr(resource, "getrlimit", lambda _kind: (1, of_login))
    with pytest.raises(ServiceError, match="1,100 open files") if is_refused else contextlib.nullcontext():
        open_files.require_enough(chunks, "26.1.0", "es")
