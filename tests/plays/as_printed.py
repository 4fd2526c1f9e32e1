# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the guides on hosts with systemd and OpenSSH, as an operator without root on the controller.

Each command is read from its document, and runs in a shell on a terminal, so password prompts are real. The reader
supplies only what a document cannot: the package, its checksum, the passwords, and the times of the incident.

``test_readme.py`` runs this in a box. Arguments: a story, and optionally a virtual environment with another Ansible.
"""

from __future__ import annotations

import json
import re
import sys
import uuid
from datetime import datetime, timezone

import yaml

from tests.doubles.hosts.company import (
    ADDRESSES,
    HERE,
    HOME,
    JUMP,
    NODES,
    OPERATOR,
    ROOT,
    SUDO_PASSWORD,
    Company,
    on,
    run,
    serve_storage,
)
from tests.plays.reader import PASSWORDS, Reader, read_blocks, read_commands

DEPLOY = (ROOT / "docs/docsite/rst/guide_deploy.rst").read_text(encoding="utf-8")
REPOSITORY = (ROOT / "docs/docsite/rst/guide_repository.rst").read_text(encoding="utf-8")
UNDO = (ROOT / "docs/docsite/rst/guide_undo.rst").read_text(encoding="utf-8")


def read_inventory() -> str:
    return read_blocks(DEPLOY, "yaml")[0]


def read_repository_variables() -> dict[str, object]:
    return dict(yaml.safe_load(read_blocks(REPOSITORY, "yaml")[0]))


def prepare_reader(venv: str) -> Reader:
    reader = Reader(Company(), venv)
    reader.save_inventory("hosts.yml", read_inventory())
    reader.type_passwords(read_blocks(DEPLOY, "yaml")[1])
    return reader


def request(node: str, path: str, *arguments: str, login: str = f"admin:{PASSWORDS['admin']}") -> tuple[int, str]:
    """Return the status and the body of a node's response to curl."""
    options = ["--silent", "--location-trusted", "--cacert", HOME / "certificates/ca/ca.crt", "--user", login]
    answer = run("curl", *options, "--write-out", "%{http_code}", f"https://{node}{path}", *arguments)
    return int(answer[-3:]), answer[:-3]


def append(stream: str, kind: str, data: object) -> None:
    events = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": kind, "data": data}])
    content = "Content-Type: application/vnd.eventstore.events+json"
    assert request(NODES[0], f"/streams/{stream}", "-H", content, "-d", events)[0] == 201


def read_types(node: str, password: str = PASSWORDS["admin"]) -> set[str]:
    """Return the event types that a node serves for the stream of the incident."""
    return set(re.findall(r"Order[A-Z]\w+", request(node, "/streams/order-17", login=f"admin:{password}")[1]))


def read_clock() -> str:
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def check_deployment(output: str) -> None:
    """Check what the guide promises: TLS, the passwords, a nightly backup and the connection string."""
    for node in NODES:
        assert re.search(rf"\w+://\S*{node}", output)
        for user, password in PASSWORDS.items():
            logins = (f"{user}:changeit", f"{user}:{password}")
            assert [request(node, "/users/$current", login=login)[0] for login in logins] == [401, 200]
    assert "02:30" in output
    for host in ADDRESSES:
        assert re.search(r"02:30:00 UTC.*backup", on(host, "systemctl list-timers"))
    check_leftovers()


def check_leftovers(*with_secrets: str) -> None:
    """Check that no temporary files are left, and that each host has secrets only in these files and in its key."""
    search = "grep -rlsF --devices=skip --exclude-dir=proc --exclude-dir=sys -f - / || true"
    for host in ADDRESSES:
        assert on(host, "find /home /root /tmp /var/tmp -name 'ansible[-_]*'") == ""
        found = on(host, search, f"secret-of-\n{SUDO_PASSWORD}\n").split()
        assert sorted(found) == sorted(with_secrets), found
        key = on(host, "find /etc/eventstore -name node.key").strip()
        found = on(host, search, on(host, f"sed -n 12p {key}")).split()
        assert found == [key], found
    assert [*HOME.glob(".ansible/tmp/*"), *HOME.glob("tmp*")] == []


def follow_deployment_guide(venv: str) -> None:
    """Install the last commit from a fresh clone, and deploy."""
    reader = prepare_reader(venv)
    run("git", "clone", "--quiet", "--depth=1", ROOT.as_uri(), HOME / "clone")
    run("chown", "-R", OPERATOR, HOME / "clone")
    run("rm", "-r", HOME / ".ansible/collections")
    commands = [command.replace("/path/to/clone", f"{HOME}/clone") for command in read_commands(DEPLOY)]
    outputs = {command: reader.enter(command) for command in commands}
    (site,) = (command for command in commands if ".site " in command and "--check" not in command)
    check_deployment(outputs[site])
    assert re.findall(r"changed=(\d+)", reader.enter(site)) == ["0"] * 3
    assert "orders" in (HOME / "orders.html").read_text()


def prepare_incident(reader: Reader, commands: list[str]) -> dict[str, str]:
    """Write a good event, a wrong one and a soft delete; return the real times for those of the guide.

    The test's client needs the HTTP API, so the commands that enable it are taken out of ``commands`` and run first.
    """
    inventory = yaml.safe_load((HOME / "hosts.yml").read_text())
    cluster = inventory["eventstore"]
    cluster["vars"] |= yaml.safe_load(re.findall(r"``(eventstore_database_options:\s.*?)``", UNDO, re.DOTALL)[0])
    reader.write("hosts.yml", yaml.safe_dump(inventory))
    for command in [command for command in commands if re.search(r"\.(site|rolling_restart) ", command)]:
        reader.enter(command)
        commands.remove(command)

    cluster["hosts"] = {"staging1": {"ansible_host": JUMP}}
    cluster["vars"] |= {
        "eventstore_cluster_name": "staging",
        "eventstore_clone_of": "orders",
        "eventstore_admin_password": "secret-of-staging",
    }
    reader.write("staging.yml", yaml.safe_dump(inventory))
    reader.write("orders.vault.yml", f"clone_password: {PASSWORDS['admin']}\n")
    reader.enter("ansible-vault encrypt orders.vault.yml && ansible-playbook eventstore.cluster.site -i staging.yml")

    times = {"14:00": read_clock()}
    append("order-17", "OrderPlaced", {})
    times["14:05"] = read_clock()
    append("order-17", "OrderMangled", {})
    append("order-17/metadata", "$metadata", {"$tb": 2**63 - 1})
    return {**times, "14:10": read_clock()}


def deploy(reader: Reader) -> str:
    """Deploy from the installed tarball with the guide's commands, and return the one that runs site."""
    _install, *commands = [command for command in read_commands(DEPLOY) if "--check" not in command]
    for command in commands:
        output = reader.enter(command)
        if ".site " in command:
            check_deployment(output)
            return command
    raise AssertionError("the guide does not run site")


def follow_repository_guide(venv: str) -> None:
    """Deploy, and add the guide's backup repository, on storage in the box."""
    reader = prepare_reader(venv)
    site = deploy(reader)
    for host in ADDRESSES:
        install = f"{HERE}/machine exec {host} sh -c 'cat >/usr/bin/rclone; chmod 755 /usr/bin/rclone'"
        run("sh", "-c", f'{install} <"$(command -v rclone)"')
    storage = {**serve_storage(HOME.with_name("storage")), "bearer_token": "secret-of-the-storage"}
    own = {"eventstore_backup_remotes": {"store": storage}, "vault_backup_passphrase": "secret-of-the-backups"}
    reader.write("group_vars/all.yml", yaml.safe_dump(read_repository_variables() | own))
    reader.enter(site)
    check_leftovers("/etc/eventstore/repository.json")
    found = run("grep", "-rl", "--devices=skip", "secret-of-", HOME).split()
    assert sorted(found) == [str(HOME / name) for name in ("group_vars/all.yml", "typed", "vault-password")], found


def follow_undo_guide(venv: str) -> None:
    """Deploy, make a mistake, and undo it in each way."""
    reader = prepare_reader(venv)
    deploy(reader)

    reader.environment |= {"ANSIBLE_VAULT_PASSWORD_FILE": "vault-password"}  # as the quick start advises
    commands = read_commands(UNDO)
    times = prepare_incident(reader, commands)
    commands = [re.sub(r"2026-12-18T(\d\d:\d\d)(:00)?Z", lambda found: times[found[1]], each) for each in commands]
    for command in commands:
        if command.startswith("sudo "):  # the guide runs these on a host
            reader.enter(f"scp es-manager.pyz {ADDRESSES['es1']}:")
            assert "order-17" in on("es1", f"cd ~deploy; {command}"), command
        else:
            reader.enter(command)
            if ".restore " in command and "--check" in command:
                assert read_types(NODES[0]) == {"OrderPlaced", "OrderMangled"}
                assert "$tb" not in request(NODES[0], "/streams/order-17/metadata")[1]
    if "--check" in (restore := [command for command in commands if ".restore " in command][-1]):
        reader.enter(restore.replace("--check", "-e stop_cluster=orders"))

    assert "$tb" in (HOME / "metadata.jsonl").read_text()
    assert [read_types(node) for node in NODES] == [{"OrderPlaced"}] * 3
    assert read_types(f"{JUMP}:2113", "secret-of-staging") == {"OrderPlaced"}
    check_leftovers()


STORIES = {
    "undo": follow_undo_guide,
    "repository": follow_repository_guide,
    "deployment": follow_deployment_guide,
}

if __name__ == "__main__":
    STORIES[sys.argv[1]](sys.argv[2] if len(sys.argv) > 2 else "/run/ansible")
