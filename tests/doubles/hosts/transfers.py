# SPDX-License-Identifier: GPL-3.0-or-later
"""A company without nodes whose first machine has a backup, and the tasks that carry it."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from pathlib import Path

from tests.doubles.database import Database, back_up
from tests.doubles.hosts.company import ADDRESSES, DOMAIN, HERE, SUDO_PASSWORD, Company, Played, on

BACKUPS, DATA = "/var/backups/eventstore/orders", "/var/lib/eventstore"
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

    def play(self, hosts: str, state: str) -> Played:
        """Run es_restore with this state; the seconds are those of its task alone."""
        arguments = {"name": "es/database", "backup": self._name, "state": state, "data": DATA, "version": "3.4.0"}
        way = {"fetch": "backups"} if state == "fetched" else {"origin": {"host": "es1"}}
        cluster = {"name": "orders", "endpoints": [f"{ADDRESSES['es1']}:2113"]}
        clock = {"ansible.builtin.debug": {"msg": "clock {{ now().timestamp() }}"}, "run_once": True}
        task = {"eventstore.cluster.es_restore": {**arguments, **way, "cluster": cluster}}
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
