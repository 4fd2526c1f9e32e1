# SPDX-License-Identifier: GPL-3.0-or-later
"""A package from the repositories of this machine, by apt or dnf. Both check its signature; it is not installed."""

from __future__ import annotations

import glob
import os
import re
import shlex
import time

from ...common.errors import DistributionError, Remedy, Shell
from ...host.vendor import Run, program

LOCK_S = 120.0

# A package -> the script that adds its repository to a host. kurrent-latest has the long-term releases too.
_SETUP = {
    "eventstore-oss": "https://packagecloud.io/install/repositories/EventStore/EventStore-OSS/script.{kind}.sh",
    "eventstoredb-ee": "https://packages.eventstore.com/public/eventstore/setup.{kind}.sh",
    "kurrentdb": "https://packages.kurrent.io/public/kurrent-latest/setup.{kind}.sh",
}
_ONLY_FOR_APT = ("eventstore-oss",)
FINGERPRINT = "F2A5 5ECC 8643 7887 F40D 688E E37C EF61 4246 F899"  # of the vendor's key since 15 December 2026
_KEY_ID = FINGERPRINT.replace(" ", "")[-16:]
_UNKNOWN_KEY = re.compile("NO_PUBKEY|Missing key")  # as apt says it with gpgv, and with sqv
_OF_VENDOR = re.compile(rf"{_KEY_ID}|kurrent|packages\.eventstore\.com")
_REPOSITORY = re.compile(r"https://packages\.(?:kurrent\.io|eventstore\.com)/public/[\w-]+")


def fetch(package: str, folder: str, run: Run) -> str:
    """Return the path of an archive with the files of ``package``, such as kurrentdb=26.1.0.

    ``folder`` is empty. A package may have a revision, as in 24.10.4-1.
    """
    by, name = program(), package.partition("=")[0]
    steps, pattern = _plan_dnf(package, folder) if by == "dnf" else _plan_apt(package)
    failures = {} if by else {"": "there is neither apt-get nor dnf"}  # the last error of each kind of step
    if not by:
        steps = []
    for step in steps:
        status, output, errors = run_when_unlocked([by, *step], run, cwd=folder)
        files = glob.glob(os.path.join(glob.escape(folder), pattern))
        if status == 0 and not files and by == "dnf":  # it is installed, and there is nothing to do
            again = ["reinstall" if word == "install" else word for word in step]
            status, output, errors = run_when_unlocked([by, *again], run, cwd=folder)
            files = glob.glob(os.path.join(glob.escape(folder), pattern))
        if status == 0 and files:
            return _convert(files[0], run)
        if status or _UNKNOWN_KEY.search(errors):  # with the old lists, apt only warns of a key
            failures[step[1]] = (errors or output).strip()
    problem = f"{by or 'this host'} cannot get it: {'; '.join(failures.values())}"
    raise explain_new_key(problem, package, name) or DistributionError(
        problem,
        where=package,
        hint="Nothing was unpacked. Add the repository with this version to the host, or set eventstore_archive",
        remedies=advise_to_add(name, by),
    )


def advise_to_add(name: str, by: str) -> list[Remedy]:
    """Return the command that adds the vendor's repository of a package, if there is one for this package manager."""
    if not by or name not in _SETUP or (by == "dnf" and name in _ONLY_FOR_APT):
        return []
    script = _SETUP[name].format(kind="rpm" if by == "dnf" else "deb")
    return [Remedy("To add the vendor's repository", Shell("", f"curl -fsSL {script} | sudo bash"))]


def explain_new_key(said: str, where: str, name: str = "kurrentdb") -> DistributionError | None:
    """Return the error for a host whose apt lacks the vendor's signing key; None if apt says nothing of that."""
    for line in said.splitlines():
        if _UNKNOWN_KEY.search(line) and _OF_VENDOR.search(line):
            found = _REPOSITORY.search(line)
            script = f"{found[0]}/setup.deb.sh" if found else _SETUP.get(name, _SETUP["kurrentdb"]).format(kind="deb")
            purpose = "To get the new key, run the vendor's set-up script again on that host"
            return DistributionError(
                said,
                where=where,
                hint=f"The vendor changed its signing key on 15 December 2026. The new fingerprint is {FINGERPRINT}",
                remedies=[Remedy(purpose, Shell("", f"curl -fsSL {script} | sudo bash"))],
            )
    return None


def run_when_unlocked(command: list[str], run: Run, **options: str) -> tuple[int, str, str]:
    """Run a command, and repeat it while another process, such as a daily update, has apt's lock. dnf waits itself.

    Apt's option DPkg::Lock::Timeout does not count for the lock of the lists (tried with 2.6.1).
    """
    end = time.monotonic() + LOCK_S
    while True:
        status, output, errors = run(command, **options)
        if not status or not is_locked(errors) or time.monotonic() > end:
            return status, output, errors
        time.sleep(LOCK_S / 100)


def is_locked(errors: str) -> bool:
    """Tell whether apt, or dpkg, says that another process has its lock."""
    return bool(re.search("Could not get lock|lock was locked|is locked by another process", errors))


def _plan_apt(package: str) -> tuple[list[list[str]], str]:
    downloads = [["--quiet", "download", package], ["--quiet", "download", f"{package}-*"]]
    return [*downloads, ["--quiet", "update"], *downloads], "*.deb"


def _plan_dnf(package: str, folder: str) -> tuple[list[list[str]], str]:
    """Return the dnf commands that fetch a package, and the pattern of its file.

    ``dnf download`` would need a plugin, and checks no signature; dnf5 knows --destdir only for that one.
    """
    name = package.replace("=", "-")
    step = ["--quiet", "--assumeyes", "install", "--downloadonly", f"--setopt=destdir={folder}", name]
    return [step, ["--refresh", *step]], f"{glob.escape(name)}-*.rpm"


def _convert(path: str, run: Run) -> str:
    """Convert a package to an archive that Python can read, and return its path."""
    source, archive = shlex.quote(path), f"{path}.archive"
    # With a file as its argument, rpm2archive writes PATH.tgz up to 4.18.1, and to its output from then on.
    command = f"rpm2archive - < {source}" if path.endswith(".rpm") else f"dpkg-deb --fsys-tarfile {source}"
    run(f"{command} > {shlex.quote(archive)}", use_unsafe_shell=True, check_rc=True)
    return archive
