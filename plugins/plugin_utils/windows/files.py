# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Configuration files on a Windows host: read, compared, replaced, readable by the service.

They are written with CRLF and without a BOM, as an editor on Windows does, for no one knows how the vendor's manager
splits lines. The server takes LF, CRLF and a BOM (measured on 3.4.0), so a file that differs in these only is right.
"""

from __future__ import annotations

import base64
import codecs
import contextlib
import datetime
import ntpath
import typing as t
from dataclasses import dataclass, field

from ansible.errors import AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError, HostError, WatchdogError
from ansible_collections.eventstore.cluster.plugins.module_utils.files.posix import left_alone, removed
from ansible_collections.eventstore.cluster.plugins.module_utils.service.upgrade import Disk
from ansible_collections.eventstore.cluster.plugins.module_utils.windows import acl, script
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.host import ABSENT, DIRECTORY, FILE, Host

if t.TYPE_CHECKING:
    from pathlib import PurePath

    from ansible_collections.eventstore.cluster.plugins.module_utils.files.wanted import Desired


@dataclass
class Task:
    """Stands where the module does on Linux."""

    host: Host
    params: t.Mapping[str, t.Any]
    warnings: list[str] = field(default_factory=list)

    def warn(self, text: str) -> None:
        self.warnings.append(text)


def prefetch(host: Host, paths: t.Iterable[str]) -> None:
    """Ask at once what ``current`` and ``replace`` will ask of these files."""
    parts: list[str] = []
    for path in paths:
        with contextlib.suppress(HostError):  # it is refused later, by the name of its option
            parts += [script.read_file(path), script.kind_of(path), script.kind_of(ntpath.dirname(path))]
    host.prefetch(*parts)


def text_of(host: Host, path: str) -> str | None:
    """The text of a file with LF and without a BOM; ConfigError if it is none."""
    content = host.read(path)
    return None if content is None else text_in(content, path)


def text_in(content: bytes, path: str) -> str:
    """The text of a content that is a file's."""
    try:
        # Out-File of PowerShell 5.1 writes UTF-16, and the servers read it.
        return content.decode("utf-16" if content.startswith(codecs.BOM_UTF16_LE) else "utf-8-sig").replace(
            "\r\n", "\n"
        )
    except UnicodeDecodeError as error:
        raise ConfigError(
            f"byte {error.start + 1} is not UTF-8 text", where=path, hint="Remove the file, or save it as UTF-8"
        ) from None


def current(task: Task, path: str, check: t.Callable[[str | None], object]) -> tuple[str | None, bool]:
    """The text of the file with LF, and whether it is damaged and may be replaced; the error of ``check`` if not."""
    try:
        text = text_of(task.host, path)
        check(text)
    except (ConfigError, WatchdogError) as error:
        if not task.params["force"]:
            raise left_alone(error) from None
        task.warn(f"The damaged file is replaced: {error}")
        return None, True
    return text, False


def replace(task: Task, files: t.Sequence[Desired]) -> list[dict[str, t.Any]]:
    """Bring the files to what is desired, all or none; the result of each."""
    host = task.host
    changed = [each for each in files if each.result["changed"]] if not host.check_mode else []
    for directory, path in {ntpath.dirname(each.path): each.path for each in changed}.items():
        if host.kind_of(directory) != DIRECTORY:
            raise ConfigError(
                f"the directory {directory} is missing",
                where=path,
                hint="Nothing was written. Create the directory first",
            )
    contents = {each.path: each.text.replace("\n", "\r\n").encode() for each in changed}
    kept = write(host, contents, backup=task.params["backup"])
    version = task.params.get("version")
    if (
        not version or server_traits.traits(version).managers
    ):  # whose service has an account that may be short of rights
        for path in kept:
            _warn_of_access(task, path)
    return [
        {**each.result, "diff": [each.diff], **({"backup_file": kept[each.path]} if kept.get(each.path) else {})}
        for each in files
    ]


class Place(t.NamedTuple):
    """A file that gets a content. ``new``: where it is written first; ``old``: where the file that was there goes."""

    path: str
    new: str
    old: str
    content: bytes


def write(host: Host, contents: t.Mapping[str, bytes], *, backup: bool = False) -> dict[str, str | None]:
    """Give each file its content, or none; the path of its backup, None where none was asked for or no file was there.

    After an error nothing is said that was not looked at.
    """
    if not contents:
        return {}
    suffix = f"{datetime.datetime.now():%Y%m%d-%H%M%S}~" if backup else "es-old"
    places = [Place(path, f"{path}.es-new", f"{path}.{suffix}", content) for path, content in contents.items()]
    moves = script.replace([(each.new, each.path, each.old) for each in places], keep=backup)
    was_there = {path for path in contents if host.kind_of(path) == FILE}
    try:
        steps = [*_bring(host, places), moves]
        looks = [script.kind_of(each.old) for each in places] if backup else []
        host.prefetch(*steps, *looks, *(script.permissions(each.path) for each in places))
        for step in steps:
            host.do(step, where=", ".join(contents))
    except (AnsibleError, HostError) as error:
        _look_after(host, places, was_there, error)
    return {each.path: each.old if backup and host.kind_of(each.old) == FILE else None for each in places}


def _bring(host: Host, places: t.Sequence[Place]) -> list[str]:
    """Transfer the new contents, and the part that is still to be run: several come as lines of one file.

    Each transfer takes a second, as a start of PowerShell does.
    """
    if len(places) == 1:
        host.put(places[0].new, places[0].content)
        return []
    bundle = f"{places[0].path}.es-set"
    host.put(bundle, b"".join(base64.b64encode(each.content) + b"\r\n" for each in places))
    return [script.split(bundle, [each.new for each in places])]


def _look_after(host: Host, places: t.Sequence[Place], was_there: set[str], error: Exception) -> None:
    """After an error: take back what was replaced, and say of each file what is there now.

    Returns if all files have their new content after all.
    """
    paths = ", ".join(each.path for each in places)
    try:
        found = {each.path: host.read(each.path) for each in places}
        if all(found[each.path] == each.content for each in places):
            return
        states = [_taken_back(host, each, found[each.path], was_there=each.path in was_there) for each in places]
    except (AnsibleError, HostError) as second:
        states = [f"The current state could not be read ({second}): check {paths}, and .es-new and .es-old there"]
    raise HostError(f"cannot be written: {error}", where=paths, hint="; ".join(states)) from error


def _taken_back(host: Host, place: Place, content: bytes | None, *, was_there: bool) -> str:
    """Bring a file back to what it was; what it is now, in words."""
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
    sddl = task.host.ask(script.permissions(path), expected="SDDL", where=path)
    if not acl.is_for_local_service(sddl):
        task.warn(
            f"{path}: NT AUTHORITY\\LOCAL SERVICE, the default account of the manager, seems to have no permission to "
            f'read it ({sddl}). Grant it: icacls {ntpath.dirname(path)} /grant "*{acl.LOCAL_SERVICE}:(OI)(CI)R"'
        )


class HostDisk(Disk):
    """The files of a Windows host, for an upgrade. A file that is replaced keeps its permissions."""

    def __init__(self, host: Host) -> None:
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
    """Remove the file; the whole result of the task."""
    host = task.host
    kind = host.kind_of(path)
    if kind == DIRECTORY:
        raise ConfigError("expected a file, found a directory", where=path, hint="Set the path of a file")
    if kind != ABSENT and not host.check_mode:
        host.remove(path)
    return removed(path, changed=kind != ABSENT)


__all__ = ["HostDisk", "Task", "current", "prefetch", "remove", "replace", "text_in", "text_of", "write"]
