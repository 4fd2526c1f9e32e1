# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces ``compile_once.py`` in a benchmark. Modules run as on a real host, and each adds a byte to RUNS."""

from __future__ import annotations

import atexit
import os
import sys

RUNS = "/var/module-runs"


def count(process: int) -> None:
    if process == os.getpid() and getattr(sys.modules.get("ansible.module_utils.basic"), "_ANSIBLE_ARGS", None):
        with open(RUNS, "ab") as runs:
            runs.write(b".")


def install() -> None:
    if sys.argv[0] in ("", "-") or "AnsiballZ" in sys.argv[0]:
        atexit.register(count, os.getpid())
    else:
        __import__("compile_once")  # the start of the stand-in is no cost of the collection
