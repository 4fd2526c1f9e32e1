# SPDX-License-Identifier: GPL-3.0-or-later
"""Name the functions of the collection that have too many branches. Unlike ruff, radon sees those in expressions."""

from __future__ import annotations

import sys
from pathlib import Path

from radon.complexity import cc_visit
from radon.visitors import Function

ROOT = Path(__file__).resolve().parent.parent
MOST = 20


def main() -> int:
    status = 0
    for path in sorted([*ROOT.glob("plugins/**/*.py"), *ROOT.glob("es_manager/*.py")]):
        for block in cc_visit(path.read_text("utf-8")):
            if isinstance(block, Function) and block.complexity > MOST:
                where = f"{path.relative_to(ROOT)}:{block.lineno}"
                print(f"{where}: {block.fullname} has a complexity of {block.complexity}, and {MOST} is the most")
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
