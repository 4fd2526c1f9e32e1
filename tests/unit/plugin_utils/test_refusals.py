# SPDX-License-Identifier: GPL-3.0-or-later
"""A refusal is printed once, and shortened only where nothing else reads it."""

from __future__ import annotations

import typing as t
import uuid
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils import refusals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.command_line import CommandLine

PLAIN = dict.fromkeys(("no_log", "ignore_errors", "failed_when", "until", "run_once", "any_errors_fatal", "register"))


def block(rescue: str) -> SimpleNamespace:
    return SimpleNamespace(rescue=[SimpleNamespace(_uuid=rescue)], _parent=None)


@pytest.mark.parametrize(
    ("playbook", "callback", "keywords", "is_shortened"),
    [
        ("stop", "default", {}, True),
        ("stop", "default", {"register": "a", "run_once": True}, True),
        ("stop", "default", {"_parent": block("this")}, True),
        ("stop", "default", {"_parent": block("other")}, False),
        *(("stop", "default", {name: "a"}, False) for name in ("register", "no_log", "failed_when", "ignore_errors")),
        ("stop", "json", {}, False),
        ("", "default", {}, False),
    ],
)
def test_who_reads_a_failure(
    playbook: str, callback: str, keywords: t.Any, is_shortened: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(refusals, "read_command_line", lambda: CommandLine(playbook))
    monkeypatch.setattr(refusals, "name_callback", lambda: callback)
    task = SimpleNamespace(**{**PLAIN, "_uuid": "this", "_parent": None, **keywords})
    assert refusals.is_for_operator_only(task) is is_shortened


def test_the_same_error_of_two_hosts_is_printed_once(monkeypatch: pytest.MonkeyPatch) -> None:
    lines: list[str] = []
    monkeypatch.setattr(refusals, "show", lambda text, _color: lines.append(text))
    failure = {"msg": f"It is down. To start it: `{uuid.uuid4()}`", "codes": ["down"], "remedies": [{}]}
    for host in ("es1", "es2"):
        assert refusals.print_once(failure, host) == {"msg": "It is down. See the error above.", "codes": ["down"]}
    assert lines == [f"[ERROR]: {failure['msg']}"]
