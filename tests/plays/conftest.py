# SPDX-License-Identifier: GPL-3.0-or-later
"""Running clusters that the tests of one process share: a deployment takes as long as three of them."""

from __future__ import annotations

import fcntl
import inspect
import os
import re
import shutil
import typing as t

import pytest

from tests.support.lab_site import Site, has_full_cluster, wait_for

WORKER = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0")[2:])
KINDS: dict[str, dict[str, object]] = {
    "managers": {},
    "modern": {
        "eventstore_version": "24.10.4",
        "eventstore_tls": "insecure",
        "eventstore_discovery": "seeds",
        "eventstore_database_options": {"EnableAtomPubOverHttp": True},
    },
}

# By which a test makes a node fail or wait.
FAULTS = re.compile(r"lab-refuses|LAB_[A-Z_]+")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """The files that deploy clusters come first: they take longest, and short ones keep all workers busy to the end."""
    deploying = {item.path for item in items if "site" in getattr(item, "fixturenames", ())}
    items.sort(key=lambda item: (not is_shared(item), item.path not in deploying))
    for item in items if os.environ.get("ARCHIVE") else ():
        fault = FAULTS.search(inspect.getsource(item.function)) if isinstance(item, pytest.Function) else None
        if fault:
            item.add_marker(pytest.mark.skip(reason=f"needs {fault[0]}, which only the stand-in has"))


def is_shared(item: pytest.Item) -> bool:
    return "shared_sites" in getattr(item, "fixturenames", ())


@pytest.fixture(scope="session")
def made_sites() -> t.Iterator[dict[str, Site]]:
    made: dict[str, Site] = {}
    yield made
    _remove_all(made)


def _remove_all(sites: dict[str, Site]) -> None:
    while sites:
        sites.popitem()[1].remove()


@pytest.fixture(scope="module", autouse=True)
def _end_shared_sites(request: pytest.FixtureRequest, made_sites: dict[str, Site]) -> None:
    """Idle nodes take a tenth of the processor. The files that share them come first, so no later one needs them."""
    if not any(is_shared(item) for item in request.session.items if item.path == request.path):
        _remove_all(made_sites)


@pytest.fixture(scope="session")
def shared_sites(tmp_path_factory: pytest.TempPathFactory, made_sites: dict[str, Site]) -> t.Callable[[str], Site]:
    """``shared_sites(kind)``: the cluster of that kind; made, but not deployed."""

    def give(kind: str) -> Site:
        if kind not in made_sites:
            net = f"127.0.{140 + len(KINDS) * WORKER + len(made_sites)}"
            made_sites[kind] = Site(tmp_path_factory.mktemp(kind), net, **KINDS[kind])
        return made_sites[kind]

    return give


@pytest.fixture
def cluster(request: pytest.FixtureRequest, shared_sites: t.Callable[[str], Site]) -> Site:
    """Three machines with a node in sync on each; what the last test changed is as in the inventory again.

    Each has a manager too, unless a test is parametrized with another kind, as an indirect parameter.
    """
    site = shared_sites(getattr(request, "param", "managers"))
    if site.files() != site.deployed or not has_full_cluster(site.net):
        try:
            site.deploy()
        except AssertionError:
            if not site.deployed:
                raise
            site.remove()  # a failed test can leave what no play may repair
            shutil.rmtree(site.lab)
            site.deploy()
        wait_for(lambda: has_full_cluster(site.net))
    return site


@pytest.fixture
def sole_user_of_all_configs() -> t.Iterator[None]:
    """adopt reads the configuration of every node on this computer, so no other test may break one meanwhile."""
    with open(__file__, "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
