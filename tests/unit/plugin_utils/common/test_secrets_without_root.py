# SPDX-License-Identifier: GPL-3.0-or-later
"""A play without root must not hide the kept secrets from the rest of the run."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path
from unittest.mock import Mock

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import Secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals, kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.kept_secrets import FOUND, Answer, SecretsSurvey

KEPT = Secrets("admin", "generated")


@pytest.mark.parametrize("kind", [kept_secrets.DENIED, kept_secrets.CLOSED])
def test_the_next_play_asks_again(kind: str, monkeypatch: pytest.MonkeyPatch) -> None:
    known = SecretsSurvey("orders", ["es1", "es2"])
    reinstalled = {"es2": Answer(kept_secrets.ABSENT)}
    ask = Mock(side_effect=[{"es1": each, **reinstalled} for each in (Answer(kind), Answer(FOUND, KEPT.format()))])
    monkeypatch.setattr(kept_secrets, "identify", lambda _action: (known.cluster, known.hosts))
    monkeypatch.setattr(kept_secrets, "_open_memory", lambda *_given: contextlib.nullcontext(known))
    monkeypatch.setattr(kept_secrets, "_ask_hosts", ask)
    monkeypatch.setattr(ansible_internals, "identify_play", Mock(side_effect=["first", "first", "second", "third"]))
    action: t.Any = Mock(plan=None)
    assert [kept_secrets.read(action) for _task in range(4)] == [Secrets(), Secrets(), KEPT, KEPT]


def test_the_search_for_running_nodes_on_lost_hosts_may_read_the_ca() -> None:
    (play,) = yaml.safe_load((Path(__file__).parents[4] / "playbooks/check_group.yml").read_text())
    (task,) = (task for task in play["tasks"] if "lost_hosts.leave_out" in str(task))
    assert "become" not in {*play, *task}
