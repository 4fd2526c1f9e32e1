# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a command in a copy of the working tree: scripts/clean_tree.py COMMAND …

Some tools want a folder …/ansible_collections/NAMESPACE/NAME, resolved; others copy the collection there themselves,
with all the environments and caches in it. The copy holds what git knows or would take. It is a git repository of its
own: in a folder that git ignores ansible-test skips every file and passes. The links under collections/ stay out; they
lead to the same files.
"""

from __future__ import annotations

import fcntl
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def list_files() -> list[str]:
    """Return the files that git knows or would take. A source archive has no repository, so it borrows an empty one."""
    with tempfile.TemporaryDirectory() as empty:
        git = ["git"]
        if not (ROOT / ".git").exists():
            subprocess.check_call([*git, "init", "--quiet", "--bare", empty])
            git += [f"--git-dir={empty}", f"--work-tree={ROOT}"]
        listed = subprocess.check_output([*git, "ls-files", "-coz", "--exclude-standard"], cwd=ROOT, text=True)
    return listed.split("\0")[:-1]


def copy(name: str, *, without: tuple[str, ...] = ()) -> Path:
    """Make the copy under .cache/NAME; its folder."""
    tree = ROOT / ".cache" / name / "ansible_collections" / "eventstore" / "cluster"
    shutil.rmtree(tree, ignore_errors=True)
    for path in list_files():
        source = ROOT / path
        if source.is_file() and not path.startswith(("collections/", *without)):
            target = tree / path
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(source, target)
    for command in ("git init --quiet .", "git add --all"):
        subprocess.check_call(command.split(), cwd=tree)
    return tree


def main() -> int:
    name = Path(sys.argv[1]).name
    (ROOT / ".cache").mkdir(exist_ok=True)
    with open(ROOT / ".cache" / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests that run at the same time share the copy
        return subprocess.call(sys.argv[1:], cwd=copy(name))


if __name__ == "__main__":
    sys.exit(main())
