# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup of a new cluster points to the restore, because only a log with events can claim the repository."""

from __future__ import annotations

import typing as t

import pytest

if t.TYPE_CHECKING:
    from tests.doubles.shared_repository import Bucket


@pytest.mark.parametrize("is_empty", [False, True])
def test_the_warning_of_a_backup_names_the_command_that_works(bucket: Bucket, is_empty: bool) -> None:
    (lost := bucket.deploy("es1")).write("a")
    lost.back_up()
    new = bucket.deploy("new")
    if not is_empty:
        new.write("b")
    (warning,) = new.back_up()
    assert ("backup_name=latest" in warning, "claim_repository" in warning) == (is_empty, not is_empty)
