# SPDX-License-Identifier: GPL-3.0-or-later
"""Directories of a Windows host, mirrored on the controller, so that ordinary calls can read them.

A file of the mirror has the name, the size and the time of the real one, and its two ends; the rest is a hole. That is
all that the rules for backups, restores and starts read. Whatever changes a file on the host is a method of ``Mirror``,
and the caller looks again afterwards.
"""

from __future__ import annotations

import contextlib
import datetime
import errno
import ntpath
import os
import shutil
import tempfile
import typing as t
from pathlib import Path

from ...module_utils.common import data_files
from ...module_utils.common.errors import EventStoreError, HostError, ServiceError
from ...module_utils.database import contents, data_directory, disk, gate, move_aside
from ...module_utils.host.windows import answers, data_script, script
from ...module_utils.host.windows.data_script import Copy, Entry
from ...module_utils.service.starting.survey import Unanswered
from ..common.windows_host import FILE, WindowsHost

# The files of a node's log whose ends are read.
LOG = ("chunk-??????.??????", "*.chk", data_directory.MARK, f"{data_directory.NOTES}*")
# winerror.h: the file, or the directory, was not found; a sharing or lock violation.
_MISSING, _OPEN = (2, 3), (32, 33)
# One script copies about so much, so that locks and claims are renewed in between.
BATCH_BYTES = 256 * disk.MIB
_BATCH_FILES = 8  # as many as fit into a script, with the longest names
_LONGEST_NAME_BYTES = 255  # on the controller


@contextlib.contextmanager
def open_mirror(host: WindowsHost, *, parent: str | None = None) -> t.Iterator[Mirror]:
    """Yield an empty mirror in a temporary directory. Errors name the paths of the host."""
    with tempfile.TemporaryDirectory(prefix="es-mirror-", dir=parent) as root:
        mirror = Mirror(host, Path(root).resolve())
        try:
            with mirror.held:
                yield mirror
        except Unanswered:  # its question has the paths of the host
            raise
        except EventStoreError as error:
            problem, where, hint = map(mirror.translate, (error.problem, error.where, error.hint))
            raise type(error)(problem, where=where, hint=hint, codes=error.codes) from None
        except OSError as error:
            where = mirror.translate(f"{host.name}, {error.filename}") if error.filename else host.name
            raise HostError(error.strerror or str(error), where=where) from None


class Mirror:
    """The mirror of one task. ``held`` ends with it. ``keepers`` are called before each change on the host."""

    def __init__(self, host: WindowsHost, root: Path) -> None:
        self.host, self._root = host, root
        self._mounts: dict[Path, str] = {}
        self._links: set[Path] = set()
        self._watched: dict[Path, bytes | None] = {}
        self.held = contextlib.ExitStack()
        self.keepers: list[t.Callable[[], None]] = []

    # -- paths ---------------------------------------------------------------------------------------------------------

    def mount(self, directory: str, *, where: str = "path") -> Path:
        """Return the place of a directory in the mirror. ``where``: the option that names it."""
        remote = ntpath.normpath(script.check_path(directory, where=where))
        for local, known in self._mounts.items():
            if known.lower() == remote.lower():
                return local
        local = self._root / f"{len(self._mounts)}.d"
        self._mounts[local] = remote
        return local

    def mount_file(self, path: str, *, where: str = "path") -> Path:
        """Return the place of a file in the mirror."""
        directory, name = ntpath.split(script.check_path(path, where=where))
        local = self.mount(directory, where=where)
        local.mkdir(exist_ok=True)
        return local / name

    def spell(self, local: Path) -> str:
        """Return the path on the host, for a message."""
        top, *names = local.relative_to(self._root).parts
        return ntpath.join(self._mounts[self._root / top], *names)

    def locate(self, local: Path) -> str:
        """Return the path on the host; ServiceError for one that leads over a link, which a service could have made."""
        remote = self.spell(local)
        if self._links & {local, *local.parents}:
            raise ServiceError("is a junction or a link, which is not followed", where=remote, hint="Move it away")
        return remote

    def translate(self, text: str) -> str:
        """Replace the paths of the mirror in a text by those of the host."""
        for local, remote in self._mounts.items():
            before, *afters = text.split(str(local))
            for after in afters:
                below, blank, rest = after.partition(" ")
                before += remote + below.replace("/", "\\") + blank + rest
            text = before
        return text

    # -- reading -------------------------------------------------------------------------------------------------------

    def look(self, directory: Path, patterns: t.Sequence[str] = ()) -> list[Entry]:
        """Mirror the names in a directory, and the ends of the files that match. Subdirectories keep their content.

        A link to a directory becomes a link to nothing. FileNotFoundError if a file vanishes while it is read.
        """
        remote = self.locate(directory)
        parts = [data_script.list_entries(remote), *([data_script.read_ends(remote, patterns)] if patterns else [])]
        self.host.prefetch(*(part for part in parts if not self.host.knows(part)))
        listed, *read = (self.host.say(part, where=remote) for part in parts)
        if listed.number in _MISSING:
            shutil.rmtree(directory, ignore_errors=True)
            return []
        entries = data_script.parse_entries(self._require(listed, "ENTRIES", remote))
        ends = data_script.parse_ends(self._require(read[0], "ENDS", remote)) if read else {}
        self._lay_out(directory, entries, ends)
        return entries

    def _lay_out(self, directory: Path, entries: list[Entry], ends: dict[str, data_script.Ends]) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        folders = {entry.name for entry in entries if entry.is_directory and not entry.is_link}
        for path in directory.iterdir():
            self._links.discard(path)
            if path.is_symlink() or not path.is_dir():
                path.unlink()
            elif path.name not in folders:
                shutil.rmtree(path)
        for entry in entries:
            path = directory / entry.name.encode()[:_LONGEST_NAME_BYTES].decode(errors="ignore")
            if entry.is_link:
                path.symlink_to(self._root / "nothing")
                self._links.add(path)
                continue
            if entry.is_directory:
                path.mkdir(exist_ok=True)
            else:
                _write_ends(path, ends.get(entry.name, data_script.Ends(entry.size, b"", b"")))
            os.utime(path, (entry.written, entry.written))
        # A file that was only listed is empty here, which ``push`` must not take for a change.
        self._watched.update((path, _read(path)) for path in list(self._watched) if path.parent == directory)

    def look_at_index(self, index: Path) -> None:
        """Mirror an index: its whole map, and the ends of the tables that the map names.

        A node locks a table while it writes it (PTableConstruction.cs), and names it in the map afterwards.
        """
        names = [entry.name for entry in self.look(index) if not entry.is_directory]
        if data_directory.INDEX_MAP in names:
            self.pull(index / data_directory.INDEX_MAP)
            tables = contents.read_index_tables(index)
            named = [name for name in names if name.removesuffix(".bloomfilter") in tables]
            for batch in data_script.split_names(named):
                self._read_ends(index, batch)

    def _read_ends(self, directory: Path, names: t.Sequence[str]) -> None:
        """Mirror the ends of files, which their node can delete meanwhile; none is mirrored then."""
        remote = self.locate(directory)
        said = self.host.say(data_script.read_ends(remote, names), where=remote)
        found = {} if said.number in _MISSING else data_script.parse_ends(self._require(said, "ENDS", remote))
        for name in names:
            if name in found:
                _write_ends(directory / name, found[name])
            else:
                (directory / name).unlink()

    def pull(self, *paths: Path) -> None:
        """Mirror whole files, with their times."""
        remotes = [self.locate(path) for path in paths]
        self.host.prefetch(*(part for part in map(script.read_file, remotes) if not self.host.knows(part)))
        for path, remote in zip(paths, remotes):
            file = self.host.look(remote)
            if file is None:
                path.unlink(missing_ok=True)
            else:
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(file.content)
                written = datetime.datetime.fromisoformat(f"{file.written}+00:00").timestamp()
                os.utime(path, (written, written))

    def is_written(self, path: Path) -> bool:
        """Tell whether a process has a file open for writing."""
        remote = self.locate(path)
        said = self.host.say(data_script.probe_writers(remote), where=remote)
        if said.number not in (*_MISSING, *_OPEN):
            self._require(said, "OK", remote)
        return said.number in _OPEN

    def has_database(self, directory: str) -> bool:
        """Tell whether a directory of the host, by its own path, has a database."""
        return self.host.kind_of(ntpath.join(directory, data_files.WRITER)) == FILE

    def get_drive(self, path: Path) -> str:
        return self.locate(path)[0].lower()

    def measure_free_bytes(self, path: Path) -> int:
        drive = self.get_drive(path)
        return int(self.host.ask(script.query_free_bytes(drive), expected="FREE", where=f"drive {drive}"))

    # -- small files that the code for Linux writes --------------------------------------------------------------------

    def watch(self, *paths: Path) -> None:
        """Mirror whole files, and remember their content for ``push``."""
        self.pull(*paths)
        self._watched.update((path, _read(path)) for path in paths)

    def unwatch(self, *paths: Path) -> None:
        for path in paths:
            del self._watched[path]

    def push(self) -> None:
        """Repeat on the host what has happened to the watched files, in the order in which they were named."""
        for path, before in self._watched.items():
            now = self._watched[path] = _read(path)
            if now is None and before is not None:
                self._remove_files(path.parent, [path.name])
            elif now is not None and now != before:
                self.write(path, now)

    # -- changing ------------------------------------------------------------------------------------------------------

    def _change(self, part: str, where: str) -> None:
        self._keep()
        self.host.do(part, where=where)

    def _keep(self) -> None:
        if self.host.is_dry_run:
            raise AssertionError("nothing is changed in check mode")
        for keep in self.keepers:
            keep()

    def make_directories(self, *directories: Path) -> None:
        remotes = [self.locate(directory) for directory in directories]
        self._change(script.make_directories(*remotes), ", ".join(remotes))
        for directory in directories:
            directory.mkdir(parents=True, exist_ok=True)

    def write(self, path: Path, content: bytes) -> None:
        """Replace a file in one step, when its content is on the disk. The content must be no secret."""
        remote = self.locate(path)
        new = f"{remote}.es-new"
        steps = [script.replace([(new, remote, f"{remote}.es-old")], keep=False)]
        if len(content) <= data_script.ROOM:
            steps.insert(0, data_script.write_through(new, content))
        else:  # a transfer ends in the cache, and a copy on the disk
            scratch = path.with_name(f"{path.name}.es-sent")
            self.make_directories(scratch)
            self.host.put(self.locate(scratch / ntpath.basename(new)), content)
            self.copy(scratch, path.parent, [Copy(ntpath.basename(new), len(content))])
            self.remove_scratch(scratch)
        self._keep()
        self.host.run_ahead(steps)
        for step in steps:
            self.host.do(step, where=remote)
        path.write_bytes(content)

    def send(self, source: Path, target: Path, used: int) -> None:
        """Transfer the first ``used`` bytes of a file of the controller."""
        self._keep()
        with contextlib.ExitStack() as stack:
            if used < source.stat().st_size:  # the rest of the last chunk is empty
                whole, source = source, Path(stack.enter_context(tempfile.TemporaryDirectory()), source.name)
                disk.copy_file(whole, source, used)
                source.chmod(0o600)
                os.truncate(source, used)
            self.host.send(str(source), self.locate(target))

    def copy(self, source: Path, target: Path, copies: t.Sequence[Copy]) -> list[disk.File]:
        """Copy files in their order, and return what each new one has. FileNotFoundError if one is missing."""
        old, new = self.locate(source), self.locate(target)
        files: list[disk.File] = []
        for batch in _split_copies(copies):
            self._keep()
            said = self.host.say(data_script.copy_files(old, new, batch), where=old)
            files += [disk.File(*row) for row in data_script.parse_copied(self._require(said, "COPIED", old))]
        if len(files) != len(copies):
            raise HostError(f"expected {len(copies)} copied files, got {len(files)}", where=new)
        return files

    def link(self, source: Path, target: Path, names: t.Sequence[str]) -> list[str]:
        """Make hard links where the file system has them, and return the names that got one."""
        old, new = self.locate(source), self.locate(target)
        linked: list[str] = []
        for batch in data_script.split_names(() if set("[]`") & set(old + new) else names):
            self._keep()
            if self.host.say(data_script.link_files(old, new, batch), where=new).kind == "OK":
                linked += batch
            else:  # a copy over a link would change the older backup
                self._remove_files(target, batch)
        return linked

    def move(self, source: Path, target: Path, names: t.Sequence[str]) -> None:
        """Move entries of a directory in their order, and replace nothing."""
        old, new = self.locate(source), self.locate(target)
        for batch in data_script.split_names(names):
            self._change(data_script.move_entries(old, new, batch), old)

    def rename(self, source: Path, target: Path) -> None:
        """Rename a file or a directory, and replace nothing."""
        self._change(script.move(self.locate(source), self.locate(target)), self.locate(source))
        if source.exists():
            source.rename(target)

    # -- removing, by the rules of database/gate.py --------------------------------------------------------------------

    def remove_scratch(self, directory: Path) -> None:
        """Remove a directory that this collection has made for one job. A link in it stays, and so does it then.

        If the directory is itself a junction, only that goes. ``locate`` knows one only where its parent was looked at.
        """
        remote = self.locate(directory)
        self.host.prefetch(data_script.query_link(remote), data_script.list_entries(remote))
        if self.host.say(data_script.query_link(remote), where=remote).kind == "LINK":
            self._change(data_script.remove_empty_directory(remote), remote)
        else:
            self._remove_tree(directory)

    def _remove_tree(self, directory: Path) -> None:
        entries = self.look(directory)
        # Without writer.chk, what an interruption leaves is no database.
        names = sorted((entry.name for entry in entries if not entry.is_directory), key=data_files.WRITER.__ne__)
        self._remove_files(directory, names)
        for entry in entries:
            if entry.is_directory and not entry.is_link:
                self._remove_tree(directory / entry.name)
        self._remove_if_empty(directory)

    def remove_backup(self, directory: Path) -> bool:
        """Remove the files of a backup; return whether the directory stays, as it has others."""
        self.look(directory)
        for folder in (directory / move_aside.DB, directory / move_aside.INDEX, directory):
            if folder not in self._links:
                names = [entry.name for entry in self.look(folder) if not entry.is_directory]
                self._remove_files(
                    folder, sorted(filter(data_directory.is_known_file, names), key=data_files.WRITER.__ne__)
                )
                self._remove_if_empty(folder)
        return directory.exists()

    def remove_logs(self, directory: Path) -> None:
        """Remove the logs of nodes, and their directory if it is empty then."""
        self._remove_files(directory, gate.survey_logs(directory).known)
        self._remove_if_empty(directory)

    def remove_notes(self, directory: Path, names: t.Sequence[str]) -> None:
        """Remove files that this collection has made for its own use."""
        self._remove_files(directory, names)

    def _remove_files(self, directory: Path, names: t.Sequence[str]) -> None:
        remote = self.locate(directory)
        for batch in data_script.split_names(names):
            self._change(data_script.remove_files(remote, batch), remote)
        for name in names:
            (directory / name).unlink(missing_ok=True)

    def _remove_if_empty(self, directory: Path) -> None:
        if directory.is_dir() and not any(directory.iterdir()):
            self._change(data_script.remove_empty_directory(self.locate(directory)), self.locate(directory))
            directory.rmdir()

    def _require(self, said: answers.Said, kind: str, where: str) -> str:
        """Return the value of the expected answer; FileNotFoundError or HostError for another one."""
        if said.number in _MISSING:
            raise FileNotFoundError(errno.ENOENT, said.value, f"a file in {where}")
        if said.kind != kind:
            problem = said.value if said.kind == "ERROR" else f"expected the answer {kind}, got {said.kind}"
            raise HostError(problem, where=f"{self.host.name}, {where}")
        return said.value


def _read(path: Path) -> bytes | None:
    return path.read_bytes() if path.is_file() else None


def _write_ends(path: Path, ends: data_script.Ends) -> None:
    with open(path, "wb") as stream:
        stream.write(ends.head)
        stream.seek(max(0, ends.size - len(ends.tail)))
        stream.write(ends.tail)
        stream.truncate(ends.size)


def _split_copies(copies: t.Sequence[Copy]) -> t.Iterator[list[Copy]]:
    batch: list[Copy] = []
    for copy in copies:
        if len(batch) == _BATCH_FILES or sum(earlier.used for earlier in batch) >= BATCH_BYTES:
            yield batch
            batch = []
        batch.append(copy)
    if batch:
        yield batch
