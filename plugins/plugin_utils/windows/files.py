# SPDX-License-Identifier: GPL-3.0-or-later
"""Configuration files on a Windows host: read, compared, replaced, readable by the service.

They are written with CRLF and without a BOM, as an editor on Windows does, for no one knows how the vendor's manager
splits lines. The server takes LF, CRLF and a BOM (measured on 3.4.0), so a file that differs in these only is right.
"""

from __future__ import annotations

import base64
import contextlib
import datetime
import ntpath
import typing as t
from dataclasses import dataclass, field

from ansible.errors import AnsibleError

from ...module_utils.common import server_traits
from ...module_utils.common.errors import ConfigError, HostError, WatchdogError
from ...module_utils.config import file_text
from ...module_utils.config.files.posix import explain_damaged, report_removal
from ...module_utils.host.windows import acl, script
from ...module_utils.service.defining.upgrade import Disk
from ..common.windows_host import ABSENT, DIRECTORY, FILE, WindowsHost

if t.TYPE_CHECKING:
    from pathlib import PurePath

    from ...module_utils.config.files.wanted import Desired


@dataclass
class Task:
    """Replaces the AnsibleModule that the same code gets on Linux."""

    host: WindowsHost
    params: t.Mapping[str, t.Any]
    warnings: list[str] = field(default_factory=list)

    def warn(self, text: str) -> None:
        self.warnings.append(text)


def prefetch(host: WindowsHost, paths: t.Iterable[str]) -> None:
    """Ask at once what ``current`` and ``replace`` will ask of these files."""
    parts: list[str] = []
    for path in paths:
        with contextlib.suppress(HostError):  # it is refused later, by the name of its option
            parts += [script.read_file(path), script.query_kind(path), script.query_kind(ntpath.dirname(path))]
    host.prefetch(*parts)


def read_file_text(host: WindowsHost, path: str, decode: t.Callable[[bytes], str] = file_text.decode) -> str | None:
    """Read a file as a server does, with LF as the line end; None if it is missing."""
    content = host.read(path)
    return None if content is None else decode_text(content, decode)


def decode_text(content: bytes, decode: t.Callable[[bytes], str] = file_text.decode) -> str:
    """Decode the content of a file as ``read_file_text`` does."""
    return decode(content).replace("\r\n", "\n")


def current(task: Task, path: str, check: t.Callable[[str | None], object]) -> tuple[str | None, bool]:
    """Return the text of the file, and whether it is damaged. Without ``force``, raise the error of ``check``."""
    try:
        text = read_file_text(task.host, path, file_text.decode_for_edit)
        check(text)
    except (ConfigError, WatchdogError) as error:
        if not task.params["force"]:
            raise explain_damaged(error) from None
        task.warn(f"The corrupt file is replaced: {error}")
        return None, True
    return text, False


def replace(task: Task, files: t.Sequence[Desired]) -> list[dict[str, t.Any]]:
    """Bring the files to what is desired, all or none; return the result of each."""
    host = task.host
    changed = [file for file in files if file.result["changed"]] if not host.is_dry_run else []
    for directory, path in {ntpath.dirname(file.path): file.path for file in changed}.items():
        if host.kind_of(directory) != DIRECTORY:
            raise ConfigError(
                f"the directory {directory} is missing",
                where=path,
                hint="Nothing was written. Create the directory first",
            )
    contents = {file.path: file_text.encode(file.text.replace("\n", "\r\n")) for file in changed}
    kept = write(host, contents, backup=task.params["backup"])
    version = task.params.get("version")
    # The service of a manager has an account that may lack permissions.
    if not version or server_traits.traits(version).managers:
        for path in kept:
            _warn_of_access(task, path)
    return [
        {**file.result, "diff": [file.diff], **({"backup_file": kept[file.path]} if kept.get(file.path) else {})}
        for file in files
    ]


class Place(t.NamedTuple):
    """A file that gets a content. ``new``: where it is written first; ``old``: where the file that was there goes."""

    path: str
    new: str
    old: str
    content: bytes


def write(host: WindowsHost, contents: t.Mapping[str, bytes], *, backup: bool = False) -> dict[str, str | None]:
    """Write all files, or none. Return the path of each backup; None if none was asked for, or the file is new.

    The message after an error says only what was read back from the host.
    """
    if not contents:
        return {}
    suffix = f"{datetime.datetime.now():%Y%m%d-%H%M%S}~" if backup else "es-old"
    places = [Place(path, f"{path}.es-new", f"{path}.{suffix}", content) for path, content in contents.items()]
    moves = script.replace([(place.new, place.path, place.old) for place in places], keep=backup)
    was_there = {path for path in contents if host.kind_of(path) == FILE}
    try:
        steps = [*_transfer(host, places), moves]
        looks = [script.query_kind(place.old) for place in places] if backup else []
        host.run_ahead(steps, [*looks, *map(script.query_permissions, contents)])
        for step in steps:
            host.do(step, where=", ".join(contents))
    except (AnsibleError, HostError) as error:
        _recover(host, places, was_there, error)
    return {place.path: place.old if backup and host.kind_of(place.old) == FILE else None for place in places}


def _transfer(host: WindowsHost, places: t.Sequence[Place]) -> list[str]:
    """Transfer the new contents, several as the lines of one file; return the script that splits that file.

    Each transfer takes a second, as a start of PowerShell does.
    """
    if len(places) == 1:
        host.put(places[0].new, places[0].content)
        return []
    bundle = f"{places[0].path}.es-set"
    host.put(bundle, b"".join(base64.b64encode(place.content) + b"\r\n" for place in places))
    return [script.split(bundle, [place.new for place in places])]


def _recover(host: WindowsHost, places: t.Sequence[Place], was_there: set[str], error: Exception) -> None:
    """Roll back the replaced files after an error, and raise HostError with the present state of each.

    Return instead if all files have their new content after all.
    """
    paths = ", ".join(place.path for place in places)
    try:
        found = {place.path: host.read(place.path) for place in places}
        if all(found[place.path] == place.content for place in places):
            return
        states = [_roll_back(host, place, found[place.path], was_there=place.path in was_there) for place in places]
    except (AnsibleError, HostError) as second:
        states = [f"The current state could not be read ({second}): check {paths}, and .es-new and .es-old there"]
    raise HostError(f"cannot be written: {error}", where=paths, hint="; ".join(states)) from error


def _roll_back(host: WindowsHost, place: Place, content: bytes | None, *, was_there: bool) -> str:
    """Restore one file, and return a sentence about its state."""
    path, spare = place.path, f"{place.path}.es-set"
    if was_there and content in (None, place.content):
        if host.kind_of(place.old) != FILE:
            return f"{path} and {place.old} are both gone: its new content is in {place.new}"
        host.do(script.replace([(place.old, path, spare)], keep=False), where=path)
    elif not was_there and content == place.content:
        host.remove(path)
    host.forget(place.new, spare)
    return f"{path} is unchanged" if was_there else f"{path} does not exist, as before"


def _warn_of_access(task: Task, path: str) -> None:
    """Warn if the account that the vendor's installer gives a manager may not read the file that was written."""
    sddl = task.host.ask(script.query_permissions(path), expected="SDDL", where=path)
    if not acl.is_for_local_service(sddl):
        task.warn(
            f"{path}: NT AUTHORITY\\LOCAL SERVICE, the default account of the manager, seems to have no permission to "
            f'read it ({sddl}). Grant it: icacls "{ntpath.dirname(path)}" /grant "*{acl.LOCAL_SERVICE}:(OI)(CI)R"'
        )


class WindowsUpgradeDisk(Disk):
    """The files of a Windows host, for an upgrade. A file that is replaced keeps its permissions."""

    def __init__(self, host: WindowsHost) -> None:
        self._host = host

    def read(self, path: PurePath) -> bytes | None:
        return self._host.read(str(path))

    def copy(self, source: PurePath, target: PurePath, owner_of: PurePath | None = None) -> None:  # noqa: ARG002
        self._host.do(script.copy(str(source), str(target)), where=str(target))

    def move(self, source: PurePath, target: PurePath) -> None:
        self._host.do(script.replace([(str(source), str(target), f"{target}.es-old")], keep=False), where=str(target))

    def remove(self, path: PurePath) -> None:
        self._host.remove(str(path))


def remove(task: Task, path: str) -> dict[str, t.Any]:
    """Remove the file, and return the result of the task."""
    host = task.host
    kind = host.kind_of(path)
    if kind == DIRECTORY:
        raise ConfigError("expected a file, found a directory", where=path, hint="Set the path of a file")
    if kind != ABSENT and not host.is_dry_run:
        host.remove(path)
    return report_removal(path, changed=kind != ABSENT)
