# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the previous release's own playbook tests against this tree. Arguments go to pytest.

Exit codes, problem codes, changed counts, files and events must be what that release expected. The wording of messages
may change, so an assertion about a phrase is evaluated but cannot fail. Then the exit codes of the last releases are
compared with those of this tree, for inventories that have more than a playbook needs.
"""

from __future__ import annotations

import ast
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT))

from scripts.test import APART, BIN, ROLL  # noqa: E402 -- needs the path
from tests.releases import COMMITS  # noqa: E402 -- needs the path

# The product, and the stand-ins and their harness. Tests, inventories and examples are the release's.
_PRODUCT = ("es_manager", "galaxy.yml", "meta", "playbooks", "plugins", "roles", "site.yml")
CURRENT = (*_PRODUCT, "lab", "scripts", "tests/doubles", "tests/lab_site.py")
# These cannot share a cluster: status has a line about what a restore leaves, and the roll changes the inventory.
SEPARATE = ("tests/plays/test_terminal.py", ROLL)
# Deliberate changes, by release and test file: what the test says, and what is right now.
AMENDMENTS = {
    "2.3.0": {
        # Wording outside of an assertion.
        "test_operations.py": ("planned is 61", "but the inventory has 61"),
        # A restore writes the data once, and leaves no copy of the backup on the other hosts.
        "test_restore.py": ("backup.json'))) == 3", "backup.json'))) == 1"),
        # Suggested commands include the inventory.
        "test_empty_nodes.py": ("Command('site'))", "Command('site', ('-i', str(cluster.inventory))))"),
        "test_two_databases.py": (
            "Command('start', ('-e', 'start_empty=node3'))",
            "Command('start', ('-e', 'start_empty=node3', '-i', str(cluster.inventory)))",
        ),
    },
    # The collection asks ssh -G for its configuration, which is no login.
    "2.4.0": {"test_through_ssh.py": ("for word; do", 'case " $* " in *" -G "*) exit 0 ;; esac; for word; do')},
    "2.5.0": {
        # A restore has a task for each step, and status one for the repository, so they print more lines.
        "test_destructive.py": ("<= 80", "<= 200"),
        "test_terminal.py": ("(24, 32, 40)", "(30, 32, 43)"),
        # A number of days may have its unit.
        "test_operations.py": ("clean_logs_days=30d", "clean_logs_days=30x"),
    },
    "2.6.0": {
        # A rolling restart has two more tasks, which check and finish the hooks.
        "roll_output.py": ("MOST_LINES = 100", "MOST_LINES = 110"),
        "test_terminal.py": ("(30, 32, 43)", "(30, 32, 53)"),
    },
    "2.10.0": {
        # Wording outside of an assertion. The upgrade stops the projections itself.
        "test_upgrade_plan.py": ("Stop all projections", "Projections can fault unless they are stopped"),
        # status has one more line, which lists what it has not checked.
        "test_terminal.py": ("(30, 32, 53)", "(31, 32, 53)"),
    },
    # Wording outside of an assertion.
    "2.11.0": {"test_upgrade_plan.py": ("in 4 hops", "in 4 upgrades")},
}
_NOW_COMMON = ("endpoint", "errors", "http", "releases")
_PEERS = "module_utils.service.stopping.peers"
# The private modules that the tests of a release import, and where they are now.
MOVED = {
    "2.4.0": {
        "module_utils import server_traits": "module_utils.common import server_traits",
        "module_utils.database import NOTES": "module_utils.database.data_directory import NOTES",
        "module_utils.backup.disk": "module_utils.database.disk",
        "module_utils.stopping": "module_utils.service.stopping",
        "module_utils.admin": "module_utils.cluster.admin",
        "plugin_utils.certificate_folder": "plugin_utils.config.certificate_folder",
        **{f"module_utils.{name}": f"module_utils.common.{name}" for name in _NOW_COMMON},
    },
    "2.9.0": {f"{_PEERS} import Peers": f"{_PEERS} import ClusterClient as Peers"},
}
# This tree's own test, which installs the releases itself.
LARGER_INVENTORY = "tests/plays/test_larger_inventory.py"
NO_TESTS = 5  # the exit code of pytest if -k selects none
PHRASE = re.compile(r"[A-Za-z][,:;.]? +\S|\S +[A-Za-z]")


class IgnoreWording(ast.NodeTransformer):
    """Turns each assertion about a phrase into a plain expression, so that a playbook inside it still runs."""

    def visit_Assert(self, node: ast.Assert) -> ast.stmt:
        texts = [part.value for part in ast.walk(node.test) if isinstance(part, ast.Constant)]
        has_phrase = any(isinstance(text, str) and PHRASE.search(text) for text in texts)
        return ast.Expr(node.test) if has_phrase and "returncode" not in ast.unparse(node.test) else node


def ignore_wording(source: str) -> str:
    return ast.unparse(IgnoreWording().visit(ast.parse(source)))


def follow_moves(tree: Path, release: str) -> None:
    """Let the tests of a release import the private modules from where they are now."""
    for path in tree.glob("tests/**/*.py"):
        source = path.read_text()
        for old, new in MOVED.get(release, {}).items():
            source = source.replace(f".plugins.{old}", f".plugins.{new}")
        path.write_text(source)


def git(*arguments: str | Path) -> None:
    subprocess.run(["git", *arguments], check=True)  # noqa: S607 -- the developer's own git


def main() -> int:
    release, commit = list(COMMITS.items())[-1]
    with tempfile.TemporaryDirectory(prefix="previous-release-") as folder:
        tree = Path(folder)
        git("clone", "--quiet", "--shared", "--no-checkout", ROOT, tree)
        git("-C", tree, "checkout", "--quiet", commit)
        git("-C", tree, "rm", "--quiet", "-r", "--ignore-unmatch", *CURRENT)
        for name in CURRENT:
            copy = shutil.copytree if (ROOT / name).is_dir() else shutil.copy
            copy(ROOT / name, tree / name)
        for name in (".venv", ".cache"):
            (ROOT / name).mkdir(exist_ok=True)
            (tree / name).symlink_to(ROOT / name)
        follow_moves(tree, release)
        for path in tree.glob("tests/plays/*.py"):
            old, new = AMENDMENTS.get(release, {}).get(path.name, ("", ""))
            path.write_text(ignore_wording(path.read_text()).replace(old, new))
        print(f"Running the playbook tests of {release} against this tree", flush=True)
        pytest = [sys.executable, "-m", "pytest", "-m", "not slow", "-n", "3", "--dist", "loadfile"]
        environment = {**os.environ, "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}"}
        runs = (["tests/plays", *(f"--deselect={test}" for test in SEPARATE)], SEPARATE)
        codes = {subprocess.call([APART, *pytest, *run, *sys.argv[1:]], cwd=tree, env=environment) for run in runs}
        own = [sys.executable, "-m", "pytest", "-m", "slow", LARGER_INVENTORY]
        codes.add(subprocess.call([APART, *own, *sys.argv[1:]], cwd=ROOT, env=environment))
        return int(codes - {NO_TESTS} != {0})


if __name__ == "__main__":
    sys.exit(main())
