# SPDX-License-Identifier: GPL-3.0-or-later
"""What the code must observe to run in FIPS mode, and under Mitogen."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
MODULES = [path for path in sorted(ROOT.glob("plugins/modules/*.py")) if "def main(" in path.read_text("utf-8")]
# In FIPS mode, Python refuses these algorithms unless it is told that they protect nothing. BLAKE2 then has no options.
_NOT_FOR_SECURITY = re.compile(r"hashlib\.(md5|sha1)\(.*usedforsecurity=False")
_OTHER_HASH = re.compile(r"hashlib\.(?!sha(256|384|512|ke_256)\b)|from hashlib import|hmac\.(new|digest)\((?!.*sha256)")


def test_every_hash_works_in_fips_mode() -> None:
    refused = []
    for path in (*ROOT.glob("plugins/**/*.py"), *ROOT.glob("es_manager/*.py")):
        lines = filter(_OTHER_HASH.search, path.read_text("utf-8").splitlines())
        refused += [f"{path.name}: {line.strip()}" for line in lines if not _NOT_FOR_SECURITY.search(line)]
    assert refused == []


@pytest.mark.parametrize("path", MODULES, ids=lambda path: path.stem)
def test_mitogen_recognizes_each_module_as_python(path: Path) -> None:
    assert re.search(r"from ansible(_collections|\.module_utils)\.", path.read_text("utf-8"))
