# SPDX-License-Identifier: GPL-3.0-or-later
"""What the scripts for the files of a database use: streams, listings, hard links, the copier in C#, the registry.

``tests/integration/windows/test_data_on_windows.py`` runs the same work here and in a real PowerShell. A link of this
computer stands for a junction. registry.json: {key below HKLM in lower case: its values}.
"""

from __future__ import annotations

import contextlib
import fnmatch
import hashlib
import ntpath
import os
import re
import typing as t
import zlib
from pathlib import Path

from tests.doubles.windows import sockets
from tests.doubles.windows.machine import Machine, NotUnderstood, Refused

Object = dict[str, t.Any]

_TICKS_OF_1970 = 621355968000000000
_IN_USE = "The process cannot access the file '{}' because it is being used by another process."


def _find(machine: Machine, path: str) -> Path:
    found = machine.path(path)
    if not found.exists():
        raise Refused(f"Could not find '{path}'.", 2 if found.parent.is_dir() else 3)
    return found


def _describe(machine: Machine, directory: str, path: Path) -> Object | None:
    try:
        status = path.lstat()
    except FileNotFoundError:
        return None
    attributes = 0x410 if path.is_symlink() else 0x10 if path.is_dir() else 0x20
    return {
        "name": path.name,
        "fullname": f"{directory}\\{path.name}",
        "attributes": {"value__": attributes},
        "length": status.st_size if attributes == 0x20 else 1,  # PowerShell gives each single object a length of 1
        "lastwritetimeutc": {"ticks": _TICKS_OF_1970 + int((status.st_mtime + machine.setting("clock_s")) * 10**7)},
    }


def _open_directory(machine: Machine, directory: str) -> Object:
    def list_all() -> list[Object]:
        if not machine.path(directory).is_dir():
            raise Refused(f"Could not find a part of the path '{directory}'.", 3)
        return list(filter(None, (_describe(machine, directory, path) for path in machine.path(directory).iterdir())))

    def list_files(pattern: str) -> list[Object]:
        files = [entry for entry in list_all() if entry["attributes"]["value__"] == 0x20]
        return [entry for entry in files if fnmatch.fnmatch(entry["name"].lower(), pattern.lower())]

    return {"getfilesysteminfos": list_all, "getfiles": list_files}


def is_written(path: Path) -> bool:
    """A real node keeps writer.chk open; the lab's keeps other files of that directory open."""
    for descriptor in Path("/proc").glob("[0-9]*/fd/*"):
        with contextlib.suppress(OSError):
            target = descriptor.readlink()
            is_same = target == path or (path.name == "writer.chk" and target.parent == path.parent)
            if is_same and descriptor.lstat().st_mode & 0o200:
                return True
    return False


def _open_stream(machine: Machine, path: str, *how: str) -> Object:
    if how not in (("Open", "Read", "Read"), ("Open", "Read", "ReadWrite, Delete")):
        raise NotUnderstood(f"FileStream with {how}")
    found = _find(machine, path)
    machine.refuse_new_table(path)
    if how[2] == "Read" and is_written(found):
        raise Refused(_IN_USE.format(path), 32)
    stream = found.open("rb")
    return {
        "read": stream.read,
        "seek": lambda offset, origin: stream.seek(int(offset), {"End": os.SEEK_END}[origin]),
        "length": os.fstat(stream.fileno()).st_size,
        "close": stream.close,
    }


def _create(machine: Machine, path: str, _buffer: int, options: str) -> Object:
    if options != "WriteThrough":
        raise NotUnderstood(f"File.Create with {options}")
    if not machine.path(path).parent.is_dir():
        raise Refused(f"Could not find a part of the path '{path}'.", 3)
    machine.put(path, b"")
    return {"write": lambda content, start, count: machine.put(path, content[start:][:count]), "close": lambda: None}


def _copy(machine: Machine, source: str, target: str, jobs: str) -> str:
    said = ""
    for name, used, size in (job.split(":") for job in jobs.split("|")):
        old, new = _find(machine, f"{source}\\{name}"), _find(machine, target) / name
        machine.refuse_new_table(f"{source}\\{name}")
        with old.open("rb") as reader, new.open("wb") as writer:
            length = os.fstat(reader.fileno()).st_size
            content = reader.read(min(int(used), length))
            writer.write(content)
            writer.truncate(max(length, int(size)))
        said += f"{max(length, int(size))}:{len(content)}:{zlib.crc32(content)}|"
    return said


def _remove_directory(machine: Machine, path: str) -> None:
    if not _find(machine, path).is_symlink() and any(machine.path(path).iterdir()):
        raise Refused("The directory is not empty.", 145)
    machine.remove(path)


def _get_attributes(machine: Machine, path: str) -> str:
    found = _find(machine, path)
    return "Directory, ReparsePoint" if found.is_symlink() else "Directory" if found.is_dir() else "Archive"


def _set_attributes(machine: Machine, path: str, attributes: str) -> None:
    if attributes != "Normal":
        raise NotUnderstood(f"File.SetAttributes with {attributes}")
    _find(machine, path)


def _link(machine: Machine, given: Object) -> None:
    if set(given) != {"itemtype", "path", "value"} or given["itemtype"] != "HardLink":
        raise NotUnderstood(f"New-Item {given}")
    if machine.path(given["path"]).exists():
        raise Refused("Cannot create a file when that file already exists.", 183)
    os.link(_find(machine, given["value"]), machine.path(given["path"]))


def _test_key(machine: Machine, given: Object) -> bool:
    if set(given) != {"literalpath"} or not given["literalpath"].startswith("HKLM:\\"):
        raise NotUnderstood(f"Test-Path {given}")
    return given["literalpath"].removeprefix("HKLM:\\").lower() in machine.read("registry")


def get_link(machine: Machine, given: Object) -> Object:
    """Get-Item of a junction. Its Target is a list in 5.1."""
    drive, *parts = _find(machine, given["literalpath"]).readlink().relative_to(machine.drives).parts
    return {"target": [f"{drive}:\\" + "\\".join(parts)]}


def defines_copier(given: Object) -> bool:
    """Tell whether Add-Type defines the class that ``_copy`` stands for."""
    return set(given) == {"typedefinition"} and "public static class EsCopy{" in given["typedefinition"]


STATIC: dict[tuple[str, str], t.Callable[..., t.Any]] = {
    ("system.io.directoryinfo", "new"): _open_directory,
    ("system.io.filestream", "new"): _open_stream,
    ("system.io.file", "create"): _create,
    ("system.net.sockets.tcpclient", "new"): sockets.connect,
    ("system.security.cryptography.sha256", "create"): lambda _machine: {
        "computehash": lambda content: hashlib.sha256(content).digest()
    },
    ("system.io.file", "getattributes"): _get_attributes,
    ("system.io.file", "setattributes"): _set_attributes,
    ("system.io.directory", "getfilesystementries"): lambda machine, path: [
        f"{path}\\{entry.name}" for entry in _find(machine, path).iterdir()
    ],
    ("system.io.directory", "delete"): _remove_directory,
    ("system.io.path", "combine"): lambda _machine, directory, name: f"{directory}\\{name}",
    ("system.io.path", "getdirectoryname"): lambda _machine, path: ntpath.dirname(path) if path[3:] else None,
    ("system.regex", "matches"): lambda _machine, text, pattern: [
        {"value": word} for word in re.findall(pattern, text)
    ],
    ("system.escopy", "run"): _copy,
}
KNOWN: dict[str, t.Callable[..., t.Any]] = {"new-item": _link, "test-path": _test_key}
