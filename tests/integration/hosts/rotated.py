# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator rotates five nodes over OpenSSH with sudo, beside a continuous backup; test_rotated.py runs it."""

from __future__ import annotations

import json
import re
import shlex
import shutil
import ssl
import subprocess
from pathlib import Path

import yaml

from tests.doubles.hosts.company import ADDRESSES, HERE, HOME, SUDO_PASSWORD, Company, machine, on, serve_storage
from tests.integration.hosts.ssh_alone import until
from tests.support.logins import Login
from tests.support.watcher import Writer

MORE = {"es4": "192.168.1.14", "es5": "192.168.1.15"}
HOSTS = {**ADDRESSES, **MORE}
NODES = [f"{address}:2113" for address in HOSTS.values()]
BUCKET = Path("/run/bucket")


def install_rclone(host: str) -> None:
    """Give a host the rclone of this computer, because it has no package sources."""
    script = "cat >/usr/local/bin/rclone; chmod 755 /usr/local/bin/rclone"
    with Path(str(shutil.which("rclone"))).open("rb") as program:
        subprocess.run([HERE / "machine", "exec", host, "sh", "-ec", script], stdin=program, check=True)


def deploy(company: Company) -> Login:
    """Return what the command that site prints shows for the application."""
    machine("create", *(f"{name}={address}" for name, address in MORE.items()))
    for name, address in HOSTS.items():
        if name in MORE:
            company.allow_login(name, address)
        install_rclone(name)
    company.firewall("accept")
    company.write(".ssh/config", "User deploy\nStrictHostKeyChecking accept-new\n")
    package, checksum = company.package("26.0.4", "files")
    variables = {
        "ansible_become": True,
        "ansible_become_password": SUDO_PASSWORD,
        "eventstore_cluster_name": "orders",
        "eventstore_version": "26.0.4",
        "eventstore_archive": str(package),
        "eventstore_archive_checksum": checksum,
        "eventstore_discovery": "seeds",
        "eventstore_database_options": {"EnableAtomPubOverHttp": True},
        "eventstore_users": [{"name": "shop", "generate_password": True}],
        "eventstore_backup_schedule": "02:30 UTC",
        "eventstore_backup_repository": "store:orders",
        "eventstore_backup_remotes": {"store": serve_storage(BUCKET)},
        "eventstore_backup_passphrase": "correct-horse-battery-staple",
        "eventstore_continuous_backup": "2s",
    }
    hosts = {name: {"ansible_host": address, "eventstore_int_ip": address} for name, address in HOSTS.items()}
    company.write("hosts.yml", yaml.safe_dump({"eventstore": {"vars": variables, "hosts": hosts}}))
    said = company.play("hosts.yml", "site").text
    (command,) = re.findall(r"^To see the connection string.*?: ansible (.*)", said, re.MULTILINE)
    shown = company.ansible("", *shlex.split(command))
    assert shown.status == 0, shown.text
    connection = json.JSONDecoder().raw_decode(shown.text.partition("=> ")[2])[0]
    assert connection["password"] not in said
    company.write("ca.crt", connection["ca"])
    return Login("shop", connection["password"], HOME / "ca.crt")


def count_stored() -> int:
    return sum(path.is_file() for path in BUCKET.rglob("*"))


def main() -> None:
    company = Company()
    shop = deploy(company)
    former = on("es1", "head -n 1 /etc/eventstore/cluster.secrets").strip()
    with Writer(NODES, ssl.create_default_context(cafile=shop.ca_file), 0.5, shop) as writer:
        until("a write is acknowledged", lambda: writer.acknowledged)
        company.play("hosts.yml", "backup")
        rotated = company.play("hosts.yml", "rotate_secrets")
        assert rotated.says("Not replaced: the passphrase of the backups"), rotated.text
        written, stored = len(writer.acknowledged), count_stored()
        until("the application still writes", lambda: len(writer.acknowledged) > written)
    until("no event is lost", lambda: not any(map(writer.lost, NODES)))
    until("the continuous backup goes on", lambda: count_stored() > stored)
    company.play("hosts.yml", "status")

    # The backup is from before the rotation, and its log has the rest.
    company.play("hosts.yml", "restore", "-e", "backup_name=latest", "-e", "stop_cluster=orders")
    until("the restored nodes have all events", lambda: not any(map(writer.lost, NODES)))
    for name, address in HOSTS.items():
        ask = f"curl -sk -o /dev/null -w '%{{http_code}}' 'https://{address}:2113/users/$current' -u"
        assert on(name, f'{ask} "$(head -n 1 /etc/eventstore/cluster.secrets)"; {ask} {former}') == "200401"


if __name__ == "__main__":
    main()
