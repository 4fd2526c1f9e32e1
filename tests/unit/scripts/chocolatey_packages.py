# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages as Chocolatey leaves them in its lib. The shape is inferred from the paths in the vendor's documents."""

from __future__ import annotations

import pathlib
import zipfile

PROGRAMS = {
    "eventstoredb-ee": "eventstoredb-{}-ee-windows.x64/EventStore.ClusterNode.exe",
    "kurrentdb": "kurrentdb-{}-windows.x64/KurrentDB.exe",
}


def install_package(lib: pathlib.Path, name: str, version: str, *, downloads: bool = False) -> pathlib.Path:
    """Create lib/NAME. With ``downloads`` the program is not in the .nupkg. The program's file has its version."""
    folder = lib / name
    files = {
        f"{name}.nuspec": f"<package><metadata><id>{name}</id><version>{version}</version></metadata></package>",
        "tools/chocolateyinstall.ps1": "",
    }
    program = {PROGRAMS[name].format(version): version}
    if version.startswith("26.0."):
        program[PROGRAMS[name].format(version).replace("KurrentDB.exe", "duckdb.dll")] = "MZ VCRUNTIME140_1.dll"
    for path, text in {**files, **program}.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)
    packed = {"[Content_Types].xml": "<Types/>", "_rels/.rels": "", **files, **({} if downloads else program)}
    with zipfile.ZipFile(folder / f"{name}.nupkg", "w") as nupkg:
        for path, text in packed.items():
            nupkg.writestr(path, text)
    return folder


def compress(folder: pathlib.Path) -> None:
    """Pack the files of a directory next to it, as Compress-Archive of Windows PowerShell 5.1 does."""
    with zipfile.ZipFile(folder.with_name(f"{folder.name}.zip"), "w") as packed:
        for path in filter(pathlib.Path.is_file, folder.rglob("*")):
            packed.writestr("\\".join(path.relative_to(folder).parts), path.read_bytes())
