# SPDX-License-Identifier: GPL-3.0-or-later
"""A Debian package as an archive, for machines of any distribution: what it would install of the server, and no more.

Installed, a package has one version at a time, and so no rollback; it starts or removes services by its own scripts.
A package is an ar archive of two tar archives, one with its version.
"""

from __future__ import annotations

import io
import tarfile
import typing as t

MAGIC = b"!<arch>\n"
_HEADER_BYTES = 60
_CONTENT = ("usr", "share")  # below it, the directory with the server: eventstore, or kurrentdb


class _Member(io.RawIOBase):
    """A part of an open file."""

    def __init__(self, file: t.BinaryIO, start: int, size: int) -> None:
        self._file, self._start, self._size, self._at = file, start, size, 0

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = io.SEEK_SET) -> int:
        self._at = offset + {io.SEEK_SET: 0, io.SEEK_CUR: self._at, io.SEEK_END: self._size}[whence]
        return self._at

    def readinto(self, buffer: t.Any) -> int:
        self._file.seek(self._start + self._at)
        found = self._file.read(max(0, min(len(buffer), self._size - self._at)))
        buffer[: len(found)] = found
        self._at += len(found)
        return len(found)


def is_package(path: str) -> bool:
    with open(path, "rb") as file:
        return file.read(len(MAGIC)) == MAGIC


def open_package(path: str) -> tuple[tarfile.TarFile, str]:
    """Open the files of a package; also return its name and version, in the form kurrentdb-v26.1.0."""
    file = open(path, "rb")  # noqa: SIM115 closed with the archive
    members = dict(_list_members(file))
    with _open_tar(members, "control") as control:
        lines = [line for info in control if info.name.strip("./") == "control" for line in _read_lines(control, info)]
    fields = dict(line.split(": ", 1) for line in lines if ": " in line)
    version = fields.get("Version", "").partition("-")[0]
    return _open_tar(members, "data"), f"{fields.get('Package', '')}-v{version}"


def find_server_directory(paths: t.Iterable[tuple[str, ...]]) -> tuple[str, ...]:
    """Return the directory of the server among the paths of files: of those in usr/share, the one with the most."""
    below = [path[:3] for path in paths if path[:2] == _CONTENT and len(path) > 3]
    return max(sorted(set(below)), key=below.count, default=_CONTENT)


def _list_members(file: t.BinaryIO) -> t.Iterator[tuple[str, t.BinaryIO]]:
    """Yield name and content of each part: a header of 60 bytes, then the data, padded to an even length."""
    at = len(MAGIC)
    while True:
        file.seek(at)
        header = file.read(_HEADER_BYTES)
        if len(header) < _HEADER_BYTES:
            return
        size = int(header[48:58])
        yield header[:16].decode("ascii").strip(" /"), t.cast("t.BinaryIO", _Member(file, at + _HEADER_BYTES, size))
        at += _HEADER_BYTES + size + size % 2


def _open_tar(members: t.Mapping[str, t.BinaryIO], name: str) -> tarfile.TarFile:
    found = next((member for member in members if member.partition(".")[0] == name), "")
    if found.endswith(".zst"):
        raise ValueError(
            f"{found} is packed with zstd, which Python cannot read; repack it: dpkg-deb -R, then -Zgzip -b"
        )
    if not found:
        raise ValueError(f"it has no {name}.tar, so it is not a Debian package")
    return tarfile.open(fileobj=members[found], mode="r:*")


def _read_lines(archive: tarfile.TarFile, info: tarfile.TarInfo) -> list[str]:
    file = archive.extractfile(info)
    return file.read(64 * 1024).decode("utf-8").splitlines() if file else []
