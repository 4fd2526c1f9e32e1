# SPDX-License-Identifier: GPL-3.0-or-later
"""The name of a history tells which restore has made it, so that only the same restore is resumed."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.restore_name import RestoreName


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("night@T", RestoreName("night", "", "T")),
        ("log@0@T", RestoreName("log", "", "T", 0)),
        ("night~500@480@T", RestoreName("night", "500", "T", 480)),
        ("log~@1797595200@T", RestoreName("", "@1797595200", "T")),
    ],
)
def test_a_name_is_read_as_it_was_written(text: str, name: RestoreName) -> None:
    assert (RestoreName.parse(text), str(name)) == (name, text)


def test_data_that_were_never_restored_match_no_restore() -> None:
    assert RestoreName.parse("original") == RestoreName()
    assert not RestoreName.parse("original").has_target("")


def test_another_backup_or_point_is_another_restore() -> None:
    targets = ["my night", "my_night@7", "my", "my_night~7", "my_night@8"]
    assert list(filter(RestoreName.parse("my_night@7@T").has_target, targets)) == targets[:2]
