# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts notice that their repository is gone, was replaced, or is not the one that the others have."""

from __future__ import annotations

import contextlib
import json
import shutil
import typing as t
from unittest.mock import MagicMock

import pytest
from ansible import constants
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    node_upload,
    settings,
    storage,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals, host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import repository
from tests.doubles.backup_repository import PASSPHRASE, also_with_rclone, create, make_settings, needs_rclone
from tests.doubles.memory_storage import locate
from tests.doubles.steps import make_task

if t.TYPE_CHECKING:
    from pathlib import Path

pytestmark = [needs_rclone, pytest.mark.usefixtures("either_rclone")]
Result = dict[str, t.Any]


class Refused(StorageError):
    """The error of a host, of which the controller gets only the text."""


class Hosts:
    """Runs the steps. ``share`` is a link, which stands for what a host has mounted there."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.share, self.plays = folder, folder / "share", 0
        self.left_out: list[str] = []  # planned hosts that are not in the play
        self.in_play: list[str] = []
        monkeypatch.setattr(host_calls, "visit_host", lambda task, _host: contextlib.nullcontext(task))
        monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(folder))
        monkeypatch.setattr(ansible_internals, "identify_play", lambda: str(self.plays))

    def mount(self, disk: str) -> None:
        (self.folder / disk).mkdir(exist_ok=True)
        self.share.unlink(missing_ok=True)
        self.share.symlink_to(disk)

    def site(self, disks: t.Mapping[str, str], *, check: bool = False, **variables: object) -> list[Result]:
        """Run one play, in which each host sees the named disk."""
        self.plays, self.in_play = self.plays + 1, list(disks)
        given = {"eventstore_backup_repository": str(self.share), "eventstore_backup_encryption": False, **variables}
        results = []
        for host, disk in disks.items():
            self.mount(disk)
            results.append(self.run(host, given, check=check))
        return results

    def run(self, host: str, variables: Result, step: t.Any = repository.set_up, *, check: bool = False) -> Result:
        (self.folder / host).mkdir(exist_ok=True)
        machines = {
            name: {"config_dir": str(self.folder / name), "nodes": [], "platform": "linux"}
            for name in (host, *self.in_play, *self.left_out)
        }
        plan = {"cluster_name": "orders", "hosts": machines}
        variables = {"ansible_play_hosts_all": [host, *self.in_play], **variables}
        task = make_task({**variables, "preflight_plan": plan, "inventory_hostname": host}, check=check)
        try:
            return {**step(task), **task.passed_on}
        except ModuleFailed as failure:
            raise Refused(str(failure)) from None

    def open(self, host: str) -> storage.Repository:
        return node_upload.open_stored(str(self.folder / host / "repository.json"), "orders")


@pytest.fixture
def hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Hosts:
    return Hosts(tmp_path, monkeypatch)


def test_no_repository_is_begun_below_a_share_that_has_gone_until_the_operator_gives_it_up(hosts: Hosts) -> None:
    hosts.site({"es1": "nas"})
    (result,) = hosts.site({"es1": "own"})
    assert (result["changed"], "but it is gone" in result["warnings"][0]) == (False, True)
    with pytest.raises(storage.LostRepository, match="new_repository=orders"):
        hosts.open("es1")
    with pytest.raises(Refused, match="it is gone"):
        hosts.site({"es1": "own"}, eventstore_backup_keep_days=3)
    with pytest.raises(ConfigError, match="the name of the cluster"):
        hosts.site({"es1": "own"}, new_repository="true")
    assert not list(hosts.share.iterdir())
    assert hosts.site({"es1": "own"}, new_repository="orders")[0]["changed"]
    assert hosts.open("es1").id == json.loads((hosts.share / "orders/repository.json").read_text())["id"]
    hosts.mount("nas")
    with pytest.raises(storage.LostRepository, match="another one"):
        hosts.open("es1")


def test_hosts_must_share_the_directory(hosts: Hosts) -> None:
    with pytest.raises(StorageError, match="es1 has a repository there, but this host has none"):
        hosts.site({"es1": "nas", "es2": "own"})
    assert not [*hosts.share.iterdir(), *(hosts.folder / "es2").iterdir()]
    with pytest.raises(StorageError, match=r"es1 has used the repository \w+, but this host finds none"):
        hosts.site({"es2": "own", "es1": "nas"}, check=True)
    with pytest.raises(StorageError, match=r"es1 has used the repository \w+, but this host finds none"):
        hosts.site({"es2": "own", "es1": "nas"})
    hosts.site({"es2": "own"})
    with pytest.raises(StorageError, match=r"es2 has the repository \w+ there, and es1 has the repository"):
        hosts.site({"es2": "own", "es1": "nas"})
    results = hosts.site({"es1": "nas", "es2": "nas"}, new_repository="orders")
    assert [result["changed"] for result in results] == [False, True]


def test_a_host_forgets_its_repository_when_the_location_changes(hosts: Hosts) -> None:
    hosts.site({"es1": "nas"})
    before = hosts.open("es1").id
    (after,) = hosts.site({"es1": "nas"}, eventstore_backup_repository=str(hosts.share / "other"))
    assert before != hosts.open("es1").id
    assert f"backups at {hosts.share} are no longer listed" in after["warnings"][0]


def test_a_host_remembers_its_repository_when_the_key_changes(hosts: Hosts) -> None:
    def site(key: str) -> None:
        remotes = {"store": {"type": "local", "key": key}}
        hosts.site(
            {"es1": "nas"}, eventstore_backup_repository=f"store:{hosts.share}", eventstore_backup_remotes=remotes
        )

    site("old")
    shutil.rmtree(hosts.share / "orders")
    with pytest.raises(Refused, match="it is gone"):
        site("new")


@pytest.mark.parametrize("run", [{}, {"preflight_playbook": "replace", "ansible_play_hosts_all": ["es1", "es4"]}])
def test_a_new_host_alone_begins_no_repository(hosts: Hosts, run: Result) -> None:
    hosts.left_out = ["es1"]
    with pytest.raises(StorageError, match="does not look for one on es1"):
        hosts.site({"es4": "own"}, **run)
    assert not list(hosts.share.iterdir())
    hosts.site({"es4": "own"}, new_repository="orders", **run)
    hosts.site({"es5": "own"}, **run)
    assert hosts.open("es5").id == hosts.open("es4").id


def test_a_new_host_that_comes_first_does_not_replace_a_lost_repository(hosts: Hosts) -> None:
    hosts.site({"es2": "nas"})
    shutil.rmtree(hosts.share / "orders")
    with pytest.raises(storage.LostRepository):
        hosts.site({"es1": "nas", "es2": "nas"}, check=True)
    with pytest.raises(storage.LostRepository, match=r"es2 has used the repository \w+, but.*new_repository=orders"):
        hosts.site({"es1": "nas", "es2": "nas"})
    assert not list(hosts.share.iterdir())
    elsewhere = str(hosts.share / "other")
    hosts.site({"es1": "nas", "es2": "nas"}, eventstore_backup_repository=elsewhere)
    assert hosts.open("es1").id == hosts.open("es2").id


@also_with_rclone
def test_a_wrong_passphrase_is_not_taken_for_a_lost_repository(hosts: Hosts) -> None:
    def site(*play: str, passphrase: str) -> None:
        hosts.site(
            dict.fromkeys(play, "nas"), eventstore_backup_encryption=True, eventstore_backup_passphrase=passphrase
        )

    site("es1", passphrase=PASSPHRASE)
    with pytest.raises(Refused, match="the passphrase is wrong"):
        site("es2", "es1", passphrase=PASSPHRASE.upper())
    hosts.left_out = ["es1"]
    with pytest.raises(Refused, match="the passphrase is wrong"):
        site("es2", passphrase=PASSPHRASE.upper())


def test_corrupt_settings_do_not_say_that_a_host_has_used_no_repository(hosts: Hosts) -> None:
    hosts.site({"es2": "nas"})
    (hosts.folder / "es2/repository.json").write_text("{")
    with pytest.raises(StorageError, match="no usable settings"):
        hosts.site({"es1": "own", "es2": "own"})
    assert not list(hosts.share.iterdir())


def test_no_repository_is_begun_while_another_host_cannot_be_asked(
    hosts: Hosts, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(host_calls, "visit_host", MagicMock(side_effect=AnsibleConnectionFailure("No route to host")))
    with pytest.raises(StorageError, match="es2 cannot say whether it has used one: No route to host"):
        hosts.site({"es1": "nas", "es2": "nas"})
    assert not list(hosts.share.iterdir())


def test_the_settings_are_removed_without_the_variables(hosts: Hosts) -> None:
    (hosts.folder / "es1").mkdir()
    for name in ("repository.json", ".repository.json.123.new"):
        (hosts.folder / "es1" / name).write_text("passphrase")
    assert hosts.run("es1", {}, repository.remove, check=True) == {"changed": True}
    assert hosts.run("es1", {}, repository.remove) == {"changed": True}
    assert not list((hosts.folder / "es1").iterdir())
    assert hosts.run("es1", {}, repository.remove) == {"changed": False}


@pytest.mark.parametrize("tear", [lambda _whole: b"", lambda whole: whole[:-1], lambda whole: bytes(len(whole))])
def test_a_torn_marker_is_no_wrong_passphrase(tmp_path: Path, tear: t.Callable[[bytes], bytes]) -> None:
    create(tmp_path)
    marker = tmp_path / "repository/orders/repository.json.bin"
    marker.write_bytes(tear(marker.read_bytes()))
    assert create(tmp_path).id == storage.open_repository(make_settings(tmp_path), "orders").id != ""


def test_no_repository_is_begun_over_copies_of_another_passphrase(tmp_path: Path) -> None:
    create(tmp_path).rclone.write(locate(b"chunk"), b"chunk")
    (tmp_path / "repository/orders/repository.json.bin").unlink()
    with pytest.raises(storage.WrongPassphrase):
        create(tmp_path, "another")
    assert create(tmp_path).id


def test_a_clone_reads_the_repository_of_another_cluster(tmp_path: Path) -> None:
    made = create(tmp_path, "")
    assert (
        storage.open_repository(settings.Settings(f"{tmp_path}/repository", ids={"test": "1"}), "orders").id == made.id
    )


def test_a_dry_run_of_a_local_backup_needs_the_settings(tmp_path: Path) -> None:
    task = {"repository": str(tmp_path / "repository.json"), "local": True, "cluster": {"name": "orders"}}
    with pytest.raises(StorageError, match="no usable settings"):
        node_upload.run(task, check=True)


@also_with_rclone
def test_a_location_can_have_any_character(tmp_path: Path) -> None:
    files = create(tmp_path / "a, \"b\": 'c'").rclone
    files.write("objects/file", b"text")
    assert files.list_files("objects") == {"objects/file": 4}
    shutil.rmtree(f"{files.location}/objects")
    assert files.list_files("objects") == {}


def test_a_clone_needs_only_read_access_to_its_original(hosts: Hosts, monkeypatch: pytest.MonkeyPatch) -> None:
    hosts.mount("nas")
    storage.open_repository(settings.Settings(str(hosts.share)), "production", creates=True)
    disks, clone = {"es1": "nas", "es2": "nas"}, {"eventstore_clone_of": "production"}
    with monkeypatch.context() as patch:
        patch.setattr(storage.Rclone, "upload", MagicMock(side_effect=StorageError("denied")))
        for variables in ({}, {"eventstore_clone_of": "typo"}):
            with pytest.raises(StorageError, match="denied"):
                hosts.site(disks, **variables)
        for is_changed, check in ((True, False), (False, False), (False, True)):
            for result in hosts.site(disks, check=check, **clone):
                assert (result["changed"], "enough for a clone" in result["warnings"][0]) == (is_changed, True)
    hosts.site(disks, **clone)
    assert hosts.open("es1").id == hosts.open("es2").id
