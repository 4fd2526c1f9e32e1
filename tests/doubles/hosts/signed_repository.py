# SPDX-License-Identifier: GPL-3.0-or-later
"""An apt repository in place of the vendor's. It is signed with a new key, which apt checks."""

from __future__ import annotations

import hashlib
import sys
import typing as t
from email.utils import formatdate
from pathlib import Path

from tests.doubles.hosts.company import HERE, on, run

PACKAGES = Path("/run/vendor")  # in the box
FOLDER = "/srv/vendor"  # on a machine
SOURCE = f"deb [signed-by={FOLDER}/key.gpg] copy:{FOLDER} ./\n"


def publish(*versions: str) -> None:
    """Make the repository, with the packages of these versions."""
    keys = Path("/run/vendor-keys")
    for version in versions:
        run(sys.executable, "-m", "tests.doubles.packages", "--version", version, "--output", PACKAGES)
    index = run("env", "--chdir", PACKAGES, "dpkg-scanpackages", "--multiversion", ".").encode()
    (PACKAGES / "Packages").write_bytes(index)
    release = f"Date: {formatdate(usegmt=True)}\nSHA256:\n {hashlib.sha256(index).hexdigest()} {len(index)} Packages\n"

    keys.mkdir(mode=0o700)
    gpg = ("gpg", "--homedir", keys, "--batch")
    run(*gpg, "--passphrase", "", "--quick-generate-key", "Test repository", "ed25519", "sign", "never")
    run(*gpg, "--output", PACKAGES / "key.gpg", "--export")
    run(*gpg, "--output", PACKAGES / "InRelease", "--clearsign", text=release)


def add_repository(hosts: t.Iterable[str]) -> None:
    """Give these machines the repository and its key, as the vendor's set-up script would."""
    for host in hosts:
        on(host, f"mkdir -p {FOLDER}; cat >/etc/apt/sources.list.d/vendor.list", SOURCE)
        run("sh", "-c", f"tar -C {PACKAGES} -c . | {HERE}/machine exec {host} tar -x -C {FOLDER}")
