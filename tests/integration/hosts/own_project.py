# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator installs the tarball, and runs the example playbooks and the EXAMPLES of the modules on three hosts."""

from __future__ import annotations

import errno
import importlib
import json
import os
import re
import shutil
import socket
import sys
import typing as t
from pathlib import Path

import yaml

from tests.doubles.hosts.company import HERE, ROOT, machine, on, run
from tests.support.ansible_runs import ANSIBLE_COMPLAINS, run_ansible
from tests.support.lab_site import changed, curl, has_full_cluster

JOB = Path("/run/job")  # as AWX lays it out: the inventory is not in the project
PROJECT, INVENTORY = JOB / "project", JOB / "inventory/hosts.json"
ADDRESSES = {f"node{number}": f"192.168.1.1{number}" for number in (1, 2, 3)}
ADMIN, OPS = "a-password-of-admin", "a-password-of-ops"
EXAMPLES = {
    name: yaml.safe_load(
        importlib.import_module(f"ansible_collections.eventstore.cluster.plugins.modules.{name}").EXAMPLES
    )
    for name in ("es_config", "es_watchdog", "es_service", "es_gossip_facts")
}


def set_up(example: str, **variables: object) -> None:
    """Make the hosts, install the collection, and copy a directory of examples as the project."""
    machine("create", *(f"{host}={address}" for host, address in ADDRESSES.items()))
    shutil.copytree(ROOT / "examples" / example, PROJECT)
    run(sys.executable, "scripts/clean_tree.py", "ansible-galaxy", "collection", "build", "--output-path", JOB)
    execute("ansible-galaxy", "collection", "install", "--offline", *JOB.glob("*.tar.gz"))
    connection = {
        "ansible_connection": "lab_machine",
        "ansible_lab_machine_directory": "/run/lab-hosts/{{ inventory_hostname }}",
        "ansible_python_interpreter": "/usr/bin/python3",
    }
    hosts = {host: {"ansible_host": address} for host, address in ADDRESSES.items()}
    INVENTORY.parent.mkdir()
    INVENTORY.write_text(json.dumps({"eventstore": {"hosts": hosts, "vars": {**connection, **variables}}}))
    (PROJECT / "ansible.cfg").write_text("[defaults]\ninternal_poll_interval = 0.05\n[connection]\npipelining = true\n")


def build(version: str) -> dict[str, str]:
    """Build the stand-in, and return the variables that select it."""
    run(sys.executable, "lab/build", f"--version={version}", "--output=/run/archives", "--python=/usr/bin/python3")
    archive = f"/run/archives/EventStore-Lab-v{version}.zip"
    checksum = f"sha256:{run('sha256sum', archive)[:64]}"
    return {"eventstore_version": version, "eventstore_archive": archive, "eventstore_archive_checksum": checksum}


def execute(program: str, *arguments: object, status: int = 0) -> str:
    """Run a program in the project, where it sees only the installed collection, and return its output."""
    environment = {
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "HOME": str(JOB),
        "LANG": "C.UTF-8",
        "ANSIBLE_CALLBACK_PLUGINS": None,
        "ANSIBLE_CONFIG": None,
        "ANSIBLE_CONNECTION_PLUGINS": str(HERE / "connection_plugins"),
    }
    done = run_ansible(program, *arguments, cwd=PROJECT, environment=environment, inherit=False)
    said = done.stdout + done.stderr
    print(said, flush=True)
    assert done.returncode == status, done.args
    assert not ANSIBLE_COMPLAINS.search(said)
    assert ADMIN not in said
    return said


def play(*arguments: str, status: int = 0) -> str:
    return execute("ansible-playbook", "-i", INVENTORY, *arguments, status=status)


def play_own(status: int = 0, **keywords: object) -> str:
    (PROJECT / "own.yml").write_text(yaml.safe_dump([{"hosts": "eventstore", "gather_facts": False, **keywords}]))
    return play("own.yml", status=status)


def ask_over_tls(address: str, path: str, *arguments: str) -> tuple[int, str]:
    (authority,) = PROJECT.glob("certificates/ca/*.crt")
    return curl(f"https://{address}:2113{path}", "--cacert", str(authority), *arguments)


def list_followers(said: str) -> list[str]:
    return sorted(re.findall(r"(node\d) is a follower", said))


def list_starts(service: str) -> set[str]:
    return {on(host, f"systemctl show --value -p InvocationID {service}") for host in ADDRESSES}


def require_closed() -> None:
    """This computer is no host of the cluster, and has no user."""
    for address in ADDRESSES.values():
        for login in ((), ("-u", "admin:changeit"), ("-u", "ops:changeit")):
            assert curl(f"http://{address}:2113/streams/orders", *login)[0] == 401
        with socket.socket() as stranger:
            assert stranger.connect_ex((address, 1112)) == errno.ECONNREFUSED
        on("node1", f"bash -c ': </dev/tcp/{address}/1112'")


def with_the_modules() -> None:
    set_up("own_playbooks")
    _version, archive, checksum = build("3.4.0").values()
    command = ("deploy_on_linux.yml", "-e", f"archive={archive} checksum={checksum}")
    assert "Set admin_password" in play(*command, status=2)
    command += ("-e", f"admin_password={ADMIN}")
    play(*command)
    assert set(changed(play(*command)).values()) == {0}
    require_closed()
    _installed, copy, start, restart, _windows, _modern, _reload, stop = EXAMPLES["es_service"]
    query, on_followers, can_lose, _steady, _over_tls, watch, of_manager = EXAMPLES["es_gossip_facts"]

    before = list_starts("es-cluster1")
    for host in ADDRESSES:
        on(host, "echo 'StatsPeriodSec: 99' >>/etc/eventstore/database.yaml")
    play_own(tasks=[copy, start, restart])
    assert before.isdisjoint(list_starts("es-cluster1"))

    healthy = {"eventstore.cluster.es_gossip_facts": {"until": "healthy"}, "run_once": True}
    said = play_own(tasks=[healthy, query, on_followers, can_lose, watch, on_followers, of_manager, on_followers])
    assert has_full_cluster("192.168.1")
    followers = [host for host, address in ADDRESSES.items() if "slave" in curl(f"http://{address}:2113/info")[1]]
    assert list_followers(said) == sorted(followers * 3)
    assert "WARNING" not in said

    play_own(tasks=[stop], vars={"stop_cluster": "cluster1"})
    assert {curl(f"http://{address}:2113/info")[0] for address in ADDRESSES.values()} == {0}

    on("node1", "mkdir /etc/kurrentdb")
    play_own(hosts="node1", tasks=[*EXAMPLES["es_config"], *EXAMPLES["es_watchdog"]])
    assert yaml.safe_load(on("node1", "cat /etc/kurrentdb/kurrentdb.conf"))["Db"] == "/srv/kurrentdb"
    options = yaml.safe_load(on("node1", "cat /etc/eventstore/database.yaml"))
    assert (options["Db"], options["StatsPeriodSec"]) == ("/srv/es-data", 240)
    assert "--config /etc/eventstore/database2.yaml" in on("node1", "cat /etc/eventstore/watchdog.esconfig")


def with_the_roles() -> None:
    set_up(
        "own_playbooks",
        **build("24.10.4"),
        eventstore_discovery="seeds",
        eventstore_certificates="certificates",
        eventstore_advertise_host="{{ inventory_hostname }}.example.org",
        eventstore_admin_password=ADMIN,
        eventstore_users=[{"name": "ops", "password": OPS}],
    )
    machine("dns", *(f"{host}.example.org={address}" for host, address in ADDRESSES.items()))
    names = "".join(f"{address} {host}.example.org\n" for host, address in ADDRESSES.items())
    (JOB / "hosts").write_text(f"127.0.0.1 localhost\n{names}")
    run("mount", "--bind", JOB / "hosts", "/etc/hosts")  # in the box alone
    play("eventstore.cluster.certificates", "-e", "new_ca=true")
    for missing, roles in (
        ("distribution", ["preflight", "certificates"]),
        ("certificates", ["preflight", "distribution", "services"]),
    ):
        said = play_own(2, roles=[f"eventstore.cluster.{role}" for role in roles])
        assert f"the role eventstore.cluster.{missing} has not prepared node1" in said

    said = play("deploy_with_roles.yml", "followers.yml")
    followers = [host for host in ADDRESSES if "follower" in ask_over_tls(f"{host}.example.org", "/info")[1].lower()]
    assert list_followers(said) == followers
    assert ask_over_tls(f"{followers[0]}.example.org", "/users/$current", "--user", "admin:changeit")[0] == 401

    (leader,) = set(ADDRESSES).difference(followers)
    tasks = [*EXAMPLES["es_service"][5:7], *EXAMPLES["es_gossip_facts"][3:5], EXAMPLES["es_gossip_facts"][0]]
    said = play_own(hosts=leader, tasks=tasks, vars={"vault_ops_password": OPS})
    assert "is the leader in place of" in said
    assert "follower" in ask_over_tls(f"{leader}.example.org", "/info")[1].lower()
    assert on(leader, "systemctl show --value -p User es-cluster1-database").strip() == "eventstore"


def under_ansible_runner() -> None:
    set_up("awx")
    variables = PROJECT / "group_vars/eventstore"
    (JOB / "key").write_text("the key of the vault")
    (variables / "vault.yml").write_text(f"vault_admin_password: {ADMIN}\nvault_ops_password: {OPS}\n")
    vault = f"--vault-password-file={JOB}/key"
    execute("ansible-vault", "encrypt", vault, variables / "vault.yml")
    (PROJECT / "host_vars").mkdir()
    (PROJECT / "host_vars/node2.yml").write_text("eventstore_data_dir: /var/lib/eventstore/big\n")

    def choose(version: str) -> None:
        given = yaml.safe_load((variables / "cluster.yml").read_text())
        (variables / "cluster.yml").write_text(yaml.safe_dump({**given, **build(version), "ansible_become": False}))

    def launch(playbook: str, arguments: str = "") -> str:
        said = execute(
            sys.executable, "-m", "ansible_runner", "run", JOB, "-p", playbook, f"--cmdline={vault} {arguments}"
        )
        assert "does not read" not in said
        return said

    choose("24.10.14")
    play("certificates.yml", vault, "-e", "new_ca=true")
    execute("ansible-vault", "encrypt", vault, *PROJECT.glob("certificates/**/*.key"))
    launch("site.yml")
    on("node2", "test -e /var/lib/eventstore/big/writer.chk")
    assert ask_over_tls(ADDRESSES["node1"], "/users/$current", "--user", f"admin:{ADMIN}")[0] == 200
    assert ask_over_tls(ADDRESSES["node1"], "/users/$current", "--user", "admin:changeit")[0] == 401

    choose("26.0.4")
    said = launch("rolling_upgrade.yml", "-e upgrade_accept=26.0.4")
    hooks = re.findall(r"load balancer (fail|pass)\].*\s+changed: \[(\w+)\]", said)
    assert [step for step, _host in hooks] == ["fail", "pass"] * 3
    assert {host for _step, host in hooks} == set(ADDRESSES)
    for host, address in ADDRESSES.items():
        assert "26.0.4" in ask_over_tls(address, "/info")[1]
        on(host, "test ! -e /etc/eventstore-drained")
    assert changed(launch("site.yml", "--limit node2"))["node2"] == 0
    launch("status.yml")
    assert [path for path in JOB.glob("artifacts/**/*") if path.is_file() and ADMIN in path.read_text()] == []


STORIES: dict[str, t.Callable[[], None]] = {
    "modules": with_the_modules,
    "roles": with_the_roles,
    "runner": under_ansible_runner,
}

if __name__ == "__main__":
    STORIES[sys.argv[1]]()
