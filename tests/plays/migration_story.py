# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the chapter "Migrating from an old version", from a hand-made cluster to its retirement."""

from __future__ import annotations

import json
import re
import uuid

import yaml

from tests.doubles.hosts.company import ADDRESSES, HERE, HOME, Company, machine, on, run
from tests.doubles.hosts.signed_repository import add_repository, publish
from tests.plays.reader import PASSWORDS, Chapter, Reader

OLD_VERSION = "4.1.4"
ADMIN = f"admin:{PASSWORDS['admin']}"
RETRY = ("--retry", "60", "--retry-all-errors", "--retry-delay", "1")  # until a leader is elected


class Application:
    """An HTTP client. ``options``: those of curl."""

    def __init__(self, url: str, *options: object, login: str = ADMIN) -> None:
        self._url, self._options = url, (*options, "--user", login)

    def send(self, path: str, *options: str) -> str:
        return run("curl", "-fsS", "--noproxy", "*", "--location-trusted", *self._options, *options, self._url + path)

    def append(self, kind: str) -> None:
        events = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": kind, "data": {}}])
        self.send("/streams/order-17", "-H", "Content-Type: application/vnd.eventstore.events+json", "-d", events)

    def read_types(self) -> set[str]:
        return set(re.findall(r"Order[A-Z]\w+", self.send("/streams/order-17", "-H", "Accept: application/json")))


def install_by_hand(company: Company, hosts: dict[str, str]) -> Application:
    """Make a cluster from the vendor's package, without the collection, and return its client."""
    machine("create", *(f"{name}={ip}" for name, ip in hosts.items()))
    package, _checksum = company.package(OLD_VERSION, "old-package")
    for name, ip in hosts.items():
        company.allow_login(name, ip)
        run("sh", "-c", f"{HERE}/machine exec {name} sh -c 'cat >/root/node.deb; dpkg -i /root/node.deb' <{package}")
        seeds = ",".join(f"{other}:2112" for other in hosts.values() if other != ip)
        options = {"IntIp": ip, "ExtIp": ip, "ClusterSize": 3, "DiscoverViaDns": False, "GossipSeed": seeds}
        on(name, "cat >/etc/eventstore/eventstore.conf; systemctl enable --now eventstore", yaml.safe_dump(options))
    url, password = f"http://{hosts['old1']}:2113", json.dumps({"newPassword": PASSWORDS["admin"]})
    first = Application(url, *RETRY, login="admin:changeit")
    first.send("/users/admin/command/reset-password", "-H", "Content-Type: application/json", "-d", password)
    return Application(url, *RETRY)


def render_tcp_inventory(reader: Reader, inventory: str, variables: str) -> None:
    """Check the variables for TCP clients as far as that needs no third cluster: the stand-in serves no TCP."""
    groups = yaml.safe_load(inventory)
    groups["new"]["vars"] |= yaml.safe_load(variables)
    reader.save_inventory("tcp.yml", yaml.safe_dump(groups, allow_unicode=True))
    assert (HOME / groups["new"]["vars"]["eventstore_archive"]).exists()
    render = "ansible-playbook eventstore.cluster.render -i tcp.yml -J -e eventstore_inventory_group=new"
    reader.enter(render, warns=["versions after 23.10 do not start with it"])  # which the chapter says too
    options = yaml.safe_load((HOME / "eventstore-rendered/es1/database.yaml").read_text())
    assert (options["NodeTcpPort"], options["DisableExternalTcpTls"]) == (1113, True)


def follow_migration_guide(reader: Reader) -> None:
    chapter = Chapter("migrate")

    def enter(words: str, status: int = 0) -> str:
        return " ".join(reader.enter(chapter.take(words), status).split())

    reader.write("hosts.yml", listed := chapter.take("# hosts.yml"))
    old_hosts = {name: host["ansible_host"] for name, host in yaml.safe_load(listed)["old"]["hosts"].items()}
    before = install_by_hand(reader.company, old_hosts)
    before.append("OrderPlaced")

    reader.type_passwords(chapter.take("eventstore_admin_password:").replace("…", PASSWORDS["admin"], 1))
    for words in ("mkdir", "ansible-vault create"):
        enter(words)
    reader.write("new.yml", inventory := chapter.take("# new.yml"))
    publish(yaml.safe_load(inventory)["new"]["vars"]["eventstore_version"])
    add_repository(ADDRESSES)
    render_tcp_inventory(reader, inventory, chapter.take("EnableExternalTcp"))
    for words in (".adopt ", ".take_over ", ".site "):
        enter(words)
    reader.write("certificates/ca/ca.crt", on("es1", "cat /etc/eventstore/certs/ca/ca.crt"))  # for the test's clients

    rehearsal = enter(".migrate ")
    assert "TCP is off on orders26. No such client was seen" in rehearsal
    assert "No finding prevents" not in rehearsal
    before.append("OrderPaid")

    # The application follows the last lines of the switch: the printed URL, the moved name, and the CA.
    switch = enter("stop_cluster=orders")
    (address,) = re.findall(r"https://(\S+) \(HTTP\)", switch)
    assert address == "es.example.org:2113"
    moved = ("--resolve", f"{address}:{ADDRESSES['es2']}", "--cacert", HOME / "certificates/ca/ca.crt")
    after = Application(f"https://{address}", *moved)
    after.append("OrderShipped")
    Application(f"https://{address}", *moved, login=f"ops:{PASSWORDS['ops']}").send("/users/$current")

    (end,) = re.findall(r"ends at position (\d+)", switch)
    refusal = enter("migrate_back=true", status=2)
    assert "have written 1 event" in refusal
    assert f"diverge at position {end}" in refusal

    enter(".backup ")
    enter(".remove ")
    assert after.read_types() == {"OrderPlaced", "OrderPaid", "OrderShipped"}
    for name in old_hosts:
        assert on(name, "ss -Hltn sport = :2113") == ""
        assert on(name, "find /var/lib/eventstore -name writer.chk")

    group, _vars, schedule = chapter.take("in place of new").splitlines()
    reader.edit("new.yml", "\nnew:", f"\n{group}")
    reader.edit("new.yml", "    eventstore_migrate_from: old", schedule)
    enter("mv new.yml")
    assert "Next backup" in enter(".site ")
    for playbook in ("upgrade_plan", "rolling_upgrade", "stop", "backup_import", "restore"):
        chapter.skip(f".{playbook} ", "it needs a cluster of 21.10, which integration/hosts/test_old_cluster.py has")
    chapter.check_finished()
