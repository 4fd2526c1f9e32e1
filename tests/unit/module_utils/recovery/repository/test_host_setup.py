# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of a repository, and what playbook site does with them on a host."""

from __future__ import annotations

import os
import shutil
import typing as t
from dataclasses import replace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    FormatError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    host_setup,
    marker,
    rclone,
    settings,
    storage,
)
from tests.doubles import directory_rclone
from tests.doubles.backup_repository import create, make_settings, needs_rclone

if t.TYPE_CHECKING:
    from pathlib import Path

Outcome = host_setup.SetupOutcome
WOULD_BEGIN = Outcome(is_changed=True, is_missing=True, warnings=[])
CREATE = host_setup.SetupPermissions(creates=True)
GOOD = {"repository": "store:backups/", "remotes": {"store": {"type": "s3", "v2_auth": True}}, "passphrase": "hidden"}


def read(**changes: object) -> settings.Settings | None:
    return settings.read_variables({f"eventstore_backup_{name}": value for name, value in {**GOOD, **changes}.items()})


def test_the_variables_become_settings_that_show_no_secret() -> None:
    assert read() == settings.Settings("store:backups", {"store": {"type": "s3", "v2_auth": "true"}}, "hidden")
    assert "hidden" not in repr(read())
    assert read(repository="") is None
    assert read(repository="/mnt/a", remotes=None, passphrase=None, encryption=False) == settings.Settings("/mnt/a")


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"passphrase": None}, "needs a passphrase"),
        ({"passphrase": "hidden\n"}, "one line"),
        ({"passphrase": 123}, "one line"),
        ({"encryption": False}, "eventstore_backup_encryption is false"),
        ({"repository": "backups"}, "REMOTE:PATH"),
        ({"repository": ":s3,secret_access_key=hidden:bucket"}, "REMOTE:PATH"),
        ({"repository": "other:bucket"}, "other is not defined"),
        ({"remotes": {"store": {"key": "hidden"}}}, "with a type"),
        ({"remotes": {"store": {"type": "s3", "key": ["hidden"]}}}, "values are text"),
        ({"bandwidth": 20}, "with the unit"),
        ({"bandwidth": "50Mb"}, "with the unit"),
        ({"keep_days": "36h"}, "whole number of days"),
        ({"keep_days": 0}, "whole number of days"),
        ({"passphrase": "\ufeff"}, "needs a passphrase"),
        ({"remotes": "type = s3\nkey = hidden"}, r"with their \[NAME\]"),
        ({"remotes": "[store] type = s3 key = hidden"}, "on its own line"),
        ({"remotes": "[store]\ntype = s3\nhidden"}, "OPTION = VALUE"),
        ({"remotes": "[store]\ntype = s3\nkey = hidden\nkey = other"}, "only once"),
        ({"remotes": "{store: {key: hidden}}"}, "not JSON"),
        ({"remotes": {"store": {"type": "s3", "override.ca_cert": "hidden"}}}, "eventstore_backup_environment"),
        ({"environment": "https_proxy=hidden"}, "expected a dictionary"),
        ({"environment": {"RCLONE_DRY_RUN": "hidden"}}, "got RCLONE_DRY_RUN"),
    ],
)
def test_bad_variables_are_refused_without_their_values(changes: dict[str, object], problem: str) -> None:
    with pytest.raises(ConfigError, match=problem) as refusal:
        read(**changes)
    assert "hidden" not in str(refusal.value)


@pytest.mark.parametrize(
    "changes",
    [
        {"remotes": "\ufeff# mine\r\n[store]\r\ntype = s3\r\n  v2_auth=true\r\nregion =\r\n"},
        {"remotes": '{"store": {"type": "s3", "v2_auth": true}}'},
        {"remotes": {"store": {"type": "s3", "v2_auth": True, "region": None}}},
        {"passphrase": "\ufeffhidden"},
        {"bandwidth": "off", "environment": "{}"},
    ],
)
def test_variables_are_read_as_people_write_them(changes: dict[str, object]) -> None:
    assert read(**changes) == read()


def test_a_pasted_secret_keeps_every_character() -> None:
    assert read(remotes="[store]\ntype = s3\nkey = a%b #c;d:e==").remotes["store"]["key"] == "a%b #c;d:e=="


def test_rates_reach_rclone_with_a_unit_and_weeks_become_days() -> None:
    rates = [read(bandwidth=given).bandwidth for given in ("20M", "1.5 G", "512k", "1MiB/s", 50000000)]
    assert (rates, read(keep_days="2w").keep_days) == (["20M", "1.5G", "524288B", "1048576B", "50000000B"], 14)


def test_a_bucket_is_read_only_as_it_was_in_the_past() -> None:
    assert settings.read_as_of("2020-01-01T01:00+01:00") == "2020-01-01T00:00:00Z"
    with pytest.raises(ConfigError, match="a time in the past"):
        settings.read_as_of("2999-01-01T00:00:00Z")


def test_an_error_of_rclone_shows_no_secret() -> None:
    files = rclone.Rclone(settings.Settings("a:b", {"a": {"type": "s3", "secret_access_key": "hidden1"}}), "orders")
    error = files.explain_failure("copy", b"2026/12/28 08:13:00 Failed: hidden1 at http://me:hidden2@host/a?s=hidden3")
    assert error.problem == "rclone copy has failed: Failed: *** at http://host/a"


def test_an_error_of_rclone_names_a_missing_key_file() -> None:
    remote = {"type": "sftp", "key_file": "/etc/id", "key_file_pass": "hidden"}
    error = rclone.Rclone(settings.Settings("a:b", {"a": remote}), "orders").explain_failure("lsf", b"/etc/id hidden")
    assert error.problem == "rclone lsf has failed: /etc/id ***"


def test_the_certificates_for_aws_reach_rclone_as_its_own_option(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("AWS_CA_BUNDLE", "/etc/ca.pem")
    environment = rclone.Rclone(settings.Settings("a:b", {"a": {"type": "s3"}}), "orders").environment
    assert (environment["RCLONE_CA_CERT"], environment.get("AWS_CA_BUNDLE")) == ("/etc/ca.pem", None)


@needs_rclone
def test_the_encrypted_text_of_sops_opens_a_repository_but_begins_none(tmp_path: Path) -> None:
    path, text = tmp_path / "repository.json", "ENC[AES256_GCM,data:c2VjcmV0,iv:aXY=,tag:dGFn,type:str]"
    wanted = make_settings(tmp_path, text)
    for check in (True, False):
        with pytest.raises(ConfigError, match="eventstore_backup_passphrase: expected the decrypted"):
            host_setup.set_up(wanted, "orders", path, CREATE, check=check)
    assert not list(tmp_path.iterdir())
    with mock.patch.object(marker, "require_decrypted"):  # as 3.0.0 did
        made = create(tmp_path, text)
    assert host_setup.set_up(wanted, "orders", path, CREATE, check=False).id == made.id


@needs_rclone
def test_the_settings_are_stored_only_after_the_proof(tmp_path: Path) -> None:
    path, wanted = tmp_path / "repository.json", make_settings(tmp_path, "")

    def set_up(*, creates: bool = False, check: bool = False) -> Outcome:
        return host_setup.set_up(wanted, "orders", path, host_setup.SetupPermissions(creates), check=check)

    assert (set_up(check=True), set_up()) == (WOULD_BEGIN, Outcome(is_missing=True))
    assert not list(tmp_path.iterdir())
    assert (set_up(creates=True).is_changed, set_up().is_changed) == (True, False)
    assert (settings.load(str(path)), path.stat().st_mode & 0o777) == (wanted, 0o600)
    (tmp_path / "repository/orders/probes").rmdir()
    (tmp_path / "repository/orders/probes").touch()  # even root cannot write below a file
    assert "cannot be uploaded now" in set_up().warnings[0]
    path.unlink()
    with pytest.raises(StorageError, match="rclone copy has failed"):
        set_up(creates=True)
    assert not path.exists()
    assert "can be read for a restore" in set_up().warnings[0]
    assert settings.load(str(path)).ids == {"orders": storage.open_repository(wanted, "orders").id}


@directory_rclone.install()
def test_no_repository_is_begun_on_a_share_that_is_not_mounted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(host_setup.mounts, "_list_declared_mount_points", lambda: [str(tmp_path)])
    with pytest.raises(StorageError, match="none is mounted"):
        host_setup.set_up(make_settings(tmp_path), "orders", tmp_path / "settings", CREATE, check=False)
    assert not list(tmp_path.iterdir())


@directory_rclone.install()
def test_no_repository_is_begun_among_the_data_of_a_node(tmp_path: Path) -> None:
    (tmp_path / "writer.chk").touch()
    with pytest.raises(StorageError, match="in a directory of a node's data"):
        host_setup.set_up(make_settings(tmp_path, ""), "orders", tmp_path / "settings", CREATE, check=False)
    assert [path.name for path in tmp_path.iterdir()] == ["writer.chk"]


def test_an_old_rclone_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "rclone").write_text("#!/bin/sh\necho rclone v1.53.3-DEV\n")
    (tmp_path / "rclone").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(StorageError, match=r"1\.60 or later, found 1\.53"):
        host_setup.set_up(make_settings(tmp_path), "orders", tmp_path / "settings", CREATE, check=False)


@needs_rclone
def test_the_empty_directories_of_a_deleted_repository_are_no_repository(tmp_path: Path) -> None:
    (tmp_path / "repository/orders/backups").mkdir(parents=True)
    with pytest.raises(storage.NoRepository):
        storage.open_repository(make_settings(tmp_path, ""), "orders")


@needs_rclone
def test_a_host_shows_no_secret_even_when_it_refuses(tmp_path: Path) -> None:
    first = host_setup.set_up(make_settings(tmp_path, "hidden-1"), "orders", tmp_path / "settings", CREATE, check=False)
    with pytest.raises(storage.WrongPassphrase, match="the passphrase is wrong") as wrong:
        host_setup.set_up(make_settings(tmp_path, "hidden-2"), "orders", tmp_path / "settings", CREATE, check=False)
    assert first.is_changed
    assert "hidden" not in str([first, wrong.value.facts()])
    assert "hidden-1" in (tmp_path / "settings").read_text()


@needs_rclone
def test_a_later_format_is_refused(tmp_path: Path) -> None:
    create(tmp_path, "")
    (tmp_path / "repository/orders/repository.json").write_text('{"format": 2}')
    with pytest.raises(FormatError, match="found format 2"):
        storage.open_repository(make_settings(tmp_path, ""), "orders", creates=True)


class Host:
    """A host that has begun a repository in a directory. ``refused``: the kind of request that the storage fails."""

    def __init__(self, root: Path) -> None:
        self.path, self.wanted, self.refused = root / "settings", make_settings(root, ""), ""

    def set_up(self, *, check: bool = False, **leave: t.Any) -> Outcome:
        return host_setup.set_up(self.wanted, "orders", self.path, host_setup.SetupPermissions(**leave), check=check)

    def recall(self) -> str | None:
        return host_setup.recall(self.wanted.location, "orders", self.path)

    def serve(self, kind: str, _path: str) -> None:
        if kind == self.refused:
            raise PermissionError("refused")


@pytest.fixture
def host(tmp_path: Path) -> t.Iterator[Host]:
    made = Host(tmp_path)
    with directory_rclone.install(made.serve):
        assert made.set_up(creates=True).diff["before"] == ""
        yield made


def test_a_lost_repository_is_replaced_only_on_request(host: Host) -> None:
    first = host.recall()
    shutil.rmtree(host.wanted.location)
    assert ("cannot be uploaded" in host.set_up(creates=True).warnings[0], host.recall()) == (True, first)
    with pytest.raises(StorageError, match="es2 has a repository there"):
        host.set_up(forgets=True, seen_by="es2")
    assert host.set_up(forgets=True).is_missing
    assert host.set_up(forgets=True, creates=True, check=True) == WOULD_BEGIN
    result = host.set_up(forgets=True, creates=True)
    assert (result.id == host.recall() != first, bool(result.warnings)) == (True, False)


@pytest.mark.parametrize("is_copied", [True, False])
def test_a_new_location_without_the_backups_causes_a_warning(host: Host, tmp_path: Path, is_copied: bool) -> None:
    if is_copied:
        shutil.copytree(host.wanted.location, tmp_path / "new")
    host.wanted = replace(host.wanted, location=str(tmp_path / "new"))
    assert host.recall() is None
    assert bool(host.set_up(creates=True).warnings) != is_copied


def test_working_settings_are_replaced_only_by_proved_ones(host: Host) -> None:
    before, host.refused = host.path.read_text(), "put"
    with pytest.raises(StorageError, match="refused"):
        host.set_up(forgets=True)
    host.wanted = replace(host.wanted, keep_days=1)
    diff = host.set_up(check=True).diff
    assert set(diff["after"].splitlines()) - set(diff["before"].splitlines()) == {"keep_days: 1"}
    host.refused = "delete"
    with mock.patch.object(rclone.Rclone, "write"), pytest.raises(StorageError, match="read back"):
        host.set_up()
    assert host.path.read_text() == before
    assert "nothing can expire" in host.set_up().warnings[0]
    host.path.chmod(0o644)
    assert (host.set_up().is_changed, host.set_up().is_changed) == (True, False)


def test_a_marker_without_an_id_does_not_erase_the_known_one(host: Host) -> None:
    known = host.recall()
    with (
        mock.patch.object(storage, "open_repository", return_value=mock.Mock(id="")),
        mock.patch("os.open", wraps=os.open) as opened,
    ):
        assert (host.set_up(check=True).is_changed, host.recall()) == (False, known)
    assert f"{host.wanted.location}/orders" in [str(call.args[0]) for call in opened.call_args_list]  # for NFS


def test_a_wrong_passphrase_is_final_unless_another_host_may_be_writing_the_marker(host: Host) -> None:
    with mock.patch.object(storage, "open_repository", side_effect=storage.WrongPassphrase("wrong")):
        for given in ({}, {"is_locked": True}, {"creates": True}, {"seen_by": "es2"}, {"check": True}):
            with pytest.raises(storage.WrongPassphrase):
                host.set_up(**given)
            host.path.unlink(missing_ok=True)
        assert host.set_up().is_missing


def test_a_removal_takes_each_copy_of_the_settings_and_leaves_the_repository(host: Host, tmp_path: Path) -> None:
    assert (host_setup.remove(host.path, check=True), host.path.exists()) == (True, True)
    with mock.patch.object(host_setup.atomic, "clear") as clear:
        host_setup.remove(host.path, check=False)
        assert not host_setup.remove(tmp_path / "absent/settings", check=False)
    assert (os.listdir(tmp_path), host.recall(), clear.mock_calls) == (["repository"], None, [mock.call(host.path)])


def test_no_repository_is_begun_if_another_host_may_have_used_one() -> None:
    host_setup.require_unused(read(), "orders", "es2", None)
    for recalled in ("", "a1"):
        with pytest.raises(StorageError, match="es2"):
            host_setup.require_unused(read(), "orders", "es2", recalled)


@pytest.mark.parametrize("check", [True, False])
def test_no_repository_is_begun_inside_another(host: Host, check: bool) -> None:
    above = host.wanted.location
    host.wanted = replace(host.wanted, location=f"{above}/orders")
    with pytest.raises(StorageError, match=f"is itself a repository. Set it to {above} "):
        host.set_up(check=check)
    storage.open_repository(host.wanted, "orders", creates=True)  # as 2.5.0 did
    assert host.set_up(check=check).id


def test_the_first_check_asks_the_storage_only_about_new_settings(host: Host) -> None:
    host.refused = "list"
    host_setup.check_first(host.wanted, "orders", host.path, host_setup.SetupPermissions())
    with pytest.raises(StorageError, match="refused"):
        host_setup.check_first(replace(host.wanted, keep_days=1), "orders", host.path, host_setup.SetupPermissions())


def test_settings_that_only_read_do_not_replace_those_that_write(host: Host) -> None:
    before, host.wanted = host.path.read_text(), replace(host.wanted, keep_days=1)
    with (
        mock.patch.object(rclone.Rclone, "write", side_effect=[StorageError("denied"), None]),
        pytest.raises(StorageError, match="denied"),
    ):
        host.set_up()
    assert host.path.read_text() == before
    host.refused = "put"  # a full bucket
    assert "can be read for a restore" in host.set_up().warnings[0]
    assert settings.load(str(host.path)) == host.wanted


@needs_rclone
def test_jobs_get_a_proxy_only_if_the_storage_needs_it(tmp_path: Path, monkeypatch) -> None:
    def read_proxies() -> list[str | None]:
        environment = rclone.Rclone(settings.load(str(host.path)), "orders").environment
        return [environment.get("https_proxy"), environment.get("HTTPS_PROXY")]

    def find_route(files: rclone.Rclone) -> str | None:
        return files.environment.get("https_proxy") or files.environment.get("HTTPS_PROXY")

    host, proxy = Host(tmp_path), "http://me:hidden@127.0.0.1:1"
    host.wanted = settings.Settings(f"store:{tmp_path}/bucket", {"store": {"type": "local"}})
    for name in settings.NETWORK_VARIABLES:
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("https_proxy", proxy)
    assert (bool(host.set_up(creates=True).warnings), settings.load(str(host.path)).environment) == (False, {})
    routes = {proxy}
    monkeypatch.setattr(rclone.Rclone, "is_reachable", lambda files: find_route(files) in routes)
    result = host.set_up()
    assert ("https_proxy from this login" in result.warnings[0], "hidden" in str(result)) == (True, False)
    assert host.set_up(check=True) == Outcome(id=result.id, warnings=[])
    monkeypatch.delenv("https_proxy")
    monkeypatch.setenv("HTTPS_PROXY", "http://127.0.0.1:2")
    routes.add("http://127.0.0.1:2")
    assert (host.set_up(check=True).is_changed, read_proxies()) == (False, [proxy, None])
    routes.remove(proxy)
    with mock.patch.object(storage, "open_repository", side_effect=StorageError("outage")):
        assert (host.set_up().is_changed, read_proxies()) == (False, [proxy, None])
    with mock.patch.object(rclone.Rclone, "write", side_effect=StorageError("blocked")):
        assert (host.set_up().is_changed, read_proxies()) == (False, [proxy, None])
    routes.add(None)
    assert "no longer use https_proxy" in host.set_up(check=True).warnings[0]
    host.wanted = replace(host.wanted, environment={"no_proxy": "*"})
    assert (bool(host.set_up().warnings), read_proxies()) == (False, [None, None])


def test_a_failure_names_the_ignored_options_that_may_have_caused_it(host: Host, monkeypatch) -> None:
    monkeypatch.setattr(host_setup.rclone_setup, "review_remotes", lambda *_settings: ["no option ca_cert"])
    host.refused = "list"
    with pytest.raises(StorageError, match=r"refused.*no option ca_cert"):
        host.set_up(forgets=True)
