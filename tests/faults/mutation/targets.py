# SPDX-License-Identifier: GPL-3.0-or-later
"""The code that recovers data, changes database files, or stops and starts nodes, and the tests that guard it."""

from __future__ import annotations

import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
# Whole packages, so that a file stays a target when it is renamed or split.
PATTERNS = (
    "plugins/module_utils/database/**/*.py",
    "plugins/module_utils/recovery/**/*.py",
    "plugins/module_utils/service/**/*.py",
    "plugins/plugin_utils/recovery/*.py",
)
_WITHOUT_DECISIONS = ("__init__.py", "messages.py")
TESTS = ("tests/unit", "tests/rules", "tests/faults/crash", "tests/faults/simulation")
NOT_TESTS = ("tests/unit/lab", "tests/unit/doubles", "tests/unit/soak", "tests/unit/scripts")


def list_targets() -> list[Path]:
    """Return the files to mutate. Raise LookupError for a pattern that matches none, as after a rename."""
    found: list[Path] = []
    for pattern in PATTERNS:
        paths = [path for path in sorted(ROOT.glob(pattern)) if path.name not in _WITHOUT_DECISIONS]
        if not paths:
            raise LookupError(f"no file matches {pattern}")
        found += paths
    return found


def list_changed(since: str) -> list[Path]:
    """Return the targets that were changed or added, with or without a commit, since the branch left ``since``."""
    names: list[str] = []
    for query in (["diff", "--name-only", "--merge-base", since, "--"], ["ls-files", "--others", "--exclude-standard"]):
        names += subprocess.check_output(["git", *query], cwd=ROOT, text=True).splitlines()  # noqa: S607
    return [path for path in list_targets() if str(path.relative_to(ROOT)) in names]
