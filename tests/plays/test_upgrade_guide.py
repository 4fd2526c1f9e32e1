# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of the upgrade guide as printed, with TLS; and those that an upgrade prints when a projection breaks."""

from __future__ import annotations

import re
import shlex
import typing as t
import uuid
from pathlib import Path

import pytest
import yaml

from lab.node.modern.projections import FAULTS
from tests.support.advice import read_advice
from tests.support.default_site import DefaultSite
from tests.support.lab_site import HOSTS, ROOT, changed, kill_controller, lose_power

OLD, NEW = "24.10.14", "26.0.4"
UPGRADE, ACCEPT = "playbooks/rolling_upgrade.yml", ("-e", f"upgrade_accept={NEW}")
GUIDE = (ROOT / "docs/docsite/rst/upgrade.rst").read_text(encoding="utf-8")
WALK = GUIDE[GUIDE.index("\nRolling upgrade\n") : GUIDE.index("\nFull stop upgrade\n")]
COMMANDS = re.findall(r"\$ ansible-playbook (.*)", WALK)
BACK_UP, CLONE, STATUS, DRY_RUN, PAUSE, FINISH, GO_BACK, TRY_RESTORE, STOP, RESTORE = COMMANDS
PASSWORD = "of-the-test"  # noqa: S105

# The decisions: unit/plugin_utils/steps/test_upgrade_runs.py
pytestmark = pytest.mark.slow
Deploy = t.Callable[..., DefaultSite]


@pytest.fixture
def deploy(tmp_path: Path) -> t.Iterator[Deploy]:
    sites: list[DefaultSite] = []

    def make(name: str, version: str, size: int, **more: object) -> DefaultSite:
        (tmp_path / name).mkdir()
        site = DefaultSite(
            tmp_path / name,
            f"127.0.{197 + len(sites)}",
            eventstore_version=version,
            eventstore_cluster_name=name,
            eventstore_discovery="seeds",
            eventstore_database_options={
                "EnableAtomPubOverHttp": True,
                "RunProjections": "All",
                "StartStandardProjections": True,
            },
            eventstore_backup_dir=f"{tmp_path}/{name}/backups/{{{{ inventory_hostname }}}}",
            eventstore_backup_fetch=f"{tmp_path}/fetched",
            **more,
        )
        sites.append(site)
        inventory = yaml.safe_load((site.inventory / "hosts.yml").read_text())
        inventory["eventstore"]["hosts"] = dict(list(inventory["eventstore"]["hosts"].items())[:size])
        (site.inventory / "hosts.yml").write_text(yaml.safe_dump(inventory))
        site.build(NEW)
        site.deploy()
        return site

    yield make
    for site in sites:
        site.remove()


def run(site: DefaultSite, command: str, backup: str = "") -> str:
    command = command.replace("fetch=backups", f"fetch={site.folder.parent}/fetched")  # which both clusters share
    playbook, _flag, _inventory, *arguments = shlex.split(command.replace("NAME", backup))
    done = site.play(f"playbooks/{playbook.rpartition('.')[2]}.yml", *arguments)
    print(command, done.stdout, done.stderr)
    assert done.returncode == 0
    return done.stdout


def ask(site: DefaultSite) -> list[tuple[str, str]]:
    answers = filter(None, map(site.ask_info, site.nodes))
    return sorted((info["esVersion"][:2], info["state"]) for info in answers)


def write(site: DefaultSite) -> str:
    event = str(uuid.uuid4())
    assert any(site.append(node, event) == 201 for node in site.nodes)
    return event


def has(site: DefaultSite, event: str) -> bool:
    return event in site.stored(site.nodes[0])


def test_the_guide(deploy: Deploy) -> None:
    site = deploy("orders", OLD, 3)
    first = write(site)
    backup = re.findall(r"\d{8}T\d{6}Z-node\d-database", run(site, BACK_UP))[0]
    site.change(eventstore_version=NEW)
    assert "Last backup: " in run(site, DRY_RUN)
    run(site, PAUSE)
    assert set(changed(run(site, PAUSE)).values()) == {0}
    assert ask(site) == [("24", "follower"), ("26", "follower"), ("26", "leader")]
    said = site.done("playbooks/status.yml")
    assert (f"upgrade_abandon={NEW}" in said, f"upgrade_accept={NEW}" in said, "drift:" in said) == (True, True, False)
    second = write(site)
    assert "No append since the upgrade began" in run(site, GO_BACK)
    assert ({version for version, _state in ask(site)}, has(site, second)) == ({"24"}, True)
    run(site, FINISH)
    assert ({version for version, _state in ask(site)}, list(site.lab.glob("*/config/*.upgrade"))) == ({"26"}, [])
    site.change(eventstore_version=OLD)
    run(site, TRY_RESTORE, backup)
    run(site, STOP)
    run(site, RESTORE, backup)
    assert ({version for version, _state in ask(site)}, has(site, first), has(site, second)) == ({"24"}, True, False)

    staging = deploy("staging", NEW, 1, eventstore_clone_of="orders", eventstore_admin_password=PASSWORD)
    (staging.folder / "orders.vault.yml").write_text(f"clone_password: {site.login.password}\n")
    run(staging, CLONE, backup)
    run(staging, STATUS)
    assert has(staging, first)


def test_a_run_that_is_killed_at_each_step_is_finished_by_the_next(deploy: Deploy) -> None:
    site = deploy("orders", OLD, 3)
    site.change(eventstore_version=NEW)
    event = write(site)
    for words in (
        "Find the leader and record",  # the first task after the note
        "is the leader in place of",
        "projections have passed",
        "Remove the note",
    ):
        with site.start(UPGRADE, *ACCEPT, within=("env", "PYTHONUNBUFFERED=1")) as killed:
            for line in killed.stdout or ():
                print(line, end="")
                if words in line:
                    break
            else:
                pytest.fail(f"the run has ended before: {words}")
            kill_controller(killed)
    run(site, FINISH)
    assert ({version for version, _state in ask(site)}, list(site.lab.glob("*/config/*.upgrade"))) == ({"26"}, [])
    assert has(site, event)


def test_outages_during_a_pause_keep_the_versions_and_the_way_back(deploy: Deploy) -> None:
    site = deploy("orders", OLD, 3)
    site.change(eventstore_version=NEW)
    run(site, PAUSE)
    event = write(site)
    lose_power(site, *HOSTS)
    said = site.refused(UPGRADE, *ACCEPT)
    for command in read_advice(said[said.index("Not upgraded") :])[0].commands:
        site.done(f"playbooks/{command.playbook}.yml", *command.arguments)
    assert [version for version, _state in ask(site)] == ["24", "26", "26"]

    lose_power(site, *HOSTS)
    for host in HOSTS:  # as after a boot without systemd
        (site.lab / host / "run/es-orders-database.pid").unlink()
    site.done("playbooks/start.yml")
    assert [version for version, _state in ask(site)] == ["24", "26", "26"]
    (old,) = (host for host in HOSTS if OLD in " ".join(site.node(host).cmdline()))
    assert f"Z-{old}-database" in site.done("playbooks/backup.yml", "-e", f"eventstore_version={OLD}", "--limit", old)
    assert "No append since the upgrade began" in run(site, GO_BACK)
    assert ([version for version, _state in ask(site)], has(site, event)) == (["24"] * 3, True)


def test_a_single_node_goes_back_by_the_printed_commands(deploy: Deploy) -> None:
    site = deploy("orders", OLD, 1)
    event = write(site)
    run(site, BACK_UP)
    site.change(eventstore_version=NEW)
    assert "only one host has a voting node" in site.refused(UPGRADE, *ACCEPT, "-e", "upgrade_pause=true")
    (site.lab / "node1/data" / FAULTS).write_text("break:$streams=3")
    for _run in range(2):
        failed = site.play(UPGRADE, *ACCEPT, "-e", "stop_cluster=orders")
        print(failed.stdout, failed.stderr)
        assert (failed.returncode, "upgrade-breaks-projections" in failed.stdout) == (2, True)
    (site.lab / "node1/data" / FAULTS).unlink()
    (advice,) = [advice for advice in read_advice(failed.stdout) if advice.discards]
    site.change(eventstore_version=OLD)
    for command in advice.commands:
        site.done(f"playbooks/{command.playbook}.yml", *command.arguments)
    assert (ask(site), has(site, event)) == ([("24", "leader")], True)
