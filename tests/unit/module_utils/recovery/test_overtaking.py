# SPDX-License-Identifier: GPL-3.0-or-later
"""What counts as the work of another run. tests/faults/simulation/test_overtaking.py lets whole runs meet."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LOCAL
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import move_data, overtaking
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.overtaking import Seen
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles.database import Database
from tests.doubles.restores import Cluster, Failed
from tests.unit.action.test_restore_steps import History
from tests.unit.module_utils.recovery.restore.steps.test_cut_task import at


@pytest.mark.parametrize(
    ("seen", "found", "change"),
    [
        (Seen("a@1"), Seen("a@1"), ""),
        (Seen(), Seen("original"), ""),  # an empty node was started
        (Seen(), Seen("b@2"), "other data"),
        (Seen("a@1"), Seen("own@3"), "other data"),  # the same command, begun in the same second
        (Seen("", "b@2", "killed"), Seen("b@2", "own@3", "killed"), ""),
        (Seen("a@1"), Seen("a@1", "b@2"), "has begun"),
        (Seen("own@3", "own@3"), Seen("own@3"), "has ended"),
        (Seen("a@1"), Seen("a@1", "", "other"), "has stopped"),
        (Seen("a@1", "", "killed"), Seen("a@1"), "has released"),
    ],
)
def test_only_the_work_of_another_run_is_a_change(seen: Seen, found: Seen, change: str) -> None:
    described = overtaking.describe_change(seen, found, "own@3")
    assert change in described
    assert bool(described) == bool(change)


@pytest.fixture
def history(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> History:
    return History(Cluster(tmp_path, monkeypatch))


@contextlib.contextmanager
def stand_still(cluster: Cluster) -> t.Iterator[None]:
    """Keep the state of the present run while another one is made."""
    directory, request = constants.DEFAULT_LOCAL_TMP, cluster.request  # type: ignore[attr-defined]
    yield
    constants.DEFAULT_LOCAL_TMP, cluster.request = directory, request  # type: ignore[attr-defined]


def test_a_restore_does_not_stop_for_files_that_another_run_has_replaced(history: History) -> None:
    cluster = history.cluster
    cluster.plan(until=at(3))
    cluster.stage()
    cluster.run("confirm")
    with stand_still(cluster):
        cluster.plan(until=at(5))
        cluster.stage()
    with pytest.raises(Failed, match="has taken over or deleted the files"):
        cluster.run("confirm")


def test_a_restore_does_not_record_the_end_of_a_later_one(history: History) -> None:
    cluster = history.cluster
    cluster.plan(until=at(3))
    cluster.stage()
    cluster.run("replace")
    holds.note_restore(cluster.locate_config("es2"), "later@20270101T000000Z")
    with pytest.raises(Failed, match="has begun the restore later"):
        cluster.run("finish")
    assert holds.read_restore(cluster.locate_config("es2")) == "later@20270101T000000Z"


def test_the_second_half_of_a_clone_relies_on_what_the_first_has_seen(history: History) -> None:
    cluster, backup = history.cluster, history.back_up("es1")
    cluster.plan(backup=backup, clone_of="live")
    with stand_still(cluster):
        cluster.restore(until=at(3))
    cluster.plan(backup=backup, clone_of="live", copy=backup)
    with pytest.raises(Failed, match="has given this node other data"):
        cluster.stage()


@pytest.fixture
def node(tmp_path: Path) -> t.Any:
    """A deployed node that is planned in another directory."""
    Database(tmp_path / "old").write(1500)
    (tmp_path / "database.yaml").write_text(f"Db: {tmp_path}/old\n")
    return {"config": f"{tmp_path}/database.yaml", "options": {"Db": f"{tmp_path}/new"}, "environment": {}}


def move(node: t.Any) -> None:
    move_data.move(nodes=[node], files=[], version="3.4.0", hold_owner="", check=False)


def test_two_moves_do_not_copy_at_once(tmp_path: Path, node: t.Any) -> None:
    with LOCAL.lock(tmp_path / "old", "busy"), pytest.raises(ServiceError, match="another run moves"):
        move(node)


def test_a_move_leaves_the_copy_alone_with_which_another_run_is_about_to_start(tmp_path: Path, node: t.Any) -> None:
    holds.acquire(node["config"], "move_data", "another run")
    move(node)
    assert not (tmp_path / "new").exists()


def test_a_move_does_not_copy_into_the_directory_that_has_come_into_use(tmp_path: Path, node: t.Any) -> None:
    mover = t.cast("move_data.Mover", move_data.plan_move(node, [node]))
    Path(node["config"]).write_text(f"Db: {tmp_path}/new\n")
    with pytest.raises(ServiceError, match="has moved the data"):
        mover.copy_alone(node, "")
    assert not (tmp_path / "new").exists()
