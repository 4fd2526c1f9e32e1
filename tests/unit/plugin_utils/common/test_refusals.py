# SPDX-License-Identifier: GPL-3.0-or-later
"""A refusal is printed once, and shortened only where nothing else reads it."""

from __future__ import annotations

import importlib
import re
import typing as t
import uuid
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import refusals

PLAIN = dict.fromkeys(("no_log", "ignore_errors", "failed_when", "until", "run_once", "any_errors_fatal", "register"))
OURS, USERS = str(Path(__file__).parents[4] / "playbooks/stop.yml:1"), "/srv/hook.yml:1"


def part(path: str, **more: object) -> SimpleNamespace:
    return SimpleNamespace(**{**PLAIN, "get_path": lambda: path, "_uuid": uuid.uuid4(), "_parent": None, **more})


@pytest.mark.parametrize(
    ("play", "callback", "keywords", "is_shortened"),
    [
        (OURS, "default", {"register": "a"}, True),
        (OURS, "default", {"_parent": part("", rescue=[part("", block=[part(OURS)])])}, True),
        (OURS, "default", {"_parent": part("", rescue=[part(USERS)])}, False),
        (OURS, "default", {"_parent": part("", always=[part(USERS)])}, False),
        (OURS, "default", {"get_path": lambda: USERS}, False),
        *((OURS, "default", {name: "a"}, False) for name in ("until", "no_log", "failed_when", "ignore_errors")),
        (OURS, "json", {}, False),
        (USERS, "default", {}, False),
    ],
)
def test_who_reads_a_failure(
    play: str, callback: str, keywords: t.Any, is_shortened: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(refusals, "name_callback", lambda: callback)
    assert refusals.is_for_operator_only(part(OURS, get_play=lambda: part(play), **keywords)) is is_shortened


@pytest.mark.parametrize(("enabled", "is_shortened"), [("ansible.builtin.junit", False), ("timer", True)])
def test_a_callback_that_forwards_failures_gets_the_whole_message(
    enabled: str, is_shortened: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    importlib.import_module("ansible.plugins.callback.junit")
    monkeypatch.setenv("ANSIBLE_CALLBACKS_ENABLED", enabled)
    assert refusals.is_for_operator_only(part(OURS, get_play=lambda: part(OURS))) is is_shortened


def test_a_report_gets_the_whole_message_of_each_host(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(refusals, "show", lambda _text, _color: None)
    errors = [("es1", "Not stopped"), ("es2", "Not started"), ("es2", "Not repaired"), ("es3", "Not stopped")]
    results = [refusals.print_once({"failed": True, "msg": text}, host) for host, text in errors]
    assert "Not" not in str(results)
    assert list(map(refusals.describe_failure, results)) == [text for _host, text in errors]


def test_a_failed_task_gives_its_message_and_a_loop_those_of_its_failed_items() -> None:
    assert refusals.describe_failure({"failed": True, "msg": "no space"}) == "no space"
    items = [{"failed": True, "msg": "no quorum"}, {"changed": True}, {"failed": True, "msg": "no lease"}]
    loop = {"failed": True, "msg": "One or more items failed", "results": items}
    assert refusals.describe_failure(loop) == "no quorum; no lease"


def test_the_same_error_of_two_hosts_is_printed_once(monkeypatch: pytest.MonkeyPatch) -> None:
    lines: list[str] = []
    monkeypatch.setattr(refusals, "show", lambda text, _color: lines.append(text))
    failure = {"msg": f"It is down. To start it: `{uuid.uuid4()}`", "codes": ["down"], "remedies": [{}]}
    for host in ("es1", "es2"):
        result = refusals.print_once(failure, host)
        assert (sorted(result), result["codes"]) == (["codes", "msg"], ["down"])
        assert re.fullmatch(r"(Error \d+ of this run\. )?See the error above\.", result["msg"])
    assert lines == [f"[ERROR]: {failure['msg']}"]
