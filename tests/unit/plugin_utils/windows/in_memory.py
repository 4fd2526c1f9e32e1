# SPDX-License-Identifier: GPL-3.0-or-later
"""A Windows host whose files are a dictionary, for tests of what the controller decides.

The stand-in of tests/doubles/windows interprets the PowerShell functions, which takes 5 ms for each script. Here a
method does what the function of the same name does. Unlike on Windows, the case of a path counts.
"""

from __future__ import annotations

import base64
import fnmatch
import ntpath
import re
import time
import typing as t
import zlib
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import answers
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from tests.doubles.windows import rights
from tests.doubles.windows.machine import Refused

NOW = 1_800_000_000
_SECONDS_BEFORE_1970 = 62135596800
_STATEMENT = re.compile(r"(?:'[^']*'|[^';])+")
_WORD = re.compile(r"'([^']*)'|(\w+)")


def _encode(content: bytes | str) -> str:
    return base64.b64encode(content.encode() if isinstance(content, str) else content).decode()


class MemoryHost(WindowsHost):
    """``errors``: (function, first argument) -> a number of winerror.h. ``answers``: function -> its fixed answer.

    ``changed``: the files that were written or removed, in that order. ``calls``: the functions, with their arguments.
    """

    plan: t.Any = None
    _transport = "memory"

    def __init__(self, files: t.Mapping[str, bytes] | None = None, *, is_dry_run: bool = False) -> None:
        super().__init__(t.cast("t.Any", self), "win1", is_dry_run)
        self.files: dict[str, bytes] = {}
        self.directories = {"c:\\", "d:\\"}
        self.junctions: dict[str, str] = {}
        self.times: dict[str, float] = {}
        self.permissions: dict[str, str] = {}
        self.registry: dict[str, dict[str, str]] = {}
        self.errors: dict[tuple[str, ...], int] = {}
        self.answers = {"EsFree": f"FREE:{2**40}", "EsDenyWriters": "OK"}
        self.changed: list[str] = []
        self.calls: list[list[str]] = []
        self.add(files or {})

    def add(self, files: t.Mapping[str, bytes]) -> None:
        self.files.update(files)
        self.add_directories(*map(ntpath.dirname, files))

    def add_directories(self, *paths: str) -> None:
        for path in set(paths) - self.directories:
            self.directories.add(path)
            self.add_directories(ntpath.dirname(path))

    def add_junction(self, path: str, target: str) -> None:
        self.add_directories(path)
        self.junctions[path] = target

    def open_for_writing(self, path: str) -> None:
        self.add({path: self.files.get(path, b"")})
        self.errors["EsDenyWriters", path] = 32

    def list_names(self, directory: str) -> list[str]:
        """List the files and the directories in a directory."""
        prefix = ntpath.join(self._follow(directory), "")
        names = [path[len(prefix) :] for path in (*self.files, *self.directories) if path.startswith(prefix)]
        return sorted(name for name in names if name and "\\" not in name)

    def transfer_data(self, path: str, content: bytes) -> None:
        self._require_directory(ntpath.dirname(path))
        self.files[self._follow(path)] = content
        self.times.pop(path, None)
        self.changed.append(path)

    def transfer_file(self, source: str, path: str) -> None:
        self.transfer_data(path, Path(source).read_bytes())

    def run_program(self, program: str, *arguments: str) -> answers.Ran:
        assert program == "icacls.exe"
        path, *words = arguments
        self._require_directory(path)
        granted = re.findall(r"\*([S0-9-]+):\(OI\)\(CI\)(\w+)", " ".join(words))
        entries = "".join(f"(A;OICI;{rights.MASKS[mask]};;;{rights.ALIASES[sid]})" for sid, mask in granted)
        self.permissions[path] = ("O:BAD:PAI" if "/inheritance:r" in words else rights.INHERITED) + entries
        return answers.Ran(0, "")

    def _send(self, parts: t.Sequence[str], steps: int = 0) -> list[str]:
        printed = []
        for part in parts:
            try:
                printed.append(self._run_part(part))
            except Refused as error:
                printed.append(f"ES1:ERROR:{error.hresult}|{error}")
            if len(printed) <= steps and not answers.has_succeeded(printed[-1]):
                break
        return printed

    def _run_part(self, part: str) -> str:
        if part.startswith("& "):
            ran = self.run_program(*re.findall("'([^']*)'", part.partition("\n")[0]))
            return f"{ran.output}\nES1:RC:{ran.code}"
        answer = None
        part = re.sub("^EsCopyAll '.*}}'", "EsCopyAll", part).removesuffix("; 'ES1:OK'")
        for statement in _STATEMENT.findall(part):
            function, *arguments = call = [quoted or bare for quoted, bare in _WORD.findall(statement)]
            self.calls.append(call)
            if number := self.errors.get(tuple(call[:2])):
                raise Refused("refused by Windows", number)
            method = re.sub("([A-Z])", r"_\1", function).lower()
            answer = self.answers.get(function) or getattr(self, method)(*arguments)
        return f"ES1:{answer or 'OK'}"

    def _follow(self, path: str) -> str:
        for junction, target in self.junctions.items():
            if f"{path}\\".startswith(f"{junction}\\"):
                return target + path[len(junction) :]
        return path

    def _require_directory(self, path: str) -> None:
        if self._follow(path) not in self.directories:
            raise Refused(f"Could not find {path}", 3)

    def _get(self, path: str) -> bytes:
        if self._follow(path) not in self.files:
            raise Refused(f"Could not find {path}", 2)
        return self.files[self._follow(path)]

    def _format_time(self, path: str) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(self.times.get(path, NOW)))

    # -- script.ps1 ----------------------------------------------------------------------------------------------------

    def _es_kind(self, path: str) -> str:
        path = self._follow(path)
        return "FILE" if path in self.files else "DIRECTORY" if path in self.directories else "ABSENT"

    def _es_read(self, path: str) -> str:
        kind = self._es_kind(path)
        return f"FILE:{self._format_time(path)}|{_encode(self._get(path))}" if kind == "FILE" else kind

    def _es_read_part(self, path: str, start: str, count: str) -> str:
        return "PART:" + _encode(self._get(path)[int(start) :][: int(count)])

    def _es_files(self, directory: str) -> str:
        return "PATHS:" + _encode("|".join(path for path in self.files if ntpath.dirname(path) == directory))

    def _es_directories(self, directory: str) -> str:
        paths = [f"{directory}\\{name}" for name in self.list_names(directory)]
        return "DIRECTORIES:" + _encode("|".join(path for path in paths if path in self.directories))

    def _es_files_below(self, directory: str) -> str:
        rows = [f"{self._format_time(path)} {path}" for path in self.files if path.startswith(f"{directory}\\")]
        return "FILES:" + _encode("|".join(rows))

    def _es_rows(self, *words: str) -> str:
        paths = [f"{path}\\" for path in words[: words.index("ForEach")]]
        assert paths
        passed = [row for row in self.junctions.items() if any(path.startswith(f"{row[0]}\\") for path in paths)]
        return "ROWS:" + _encode("\0".join(map("\t".join, passed)))

    def _es_acl(self, path: str) -> str:
        if self._es_kind(path) == "ABSENT":
            raise Refused(f"Could not find {path}", 2)
        return "SDDL:" + self.permissions.get(path, self.permissions.get(ntpath.dirname(path), rights.INHERITED))

    def _es_registry(self, key: str) -> str:
        values = self.registry.get(key.removeprefix("HKLM:\\"), {})
        return "ROWS:" + _encode("\0".join(map("\t".join, values.items())))

    def _es_make(self, path: str) -> None:
        self.add_directories(path)

    def _es_write_line(self, bundle: str, row: str, path: str) -> None:
        self.transfer_data(path, base64.b64decode(self._get(bundle).splitlines()[int(row)]))

    def _es_copy_file(self, source: str, path: str) -> None:
        self.transfer_data(path, self._get(source))

    def _es_put(self, new: str, path: str, old: str) -> None:
        if new in self.files:
            if path in self.files:
                self.files[old] = self.files[path]
            self.transfer_data(path, self.files.pop(new))

    def _es_delete(self, path: str) -> None:
        if self.files.pop(self._follow(path), None) is not None:
            self.changed.append(path)

    def _es_remove(self, path: str) -> None:
        self._es_delete(path)
        if path in self.directories:
            for name in self.list_names(path) if path not in self.junctions else ():
                self._es_remove(f"{path}\\{name}")
            self._es_remove_empty(path)

    def _es_move(self, source: str, target: str) -> None:
        def rename(path: str) -> str:
            return target + path[len(source) :] if f"{path}\\".startswith(f"{source}\\") else path

        self._require_directory(ntpath.dirname(target))
        if self._es_kind(source) == "ABSENT" or self._es_kind(target) != "ABSENT":
            raise Refused(f"Cannot move {source} to {target}", 183)
        self.files = {rename(path): content for path, content in self.files.items()}
        self.directories = set(map(rename, self.directories))
        self.permissions = {rename(path): sddl for path, sddl in self.permissions.items()}

    # -- data_script.ps1 -----------------------------------------------------------------------------------------------

    def _es_entries(self, directory: str) -> str:
        self._require_directory(directory)
        rows = []
        for name in self.list_names(directory):
            path = f"{self._follow(directory)}\\{name}"
            attributes = 0x410 if path in self.junctions else 0x10 if path in self.directories else 0x20
            ticks = (int(self.times.get(path, NOW)) + _SECONDS_BEFORE_1970) * 10**7
            rows.append(f"{attributes}:{ticks}:{len(self.files.get(path, b'1'))}:{name}")
        return "ENTRIES:" + _encode("|".join(rows))

    def _es_link_kind(self, path: str) -> str:
        return "LINK" if path in self.junctions else "DIRECTORY"

    def _es_ends(self, directory: str, patterns: str, head: str, tail: str, _back: str) -> str:
        rows = []
        for pattern in patterns.split("|"):
            for name in fnmatch.filter(self.list_names(directory), pattern):
                if (content := self.files.get(f"{directory}\\{name}")) is not None:
                    last = content[-int(tail) :] if len(content) > int(head) else b""
                    rows.append(f"{len(content)}:{_encode(content[: int(head)])}:{_encode(last)}:{name}")
        return "ENDS:" + "|".join(rows)

    def _es_write_through(self, path: str, text: str, count: str) -> None:
        self.transfer_data(path, base64.b64decode(text)[: int(count)])

    def _es_copy_all(self, source: str, target: str, jobs: str) -> str:
        rows = []
        for name, used, least in (job.split(":") for job in jobs.split("|")):
            whole = self._get(f"{source}\\{name}")
            content, size = whole[: int(used)], max(len(whole), int(least))
            self.transfer_data(f"{target}\\{name}", content.ljust(size, b"\0"))
            rows.append(f"{size}:{len(content)}:{zlib.crc32(content)}|")
        return "COPIED:" + "".join(rows)

    def _es_link_all(self, source: str, target: str, names: str) -> None:
        for name in names.split("|"):
            self._es_copy_file(f"{source}\\{name}", f"{target}\\{name}")

    def _es_move_all(self, source: str, target: str, names: str) -> None:
        for name in names.split("|"):
            if self._es_kind(f"{source}\\{name}") != "ABSENT":
                self._es_move(f"{source}\\{name}", f"{target}\\{name}")

    def _es_remove_all(self, directory: str, names: str) -> None:
        for name in names.split("|"):
            self._es_delete(f"{directory}\\{name}")

    def _es_remove_empty(self, path: str) -> None:
        self._require_directory(path)
        if not self.junctions.pop(path, None) and self.list_names(path):
            raise Refused("The directory is not empty", 145)
        self.directories.remove(path)
