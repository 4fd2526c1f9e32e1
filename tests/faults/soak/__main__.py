# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a sequence of playbooks, timers and faults on machines with systemd, and check the invariants after each step.

Exit code 0: they hold. 1: one is broken. 2: undecided, as after a time-out. 77: this computer cannot make machines.
"""

from __future__ import annotations

import argparse
import json
import shlex
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

from tests.faults.soak import steps
from tests.faults.soak.invariants import Finding
from tests.faults.soak.shrinking import shrink

ROOT = Path(__file__).resolve().parents[3]
BOX = ROOT / "tests/doubles/hosts/box"
SWITCHES = {
    "keep-going": "go on after a finding if possible, and do not shrink",
    "each-task": "repeat each step for each of its tasks that changes something, and let that task fail",
    "one-machine": "with --each-task, let each task fail on one machine, not on the leader, the first and the last",
    "no-site-check": "save the time of site --check after each step",
}


class Result(t.NamedTuple):
    """The steps that were begun, and what came of them."""

    steps: list[steps.Step]
    findings: list[Finding]
    undecided: str


def read_options() -> argparse.Namespace:
    kinds = [
        f"  {name} {' '.join(f'how={how}' for how in kind.hows + kind.slips if how)}"
        for name, kind in steps.KINDS.items()
    ]
    epilog = ["steps, each with on=MACHINE or on=leader:", *kinds, "", f"at=TASK troubles={','.join(steps.TROUBLES)}"]
    epilog.append(f"at=TASK troubles={steps.SECOND_LOSS}, in {', '.join(steps.ROLLS)}")
    parser = argparse.ArgumentParser(
        "python -m tests.faults.soak",
        description=__doc__,
        epilog="\n".join(epilog),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=12, help="number of steps to draw (default: %(default)s)")
    parser.add_argument(
        "--steps", default="", help="instead of drawn ones, such as 'night; patch at=20 troubles=kill,site'"
    )
    parser.add_argument("--setup", choices=sorted(set(steps.SETUPS)), help="default: by the seed")
    parser.add_argument("--collection", type=Path, default=ROOT, help="another checkout, whose playbooks are run")
    for switch, text in SWITCHES.items():
        parser.add_argument(f"--{switch}", dest="switches", action="append_const", const=switch, default=[], help=text)
    options = parser.parse_args()
    try:
        options.steps = steps.parse(options.steps) or steps.draw(options.seed, options.count)
    except ValueError as error:
        parser.error(str(error))
    options.collection = options.collection.resolve()
    if not (options.collection / "playbooks/site.yml").exists():
        parser.error(
            f"expected a checkout of the collection in {options.collection}, and there is no playbooks/site.yml"
        )
    options.setup = options.setup or steps.choose_setup(options.seed)
    return options


def run(options: argparse.Namespace, sequence: t.Sequence[steps.Step], switches: t.Sequence[str]) -> Result:
    (ROOT / ".cache/soak").mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"{options.seed}-", dir=ROOT / ".cache/soak"))
    request = {"setup": options.setup, "collection": str(options.collection), "steps": steps.show(sequence)}
    (folder / "request.json").write_text(json.dumps({**request, "switches": switches}))
    print(f"\n== {options.setup}: {request['steps']}\n== output in {folder}", flush=True)
    command = [
        str(BOX),
        "env",
        f"PYTHONPATH={ROOT}:{ROOT}/collections",
        sys.executable,
        "-m",
        "tests.faults.soak.sequence",
        str(folder),
    ]
    code = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, check=False).returncode
    if code:
        sys.exit(77 if code == 77 else 2)
    result = json.loads((folder / "result.json").read_text())
    findings = [Finding(*finding) for finding in result["findings"]]
    return Result(steps.parse("; ".join(result["steps"])), findings, result["undecided"])


def main() -> int:
    options = read_options()
    result = run(options, options.steps, options.switches)
    print()
    for finding in result.findings:
        print(f"FAILED, {finding.rule}: {finding.text}")
    if result.undecided:
        print(f"UNDECIDED after {len(result.steps)} steps: {result.undecided}")
    if not result.findings:
        print("" if result.undecided else f"All invariants held in {len(result.steps)} steps.")
        return 2 if result.undecided else 0
    shortest, rule = result.steps, result.findings[0].rule
    switches = [switch for switch in options.switches if switch not in ("each-task", "one-machine")]

    def breaks_rule(fewer: list[steps.Step]) -> bool:
        return rule in [finding.rule for finding in run(options, fewer, switches).findings]

    if "keep-going" not in switches:
        shortest = shrink(shortest, breaks_rule)
    arguments = ["--setup", options.setup, "--steps", steps.show(shortest)]
    arguments += ["--collection", str(options.collection)] if options.collection != ROOT else []
    arguments += [f"--{switch}" for switch in switches]
    print(f"\nThe {'whole' if 'keep-going' in switches else 'shortest'} sequence that broke the rule {rule}:")
    print(f"  .venv/bin/python -m tests.faults.soak {shlex.join(arguments)}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
