# SPDX-License-Identifier: GPL-3.0-or-later
"""What a stand-in machine runs in truth, and an archive shaped as the vendor's for Windows, with empty programs.

``python -m tests.doubles.windows.software DIR`` writes that archive and next to it ``.sha256``.
"""

from __future__ import annotations

import functools
import hashlib
import sys
import typing as t
import zipfile
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import zipapp
from lab import archive

MANAGER = Path(__file__).resolve().parents[3] / "es_manager"
NAMES = ("EventStore.ClusterNode.exe", "EventStore.WindowsManager.exe")
STAND_IN = b"This stands in for a program of the vendor's; tests.doubles.windows does what it would do.\r\n"
VERSION = "3.4.0"


class Programs(t.NamedTuple):
    manager: Path
    node: Path


@functools.cache
def programs(folder: Path) -> Programs:
    """The built-in manager and the lab's database node, made in a folder."""
    folder.mkdir(parents=True, exist_ok=True)
    manager = folder / "es-manager.pyz"
    zipapp.build(manager, package=MANAGER, main="es_manager.__main__:main", interpreter=sys.executable)
    return Programs(manager, node(folder, VERSION))


@functools.cache
def node(folder: Path, version: str) -> Path:
    """The lab's database node of a version, made in a folder."""
    built = archive.build(folder, version=version, python=sys.executable).path
    made = folder / f"node-{version}"
    with zipfile.ZipFile(built) as opened:
        made.write_bytes(opened.read(f"{built.stem}/{server_traits.traits(version).executable}"))
    made.chmod(0o755)
    return made


def version_next_to(manager: Path) -> str:
    """Of the node in the folder of a manager."""
    program = manager.with_name(NAMES[0])
    return program.read_text("ascii") if program.is_file() else VERSION


def windows_archive(folder: Path, version: str = VERSION) -> Path:
    """The file of the node says its version. From 20.6 on there is no manager."""
    path = folder / f"EventStore-Lab-Windows-v{version}.zip"
    traits = server_traits.traits(version)
    files = {traits.windows_executable: version.encode(), **({NAMES[1]: STAND_IN} if traits.managers else {})}
    with zipfile.ZipFile(path, "w") as made:
        for name, content in files.items():
            made.writestr(zipfile.ZipInfo(name, archive.TIMESTAMP), content)
    digest = hashlib.sha256(path.read_bytes()).hexdigest()
    path.with_name(f"{path.name}.sha256").write_text(f"{digest}\n")
    return path


if __name__ == "__main__":
    print(windows_archive(Path(sys.argv[1])))
