# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays the fixed histories, and checks that the simulation notices a product that does wrong."""

from __future__ import annotations

import collections
import functools
import shutil
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import schedule
from tests.simulation import activity, effects, history, restores
from tests.simulation.node import RECENT
from tests.simulation.playbooks import Values
from tests.simulation.product import Failure, Product, Services
from tests.simulation.world import Layout

# Between them they have each effect, and catch wrong versions of the checks that guard data. Choose them again after a
# change in the way histories are drawn.
SEEDS = (1, 3, 13, 27, 32, 36, 37, 38, 57, 71, 82, 104, 152, 159, 194, 255, 279, 449, 1626, 40092, 70516, 80622)
REPOSITORY_SEEDS = (8, 20, 23, 26, 30583, 30609, 30769, 31557, 41585, 70131, 480247, 30)
HISTORIES = [*((seed, False) for seed in SEEDS), *((seed, True) for seed in REPOSITORY_SEEDS)]
ONE_RESTORE = history.History(
    8, Layout(1, 0, RECENT), dict(enumerate([activity.rejoin, restores.restore, activity.write]))
)


@functools.cache
def _play(seed: int, has_repository: bool) -> history.Result:
    return history.play(history.draw(seed, has_repository=has_repository))


@pytest.mark.parametrize(("seed", "has_repository"), HISTORIES)
def test_a_history_loses_no_event(seed: int, has_repository: bool) -> None:
    if _play(seed, has_repository).error:
        pytest.fail(history.explain_failure(history.draw(seed, has_repository=has_repository)), pytrace=False)


def test_each_fault_has_had_an_effect() -> None:
    counts = sum((_play(*each).effects for each in HISTORIES), collections.Counter[str]())
    assert not effects.list_missing(counts, (False, True)), "choose seeds that have these effects"


@pytest.mark.parametrize(("seed", "has_repository"), [HISTORIES[0], HISTORIES[-1]])
def test_a_seed_always_gives_the_same_history(seed: int, has_repository: bool) -> None:
    assert history.play(history.draw(seed, has_repository=has_repository)) == _play(seed, has_repository)


def test_the_product_decides_the_order_of_the_steps(monkeypatch: pytest.MonkeyPatch) -> None:
    phases = [it._replace(steps=tuple(step for step in it.steps if step.name != "stop")) for it in schedule.PHASES]
    monkeypatch.setattr(schedule, "PHASES", phases)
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
    assert report.endswith("python -m tests.simulation --no-repository --seed 8 --steps '1'")
