# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator deploys a cluster with generated and given secrets over OpenSSH and sudo, and asks for all output."""

from __future__ import annotations

import dataclasses
import json
import re

from ansible_collections.eventstore.cluster.plugins.module_utils.config import cluster_secrets
from tests.doubles.hosts.company import ADDRESSES, SUDO_PASSWORD, Company, on

VERSION = "26.0.4"
GIVEN = {"environment": "given-token-7c1e", "user": "given-password-5b9d", "sudo": SUDO_PASSWORD}
# The modules that es_step has packed for its calls.
CALLS = {"site": "_recovery_before_site.py", "status": "_recovery_host_status.py"}
_PRIVATE_KEY = re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----\n(.*?)-----END", re.DOTALL)


def write_inventory(company: Company) -> None:
    archive, checksum = company.package(VERSION, "files")
    variables = {
        "ansible_become": True,
        "ansible_become_password": SUDO_PASSWORD,
        "eventstore_version": VERSION,
        "eventstore_cluster_name": "orders",
        "eventstore_archive": str(archive),
        "eventstore_archive_checksum": checksum,
        "eventstore_environment": {"APP_TOKEN": GIVEN["environment"]},
        "eventstore_users": [{"name": "billing", "password": GIVEN["user"]}],
    }
    hosts = {host: {"ansible_host": address} for host, address in ADDRESSES.items()}
    company.write("hosts.yml", json.dumps({"eventstore": {"vars": variables, "hosts": hosts}}))
    company.write(".ssh/config", "User deploy\nStrictHostKeyChecking accept-new\n")


def collect_secrets() -> dict[str, str]:
    """Return the given secrets, the generated passwords, and each full line of each private key."""
    kept = cluster_secrets.parse(on("es1", f"find /etc -name {cluster_secrets.FILE} -exec cat {{}} +"))
    passwords = {name: value for name, value in dataclasses.asdict(kept).items() if name.endswith("password")}
    files = [on(host, "find /etc -name node.key -exec cat {} +") for host in ADDRESSES]
    keys = _PRIVATE_KEY.findall("".join([kept.ca_key, *files]))
    assert (len(keys), all(passwords.values())) == (1 + len(ADDRESSES), True)
    # The first line of a key is mostly its format.
    lines = [line for key in keys for line in key.split()[1:] if len(line) == 64]
    return {**GIVEN, **passwords, **{f"line {number} of the keys": line for number, line in enumerate(lines)}}


def main() -> None:
    company = Company()
    company.firewall("accept")
    write_inventory(company)
    # The first run sends the secrets to the hosts, and the others get them back.
    texts = {
        " ".join(run): company.play("hosts.yml", *run, "-vvvv", "--diff").text
        for run in (["site"], ["site", "--check"], ["status"])
    }
    assert [playbook for playbook, module in CALLS.items() if module not in texts[playbook]] == []
    texts.update({f"the journal of {host}": on(host, "journalctl --no-pager --all") for host in ADDRESSES})
    secrets = collect_secrets()
    leaks = [
        f"{name} in {where}: {line[:200]}"
        for where, text in texts.items()
        for line in text.splitlines()
        for name, secret in secrets.items()
        if secret in line
    ]
    assert not leaks, "\n".join(leaks[:20])

    for verbosity in ([], ["-vvvv"]):
        refused = company.play("hosts.yml", "stop", "--limit", "es1", "-e", "ansible_port=2222", *verbosity, status=4)
        assert "Connection refused" in refused.text.rpartition("UNREACHABLE!")[2], refused.text


if __name__ == "__main__":
    main()
