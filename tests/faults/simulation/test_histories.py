# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays the fixed histories, and checks that the simulation notices a product that does wrong."""

from __future__ import annotations

import collections
import functools
import re
import shutil
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    competition,
    standing,
    survey,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import schedule
from tests.faults.simulation import activity, audits, effects, history, restores, sharing
from tests.faults.simulation.node import RECENT
from tests.faults.simulation.playbooks import Values
from tests.faults.simulation.product import CONTESTED, Failure, Product, Services, Status
from tests.faults.simulation.world import Layout, World

# Between them they have each effect, and catch wrong versions of the checks that guard data. Choose them again after a
# change in the way histories are drawn.
SEEDS = (1, 3, 13, 27, 32, 36, 37, 38, 57, 71, 82, 104, 152, 159, 194, 255, 279, 449, 1626, 40092, 70516, 80622)
REPOSITORY_SEEDS = (8, 20, 23, 26, 30583, 30609, 30769, 31557, 41585, 70131, 480247, 480265, 1149, 30, 91231)
SHARED_SEEDS = (32, 49, 66, 157, 164, 173, 176, 177, 192, 204, 246, 255, 92041)
HISTORIES = {
    **{f"local-{seed}": history.draw(seed, has_repository=False) for seed in SEEDS},
    **{f"repository-{seed}": history.draw(seed, has_repository=True) for seed in REPOSITORY_SEEDS},
    **{f"shared-{seed}": history.draw_shared(seed) for seed in SHARED_SEEDS},
}
ONE_RESTORE = history.History(
    8, Layout(1, 0, RECENT), dict(enumerate([activity.rejoin, restores.restore, activity.write]))
)


@functools.cache
def _play(name: str) -> history.Result:
    return history.play(HISTORIES[name])


@pytest.mark.parametrize("name", HISTORIES)
def test_a_history_loses_no_event(name: str) -> None:
    if _play(name).error:
        pytest.fail(history.explain_failure(HISTORIES[name]), pytrace=False)


@pytest.mark.parametrize("is_shared", [False, True])
def test_each_fault_has_had_an_effect(is_shared: bool) -> None:
    layouts = {name: each.layout for name, each in HISTORIES.items() if each.layout.is_shared == is_shared}
    counts = sum((_play(name).effects for name in layouts), collections.Counter[str]())
    assert not effects.list_missing(counts, layouts.values()), "choose seeds that have these effects"


@pytest.mark.parametrize("name", ["local-1", "repository-30", f"shared-{SHARED_SEEDS[0]}"])
def test_a_seed_always_gives_the_same_history(name: str) -> None:
    assert history.play(HISTORIES[name]) == _play(name)


def _audit_after(step: history.Action) -> str:
    steps: list[history.Action] = [step, activity.write, sharing.wait, audits.audit]
    layout = Layout(1, 0, RECENT, has_repository=True, is_shared=True)
    return history.play(history.History(1, layout, dict(enumerate(steps)))).error


def test_latest_is_not_an_abandoned_log_that_had_more_elections() -> None:
    def abandon(world: World) -> None:
        (older,) = world.storage.backups
        for step in (activity.elect, activity.elect, activity.write, sharing.back_up):
            step(world)
        assert audits.restore(world, {"backup_name": older}).state

    assert not _audit_after(abandon)


def _delete_chunks(world: World) -> None:
    shutil.rmtree(world.storage.root / "objects")
    world.storage.has_lost_files = world.storage.has_news = True


@pytest.mark.parametrize(
    ("step", "owner", "name", "wrong", "error"),
    [
        (sharing.rehearse, competition, "list_rivals", [], "latest (has restored|silently)"),
        (sharing.add_staging, standing, "is_foreign", False, "a timer has changed"),
        (_delete_chunks, survey.Survey, "list_lost_files", {}, "is called restorable"),
        (sharing.refuse_writes, Product, "read_status", Status("", 60), "status understates"),
        (sharing.refuse_writes, Product, "read_metric", 60, "the metric understates"),
        (activity.elect, Product, "read_status", Status(CONTESTED, None), "there is none"),
    ],
)
def test_an_audit_notices_a_false_word(
    monkeypatch: pytest.MonkeyPatch, step: history.Action, owner: object, name: str, wrong: object, error: str
) -> None:
    assert not _audit_after(step)
    monkeypatch.setattr(owner, name, lambda *_given: wrong)
    assert re.search(error, _audit_after(step))


def test_the_product_decides_the_order_of_the_steps(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(schedule, "EXCHANGE", [step for step in schedule.EXCHANGE if step.name != "stop"])
    assert "has the database in es1/data open" in history.play(ONE_RESTORE).error


def _do_nothing(_product: Product, _services: Services, _options: Values) -> None:
    pass


def _refuse(_product: Product, _services: Services, _options: Values) -> None:
    raise Failure({"msg": "no", "codes": ["point-scavenged"]})


def _delete_and_refuse(product: Product, services: Services, options: Values) -> None:
    node = product.cluster.nodes[0]
    services.stop(node)
    shutil.rmtree(f"{node.db}/index")
    _refuse(product, services, options)


def _only_restart(product: Product, services: Services, _options: Values) -> None:
    services.stop(product.cluster.nodes[0])
    services.start(product.cluster.nodes[0])


@pytest.mark.parametrize(
    ("restore", "error"),
    [
        (_do_nothing, "has started no node"),
        (_refuse, "refused without need"),
        (_delete_and_refuse, "has changed although the run was refused"),
        (_only_restart, "does not belong there"),
    ],
)
def test_a_wrong_restore_is_reported_with_the_steps_that_matter(
    monkeypatch: pytest.MonkeyPatch, restore: t.Callable[[Product, Services, Values], None], error: str
) -> None:
    assert not history.play(ONE_RESTORE).error
    monkeypatch.setattr(Product, "restore", restore)
    report = history.explain_failure(ONE_RESTORE)
    assert error in report
    assert report.endswith("python -m tests.faults.simulation --no-repository --seed 8 --steps '1'")
