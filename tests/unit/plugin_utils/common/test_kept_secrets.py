# SPDX-License-Identifier: GPL-3.0-or-later
"""The file cluster.secrets: how it is read from a host, which of several counts, and how a run replaces it."""

from __future__ import annotations

import contextlib
import mmap
import subprocess
import typing as t
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError, HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import cluster_secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import FILE, Secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import kept_authority, kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.kept_secrets import SecretsSurvey
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.secrets_query import (
    ABSENT,
    DENIED,
    FOUND,
    Answer,
    Places,
    Query,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import remove

STORED = Path(__file__).parents[2] / "promises/stored"
OURS, OTHER = (Answer(FOUND, Secrets("admin", word).format()) for word in ("ours", "other"))
OLD = Secrets("admin", "old", cluster="orders", serial=1)
NEW = replace(OLD, password="new", serial=2)  # noqa: S106


def run_shell(command: str) -> str:
    noisy = f"echo 'sudo: unable to resolve host'; {command}; echo 'Connection closed'"
    output = subprocess.run(["/bin/sh", "-c", noisy], capture_output=True, text=True, check=True).stdout
    return output.replace("\n", "\r\n")


def ask(path: Path) -> Answer:
    query = Query()
    return query.parse(run_shell(query.build(Places(str(path)))))


@pytest.mark.parametrize(
    ("folder", "cluster"), [("3.0.0/first-secrets", ""), ("3.0.0/secrets", "orders"), ("4.0.0/secrets", "orders")]
)
def test_each_stored_file_opens(folder: str, cluster: str) -> None:
    found = cluster_secrets.parse(ask(STORED / folder / FILE).text)
    assert (found.cluster, found.user, found.password) == (cluster, "admin", "00112233445566778899aabbccddeeff")
    assert (found.first_admin_password, found.first_ops_password) == ("1" * 32, "2" * 32)
    assert (found.ca_certificate, found.ca_key) == ("a certificate\nas PEM\n", "its key\nas PEM\n")
    assert found.belongs_to("orders")
    assert found.password not in repr(found)


def test_the_stored_file_of_a_rotation_opens_whole() -> None:
    found = cluster_secrets.parse((STORED / "4.0.0/secrets" / FILE).read_text())
    assert (found.serial, found.pending) == (3, cluster_secrets.ALL)
    assert (found.former_logins, found.users) == (["admin:" + "3" * 32], {"shop": "4" * 32})
    assert (found.ca_bridge, found.former_ca) == ("a bridge\nas PEM\n", "the former CA\nas PEM\n")


def test_a_file_of_3_0_0_keeps_its_bytes_and_a_later_one_its_keys() -> None:
    text = (STORED / "3.0.0/secrets" / FILE).read_text()
    later = text.replace('"orders"}', '"orders", "later": [1]}')
    assert [cluster_secrets.parse(each).format() for each in (text, later)] == [text, later]


def test_a_file_without_a_login_and_a_missing_one_are_told_apart(tmp_path: Path) -> None:
    path, text = tmp_path / "a b.secrets", Secrets(ca_key="key").format()
    assert ask(path) == Answer(ABSENT)
    path.write_text(text)
    assert ask(path) == Answer(FOUND, text)


def test_whoever_records_the_command_and_its_output_cannot_read_the_file() -> None:
    path, query = STORED / "4.0.0/secrets" / FILE, Query()
    output = run_shell(query.build(Places(str(path)), "/no/such/python"))
    assert query.parse(output).text == path.read_text()
    password = cluster_secrets.parse(path.read_text()).password
    assert password not in output
    assert password.encode().hex() not in output
    assert not Query().parse(output).text


def test_the_answer_has_the_names_in_the_certificate_of_the_node(tmp_path: Path) -> None:
    authority, query = certificates.create_authority("orders"), Query()
    signer = certificates.certificates(authority.certificate.encode())[0]
    key = certificates.load_private_key(authority.key.encode(), "the CA")
    (tmp_path / "node.crt").write_text(certificates.sign(signer, key, ["192.0.2.1", "es1"], "node").certificate)
    places = Places(str(tmp_path / FILE), certificate=str(tmp_path / "node.crt"))
    assert set(query.parse(run_shell(query.build(places))).names) == {"192.0.2.1", "es1"}


@pytest.mark.parametrize(
    "text",
    ["", "admin:hunter2\n", "admin:hunter2\n{hunter2", "admin:hunter2\n{}", "hunter2\n[]", '\n{"users": {"a": 1}}'],
)
def test_a_damaged_file_is_refused_without_its_text(text: str, tmp_path: Path) -> None:
    with pytest.raises(FormatError) as error:
        cluster_secrets.parse(text)
    assert "hunter2" not in str(error.value)
    (tmp_path / "file").write_text(text)
    with pytest.raises(HostError, match="is corrupt on es1"):
        kept_secrets.choose_text({"es1": ask(tmp_path / "file"), "es2": Answer(ABSENT)}, "orders")
    assert kept_secrets.choose_text({"es1": ask(tmp_path / "file"), "es2": OURS}, "orders") == OURS.text


def test_a_tie_between_files_of_one_serial_is_refused() -> None:
    with pytest.raises(HostError, match="es1, es3 have different files"):
        kept_secrets.choose_text({"es1": OTHER, "es2": Answer(ABSENT), "es3": OURS}, "orders")


def test_a_run_without_root_is_told_so(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kept_secrets, "survey", lambda _action: SecretsSurvey("orders", ["es1"], kinds={"es1": DENIED}))
    monkeypatch.setattr(kept_authority, "find_own_folder", lambda *_given: None)
    action: t.Any = Mock(variables={})
    with pytest.raises(HostError, match="needs root"):
        kept_authority.find_folder(action, "certificates/ca")
    assert kept_authority.find_folder(action, "elsewhere/ca") == ""


class Hosts:
    """A directory for each of three hosts. The query and the writes are real, and the hosts that are ``off`` fail."""

    def __init__(self, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.root, self._monkeypatch = root, monkeypatch
        self.off: set[str] = set()
        machines = {host: self._plan_host(root / host) for host in "abc"}
        self.plan: t.Any = {"version": "24.10.4", "hosts": machines}
        monkeypatch.setattr(kept_secrets, "identify", lambda _action: ("orders", list(machines)))
        monkeypatch.setattr(kept_secrets.logins, "Login", self._log_in)
        monkeypatch.setattr(kept_secrets.host_calls, "call", lambda _on, work, *given, **how: work(*given, **how))
        monkeypatch.setattr(kept_authority, "find_own_folder", lambda *_given: None)

    @staticmethod
    def _plan_host(home: Path) -> dict[str, object]:
        (home / "data").mkdir(parents=True)
        return {"platform": "linux", "config_dir": str(home / "etc"), "nodes": [{"data": [str(home / "data")]}]}

    def _log_in(self, host: str, _hostvars: object) -> Mock:
        def run_command(command: str) -> dict[str, str]:
            if host in self.off:
                raise AnsibleConnectionFailure("no route")
            return {"stdout": run_shell(command), "stderr": ""}

        return Mock(python="", visit=lambda _action: contextlib.nullcontext(Mock(run_command=run_command)))

    def put(self, folder: str = "etc", **files: Secrets) -> None:
        for host, secrets in files.items():
            (self.root / host / folder).mkdir(exist_ok=True)
            (self.root / host / folder / FILE).write_text(secrets.format())

    def list_passwords(self, folder: str = "etc") -> list[str]:
        paths = (self.root / host / folder / FILE for host in "abc")
        return [cluster_secrets.parse(path.read_text()).password if path.exists() else "" for path in paths]

    def begin(self, host: str = "a", play: str = "abc", *, is_dry_run: bool = False) -> t.Any:
        """Return a task of a new run, which has read the files."""
        self._monkeypatch.setattr(kept_secrets, "_MEMORY", mmap.mmap(-1, 2**16))
        variables = {"ansible_play_hosts": list(play), "hostvars": {name: {} for name in "abc"}}
        action: t.Any = SimpleNamespace(host=host, plan=self.plan, variables=variables, is_dry_run=is_dry_run)
        action.run_command = lambda command: {"stdout": run_shell(command)}
        kept_secrets.survey(action)
        return action


@pytest.fixture
def hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Hosts:
    return Hosts(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    ("files", "winner"),
    [
        ({"a": NEW, "b": OLD, "c": OLD}, OLD),
        ({"a": NEW, "c": OLD}, NEW),
        ({"a": OLD, "b": replace(NEW, cluster="billing"), "c": replace(NEW, cluster="billing")}, OLD),
    ],
)
def test_the_most_common_file_of_the_cluster_counts_and_then_the_later(
    hosts: Hosts, files: t.Any, winner: t.Any
) -> None:
    hosts.put(**files)
    assert kept_secrets.read(hosts.begin()) == winner


def test_hosts_that_leave_neither_get_a_change_nor_outvote_it(hosts: Hosts) -> None:
    hosts.put(a=OLD, b=OLD, c=OLD)
    hosts.plan["hosts"]["b"]["leaving"] = hosts.plan["hosts"]["c"]["leaving"] = True
    kept_secrets.change(hosts.begin(), NEW)
    assert not kept_secrets.store(hosts.begin("b"))
    assert (hosts.list_passwords(), kept_secrets.read(hosts.begin())) == (["new", "old", "old"], NEW)


def test_a_change_must_reach_most_hosts_and_an_excluded_one_gets_no_new_secret(hosts: Hosts) -> None:
    hosts.put(a=OLD, b=OLD, c=OLD)
    with pytest.raises(HostError, match="must reach most of a, b, c"):
        kept_secrets.change(hosts.begin(play="a"), NEW)
    kept_secrets.change(hosts.begin(is_dry_run=True), NEW)
    assert hosts.list_passwords() == ["old", "old", "old"]
    kept_secrets.change(hosts.begin(play="ab"), NEW)
    kept_secrets.change(hosts.begin(play="a"), replace(NEW, user="ansible"))
    assert hosts.list_passwords() == ["new", "new", "old"]
    assert kept_secrets.read(hosts.begin()) == replace(NEW, user="ansible", serial=3)
    assert (hosts.root / "a/etc" / FILE).stat().st_mode & 0o777 == 0o600


def test_of_two_overlapping_changes_the_second_is_refused_and_not_used(hosts: Hosts) -> None:
    hosts.put(a=OLD, b=OLD, c=OLD)
    action = hosts.begin()
    hosts.put(a=NEW)
    with pytest.raises(HostError, match="other secrets than this run"):
        kept_secrets.change(action, replace(OLD, password="third"))  # noqa: S106
    assert (hosts.list_passwords(), kept_secrets.read(action)) == (["new", "old", "old"], OLD)


@pytest.mark.parametrize("host", "abc")
def test_of_two_overlapping_first_runs_the_second_is_refused_on_every_host(hosts: Hosts, host: str) -> None:
    action = hosts.begin(host)
    kept_secrets.remember(action, replace(NEW, user="first"))
    kept_secrets.remember(action, NEW)
    hosts.put(a=OLD)
    with pytest.raises(HostError, match="other secrets than this run"):
        kept_secrets.store(action)
    assert hosts.list_passwords() == ["old", "", ""]


@pytest.mark.parametrize(("is_dry_run", "writes"), [(False, 3), (True, 6)])
def test_a_deployment_writes_the_file_once_on_each_host(
    hosts: Hosts, monkeypatch: pytest.MonkeyPatch, is_dry_run: bool, writes: int
) -> None:
    """It stores the secrets before the certificates, and again before the configuration."""
    call = Mock(side_effect=kept_secrets.host_calls.call)
    monkeypatch.setattr(kept_secrets.host_calls, "call", call)
    action = hosts.begin(is_dry_run=is_dry_run)
    kept_secrets.remember(action, OLD)
    for action.host in "bcaabc":
        kept_secrets.store(action)
    assert (call.call_count, hosts.list_passwords()) == (writes, ["" if is_dry_run else "old"] * 3)


@pytest.mark.parametrize("is_new", [True, False])
def test_a_deployment_after_a_removal_in_the_same_play_stores_the_secrets_again(
    hosts: Hosts, monkeypatch: pytest.MonkeyPatch, is_new: bool
) -> None:
    """Otherwise the new cluster would get a password that no host keeps."""
    hosts.put(**{} if is_new else dict.fromkeys("abc", OLD))
    action = hosts.begin()
    if is_new:
        kept_secrets.remember(action, OLD)
    for action.host in "abc":
        kept_secrets.store(action)
    monkeypatch.setattr(remove, "_is_confirmed", lambda _task: True)
    monkeypatch.setattr(remove, "_remove", lambda *_given, **_how: {})
    action.variables["ansible_play_hosts_all"] = list("abc")
    for action.host in "abc":
        action.host_plan = {**hosts.plan["hosts"][action.host], "nodes": []}
        for record in remove.data(action, only_check=False)["records"]:
            Path(record).unlink()
    assert hosts.list_passwords() == [""] * 3
    for action.host in "abc":
        kept_secrets.store(action)
    assert hosts.list_passwords() == ["old"] * 3


def test_secrets_that_change_during_a_write_are_not_taken_as_stored(
    hosts: Hosts, monkeypatch: pytest.MonkeyPatch
) -> None:
    action = hosts.begin()
    kept_secrets.remember(action, OLD)
    with monkeypatch.context() as meanwhile:
        meanwhile.setattr(kept_secrets.host_calls, "call", lambda *_given, **_how: kept_secrets.remember(action, NEW))
        kept_secrets.store(action)
    assert (kept_secrets.store(action), hosts.list_passwords()) == (True, ["new", "", ""])


def test_a_later_file_is_replaced_only_if_it_cannot_be_the_one_that_counts() -> None:
    later, earlier = Answer(FOUND, NEW.format()), Answer(FOUND, OLD.format())
    for others, is_outdated in ((earlier, True), (Answer(kept_secrets.SILENT), False)):
        known = SecretsSurvey("orders", list("abcde"))
        known.learn({"a": later, "b": earlier, "c": earlier, "d": others, "e": others})
        assert (known.secrets, NEW.digest in known.outdated) == (OLD, is_outdated)


@pytest.mark.parametrize(("off", "is_unread"), [("abc", True), ("ab", True), ("a", False)])
def test_silent_hosts_are_not_taken_for_hosts_without_a_ca(hosts: Hosts, off: str, is_unread: bool) -> None:
    hosts.off = set(off)
    action = hosts.begin()
    with pytest.raises(HostError, match=f"{', '.join(off)}: no route") if is_unread else contextlib.nullcontext():
        assert kept_authority.find_folder(Mock(variables=action.variables), "certificates/ca") == ""


def test_a_host_that_answers_late_is_not_deployed_without_its_secrets(hosts: Hosts) -> None:
    hosts.off = set("abc")
    assert not kept_secrets.store(hosts.begin())
    hosts.put(a=OLD)
    with pytest.raises(HostError, match="the run began without it"):
        kept_secrets.store(hosts.begin())


@pytest.mark.parametrize(("version", "spare"), [("5.0.11", "old"), ("24.10.4", "")])
def test_up_to_5_the_data_disk_outlives_the_root_disks(hosts: Hosts, version: str, spare: str) -> None:
    hosts.plan["version"] = version
    hosts.put(a=OLD)
    assert [kept_secrets.store(hosts.begin()) for _run in range(2)] == [bool(spare), False]
    (hosts.root / "a/etc" / FILE).unlink()
    kept_secrets.store(hosts.begin())
    assert hosts.list_passwords() == hosts.list_passwords("data") == [spare, "", ""]


@pytest.mark.parametrize(("unchanged_since", "is_written"), [("first", False), ("second", True)])
def test_a_later_play_writes_the_file_again_unless_no_host_has_changed_since_it_was_read(
    hosts: Hosts, monkeypatch: pytest.MonkeyPatch, unchanged_since: str, is_written: bool
) -> None:
    hosts.put(a=OLD, b=OLD, c=OLD)
    monkeypatch.setattr(kept_secrets.ansible_internals, "identify_play", lambda: "first")
    action = hosts.begin()
    monkeypatch.setattr(kept_secrets.ansible_internals, "identify_play", lambda: "third")
    (hosts.root / "a/etc" / FILE).unlink()
    kept_secrets.carry_over(action, unchanged_since)
    assert kept_secrets.store(action) is is_written


def test_another_directory_leaves_no_copy_behind_and_neither_does_the_way_back(hosts: Hosts) -> None:
    hosts.put("former", a=OLD)
    for before, after in (("former", "etc"), ("etc", "former")):
        hosts.plan["hosts"]["a"]["config_dir"] = str(hosts.root / "a" / after)
        for is_changed in (True, False):
            action = hosts.begin()
            kept_secrets.follow(action, str(hosts.root / "a" / before))
            assert kept_secrets.store(action) is is_changed
        assert [(hosts.root / "a" / folder / FILE).is_symlink() for folder in (before, after)] == [True, False]
        assert hosts.list_passwords(before)[0] == "old"


def test_an_outdated_file_in_the_new_directory_does_not_count(hosts: Hosts) -> None:
    hosts.put(a=OLD)
    hosts.put("former", a=NEW)
    action = hosts.begin()
    kept_secrets.follow(action, str(hosts.root / "a/former"))
    kept_secrets.store(action)
    assert hosts.list_passwords()[0] == "new"


def test_each_host_links_its_own_former_directory(hosts: Hosts) -> None:
    hosts.put("former", a=OLD, b=OLD, c=OLD)
    action = hosts.begin()
    for action.host in "abc":
        kept_secrets.follow(action, str(hosts.root / action.host / "former"))
    for action.host in "abc":
        kept_secrets.store(action)
    linked = [(hosts.root / host / "former" / FILE).resolve() for host in "abc"]
    assert linked == [hosts.root / host / "etc" / FILE for host in "abc"]


def test_a_cluster_does_not_move_in_with_the_secrets_of_another(hosts: Hosts) -> None:
    hosts.put(a=replace(NEW, cluster="billing"))
    hosts.put("former", a=OLD)
    with pytest.raises(HostError, match="secrets of the cluster billing"):
        kept_secrets.follow(hosts.begin(), str(hosts.root / "a/former"))


def test_a_host_that_is_not_deployed_yet_keeps_its_data_disk_empty(hosts: Hosts) -> None:
    """The account of the services does not get a directory that has a file of root."""
    hosts.plan["version"] = "5.0.11"
    action = hosts.begin("b")
    kept_secrets.remember(action, NEW)
    kept_secrets.store(action)
    assert (hosts.list_passwords(), hosts.list_passwords("data")) == (["new", "new", ""], ["", "new", ""])
    action.host = "a"
    kept_secrets.store(action)
    assert hosts.list_passwords("data") == ["new", "new", ""]


def test_the_file_of_a_killed_write_is_removed(hosts: Hosts) -> None:
    hosts.put(a=OLD, b=OLD, c=OLD)
    left = hosts.root / "a/etc" / f".{FILE}.1.new"
    left.write_text(NEW.format())
    kept_secrets.change(hosts.begin(), NEW)
    assert not left.exists()
