# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns a package that Chocolatey has installed into the archive of an inventory."""

from __future__ import annotations

import hashlib
import re
import shutil
import typing as t
import zipfile
from pathlib import Path, PureWindowsPath

from scripts.windows.judge import Failure

PROGRAMS = ("EventStore.ClusterNode.exe", "KurrentDB.exe")
RUNTIME = "vcruntime140_1.dll"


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

    A ``NAME.zip`` next to that directory takes its place: the workflow packs one with Compress-Archive. If the program
    is not in the .nupkg, but came with its installation, the installed files are packed instead.
    """
    name = installed.name
    nupkg, nuspec = installed / f"{name}.nupkg", installed / f"{name}.nuspec"
    if not nupkg.is_file() or not nuspec.is_file():
        raise Failure(f"{installed}: expected {nupkg.name} and {nuspec.name}. Run install_package.ps1 first")
    version = re.search(r"<version>(\d+\.\d+\.\d+)</version>", nuspec.read_text("utf-8"))
    if not version:
        raise Failure(f"{nuspec}: expected a version of three numbers. Install a release")
    if installed.with_name(f"{name}.zip").is_file():
        nupkg = installed.with_name(f"{name}.zip")
    with zipfile.ZipFile(nupkg) as opened:
        names = opened.namelist()
    (report / f"{version[1]}-{nupkg.name}.txt").write_text("\n".join([*names, ""]), encoding="utf-8")

    program = _find_program(names)
    if program:
        return Package(version[1], program, Path(shutil.copyfile(nupkg, folder / f"{version[1]}-{nupkg.name}")))
    files = [path for path in sorted(installed.rglob("*")) if path.is_file() and path.suffix not in (".nupkg", ".zip")]
    program = _find_program(map(str, files))
    if not program:
        raise Failure(f"{installed}: expected {' or '.join(PROGRAMS)} in or below it. Read the output of Chocolatey")
    print(f"{nupkg.name} does not contain {program}, so it cannot be eventstore_archive. Packing {installed}.")
    archive = folder / f"{version[1]}-{name}.zip"
    with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as packed:
        for path in files:
            packed.write(path, path.relative_to(installed))
    return Package(version[1], program, archive)


def make_broken_patch(package: Package, folder: Path) -> Package:
    """Return a later release of the same series whose program cannot start."""
    archive = folder / "broken.zip"
    with zipfile.ZipFile(archive, "w") as packed:
        packed.writestr(package.program, "This is no program.")
    return Package(f"{package.version.rpartition('.')[0]}.99", package.program, archive)


def needs_runtime(package: Package) -> bool:
    """Tell whether the package's DuckDB names a file of the Visual C++ runtime that the package does not have."""
    with zipfile.ZipFile(package.archive) as opened:
        files = {PureWindowsPath(path).name.lower(): path for path in opened.namelist()}
        library = opened.read(files["duckdb.dll"]) if "duckdb.dll" in files else b""
    return RUNTIME.encode() in library.lower() and RUNTIME not in files


def _find_program(paths: t.Iterable[str]) -> str:
    """Return the file name of the node among these paths, or ""."""
    names = {PureWindowsPath(path).name for path in paths}
    return next((program for program in PROGRAMS if program in names), "")
