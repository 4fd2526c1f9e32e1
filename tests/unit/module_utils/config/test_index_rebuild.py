# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of the options that makes a node reject its index causes a warning."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.files import task, wanted


@pytest.mark.parametrize(
    ("old", "new", "warns"),
    [(2, None, True), (2, 3, True), (2, 2, False), (3, 2, False), (None, 2, False), ("wrong", 2, False)],
)
def test_raising_or_removing_the_merge_level_causes_a_warning(old: object, new: int | None, warns: bool) -> None:
    params = {name: spec.get("default") for name, spec in task.ARGUMENTS.items()}
    options = {"Insecure": True, "MaxAutoMergeIndexLevel": new} if new else {"Insecure": True}
    params |= {"path": "/node.yaml", "kind": "database", "version": "24.10.14", "options": options, "exclusive": True}
    before = "Insecure: true\n" + (f"MaxAutoMergeIndexLevel: {old}\n" if old else "")
    assert ("rebuild its whole index" in str(wanted.desire(params, before).warnings)) == warns
