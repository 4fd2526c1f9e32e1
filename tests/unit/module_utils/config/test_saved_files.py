# SPDX-License-Identifier: GPL-3.0-or-later
"""A configuration file means the same however an editor has saved it."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import document, file_text, settings
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import support_bundle
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import server_start
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import files
from lab.node.modern import licences
from tests.unit.saved_files import FORMS, KEY, OPTIONS


@pytest.fixture(params=FORMS)
def path(request: pytest.FixtureRequest, tmp_path: Path) -> Path:
    (tmp_path / "node.conf").write_bytes(FORMS[request.param])
    return tmp_path / "node.conf"


def test_options_and_sections_are_read(path: Path) -> None:
    assert document.load_options(file_text.read(path), where="") == OPTIONS
    assert document.load_options(files.decode_text(path.read_bytes()), where="") == OPTIONS


def test_the_options_of_a_start_are_known(path: Path) -> None:
    effective = server_start.Start(["eventstored"]).guess_options(str(path))
    assert effective is not None
    assert (effective.value("Db"), effective.value("ClusterSize")) == ("/srv/db", 3)


def test_a_setting_of_a_section_is_known(path: Path) -> None:
    assert settings.read_settings("26.1.0", str(path), {}, home=str(path.parent)).is_on("Archive.Enabled") is True


def test_a_support_bundle_has_the_file_without_its_secret(path: Path) -> None:
    ((_name, content),) = support_bundle.collect_configuration([str(path)])
    assert b"Db: /srv/db" in content or content.startswith(b"# Not shown")  # the latter with a second document
    assert KEY.encode() not in content
    assert KEY.encode() in support_bundle.secrets([str(path)])


def test_the_stand_in_reads_the_sections(path: Path) -> None:
    assert "Archiver" in licences.missing(str(path), ["Archive"])


def test_an_edit_keeps_bytes_that_are_not_utf_8() -> None:
    content = b"# f\xfcr M\xfcller\x85\nDb: /srv/db\n"
    text = file_text.decode_for_edit(content)
    assert [item.raw for item in document.read(text, where="").items] == ["/srv/db"]
    assert document.mask(text) == "# f\ufffdr M\ufffdller\ufffd\nDb: /srv/db\n"
    assert file_text.encode(text) == content


@pytest.mark.parametrize(
    ("written", "value"),
    [
        *((text, text) for text in ("no", "on", "0123", "1.10", "12:30", "1_000", "0x1F", "2024-99-99", "a\tb", "=")),
        *(("'3'", "3"), ('"true"', "true"), ("'a\t# b'", "a\t# b"), ("|\n    a\t\n    \tb", "a\t\n\tb\n")),
        *(("3", 3), ("-1", -1), ("0.5", 0.5), ("TRUE", True), ("False", False), ("", None), ("~", None)),
    ],
)
def test_a_value_keeps_what_the_server_reads(written: str, value: t.Any) -> None:
    found = document.load_options(f"Ldaps:\n  Name: {written}\n", where="")["Ldaps"]["Name"]
    assert (found, type(found)) == (value, type(value))


def test_a_file_may_have_many_lists() -> None:
    text = "Policies:\n" + "".join(f"  stream{number}: [a]\n" for number in range(300))
    assert len(document.load_options(text, where="")["Policies"]) == 300


@pytest.mark.parametrize("text", ["a: [\n", "- a\n", "a:\n\tb: 1\n", "a: &x [*x]\n", "? [a]\n: 1\n", "a\0:\0 \x001\0"])
def test_a_file_that_no_server_reads_is_never_taken_for_empty(text: str) -> None:
    with pytest.raises(ConfigError, match=r"^/etc/node\.conf"):
        document.load_options(text, where="/etc/node.conf")
