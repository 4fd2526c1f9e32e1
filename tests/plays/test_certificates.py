# SPDX-License-Identifier: GPL-3.0-or-later
"""The role for three machines: certificates of the operator, and of a CA that signs for those without.

The machines are directories of this computer. What they got is read by openssl and by bytes.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from tests.doubles import host_python
from tests.doubles.certificates import Pair, authority, leaf, rsa_key
from tests.support.ansible_runs import run_playbook
from tests.support.lab_site import changed

PLAY = """
- hosts: eventstore
  gather_facts: false
  connection: local
  vars:
    preflight_playbook: certificates  # which leaves out the checks of the hosts: the plan has only what this role reads
  tasks:
    - ansible.builtin.import_role:
        name: eventstore.cluster.certificates
"""
HOSTS = {f"node{number}": f"127.0.61.{number}" for number in (1, 2, 3)}
CA = authority("operator")


class Machines:
    """A plan for three machines, and the operator's folder next to the inventory."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.source = folder / "certificates"
        self.plan = {
            "cluster_name": "orders",
            "version": "24.10.4",
            "endpoints": [],
            "tls": {"ca": "certificates/ca"},
            "hosts": {
                name: {
                    "user": None,
                    "group": None,
                    "nodes": [{"options": {}}],
                    "certificates": {
                        "source": "certificates",
                        "directory": str(folder / name / "certs"),
                        "names": [address, f"{name}.es.test"],
                    },
                }
                for name, address in HOSTS.items()
            },
        }
        for name in HOSTS:
            (folder / name).mkdir()
        (folder / "play.yml").write_text(PLAY)
        self.put("ca/ca.crt", CA.certificate_pem)

    def put(self, path: str, content: bytes) -> Path:
        target = self.source / path
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(content)
        return target

    def give(self, name: str, pair: Pair) -> None:
        self.put(f"{name}/node.crt", pair.certificate_pem)
        self.put(f"{name}/node.key", pair.key_pem())

    def play(self, *arguments: str, **variables: t.Any) -> subprocess.CompletedProcess[str]:
        python = host_python.install(self.folder / "python")
        extra = {"preflight_plan": self.plan, "ansible_python_interpreter": python, **variables}
        (self.folder / "extra.json").write_text(json.dumps(extra))
        (self.folder / "hosts.json").write_text(json.dumps({"eventstore": {"hosts": {name: {} for name in HOSTS}}}))
        return run_playbook("-i", "hosts.json", "play.yml", "-e", "@extra.json", *arguments, cwd=self.folder)

    def served(self, name: str, path: str = "node.crt") -> str:
        """What openssl says of a machine's certificate."""
        command = ["openssl", "x509", "-noout", "-text", "-in", str(self.folder / name / "certs" / path)]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout


@pytest.fixture
def machines(tmp_path: Path) -> Machines:
    return Machines(tmp_path)


def node(name: str, **given: t.Any) -> Pair:
    return leaf(HOSTS[name], f"{name}.es.test", **{"signer": CA, "key": rsa_key(int(name[-1])), **given})


@pytest.mark.slow  # test_site_over_tls.py; integration/certificates/test_es_certificates.py
def test_the_operators_certificates_reach_their_machines_and_a_bad_one_stops_all(machines: Machines) -> None:
    for name in HOSTS:
        machines.give(name, node(name))
    vault = machines.folder / "password"
    vault.write_text("secret")
    encrypt = [sys.executable, "-m", "ansible.cli.vault", "encrypt", "--vault-password-file", str(vault)]
    subprocess.run([*encrypt, str(machines.source / "node2/node.key")], check=True, capture_output=True)
    machines.give("node3", node("node3", ends_days=-0.5))

    refused = machines.play("--vault-password-file", str(vault))
    assert refused.returncode
    assert "certificates/node3: the node would not start: the certificate" in refused.stdout
    assert [os.listdir(machines.folder / name) for name in HOSTS] == [[], [], []]

    machines.give("node3", node("node3"))
    key = machines.source / "node3/node.key"
    key.rename(machines.folder / "node3.key")
    refused = machines.play("--vault-password-file", str(vault))
    assert "there is no key for the certificate CN=eventstoredb-node, for 127.0.61.3" in refused.stdout
    assert [os.listdir(machines.folder / name) for name in HOSTS] == [[], [], []]

    (machines.folder / "node3.key").rename(key)
    checked = machines.play("--vault-password-file", str(vault), "--check", "--diff")
    assert changed(checked.stdout) == dict.fromkeys(HOSTS, 1), checked.stdout
    done = machines.play("--vault-password-file", str(vault), "-vvv", "--diff")
    assert changed(done.stdout) == dict.fromkeys(HOSTS, 1), done.stdout
    assert "node.crt: certificate CN=eventstoredb-node, for 127.0.61.2" in done.stdout
    assert "PRIVATE KEY" not in done.stdout + done.stderr
    key = (machines.folder / "node2/certs/node.key").read_bytes()
    assert key == node("node2").key_pem()
    again = machines.play("--vault-password-file", str(vault))
    assert changed(again.stdout) == dict.fromkeys(HOSTS, 0), again.stdout


@pytest.mark.slow  # unit/plugin_utils/config/test_certificates.py
def test_an_authority_signs_once_for_machines_without_certificates(machines: Machines) -> None:
    """Two get theirs from the CA, with the names of the plan; the key is nowhere on the controller."""
    signing = authority("signs", ends_days=4000)
    machines.put("ca/ca.crt", signing.certificate_pem)
    machines.put("ca/ca.key", signing.key_pem())
    machines.give("node1", node("node1", signer=signing, common_name="nodes"))
    done = machines.play()
    assert changed(done.stdout) == dict.fromkeys(HOSTS, 1), done.stdout
    text = machines.served("node2")
    assert "DNS:node2.es.test" in text
    assert "IP Address:127.0.61.2" in text
    assert "Public-Key: (2048 bit)" in text
    assert "TLS Web Server Authentication, TLS Web Client Authentication" in text
    assert "Digital Signature, Key Encipherment" in text
    assert {re.findall("Subject: CN = (.*)", machines.served(name))[0] for name in HOSTS} == {"nodes"}
    chain = ["openssl", "verify", "-CAfile", machines.source / "ca/ca.crt", machines.folder / "node3/certs/node.crt"]
    assert subprocess.run(chain, capture_output=True, check=False).returncode == 0
    assert sorted(os.listdir(machines.source)) == ["ca", "node1"]
    assert not list(machines.folder.glob("node*/certs/ca/*.key"))

    again = machines.play()
    assert changed(again.stdout) == dict.fromkeys(HOSTS, 0), again.stdout
    before = [machines.served(name) for name in HOSTS]
    renewed = machines.play(certificates_renew_days=400)
    assert changed(renewed.stdout) == {"node1": 0, "node2": 1, "node3": 1}, renewed.stdout
    after = [machines.served(name) for name in HOSTS]
    assert [one == other for one, other in zip(before, after)] == [True, False, False]
