# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds why a machine has to reboot, whether a reboot has been in vain, and whether the machine reboots by itself."""

from __future__ import annotations

import configparser
import contextlib
import os
import re
import shutil
import typing as t
from pathlib import Path

from ...host import procfs
from ...host.vendor import Run, program

# Debian: its maintainers' scripts leave the file, and next to it the packages that ask for the reboot.
REBOOT_REQUIRED = Path("/run/reboot-required")
KERNELS = Path("/boot")
DNF_AUTOMATIC = Path("/etc/dnf/automatic.conf")

# Processes keep the old version of these until the next boot.
_CORE = ("glibc", "systemd", "dbus", "dbus-broker", "linux-firmware", "microcode_ctl")
# Words in the release of a kernel that name the distribution's release, and not the kind of the kernel.
_OF_DISTRIBUTION = frozenset({"deb", "bpo", "el", "fc", "amzn"})
_YES = ("true", "yes", "1", "on", "enable")


def find_reboot_reasons(run: Run) -> list[str]:
    """Explain why the system asks for a reboot; empty if it does not."""
    found = []
    if REBOOT_REQUIRED.exists():
        by = REBOOT_REQUIRED.with_name(f"{REBOOT_REQUIRED.name}.pkgs")
        names = sorted(set(by.read_text(encoding="utf-8").split())) if by.exists() else []
        found.append(f"{REBOOT_REQUIRED} is there" + (f", for {', '.join(names)}" if names else ""))
    found += _ask_rpm(run)
    kernel = _find_waiting_kernel()
    if kernel and not _was_there_at_boot(kernel):
        found.append(f"it runs kernel {os.uname().release}, and {kernel} is installed")
    return found


def find_skipped_kernel() -> str:
    """Return a newer kernel that the last boot has passed over, as the next one would; empty if there is none."""
    kernel = _find_waiting_kernel()
    return kernel if kernel and _was_there_at_boot(kernel) else ""


def _ask_rpm(run: Run) -> list[str]:
    """Ask needs-restarting, as a command or as the plugin of dnf; if neither works, ask rpm what was updated."""
    commands = [["needs-restarting"]] if shutil.which("needs-restarting") else []
    commands += [["dnf", "--disablerepo=*", "needs-restarting"]] if program() == "dnf" else []
    for command in commands:
        status, output, _errors = run([*command, "--reboothint"])
        if status == 0:
            return []
        if "Reboot is required" in output:  # any error ends with 1, too
            updated = re.findall(r"^ +\* (\S+)", output, re.MULTILINE)
            return [f"needs-restarting names {', '.join(updated) or 'a reason'}"]
    if not commands:
        return []
    _status, output, _errors = run(["rpm", "--query", "--queryformat=%{NAME} %{INSTALLTIME}\n", *_CORE])
    installed = re.findall(r"^(\S+) (\d+)$", output, re.MULTILINE)
    updated = sorted({name for name, time in installed if int(time) > _read_boot_time()})
    return [f"updated since the boot: {', '.join(updated)}"] if updated else []


def _read_boot_time() -> float:
    """Return the start time of the first process: in a container, the kernel's boot time is that of the host."""
    return procfs.started_at(1) or 0.0


def _find_waiting_kernel() -> str:
    return find_newer_kernel(os.uname().release, [path.name for path in KERNELS.glob("vmlinuz-*")])


def _was_there_at_boot(release: str) -> bool:
    """Tell whether a kernel and its initrd are older than the boot.

    It goes by the inodes' time, as packages give their files old ones; an interrupted update writes the initrd later.
    """
    return all(path.lstat().st_ctime < _read_boot_time() for path in KERNELS.iterdir() if release in path.name)


def find_newer_kernel(runs: str, images: t.Iterable[str]) -> str:
    """Return the newest kernel of the same kind, such as cloud-amd64, if it is newer than ``runs``; else ""."""
    releases = [image.partition("-")[2] for image in images]
    newer = [
        release
        for release in releases
        if _parse_kind(release) == _parse_kind(runs) and _make_sort_key(release) > _make_sort_key(runs)
    ]
    return max(newer, key=_make_sort_key, default="")


def _parse_kind(release: str) -> list[str]:
    return [word for word in re.findall(r"[a-z]+", release) if word not in _OF_DISTRIBUTION]


def _make_sort_key(release: str) -> list[tuple[int, str]]:
    """Return a sort key as rpm has it: numbers by their value, and a number is newer than a word."""
    return [(int(part), "") if part.isdigit() else (-1, part) for part in re.findall(r"[a-z]+|\d+", release)]


def read_unattended_reboot(run: Run) -> str:
    """Return the time at which automatic updates reboot the machine, ``now`` if right after them; empty if never."""
    if program() == "dnf":
        return "now" if _dnf_reboots(run) else ""
    if program() != "apt-get":
        return ""
    _status, output, _errors = run(["apt-config", "dump", "--format=%f=%v%n", "Unattended-Upgrade"])
    options = dict(line.partition("=")[::2] for line in output.splitlines())
    wants = options.get("Unattended-Upgrade::Automatic-Reboot", "").lower() in _YES
    return options.get("Unattended-Upgrade::Automatic-Reboot-Time", "now") if wants else ""


def _dnf_reboots(run: Run) -> bool:
    """Tell whether a timer lets dnf-automatic install updates, and reboot (from dnf 4.15 on)."""
    options = configparser.ConfigParser(interpolation=None, strict=False)
    with contextlib.suppress(configparser.Error, UnicodeDecodeError):  # dnf-automatic does not run then
        options.read(DNF_AUTOMATIC, "utf-8")
    if options.get("commands", "reboot", fallback="never") == "never" or not shutil.which("systemctl"):
        return False
    timers = ["dnf-automatic-install.timer"]  # installs, whatever the file says
    if options.get("commands", "apply_updates", fallback="").lower() in _YES:
        timers += ["dnf-automatic.timer", "dnf5-automatic.timer"]
    return any(run(["systemctl", "--quiet", "is-enabled", timer])[0] == 0 for timer in timers)
