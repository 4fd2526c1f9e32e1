# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of today is taken from 22.10 to 26.1 while clients write: each file in the names of its own version.

The machines get each version from a repository of packages, whose names change on the way. The nodes are stand-ins:
they start and end with options as real ones do, and know nothing of indexes and subscriptions.
"""

from __future__ import annotations

import pathlib
import zipfile

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from tests.doubles.repositories import Apt
from tests.support.default_site import DefaultSite
from tests.support.lab_site import changed, wait_for

NET = "127.0.97"
HOSTS = ("node1", "node2", "node3")
NODES = [f"{NET}.{last}:2113" for last in (11, 12, 13)]
VERSIONS = ("22.10.5", "23.10.6", "24.10.4", "26.1.0")
# As an operator of 22.10 wrote them; 23.10 renamed the first one, and does not start with the second one.
OPTIONS = {"IntTcpHeartbeatTimeout": 2500, "PrepareCount": 2, "EnableAtomPubOverHttp": True}
OLD_NAMES = {"IntIp", "ExtIp", "IntTcpPort", "HttpPort", "IntTcpHeartbeatTimeout", "PrepareCount"}
NEW_NAMES = {"ReplicationIp", "NodeIp", "ReplicationPort", "NodePort", "ReplicationHeartbeatTimeout"}

pytestmark = pytest.mark.slow


def publish(site: DefaultSite, repository: Apt, version: str) -> None:
    """Put the lab's archive of a version into the repository, as the vendor's packages have the server."""
    site.build(version)
    with zipfile.ZipFile(site.lab / f"EventStore-Lab-v{version}.zip") as archive:
        files = {f"usr/share/server/{name.partition('/')[2]}": archive.read(name) for name in archive.namelist()}
    repository.add(server_traits.traits(version).package, version, files)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory):
    if not Apt.is_possible():
        pytest.skip("programs that make a repository are missing")
    folder = tmp_path_factory.mktemp("from-22")
    repository = Apt(folder)
    made = DefaultSite(
        folder,
        NET,
        eventstore_archive="package",
        eventstore_archive_checksum=None,
        eventstore_version=VERSIONS[0],
        eventstore_discovery="seeds",
        eventstore_database_options=OPTIONS,
        eventstore_nameservers=None,
        eventstore_manager_log_dir=None,
    )
    try:
        for version in VERSIONS:
            publish(made, repository, version)
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv(*repository.environment.popitem())
            made.deploy()
            yield made
    finally:
        made.remove()


def upgrade(site: DefaultSite, version: str, *arguments: str):
    return site.play("playbooks/rolling_upgrade.yml", "-e", f"eventstore_version={version}", *arguments)


def running(site: DefaultSite) -> set[str]:
    return {".".join(site.ask_info(address)["esVersion"].split(".")[:3]) for address in NODES}


def config(site: DefaultSite, host: str) -> pathlib.Path:
    return site.lab / host / "config/database.yaml"


def names(site: DefaultSite, host: str) -> set[str]:
    return (OLD_NAMES | NEW_NAMES) & yaml.safe_load(config(site, host).read_text()).keys()


def text(output: str) -> str:
    return " ".join(output.split())


def test_the_plan_shows_each_new_name_and_changes_nothing(site: DefaultSite) -> None:
    done = upgrade(site, "23.10.6", "--check", "--diff")
    assert done.returncode == 0, done.stdout + done.stderr
    for line in ("-IntIp: 127.0.97.11", "+ReplicationIp: 127.0.97.11", "-PrepareCount: 2", "-HttpPort: 2113"):
        assert f"\n{line}\n" in done.stdout
    assert "IntTcpHeartbeatTimeout is written as ReplicationHeartbeatTimeout" in text(done.stdout)
    assert names(site, "node1") == OLD_NAMES
    assert running(site) == {"22.10.5"}


def test_from_22_10_to_26_1_with_a_machine_that_fails_and_goes_back(site: DefaultSite) -> None:
    before = {host: config(site, host).read_bytes() for host in HOSTS}
    with site.make_watcher() as watcher, site.make_writer() as writer:
        for host in HOSTS:
            (site.lab / host / "data/lab-refuses").write_text("23.10.6")
        failed = upgrade(site, "23.10.6")
        assert failed.returncode != 0
        assert "23.10.6 failed:" in text(failed.stdout), failed.stdout
        wait_for(site.has_leader)
        assert len({address for address, _from, _to in watcher.outages}) == 1
        assert running(site) == {"22.10.5"}
        assert {host: config(site, host).read_bytes() for host in HOSTS} == before
        for host in HOSTS:
            (site.lab / host / "data/lab-refuses").unlink()

        for version in VERSIONS[1:]:
            leader = site.master()
            watcher.outages.clear()
            done = upgrade(site, version)
            if version != "23.10.6":  # there is a door, and it is not passed without a word
                assert done.returncode != 0
                assert watcher.outages == []
                assert f"-e upgrade_accept={version}" in done.stdout
                done = upgrade(site, version, "-e", f"upgrade_accept={version}")
            assert done.returncode == 0, done.stdout + done.stderr
            assert watcher.outages[-1][0] == leader
            assert running(site) == {version}
            assert [names(site, host) for host in HOSTS] == [NEW_NAMES] * 3
    assert watcher.worst == 1, watcher.worst_nodes
    assert len(writer.acknowledged) > 50
    for address in NODES:
        wait_for(lambda address=address: not writer.lost(address), 10)
    print(f"longest gap between acknowledged appends {writer.longest_gap_s:.1f} s")


def test_again_changes_nothing(site: DefaultSite) -> None:
    for playbook in ("site.yml", "playbooks/rolling_upgrade.yml"):
        done = site.play(playbook, "-e", "eventstore_version=26.1.0")
        assert done.returncode == 0, done.stdout + done.stderr
        assert set(changed(done.stdout).values()) == {0}, done.stdout
