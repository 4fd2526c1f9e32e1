# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays random histories of recovery: python -m tests.faults.simulation --seed N --count M

``history`` draws the steps, which are in ``activity``, ``backups``, ``repairs``, ``restores`` and ``promotions``,
and with a backup repository also in ``uploads`` and ``disasters``. With --shared they are in ``sharing``, and
``audits`` checks what the product says of the repository.
``node`` and ``cluster`` model the servers. ``product`` runs the real code, in the order of the ``playbooks``.
``oracle`` compares what ``reader`` finds in the files with the ``ledger`` of acknowledged writes.
"""

from __future__ import annotations

import argparse
import collections
import gc
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[3] / "collections"))

from tests.faults.simulation import effects, history


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.faults.simulation", description="Plays histories of recovery."
    )
    parser.add_argument("--seed", type=int, default=0, help="of the first history")
    parser.add_argument("--count", type=int, default=100, help="the number of histories")
    parser.add_argument(
        "--steps", type=_parse_steps, help="plays only these steps of the first history, and shows them"
    )
    parser.add_argument(
        "--repository", action=argparse.BooleanOptionalAction, help="a backup repository (default: for odd seeds)"
    )
    parser.add_argument("--shared", action="store_true", help="other clusters, and storage that loses files")
    parser.add_argument("--shrink", type=int, default=3, metavar="N", help="shortens the first N failures (default: 3)")
    arguments = parser.parse_args()
    if arguments.count < 1:
        parser.error(f"expected a count of at least 1, got {arguments.count}")
    gc.freeze()  # else each collection walks through all of Ansible

    def draw(seed: int) -> history.History:
        if arguments.shared:
            return history.draw_shared(seed)
        return history.draw(seed, has_repository=arguments.repository)

    if arguments.steps is None:
        seeds = range(arguments.seed, arguments.seed + arguments.count)
        return _play_all(list(map(draw, seeds)), arguments.shrink)
    chosen = draw(arguments.seed).select(arguments.steps)
    result = history.play(chosen)
    print(history.format_report(chosen, result))
    return int(bool(result.error))


def _parse_steps(text: str) -> set[int]:
    return {int(number) for number in text.split(",") if number}


def _play_all(histories: list[history.History], shrunk: int) -> int:
    counts, failed, began = collections.Counter[str](), list[int](), time.process_time()
    for drawn in histories:
        result = history.play(drawn)
        counts += result.effects
        if result.error:
            failed.append(drawn.seed)
            summary = f"Seed {drawn.seed} fails: {result.error.splitlines()[-1]}"
            print(history.explain_failure(drawn) if len(failed) <= shrunk else summary, flush=True)
    for effect, count in sorted(counts.items()):
        print(f"{count:8} {effect}")
    missing = effects.list_missing(counts, [drawn.layout for drawn in histories])
    if missing:
        print(f"Never happened: {', '.join(missing)}")
    print(f"{len(histories)} histories, {len(failed)} failed, {time.process_time() - began:.0f} s of processor time")
    return int(bool(failed or (missing and len(histories) >= effects.ENOUGH_HISTORIES)))


if __name__ == "__main__":
    sys.exit(main())
