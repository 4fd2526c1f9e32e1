# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the everyday playbooks in the ordinary states of a cluster, on hosts with systemd.

Exit code 0: all pairs meet the rule. 1: some do not. 2: the setup has failed. 77: this computer cannot make hosts.
"""

from __future__ import annotations

import argparse
import fnmatch
import json
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "collections"))

from tests.plays.everyday.rule import PASSED  # noqa: E402 -- needs the path
from tests.plays.everyday.states import SAMPLE, list_pairs  # noqa: E402 -- needs the path

HOSTS = ROOT / "tests/doubles/hosts"


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m tests.plays.everyday", description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="STATE/JOB", help="such as 'rebooted/*'; default: all pairs")
    parser.add_argument("--sample", action="store_true", help="the pairs that CI runs")
    parser.add_argument("--list", action="store_true", help="print the pairs, and run none")
    parser.add_argument("--collection", type=Path, default=ROOT, help="another checkout, whose playbooks are run")
    options = parser.parse_args()
    patterns = SAMPLE if options.sample else options.patterns or ["*"]
    if unknown := [pattern for pattern in patterns if not fnmatch.filter(list_pairs(), pattern)]:
        parser.error(f"no pair matches {', '.join(unknown)}; --list prints them")
    options.pairs = list(dict.fromkeys(pair for pattern in patterns for pair in fnmatch.filter(list_pairs(), pattern)))
    return options


def main() -> int:
    options = read_options()
    if options.list:
        print("\n".join(options.pairs))
        return 0
    subprocess.run([str(HOSTS / "image"), "--build"], capture_output=True, check=False)  # the box says what is missing
    (ROOT / ".cache/everyday").mkdir(parents=True, exist_ok=True)
    results: list[list[str]] = []
    while left := options.pairs[len(results) :]:  # a pair that ruins the cluster costs a new deployment
        folder = Path(tempfile.mkdtemp(dir=ROOT / ".cache/everyday"))
        print(f"== {len(left)} pairs, output in {folder}", flush=True)
        box = [str(HOSTS / "box"), "env", f"PYTHONPATH={ROOT}:{ROOT}/collections", sys.executable]
        command = [*box, "-m", "tests.plays.everyday.rule", str(folder), str(options.collection.resolve()), *left]
        code = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, check=False).returncode
        if code:
            return 77 if code == 77 else 2
        results += map(json.loads, (folder / "results").read_text().splitlines())
    for pair, verdict, reason, seconds in results:
        print(f"{verdict:9} {seconds:4} s  {pair}: {reason}")
    failed = sum(verdict != PASSED for _pair, verdict, *_rest in results)
    print(f"{len(results) - failed} pairs passed, {failed} did not")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
