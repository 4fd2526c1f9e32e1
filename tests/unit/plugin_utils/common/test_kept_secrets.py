# SPDX-License-Identifier: GPL-3.0-or-later
"""The file cluster.secrets: how it is read from a host, and which of several counts."""

from __future__ import annotations

import subprocess
import typing as t
from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError, HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import cluster_secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import Secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import kept_authority, kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.kept_secrets import (
    ABSENT,
    DENIED,
    FOUND,
    Answer,
    SecretsSurvey,
)

STORED = Path(__file__).parents[2] / "promises/stored/3.0.0/secrets/cluster.secrets"
OURS, OTHER = (Answer(FOUND, Secrets("admin", word).format()) for word in ("ours", "other"))


def ask(path: Path) -> Answer:
    command = f"echo 'sudo: unable to resolve host'; {kept_secrets.build_query(str(path))}; echo 'Connection closed'"
    output = subprocess.run(["/bin/sh", "-c", command], capture_output=True, text=True, check=True).stdout
    return kept_secrets.parse_answer(output.replace("\n", "\r\n"))


def test_the_stored_file_opens() -> None:
    found = cluster_secrets.parse(ask(STORED).text)
    assert (found.cluster, found.user, found.password) == ("orders", "admin", "00112233445566778899aabbccddeeff")
    assert (found.first_admin_password, found.first_ops_password) == ("1" * 32, "2" * 32)
    assert (found.ca_certificate, found.ca_key) == ("a certificate\nas PEM\n", "its key\nas PEM\n")
    assert found.password not in repr(found)


def test_a_file_without_a_login_and_a_missing_one_are_told_apart(tmp_path: Path) -> None:
    path, text = tmp_path / "a b.secrets", Secrets(ca_key="key").format()
    assert ask(path) == Answer(ABSENT)
    path.write_text(text)
    assert ask(path) == Answer(FOUND, text)


@pytest.mark.parametrize("text", ["", "admin:hunter2\n", "admin:hunter2\n{hunter2", "admin:hunter2\n{}", "hunter2\n[]"])
def test_a_damaged_file_is_refused_without_its_text(text: str, tmp_path: Path) -> None:
    with pytest.raises(FormatError) as error:
        cluster_secrets.parse(text)
    assert "hunter2" not in str(error.value)
    (tmp_path / "file").write_text(text)
    with pytest.raises(HostError, match="is corrupt on es1"):
        kept_secrets.choose_text({"es1": ask(tmp_path / "file"), "es2": Answer(ABSENT)}, "orders")
    assert kept_secrets.choose_text({"es1": ask(tmp_path / "file"), "es2": OURS}, "orders") == OURS.text


def test_the_most_common_file_counts_and_a_tie_is_refused() -> None:
    assert kept_secrets.choose_text({"es1": OTHER, "es2": OURS, "es3": OURS}, "orders") == OURS.text
    assert kept_secrets.choose_text({"es1": Answer(ABSENT), "es2": Answer(ABSENT), "es3": OURS}, "orders") == OURS.text
    with pytest.raises(HostError, match="es1, es3 have different files"):
        kept_secrets.choose_text({"es1": OTHER, "es2": Answer(ABSENT), "es3": OURS}, "orders")


def test_a_run_without_root_is_told_so(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kept_secrets, "survey", lambda _action: SecretsSurvey("orders", ["es1"], kinds={"es1": DENIED}))
    monkeypatch.setattr(kept_authority, "find_own_folder", lambda *_given: None)
    action: t.Any = Mock(variables={})
    with pytest.raises(HostError, match="needs root"):
        kept_authority.find_folder(action, "certificates/ca")
    assert kept_authority.find_folder(action, "elsewhere/ca") == ""
