# SPDX-License-Identifier: GPL-3.0-or-later
"""rolling_upgrade.yml on a cluster that runs: plan, hop, failure and way back, resumed; told by curl and the files."""

from __future__ import annotations

import hashlib
import json
import shutil
import zipfile

import pytest

from tests.support.default_site import DefaultSite
from tests.support.lab_site import changed, curl, wait_for

NET = "127.0.98"
HOSTS = ("node1", "node2", "node3")
NODES = [f"{NET}.{last}:2113" for last in (11, 12, 13)]
UPGRADE = "playbooks/rolling_upgrade.yml"
OLD, NEW = "4.0.3", "4.1.4"
TO = ("-e", f"eventstore_version={NEW}")
WRONG = "4.1.3"  # the name under which an archive of 4.1.4 is given
TO_WRONG = ("-e", f"eventstore_version={WRONG}", "-e", f"upgrade_accept={WRONG}")
ACCEPT = (*TO, "-e", f"upgrade_accept={NEW}")

# The usual case: test_finished_upgrades.py
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory):
    """A cluster with managers. test_upgrade_from_22.py has the failure and the roll without them."""
    made = DefaultSite(tmp_path_factory.mktemp("upgrade"), NET, eventstore_version=OLD)
    try:
        made.build(NEW)
        made.deploy()
        yield made
    finally:
        made.remove()


def versions() -> dict[str, str]:
    said = (curl(f"http://{address}/info") for address in NODES)
    return {host: json.loads(body)["esVersion"] if status else "" for host, (status, body) in zip(HOSTS, said)}


def text(output: str) -> str:
    return " ".join(output.split())


def state(site: DefaultSite) -> dict[str, object]:
    """All that an upgrade would change."""
    files = {
        str(path): path.read_bytes()
        for folder in ("config", "software")
        for path in site.lab.glob(f"node*/{folder}/**/*")
        if path.is_file()
    }
    return {"files": files, "pids": {each.pid for each in site.processes("")}}


PLANNED = ["Upgrade 1 of 1: 4.0.3 -> 4.1.4, rolling, followers first, leader last", "ONE WAY", "Projections can"]


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (TO, [*PLANNED, "makes changes that cannot be undone", f"-e upgrade_accept={NEW}"]),
        (
            (*ACCEPT, "-e", '{"eventstore_database_options": {"SkipIndexVerfy": true, "Db2": "x"}}'),
            ["SkipIndexVerfy", "SkipIndexVerify", "Db2"],
        ),
    ],
    ids=["not accepted", "options"],  # the other reasons: unit/module_utils/deploy/upgrade/test_refusals.py
)
def test_a_refusal_changes_nothing(site: DefaultSite, arguments: tuple[str, ...], words: list[str]) -> None:
    before = state(site)
    done = site.play(UPGRADE, *arguments)
    assert done.returncode == 2, done.stdout + done.stderr
    for word in words:
        assert word in text(done.stdout), done.stdout
    assert done.stdout.count("FAILED!") == 1
    assert set(changed(done.stdout).values()) == {0}
    assert state(site) == before


@pytest.mark.parametrize("playbook", ["site.yml", "playbooks/rolling_restart.yml"])
def test_nothing_else_changes_the_version(site: DefaultSite, playbook: str) -> None:
    before = state(site)
    done = site.play(playbook, *TO)
    assert done.returncode != 0
    assert f"eventstore_version is {NEW}, but node1/database runs {OLD}" in text(done.stdout)
    assert "rolling_upgrade" in done.stdout
    assert state(site) == before


def test_a_machine_that_fails_comes_back_on_its_old_version_and_the_roll_stops(site: DefaultSite) -> None:
    """Both followers refuse, so whichever is first stops the roll."""
    for host in HOSTS:
        (site.lab / host / "data/lab-refuses").write_text(NEW)
    before = {host: (site.lab / host / "config/database.yaml").read_bytes() for host in HOSTS}
    option = ("-e", '{"eventstore_database_options": {"SkipIndexVerify": true}}')  # 4.0.3 would refuse it
    with site.make_watcher() as watcher:
        done = site.play(UPGRADE, *ACCEPT, *option)
        wait_for(site.has_leader)
    assert done.returncode != 0
    assert "4.1.4 failed:" in text(done.stdout), done.stdout
    assert "4.0.3 runs again" in text(done.stdout)
    assert watcher.worst == 1, watcher.worst_nodes
    assert len({address for address, _from, _to in watcher.outages}) == 1
    assert set(versions().values()) == {"4.0.3.0"}
    assert {host: (site.lab / host / "config/database.yaml").read_bytes() for host in HOSTS} == before
    for host in HOSTS:
        (site.lab / host / "data/lab-refuses").unlink()


@pytest.fixture
def archive_of_another_version(site: DefaultSite):
    """The archive of 4.1.4 under the name of 4.1.3, without the top directory that would give it away."""
    new, wrong = (site.lab / f"EventStore-Lab-v{version}.zip" for version in (NEW, WRONG))
    with zipfile.ZipFile(new) as named, zipfile.ZipFile(wrong, "w") as flat:
        flat.writestr("eventstored", named.read(f"EventStore-Lab-v{NEW}/eventstored"))
    wrong.with_name(f"{wrong.name}.sha256").write_text(hashlib.sha256(wrong.read_bytes()).hexdigest())
    yield
    for path in (wrong, wrong.with_name(f"{wrong.name}.sha256")):
        path.unlink()
    for host in HOSTS:
        shutil.rmtree(site.lab / host / "software" / WRONG, ignore_errors=True)
        for path in (site.lab / host / "config").glob(f"*.{WRONG}"):
            path.unlink()


@pytest.mark.usefixtures("archive_of_another_version")
def test_a_machine_that_runs_another_version_than_the_wanted_one_goes_back_and_the_roll_stops(
    site: DefaultSite,
) -> None:
    before = {host: (site.lab / host / "config/database.yaml").read_bytes() for host in HOSTS}
    with site.make_watcher() as watcher:
        done = site.play(UPGRADE, *TO_WRONG)
        wait_for(site.has_leader)
    assert done.returncode != 0
    said = text(done.stdout)
    assert f"{WRONG} failed:" in said, done.stdout
    assert f"it answers as {NEW}.0, and not as " in said
    assert f"{OLD} runs again" in said
    assert len({address for address, _from, _to in watcher.outages}) == 1
    assert watcher.worst == 1, watcher.worst_nodes
    assert set(versions().values()) == {f"{OLD}.0"}
    assert {host: (site.lab / host / "config/database.yaml").read_bytes() for host in HOSTS} == before


def test_the_roll_takes_the_master_last_goes_on_where_it_stopped_and_loses_nothing(site: DefaultSite) -> None:
    """The leader's machine refuses at first: the followers are done by then, and stay as they are the second time.

    The second follower does not run: it comes first, as no other node can be done without before it is back.
    """
    master = HOSTS[NODES.index(site.master())]
    (site.lab / master / "data/lab-refuses").write_text(NEW)
    slave = [host for host in HOSTS if host != master][1]
    with site.make_watcher() as watcher, site.make_writer() as writer:
        assert site.play("playbooks/stop.yml", "--limit", slave).returncode == 0
        failed = site.play(UPGRADE, *ACCEPT)
        wait_for(site.has_leader)
        assert failed.returncode != 0
        order = [HOSTS[NODES.index(address)] for address, _from, _to in watcher.outages]
        assert (order[0], order[-1]) == (slave, master)
        assert f"NOT upgraded to {NEW} on {master}:" in text(failed.stdout)
        assert versions() == {host: "4.0.3.0" if host == master else "4.1.4.0" for host in HOSTS}
        done_before = {host: site.node(host).pid for host in HOSTS if host != master}
        (site.lab / master / "data/lab-refuses").unlink()
        done = site.play(UPGRADE, *ACCEPT)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "An upgrade was interrupted; the first one below finishes it" in done.stdout
    assert set(versions().values()) == {"4.1.4.0"}
    assert {host: site.node(host).pid for host in done_before} == done_before
    assert watcher.worst == 1, watcher.worst_nodes
    assert len(writer.acknowledged) > 50
    for address in NODES:
        wait_for(lambda address=address: not writer.lost(address))
    for host in HOSTS:  # the previous version stays, with its files
        assert (site.lab / host / "software" / OLD / "eventstored").exists()
        assert not (site.lab / host / "config/database.yaml.4.1.4").exists()
    print(f"longest gap between acknowledged appends {writer.longest_gap_s:.1f} s")


def test_again_changes_nothing(site: DefaultSite) -> None:
    before = state(site)
    done = site.play(UPGRADE, *TO)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "cluster1 runs 4.1.4 on every node; there is nothing to do" in text(done.stdout)
    assert set(changed(done.stdout).values()) == {0}
    assert state(site) == before
