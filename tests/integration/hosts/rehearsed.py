# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts with systemd on which a test of CI rehearses playbooks."""

from __future__ import annotations

import json
import os
import shlex

import pytest

from tests.integration.hosts.test_hosts import MACHINE, ROOT, Box, probe
from tests.plays.rehearsal import Rehearsals, State

NEEDS_HOSTS = pytest.mark.skipif(
    probe.returncode == 77 and not os.environ.get("LAB_HOSTS_REQUIRED"), reason="needs hosts with systemd"
)
# A line for each file, link and service. A node writes to its log after any election, so only the names of data count.
_LIST = r"""
find /etc -type f -exec sha256sum {} +
find /etc /opt /srv /var/lib/eventstore /var/backups ! -path '*/__pycache__*' -printf '%p %m %u %l\n' 2>&- || true
systemctl show --property Id,InvocationID,ActiveState,IPAddressDeny 'es-*' 'kurrentdb*'
nft --stateless list ruleset 2>/dev/null || true
"""


class Hosts(Rehearsals):
    """The machines ``names`` of a box. The operator's files are in ``WORK``, among them the ``inventory``."""

    WORK = "/run/owner"

    def __init__(self, box: Box, *names: str) -> None:
        self.box, self.names, self.inventory = box, list(names), "hosts.yml"
        box(f"mkdir -p {self.WORK}")

    def run(self, host: str, script: str) -> str:
        return self.box(f"{MACHINE} exec {host} sh -ec {shlex.quote(script)}")

    def put(self, name: str, content: object) -> None:
        self.box(f"echo {shlex.quote(json.dumps(content))} >{self.WORK}/{name}")

    def play(self, playbook: str, *arguments: str) -> str:
        words = shlex.join([f"{ROOT}/playbooks/{playbook}.yml", "-i", self.inventory, *arguments])
        return self.box(
            f"cd {self.WORK} && ANSIBLE_NOCOLOR=1 ANSIBLE_CONFIG={ROOT}/ansible.cfg "
            f"ANSIBLE_CONNECTION_PLUGINS={ROOT}/tests/doubles/hosts/connection_plugins ansible-playbook {words}"
        )

    def read_state(self) -> State:
        lines = [f"{host}: {line}" for host in self.names for line in self.run(host, _LIST).splitlines()]
        return dict.fromkeys([*lines, *self.box(f"find {self.WORK} -type f -exec sha256sum {{}} +").splitlines()], True)
