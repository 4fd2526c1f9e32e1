# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian packages of the vendor's shape around the lab's node: unit, maintainer scripts, account, link and conffile.

    python -m tests.doubles.packages --version 24.10.14 --output packages    # prints the path of the package

What a package puts on a machine depends on its series: up to 5.x the program is in /usr/bin and the unit in /etc, from
25.0 on all names are those of KurrentDB. Like the vendor's, a package starts nothing, and its removal or upgrade stops
the service and does not start it again.
"""

from __future__ import annotations

import argparse
import shutil
import subprocess
import sys
import tempfile
import typing as t
import zipfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits  # noqa: E402 -- needs the path
from lab import archive  # noqa: E402 -- needs the path

CONFFILE = "---\nRunProjections: None\nClusterSize: 1\n"


@dataclass(frozen=True)
class Shape:
    """Where a package of one series puts what. ``name``: of its service, its directories and its configuration."""

    package: str
    name: str
    executable: str
    user: str
    program: str  # the real file
    unit: str

    @property
    def config(self) -> str:
        return f"/etc/{self.name}/{self.name}.conf"

    @property
    def is_linked(self) -> bool:
        """Whether the program in /usr/bin is a link, which belongs to no package."""
        return not self.program.startswith("/usr/bin/")


def shape(version: str) -> Shape:
    """The shape of the vendor's package of this version."""
    traits = server_traits.traits(version)
    name = traits.unit.partition(".")[0]
    if traits.managers:
        folder, units = "/usr/bin", "/etc/systemd/system"
    else:
        folder, units = f"/usr/share/{name}", "/usr/lib/systemd/system"
    program = f"{folder}/{traits.executable}"
    return Shape(traits.package, name, traits.executable, traits.user, program, f"{units}/{traits.unit}")


def build(output: Path, *, version: str, python: str = "/usr/bin/python3", name: str = "") -> Path:
    """Write the package. ``python`` runs the node on the machine; ``name``: another one for the package."""
    parts = shape(version)
    revision = "-1" if server_traits.traits(version).managers else ""
    output.mkdir(parents=True, exist_ok=True)
    path = output / f"{name or parts.package}_{version}{revision}_amd64.deb"
    with tempfile.TemporaryDirectory() as folder:
        tree = Path(folder) / "tree"
        for place, content, mode in _files(parts, f"{version}{revision}", name or parts.package):
            _write(tree / place.lstrip("/"), content.encode(), mode)
        _add_program(tree, parts, version=version, python=python, scratch=Path(folder))
        tree.chmod(0o755)
        command = ["dpkg-deb", "-Zgzip", "-z1", "--root-owner-group", "--build", str(tree), str(path)]
        subprocess.run(command, check=True, capture_output=True, text=True)
    return path


def _add_program(tree: Path, parts: Shape, *, version: str, python: str, scratch: Path) -> None:
    """The content of the lab's archive, in the folder of the program."""
    built = archive.build(scratch / "archive", version=version, python=python)
    home = (tree / parts.program.lstrip("/")).parent
    with zipfile.ZipFile(built.path) as content:
        for entry in content.infolist():
            name = entry.filename.partition("/")[2]
            if name == parts.executable or parts.is_linked:
                _write(home / name, content.read(entry), entry.external_attr >> 16 & 0o777)
    if parts.is_linked:
        _write(home / "logconfig.json", b'{"Logging": {"LogLevel": {"Default": "Debug"}}}\n', 0o644)


def _files(parts: Shape, version: str, package: str) -> t.Iterator[tuple[str, str, int]]:
    name, user = parts.name, parts.user
    conffiles = [parts.config, *([] if parts.is_linked else [parts.unit])]
    yield parts.config, CONFFILE, 0o644
    yield parts.unit, _unit(parts), 0o644
    yield (
        "DEBIAN/control",
        f"Package: {package}\nVersion: {version}\nArchitecture: amd64\nMaintainer: lab\nProvides: eventstored\n"
        "Depends: libc6\nDescription: the lab's node in the shape of the vendor's package\n",
        0o644,
    )
    yield "DEBIAN/conffiles", "".join(f"{path}\n" for path in conffiles), 0o644
    yield "DEBIAN/preinst", _PREINST.format(name=name, user=user), 0o755
    link = f"ln -sf {parts.program} /usr/bin/{parts.executable}\n" if parts.is_linked else ""
    yield "DEBIAN/postinst", _POSTINST.format(name=name, user=user, link=link), 0o755
    yield "DEBIAN/prerm", f"#!/bin/sh\nsystemctl stop {name}.service || true\n", 0o755
    unlink = f"rm -f /usr/bin/{parts.executable}\n" if parts.is_linked else ""
    yield "DEBIAN/postrm", _POSTRM.format(name=name, user=user, unlink=unlink), 0o755


def _unit(parts: Shape) -> str:
    start = f"echo $$$ > /run/{parts.name}/{parts.name}.pid; exec /usr/bin/{parts.executable}"
    return f"""[Unit]
Description=EventStoreDB Server

[Service]
Type=simple
User={parts.user}
Group={parts.user}
ExecStart=/bin/bash -c '{start}'
PIDFile=/var/run/{parts.name}/{parts.name}.pid
Restart=always
LimitNOFILE=32768

[Install]
WantedBy=multi-user.target
"""


_PREINST = """#!/bin/sh
set -e
getent group {user} >/dev/null || groupadd --system {user}
getent passwd {user} >/dev/null ||
  useradd --system --gid {user} --home-dir /var/log/{name} --no-create-home --shell /usr/sbin/nologin {user}
mkdir -p /var/run/{name} /var/lib/{name} /var/log/{name}
"""
_POSTINST = """#!/bin/sh
set -e
chown -R {user}:{user} /etc/{name} /var/run/{name} /var/lib/{name} /var/log/{name}
{link}ldconfig
"""
_POSTRM = """#!/bin/sh
{unlink}[ "$1" != purge ] || {{ rm -rf /etc/{name}; userdel {user} || true; }}
"""


def _write(path: Path, content: bytes, mode: int) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    path.chmod(mode)


def is_possible() -> bool:
    return shutil.which("dpkg-deb") is not None


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.doubles.packages")
    parser.add_argument("--version", action="append", required=True, help="can be given several times")
    parser.add_argument("--output", type=Path, required=True, help="the folder to write to")
    parser.add_argument("--python", default="/usr/bin/python3", help="what runs the node on the machines")
    options = parser.parse_args()
    for version in options.version:
        kept = [*options.output.glob(f"*_{version}*.deb")]  # one of the vendor: scripts/real_server.py
        print(*kept or [build(options.output, version=version, python=options.python)])


if __name__ == "__main__":
    main()
