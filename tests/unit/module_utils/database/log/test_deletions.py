# SPDX-License-Identifier: GPL-3.0-or-later
"""Which events hide others, as the check before a scavenge and the preview of a restore need to know."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import deletions
from tests.unit.module_utils.database.log.test_records import encode_prepare, parse


@pytest.mark.parametrize(
    ("stream", "data", "limits"),
    [
        (b"order", b'{"$tb": 5}', {}),
        (b"$$order", b'{"$tb": 5, "see": "http://wiki",}', {"$tb": 5}),
        (b"$$order", b'{"$tb": 0, "$maxCount": 0, "$maxAge": 1}', {"$tb": 0, "$maxAge": 1}),
        (b"$$order", b'["$tb", 5]', {}),
    ],
)
def test_only_the_limits_that_the_server_applies_are_read(stream: bytes, data: bytes, limits: dict[str, int]) -> None:
    assert deletions.read_limits(parse(encode_prepare(stream, data))) == limits


@pytest.mark.parametrize(("data", "size"), [(b'{"$tb": 5}', 256 * 1024), (b"{$tb: 5}", 4096)])
def test_a_limit_is_found_in_large_metadata(data: bytes, size: int) -> None:
    assert deletions.read_limits(parse(encode_prepare(b"$$order", data.ljust(size)))) == {"$tb": 5}


def test_metadata_that_undo_a_truncation_are_no_deletion() -> None:
    assert deletions.describe_deletion(parse(encode_prepare(b"$$order", b'{"$tb": 0}'))) is None
