# SPDX-License-Identifier: GPL-3.0-or-later
"""When a host replaces the key and the certificate of a node. The other nodes are stand-ins."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import installed, placement, trial
from tests.doubles.certificates import authority, leaf
from tests.doubles.placement import install

PEM = {name: leaf(name).certificate_pem.decode() for name in ("old", "new")}
PEM["foreign"] = leaf("foreign", signer=authority("another")).certificate_pem.decode()


class Host:
    """A key is the name of its certificate. ``refusals``: what the other nodes say to each."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.refusals = directory, dict[str, dict[str, str]]()

    def run(self, name: str = "", **more: t.Any) -> dict[str, t.Any]:
        return install(self.directory, {}, PEM.get(name, ""), more.pop("key", name or None), **more)

    def examine(self) -> placement.Examination:
        return placement.examine(placement.Place(str(self.directory)))

    def read_key(self, directory: str = "") -> str:
        return installed.read(directory or str(self.directory)).get("node.key", "")

    def find_fault(self, directory: str, _password: object) -> str:
        return "" if PEM.get(self.read_key(directory)) == installed.read(directory).get("node.crt", "") else "mismatch"


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(tmp_path / "certs")
    monkeypatch.setattr(installed, "find_installed_fault", made.find_fault)
    monkeypatch.setattr(trial, "find_peer_refusals", lambda path, *_more: made.refusals.get(made.read_key(path), {}))
    assert made.run("old")["changed"]
    return made


def test_a_working_key_stays_until_its_successor_works(host: Host) -> None:
    link = os.readlink(host.directory)
    assert (host.run()["changed"], host.run("new", part="authorities")["changed"]) == (False, False)
    assert host.run("new", check=True)["changed"]
    assert "would not start" in host.run("new", key=None)["msg"]
    assert os.readlink(host.directory) == link
    assert (host.run("new")["changed"], host.read_key()) == (True, "new")


@pytest.mark.parametrize(("before", "key"), [({"b": ""}, "old"), ({"b": "no"}, "new"), ({}, "new")])
def test_no_node_loses_the_trust_of_another(host: Host, before: dict[str, str], key: str) -> None:
    host.refusals = {"old": {"a": "", **before}, "new": {"a": "", "b": "no", "c": ""}}
    assert ("failed" in host.run("new"), host.read_key()) == (key == "old", key)


@pytest.mark.parametrize("name", PEM)
def test_a_corrupt_key_is_replaced_at_once(host: Host, name: str) -> None:
    (host.directory / "node.key").write_text("corrupt")
    host.refusals = {"corrupt": {"a": ""}, name: {"a": "no"}}
    tried = host.examine()
    assert (tried.fault, tried.is_usable, tried.refused_by) == ("mismatch", False, {})
    host.run(name, part="authorities")
    tried = host.examine()
    assert (host.read_key(), tried.is_usable, tried.refused_by) == (name, True, {"a": "no"})
    assert tried.certificate


def test_a_readable_key_is_made_private_for_its_owner(host: Host) -> None:
    (host.directory / "node.key").chmod(0o644)
    assert not host.examine().is_usable
    with mock.patch.object(installed, "stage_certificates", wraps=installed.stage_certificates) as stage:
        for check in (True, False):
            host.run(check=check, owner=str(os.geteuid()))
    assert [call.args[3][0] for call in stage.call_args_list] == [-1, os.geteuid()]
    assert host.examine().is_usable


def test_a_directory_with_other_files_stays(host: Host, tmp_path: Path) -> None:
    host.directory = tmp_path / "etc/own"
    assert (host.run("new", check=True)["changed"], host.examine().fault) == (True, "")
    assert "there is no key" in host.run("new", key=None)["msg"]
    host.directory.mkdir(parents=True)
    (host.directory / "admin.key").touch()
    assert (host.run("new")["failed"], os.listdir(host.directory)) == (True, ["admin.key"])


@pytest.mark.parametrize("check", [False, True])
def test_a_certificate_of_another_root_comes_with_a_warning_about_clients(host: Host, check: bool) -> None:
    assert not host.run("new", check=check)["warnings"]
    assert not host.run("foreign", part="authorities", check=check)["warnings"]
    (warning,) = host.run("foreign", check=check)["warnings"]
    assert "CN=another. Clients must trust that root before" in warning


def test_a_dry_run_of_a_rotation_does_not_expect_the_other_nodes_to_trust_the_new_root_yet(host: Host) -> None:
    host.refusals = {"old": {"a": ""}, "new": {"a": "no"}, "foreign": {"a": "no"}}
    assert host.run("foreign", part="certificate", check=True)["changed"]
    assert "When all clients trust the new root" in host.run("foreign", part="certificate")["msg"]
    assert host.run("foreign", check=True)["failed"]
    assert host.run("new", part="certificate", check=True)["failed"]
