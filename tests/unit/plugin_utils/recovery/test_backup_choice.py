# SPDX-License-Identifier: GPL-3.0-or-later
"""A record that a power cut may have brought back does not turn a new restore into one that does nothing."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.backup_search import Search
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.request import RestoreRequest
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backup_choice

OLD, NEW = "20260101T000000Z-es1-database", "20260103T000000Z-es1-database"
RESTORE = f"{OLD}@900@20260102T000000Z"
# CONFIG.restore, as it is stored.
OF_2_4, OF_2_5 = f"{RESTORE}\n", f"{RESTORE}\n\n"
Find = t.Callable[..., str]


@pytest.fixture
def find(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Find:
    def run(note: str, backup: str, *, latest: str = NEW, is_held: bool = False, **variables: t.Any) -> str:
        config = str(tmp_path / "database.yaml")
        holds.locate_restore(config).write_text(note)
        if is_held:
            holds.acquire(config, "restore", "ann")
        monkeypatch.setattr(backup_choice.lookup, "find_latest", lambda *_given: latest)
        nodes = {"es1/database": {"history": RESTORE, **holds.read(config).facts()}}
        request = RestoreRequest("orders", source_cluster="orders", fetch_directory=str(tmp_path), **variables)
        return backup_choice.find(Search(backup, {"es1": []}), request, nodes).name

    return run


@pytest.mark.parametrize("note", [OF_2_4, OF_2_5])
def test_latest_is_refused_if_the_nodes_of_a_restore_of_another_backup_have_started(find: Find, note: str) -> None:
    with pytest.raises(ServiceError, match=f"backup_name={OLD}.*backup_name={NEW}") as refusal:
        find(note, "latest")
    assert refusal.value.facts()["codes"] == ["restore-unfinished"]
    assert [find(OF_2_4, name) for name in (OLD, NEW)] == [OLD, NEW]


def test_restore_again_is_refused_until_the_restore_is_finished(find: Find) -> None:
    with pytest.raises(ServiceError, match="could mean that restore or a new one"):
        find(OF_2_4, OLD, restore_again="orders")
    assert find(OF_2_4, OLD, restore_again="") == OLD
    assert find(OF_2_4, NEW, restore_again="orders") == NEW


@pytest.mark.parametrize(("note", "is_held"), [(OF_2_5, False), (OF_2_4, True)])
def test_a_restore_that_is_certainly_unfinished_is_resumed(find: Find, note: str, is_held: bool) -> None:
    assert find(note, "latest" if is_held else OLD, is_held=is_held, restore_again="orders") == OLD


@pytest.mark.parametrize("latest", [OLD, ""])
def test_latest_resumes_the_restore_if_there_is_no_other_latest_backup(find: Find, latest: str) -> None:
    assert find(OF_2_4, "latest", latest=latest) == OLD


LOG = f"20260104T000000Z-log-200-0123abcd-after-{NEW}"
HELD = {"restore": f"{LOG}@1", "hold": {"arguments": {"backup_name": LOG}}}
STORED = {"backups": [{"name": OLD}, {"name": NEW}], "latest": LOG, "error": None, "doubt": None}
Ask = t.Callable[..., dict[str, t.Any]]


@pytest.fixture
def shown(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    lines: list[str] = []
    monkeypatch.setattr(backup_choice, "show", lines.append)
    return lines


@pytest.fixture
def ask(tmp_path: Path) -> Ask:
    """Ask for a cluster whose host has the backup OLD. ``node``: what preflight has seen."""

    def run(backup: str, *, node: t.Any = (), check: bool = False, **given: t.Any) -> t.Any:
        request = RestoreRequest(
            "orders",
            is_dry_run=check,
            source_cluster=given.get("source", "orders"),
            until=given.get("until"),
            fetch_directory=str(tmp_path),
            receive_command="get" if given.get("can_receive") else "",
        )
        hosts = given.get("hosts", {"es1": [{"name": OLD, "history": "original"}]})
        search = Search(backup, hosts, given.get("away"), given.get("stored"))
        return backup_choice.find(search, request, {"es1/database": {"database": "", **dict(node)}})._asdict()

    return run


@pytest.mark.parametrize(
    ("backup", "given", "expected"),
    [
        ("latest", {"check": True}, "hosts shown"),
        (OLD, {"stored": STORED}, "hosts is_stored shown"),
        ("", {}, "problem"),
        ("", {"until": "100"}, ""),
        (NEW, {"until": "100", "check": True}, "is_away problem"),
        (NEW, {"can_receive": True}, "is_away shown"),
        (NEW, {"can_receive": True, "check": True}, "is_away warnings shown"),
        (NEW, {"can_receive": True, "check": True, "away": [NEW]}, "is_away shown"),
        ("latest", {"stored": STORED, "check": True}, "is_away is_stored"),
        (f"{LOG}2", {"stored": STORED}, "is_away problem"),
        ("latest", {"stored": {**STORED, "latest": NEW}, "node": HELD}, "is_away is_stored"),
    ],
)
def test_the_result_says_where_the_backup_comes_from(
    ask: Ask, shown: list[str], backup: str, given: dict[str, t.Any], expected: str
) -> None:
    result = {**ask(backup, **given), "shown": shown}
    assert {key for key, value in result.items() if value} - {"name"} == set(expected.split())


@pytest.mark.parametrize(
    ("given", "text"),
    [
        ({"hosts": {"es1": None}}, "es1 did not answer"),
        ({"hosts": {}}, "no backup of orders (?!.*eventstore_clone_of)"),
        ({"hosts": {}, "source": "other"}, "eventstore_clone_of"),
        ({"stored": {**STORED, "error": Problem("backup-missing", "denied", "").facts()}}, "cannot be read: denied"),
        (
            {"hosts": {"es1": [{"name": OLD, "position": 9}, {"name": NEW, "history": "original"}]}},
            "new, empty cluster",
        ),
    ],
)
def test_latest_is_refused_if_it_is_not_known(ask: Ask, given: dict[str, t.Any], text: str) -> None:
    with pytest.raises(ServiceError, match=text):
        ask("latest", **given)


def test_the_history_of_the_nodes_counts_only_for_their_own_backups(ask: Ask, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(backup_choice, "time", SimpleNamespace(time=lambda: 1_767_225_600))  # when OLD was made
    promoted, restored = ({"history": f"{name}@20251231T120000Z"} for name in ("promotion-9", "b"))
    for node, text in ((promoted, "The old site"), (restored, "that restore has finished")):
        with pytest.raises(ServiceError, match=text):
            ask("latest", node=node)
        assert ask("latest", node=node, source="other")["name"] == OLD
    assert ask("latest", node=restored, until="100")["name"] == OLD


def test_a_restore_to_a_point_is_resumed_despite_a_newer_backup(ask: Ask) -> None:
    node = {"restore": f"{OLD}~100@20260102T000000Z", "restore_may_have_ended": True}
    assert ask("latest", node=node, until="100", stored=STORED)["name"] == OLD


def test_an_import_is_compared_with_the_newest_backup_of_the_repository(ask: Ask) -> None:
    hosts = {"es1": [{"name": "20260105T000000Z-import-300-0123abcd", "position": 300}]}
    stored = {**STORED, "backups": [{"name": OLD}, {"name": NEW, "position": 400}], "latest": NEW}
    assert ask("latest", hosts=hosts, stored=stored)["name"] == NEW
