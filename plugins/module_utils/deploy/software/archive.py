# SPDX-License-Identifier: GPL-3.0-or-later
"""An archive of software, zip, tar.gz or deb.

Pure Python, so that a host needs neither unzip nor tar. An archive is refused that could write outside its
directory, or that holds what software does not: devices, pipes, two files of one name.
"""

from __future__ import annotations

import contextlib
import errno
import hashlib
import itertools
import lzma
import os
import re
import stat
import struct
import tarfile
import typing as t
import zipfile
import zlib
from dataclasses import dataclass, replace
from pathlib import Path
from urllib.parse import urlsplit

from ...common.errors import DistributionError
from ...common.secret import has_credentials
from ...common.versions import is_newer, parse_release
from . import executables
from . import package as deb

MAX_BYTES = 4 * 1024**3
MAX_ENTRIES = 100_000
MAX_LINK_BYTES = 4096

REFUSED = (
    "Nothing was unpacked. Download the archive again from its vendor, and compare its checksum with the published one"
)
MAX_LINK_HOPS = 40  # as Linux
_REPACK = "Unpack it, and pack its files as tar.gz or zip"
_USE_TAR = ". Up to 5.0, use the vendor's tar file, because its packages keep the program in /usr/bin"
_FIRST_WITHOUT_ZIP = "26.0.0"
_CHOCOLATEY = r"C:\ProgramData\chocolatey\lib\kurrentdb"  # as in the vendor's manual
# The server's directory in the vendor's Chocolatey packages: eventstoredb-24.10.6-ee-windows.x64. Its tar archives
# for Linux are assumed to follow that pattern.
_PLATFORM_RELEASE = re.compile(r"-([0-9]+\.[0-9]+\.[0-9]+)(?:-ee)?-(?:windows|linux)[.-]")
# The first bytes of a whole file that is not unpacked here -> what it is, and what to do.
_OTHER_FORMATS = {
    b"\xed\xab\xee\xdb": (
        "an rpm package",
        "Use the vendor's Debian package of this version, which is unpacked on any distribution. Or put the rpm "
        "into a repository of the hosts, and set eventstore_archive: package",
    ),
    b"\xd0\xcf\x11\xe0": ("a Windows installer", "Use the vendor's zip archive of this version"),
    b"\x28\xb5\x2f\xfd": ("packed with zstd", _REPACK),
    b"7z\xbc\xaf": ("a 7z archive", _REPACK),
}
# What the standard library raises for damaged content; zipfile and tarfile IndexError for odd names and fields.
_DAMAGED = (
    *(EOFError, IndexError, KeyError, NotImplementedError, OverflowError, RuntimeError, ValueError),
    *(lzma.LZMAError, struct.error, tarfile.TarError, zipfile.BadZipFile, zlib.error),
)
# Of gzip, of a seek to where nothing is, of names that exclude each other. Others are errors of the disk.
_OF_THE_ARCHIVE = (None, errno.EINVAL, errno.EEXIST, errno.ENOENT, errno.ENOTDIR, errno.ENAMETOOLONG)


@dataclass(frozen=True)
class Entry:
    """A file, a directory or a symbolic link; ``path`` is below the directory to unpack to."""

    path: tuple[str, ...]
    kind: str  # file, directory, link
    mode: int
    size: int
    target: str  # of a link
    source: t.Any  # ZipInfo or TarInfo

    def __str__(self) -> str:
        return "/".join(self.path)


class Archive:
    """An open archive.

    ``top``: the directory that holds all the rest, which is left out of their paths; "" if there is none.
    """

    def __init__(self, path: str, opened: zipfile.ZipFile | tarfile.TarFile, package: str = "") -> None:
        """Read and check the entries. ``package``: name and version of a package, of which only the server counts."""
        self._path = path
        self._opened = opened
        self._is_package = bool(package)
        entries = _list_zip(path, opened) if isinstance(opened, zipfile.ZipFile) else _list_tar(path, opened)
        raw = list(itertools.islice(entries, MAX_ENTRIES + 1))
        if len(raw) > MAX_ENTRIES:
            raise DistributionError(f"has more than {MAX_ENTRIES} entries", where=path, hint=REFUSED)
        below = deb.find_server_directory(entry.path for entry in raw) if package else _find_top(raw)
        self.top = package or "".join(below)
        self.entries = _strip_top(below, raw)
        self.size = sum(entry.size for entry in self.entries)
        if self.size > MAX_BYTES:
            raise DistributionError(
                f"unpacks to {self.size} bytes; at most {MAX_BYTES} are accepted", where=path, hint=REFUSED
            )
        links = {entry.path: entry for entry in self.entries if entry.kind == "link"}
        for link in links.values():
            if _leads_outside(link, links):
                raise _make_refusal(path, str(link), f"is a link to {link.target!r}, which leads elsewhere")

    def top_level(self) -> list[str]:
        """List the top-level names that will be unpacked; those of directories end in a slash."""
        directories = {entry.path[0] for entry in self.entries if len(entry.path) > 1 or entry.kind == "directory"}
        return sorted({f"{name}/" if name in directories else name for name in (e.path[0] for e in self.entries)})

    def require(self, executable: str) -> None:
        """Refuse an archive without the program. In a Chocolatey package, the program's directory becomes ``top``."""
        wanted = tuple(executable.split("/"))
        below = _find_chocolatey_directory(self.entries, wanted)
        if below:
            self.top = "/".join(filter(None, (self.top, *below)))
            self.entries = _strip_top(below, self.entries)
        if not any(entry.path == wanted and entry.kind == "file" for entry in self.entries):
            hint = "Check that the archive is for this operating system, and that executable is right"
            raise DistributionError(
                f"has no file {executable}; it contains {', '.join(self.top_level()[:20]) or 'nothing'}",
                where=self._path,
                hint=f"Nothing was unpacked. {hint}{_USE_TAR if self._is_package else ''}",
            )

    def require_zip(self, executable: str, version: str) -> None:
        """Refuse what Windows cannot unpack by itself: anything but a zip file, and a zip file inside another."""
        names = [entry.path[-1] for entry in self.entries if entry.kind == "file"]
        inner = [name for name in names if name.endswith(".zip")]
        with open(self._path, "rb") as file:
            is_zip = file.read(2) == b"PK"
        if not is_zip:
            problem = "is not a zip file, and Windows unpacks no other kind"
        elif inner and executable.rpartition("/")[2] not in names:
            problem = f"has no file {executable}, but another zip file, {inner[0]}"
        else:
            return
        raise DistributionError(problem, where=self._path, hint=f"Nothing was unpacked. {_advise_zip(version)}")

    def read_head(self, executable: str) -> bytes:
        """Return the first bytes of the program; none if the archive lacks it."""
        for entry in self.entries:
            if str(entry) == executable and entry.kind == "file":
                with _translate_errors(self._path, executable), self._open(entry) as source:
                    return source.read(executables.HEAD_BYTES)
        return b""

    def require_runnable(self, executable: str) -> None:
        """Refuse an archive whose program cannot start on this Linux machine."""
        if misfit := executables.explain_misfit(self.read_head(executable)):
            hint = f"Nothing was unpacked. {executables.REMEDY}"
            raise DistributionError(f"{executable} {misfit}", where=self._path, hint=hint)

    def require_version(self, version: str) -> None:
        """Refuse an archive whose top directory names another version, as the vendor's do: EventStore-OSS-Linux-v4.1.4.

        ``version`` may be any name, and says nothing then; of a hotfix the directory may name what it is one of.
        """
        of_platform = _PLATFORM_RELEASE.search(self.top)
        named = of_platform[1] if of_platform else self.top.rpartition("-v")[2]
        wanted, found = parse_release(version), parse_release(named)
        if wanted and found and wanted[:3] != found[:3]:
            raise DistributionError(
                f"is the archive of another version: expected {version}, found {self.top}",
                where=self._path,
                hint="Nothing was unpacked. Set eventstore_version to the version of the archive, or set the archive "
                "of this version",
            )

    def unpack(self, directory: Path) -> None:
        """Write everything to an empty directory; DistributionError where a part belongs elsewhere."""
        links = {directory.joinpath(*entry.path): entry for entry in self.entries if entry.kind == "link"}
        for entry in self.entries:
            target = directory.joinpath(*entry.path)
            with _translate_errors(self._path, str(entry), writes=True):
                target.parent.mkdir(parents=True, exist_ok=True)
                if entry.kind == "directory":
                    target.mkdir(exist_ok=True)
                elif entry.kind == "file":
                    self._write(entry, target)
        # Links last: nothing is written through them, as each directory on the way to a file or a link is there.
        for path, entry in links.items():
            with _translate_errors(self._path, str(entry), writes=True):
                path.symlink_to(entry.target)
        for path, entry in links.items():
            if directory.resolve() not in (Path(os.path.realpath(path)), *Path(os.path.realpath(path)).parents):
                raise _make_refusal(self._path, str(entry), f"is a link to {entry.target!r}, which leads elsewhere")
        for folder, _directories, _files in os.walk(directory):
            os.chmod(folder, 0o755)  # noqa: S103 the service's user reads it

    def _write(self, entry: Entry, target: Path) -> None:
        with open(target, "xb") as file:
            file.writelines(self._read_blocks(entry))
            if file.tell() != entry.size:
                raise ValueError(f"it should have {entry.size} bytes and has {file.tell()}")
            os.fchmod(file.fileno(), entry.mode)

    def _read_blocks(self, entry: Entry) -> t.Iterator[bytes]:
        with _translate_errors(self._path, str(entry)), self._open(entry) as source:
            while block := source.read(1024 * 1024):
                yield block

    def _open(self, entry: Entry) -> t.IO[bytes]:
        if isinstance(self._opened, zipfile.ZipFile):
            return self._opened.open(entry.source)
        return t.cast("t.IO[bytes]", self._opened.extractfile(entry.source))


@contextlib.contextmanager
def open_archive(path: str, package: str = "") -> t.Iterator[Archive]:
    """Open an archive; DistributionError where it is damaged, or has what software has not.

    ``package``: name and version, if it has the files of one. A Debian package says both itself.
    """
    with _translate_errors(path, "it as zip, tar.gz or deb"):
        _refuse_other_formats(path)
        opened: zipfile.ZipFile | tarfile.TarFile
        if deb.is_package(path):
            opened, package = deb.open_package(path)
        else:
            # A zip is recognised by its end, which can also be the last file of a tar.
            is_zip = zipfile.is_zipfile(path) and not tarfile.is_tarfile(path)
            opened = zipfile.ZipFile(path) if is_zip else tarfile.open(path, "r:*")  # noqa: SIM115 closed below
    with opened:
        with _translate_errors(path, "its entries"):
            archive = Archive(path, opened, package)
        yield archive


def _advise_zip(version: str) -> str:
    """Say how to get the zip file for Windows. From 26.0 on, the vendor names only its package for Chocolatey."""
    release = parse_release(version)
    if not release or is_newer(_FIRST_WITHOUT_ZIP, version):
        return "Use the vendor's zip file for Windows"
    install = f"choco install kurrentdb --version={release}"
    pack = f"Compress-Archive {_CHOCOLATEY}\\kurrentdb-{release}-windows.x64 kurrentdb-{release}.zip"
    return f"To make the zip file, run `{install}` and `{pack}` on any Windows computer. Use that file and its checksum"


def _refuse_other_formats(path: str) -> None:
    with open(path, "rb") as file:
        found = _OTHER_FORMATS.get(file.read(4))
    if found:
        kind, remedy = found
        raise DistributionError(
            f"is {kind}; expected zip, tar.gz or deb", where=path, hint=f"Nothing was unpacked. {remedy}"
        )


def _leads_outside(link: Entry, links: t.Mapping[tuple[str, ...], Entry]) -> bool:
    """Tell whether the file system would leave the directory on its way along this link, also through other links."""
    place: list[str] = []
    ahead, hops = list(link.path), 0
    while ahead and hops <= MAX_LINK_HOPS:
        part = ahead.pop(0)
        if part == "..":
            if not place:
                return True
            place.pop()
        elif (*place, part) in links:
            target = links[(*place, part)].target
            if target.startswith("/"):
                return True
            ahead[:0], hops = target.split("/"), hops + 1
        elif part not in ("", "."):
            place.append(part)
    return False


def check_url(address: str) -> None:
    """Refuse what is no address, or holds a password; the error shows nothing of it."""
    try:
        url = urlsplit(address)
        is_plain = url.scheme in ("http", "https") and bool(url.hostname) and not has_credentials(address)
    except ValueError:
        is_plain = False
    if not is_plain:
        raise DistributionError(
            "url is not an http or https address, or contains a user or a password",
            hint="Use https://HOST/PATH, and put the credentials in the .netrc file of the user who downloads it",
        )


def compute_checksum(path: str) -> str:
    """Return the checksum of the file as ``sha256:HEX``."""
    digest = hashlib.sha256()
    try:
        with open(path, "rb") as file:
            for block in iter(lambda: file.read(1024 * 1024), b""):
                digest.update(block)
    except OSError as error:
        raise DistributionError(
            f"cannot be read: {error.strerror}", where=path, hint="Put the file there, or fix its path"
        ) from error
    return f"sha256:{digest.hexdigest()}"


def check_checksum(path: str, expected: str) -> None:
    """Compare the archive with ``sha256:HEX``, as an operator writes it."""
    found = compute_checksum(path)
    if found != expected:
        raise DistributionError(
            f"checksum mismatch: expected {expected}, got {found}",
            where=path,
            hint="Nothing was unpacked. Download the archive again, or fix the checksum if it belongs to another "
            "archive",
        )


@contextlib.contextmanager
def _translate_errors(where: str, what: str, *, writes: bool = False) -> t.Iterator[None]:
    """Say in our words what zipfile, tarfile and gzip raise on damaged or encrypted content.

    Where the code also ``writes``, an error of a disk is that of the target, and is left to the caller.
    """
    try:
        yield
    except _DAMAGED as error:
        reason = str(error).partition(":\n")[0]  # tarfile adds a line for each kind of compression
        raise DistributionError(f"cannot read {what}: {reason}", where=where, hint=REFUSED) from error
    except OSError as error:
        if writes and error.errno not in _OF_THE_ARCHIVE:
            raise
        raise DistributionError(f"cannot read {what}: {error}", where=where, hint=REFUSED) from error


def _list_zip(where: str, opened: zipfile.ZipFile) -> t.Iterator[Entry]:
    for info in opened.infolist():
        mode = info.external_attr >> 16
        name = info.filename.replace("\\", "/")  # as Compress-Archive of Windows PowerShell 5.1 writes them
        kind = "directory" if name.endswith("/") else "link" if stat.S_ISLNK(mode) else "file"
        # An archive made on Windows has no file types and no modes.
        if stat.S_IFMT(mode) not in (0, stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK):
            raise _make_refusal(where, info.filename, "is a device or a pipe")
        if kind == "link" and info.file_size > MAX_LINK_BYTES:
            raise _make_refusal(where, info.filename, "is a broken link")
        target = os.fsdecode(opened.read(info)) if kind == "link" else ""
        size = info.file_size if kind == "file" else 0
        yield Entry(_split_name(where, name), kind, _limit_mode(mode or 0o644), size, target, info)


def _list_tar(where: str, opened: tarfile.TarFile) -> t.Iterator[Entry]:
    files: dict[tuple[str, ...], tarfile.TarInfo] = {}
    for info in opened:
        if info.islnk():  # unpacked as a copy of an earlier file of the archive
            source = files.get(tuple(part for part in info.linkname.split("/") if part != "."))
            if source is None:
                raise _make_refusal(where, info.name, "is a hard link to a file that is not in the archive")
            yield Entry(_split_name(where, info.name), "file", _limit_mode(source.mode), source.size, "", source)
            continue
        if info.isreg():
            files[_split_name(where, info.name)] = info
        elif not (info.isdir() or info.issym()):
            raise _make_refusal(where, info.name, "is a device or a pipe")
        kind = "directory" if info.isdir() else "link" if info.issym() else "file"
        size = info.size if kind == "file" else 0
        yield Entry(_split_name(where, info.name), kind, _limit_mode(info.mode), size, info.linkname, info)


def _limit_mode(mode: int) -> int:
    """Return a mode that is readable, and executable if the archive says so; never setuid or writable for all."""
    return 0o755 if mode & 0o100 else 0o644


def _split_name(where: str, name: str) -> tuple[str, ...]:
    parts = tuple(part for part in name.split("/") if part not in ("", "."))
    if name.startswith("/") or ".." in parts or "\\" in name or "\0" in name:
        raise _make_refusal(where, name, "has a name that could lead outside the directory")
    return parts


def _find_top(entries: list[Entry]) -> tuple[str, ...]:
    """Return the one directory that all lies in; empty if there is none."""
    tops = {entry.path[:1] for entry in entries if entry.path}
    if len(tops) != 1 or any(len(entry.path) == 1 and entry.kind != "directory" for entry in entries):
        return ()
    return tops.pop()


def _find_chocolatey_directory(entries: list[Entry], program: tuple[str, ...]) -> tuple[str, ...]:
    """Return the one directory of a Chocolatey package that has the program; empty for any other archive."""
    files = [entry.path for entry in entries if entry.kind == "file"]
    if not any(len(path) == 1 and path[0].endswith(".nuspec") for path in files):
        return ()
    found = [path[: -len(program)] for path in files if path[-len(program) :] == program]
    return found[0] if len(found) == 1 else ()


def _strip_top(top: tuple[str, ...], entries: list[Entry]) -> list[Entry]:
    depth = len(top)
    return [
        replace(entry, path=entry.path[depth:])
        for entry in entries
        if len(entry.path) > depth and entry.path[:depth] == top
    ]


def _make_refusal(where: str, name: str, problem: str) -> DistributionError:
    return DistributionError(f"{name!r} {problem}", where=where, hint=REFUSED)
