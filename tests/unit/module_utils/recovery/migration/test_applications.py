# SPDX-License-Identifier: GPL-3.0-or-later
"""Who is cut off by a switch, and what the other applications need. The expected results are those of real clients."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Playbook
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import (
    applications,
    client_settings,
    new_options,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.client_settings import (
    ClientSettings,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Login, MigrationNode
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.listing import ChunkFile, Listing
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import (
    Cluster,
    Situation,
    Wish,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import Folder, make_authority
from tests.doubles.calls import call_here

HTTP, TCP, INSECURE = {"EnableAtomPubOverHttp": True}, {"EnableExternalTcp": True}, {"Insecure": True}
PLAIN = {**TCP, "DisableExternalTcpTls": True}
BOTH_PORTS = {"ExtSecureTcpPort": 1115}
CLIENT = {"address": "10.9.0.1", "name": "", "is_old": None}
NAMED = ClientSettings("es.test")


def describe(name: str, version: str, *options: t.Mapping[str, object], config: str = "/none") -> Cluster:
    nodes = []
    for number, own in enumerate(options, 1):
        address = {"NodeIp" if int(version.partition(".")[0]) >= 23 else "ExtIp": f"10.0.0.{number}"}
        nodes.append(MigrationNode(f"{name}{number}/database", config, "", "", options={**address, **own}))
    return Cluster(name, name, version, nodes)


def inspect(new: Cluster, *seen: t.Any, old: t.Any = None, settings: ClientSettings = NAMED, planned: t.Any = None):
    hosts: t.Any = SimpleNamespace(
        read_client_settings=lambda: settings,
        describe_software=lambda _node: Software("/none/server", new.version, planned or {}),
        call=lambda _host, *call: call_here(*call),
    )
    now = Situation(describe("old", "4.1.4", *[old or {}] * 3), new, {})
    return applications.inspect(now, hosts, [{"clients": list(seen), "found": {}, "unchecked": []}])


@pytest.mark.parametrize(
    ("version", "options", "old", "client", "cure"),
    [
        ("26.0.4", HTTP, {}, {}, "use 23.10 and set EnableExternalTcp"),
        ("23.10.8", HTTP, {}, {}, "Set EnableExternalTcp"),
        ("23.10.8", TCP, {}, {}, "set DisableExternalTcpTls"),
        ("23.10.8", PLAIN, {}, {}, ""),
        ("21.10.11", TCP | INSECURE, {}, {}, ""),
        ("5.0.11", {}, {}, {}, ""),
        ("23.10.8", TCP, BOTH_PORTS, {"has_tls": True}, ""),
        ("23.10.8", TCP, BOTH_PORTS, {"has_tls": False}, "set DisableExternalTcpTls"),
        ("23.10.8", TCP, BOTH_PORTS, {}, ""),
        ("23.10.8", PLAIN, BOTH_PORTS, {"has_tls": True}, "without DisableExternalTcpTls"),
        ("5.0.11", {}, {**BOTH_PORTS, "DisableInsecureTCP": True}, {}, "ExtSecureTcpPort"),
    ],
)
def test_a_known_client_without_its_port_refuses_until_it_is_confirmed(version, options, old, client, cure):
    found = inspect(describe("new", version, options), CLIENT | client, old=old)
    problems = found.list_refusals(["other"])
    assert bool(problems) == bool(cure)
    for problem in problems:
        assert cure in problem.hint
        assert "other,migration-clients" in str(problem.remedies[-1])
    assert found.list_refusals(["migration-clients"]) == []


def test_every_node_counts_and_every_client_is_named():
    seen = [CLIENT | {"address": f"10.9.0.{number}"} for number in range(100, 130)]
    found = inspect(describe("new", "23.10.8", PLAIN | HTTP, PLAIN, HTTP), *seen)
    (problem,) = found.list_refusals([])
    assert all(client["address"] in problem.text for client in seen)
    http, tcp = found.list_warnings()
    assert "AtomPub is off on new2/database." in http
    assert "TCP is off on new3/database." in tcp


@pytest.mark.parametrize(("options", "count"), [({}, 2), (HTTP, 1), (PLAIN, 1), (PLAIN | HTTP, 0)])
def test_without_a_known_client_a_missing_protocol_is_a_warning(options, count):
    found = inspect(describe("new", "23.10.8", options))
    assert (found.list_refusals([]), len(found.list_warnings())) == ([], count)
    assert ("No finding prevents" in str(found.advise_on_switch(Playbook("migrate")))) == (count == 0)


def test_the_licensed_plugin_counts_once_it_is_deployed(tmp_path: Path):
    config = tmp_path / "database.yaml"
    new = describe("new", "26.0.4", INSECURE, config=str(config))
    config.write_text("Insecure: true\n")
    assert inspect(new, CLIENT, planned={"TcpPlugin": TCP}).list_refusals([])
    config.write_text("TcpPlugin: {EnableExternalTcp: true, NodeTcpPort: 1119}\n")
    assert inspect(new, CLIENT).list_refusals([]) == []
    assert "tcp://es.test:1119;UseSslConnection=false " in str(inspect(new, CLIENT).describe_changes(has_switched=True))
    assert "Turn on TLS" in inspect(describe("new", "26.0.4", {}, config=str(config)), CLIENT).list_refusals([])[0].hint


@pytest.mark.parametrize(
    ("version", "options", "said", "unsaid"),
    [
        (
            "26.0.4",
            {},
            ["esdb://10.0.0.1:2113?tls=true&keepAliveInterval=", "AllowAnonymous", "Node.js 26"],
            ["(HTTP)", "TCP", "password"],
        ),
        ("26.0.4", HTTP | INSECURE, ["http://es.test:2113 ", "users and ACLs end"], ["CA", "AllowAnonymous"]),
        (
            "23.10.8",
            HTTP | PLAIN,
            ["tcp://es.test:1113;UseSslConnection=false ", "https://es.test:2113 ", "node-eventstore-client"],
            ["insecure"],
        ),
        ("23.10.8", TCP | {"AllowAnonymousStreamAccess": True}, ["UseSslConnection=true"], ["AllowAnonymous"]),
        (
            "21.10.11",
            PLAIN | {"ExtTcpPort": 9},
            ["es.test:9;UseSslConnection=false ", "CompatibilityMode"],
            ["node-eventstore-client", "AllowAnonymous"],
        ),
        (
            "5.0.11",
            {},
            ["ConnectTo=tcp://10.0.0.1:1113;UseSslConnection=false ", "http://10.0.0.1:2113 "],
            ["gRPC", "CA", "Compatibility"],
        ),
    ],
)
def test_only_the_changes_that_apply_are_printed(version, options, said, unsaid):
    text = "\n".join(inspect(describe("new", version, options)).describe_changes(has_switched=False))
    assert [words for words in (*said, *unsaid) if words in text] == said
    assert "Restart every application" in text


def make_plan(**variables: object) -> t.Any:
    common = {"eventstore_version": "26.0.4", "eventstore_discovery": "seeds", "eventstore_int_ip": "10.0.0.1"}
    return plan({"es1": {**common, **variables}})


@pytest.mark.parametrize(("password", "users"), [("as-before", "ops"), ("another", "admin, ops")])
def test_the_users_whose_passwords_change_are_named(password, users):
    wanted = [{"name": "ops", "password": "x"}, {"name": "kept"}, {"name": "admin", "password": password}]
    wanted.append({"name": "created", "password": "x"})
    settings = client_settings.read_inventory(make_plan(), Login("admin", "as-before"), wanted)
    found = inspect(describe("new", "26.0.4", {}), settings=settings).omit_new_users(["admin", "ops", "kept"])
    text = str(found.describe_changes(has_switched=False))
    assert f"password of {users}." in text
    assert "Point" not in text  # the default of eventstore_cluster_dns is nobody's name


def test_a_certificate_from_before_the_name_was_set_is_reported(tmp_path: Path):
    make_authority(str(tmp_path), "orders", is_dry_run=False)
    options = []
    for number, made in enumerate([make_plan(eventstore_cluster_dns="es.test"), make_plan()]):
        path = tmp_path / f"{number}.crt"
        path.write_text(Folder(str(tmp_path), made, lambda name: Path(name).read_bytes()).sign("es1").certificate)
        options.append({"CertificateFile": str(path)})
    assert (
        "certificates of new2/database, which lack" in inspect(describe("new", "26.0.4", *options)).list_warnings()[-1]
    )


@pytest.mark.parametrize(("version", "refused"), [("26.0.4", ["new3/database"]), ("23.10.8", [])])
def test_another_chunk_size_is_refused_on_any_node_that_obeys_it(version, refused):
    size = 256 * 1024**2
    log = Listing(0, 0, [ChunkFile("merged", 0, 2 * size, 0, 0), ChunkFile("active", 2 * size, 3 * size, 0, 0)])
    new = describe("new", version, {}, {"ChunkSize": size}, {"ChunkSize": size // 2})
    problems = new_options.check_options(Situation(describe("old", "3.4.0"), new, {}), Wish(), [], log)
    assert [problem.where for problem in problems] == refused
