# SPDX-License-Identifier: GPL-3.0-or-later
"""The handler's rehearsal of a restart, for 41 configurations with which real servers were started.

Each was tried once on a single TLS node of 23.10.8, 24.10.14, 26.0.3 and 26.1.0. The expectations are fixed, because
the lab's node shares the collection's parsers. The files and their permissions are real here; systemd and the answers
of the running node are not.
"""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
import tempfile
import typing as t
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import keyed
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service import installed_task, states
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.request import ServiceOptions
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import discovery, server_start
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import installed, unit_start
from tests.doubles.certificates import CN, authority, leaf, rsa_key

VERSIONS = ("23.10.8", "24.10.14", "26.1.0")  # 26.0.3 agreed with 26.1.0
FROM_24, FROM_26 = VERSIONS[1:], VERSIONS[2:]
IP, IS_ROOT = "127.0.0.1", os.geteuid() == 0
NODE, ELLIPTIC = leaf(IP, key=rsa_key()), leaf(IP)
ROOT, OTHER = authority(), authority("other")
# In options, arguments and expected messages, @ stands for the directory of the test.
OPTIONS = {
    "Db": "@/db",
    "NodeIp": IP,
    "CertificateFile": "@/node.crt",
    "CertificatePrivateKeyFile": "@/node.key",
    "TrustedRootCertificatesPath": "@/ca",
}
FILES = {"node.crt": NODE.certificate_pem, "node.key": NODE.key_pem(), "ca/ca.crt": ROOT.certificate_pem}


@dataclass(frozen=True)
class Change:
    """How a configuration differs from the running one. ``refusal``: a part of the expected message."""

    refusal: str = ""
    options: t.Mapping[str, object] = field(default_factory=dict)  # None removes one
    lines: str = ""
    files: t.Mapping[str, bytes] = field(default_factory=dict)
    private: str = ""  # a path that only root may use
    variable: str = ""
    argument: str = ""
    versions: t.Sequence[str] = VERSIONS
    running_version: str = ""


def renew(**how: t.Any) -> dict[str, bytes]:
    return {"node.crt": leaf(IP, key=rsa_key(), **how).certificate_pem}


DO_NOT_START = {
    "unknown option": Change("StatsPeriodSek: not an option", {"StatsPeriodSek": 60}),
    "unknown variable": Change("EVENTSTORE_TYPO: not an option", variable="EVENTSTORE_TYPO=1"),
    "size with a unit": Change("ChunksCacheSize", {"ChunksCacheSize": "1GiB"}),
    "short log level": Change("LogLevel", {"LogLevel": "Info"}),
    "seed without a port": Change("GossipSeed", {"GossipSeed": IP}),
    "admin password in YAML": Change("only be set by an environment variable", {"DefaultAdminPassword": "secret"}),
    "bad YAML": Change("not valid YAML", lines="Log: [\n"),
    "duplicate key": Change("NodeIp is set a second time", lines=f"NodeIp: {IP}\n"),
    "bad JSON": Change("not valid JSON", files={"config/a.json": b"{"}, versions=FROM_24),
    "unreadable configuration": Change("nobody cannot read @/node.conf", private="node.conf"),
    "missing key": Change("@/absent.key cannot be read", {"CertificatePrivateKeyFile": "@/absent.key"}),
    "unreadable key": Change("nobody cannot read @/node.key", private="node.key"),
    "mismatched key": Change("is not the key of", files={"node.key": leaf(key=rsa_key(1)).key_pem()}),
    "expired certificate": Change("has expired", files=renew(begins_days=-9, ends_days=-1)),
    "blank line after the key": Change("has an extra line", files={"node.key": NODE.key_pem() + b"\n"}),
    "EC key": Change("not an RSA key", files={"node.crt": ELLIPTIC.certificate_pem, "node.key": ELLIPTIC.key_pem()}),
    "full chain": Change("contains the root", files={"node.crt": NODE.certificate_pem + ROOT.certificate_pem}),
    "two CAs in one file": Change("only the first", files={"ca/ca.crt": OTHER.certificate_pem + ROOT.certificate_pem}),
    "unreadable CA": Change("nobody cannot read @/ca/ca.crt", private="ca/ca.crt"),
    "other name than the reserved one": Change(
        "common name of @/node.crt is other",
        {"CertificateReservedNodeCommonName": CN},
        files=renew(common_name="other"),
    ),
    "wrong NodeIp": Change("not an address of this host", {"NodeIp": "203.0.113.7"}),  # only a bind is tried
    "unwritable Db": Change("another database in @/empty", {"Db": "@/empty"}, private="empty"),
    "unwritable Index": Change("cannot write to the index directory @/empty", {"Index": "@/empty"}, private="empty"),
    "no seeds or DNS": Change("GossipSeed", {"ClusterSize": 3, "DiscoverViaDns": False}),
    "removed option": Change(
        "EnableExternalTcp: not an option",
        {"EnableExternalTcp": True},
        versions=["24.10.14"],
        running_version="23.10.8",
    ),
}
# The server does not start with these either, and the handler finds that out only after the stop.
KNOWN_MISSES = {
    "bad level in logconfig.json": Change(
        files={"logconfig.json": b'{"Logging": {"LogLevel": {"Default": "Loud"}}}'}, versions=FROM_26
    ),
    "misspelt AuthenticationType": Change(options={"AuthenticationType": "intrenal"}),
}
STARTS_EMPTY = {"mistyped Db": Change("another database in @/bd", {"Db": "@/bd"})}
# Peers would deny the first two, but this node has none.
START_ALONE = {
    "other name, none reserved": Change(files=renew(common_name="other")),
    "no clientAuth": Change(files=renew(purposes=[ExtendedKeyUsageOID.SERVER_AUTH])),
    "ClusterSize from 1 to 2": Change(options={"ClusterSize": 2}),
}
VALID = {
    "JSON comment": Change(files={"config/a.json": b'// managed\n{"EventStore": {}}'}),
    "JSON trailing comma": Change(files={"config/a.json": b'{"EventStore": {"AutoScavenge": {"Enabled": false},}}'}),
    "bundle of Red Hat": Change(files={"ca/ca-bundle.trust.crt": OTHER.trusted_pem + ROOT.trusted_pem}),
    "nested argument": Change(argument="--{product}:AutoScavenge:Enabled=false", versions=FROM_24),
    "no Db, data in /var/lib/eventstore": Change(options={"Db": None}, versions=FROM_26),
    "allowed unknown option": Change(options={"StatsPeriodSek": 60, "AllowUnknownOptions": True}),
    "PKCS #12": Change(
        options={"CertificateFile": "@/node.p12", "CertificatePrivateKeyFile": None, "CertificatePassword": "secret"},
        files={"node.p12": NODE.pkcs12("secret")},
    ),
    "lower case": Change(options={"Db": None, "db": "@/db", "clustersize": 1}),
    "anchor and hex number": Change(lines="WorkerThreads: &threads 0x4\nReaderThreadsCount: *threads\n"),
    "JSON console": Change(options={"LogConsoleFormat": "json", "LogLevel": "Error"}),
}


class Host:
    """A host on which the process ``pid`` stands for a node that has its database open."""

    def __init__(self, folder: Path, pid: int, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self._pid, self._patch = folder, pid, monkeypatch.setattr
        with socket.create_server((IP, 0)) as free:
            self._address = Endpoint(*free.getsockname())
        state = {"MainPID": str(pid), "LoadState": "loaded", "ActiveState": "active"}
        self._patch(systemd, "show", lambda _unit, *names: {name: state.get(name, "") for name in names})
        self._patch(systemd, "UNITS", folder)
        self._patch(systemd.UnitProvider, "obstacles", lambda *_given, **_how: [])
        self._patch(installed, "NOTES", folder)
        self._patch(discovery, "list_seeds", lambda _options: [])  # which would ask DNS
        list_folders = keyed.list_json_folders
        self._patch(keyed, "list_json_folders", lambda *given: list_folders(*given)[:1])  # not those below /etc
        # The database stands for /var/lib/eventstore, on a host without /var/lib/kurrentdb.
        self._patch(server_start, "_BEFORE", replace(server_start._BEFORE, db=str(folder / "db")))
        is_directory = os.path.isdir
        self._patch(os.path, "isdir", lambda path: path != "/var/lib/kurrentdb" and is_directory(path))
        monkeypatch.chdir(folder)

    def rehearse(self, change: Change, version: str) -> states.ServiceOutcome:
        self._write_files(change, version)
        self._install_unit(change, version)
        running = change.running_version or version
        told = {option.name.lower(): "" for option in option_set("database", running)} | {"clustersize": "1"}
        self._patch(discovery, "ask_node", lambda *_given: discovery.Answers(self._address, True, running, told))
        request = ServiceOptions(
            "node", state="restarted", version=version, context=TaskContext(step=states.Step.REHEARSE), is_dry_run=True
        )
        task = installed_task.Task(request, SimpleNamespace(hide=list, warn=print))
        return task.make_control().bring_to("restarted")

    def _write_files(self, change: Change, version: str) -> None:
        options = {**OPTIONS, "NodePort": self._address.port, **change.options}
        options["ReplicationIp"], options["ReplicationPort"] = "127.0.0.2", self._address.port
        text = "".join(f"{name}: {value}\n" for name, value in options.items() if value is not None) + change.lines
        files = {**FILES, **change.files, "node.conf": text.replace("@", str(self.folder)).encode()}
        for name, content in {**files, server_traits.traits(version).executable: b""}.items():
            (self.folder / name).write_bytes(content)
        for path in (self.folder, *self.folder.rglob("*")):
            path.chmod(0o755)
        if IS_ROOT:
            shutil.chown(self.folder / "db", "nobody")
        if change.private:
            if not IS_ROOT:
                pytest.skip("only root can act as another account")
            (self.folder / change.private).chmod(0o700)

    def _install_unit(self, change: Change, version: str) -> None:
        program = self.folder / server_traits.traits(version).executable
        argument = change.argument.format(product="KurrentDB" if version in FROM_26 else "EventStore")
        lines = {
            "ExecStart": [f"{program} --config {self.folder}/node.conf {argument}"],
            "Environment": [change.variable],
            "User": ["nobody"],
        }
        self._patch(installed, "find", lambda name, **_how: installed.Unit(name, self._pid, unit_start.read(lines)))


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Host]:
    with tempfile.TemporaryDirectory(dir="/tmp") as name:  # another account cannot enter tmp_path
        folder = Path(name)
        for directory in ("db", "ca", "config", "empty"):
            (folder / directory).mkdir()
        with (folder / "db/writer.chk").open("wb") as writer:
            writer.write((100).to_bytes(8, "little"))  # an empty database may be left behind
            node = subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, stdout=writer)
        with node:
            yield Host(folder, node.pid, monkeypatch)


def for_each(changes: t.Mapping[str, Change]) -> pytest.MarkDecorator:
    cases = []
    for name, change in changes.items():
        cases += [pytest.param(change, version, id=f"{name}, {version}") for version in change.versions]
    return pytest.mark.parametrize(("change", "version"), cases)


@for_each(DO_NOT_START | STARTS_EMPTY)
def test_a_node_that_would_not_come_back_with_its_data_is_not_stopped(host: Host, change: Change, version: str) -> None:
    with pytest.raises(EventStoreError) as refused:
        host.rehearse(change, version)
    assert change.refusal in str(refused.value).replace(str(host.folder), "@")


@for_each(VALID | START_ALONE)
def test_a_node_that_would_start_is_restarted(host: Host, change: Change, version: str) -> None:
    assert host.rehearse(change, version).changed


@for_each(KNOWN_MISSES)
def test_known_misses_are_not_found_before_the_stop(host: Host, change: Change, version: str) -> None:
    assert host.rehearse(change, version).changed


def test_a_nested_argument_is_refused_on_23_10(host: Host) -> None:
    with pytest.raises(EventStoreError, match="not an option"):
        host.rehearse(VALID["nested argument"], "23.10.8")
