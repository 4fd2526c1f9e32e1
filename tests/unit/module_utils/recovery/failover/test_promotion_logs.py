# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook promote does to a log of a real 26.1.0: read it, mark it, put it aside, and count what only it has."""

from __future__ import annotations

import json
import shutil
import struct
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LOCAL
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import inspection
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import logs as promotion
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import messages
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.advice import read_advice
from tests.doubles import logs

OWNER = "me@controller:1:es1"
REAL = logs.unpack("26.1.0")


@pytest.fixture
def node(tmp_path: Path) -> dict[str, t.Any]:
    """The arguments for a held node of the old site, whose log goes on where that of the new site ends."""
    db, config = shutil.copytree(REAL / "after/db", tmp_path / "db"), tmp_path / "database.yaml"
    config.touch()
    history_marker.note_directory(str(config), str(db))
    holds.acquire(str(config), "promote", OWNER)
    kept = promotion.survey(str(config), str(REAL / "before/db"))["kept"]
    return {"config": str(config), "data": str(db), "index": None, "hold_owner": OWNER, "kept": kept}


def run(node: t.Any, state: str, *, check: bool = False, **given: t.Any) -> t.Any:
    return promotion.run({**node, "state": state, "version": "26.1.0", "is_aside": False, **given}, check=check)


def read_files(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir() if path.is_file()}


def list_events(copy: str) -> list[str]:
    return [event["id"] for event in logs.read_lines(REAL / copy / "all.jsonl")]


def test_a_mark_changes_only_the_history_and_the_proposal(node: t.Any) -> None:
    before = read_files(Path(node["data"]))
    run(node, "marked", history="promotion-9@20261218T140500Z", proposal=1003)
    after = read_files(Path(node["data"]))
    assert after.pop("log-history").split()[1] == b"promotion-9@20261218T140500Z"
    assert after == {**before, "proposal.chk": struct.pack("<q", 1003)}
    assert history_marker.read(node["config"], node["data"]).is_vouched_for


@pytest.mark.parametrize("state", ["marked", "aside"])
def test_nothing_is_touched_in_check_mode_or_after_someone_has_released_the_hold(node: t.Any, state: str) -> None:
    before = read_files(Path(node["data"]))
    assert run(node, state, check=True)["changed"]
    holds.release(node["config"])
    with pytest.raises(ServiceError, match="hold-lost"):
        run(node, state, history="x", proposal=1)
    assert read_files(Path(node["data"])) == before


def test_the_advised_export_has_exactly_the_events_that_were_counted(node: t.Any) -> None:
    only_old = list_events("after")[len(list_events("before")) :]
    counted = run(node, "compared")["own"]
    run(node, "aside")
    shutil.copytree(REAL / "before/db", node["data"], dirs_exist_ok=True)  # it has copied the new site's log
    own = run(node, "compared", is_aside=True)["own"]
    assert counted["loss"] == own["loss"]
    lines = messages.format_own_events({"es2": {**own, "rank": [0, 1], "aside": "a-shorter-one"}, "es1": own})
    assert lines[0].startswith(f"Only the old site has {len(only_old):,} events")
    (advice,) = read_advice("\n".join(lines))
    given = dict(word.split("=") for word in advice.commands[0].arguments if "=" in word)
    unset = dict.fromkeys(("backup", "until", "stream"))
    asked = {"cluster": "orders", "path": node["data"], "data": [node["data"]], "export_from": 0, **unset, **given}
    page = inspection.unpack_page(inspection.inspect(asked)["page"])
    assert [json.loads(line)["id"] for line in b"".join(page).splitlines()] == only_old
    with pytest.raises(ConfigError, match="expected a name such as"):
        inspection.inspect({**asked, "aside": "../db"})
    with pytest.raises(ServiceError, match=f"This host has {own['aside']}"):
        inspection.inspect({**asked, "aside": "before-restore-20200101T000000Z"})


def test_data_that_a_killed_run_has_half_moved_come_together(node: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    db, before = Path(node["data"]), read_files(Path(node["data"]))
    move_all = LOCAL.move_all

    def move_some(source: Path, target: Path, names: list[str]) -> None:
        move_all(source, target, names[:5])
        raise KeyboardInterrupt

    with monkeypatch.context() as patched:
        patched.setattr(LOCAL, "move_all", move_some)
        patched.setattr(promotion.move_aside, "now", lambda: "20261218T140500Z")
        with pytest.raises(KeyboardInterrupt):
            run(node, "aside")
    assert run(node, "seen")["log"]["is_half_aside"]
    assert run(node, "aside")["changed"]
    assert (read_files(db), read_files(db / "before-restore-20261218T140500Z")) == ({}, before)
    assert not run(node, "aside")["changed"]
    assert not Path(f"{node['config']}.data").exists()


def test_a_log_that_ends_in_zeros_is_corrupt_and_keeps_its_rank(node: t.Any) -> None:
    intact = run(node, "seen")["log"]
    Path(node["data"], "writer.chk").write_bytes(struct.pack("<q", intact["end"] + 20))
    torn = run(node, "seen")["log"]
    assert (intact["corruption"], bool(torn["corruption"])) == ([], True)
    assert torn["epoch_number"] == intact["epoch_number"]


@pytest.mark.parametrize("content", [b"", bytes(8)])
def test_a_log_whose_writer_checkpoint_is_lost_is_corrupt_and_not_empty(node: t.Any, content: bytes) -> None:
    Path(node["data"], "writer.chk").write_bytes(content)
    assert run(node, "seen")["log"]["corruption"]
