# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests keep from one run of Ansible to the next never stands in for another source."""

from __future__ import annotations

import pathlib

import jinja2

from tests.doubles.callback_plugins import compiled

ROOT = pathlib.Path(__file__).parents[3]


def test_the_caches_are_for_the_core_that_is_pinned() -> None:
    assert f"\nansible-core=={compiled.PINNED_CORE}" in (ROOT / "requirements/dev.txt").read_text()


def test_a_changed_file_gets_another_cache(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(compiled, "CACHE", tmp_path / "cache")
    source = tmp_path / "sources/package/file.py"
    source.parent.mkdir(parents=True)
    caches = []
    for text in ("one = 1", "one = 2", "one = 1"):
        source.write_text(text)
        caches.append(compiled.make_cache(tmp_path / "sources"))
    assert caches[0] == caches[2] != caches[1]


def test_a_template_is_kept_once_for_each_way_to_read_it(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(jinja2.Environment, "compile", jinja2.Environment.compile)  # puts it back at the end
    compiled.keep_templates(tmp_path)
    for trim, expected in ((False, "\n3"), (True, "3"), (False, "\n3")):
        environment = jinja2.Environment(trim_blocks=trim)  # noqa: S701 -- no HTML
        assert environment.from_string("{% if a %}\n{{ a + 1 }}{% endif %}").render(a=2) == expected
    assert len(list(tmp_path.iterdir())) == 2
