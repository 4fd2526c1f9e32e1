# SPDX-License-Identifier: GPL-3.0-or-later
"""scripts/compare.py shows what the collection depends on."""

from __future__ import annotations

from scripts import compare


def test_what_the_collection_never_reads_is_left_out() -> None:
    read = [
        "+ GET /stats: status 401",
        "+ GET /stats: .sys.drive./.availableBytes is a number",
        '+ GET /info/options: [Db].value = "db"',
        "+ file db/proposal.chk",
    ]
    unread = [
        "+ GET /stats as admin: .proc.gc.gen0Size is a number",
        '+ GET /info/options: [Db].description = "The path"',
        '+ GET /streams/probe: .title = "probe"',
        "+ over TLS: GET /stats as admin: status 401",
    ]
    assert compare.essential([*read, *unread]) == read
