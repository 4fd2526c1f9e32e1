# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the branch coverage of the code that can destroy data, mutate it, and list the mutants that no test notices.

The exit status is 1 if a survivor has no reason in tests/faults/mutation/harmless/FILE.yml, or if a mutant in that
file no longer exists. A mutant may delete what a test expects it to refuse, so the run needs bubblewrap, which makes
the file system read-only and hides other processes.
"""

from __future__ import annotations

import argparse
import os
import random
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.faults.mutation import targets
from tests.faults.mutation.mutants import Mutant, list_mutants, name_file
from tests.faults.mutation.session import MutationRun, State
from tests.faults.mutation.targets import ROOT

CACHE = ROOT / ".cache/mutation"
HARMLESS = Path(__file__).with_name("harmless")
_IN_SANDBOX = "MUTATION_SANDBOX"
_SCRATCH, _SPOOL = "/dev/shm", "/var/tmp"  # noqa: S108  # the sandbox has its own


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.faults.mutation", description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, help="the files to mutate; by default, the changed targets")
    parser.add_argument("--since", default="main", help="the commit from which changes count (default: main)")
    parser.add_argument("--all", action="store_true", help="mutate all files in targets.py, which takes hours")
    parser.add_argument("--tests", nargs="+", default=targets.TESTS, help="use only these tests")
    parser.add_argument("--match", default="", help="try only the mutants that have this text in their names")
    parser.add_argument("--survivors", type=Path, help="try only the mutants in this saved output of an earlier run")
    parser.add_argument("--sample", type=int, help="try only this many mutants, the same ones in each run")
    parser.add_argument("--budget", type=float, default=60, help="CPU seconds for each mutant (default: 60)")
    parser.add_argument("--resume", action="store_true", help="keep earlier results; only tests were added since")
    return parser.parse_args()


def enter_sandbox() -> None:
    """Run this program again where it can write only to its cache and to a scratch directory."""
    bwrap = shutil.which("bwrap")
    if not bwrap:
        sys.exit("The mutation tests need bwrap, which is not installed. On Debian: apt-get install bubblewrap")
    mounts = ["--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc", "--bind", str(CACHE), str(CACHE)]
    for hidden in (_SPOOL, "/run"):  # systemd's sockets would work on a read-only file system too
        mounts += [] if ROOT.is_relative_to(hidden) else ["--tmpfs", hidden]
    command = [bwrap, *mounts, "--unshare-pid", "--unshare-net", "--unshare-ipc", "--die-with-parent"]
    environment = {**os.environ, _IN_SANDBOX: "1", "TMPDIR": _SCRATCH, "HOME": _SCRATCH}
    environment["HYPOTHESIS_STORAGE_DIRECTORY"] = f"{_SCRATCH}/hypothesis"
    os.execve(bwrap, [*command, sys.executable, "-m", "tests.faults.mutation", *sys.argv[1:]], environment)  # noqa: S606


def read_harmless() -> dict[str, str]:
    """Map the name of each mutant that may survive to the reason."""
    reasons = {}
    for path in HARMLESS.glob("*.yml"):
        for reason, names in yaml.safe_load(path.read_bytes()).items():
            reasons.update(dict.fromkeys(names, reason))
    return reasons


def list_stale(files: list[Path], harmless: t.Iterable[str]) -> list[str]:
    """Return the names in ``harmless`` of mutants that these files no longer have, or whose file is no target."""
    unchecked = set(map(name_file, targets.list_targets())) - set(map(name_file, files))
    present = {mutant.name for path in files for mutant in list_mutants(path)}
    return [name for name in harmless if name.partition(".")[0] not in unchecked and name not in present]


def choose_files(arguments: argparse.Namespace) -> list[Path]:
    if arguments.files or arguments.all:
        return [path.resolve() for path in arguments.files] or targets.list_targets()
    try:
        changed = targets.list_changed(arguments.since)
    except subprocess.CalledProcessError:
        sys.exit(f"git cannot list the changes since {arguments.since}. Name another commit with --since.")
    if not changed:
        sys.exit(f"No file in targets.py has changed since {arguments.since}. Name files, or use --since or --all.")
    return changed


def choose_mutants(files: list[Path], arguments: argparse.Namespace) -> list[Mutant]:
    mutants = [mutant for path in files for mutant in list_mutants(path) if arguments.match in mutant.name]
    if arguments.survivors:
        names = {line.partition(": ")[2] for line in arguments.survivors.read_text("utf-8").splitlines()}
        mutants = [mutant for mutant in mutants if mutant.name in names]
    if arguments.sample is None or arguments.sample >= len(mutants):
        return mutants
    return [mutants[at] for at in sorted(random.Random(1).sample(range(len(mutants)), arguments.sample))]


def format_counts(mutants: list[Mutant], tried: list[Mutant], survivors: list[Mutant]) -> str:
    names = {mutant.name for mutant in mutants}
    harmless = len(names - {mutant.name for mutant in tried})
    survived = len(names & {mutant.name for mutant in survivors})
    return f"{len(names)} mutants: {len(names) - harmless - survived} killed, {harmless} harmless, {survived} survived"


def main() -> int:
    arguments = parse_arguments()
    files = choose_files(arguments)
    if _IN_SANDBOX not in os.environ:
        if not arguments.resume and CACHE.exists():
            shutil.rmtree(CACHE)
        CACHE.mkdir(parents=True, exist_ok=True)
        enter_sandbox()
    mutants, harmless = choose_mutants(files, arguments), read_harmless()
    tried = [mutant for mutant in mutants if mutant.name not in harmless]
    run = MutationRun(State.load(CACHE), files, tried, arguments.budget)
    ignored = [f"--ignore={path}" for path in targets.NOT_TESTS]
    if pytest.main(["-qq", "--no-summary", "-m", "not slow", *ignored, *arguments.tests], plugins=[run]):
        return 2
    run.open_coverage().report(list(map(str, files)), skip_empty=True)
    for path in files:
        own = [mutant for mutant in mutants if mutant.path == path]
        print(f"{name_file(path)}: {format_counts(own, tried, run.survivors)}")
    print(format_counts(mutants, tried, run.survivors))
    stale = list_stale(files, harmless)
    for name in stale:
        print(f"No longer exists; rename or remove it in tests/faults/mutation/harmless: {name}")
    return int(bool(run.survivors or stale))


if __name__ == "__main__":
    sys.exit(main())
