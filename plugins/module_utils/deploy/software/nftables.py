# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs the package nftables, whose own service stays off."""

from __future__ import annotations

import subprocess

from ...host import programs, vendor
from .repositories import run_when_unlocked

_INSTALL_S = 600.0


def install(*, download_only: bool) -> str:
    """Return why it cannot be installed; empty on success. A dry run downloads it, which shows that a source has it."""
    manager = vendor.program()
    if not manager:
        return "this host has neither apt-get nor dnf"
    if manager == "apt-get":
        run_when_unlocked(["apt-get", "--quiet", "update"], _run)  # the lists at hand may do
        options = ["--assume-yes", "--no-install-recommends", "--no-remove", *["--download-only"] * download_only]
    else:
        options = ["--assumeyes", *["--downloadonly"] * download_only]
    code, output, errors = run_when_unlocked([manager, "-q", *options, "install", "nftables"], _run)
    if code == 0:
        return ""
    return (errors or output).strip().rpartition("\n")[2] or f"{manager} exited with code {code}"


def _run(command: list[str]) -> tuple[int, str, str]:
    # After an installation, needrestart would restart every service that has an outdated library.
    quiet = {"DEBIAN_FRONTEND": "noninteractive", "NEEDRESTART_SUSPEND": "1"}
    try:
        return programs.run(command, environment={**programs.make_plain_environment(), **quiet}, timeout_s=_INSTALL_S)
    except subprocess.TimeoutExpired:
        return 1, "", f"{command[0]} did not finish within {_INSTALL_S:g} s"
