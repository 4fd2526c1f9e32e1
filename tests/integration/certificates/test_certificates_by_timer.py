# SPDX-License-Identifier: GPL-3.0-or-later
"""A program of the operator, such as certbot, has written new files on a machine; a timer lets the node load them."""

from __future__ import annotations

import json
import os
import ssl
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.record import write_fence
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.settings import find_certificate_files
from es_manager import jobs
from tests.doubles.certificates import Pair, authority, leaf, rsa_key
from tests.doubles.sites import promote
from tests.integration.lab.modern_nodes import ModernNodes, build, until

IPS = ["127.0.91.1", "127.0.91.2", "127.0.91.3"]


@pytest.fixture
def nodes(tmp_path: Path) -> t.Iterator[ModernNodes]:
    """Two of three run."""
    made = ModernNodes(build("24.10.4", tmp_path), tmp_path, IPS)
    made.secure()
    try:
        made.start(1, 2)
        until("a node leads", lambda: "leader" in [made.state(number) for number in (1, 2)])
        yield made
    finally:
        made.close()


def served() -> str:
    return ssl.get_server_certificate((IPS[0], 2113))


def write_job(nodes: ModernNodes, options: t.Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Write the settings of the job for the first node, and a systemctl that reloads it."""
    systemctl = tmp_path / "bin/systemctl"
    systemctl.parent.mkdir(exist_ok=True)
    systemctl.write_text(f'#!/bin/sh\necho "$@" >>{tmp_path}/called\nkill -HUP {nodes.processes[1].pid}\n')
    systemctl.chmod(0o755)
    monkeypatch.setenv("PATH", f"{systemctl.parent}:{os.environ['PATH']}")
    endpoints = [{"name": f"es{n}/database", "address": f"{ip}:2113", "server_name": ip} for n, ip in enumerate(IPS, 1)]
    node = {"name": "es1/database", "data": str(tmp_path / "1/db"), "service": "es-orders-database"}
    node["certificate"] = find_certificate_files(options)
    (tmp_path / "jobs.json").write_text(
        json.dumps({"cluster": {"endpoints": endpoints, "tls": {"ca": "x"}}, "nodes": [node]})
    )


def run_job(tmp_path: Path) -> str:
    code = jobs.main(["certificates", "--config", str(tmp_path / "jobs.json")])
    (result,) = results.read_results(tmp_path / "1/db").values()
    assert bool(code) == bool(result["code"])
    return f"{code} {result['text']}"


def test_a_node_loads_what_the_others_accept(
    nodes: ModernNodes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_job(nodes, nodes.files(1), tmp_path, monkeypatch)

    def load(pair: Pair | None = None, *authorities: Pair) -> str:
        if pair:
            nodes.lay(1, pair, *authorities)
        return run_job(tmp_path)

    first = served()
    assert load() == "0 es1/database: nothing new, 99 days left"
    new = leaf(IPS[0], key=rsa_key(4), ends_days=50)
    (tmp_path / "1/certs/node.key").write_bytes(new.key_pem())  # a renewal that has written no certificate yet
    said = load()
    assert said.startswith("1 es1/database: the node runs, and could not start again: ")
    assert "node.key is not the key of" in said
    assert load(new).startswith("0 es1/database: loaded the certificate CN=eventstoredb-node, for 127.0.91.1")
    assert served() == new.certificate_pem.decode() != first

    other = authority("other")
    said = load(leaf(IPS[0], key=rsa_key(5), signer=other), other, authority())
    assert "es2/database does not trust the CA that signed it" in said
    assert said.startswith("1 ")
    assert "es3" not in said
    (tmp_path / "1/certs/node.key").write_bytes(new.key_pem())
    assert "is not the key of" in load()
    assert served() == new.certificate_pem.decode()
    assert (tmp_path / "called").read_text() == "reload es-orders-database.service\n"


@pytest.mark.slow  # reading such a file: unit/module_utils/config/certificates/test_pkcs12.py
def test_a_node_loads_a_pkcs12_file(nodes: ModernNodes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = tmp_path / "1/certs/node.p12"
    own = {"CertificateFile": str(file), "CertificatePrivateKeyFile": "", "CertificatePassword": "hunter2"}
    config = tmp_path / "1.yaml"
    config.write_text(yaml.safe_dump({**yaml.safe_load(config.read_text()), **own}))
    write_job(nodes, {**nodes.files(1), **own}, tmp_path, monkeypatch)
    first, new = served(), leaf(IPS[0], key=rsa_key(4))

    file.write_bytes(new.pkcs12("another password"))
    assert run_job(tmp_path).startswith(f"1 {file}: CertificatePassword is not its password")
    file.write_bytes(leaf(IPS[0], key=rsa_key(5), common_name="other").pkcs12("hunter2"))
    assert "es2/database treats it as a client" in run_job(tmp_path)
    assert served() == first
    file.write_bytes(new.pkcs12("hunter2"))
    assert run_job(tmp_path).startswith("0 es1/database: loaded the certificate")
    assert served() == new.certificate_pem.decode()
    assert run_job(tmp_path).startswith("0 es1/database: nothing new")

    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    assert run_job(tmp_path) == f"1 {file}: cannot be read as PKCS #12"
    write_job(nodes, {"CertificateStoreName": "My"}, tmp_path, monkeypatch)
    assert run_job(tmp_path).startswith("1 es1/database: the job knows no certificate file")


@pytest.mark.slow  # the names of a fence: unit/module_utils/deploy/fence
def test_the_timer_keeps_a_fence(nodes: ModernNodes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The second node is one of the lost site: it would accept the old name, and refuses that of the fence."""
    write_job(nodes, nodes.files(1), tmp_path, monkeypatch)
    write_fence(str(tmp_path), {**promote()[1], "name": "site-b", "against": {"es2": [IPS[1]]}})
    first, new = served(), leaf(IPS[0], key=rsa_key(5), common_name="site-b")
    nodes.lay(1, leaf(IPS[0], key=rsa_key(4)))
    assert "has the common name eventstoredb-node, expected site-b" in run_job(tmp_path)
    assert served() == first
    nodes.lay(1, new)
    assert run_job(tmp_path).startswith("0 es1/database: loaded the certificate CN=site-b")
