# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator deploys the manual's inventory from the installed tarball, and follows the printed remedies."""

from __future__ import annotations

import os
import re
import shutil
import sys
import typing as t
import zipfile
from pathlib import Path

import yaml
from ansible import release as ansible_release
from packaging.version import Version

from tests.doubles.hosts.company import ADDRESSES, HOME, SUDO_PASSWORD, Company, Played, machine, on, run, serve_storage
from tests.plays.as_printed import DEPLOY, REPOSITORY, read_inventory, read_repository_variables
from tests.support.advice import read_advice

OFFERED = "rclone python3-apt python3-yaml nftables ?name(^libicu[0-9]+$) ?name(^systemd-resolved$)"
WITH_OLD_RCLONE = ("debian-11", "ubuntu-22.04")
INSTALL = "apt-get update; apt-get install -y --no-install-recommends"
# The stand-in's interpreter, which aborts without ICU as .NET does.
RUNTIME = '#!/bin/sh\n/sbin/ldconfig -p | grep -q libicuuc || exit 134\nexec /usr/bin/python3 "$@"\n'


class Operator:
    """Has saved the manual's inventory, with a file as the server, for ``count`` hosts."""

    def __init__(self, count: int, **variables: object) -> None:
        self.company, self.hosts = Company(), list(ADDRESSES)[:count]
        self.company.firewall("accept")
        self.group = yaml.safe_load(read_inventory())["eventstore"]
        self.group["hosts"] = {host: self.group["hosts"][host] for host in self.hosts}
        for host in self.hosts:
            on(host, "cat >/usr/local/bin/runtime; chmod 755 /usr/local/bin/runtime", RUNTIME)
        build = (sys.executable, "-m", "tests.doubles.packages", "--python", "/usr/local/bin/runtime")
        package = run(*build, "--version", self.group["vars"]["eventstore_version"], "--output", HOME / "files")
        self.company.write(".ssh/config", "User deploy\nStrictHostKeyChecking accept-new\n")
        secrets = {name: f"a-long-{name}" for name in re.findall(r"{{ (vault_\w+) }}", DEPLOY + REPOSITORY)}
        self.set(eventstore_archive=package.strip(), eventstore_archive_checksum=checksum(package.strip()))
        self.set(ansible_become_password=SUDO_PASSWORD, **secrets, **variables)

    def set(self, **variables: object) -> None:
        self.group["vars"].update(variables)
        self.company.write("hosts.yml", yaml.safe_dump({"eventstore": self.group}))

    def play(self, playbook: str, *arguments: str, status: int = 0) -> Played:
        return self.company.play("hosts.yml", playbook, *arguments, status=status)

    def be_refused(self, words: str, status: int = 2) -> str:
        """Return the output of a dry run, which must fail with these words."""
        played = self.play("site", "--check", status=status)
        assert played.says(words), played.text
        print(played.text.rpartition("TASK [")[2])
        return played.text

    def follow_remedy(self, code: str) -> None:
        for command in read_advice(self.be_refused(f"- {code}: "))[0].commands:
            on(command.machine, command.line)

    def add_repository(self) -> None:
        """Add the guide's variables, a drill and a heartbeat, with storage on this computer in place of S3."""
        self.set(**read_repository_variables())
        assert self.group["vars"]["eventstore_backup_repository"].startswith("store:")
        self.set(eventstore_backup_remotes={"store": serve_storage(Path("/run/bucket"))})
        self.set(
            eventstore_backup_drill_dir="/srv/drill",
            eventstore_backup_heartbeat="echo 'url = file:///dev/null' | curl --fail --config -",
        )

    def supply_rclone(self) -> None:
        """Follow the advice for an old rclone, with an archive that starts the rclone of this computer."""
        self.be_refused("eventstore_rclone_archive")
        # Unlike rclone's own download, that program may need a newer C library than the host has.
        program = str(shutil.which("rclone"))
        libraries = re.findall(r"(/\S+) \(0x", run("sh", "-c", 'ldd "$0" || true', program))
        for host in self.hosts:
            pid = Path(f"/run/lab-hosts/{host}/pid").read_text().strip()
            run("install", "-D", "-t", f"/proc/{pid}/root/opt/rclone", program, *libraries)
        loader = "/opt/rclone/ld-* --library-path /opt/rclone" if libraries else ""
        with zipfile.ZipFile(HOME / "files/rclone.zip", "w") as archive:
            archive.writestr("rclone", f'#!/bin/sh\nexec {loader} /opt/rclone/rclone "$@"\n')
        self.set(
            eventstore_rclone_archive="files/rclone.zip",
            eventstore_rclone_archive_checksum=checksum(HOME / "files/rclone.zip"),
        )

    def deploy(self) -> None:
        self.play("site", "--check")
        self.play("site")


def checksum(path: object) -> str:
    return f"sha256:{run('sha256sum', path)[:64]}"


def the_guides() -> None:
    operator = Operator(1)
    operator.add_repository()
    if os.environ["LAB_HOSTS_SYSTEM"] in WITH_OLD_RCLONE:
        operator.supply_rclone()
    operator.deploy()
    operator.play("backup")
    assert any(Path("/run/bucket/backups").iterdir())
    again = operator.play("site")
    assert not re.search("changed=[1-9]", again.text), again.text
    operator.play("status")


def missing_software() -> None:
    operator = Operator(1)
    on("es1", "apt-get purge -y python3-yaml '?name(^libicu[0-9]+$)'")
    on("es1", "cat >/usr/bin/rclone; chmod 755 /usr/bin/rclone", "#!/bin/sh\necho rclone v1.53.3\n")
    operator.follow_remedy("no-yaml")
    operator.play("site", status=2)
    on("es1", "test ! -e /opt/eventstore && ! id eventstore && ! id kurrent")
    operator.follow_remedy("no-runtime")
    operator.add_repository()
    operator.supply_rclone()
    operator.deploy()


def a_resolver_and_a_firewall() -> None:
    name = "orders.eventstore.local"
    operator = Operator(3, eventstore_discovery="dns", eventstore_cluster_dns=name)
    machine("dns", f"{name}={','.join(ADDRESSES.values())}")
    # As with DHCP on Ubuntu, the name server belongs to the interface.
    on(
        "es1",
        f"""{INSTALL} '?name(^systemd-resolved$)'
        printf '[Resolve]\\nFallbackDNS=\\nMulticastDNS=no\\nLLMNR=no\\n' >/etc/systemd/resolved.conf
        systemctl unmask systemd-resolved; systemctl reload dbus; systemctl restart systemd-resolved
        resolvectl dns eth0 192.168.1.1; ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf""",
    )
    operator.follow_remedy("dns-unresolved")

    rules = "type filter hook input priority 0; iifname eth0 tcp dport != 22 tcp flags == syn drop;"
    on("es2", f"{INSTALL} nftables")
    on("es2", "nft -f -", f"table inet host {{\nchain inbound {{ {rules} }}\n}}\n")
    for port in set(re.findall(rf"{ADDRESSES['es2']}:(\d+)", operator.be_refused("- peer-unreachable: "))):
        on("es2", f"nft insert rule inet host inbound tcp dport {port} accept")
    operator.play("site", "--check")


def sudo_rs() -> None:
    operator = Operator(1)
    # The names that the two programs have on Ubuntu 26.04.
    on("es1", f"{INSTALL} sudo-rs; command -v sudo.ws || ln -s /usr/bin/sudo /usr/local/bin/sudo.ws")
    on("es1", "ln -s /usr/lib/cargo/bin/sudo /usr/local/bin/sudo; sudo --version 2>&1 | grep sudo-rs")
    if Version(ansible_release.__version__) < Version("2.20"):  # later ones recognize its prompt
        advice = "ansible_become_exe: sudo.ws"
        operator.be_refused(advice, status=4)
        status = operator.play("status", status=2)
        assert status.says(advice), status.text
        operator.set(**yaml.safe_load(advice))
    operator.play("site", "--check")


STORIES: dict[str, t.Callable[[], None]] = {
    "guides": the_guides,
    "software": missing_software,
    "network": a_resolver_and_a_firewall,
    "sudo-rs": sudo_rs,
}

if __name__ == "__main__":
    STORIES[sys.argv[1]]()
