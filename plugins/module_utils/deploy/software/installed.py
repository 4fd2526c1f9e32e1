# SPDX-License-Identifier: GPL-3.0-or-later
"""Versions of the software side by side in one directory: unpacked whole or not at all, removed when nothing uses them.

A version is unpacked to a temporary sibling and renamed at the end; a marker in it holds the checksum of its archive.
Directories without the marker were made by someone else and are never touched.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import re
import shutil
import typing as t
from pathlib import Path

from ...common.errors import DistributionError, FormatError
from ...common.untrusted_input import parse_checksum, parse_json
from ...database import gate
from ...host import mono, procfs
from ...host.files import atomic, locations, locks
from . import archive

MARKER = ".es_distribution.json"
TEMPORARY = ".es_distribution-"
# In the marker of a version that was copied from an installed package, whose archive no one knows.
COPIED = "copied"
UNITS = Path("/etc/systemd/system")

T = t.TypeVar("T")


def is_complete(home: Path, executable: str, checksum: str | None) -> bool:
    """Apply ``is_whole`` to a directory on this host."""
    is_free = not home.exists() or (home.is_dir() and not any(home.iterdir()))
    found = None if is_free or checksum is None else _read_checksum(home)
    has_program = (home / executable).is_file()
    return is_whole(str(home), executable, checksum, has_program=has_program, is_free=is_free, found=found)


def is_whole(
    home: str, executable: str, checksum: str | None, *, has_program: bool, is_free: bool, found: str | None
) -> bool:
    """Tell whether the software of this archive is installed; raise DistributionError if other files are there.

    Without a checksum the software has to be there, wherever it came from. ``is_free``: nothing is at ``home``;
    ``found``: the checksum in its marker.
    """
    if checksum and is_free:
        return False
    if checksum and found not in (checksum, COPIED):
        raise DistributionError(
            f"holds the software of another archive: expected {checksum}, found {found or 'none that is known'}",
            where=home,
            hint="Use the archive it came from, or none to use the directory as it is; or stop what runs from it, move "
            "it away, and run again",
        )
    if not has_program:
        raise DistributionError(
            f"{executable} is missing",
            where=home,
            hint="Move the directory away, and run the task again" if checksum else "Set an archive and its checksum",
        )
    return True


def read_marker(content: bytes, *, where: str, home: str) -> str:
    """Return the checksum of the archive in a version's marker; raise DistributionError if it is damaged."""
    try:
        return str(parse_json(content)["checksum"])
    except (ValueError, KeyError, TypeError) as error:
        raise DistributionError(f"is corrupt: {error}", where=where, hint=f"Move {home} away, and run again") from error


def require_room(size: int, free: int, *, where: str) -> None:
    """Raise DistributionError if an archive that unpacks to ``size`` bytes does not fit."""
    if size > free:
        raise DistributionError(
            f"the archive unpacks to {size} bytes, but {free} are free",
            where=where,
            hint="Nothing was unpacked. Make room there",
        )


def check_request(params: t.Mapping[str, t.Any]) -> str | None:
    """Check keep_versions and checksum of a task, and return the checksum as ``sha256:HEX``."""
    if params["keep_versions"] < 0:
        raise DistributionError(f"keep_versions is {params['keep_versions']}", hint="Write 0 to keep all, or 1 or more")
    return parse_given_checksum(params["checksum"]) if params["checksum"] else None


def parse_given_checksum(given: str) -> str:
    """Return a checksum of a task as ``sha256:HEX``; raise DistributionError if it is none."""
    try:
        return parse_checksum(given)
    except FormatError:
        raise DistributionError(f"checksum is {given!r}", hint="Paste the line that sha256sum FILE prints") from None


def unpack(software: archive.Archive, home: Path, executable: str, checksum: str) -> None:
    """Unpack to ``home``, which appears when all is on the disk."""
    _provide(home, executable, checksum, software.size, software.unpack)


def list_files_to_copy(source: Path, executable: str) -> list[Path]:
    """Return the files of the software that is installed in a directory; DistributionError if it is not there.

    Data are none of it: without the option Db, a node can have them below its program. A program in a directory of all
    programs, where packages of 5.x have it, is copied alone, with the libraries that it brings.
    """
    is_program = (source / executable).is_file()
    if not is_program and not mono.build_launcher(source):
        raise DistributionError(f"{executable} is not there", where=str(source), hint="Nothing was copied")
    if is_program and source.name == "bin":
        return [source / executable, *sorted((source.parent / "lib").glob("libjs1.so*"))]
    found = []
    for folder, folders, files in os.walk(source):
        if any(name.endswith(".chk") for name in files):
            folders.clear()
        else:
            found += [Path(folder, name) for name in files]
    return sorted(path for path in found if not (path.is_fifo() or path.is_socket()))


def locate_copy(source: Path, path: Path) -> Path:
    """Return the path below ``home`` of a file that is copied from ``source``."""
    return path.relative_to(source) if source in path.parents else Path(path.name)


def copy(source: Path, files: t.Sequence[Path], home: Path, executable: str) -> None:
    """Copy the ``files`` of a directory to ``home``, which appears when all is on the disk."""
    launcher = "" if (source / executable).is_file() else mono.build_launcher(source)

    def provide(temporary: Path) -> None:
        for path in files:
            target = temporary / locate_copy(source, path)
            target.parent.mkdir(parents=True, exist_ok=True)
            with open(target, "xb") as stream:  # without extended attributes: SELinux labels it for its new place
                stream.writelines(_read_blocks(path))
            shutil.copymode(path, target)
        if launcher:
            (temporary / executable).write_text(launcher, "utf-8")
            (temporary / executable).chmod(0o755)
        temporary.chmod(0o755)

    if is_emptied(home, executable):
        if not launcher and not (source / executable).stat().st_size:  # as where ``source`` is ``home``
            raise DistributionError(f"{executable} is empty", where=str(source), hint="Copy it from an intact package")
        remove(home)
    _provide(home, executable, COPIED, sum(path.stat().st_size for path in files), provide)


def _read_blocks(path: Path) -> t.Iterator[bytes]:
    try:
        with open(path, "rb") as stream:
            while block := stream.read(1024 * 1024):
                yield block
    except OSError as error:
        raise DistributionError(
            f"cannot be read: {error.strerror}", where=str(path), hint="Nothing was installed"
        ) from error


@contextlib.contextmanager
def _translate_write_errors(place: Path) -> t.Iterator[None]:
    try:
        yield
    except OSError as error:
        raise DistributionError(
            f"cannot be written: {error.strerror}", where=str(place), hint="Check its disk, and run the task again"
        ) from error


def is_emptied(home: Path, executable: str) -> bool:
    """Tell whether a power cut has emptied a copy, which earlier releases did not bring to the disk."""
    program = home / executable
    is_empty = program.is_file() and not program.stat().st_size
    return is_empty and not _is_operators(home) and _read_checksum(home) == COPIED


def _provide(home: Path, executable: str, checksum: str, size: int, fill: t.Callable[[Path], object]) -> None:
    existing = next(path for path in home.parents if path.exists())
    require_room(size, shutil.disk_usage(existing).free, where=str(existing))
    with _translate_write_errors(home):
        atomic.make_directory(home.parent)
    with _translate_write_errors(home), _lock(home.parent):
        if is_complete(home, executable, checksum):  # by another run, while this one waited
            return
        temporary = home.with_name(f"{TEMPORARY}{home.name}")
        gate.remove_without_database(temporary)
        temporary.mkdir(mode=0o700)
        try:
            fill(temporary)
            (temporary / executable).chmod(0o755)  # an archive made on Windows keeps no modes
            atomic.write(temporary / MARKER, json.dumps({"checksum": checksum}).encode(), mode=0o644, durable=False)
            atomic.sync_tree(temporary)
            atomic.rename(temporary, home)
        except BaseException:
            gate.remove_without_database(temporary)
            raise


def remove(home: Path) -> None:
    """Remove a version; interrupted, it leaves nothing that looks complete."""
    with _lock(home.parent):
        gate.require_no_database(home)
        temporary = home.with_name(f"{TEMPORARY}{home.name}")
        gate.remove_without_database(temporary)
        gate.move(home, temporary)
        atomic.sync_parent(home)
        gate.remove_without_database(temporary)


def clear(parent: Path) -> None:
    """Remove what interrupted runs left behind."""
    with _lock(parent):
        for path in list_leftovers(parent):
            gate.remove_without_database(path)


def list_leftovers(parent: Path) -> list[Path]:
    """List the temporary directories that interrupted runs left behind."""
    return sorted(parent.glob(f"{TEMPORARY}*"))


def list_versions(parent: Path) -> list[Path]:
    """Return the versions that this collection unpacked, the oldest first."""
    markers = [path for path in parent.glob(f"*/{MARKER}") if not path.parent.name.startswith(TEMPORARY)]
    found = [path.parent for path in sorted(markers, key=lambda path: (path.stat().st_mtime_ns, path))]
    return [home for home in found if not _is_operators(home)]


def _is_operators(home: Path) -> bool:
    """Tell whether a version is a link or a mount point, which this collection never makes."""
    return home.is_symlink() or str(home.parent.resolve() / home.name) in locations.read_mount_points()


def choose_oldest(found: t.Sequence[T], home: T, keep: int) -> list[T]:
    """Choose the oldest versions to remove so that ``keep`` remain, ``home`` among them; 0 keeps all."""
    others = [version for version in found if version != home]
    return others[: max(0, len(others) + 1 - keep)] if keep else []


def find_superfluous(home: Path, keep: int) -> list[Path]:
    """Return the ``oldest`` versions that no process uses, no service names, and that hold no database."""
    found = []
    for path in choose_oldest(list_versions(home.parent), home, keep):
        with contextlib.suppress(DistributionError):
            gate.require_no_database(path)
            found += [] if find_users(path) or find_services(path) else [path]
    return found


def is_removable(home: Path, *, is_dry_run: bool = False) -> bool:
    """Tell whether this collection unpacked the version; raise DistributionError while a process uses it.

    In check mode a process may use it: the earlier tasks have only said that they would stop it.
    """
    if _read_checksum(home) is None or _is_operators(home):
        return False
    gate.refuse_users(str(home), [] if is_dry_run else find_users(home))
    gate.require_no_database(home)
    return True


def find_services(directory: Path) -> list[str]:
    """Find the services, running or not, whose unit or drop-in names a file in a directory, as of another cluster."""
    places = {f"{place}/".replace("%", "%%") for place in (directory, directory.resolve())}
    services = set()
    for path in (*UNITS.glob("*.service"), *UNITS.glob("*.service.d/*.conf")):
        with contextlib.suppress(OSError):  # a link to a unit that is gone; all can read the collection's own
            lines = re.findall(r"(?m)^[ \t]*Exec\w+=(?:.*\\\n)*.*", path.read_text("utf-8", "replace"))
            if any(re.search(rf"(?<![\w./]){re.escape(place)}", line) for line in lines for place in places):
                services.add(path.relative_to(UNITS).parts[0].removesuffix(".d"))
    return sorted(services)


def find_users(directory: Path) -> list[int]:
    """Find the processes whose program, working directory or an argument is in a directory."""
    places = {str(directory), str(directory.resolve())}

    def inside(path: str) -> bool:
        return any(path == place or path.startswith(f"{place}/") for place in places)

    return sorted(
        pid
        for pid in procfs.all_pids()
        if any(map(inside, [*procfs.command_line(pid), procfs.program(pid), procfs.directory(pid)]))
    )


def is_installed(program: Path, checksum: str) -> bool:
    """Tell whether a program that is one file is there, whole, and everybody's to execute."""
    return (
        program.is_file()
        and program.stat().st_mode & 0o777 == 0o755
        and archive.compute_checksum(str(program)) == checksum
    )


def install(source: Path, program: Path) -> None:
    """Install a program that is one file, whole or not at all."""
    content = b"".join(_read_blocks(source))
    with _translate_write_errors(program):
        atomic.make_directory(program.parent)
        with _lock(program.parent):
            atomic.clear(program)
            atomic.write(program, content, mode=0o755)


def _lock(parent: Path) -> t.ContextManager[None]:
    """Let one run in at a time, as several inventory hosts may be one machine."""
    return locks.lock(parent, fcntl.LOCK_EX)


def _read_checksum(home: Path) -> str | None:
    marker = home / MARKER
    try:
        content = marker.read_bytes()
    except FileNotFoundError:
        return None
    except NotADirectoryError as error:
        raise DistributionError("is no directory", where=str(home), hint="Move it away, and run again") from error
    return read_marker(content, where=str(marker), home=str(home))
