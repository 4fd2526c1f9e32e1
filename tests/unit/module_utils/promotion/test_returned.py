# SPDX-License-Identifier: GPL-3.0-or-later
"""The logs, not the clocks, tell the old data of a returned node from those of an earlier restore."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.promotion.logs import survey
from ansible_collections.eventstore.cluster.plugins.module_utils.promotion.sites import divide, list_returned
from ansible_collections.eventstore.cluster.plugins.module_utils.starting import last_data
from tests.doubles import logs
from tests.unit.module_utils.promotion.test_promotion_steps import promoted


@pytest.mark.parametrize(("year", "has_returned"), [(2001, True), (2099, False)])
def test_a_wrong_clock_does_not_matter(tmp_path: Path, year: int, has_returned: bool) -> None:
    new = logs.Writer(tmp_path / "db")
    new.elect()
    old = new.fork(tmp_path / "old")
    old.write(b"lost")
    if not has_returned:
        new.elect()  # after a restore
    history = f"promotion-{new.elect()}@20261218T120000Z"
    old.close().rename(new.close() / f"before-restore-{year}0101T000000Z")
    last_data.record("", str(new.directory), last_data.make_mark(history, "26.1.0"))
    node = promoted("es5", log=survey(str(tmp_path / "config"), str(new.directory)))
    assert list_returned(divide([node], ())) == [node] * has_returned
