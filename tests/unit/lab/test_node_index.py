# SPDX-License-Identifier: GPL-3.0-or-later
"""The stand-in cleans the directory of its index as the server does."""

from __future__ import annotations

import uuid
from pathlib import Path

from lab.node import index


def test_only_the_map_its_tables_and_subdirectories_stay(tmp_path: Path) -> None:
    table, orphan = str(uuid.UUID(int=1)), str(uuid.UUID(int=2))
    (tmp_path / "indexmap").write_text(f"CHECKSUM\n1\n10/10\n0,0,{table}\n")
    (tmp_path / "scavenging").mkdir()
    for name in (table, f"{table}.bloomfilter", orphan, "chunk-000000.000000", "writer.chk", "scavenging/kept"):
        (tmp_path / name).touch()
    index.clean(tmp_path)
    left = {path.relative_to(tmp_path).as_posix() for path in tmp_path.rglob("*")}
    assert left == {"indexmap", table, f"{table}.bloomfilter", "scavenging", "scavenging/kept"}
