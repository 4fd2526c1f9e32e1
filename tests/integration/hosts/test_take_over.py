# SPDX-License-Identifier: GPL-3.0-or-later
"""The take-over of a unit as operators really have them, with the real systemd.

Faster, with what systemd is known to answer: the unit tests test_foreign_services.py and test_replacement.py.
"""

from __future__ import annotations

import base64
import functools
import json
import shlex
import shutil
import sys
import typing as t
from pathlib import Path

import pytest

from tests.doubles.certificates import authority, leaf, rsa_key
from tests.integration.hosts.rehearsed import NEEDS_HOSTS, Hosts
from tests.integration.hosts.test_hosts import MACHINE, ROOT, Box, until

pytestmark = NEEDS_HOSTS

WORK = "/run/owner"
PLAY = (
    f"ANSIBLE_NOCOLOR=1 ANSIBLE_CONFIG={ROOT}/ansible.cfg ANSIBLE_CONNECTION_PLUGINS={ROOT}/tests/doubles/hosts/"
    f"connection_plugins {Path(sys.executable).with_name('ansible-playbook')}"
)
HOSTS = """
eventstore:
  vars: {ansible_connection: lab_machine, ansible_python_interpreter: /usr/bin/python3}
  hosts: {n1: {ansible_host: 192.168.1.11, ansible_lab_machine_directory: /run/lab-hosts/n1}}
"""
SET_UP = r"""
mkdir /data; mv /var/lib/kurrentdb /data/; ln -s /data/kurrentdb /var/lib/kurrentdb
printf '%s\n' 'Db: /var/lib/kurrentdb/' 'NodeIp: 192.168.1.11' 'ReplicationIp: 192.168.1.11' 'Insecure: true' \
  >/etc/kurrentdb/kurrentdb.conf
echo AWS_SECRET_ACCESS_KEY=PLANTED >/etc/default/kurrentdb
cd /etc/systemd/system; mkdir kurrentdb.service.d kurrentdb.service.requires
printf '%s\n' [Service] Environment=DOTNET_gcServer=0 EnvironmentFile=/etc/default/kurrentdb \
  >kurrentdb.service.d/override.conf
printf '%s\n' [Service] 'ExecStart=/bin/sleep infinity' >pool.service
ln -s ../pool.service kurrentdb.service.requires/
printf '%s\n' [Unit] Requires=kurrentdb.service [Service] 'ExecStart=/bin/sleep infinity' >shop.service
systemctl daemon-reload; systemctl enable -q --now kurrentdb; systemctl start shop
systemctl set-property kurrentdb MemoryMax=6G
"""


@pytest.fixture
def box() -> t.Iterator[Box]:
    made = Box()
    yield made
    made.end()


def run_on_machine(box: Box, script: str) -> str:
    return box(f"{MACHINE} exec n1 sh -ec {shlex.quote(script)}")


def run_playbook(box: Box, playbook: str, *arguments: str, fails: bool = False) -> str:
    inventory = "hosts.yml" if playbook == "adopt" else "orders.yml"
    words = shlex.join([f"{ROOT}/playbooks/{playbook}.yml", "-i", inventory, *arguments])
    said = box(f"cd {WORK} && {'! ' * fails}{PLAY} {words} -e stop_cluster=orders")
    assert "PLANTED" not in said
    return " ".join(said.split())


def install_package(box: Box) -> None:
    """Make the machine, with the package on it and an inventory for it."""
    box(f"{MACHINE} create n1=192.168.1.11 && mkdir {WORK} && echo {shlex.quote(HOSTS)} >{WORK}/hosts.yml")
    package = box(f"cd {ROOT} && {sys.executable} -m tests.doubles.packages --version 26.1.0 --output {WORK}")
    box(f"{MACHINE} exec n1 sh -ec 'cat >/root/node.deb; dpkg -i /root/node.deb' <{package}")


def test_a_node_of_the_package_is_adopted_taken_over_and_patched(box: Box) -> None:
    install_package(box)
    host = Hosts(box, "n1")
    host.run("n1", SET_UP + "systemctl stop shop; rm shop.service; systemctl daemon-reload")
    until("the node leads", lambda: "leader" in box("curl -sm 3 http://192.168.1.11:2113/info || true").lower())
    host.rehearse("adopt", "-e", f"adopt_inventory={WORK}/orders.yml")
    host.inventory = "orders.yml"
    box(f"sed -i '/DOTNET_gcServer/a\\      AWS_SECRET_ACCESS_KEY: PLANTED' {WORK}/orders.yml")
    assert "PLANTED" not in host.rehearse("take_over", "--diff", "-e", "stop_cluster=orders")
    assert host.run("n1", "systemctl is-active kurrentdb es-orders-database || true").split() == ["inactive", "active"]

    host.put("update.yml", [{"ansible.builtin.command": "touch /run/reboot-required"}])
    boot = host.run("n1", "cat /proc/sys/kernel/random/boot_id")
    given = {"eventstore_turn": {"patch": [f"{WORK}/update.yml"]}, "stop_cluster": "orders"}
    host.rehearse("patch", "-e", json.dumps(given))
    assert host.run("n1", "cat /proc/sys/kernel/random/boot_id") != boot
    assert "leader" in box("curl -sm 3 http://192.168.1.11:2113/info").lower()


@pytest.mark.slow  # the test above, and the unit tests that the top of this file names
def test_a_unit_is_taken_over_with_all_it_has_and_does_not_get_an_outdated_node_back(box: Box) -> None:
    on, play = functools.partial(run_on_machine, box), functools.partial(run_playbook, box)
    install_package(box)
    on(SET_UP)
    until("the node leads", lambda: "leader" in box("curl -sm 3 http://192.168.1.11:2113/info || true").lower())

    play("adopt", "-e", f"adopt_inventory={WORK}/orders.yml")
    assert "PLANTED" not in box(f"cat {WORK}/orders.yml")
    refusal = play("take_over", fails=True)
    assert "systemd would stop shop.service together with kurrentdb.service" in refusal
    assert "it runs with AWS_SECRET_ACCESS_KEY in its environment" in refusal

    on("sed -i s/Requires=/After=/ /etc/systemd/system/shop.service; systemctl daemon-reload")
    box(f"sed -i '/DOTNET_gcServer/a\\      AWS_SECRET_ACCESS_KEY: PLANTED' {WORK}/orders.yml")
    shown = play("take_over", "--check", "--diff")
    for words in ("MemoryMax=6442450944 of", "Requires=pool.service of", "shop.service starts kurrentdb.service or"):
        assert words in shown
    assert "+Insecure: true" in shown
    assert "+ExecStart=/opt/eventstore/26.1.0/kurrentd" in shown

    play("take_over", "--diff")
    assert on("systemctl is-active shop es-orders-database").split() == ["active", "active"]
    environment = on("tr '\\0' '\\n' </proc/$(systemctl show --value -p MainPID es-orders-database)/environ")
    assert {"DOTNET_gcServer=0", "AWS_SECRET_ACCESS_KEY=PLANTED"} <= set(environment.splitlines())
    assert "changed=0" in play("site")

    moved = ("-e", "eventstore_data_dir=/srv/orders")
    play("move_data", *moved)
    on("systemctl stop es-orders-database")
    back = (*moved, "-e", "take_over_back=orders")
    assert "the node has its data in /srv/orders, and Db is /var/lib/kurrentdb/" in play("take_over", *back, fails=True)
    assert on("systemctl is-active kurrentdb || true") == "inactive"
    on("sed -i 's#^Db: .*#Db: /srv/orders#' /etc/kurrentdb/kurrentdb.conf")
    play("take_over", *back)
    assert on("systemctl is-active kurrentdb") == "active"


@pytest.mark.slow
def test_a_node_with_a_pkcs12_file_is_taken_over_with_the_right_password_only(box: Box) -> None:
    on, play = functools.partial(run_on_machine, box), functools.partial(run_playbook, box)
    install_package(box)
    box(f"{MACHINE} exec n1 sh -ec 'cat >/usr/bin/openssl; chmod 755 /usr/bin/openssl' <{shutil.which('openssl')}")
    options = "NodeIp: 192.168.1.11\nReplicationIp: 192.168.1.11\nCertificateFile: /etc/kurrentdb/node.p12\n"
    options += "CertificatePassword: PLANTED\nTrustedRootCertificatesPath: /etc/kurrentdb/ca\n"
    own = leaf("192.168.1.11", key=rsa_key())
    files = {
        "kurrentdb.conf": options.encode(),
        "node.p12": own.pkcs12("PLANTED"),
        "ca/ca.crt": authority().certificate_pem,
    }
    for name, content in files.items():
        on(f"cd /etc/kurrentdb; mkdir -p ca; echo {base64.b64encode(content).decode()} | base64 -d >{name}")
    on("systemctl enable -q --now kurrentdb")
    until("the node leads", lambda: "leader" in box("curl -skm 3 https://192.168.1.11:2113/info || true").lower())
    pid = on("systemctl show --value -p MainPID kurrentdb")

    play("adopt", "-e", f"adopt_inventory={WORK}/orders.yml")
    inventory = box(f"cat {WORK}/orders.yml")
    assert "the value of CertificatePassword" in inventory
    assert "PLANTED" not in inventory
    box(f"sed -i '/CertificateFile:/a\\      CertificatePassword: PLANTED-TYPO' {WORK}/orders.yml")
    assert "node.p12: CertificatePassword is not its password" in play("take_over", fails=True)
    assert on("systemctl show --value -p MainPID kurrentdb") == pid
    box(f"sed -i s/-TYPO// {WORK}/orders.yml")
    play("take_over", "--diff")
    assert on("systemctl is-active es-orders-database") == "active"
