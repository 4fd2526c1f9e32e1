# SPDX-License-Identifier: GPL-3.0-or-later
"""What all HTML reports rely on."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

import jinja2
import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import page_parts


def test_a_report_replaces_a_file_but_no_directory(tmp_path: Path) -> None:
    with mock.patch.object(page_parts, "show") as show:
        for page in ("old", "new"):
            page_parts.write_report(str(tmp_path / "a.html"), page)
        with pytest.raises(TaskFailure, match="was not written"):
            page_parts.write_report(str(tmp_path), "page")
    assert ((tmp_path / "a.html").read_text(), show.call_count) == ("new", 2)


def test_data_are_escaped_and_blocks_leave_no_white_space() -> None:
    loader = jinja2.DictLoader({"page": "  {% if name %}\n{{ name }}{% endif %}"})
    with mock.patch("jinja2.FileSystemLoader", return_value=loader):
        assert page_parts.fill_template("page", {"name": "<b>"}) == "&lt;b&gt;"


def test_only_failures_are_in_the_banner() -> None:
    places = {min(page_parts.ADVICE): "es1", "here": "es2", "anywhere": ""}
    problems = [{"code": code, "where": where, "text": "", "hint": ""} for code, where in places.items()]
    assert page_parts.name_failures(problems) == ["Found: here on es2; anywhere."]
    assert page_parts.name_failures(problems[:1]) == []
    assert [card["tone"] for card in page_parts.describe_problems(problems[:2])] == [
        page_parts.DOUBTFUL,
        page_parts.BAD,
    ]


@pytest.mark.parametrize(
    ("before", "after", "typed", "is_replaced"),
    [
        ("page", "page_backups", {}, False),
        ("page", "page_verification", {"other": "a.html"}, False),
        ("page", "page_backups", {"eventstore_report": "a.html"}, True),
        ("page", "page", {}, True),
        ("page_backups", "page_backups", {}, True),
        ("page_backups", "page", {}, True),
    ],
)
def test_another_report_replaces_the_status_only_on_request(
    tmp_path: Path, before: str, after: str, typed: dict[str, str], is_replaced: bool
) -> None:
    old, new = (Path(page_parts.__file__).with_name(f"{name}_html.j2").read_text() for name in (before, after))
    (tmp_path / "a.html").write_text(f"old {old}")
    with mock.patch.object(page_parts, "read_command_line", return_value=mock.Mock(typed=[typed])):
        page_parts.write_report(str(tmp_path / "a.html"), new)
    assert (tmp_path / "a.html").read_text() == (new if is_replaced else f"old {old}")
