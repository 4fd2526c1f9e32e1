# SPDX-License-Identifier: GPL-3.0-or-later
"""The entry point of ``es-manager``. Each command imports only its own code, which is compiled at each start."""

from __future__ import annotations

import importlib
import sys
import typing as t

_COMMANDS = {"check": "check", "job": "jobs", "inspect": "inspection", "verify": "verification"}


def main(arguments: t.Sequence[str] | None = None) -> int:
    """Run the command that the first argument names, or else the manager, and return the exit code."""
    arguments = sys.argv[1:] if arguments is None else arguments
    module = "daemon"
    if arguments and arguments[0] in _COMMANDS:
        module, arguments = _COMMANDS[arguments[0]], arguments[1:]
    return int(importlib.import_module(f"es_manager.{module}").main(arguments))


if __name__ == "__main__":
    sys.exit(main())
