# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the quick checks, or with --rest all others, or those that are named. Stop after the stage in which one fails."""

from __future__ import annotations

import functools
import os
import shlex
import subprocess
import sys
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BIN = Path(sys.executable).parent
APART = str(ROOT / "scripts" / "apart")

# The exit status of a check that cannot be made on this computer.
SKIPPED = 77

PYTEST = "python -m pytest -m 'not slow'"
IN_FILES = "--durations 10 --dist loadfile --no-loadscope-reorder"
# One deployment and one roll.
ROLL = "tests/plays/test_rolling.py::test_a_changed_option_is_rolled_out_under_appends_with_the_master_last"
LIFE_CYCLE = "tests/plays/test_life_cycle.py"
# What depends on Ansible's private names.
INTERNALS = (
    "tests/unit/plugin_utils/common/test_ansible_internals.py tests/plays/test_variable_precedence.py "
    "tests/plays/test_repeated_work.py"
)
# The unit tests of what only tests use.
TOOLS = "tests/unit/lab tests/unit/doubles tests/unit/soak tests/unit/scripts"
# The unit tests of the backup repository. Many start rclone, which costs a tenth of a second for each request.
REPOSITORY = (
    "tests/unit/module_utils/recovery/repository tests/unit/module_utils/recovery/repair/test_stored_chunks.py "
    "tests/unit/module_utils/recovery/restore/stored/test_stored_files.py "
    "tests/unit/module_utils/recovery/restore/stored/test_stored_task.py "
    "tests/unit/action/test_restore_from_repository.py tests/unit/promises/test_stored_repository.py"
)
# promtool takes 20 seconds to evaluate the alerts.
ALERTS = "tests/unit/es_manager/test_metrics.py"
# The unit tests that kill a recovery at each of its hundreds of file operations. They run with the power cuts.
KILLS = " ".join(
    f"tests/unit/module_utils/recovery/{test}"
    for test in (
        "failover/test_failback.py::test_it_keeps_the_common_part_wherever_a_run_is_killed",
        "repair/test_repair.py::test_a_repair_that_is_killed_at_any_point_finishes_in_the_next_run",
        "restore/staging/test_full_copy.py::test_a_restore_that_was_killed_at_any_moment_is_finished_by_the_next_one",
        "restore/staging/test_full_copy.py::test_files_of_a_node_that_was_started_in_between_replace_nothing",
        "restore/staging/test_in_place.py::test_a_run_killed_before_any_change_is_finished_by_the_next",
    )
)
# The unit tests that write and read whole databases. They take longer than all others together.
RECOVERY = (
    "tests/unit/module_utils/database tests/unit/module_utils/recovery tests/unit/promises "
    "tests/unit/action/test_restore_steps.py"
)
NOT_RECOVERY = REPOSITORY.replace("tests/", "--ignore tests/") + KILLS.replace("tests/", " --deselect tests/")
NOT_QUICK = f"{TOOLS} {RECOVERY} {REPOSITORY} {ALERTS}".replace("tests/", "--ignore tests/")
# With the vendor's server all plays are new, and each that is left out says why.
OTHER_PLAYS = "-rs" if os.environ.get("ARCHIVE") else f"--deselect {ROLL} --ignore {LIFE_CYCLE}"
# All other checks use the newest. With 2.19, ansible-core got new templates.
OLDEST_CORE, MIDDLE_CORE = "2.16", "2.19"
# The tools of its sanity tests all come from PyPI. Those of 2.22 need GitHub, so only test-matrix runs them.
SANITY_CORE = "2.21"
CI_SCENARIOS = ("systemd", "windows")  # release_tests.py runs all others

CHECKS = {
    "lint": "ruff check .",
    "format": "ruff format --check .",
    "complexity": "python scripts/complexity.py",
    "yaml": "yamllint --strict .",
    "shell": "python scripts/shell.py",
    "licences": "reuse lint --lines",
    "changelog": "antsibull-changelog lint",
    "types": "mypy",
    "unit": f"{PYTEST} tests/unit tests/rules {NOT_QUICK} -n 2 --dist worksteal --durations 5",
    "recovery": f"{PYTEST} {RECOVERY} {NOT_RECOVERY} --durations 5",
    "roll": f"{PYTEST} {ROLL}",
    "simulation": f"{PYTEST} tests/faults/simulation",
    "crash": f"{PYTEST} tests/faults/crash {KILLS}",
    "repository": f"{PYTEST} {REPOSITORY} --durations 5",
    "alerts": f"{PYTEST} {ALERTS}",
    "tools": f"{PYTEST} {TOOLS}",
    "sanity": f"nice -n 5 .cache/cores/{SANITY_CORE}/bin/python scripts/sanity.py",
    "docs": "python scripts/clean_tree.py antsibull-docs lint-collection-docs --plugin-docs .",
    "ansible-lint": "ansible-lint -q",
    "galaxy": "python scripts/galaxy.py --without-lint",
    "oldest-core": f".cache/cores/{OLDEST_CORE}/bin/{PYTEST} {INTERNALS} {LIFE_CYCLE}",
    "middle-core": f".cache/cores/{MIDDLE_CORE}/bin/{PYTEST} {INTERNALS} {LIFE_CYCLE} tests/plays/test_mitogen.py",
    # Where machines cannot be made it says why and is skipped, or fails with LAB_HOSTS_REQUIRED, as tests with them do.
    "machines": "scripts/molecule --no-install --power-cuts systemd@debian-13",
    "windows": "scripts/molecule --no-install windows",
    "systemd-verdicts": "scripts/systemd_verdicts",
    "everyday": "python -m tests.plays.everyday --sample",
    "integration": f"{PYTEST} tests/integration {IN_FILES} -n 4",
    "plays": f"{PYTEST} tests/plays {OTHER_PLAYS} {IN_FILES} -n 3",
}
# What a check installs first, with the network. The check itself runs in scripts/apart.
PREPARATIONS = {
    "oldest-core": f"scripts/install/core_venv {OLDEST_CORE}",
    "middle-core": f"scripts/install/core_venv {MIDDLE_CORE}",
    "sanity": f"sh -c 'scripts/install/core_venv {SANITY_CORE} && {CHECKS['sanity']} --prime-venvs'",
}
# These build their machines' file system with the network, and then isolate themselves in tests/doubles/hosts/box.
IN_THE_BOX = ("machines", "windows", "systemd-verdicts", "everyday")
CORES = ("oldest-core", "middle-core")
# Stages, the cheapest first. The checks of one run two at once, so that one computes while the other waits for nodes.
# A check that is alone in its stage shows its progress.
# mypy uses the time in which the unit tests are collected or wait.
QUICK = (("lint", "format"), ("yaml", "complexity", "shell", "licences", "changelog"), ("types", "unit"))
REST = (
    # The long checks begin first, so that no core is idle at the end of the stage.
    (
        "machines",
        "recovery",
        "repository",
        *CORES,
        "crash",
        "ansible-lint",
        "windows",
        "everyday",
        "systemd-verdicts",
        "roll",
        "docs",
        "alerts",
        "tools",
        "simulation",
        "galaxy",
    ),
    ("integration",),
    ("plays",),
)
# It only computes, so it runs beside the stages of REST, in the time that they leave while they wait for nodes.
FILLER = "sanity"
# The unit tests sync and delete so many small files that a disk costs minutes.
IN_MEMORY = ("unit", "recovery", "repository", "crash", "alerts", "tools")


def main() -> int:
    names = [name for name in sys.argv[1:] if name != "--rest"]
    unknown = [name for name in names if name not in CHECKS]
    if unknown:
        print(f"There is no check {', '.join(unknown)}. There are: {', '.join(CHECKS)}", file=sys.stderr)
        return 2
    summary: list[str] = []
    if not has_namespaces():
        summary.append("The checks shared this computer's network, because scripts/apart cannot make namespaces here.")
    if names:
        stages = [[name for name in stage if name in names] for stage in (*QUICK, (FILLER,), *REST)]
        failed = run_stages(filter(None, stages), summary)
    elif "--rest" in sys.argv:
        with ThreadPoolExecutor(1) as pool:
            filler = pool.submit(run, FILLER, summary, at_its_end=True)
            failed = run_stages(REST, summary) | filler.result()
    else:
        failed = run_stages(QUICK, summary)
    print("", "== some checks failed" if failed else "== all checks passed", *summary, sep="\n")
    return int(failed)


@functools.cache
def has_namespaces() -> bool:
    return subprocess.call([APART, "--possible"]) == 0


def run_stages(stages: t.Iterable[t.Sequence[str]], summary: list[str]) -> bool:
    """Run stages until a check of one has failed; whether one has."""
    return any(run_paired(stage, summary) if len(stage) > 1 else run(stage[0], summary) for stage in stages)


def run_paired(names: t.Sequence[str], summary: list[str]) -> bool:
    """Run checks two at once, each shown when it has ended; whether one has failed."""
    print(f"\n== {', '.join(names)}: two at once", flush=True)
    # Both run one test, with fixed addresses.
    would_collide = set(CORES) <= set(names) and not has_namespaces()
    with ThreadPoolExecutor(1 if would_collide else 2) as pool:
        return any(list(pool.map(lambda name: run(name, summary, at_its_end=True), names)))


def run(name: str, summary: list[str], *, at_its_end: bool = False) -> bool:
    """Run a check and show what it prints; whether it has failed."""
    title = f"\n== {name}: {CHECKS[name]}\n"
    began = time.monotonic()
    if not at_its_end:
        print(title, end="", flush=True)
    lines: list[str] = []
    show = lines.append if at_its_end else functools.partial(print, end="", flush=True)
    status, last_line = execute(shlex.split(PREPARATIONS[name]), show) if name in PREPARATIONS else (0, "")
    if not status:
        prefix = [] if name in IN_THE_BOX else [APART]
        if name in IN_MEMORY:
            prefix.append("--in-memory")
        status, last_line = execute([*prefix, *shlex.split(CHECKS[name])], show)
    if at_its_end:
        print(title + "".join(lines), end="", flush=True)
    if status == SKIPPED:
        summary.append(f"{name:14}skipped")
    elif status:
        print(f"\nThe check {name} failed. Alone: make test T={name}", file=sys.stderr)
        summary.append(f"{name:14}FAILED")
        return True
    else:
        # pytest closes with what it has counted.
        counted = last_line.strip("= \n") if "pytest" in CHECKS[name] else ""
        summary.append(f"{name:14}{time.monotonic() - began:7.1f} s  {counted}".rstrip())
    return False


def execute(command: list[str], show: t.Callable[[str], None]) -> tuple[int, str]:
    """Run a command and pass on each line that it prints; return its exit status and the last line."""
    environment = {**os.environ, "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}", "PYTHONUNBUFFERED": "1"}
    # Some computers forbid compiled files. Without them each tool compiles itself at each start.
    environment.pop("PYTHONDONTWRITEBYTECODE", None)
    environment.setdefault("GOGC", "400")  # rclone and promtool then spend less of their short runs on garbage
    line = ""
    with subprocess.Popen(
        command,
        cwd=ROOT,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        for line in process.stdout or ():
            show(line)
    return process.returncode, line


if __name__ == "__main__":
    sys.exit(main())
