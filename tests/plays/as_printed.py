# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the guides on hosts with systemd and OpenSSH, as an operator without root on the controller.

Each command is read from its document, and runs in a shell on a terminal, so password prompts are real. The reader
supplies only what a document cannot: the packages, checksums, passwords, and the times of the incident.
A story that follows a chapter of the manual takes them from a ``Chapter``, so that it can forget none.

``test_readme.py`` runs this in a box. Arguments: a story, and optionally a virtual environment with another Ansible.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import sys
import uuid
import zipfile
from datetime import datetime, timezone

import yaml

from tests.doubles.hosts.company import (
    ADDRESSES,
    HERE,
    HOME,
    JUMP,
    NODES,
    ROOT,
    SUDO_PASSWORD,
    Company,
    on,
    run,
    serve_storage,
)
from tests.doubles.hosts.signed_repository import add_repository, publish
from tests.plays.migration_story import follow_migration_guide
from tests.plays.reader import PASSWORDS, Chapter, Reader, read_blocks, read_commands

DEPLOY = (ROOT / "docs/docsite/rst/deploy.rst").read_text(encoding="utf-8")
REPOSITORY_SECTIONS = ("Setting up a repository", "Restore drills")
REPOSITORY = Chapter("backup", *REPOSITORY_SECTIONS).text
UNDO = Chapter(
    "restore", "Find out what happened", "Undo a deletion", "Look at the past in a clone", "Point-in-time restore"
).text
CLONING = "Cloning a cluster for staging"
STAGING_NODE, STAGING_PASSWORD = f"{JUMP}:2113", "secret-of-staging"
UPGRADE = "26.1.3"
AD_HOC_WARNINGS = ("discovered Python interpreter",)  # of the command ansible, which runs no code of the collection
VAULT_FILE = {"ANSIBLE_VAULT_PASSWORD_FILE": "vault-password"}  # in place of -J, as the chapter on deploying advises


def read_inventory() -> str:
    return read_blocks(DEPLOY, "yaml")[0]


def read_repository_variables() -> dict[str, object]:
    return dict(yaml.safe_load(read_blocks(REPOSITORY, "yaml")[0]))


def request(node: str, path: str, *arguments: str, login: str = f"admin:{PASSWORDS['admin']}") -> tuple[int, str]:
    """Return the status and the body of a node's response to curl."""
    authority = HOME / ("staging.crt" if node == STAGING_NODE else "ca.crt")
    options = ["--silent", "--location-trusted", "--cacert", authority, "--user", login]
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


def install_collection(reader: Reader, chapter: Chapter) -> None:
    """Install the collection from a fresh clone, with and without naming a commit."""
    run("git", "clone", "--quiet", ROOT, HOME / "clone")
    commit = run("git", "-C", HOME / "clone", "rev-parse", "HEAD").strip()
    reader.company.hand_over()
    pinned = chapter.take("git+URL,").replace("URL,COMMIT", f"file://{HOME}/clone,{commit}")
    latest = chapter.take("git+file:").replace("/path/to/clone", f"{HOME}/clone")
    for command in (pinned, latest):
        run("rm", "-r", HOME / ".ansible/collections")
        assert "was installed successfully" in reader.enter(command)


def connect(reader: Reader, chapter: Chapter, output: str) -> None:
    """Get the CA and the generated login, give an application its user, and choose the passwords of admin and ops."""
    reader.enter(chapter.take("-m fetch"), warns=AD_HOC_WARNINGS)
    (login,) = re.findall(r"admin:[0-9a-f]{32}", reader.enter(chapter.take("head -n 1"), warns=AD_HOC_WARNINGS))
    assert login.partition(":")[2] not in output
    assert request(NODES[0], "/users/$current", login=login)[0] == 200

    users = chapter.take("eventstore_users:") + '\n  - {name: ops, password: "{{ vault_ops_password }}"}'
    reader.add_to_inventory(f'{users}\neventstore_admin_password: "{{{{ vault_admin_password }}}}"')
    vault = chapter.take("vault_shop_password:")
    reader.type_passwords("\n".join(vault.replace("shop", user) for user in PASSWORDS))
    for words in ("mkdir", "ansible-vault create", ".users "):
        reader.enter(chapter.take(words))


def deploy(reader: Reader, chapter: Chapter, *, is_careless: bool = False) -> str:
    """Follow the chapter on deploying until the cluster runs, and return the command that runs site.

    A careless reader forgets the vendor's repository at first, and then makes a dry run.
    """
    reader.write("hosts.yml", chapter.take("# hosts.yml"))
    site = chapter.take(".site ")
    if is_careless:
        assert "Add the repository with this version" in " ".join(reader.enter(site, status=2).split())
    chapter.skip("setup.deb.sh", "it needs the internet; a local signed repository takes the vendor's place")
    publish(yaml.safe_load(read_inventory())["eventstore"]["vars"]["eventstore_version"], UPGRADE)
    add_repository(ADDRESSES)
    if is_careless:
        reader.enter(f"{site} --check --diff")
    output = reader.enter(site)
    connect(reader, chapter, output)
    check_deployment(output)
    for host in ADDRESSES:
        assert "kurrentdb" not in on(host, "dpkg-query --show"), "the package is only unpacked"
    return f"{site} -J"


def read_node_pids() -> set[tuple[str, str]]:
    return {(host, on(host, "systemctl show --property MainPID es-orders-database")) for host in ADDRESSES}


def offer_update() -> None:
    """Give the hosts a local package repository, with an update for es1 that needs a reboot."""
    publish = ("env", f"PATH={HERE}:{os.environ['PATH']}", "molecule/patch/repository.sh")
    run(*publish, 1, "es1")
    on("es1", "apt-get update && apt-get install --yes lab-library")
    run(*publish, 2, *ADDRESSES)


def operate(reader: Reader, chapter: Chapter) -> None:
    """Change an option, restart and upgrade the nodes, move the leader and patch the hosts."""
    status = reader.enter(chapter.take(".status "))
    assert "3 of 3 nodes in sync" in status
    assert "known-defect" not in status
    reader.add_to_inventory(chapter.take("eventstore_database_options"))
    reader.enter(chapter.take(".site "))
    drift = chapter.take(".drift ")
    assert "StreamInfoCacheCapacity" in reader.enter(drift, status=2)
    for words in (".rolling_restart ", "rolling_all"):
        before = read_node_pids()
        reader.enter(chapter.take(words))
        assert not before & read_node_pids()
    reader.enter(drift)

    reader.enter("ansible-playbook eventstore.cluster.backup -i hosts.yml")
    reader.edit("hosts.yml", "26.0.4", UPGRADE)
    reader.add_to_inventory(chapter.take("upgrade_accept:").replace("26.0.4", UPGRADE))
    reader.enter(chapter.take(".apply "))
    for node in NODES:
        assert json.loads(request(node, "/info")[1])["dbVersion"].startswith(UPGRADE)

    reader.enter(chapter.take("move_leader_to=es2"))
    assert json.loads(request(NODES[1], "/info")[1])["state"] == "leader"

    for words, version in (("--check", "1"), (".patch ", "2")):
        reader.enter(chapter.take(words))
        assert on("es1", "dpkg-query --show lab-library").split() == ["lab-library", version]


def follow_first_chapters(reader: Reader) -> None:
    """Install the collection, and deploy, operate and remove a cluster."""
    chapters = [Chapter(name) for name in ("concepts", "install", "deploy", "daily-operation")]
    _concepts, requirements, deploying, operation = chapters
    offer_update()
    install_collection(reader, requirements)
    requirements.skip("eventstore_rclone_archive", "the story 'restore' uses it")

    site = deploy(reader, deploying, is_careless=True)
    assert re.findall(r"changed=(\d+)", reader.enter(site)) == ["0"] * 3
    reader.enter(deploying.take(".status "))
    assert "orders" in (HOME / "orders.html").read_text()

    reader.write("ansible.cfg", requirements.take("[defaults]"))
    reader.environment |= {**VAULT_FILE, "ANSIBLE_BECOME_PASSWORD_FILE": "sudo-password"}
    operate(reader, operation)

    reader.enter(requirements.take(".remove "))
    for host in ADDRESSES:
        assert "es-orders" not in on(host, "systemctl list-unit-files")
        assert "writer.chk" in on(host, "ls /var/lib/eventstore")
    for chapter in chapters:
        chapter.check_finished()


def deploy_staging(reader: Reader, chapter: Chapter) -> None:
    """Deploy one more host as the target of a clone, from the present hosts.yml."""
    inventory = yaml.safe_load((HOME / "hosts.yml").read_text())
    cluster = inventory["eventstore"]
    cluster["hosts"] = {"staging1": {"ansible_host": JUMP}}
    cluster["vars"] |= yaml.safe_load(chapter.take("eventstore_clone_of"))
    reader.write("staging.yml", yaml.safe_dump(inventory))
    reader.enter(chapter.take(".site "))


def prepare_staging(reader: Reader) -> None:
    """Follow the section on cloning until staging runs, and the vault for ``clone`` exists."""
    passwords = {"vault_staging_admin": STAGING_PASSWORD, "vault_staging_shop": "secret-of-the-staging-shop"}
    reader.write("host_vars/staging1/passwords.yml", yaml.safe_dump(passwords))
    add_repository(["jump"])
    deploy_staging(reader, Chapter("restore", CLONING))
    reader.write("staging.crt", on("jump", "cat /etc/eventstore/certs/ca/ca.crt"))  # for the test's client
    reader.write("typed", f"clone_password: {PASSWORDS['admin']}\n")
    reader.enter("ansible-vault create orders.vault.yml")


def prepare_incident(reader: Reader, commands: list[str]) -> dict[str, str]:
    """Write a good event, a wrong one and a soft delete; return the real times for those of the guide.

    The test's client needs the HTTP API, so the commands that enable it are taken out of ``commands`` and run first.
    """
    reader.add_to_inventory(re.findall(r"``(eventstore_database_options:\s.*?)``", UNDO, re.DOTALL)[0])
    for command in [command for command in commands if re.search(r"\.(site|rolling_restart) ", command)]:
        reader.enter(command)
        commands.remove(command)

    prepare_staging(reader)

    times = {"14:00": read_clock()}
    append("order-17", "OrderPlaced", {})
    times["14:05"] = read_clock()
    append("order-17", "OrderMangled", {})
    append("order-17/metadata", "$metadata", {"$tb": 2**63 - 1})
    return {**times, "14:10": read_clock()}


def supply_rclone() -> dict[str, str]:
    """Pack this computer's rclone in place of the download, and return the variables that name it."""
    variables = dict(yaml.safe_load(Chapter("install").take("eventstore_rclone_archive")))
    path = HOME / variables["eventstore_rclone_archive"]
    path.parent.mkdir(exist_ok=True)
    with zipfile.ZipFile(path, "w") as archive:
        archive.write(str(shutil.which("rclone")), f"{path.stem}/rclone")
    return variables | {"eventstore_rclone_archive_checksum": f"sha256:{run('sha256sum', path)[:64]}"}


def back_up(reader: Reader, chapter: Chapter) -> None:
    """Add a repository to the cluster of hosts.yml, and make the first backup. The box has no AWS, so it is WebDAV."""
    chapter.skip("s3:ListBucket", "only AWS can apply this policy")
    reader.add_to_inventory(chapter.take("eventstore_backup_repository"))
    reader.add_to_inventory(chapter.take("eventstore_backup_drill_dir"))
    storage = {**serve_storage(HOME.with_name("storage")), "bearer_token": "secret-of-the-storage"}
    own = {"eventstore_backup_remotes": {"store": storage}, "vault_backup_passphrase": "secret-of-the-backups"}
    for host in (*ADDRESSES, "staging1"):  # these override the inventory's
        reader.write(f"host_vars/{host}/storage.yml", yaml.safe_dump(own))
    reader.add_to_inventory(yaml.safe_dump(supply_rclone()))
    reader.enter(chapter.take(".site "))

    append("order-17", "OrderShipped", {})
    reader.enter(chapter.take(".backup "))
    reader.enter(chapter.take(".backup_verify "))
    assert any(on(host, "find /srv -path '/srv/drill/*' -name 'chunk-*'") for host in ADDRESSES)
    assert "restore_until can be" in reader.enter(chapter.take(".backups "))
    assert "Last off-site copy" in reader.enter(chapter.take(".status "))


def follow_repository_guide(reader: Reader) -> None:
    """Back up to a repository, and rehearse a restore on staging."""
    chapter = Chapter("backup", *REPOSITORY_SECTIONS)
    # Only without pipelining are there temporary files that could stay behind.
    reader.write("group_vars/all.yml", "ansible_pipelining: false\n")
    back_up(reader, chapter)
    check_leftovers("/etc/eventstore/repository.json")
    found = run("grep", "-rl", "--devices=skip", "--exclude-dir=host_vars", "secret-of-", HOME).split()
    assert sorted(found) == [str(HOME / name) for name in ("typed", "vault-password")]
    (HOME / "group_vars/all.yml").unlink()

    deploy_staging(reader, Chapter("restore", CLONING))
    reader.enter(chapter.take(".clone "))
    assert read_types(STAGING_NODE, STAGING_PASSWORD) == {"OrderPlaced", "OrderShipped"}
    chapter.check_finished()


def follow_undo_guide(reader: Reader) -> None:
    """Make a mistake, and undo it in each way."""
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
    assert read_types(STAGING_NODE, STAGING_PASSWORD) == {"OrderPlaced"}


def follow_restore_guides(reader: Reader) -> None:
    """Deploy, undo a mistake without a repository, and then set one up."""
    deploy(reader, Chapter("deploy"))
    reader.environment |= VAULT_FILE
    follow_undo_guide(reader)
    follow_repository_guide(reader)


STORIES = {"deployment": follow_first_chapters, "restore": follow_restore_guides, "migration": follow_migration_guide}

if __name__ == "__main__":
    STORIES[sys.argv[1]](Reader(Company(), sys.argv[2] if len(sys.argv) > 2 else "/run/ansible"))
