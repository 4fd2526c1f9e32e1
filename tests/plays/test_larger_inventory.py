# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook site and the read-only ones still work with an inventory that has more than they need.

A playbook that begins to read another variable fails wherever that is behind a locked vault, or is the user's own.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import typing as t
import uuid
from pathlib import Path

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.options import NAMES, OPTIONS
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import PLAYBOOKS
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.variables import SECRETS
from tests import releases
from tests.lab_site import BIN, ROOT, append
from tests.plays.migration import provide_group

pytestmark = pytest.mark.slow  # make test-release runs it
RELEASES = list(releases.COMMITS)[-2:]  # with one alone, a break would become the standard once it is released
CHECKED = ["site", *(name for name, rules in PLAYBOOKS.items() if rules.is_read_only)]
REQUIRED = {"upgrade_plan": ("-e", "upgrade_to=26.0.4")}
OLD, NEW = "127.1.95.21", "127.1.95.11"
LOGIN = {"eventstore_admin_password": "changeit"}
OWN_VALUE = {"web": 30, "mail": 14}
OWN_NAMES = ("days", "renew_days", "version", "cluster", "password", "hold", "lost", "report", "backup", "plan")
LOCKED = VaultLib([("default", VaultSecret(b"nobody has this"))]).encrypt("secret: 1").decode()
# Prints the variables for which a release refuses a playbook before it connects to a host.
LIST_REFUSALS = """
import itertools, json, sys
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.command_line import CommandLine
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.playbook_options import Given, check_options
for playbook, name, value, is_typed in itertools.product(*json.load(sys.stdin), (False, True)):
    command = CommandLine(playbook, [json.dumps({name: value})] * is_typed)
    found = check_options(playbook, Given({name: value}.get, [name] * is_typed), command)
    if any(not isinstance(each, str) for each in found):
        print(playbook, name, value, "typed" if is_typed else "in the inventory")
"""


@pytest.fixture(scope="module")
def collections(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """The directory of collections of each release."""
    found = {release: tmp_path_factory.mktemp("release") for release in RELEASES}
    for release, folder in found.items():
        releases.write_collection(release, folder)
    return found


def list_shared_playbooks(collection: Path) -> list[str]:
    return [
        name
        for name in CHECKED
        if (collection / f"ansible_collections/eventstore/cluster/playbooks/{name}.yml").exists()
    ]


@pytest.mark.parametrize("release", RELEASES)
def test_no_variable_is_newly_refused(collections: dict[str, Path], release: str) -> None:
    names = {*NAMES, *OWN_NAMES}
    for option in OPTIONS.values():
        names.update(re.findall(r"\w\w+", option.guesses))
    own_names = sorted(name for name in names if not name.startswith("eventstore_"))
    asked = json.dumps([list_shared_playbooks(collections[release]), own_names, ["14", "weekly", OWN_VALUE]])

    def list_refusals(collection: Path) -> set[str]:
        environment = {**os.environ, "PYTHONPATH": str(collection)}
        command = [sys.executable, "-c", LIST_REFUSALS]
        done = subprocess.run(command, input=asked, env=environment, stdout=subprocess.PIPE, text=True, check=True)
        return set(done.stdout.splitlines())

    before = list_refusals(collections[release])
    assert before
    assert sorted(list_refusals(ROOT / "collections") - before) == []


def play(folder: Path, name: str, group: str, *arguments: str, collection: Path | None = None) -> tuple[int, str]:
    """Run a playbook of this tree, or of a release, and return its exit code and the end of its output."""
    command = [str(BIN / "ansible-playbook"), f"eventstore.cluster.{name}", "-i", "hosts.yml", *arguments]
    command += ["-e", f"eventstore_inventory_group={group}"]
    if collection:  # the lab's Python takes the modules from this tree
        command += ["-e", f"ansible_python_interpreter={sys.executable}"]
    settings = {
        "CONFIG": ROOT / "ansible.cfg",
        "HOME": folder / "home",
        "COLLECTIONS_PATH": collection or ROOT / "collections",
    }
    environment = {**os.environ, **{f"ANSIBLE_{key}": str(value) for key, value in settings.items()}}
    done = subprocess.run(
        command,
        cwd=folder,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    return done.returncode, done.stdout[-1500:]


def list_breaks(folder: Path, collections: dict[str, Path], group: str, other: str) -> t.Iterator[str]:
    """Yield each run on one cluster that a release finishes, and this tree does not."""
    own = yaml.safe_dump({**dict.fromkeys(OWN_NAMES, OWN_VALUE), "own_template": "{{ undefined_here }}"})
    block = "".join(f"  {line}\n" for line in LOCKED.splitlines())
    passwords = "".join(f"{name}: !vault |\n{block}" for name in sorted(SECRETS) if name.endswith("_password"))
    additions = {
        "other hosts behind a vault, and own variables": {other: LOCKED, "web": LOCKED, group: own},
        "passwords without their key": {group: passwords},
    }
    for title, files in additions.items():
        for name, content in files.items():
            (folder / f"group_vars/{name}.yml").write_text(content)
        for name in CHECKED:
            arguments = ["--limit", group, *REQUIRED.get(name, ())]
            code, said = play(folder, name, group, *arguments)
            print(f"{name} on {group}, with {title}: exit code {code}")
            if code and "web" in files:  # or a faulty setup would pass
                yield f"{name} on {group} fails with {title}:\n{said}"
                continue
            for release, collection in collections.items() if code else ():
                if play(folder, name, group, *arguments, collection=collection)[0] == 0:
                    yield f"{name} on {group} fails with {title}, but not with {release}:\n{said}"
        for name in files:
            (folder / f"group_vars/{name}.yml").unlink()


def test_each_run_that_a_release_finishes_still_does(tmp_path: Path, collections: dict[str, Path]) -> None:
    of_new = {
        "eventstore_migrate_from": "old",
        "eventstore_tls": "insecure",
        "eventstore_database_options": {"EnableAtomPubOverHttp": True},
    }
    with (
        provide_group(tmp_path, "old", [OLD], "5.0.11", eventstore_cluster_mode="nodes", **LOGIN) as old,
        provide_group(tmp_path, "new", [NEW], "26.0.4", **of_new) as new,
    ):
        (tmp_path / "group_vars").mkdir()
        (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"old": old, "new": new, "web": {"hosts": {"web1": None}}}))

        def require(name: str, group: str, *arguments: str) -> None:
            code, said = play(tmp_path, name, group, *arguments)
            assert code == 0, said

        require("site", "old")
        require("site", "new")
        assert append(f"{OLD}:2113", str(uuid.uuid4())) == 201
        breaks = list(list_breaks(tmp_path, collections, "old", "new"))
        require("migrate", "new", "-e", "stop_cluster=old")
        breaks += list_breaks(tmp_path, collections, "new", "old")
    assert not breaks, "\n".join(breaks)
