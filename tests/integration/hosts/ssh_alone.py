# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks of an operator who reaches nothing but ssh of a jump host; test_ssh_alone.py runs each story in a box.

What is true is told by a writer, and by commands on the machines, which the firewall does not hold back.
"""

from __future__ import annotations

import base64
import contextlib
import os
import re
import shutil
import ssl
import sys
import time
import typing as t

import yaml

from tests.doubles import certificates
from tests.doubles.hosts.company import (
    ADDRESSES,
    DOMAIN,
    HOME,
    NODES,
    OPERATOR,
    SUDO_PASSWORD,
    Company,
    machine,
    on,
    run,
)
from tests.support.logins import Login
from tests.support.watcher import Writer, trusting

ADMIN_PASSWORD = "example-admin-password"  # noqa: S105 (as in the vault of examples/production)
HUNG_HOST_S = 25.0  # how much longer status may take if a host hangs
FOR_THE_WRITER = "eventstore_database_options: {RunProjections: All, EnableAtomPubOverHttp: true}\n"
CONNECTION = {
    "ansible_user": "deploy",
    "ansible_ssh_common_args": f"-o ProxyJump=deploy@jump.{DOMAIN}",
    "ansible_become": True,
    "ansible_become_password": SUDO_PASSWORD,
}


def until(what: str, ready: t.Callable[[], object]) -> None:
    end = time.monotonic() + 120
    while not ready():
        assert time.monotonic() < end, f"not within 120 s: {what}"
        time.sleep(0.2)


def states() -> list[str]:
    """What the nodes say of themselves."""
    asked = [on(name, f"curl -skm 5 https://{ip}:2113/info || true") for name, ip in ADDRESSES.items()]
    return sorted(state for answer in asked for state in re.findall(r'"state": ?"(\w+)"', answer))


def is_whole() -> bool:
    return states() == ["follower", "follower", "leader"]


@contextlib.contextmanager
def writing(trust: ssl.SSLContext, password: str) -> t.Iterator[Writer]:
    """Afterwards every node has every acknowledged event."""
    with Writer(NODES, trust, login=Login(password=password)) as writer:
        until("a write is acknowledged", lambda: writer.acknowledged)
        yield writer
    until("no event is lost", lambda: not any(map(writer.lost, NODES)))
    print(f"0 of {len(writer.acknowledged)} events lost, longest pause {writer.longest_gap_s:.1f} s", flush=True)


def require_no_change(text: str) -> None:
    assert re.findall(r"changed=(\d+)", text) == ["0", "0", "0"], text


def install_by_hand(company: Company) -> ssl.SSLContext:
    """A cluster of the vendor's package; the node of es3 listens on all addresses."""
    package, _checksum = company.package("24.10.14", "files")
    for number, (name, ip) in enumerate(ADDRESSES.items()):
        pair = certificates.leaf(ip, key=certificates.rsa_key(number))
        listens = "0.0.0.0" if name == "es3" else ip
        options = {
            **{"ClusterSize": 3, "DiscoverViaDns": False, "NodeIp": listens, "ReplicationIp": listens},
            **({"NodeHostAdvertiseAs": ip, "ReplicationHostAdvertiseAs": ip} if listens != ip else {}),
            "GossipSeed": ",".join(node for node in NODES if not node.startswith(ip)),
            **{"Db": "/var/lib/eventstore", "Log": "/var/log/eventstore", "EnableAtomPubOverHttp": True},
            "CertificateFile": "/etc/eventstore/certs/node.crt",
            "CertificatePrivateKeyFile": "/etc/eventstore/certs/node.key",
            "TrustedRootCertificatesPath": "/etc/eventstore/certs/ca",
        }
        on(name, "base64 -d >/root/node.deb; dpkg -i /root/node.deb", base64.b64encode(package.read_bytes()).decode())
        files = {
            "eventstore.conf": yaml.safe_dump(options),
            "certs/ca/ca.crt": certificates.authority().certificate_pem.decode(),
            "certs/node.crt": pair.certificate_pem.decode(),
            "certs/node.key": pair.key_pem().decode(),
        }
        for path, text in files.items():
            on(name, f"install -D -o eventstore -m 600 /dev/stdin /etc/eventstore/{path}", text)
        on(name, "systemctl enable -q --now eventstore")
    until("the packaged nodes have a leader", is_whole)
    trust = ssl.create_default_context(cadata=certificates.authority().certificate_pem.decode())
    trust.verify_flags &= ~ssl.VERIFY_X509_STRICT  # this CA has no key usage, like many that are made by hand
    return trust


def a_running_cluster(company: Company) -> None:
    """From host names to the next version."""
    company.write(
        "hosts.yml", yaml.safe_dump({"eventstore": {"hosts": {f"{name}.{DOMAIN}": None for name in ADDRESSES}}})
    )
    company.write("group_vars/eventstore.yml", yaml.safe_dump({**CONNECTION, "eventstore_admin_password": "changeit"}))
    assert company.play("hosts.yml", "adopt", status=2).says("No server was found on es1")
    assert not (HOME / "adopted.yml").exists()

    with writing(install_by_hand(company), "changeit"):
        company.play("hosts.yml", "adopt", "-e", "adopt_inventory=orders.yml")
        hosts = yaml.safe_load((HOME / "orders.yml").read_text())["eventstore"]["hosts"]
        assert [host["eventstore_int_ip"] for host in hosts.values()] == ["192.168.1.11", "192.168.1.12", "0.0.0.0"]
        assert company.play("orders.yml", "take_over").says("which can be stopped now")
        require_no_change(company.play("orders.yml", "site").text)
        assert company.play("orders.yml", "status").says("orders has quorum, 3 of 3 nodes in sync")
        package, checksum = company.package("26.1.0", "files")
        wanted = {"eventstore_version": "26.1.0", "eventstore_archive": str(package), "upgrade_accept": "26.1.0"}
        company.write("next.yml", yaml.safe_dump({**wanted, "eventstore_archive_checksum": checksum}))
        company.play("orders.yml", "rolling_upgrade", "-e", "@next.yml")
    for name, ip in ADDRESSES.items():
        assert '"26.1.0' in on(name, f"curl -sk https://{ip}:2113/info")


def the_sample(company: Company) -> None:
    """A new cluster from examples/production, and its operation."""
    operate(company, company.deploy_the_sample(FOR_THE_WRITER))
    require_nothing_left()


def outages(company: Company) -> None:
    """The same cluster with a hung machine, and without its nodes. The time limit needs a computer that is not busy."""
    lose_machines(company, company.deploy_the_sample(FOR_THE_WRITER))
    require_nothing_left()


def a_dead_host(company: Company) -> None:
    """A host stops answering while ssh shares a connection to it, which a playbook or another program has opened."""
    cluster = {"eventstore_version": "24.10.14", "eventstore_tls": "insecure", "eventstore_int_ip": ADDRESSES["es1"]}
    persist = {"ansible_ssh_args": "-o ControlMaster=auto -o ControlPersist=300s"}
    company.write(
        "hosts.yml", yaml.safe_dump({"eventstore": {"hosts": {f"es1.{DOMAIN}": {**CONNECTION, **cluster, **persist}}}})
    )
    task = {"raw": "true", "vars": {"ansible_become": False}}  # the wait for sudo has a timeout of its own
    company.write("own.yml", yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    for opener in ("own.yml", "eventstore.cluster.backups"):
        opened = company.ansible("playbook", "-i", "hosts.yml", opener)
        assert opened.status == 0, opened.text
        machine("freeze", "es1")
        if opener != "own.yml":  # keepalives also end a task that is running, or that is not ours
            played = company.ansible("playbook", "-i", "hosts.yml", "own.yml")
        else:
            played = company.play("hosts.yml", "rolling_restart", status=4)
        print(f"{played.seconds:.0f} s after {opener}", flush=True)
        assert played.says("UNREACHABLE"), played.text
        assert 60 < played.seconds < 110  # a gap of 30 s, with TCP's pause after it, must not end a run
        machine("thaw", "es1")


def require_nothing_left() -> None:
    for name in ADDRESSES:
        assert not on(name, f"grep -rlsF {ADMIN_PASSWORD} /home /tmp /var/tmp /root /var/log /run/log || true")
        assert not on(name, "pgrep -u deploy python || true")


def operate(company: Company, inventory: str) -> None:
    assert company.play(inventory, "definitions").says("The database has everything that the inventory defines")
    trust = trusting(HOME / "production/certificates/ca")
    with writing(trust, ADMIN_PASSWORD) as before_the_backup:
        served = ssl.get_server_certificate((ADDRESSES["es1"], 2113))
        company.play(inventory, "renew_certificates", "-e", "renew_days=4000")
        assert ssl.get_server_certificate((ADDRESSES["es1"], 2113)) != served
        rolled = company.play(
            inventory, "rolling_restart", "-e", "rolling_all=orders", "-e", '{"eventstore_turn": {"canary": true}}'
        )
        assert rolled.says("which can be stopped now"), rolled.text
        assert rolled.says("the longest write outage was"), rolled.text
    with writing(trust, ADMIN_PASSWORD):
        company.play(inventory, "backup")
    (name,) = {
        line for host in ADDRESSES for line in on(host, "ls /var/backups/eventstore/orders 2>/dev/null || true").split()
    }
    restored = company.play(inventory, "restore", "-e", f"backup_name={name}", "-e", "stop_cluster=orders")
    assert not restored.says("hand-over"), restored.text
    assert not restored.says("which can be stopped now"), restored.text
    until(
        "the restored nodes have all of the backup", lambda: is_whole() and not any(map(before_the_backup.lost, NODES))
    )


def lose_machines(company: Company, inventory: str) -> None:
    company.firewall("reject with tcp reset")
    healthy = company.play(inventory, "status")
    assert healthy.says("orders has quorum, 3 of 3 nodes in sync")
    company.firewall("drop")
    forced = company.play(inventory, "status", "-e", "eventstore_query_from=controller", status=2)
    assert forced.says("orders QUORUM UNKNOWN"), forced.text

    with writing(trusting(HOME / "production/certificates/ca"), ADMIN_PASSWORD):
        # es1 is the one that is asked first. Alone, it would see no quorum.
        machine("freeze", "es1")
        until("the others elect", lambda: '"leader"' in on("es2", "curl -sk https://192.168.1.1[2-3]:2113/info"))
        hung = company.play(inventory, "status", status=2)
        assert hung.says("orders has quorum, 2 of 3 nodes in sync"), hung.text
        assert re.search(r"(machine-unreachable|not-looked-at): es1", hung.text), hung.text
        assert re.search(r"^es2 ", hung.text, re.MULTILINE), hung.text
        assert hung.seconds < healthy.seconds + HUNG_HOST_S
        left = run("sh", "-c", f"ps -u {OPERATOR} -ww -o pid,ppid,stat,etime,args || true")
        assert "sudo" not in left, left
        machine("thaw", "es1")
        until("es1 is back", is_whole)

        for name in ADDRESSES:
            on(name, "systemctl stop es-orders-database")
        assert company.play(inventory, "status", status=2).says("orders NO QUORUM")
        company.play(inventory, "recover")
        until("all nodes are back", is_whole)


def under_mitogen(company: Company) -> None:
    """An own play with the roles, and a playbook of the collection, where Mitogen is the default strategy."""
    shutil.copytree(os.environ["MITOGEN"], HOME / "mitogen")
    plugins = "mitogen/ansible_mitogen/plugins"
    strategy = f"strategy = mitogen_linear\nstrategy_plugins = {plugins}/strategy\naction_plugins = {plugins}/action"
    company.write("ansible.cfg", (HOME / "ansible.cfg").read_text().replace("]", f"]\n{strategy}", 1))
    package, checksum = company.package("24.10.14", "files")
    cluster = {"eventstore_version": "24.10.14", "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
    archive = {"eventstore_archive": str(package), "eventstore_archive_checksum": checksum}
    group = {"hosts": {f"{name}.{DOMAIN}": None for name in ADDRESSES}, "vars": {**CONNECTION, **cluster, **archive}}
    company.write("hosts.yml", yaml.safe_dump({"eventstore": group}))
    copied = {"name": "{{ inventory_hostname }}/database", "data": "/var/lib/eventstore", "fetch": f"{HOME}/backups"}
    tasks = [
        {"eventstore.cluster.es_gossip_facts": {"cluster": "{{ preflight_plan.cluster }}", "until": "healthy"}},
        {"eventstore.cluster.es_backup": {**copied, "cluster": "{{ preflight_plan.cluster }}"}, "run_once": True},
        {"mitogen_get_stack": None, "register": "stack", "failed_when": "stack.result is not defined"},
    ]
    roles = [f"eventstore.cluster.{role}" for role in ("preflight", "distribution", "services", "quorum")]
    play = {"hosts": "eventstore", "gather_facts": False, "roles": roles, "tasks": tasks}
    company.write("own.yml", yaml.safe_dump([play]))
    for backups in (1, 2):  # on a deployed machine, several modules run as one
        played = company.ansible("playbook", "-i", "hosts.yml", "own.yml")
        assert played.status == 0, played.text
        assert len(list(HOME.glob("backups/cluster1/*/db/writer.chk"))) == backups
    assert company.play("hosts.yml", "status").says("cluster1 has quorum, 3 of 3 nodes in sync")


STORIES = {
    "a-running-cluster": a_running_cluster,
    "the-sample": the_sample,
    "a-dead-host": a_dead_host,
    "outages": outages,
    "mitogen": under_mitogen,
}

if __name__ == "__main__":
    STORIES[sys.argv[1]](Company(es2="192.168.2.12"))
