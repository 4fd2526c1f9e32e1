# SPDX-License-Identifier: GPL-3.0-or-later
"""A company without nodes whose first machine has a backup, and the tasks that carry it."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

from tests.doubles.database import Database, back_up
from tests.doubles.hosts.company import (
    ADDRESSES,
    DEPENDS,
    DOMAIN,
    HERE,
    HOME,
    SUDO_PASSWORD,
    Company,
    Played,
    in_a_box,
    on,
)

BACKUPS, DATA = "/var/backups/eventstore/orders", "/var/lib/eventstore"
RSYNC = "rsync -aHS --rsync-path='sudo rsync'"
_SUMS = f"cd {BACKUPS}; find [!.]* -type f | sort | xargs cksum"


class Transfers:
    """``variables``: those of all machines, read anew for each play."""

    def __init__(self, size: int, chunk_size: int) -> None:
        self.company = Company()
        self.variables: dict[str, object] = {
            "ansible_host": f"{{{{ inventory_hostname }}}}.{DOMAIN}",
            "ansible_user": "deploy",
            "ansible_ssh_common_args": f"-o ProxyJump=deploy@jump.{DOMAIN}",
            "ansible_become": True,
            "ansible_become_password": SUDO_PASSWORD,
        }
        scratch = Path("/run/made")
        database = Database(scratch / "data", chunk_size)
        database.write(size)
        database.add_table()
        made = back_up(database.path, scratch, "20261218T201501Z")
        self._name = made.name
        with subprocess.Popen(["/bin/tar", "-cS", "-C", made.path.parent, made.name], stdout=subprocess.PIPE) as tar:
            unpack = [str(HERE / "machine"), "exec", "es1", "sh", "-ec", f"mkdir -p {BACKUPS}; tar -x -C {BACKUPS}"]
            subprocess.run(unpack, stdin=tar.stdout, check=True)
        shutil.rmtree(scratch)

    def leave_out_the_jump_host(self) -> None:
        with open("/run/hosts", "a", encoding="utf-8") as hosts:
            hosts.writelines(f"{address} {name}.{DOMAIN}\n" for name, address in ADDRESSES.items())
        self.company.firewall("accept")
        del self.variables["ansible_ssh_common_args"]

    def allow_rsync(self) -> None:
        """Let the operator and the first machine run rsync as root on all machines."""
        key = (HOME / ".ssh/id_ed25519").read_text()
        on("es1", "umask 077; mkdir -p ~root/.ssh; cat >~root/.ssh/id_ed25519", key)
        for name in ADDRESSES:
            on(name, "echo 'deploy ALL=NOPASSWD: /usr/bin/rsync' >/etc/sudoers.d/rsync")

    def rsync_to_others(self, target: str, options: str = "") -> None:
        """Copy the backups of the first machine directly to both others at once."""
        copy = f"{RSYNC} {options} -e 'ssh -o StrictHostKeyChecking=no' {BACKUPS}/ deploy@%s:{target}"
        on("es1", f"{copy % ADDRESSES['es2']} & {copy % ADDRESSES['es3']}; wait $!")

    def play(self, hosts: str, state: str) -> Played:
        """Let the backup be fetched or received, as playbook scale does; the seconds are those of that task alone."""
        way = (
            {"run": "seed.fetch", "relay": str(HOME / "backups")}
            if state == "fetched"
            else {"run": "seed.receive", "origin": "es1"}
        )
        planned = {"nodes": [{"name": "database", "options": {"Db": DATA}}]}
        plan = {"version": "3.4.0", "cluster": {"name": "orders"}, "hosts": dict.fromkeys(ADDRESSES, planned)}
        clock = {"ansible.builtin.debug": {"msg": "clock {{ now().timestamp() }}"}, "run_once": True}
        task = {
            "eventstore.cluster.es_step": {**way, "backup": f"{BACKUPS}/{self._name}"},
            "vars": {"preflight_plan": plan},
        }
        self.company.write(
            "play.yml", json.dumps([{"hosts": hosts, "gather_facts": False, "tasks": [clock, task, clock]}])
        )
        self.company.write(
            "hosts.yml", json.dumps({"all": {"hosts": dict.fromkeys(ADDRESSES), "vars": self.variables}})
        )
        played = self.company.ansible("playbook", "-i", "hosts.yml", "play.yml")
        print(*(line for line in played.text.splitlines() if re.match(r"es\d: ", line)), sep="\n", flush=True)
        assert played.status == 0, played.text
        began, ended = map(float, re.findall(r"clock ([\d.]+)", played.text))
        return played._replace(seconds=ended - began)

    def require_backup(self, *names: str) -> None:
        """These machines have the same files as the first."""
        wanted = on("es1", _SUMS)
        assert [name for name in names if on(name, _SUMS) != wanted] == []


def measure_in_a_box(script: str, measure: t.Callable[[], int], data_mib: int) -> int:
    """Run a benchmark again in a box whose machines have rsync and room for ``data_mib``, and measure there."""
    if "LAB_HOSTS_IMAGE" in os.environ:
        return measure()
    if not shutil.which("rsync"):
        print("not measured: rsync is not installed", file=sys.stderr)
        return 0
    os.environ |= {"LAB_HOSTS_SIZE": f"{4 * data_mib + 4096}m", "LAB_HOSTS_DATA": f"{data_mib + 640}m"}
    status = in_a_box(script, *sys.argv[1:], depends=f"{DEPENDS}, rsync")
    return 0 if status == 77 else status
