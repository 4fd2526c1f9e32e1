# SPDX-License-Identifier: GPL-3.0-or-later
"""A secret that a later run would not find again is refused, and is not shown."""

from __future__ import annotations

import itertools
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest
from ansible.errors import AnsibleUndefinedVariable

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import installation
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.inventory_variables import Reader
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import make_authority
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import lasting_secrets

GIT = shutil.which("git") or "git"
Variables = t.Callable[[object], "dict[str, object]"]
KINDS: list[Variables] = [
    lambda secret: {"eventstore_admin_password": secret},
    lambda secret: {"eventstore_users": [{"name": "ops"}, {"name": "shop", "password": secret}]},
    lambda secret: {"eventstore_backup_repository": "/mnt/backups", "eventstore_backup_passphrase": secret},
]
each_kind = pytest.mark.parametrize("kind", KINDS, ids=["admin", "user", "passphrase"])


@pytest.fixture(autouse=True)
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    made = tmp_path.resolve() / "collection"
    (made / "playbooks").mkdir(parents=True)
    monkeypatch.setattr(installation, "ROOT", made)
    return made


def refuse(*readers: Reader) -> str:
    names = (*lasting_secrets.LOGINS, "eventstore_backup_passphrase")
    try:
        lasting_secrets.check({f"es{number}": reader for number, reader in enumerate(readers, 1)}, names)
    except ConfigError as error:
        said = str(error)
    else:
        said = ""
    assert "hunter2" not in said
    return said


@each_kind
def test_hosts_must_agree(kind: Variables) -> None:
    same, other = Reader(kind("hunter2")), Reader(kind("hunter2b"))
    assert refuse(same, same) == ""
    assert "differs between es1, es3; es2" in refuse(same, other, same)


def test_only_the_password_of_admin_must_be_on_every_host() -> None:
    assert [bool(refuse(Reader({}), Reader(kind("hunter2")))) for kind in KINDS] == [True, False, False]
    elsewhere = {**KINDS[2]("another"), "eventstore_backup_repository": "/mnt/other"}
    assert refuse(Reader(KINDS[2]("hunter2")), Reader(elsewhere)) == ""


@each_kind
def test_two_reads_must_agree(kind: Variables) -> None:
    reads = itertools.count()
    reader = Reader(kind(""), lambda given: {name: kind(f"hunter2-{next(reads)}")[name] for name in given})
    assert "another value each time" in refuse(reader)


@each_kind
def test_a_number_is_refused(kind: Variables) -> None:
    assert "as a number" in refuse(Reader(kind(342391)))


@each_kind
@pytest.mark.parametrize("secret", ["hunter2-stored", "A1!hunter2-stored"])
def test_a_file_in_the_collection_is_refused(kind: Variables, secret: str, root: Path) -> None:
    (root / "beside").write_text("hunter2-stored salt=abc\n")
    assert refuse(Reader(kind(secret))) == "", "in a clone, only playbooks and roles are the collection's"
    (root / "MANIFEST.json").write_text("{}")
    assert f"stored in {root}/beside" in refuse(Reader(kind(secret)))
    assert refuse(Reader(kind("hunter2"))) == ""


@each_kind
def test_a_run_without_the_vault_goes_on(kind: Variables) -> None:
    def resolve(_given: object) -> t.NoReturn:
        raise AnsibleUndefinedVariable("'vault' is undefined")

    assert refuse(Reader(kind("{{ vault }}"), resolve)) == ""


def test_no_ca_is_created_in_the_collection(root: Path) -> None:
    with pytest.raises(ConfigError, match="inside the collection"):
        make_authority(str(root / "playbooks/certificates"), "orders", is_dry_run=False)
    assert list((root / "playbooks").iterdir()) == []


def test_the_key_of_a_new_ca_is_private_and_git_ignores_it(tmp_path: Path) -> None:
    project = tmp_path / "project"
    make_authority(str(project), "orders", is_dry_run=False)
    subprocess.run([GIT, "init", "--quiet", project], check=True)
    seen = subprocess.check_output([GIT, "ls-files", "--others", "--exclude-standard"], cwd=project, text=True)
    assert seen.split() == ["ca/.gitignore", "ca/ca.crt"]
    assert (project / "ca/ca.key").stat().st_mode & 0o777 == 0o600
