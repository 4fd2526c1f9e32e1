# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds with the shell alone why no module runs on a machine. Ansible's own message lists guesses."""

from __future__ import annotations

import re

from ...common.errors import Playbook, Problem, ProblemFacts, Remedy
from ...common.sentences import group_by_statement
from ...common.space import FULL

# It writes nothing. Ansible needs the first two directories, and playbooks the third.
SCRIPT = (
    'for d in "$HOME" /tmp /etc; do test -d "$d" || continue; '
    'df -Pk "$d" | { read -r head; read -r disk size used free rest; test "$free" = 0 && echo "full $d"; }; '
    'test -O "$d" && test ! -w "$d" && echo "read-only $d"; done; '
    "command -v python3 >/dev/null || echo python python3; true"
)
# The first word of a line of its output -> what is wrong, and what to do.
_FAULTS = {
    "full": ("the disk of {} is full", "Free some disk space"),
    "read-only": ("{} cannot be written", "Check dmesg for disk errors, repair the disk, and remount it read-write"),
    "python": ("it has no {}", "Install Python and PyYAML"),
}
# Ansible has no type for this failure. sudo-rs puts words of its own around the prompt (ansible/ansible#85837).
NO_PROMPT = "waiting for privilege escalation prompt"
FIND_SUDO_RS = "sudo --version 2>&1 | grep sudo-rs"
SUDO_RS = (
    "If the host's sudo is sudo-rs, as on Ubuntu 26.04, older releases of Ansible do not recognize its password "
    "prompt: set ansible_become_exe: sudo.ws, which is the original sudo there"
)
_OLDEST_PYTHON = (3, 9)
_PRINT_PYTHON = """-c 'import sys; print("Python %d.%d.%d " % sys.version_info[:3] + sys.executable)'"""


def build_python_query(python: str) -> str:
    """Return a command that makes this Python, or else the host's default one, print its version. It works in 2.x."""
    return f"{python} {_PRINT_PYTHON}" if python else f"python3 {_PRINT_PYTHON} || python {_PRINT_PYTHON}"


def check_python(output: str) -> Problem | None:
    """Report a Python that is too old, from the output of ``build_python_query``."""
    found = re.search(r"^Python ((\d{1,3})\.(\d{1,3})\.\d+) ([ -~]+)", output, re.MULTILINE)
    if not found or (int(found[2]), int(found[3])) >= _OLDEST_PYTHON:
        return None
    return report_old_python(found[4], found[1])


def report_old_python(path: str, version: str) -> Problem:
    text = f"{path} is Python {version}, expected {'.'.join(map(str, _OLDEST_PYTHON))} or newer"
    hint = (
        "Set ansible_python_interpreter to a newer Python with PyYAML. 'Old hosts' in the guide 'Requirements and "
        "installation' shows how to add one without changing the system's"
    )
    return Problem("python-old", text, hint)


def explain_failed_look(reason: str, output: str) -> Problem:
    """Report a machine that could not be inspected. ``output``: of ``SCRIPT``, empty if that has not run."""
    lines = (line.strip().partition(" ") for line in output.splitlines())
    faults = group_by_statement((fault, place) for fault, _blank, place in lines if fault in _FAULTS)
    if not faults:
        hint = (
            "Check the host, the login and the sudo password. Until then, status cannot tell why a node does not "
            "run there, or which database it has"
        )
        return Problem("not-looked-at", f"the host could not be inspected: {reason}", hint)
    found = "; ".join(_FAULTS[fault][0].format(", ".join(places)) for fault, places in faults.items())
    text = f"the host answers, but could not be inspected: {found} ({reason.partition('. ')[0]})"
    hint = ". ".join(_FAULTS[fault][1] for fault in faults)
    return Problem("not-looked-at", text, hint, remedies=[Remedy("Then, if its node is down", Playbook("start"))])


def report_unfit_host(reason: ProblemFacts) -> Problem:
    """Report a machine on which no module runs, for a known reason."""
    return Problem("not-looked-at", f"the host answers, but could not be inspected: {reason['text']}", reason["hint"])


def report_sudo_rs(reason: str) -> Problem:
    """Report a machine that has timed out with a sudo password, but has answered ``FIND_SUDO_RS`` without sudo."""
    return Problem("not-looked-at", f"the host answers, but could not be inspected: {reason.rstrip(': ')}", SUDO_RS)


def report_full_disk(output: str) -> list[Problem]:
    """Report a full disk as a fault of its own, as a machine that was not inspected is only advice."""
    places = [line.strip().removeprefix("full ") for line in output.splitlines() if line.startswith("full ")]
    return [Problem(FULL, f"no space is left for {', '.join(places)}", "Free space there")] if places else []
