# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks and modules with Ansible's own plugin for ssh, whose program is a script that runs commands here.

With real OpenSSH and a firewall: integration/hosts/test_ssh_alone.py.
"""

from __future__ import annotations

import json
import sys
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.doubles import certificates
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import info
from tests.doubles.gossip.server import Act, ScriptedCluster
from tests.support.ansible_runs import run_playbook

NET = "127.0.183"
STATES = {f"{NET}.1": "Leader", f"{NET}.2": "Follower", f"{NET}.3": "Follower"}
PASSWORD = "never-in-a-command"  # noqa: S105
# A file with the name of a host says what its login does first.
SSH = """#!/bin/sh
case " $* " in *" -G "*) exit 0 ;; esac
for word; do host=$command command=$word; done
echo "$*" >>"$(dirname "$0")/logins"
[ ! -e "$(dirname "$0")/$host" ] || . "$(dirname "$0")/$host"
exec sh -c "$command"
"""


class Operator:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "ssh").write_text(SSH)
        (folder / "ssh").chmod(0o755)
        (folder / "certificates/ca").mkdir(parents=True)
        (folder / "certificates/ca/ca.crt").write_bytes(certificates.authority().certificate_pem)
        self.hosts: dict[str, t.Any] = {
            f"es{ip[-1]}.example.test": {"eventstore_int_ip": ip, "ansible_port": 2200 + int(ip[-1])} for ip in STATES
        }

    def play(self, playbook: str | dict[str, t.Any], **variables: object) -> tuple[int, str]:
        common = {
            **{"ansible_ssh_executable": str(self.folder / "ssh"), "ansible_python_interpreter": sys.executable},
            **{"ansible_pipelining": True, "eventstore_version": "24.10.14", "eventstore_discovery": "seeds"},
            **{"eventstore_certificates": str(self.folder / "certificates"), **variables},
        }
        (self.folder / "hosts.yml").write_text(yaml.safe_dump({"eventstore": {"hosts": self.hosts, "vars": common}}))
        (self.folder / "play.yml").write_text(yaml.safe_dump([playbook]))
        path = f"playbooks/{playbook}.yml" if isinstance(playbook, str) else self.folder / "play.yml"
        done = run_playbook("-i", self.folder / "hosts.yml", path, home=self.folder / "home")
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    def logins(self) -> str:
        return (self.folder / "logins").read_text()


@pytest.fixture
def operator(tmp_path: Path) -> t.Iterator[Operator]:
    with ScriptedCluster({"ops": PASSWORD}) as cluster:
        for ip, state in STATES.items():
            cluster.serve_tls(f"{ip}:2113", certificates.leaf(ip))
            gossip = picture.modern_body(ip, STATES)
            body = gossip if isinstance(gossip, bytes) else json.dumps(gossip).encode()
            cluster.answer(f"{ip}:2113", "/gossip", Act(body))
            cluster.answer(f"{ip}:2113", "/info", Act(info(state, "24.10.14").body))
            cluster.answer(f"{ip}:2113", "/info/options", Act(b"[]", needs_user=True))
        yield Operator(tmp_path)


def test_status_comes_through_another_machine_and_names_the_one_that_hangs(operator: Operator) -> None:
    (operator.folder / "es1.example.test").write_text("exec sleep 600")
    user = {"eventstore_admin_user": "ops", "eventstore_admin_password": PASSWORD}
    _status, said = operator.play("status", eventstore_query_from="machines", **user)
    assert "cluster1 has quorum, 3 of 3 nodes in sync" in said
    assert f" es1 Leader {NET}.1:2113" in said
    assert "not-looked-at: es1.example.test" in said
    assert "options-unknown" not in said  # the nodes have got the password
    assert "json.loads(sys.stdin" in operator.logins()
    assert PASSWORD not in operator.logins()


def test_a_task_for_the_controller_logs_in_as_the_play_and_each_host_say(operator: Operator) -> None:
    for host in operator.hosts:
        (operator.folder / host).write_text("echo 'Permission denied (publickey).' >&2; exit 255")
    task = {
        "eventstore.cluster.es_gossip_facts": {
            "endpoints": [f"{ip}:2113" for ip in STATES],
            "until": "quorum",
            "wait_timeout": 0,
        }
    }
    play = {"hosts": "localhost", "gather_facts": False, "remote_user": "deploy", "tasks": [task]}
    (operator.folder / "login.yml").write_text("ansible_private_key_file: /no/key")
    operator.hosts["es2.example.test"] |= {"ansible_ssh_host": "es2.example.test", "ansible_host": "not.this.test"}
    status, said = operator.play(
        {
            **play,
            "vars": {"eventstore_query_from": "machines", "ansible_ssh_extra_args": "-4"},
            "vars_files": ["login.yml"],
        },
        ansible_ssh_common_args="-o ProxyJump={{ hostvars['es1.example.test'].eventstore_int_ip }}",
        ansible_ssh_args="{{ omit }}",
    )
    assert status == 2
    assert "whether the cluster has quorum is not known" in said
    assert "es3.example.test: Permission denied (publickey)" in said
    (login,) = [line for line in operator.logins().splitlines() if "es2.example.test" in line]
    assert {"Port=2202", 'User="deploy"', "-4", f"ProxyJump={NET}.1", 'IdentityFile="/no/key"'} <= set(login.split())


@pytest.mark.slow  # the test before
def test_the_connection_of_the_play_counts_for_the_other_machines(operator: Operator) -> None:
    asked = {"endpoints": [f"{ip}:2113" for ip in STATES], "until": "quorum", "wait_timeout": 0}
    play = {"hosts": "localhost", "gather_facts": False, "connection": "local"}
    tasks = [{"eventstore.cluster.es_gossip_facts": asked}]
    _status, said = operator.play({**play, "vars": {"eventstore_query_from": "machines"}, "tasks": tasks})
    assert "no other Linux host" in said
    assert not (operator.folder / "logins").exists()


def test_a_machine_that_has_only_a_name_and_cannot_be_asked_gets_no_guessed_address(operator: Operator) -> None:
    operator.hosts["es3.example.test"] = {}
    (operator.folder / "es3.example.test").write_text("echo 'No route to host' >&2; exit 255")
    status, said = operator.play("site")
    assert status == 2
    assert "the host cannot be asked for its address: No route to host" in said


def test_module_defaults_reach_the_modules_that_a_role_runs(operator: Operator) -> None:
    folder = operator.folder / "config"
    folder.mkdir()
    role = {"ansible.builtin.import_role": {"name": "eventstore.cluster.services", "tasks_from": "write"}}
    role["vars"] = {"services_suffix": ".next"}  # else the checks would refuse the ports of the scripted nodes
    defaults = {
        "eventstore.cluster.es_config": {"mode": "0600", "header": "Managed by {{ 'Ansible' }}", "owner": "{{ omit }}"}
    }
    play = {"hosts": "es1.example.test", "gather_facts": False, "module_defaults": defaults, "tasks": [role]}
    operator.hosts["es2.example.test"]["folder"] = str(folder)  # the plan reads hostvars in a variable, too
    there = "{{ hostvars['es2.example.test'].folder }}"
    status, said = operator.play(play, eventstore_config_dir=there, eventstore_service_provider="process")
    assert status == 0, said
    assert (folder / "database.yaml.next").stat().st_mode & 0o777 == 0o600
    assert (folder / "database.yaml.next").read_text().startswith("# Managed by Ansible\n")
