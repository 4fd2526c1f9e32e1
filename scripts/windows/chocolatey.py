# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns a package that Chocolatey has installed into the archive of an inventory."""

from __future__ import annotations

import hashlib
import re
import shutil
import typing as t
import zipfile
from pathlib import Path, PurePosixPath

from scripts.windows.judge import Failure

PROGRAMS = ("EventStore.ClusterNode.exe", "KurrentDB.exe")


class Package(t.NamedTuple):
    """A release of the server. ``program``: the file name of its node."""

    version: str
    program: str
    archive: Path

    def list_variables(self) -> dict[str, str]:
        """Return the variables of an inventory that deploys this package."""
        return {
            "eventstore_version": self.version,
            "eventstore_archive": str(self.archive),
            "eventstore_archive_checksum": f"sha256:{hashlib.sha256(self.archive.read_bytes()).hexdigest()}",
        }


def take_package(installed: Path, folder: Path, report: Path) -> Package:
    """Copy the .nupkg of Chocolatey's ``lib/NAME`` to ``folder``, and list its files in ``report``.

    If the program is not in the .nupkg, but came with its installation, the installed files are packed instead.
    """
    name = installed.name
    nupkg, nuspec = installed / f"{name}.nupkg", installed / f"{name}.nuspec"
    if not nupkg.is_file() or not nuspec.is_file():
        raise Failure(f"{installed}: expected {nupkg.name} and {nuspec.name}. Run install_package.ps1 first")
    version = re.search(r"<version>(\d+\.\d+\.\d+)</version>", nuspec.read_text("utf-8"))
    if not version:
        raise Failure(f"{nuspec}: expected a version of three numbers. Install a release")
    with zipfile.ZipFile(nupkg) as opened:
        names = opened.namelist()
    (report / f"{nupkg.name}.txt").write_text("\n".join([*names, ""]), encoding="utf-8")

    program = _find_program(names)
    if program:
        return Package(version[1], program, Path(shutil.copyfile(nupkg, folder / nupkg.name)))
    files = [path for path in sorted(installed.rglob("*")) if path.is_file() and path.suffix not in (".nupkg", ".zip")]
    program = _find_program(map(str, files))
    if not program:
        raise Failure(f"{installed}: expected {' or '.join(PROGRAMS)} in or below it. Read the output of Chocolatey")
    print(f"{nupkg.name} does not contain {program}, so it cannot be eventstore_archive. Packing {installed}.")
    archive = folder / f"{name}.zip"
    with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as packed:
        for path in files:
            packed.write(path, path.relative_to(installed))
    return Package(version[1], program, archive)


def _find_program(paths: t.Iterable[str]) -> str:
    """Return the file name of the node among these paths, or ""."""
    names = {PurePosixPath(path).name for path in paths}
    return next((program for program in PROGRAMS if program in names), "")
