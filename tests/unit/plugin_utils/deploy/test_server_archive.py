# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller reads the server's archive once for all hosts, and again only if the file has changed."""

from __future__ import annotations

import zipfile
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.archive import compute_checksum
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import server_archive


@pytest.fixture
def wanted(tmp_path: Path) -> server_archive.Wanted:
    path = str(tmp_path / "es.zip")
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("EventStore-OSS-Linux-v4.1.4/eventstored", "program")
    return server_archive.Wanted(path, compute_checksum(path), "eventstored", "4.1.4")


@pytest.fixture
def hashed(monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    counted = mock.Mock(wraps=server_archive.check_checksum)
    monkeypatch.setattr(server_archive, "check_checksum", counted)
    return counted


def test_an_archive_is_read_once(wanted: server_archive.Wanted, hashed: mock.Mock) -> None:
    first, second = server_archive.read(wanted), server_archive.read(wanted)
    assert (first.top_level, bytes.fromhex(first.program_head)) == (["eventstored"], b"program")
    assert (second, hashed.call_count) == (first, 1)


def test_so_is_one_that_is_refused(wanted: server_archive.Wanted, hashed: mock.Mock) -> None:
    server_archive.read(wanted)
    for _host in range(2):
        with pytest.raises(DistributionError, match=r"es\.zip.*expected 4\.1\.3.*Nothing was unpacked"):
            server_archive.read(wanted._replace(version="4.1.3"))
    assert hashed.call_count == 2


def test_a_file_that_has_changed_is_checked_again(wanted: server_archive.Wanted) -> None:
    server_archive.read(wanted)
    Path(wanted.path).write_text("another")
    with pytest.raises(DistributionError, match="checksum mismatch"):
        server_archive.read(wanted)
