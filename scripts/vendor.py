# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab with an archive of the vendor in place of the stand-in.

python scripts/vendor.py kurrentdb_26.1.0_amd64.deb    # writes an inventory, and prints the series
"""

from __future__ import annotations

import argparse
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError, EventStoreError  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import archive as archives  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.package import MAGIC  # noqa: E402 -- needs the path

RELEASE = re.compile(r"\d+\.\d+\.\d+(-hotfix\d+)?")
RPM = b"\xed\xab\xee\xdb"
HEAD_BYTES = 64 * 1024  # of a Debian package, with the names of its parts
AS_TAR_GZ = {"rpm2archive": "rpm2archive -", "dpkg-deb": "dpkg-deb --fsys-tarfile /dev/stdin | gzip -1"}
INVENTORY = "archive.yml"
TEXT = """\
# Written by make lab ARCHIVE=…; make clean removes it.
eventstore:
  vars:
    eventstore_version: {version}
    eventstore_archive: {archive}
    eventstore_archive_checksum: {checksum}
"""


def take(archive: str, checksum: str, lab: Path) -> str:
    """Write the inventory for an archive, a path or a URL. Gives its series; empty up to 5.x, for the default lab."""
    if "://" in archive:
        archives.check_url(archive)
        if not checksum:
            raise DistributionError("expected a checksum with an address", where="CHECKSUM", hint="sha256:HEX")
        name = archive.rpartition("/")[2]
    else:
        archive = str(Path(archive).resolve())
        found = archives.compute_checksum(archive)
        if checksum:
            archives.check_checksum(archive, checksum)
        program = _unpacker(archive)
        if program:
            archive = _repacked(Path(archive), program, lab)
            found = archives.compute_checksum(archive)
        checksum = found
        with archives.open_archive(archive) as opened:
            name = f"{opened.top} {Path(archive).name}"
            if not {"eventstored", "kurrentd"} & set(opened.top_level()):
                raise DistributionError(
                    "expected the server's program in its folder",
                    where=archive,
                    hint="Give an archive for Linux, and of 3.x to 5.x the .tar.gz",
                )
    said = RELEASE.search(name)
    if not said:
        raise DistributionError("expected a version in its name", where=archive, hint="Such as kurrentdb_26.1.0.deb")
    version = said[0]
    traits = server_traits.traits(version)
    series = "" if traits.managers else server_traits.parse(version).series
    (lab / series).mkdir(parents=True, exist_ok=True)
    text = TEXT.format(version=version, archive=archive, checksum=checksum)
    text += (
        f"    eventstore_environment: {json.dumps(without_telemetry(version))}\n" if without_telemetry(version) else ""
    )
    (lab / series / INVENTORY).write_text(text, encoding="utf-8")
    return series


def without_telemetry(version: str) -> dict[str, str]:
    """The environment with which a real server reports nothing to the vendor. KurrentDB reads this prefix, too."""
    return {"EVENTSTORE_TELEMETRY_OPTOUT": "true"} if option_set("database", version).find("TelemetryOptout") else {}


def _unpacker(path: str) -> str:
    """The program that unpacks a package, where Python cannot read how it is compressed; else empty."""
    with open(path, "rb") as file:
        head = file.read(HEAD_BYTES)
    if head.startswith(RPM):
        return "rpm2archive"
    return "dpkg-deb" if head.startswith(MAGIC) and b".tar.zst" in head else ""


def _repacked(path: Path, program: str, lab: Path) -> str:
    """The server's files of a package as tar.gz."""
    if not shutil.which(program):
        raise DistributionError(f"{program} is not installed", where=str(path), hint="Install it, or give the .tar.gz")
    said = RELEASE.search(path.name)
    name = f"{re.split('[-_]', path.name)[0]}-v{said[0] if said else ''}"
    if (lab / f"{name}.tar.gz").exists():  # machines hold its checksum
        return str(lab / f"{name}.tar.gz")
    with tempfile.TemporaryDirectory() as folder:
        unpacked = Path(folder, "files.tgz")
        with path.open("rb") as package, unpacked.open("wb") as output:
            subprocess.run(["/bin/sh", "-c", AS_TAR_GZ[program]], stdin=package, stdout=output, check=True)
        with archives.open_archive(str(unpacked), name) as opened:
            tree = Path(folder, name)
            tree.mkdir()
            opened.unpack(tree)
        lab.mkdir(parents=True, exist_ok=True)
        return shutil.make_archive(str(lab / name), "gztar", folder, name)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python scripts/vendor.py")
    parser.add_argument("archive", help="a .deb, .rpm, .tar.gz or .zip, or its address")
    parser.add_argument("--checksum", default="", help="sha256:HEX; needed with an address")
    parser.add_argument("--directory", type=Path, default=ROOT / ".lab", help="default: %(default)s")
    options = parser.parse_args()
    try:
        print(take(options.archive, options.checksum, options.directory))
    except (EventStoreError, OSError) as error:
        print(f"ARCHIVE: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
