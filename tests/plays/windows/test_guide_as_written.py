# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventories and commands at the top of the Windows guide bring fresh servers to a quorum, as they are written.

The reader supplies the archive, its checksum and the password.
"""

from __future__ import annotations

import pathlib
import re
import shlex
import subprocess
import textwrap

import pytest
import yaml

from tests.doubles.windows import programs
from tests.doubles.windows.software import windows_archive
from tests.integration.windows.machines import PASSWORD, ROOT, Ansible
from tests.plays.windows.apart import Site, site_in

GUIDE = (ROOT / "docs/docsite/rst/windows.rst").read_text(encoding="utf-8")
BLOCKS = [textwrap.dedent(text).strip() for text in re.findall(r"code-block:: \w+\n\n((?:    .*\n|\n)+)", GUIDE)]
INVENTORY, COMMANDS, CURRENT_LINES, CURRENT_COMMANDS = BLOCKS[:4]
QUORUM = "has quorum, 3 of 3 nodes in sync"
FRESH = {"user": "Administrator", "logged_in": False}


def test_the_example_is_the_inventory_of_the_guide() -> None:
    assert (ROOT / "examples/vendor-page/hosts.yml").read_text().partition("---\n")[2].strip() == INVENTORY


def follow(site: Site, inventory: str, commands: str) -> subprocess.CompletedProcess[str]:
    """Save the inventory, and run the playbooks until one fails; return the last run."""
    ansible = Ansible(site.folder / "reader", site.inside)
    variables = yaml.safe_load(inventory)["eventstore"]["vars"]
    made = windows_archive(site.folder, variables["eventstore_version"])
    (ansible.folder / "files").mkdir(exist_ok=True)
    made.replace(ansible.folder / variables["eventstore_archive"])
    checksum = made.with_name(f"{made.name}.sha256").read_text().strip()
    (ansible.folder / "hosts.yml").write_text(inventory.replace("0" * 64, checksum))
    (ansible.folder / "group_vars").mkdir(exist_ok=True)
    (ansible.folder / "group_vars/eventstore.yml").write_text("vault_admin_password: secret-of-admin\n")
    (ansible.folder / "password").write_text(PASSWORD)
    for line in re.findall(r"^\$ (ansible-playbook .*)", commands, re.MULTILINE):
        words = shlex.split(line.replace("--ask-pass", "--connection-password-file password"), comments=True)
        done = ansible.command(*words)
        print(done.stdout, done.stderr)
        if done.returncode:
            break
    assert [why for machine in site.machines.values() for why in machine.refused()] == []
    return done


@pytest.mark.slow  # what is named before a change: integration/windows/test_fresh_server.py
def test_the_vendors_example_stops_once_for_the_installer(tmp_path: pathlib.Path) -> None:
    with site_in(tmp_path, **FRESH) as site:
        first = follow(site, INVENTORY, COMMANDS)
        output = " ".join((first.stdout + first.stderr).split())
        named = re.search(r"as an administrator, run (.*?) and run the playbook again", output)
        assert (first.returncode, bool(named)) == (2, True)
        assert named
        for host in list(site.machines.values())[:3]:
            host.set(logged_in=True)
            program, *arguments = programs.split(named[1])
            assert programs.run(host.machine, program, arguments).code == 0
            host.set(logged_in=False)
        second = follow(site, INVENTORY, COMMANDS)
        assert (second.returncode, QUORUM in second.stdout) == (0, True)


@pytest.mark.slow  # the same
def test_a_current_version_on_servers_with_one_drive(tmp_path: pathlib.Path) -> None:
    kept = re.sub(r"(?m)^ +eventstore_.*\n", "", INVENTORY)
    inventory = kept.replace("  hosts:", f"{textwrap.indent(CURRENT_LINES, '    ')}\n  hosts:")
    with site_in(tmp_path, drives="C", **FRESH) as site:
        done = follow(site, inventory, CURRENT_COMMANDS)
        assert (done.returncode, QUORUM in done.stdout) == (0, True)

        play = "$ ansible-playbook eventstore.cluster.{} -i hosts.yml --ask-pass".format
        assert follow(site, inventory, play("stop -e stop_cluster=orders")).returncode == 0
        status = follow(site, inventory, play("status"))
        assert (status.returncode, "orders NO QUORUM" in status.stdout) == (2, True)  # although the ports are silent
