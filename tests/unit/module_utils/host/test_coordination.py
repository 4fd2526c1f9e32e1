# SPDX-License-Identifier: GPL-3.0-or-later
"""The store for the state of a run never loses a value in silence."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, RunState


def test_a_later_task_gets_the_value_and_a_missing_one_only_if_it_is_optional(tmp_path: Path) -> None:
    RunState(str(tmp_path)).store("plan es1/db", {"steps": [1]})
    state = RunState(str(tmp_path))
    assert (state.load("plan es1/db"), state.load("other")) == ({"steps": [1]}, None)
    with pytest.raises(ServiceError, match="cannot be read"):
        state.load("other", is_required=True)


def test_a_value_that_cannot_be_written_or_read_is_an_error(tmp_path: Path) -> None:
    state = RunState(str(tmp_path))
    state.store("refusal", "no space")
    (path,) = tmp_path.iterdir()
    path.write_bytes(b"")
    with pytest.raises(ServiceError, match="cannot be read"):
        state.load("refusal")
    with pytest.raises(ServiceError, match="cannot be written"):
        RunState(str(path)).store("refusal", "no space")


def test_a_lock_leaves_the_value_of_the_same_name(tmp_path: Path) -> None:
    state = RunState(str(tmp_path))
    state.store("es1", "kept")
    with state.lock("es1"):
        assert state.load("es1") == "kept"


def test_a_failure_shows_the_message_and_not_the_whole_result() -> None:
    assert str(ModuleFailed({"msg": "no space", "invocation": {}})) == "no space"
