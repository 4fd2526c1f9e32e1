# SPDX-License-Identifier: GPL-3.0-or-later
"""The updates of the distribution, which leave out the database's own package."""

from __future__ import annotations

import fnmatch
import os
import re
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ...common.errors import DistributionError
from ...host.vendor import DATABASE, Run, program
from .repositories import explain_new_key, is_locked, run_when_unlocked

# There only where needrestart is installed. It restarts services after updates, and does not ask the cluster.
NEEDRESTART = Path("/etc/needrestart/conf.d")
OS_RELEASE = Path("/etc/os-release")
RELEASEVER = Path("/etc/dnf/vars/releasever")

_APT = (
    *("apt-get", "--quiet", "--assume-yes", "--with-new-pkgs"),
    *("--option=Dpkg::Options::=--force-confdef", "--option=Dpkg::Options::=--force-confold"),
)
_INSTALLED = re.compile(r"^Inst (\S+)(?: \[(\S+)\])? \((\S+)", re.MULTILINE)
_CONFIGURED = re.compile(r"^Conf (\S+)", re.MULTILINE)
_KEPT_BACK = re.compile(r"^The following packages have been kept back:\n((?: .*\n)+)", re.MULTILINE)
# dnf pads the last column, and breaks the line after a long name. Indented lines are packages that others replace.
_LISTED = re.compile(r"^(\S+)\.\w+\s+(\S*\d\S*-\S+)\s+\S+ *$", re.MULTILINE)
_NO_SKIP = "--setopt=*.skip_if_unavailable=0"


def hold(packages: t.Sequence[str], run: Run) -> None:
    """Let no upgrade replace these packages; unattended-upgrades leaves them out, too."""
    if packages:
        _run_checked(["apt-mark", "hold", *packages], run)


@dataclass(frozen=True)
class Updates:
    """The updates of a machine.

    ``pending``: such as ``libc6 2.36-9 to 2.36-10``. ``kept_back``: not installed by apt.
    """

    pending: list[str]
    kept_back: list[str] = field(default_factory=list)


def find_updates(run: Run) -> Updates:
    """Fetch the package lists, and read the updates; raise DistributionError if a source or the lock is unavailable."""
    by = program()
    if by == "apt-get":
        _fetch_lists(run)
        _await_lock(run)
        return _ask_apt(run)
    if by == "dnf":
        return _ask_dnf(run, "--refresh")
    raise DistributionError(
        "there is neither apt-get nor dnf on this host",
        where="updates",
        hint="Nothing was changed. Set the hook patch in eventstore_turn to task files that update it",
    )


def _fetch_lists(run: Run) -> None:
    """Update the package lists. Without Error-Mode, which apt before 2.1.16 ignores, a dead source only warns."""
    command = ["apt-get", "--quiet", "--option=APT::Update::Error-Mode=any", "update"]
    status, output, errors = run_when_unlocked(command, run)
    if status or "Failed to fetch" in errors:
        raise explain_new_key(errors.strip(), "apt-get update") or _explain_failure("apt-get update", output, errors)


def _await_lock(run: Run) -> None:
    """Wait for another update, such as the daily one, while the node still runs. Other faults are for ``install``."""
    status, output, errors = run_when_unlocked(["apt-get", "--quiet", "check"], run)
    if status and is_locked(errors):
        raise _explain_failure("apt-get check", output, errors)


def _ask_apt(run: Run) -> Updates:
    steps = _run_checked([*_APT, "--simulate", "upgrade"], run)
    found = {
        name: f"{name} {before} to {after}" if before else f"{name} {after}"
        for name, before, after in _INSTALLED.findall(steps)
    }
    unpacked = [name for name in _CONFIGURED.findall(steps) if name not in found]  # by a run that was killed
    kept = "".join(_KEPT_BACK.findall(steps)).split()
    others = [name for name in kept if not any(fnmatch.fnmatch(name, pattern) for pattern in DATABASE)]
    return Updates([*found.values(), *unpacked], others)


def _ask_dnf(run: Run, *options: str) -> Updates:
    status, output, errors = run(["dnf", "--quiet", *options, _NO_SKIP, "check-update", *_list_dnf_excludes()])
    if status not in (0, 100):  # 100: there are some
        raise _explain_failure("dnf check-update", output, errors)
    listed = [f"{name} {version}" for name, version in dict.fromkeys(_LISTED.findall(output))]
    return Updates((listed or ["(dnf does not name them)"]) if status else [])


def install(run: Run) -> None:
    """Install what is pending; DistributionError if some of it is left. Changed files of the configuration stay."""
    if program() == "apt-get":
        _run_checked(
            ["dpkg", "--force-confdef", "--force-confold", "--configure", "-a"], run
        )  # apt would only ask for it
        _run_checked([*_APT, "upgrade"], run)
        left = _ask_apt(run).pending
    else:
        # Without --best, dnf passes over an update whose dependencies are missing, and succeeds.
        _run_checked(["dnf", "--assumeyes", _NO_SKIP, *_list_dnf_excludes(), "upgrade"], run)
        left = _ask_dnf(run).pending
    if left:
        raise DistributionError(
            f"succeeded, but has not installed {', '.join(left)}",
            where=f"{program()} upgrade",
            hint="Run that command on the host to see why. Correct it, or exclude these packages, and run it again",
        )


def sync(run: Run) -> None:
    """Bring installed updates to the disk: neither rpm nor the scripts of packages sync their files."""
    _run_checked(["sync", "--file-system", *filter(os.path.isdir, ("/", "/boot", "/usr", "/var"))], run)


def explain_pinned_release() -> str:
    """Explain why this machine sees no updates although there are some; empty if it sees them."""
    text = OS_RELEASE.read_text("utf-8", "replace") if OS_RELEASE.is_file() else ""
    if not re.search(r'(?m)^ID="?amzn"?$', text) or program() != "dnf" or RELEASEVER.exists():
        return ""
    return (
        "Amazon Linux is pinned to the release of its image, and dnf shows no updates from later releases. Write "
        f"latest, or the release that you want, into {RELEASEVER}"
    )


def find_unprotected(services: t.Iterable[str]) -> dict[Path, str]:
    """Return the files with which needrestart leaves these services alone, where they are missing."""
    if not NEEDRESTART.is_dir():
        return {}
    texts = {
        NEEDRESTART / f"{name}.conf": f"$nrconf{{override_rc}}{{qr(^{re.escape(name)}\\.service$)}} = 0;\n"
        for name in services
    }
    return {path: text for path, text in texts.items() if not path.is_file() or path.read_text("utf-8") != text}


def _list_dnf_excludes() -> list[str]:
    return [f"--exclude={pattern}" for pattern in DATABASE]


def _run_checked(command: t.Sequence[str], run: Run) -> str:
    status, output, errors = run_when_unlocked([*command], run)
    if status:
        raise _explain_failure(f"{command[0]} {command[-1]}", output, errors)
    return output


def _explain_failure(command: str, output: str, errors: str) -> DistributionError:
    return DistributionError(
        (errors or output).strip(), where=command, hint="Correct this on the host, and run it again"
    )
