# SPDX-License-Identifier: GPL-3.0-or-later
"""What status and a second site cost through a jump host, beside a controller that reaches every port.

``python tests/bench/jump_host.py``, as root; exit 1 when a bar is missed.
"""

from __future__ import annotations

import os
import pathlib
import statistics
import sys

ROOT = pathlib.Path(__file__).parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from tests.doubles.hosts.company import ADDRESSES, DOMAIN, Company, in_a_box

BAR, ROUNDS = 1.5, 3
# With shared connections of its own: those through the jump host have the same name.
DIRECTLY = ("-e", '{"ansible_ssh_common_args": "", "ansible_control_path_dir": "~/.ansible/direct"}')


def measure(company: Company, inventory: str) -> int:
    hosts = pathlib.Path("/run/hosts")
    private = hosts.read_text()
    public = private + "".join(f"{address} {name}.{DOMAIN}\n" for name, address in ADDRESSES.items())
    ratios = {}
    for playbook in ("status", "site"):
        direct, jumped = [], []
        for _round in range(ROUNDS):
            hosts.write_text(public)
            company.firewall("accept")
            direct.append(company.play(inventory, playbook, *DIRECTLY).seconds)
            hosts.write_text(private)
            company.firewall("drop")
            jumped.append(company.play(inventory, playbook).seconds)
        one, other = statistics.median(direct), statistics.median(jumped)
        ratios[playbook] = other / one
        print(f"{playbook:7} directly {one:.1f} s, jump host {other:.1f} s: {other / one:.2f} x  (bar {BAR:g})")
    return int(max(ratios.values()) > BAR)


def main() -> int:
    if "LAB_HOSTS_IMAGE" not in os.environ:
        status = in_a_box(__file__)
        return 0 if status == 77 else status
    company = Company()
    return measure(company, company.deploy_the_sample())


if __name__ == "__main__":
    sys.exit(main())
