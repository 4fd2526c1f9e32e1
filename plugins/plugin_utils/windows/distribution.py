# SPDX-License-Identifier: GPL-3.0-or-later
"""Versions of the software side by side on a Windows host: unpacked whole or not at all.

The archive is looked through on the controller, copied, compared by its checksum on the host and unpacked next to its
place, to which it is moved at the end. A marker in it, the same as on Linux, holds the checksum of its archive.
Which versions are superfluous is decided as on Linux; what uses them is read from processes and services.
"""

from __future__ import annotations

import contextlib
import json
import ntpath
import shutil
import tempfile
import typing as t

from ansible.module_utils.urls import open_url

from ...module_utils.common import server_traits
from ...module_utils.common.errors import DistributionError, EventStoreError, HostError
from ...module_utils.common.paths import explain_bad_path
from ...module_utils.database.data_directory import INDEX_MAP, is_database
from ...module_utils.deploy.software import installed
from ...module_utils.deploy.software.archive import check_url
from ...module_utils.deploy.software.installed import MARKER, TEMPORARY
from ...module_utils.deploy.software.task import DIFF_TITLES
from ...module_utils.host.windows import acl, answers, data_script, network, nssm, script, services
from ..common.windows_host import ABSENT, DIRECTORY, FILE, WindowsHost, format_command_line, refuse_options
from ..deploy import server_archive
from . import programs as single_files

Params = t.Mapping[str, t.Any]


class Distribution:
    """One version on one host; ``find`` gives the path of an archive on the controller."""

    def __init__(self, host: WindowsHost, params: Params, find: t.Callable[[str], str]) -> None:
        self._host = host
        self._params = params
        self._find = find
        self._home = ntpath.normpath(script.check_path(params["home"], where="home"))
        self._executable: str = params["executable"]
        self._program = ntpath.join(self._home, *self._executable.split("/"))
        self._checksum = installed.check_request(params) or ""
        self._is_given = bool(params["src"] or params["url"])
        accounts = () if params["owner"] in services.ACCOUNTS else ("owner",)
        refuse_options(params, *accounts, "group", "remote_src")

    def bring_to(self, state: str) -> dict[str, t.Any]:
        """Bring the version to ``present`` or ``absent``, and return the result of the task."""
        result = self._uninstall() if state == "absent" else self._install()
        return {"executable": self._program, **result}

    # -- present -------------------------------------------------------------------------------------------------------

    def _install(self) -> dict[str, t.Any]:
        self._prefetch()
        missing = self._find_missing_directories()
        lacking = self._find_missing_programs()
        copies = self._is_to_copy()
        unpacks = copies or not self._is_complete()
        after: dict[str, t.Any] = {"versions": [], "directories": missing}
        if copies:
            after["versions"] = [self._home]
            self._copy(script.check_path(self._params["copy_of"], where="copy_of"), missing)
        elif unpacks:
            after["versions"] = [self._home]
            with self._obtain_archive() as path:
                after["entries"] = self._unpack(path, missing)
        if missing and not self._host.is_dry_run and not unpacks:
            self._make_directories(missing)
        if lacking:
            after["programs"] = [program.path for program in lacking]
        removed = self._find_superfluous()
        if not self._host.is_dry_run:
            for program in lacking:
                single_files.install(self._host, program)
            for path in removed:
                self._remove(path)
        before: dict[str, t.Any] = {"versions": removed, "directories": []}
        changed = bool(unpacks or missing or lacking or removed)
        return {"changed": changed, "removed": removed, "diff": {**DIFF_TITLES, "before": before, "after": after}}

    def _prefetch(self) -> None:
        """Ask in one start of PowerShell what is needed whether the version is installed or not."""
        parent, drive = ntpath.dirname(self._home), self._home[0]
        given = [script.read_file(self._marker), script.query_kind(self._home), script.query_free_bytes(drive)]
        self._host.prefetch(
            script.query_kind(self._program),
            script.query_kind(parent),
            *(script.query_kind(path) for path in self._all_directories),
            *(script.query_checksum(program["dest"]) for program in self._params["programs"] or ()),
            *(given if self._is_given else ()),
            *([script.list_directories(parent)] if self._is_given and self._params["keep_versions"] else ()),
        )

    @property
    def _marker(self) -> str:
        return ntpath.join(self._home, MARKER)

    def _is_complete(self) -> bool:
        has_program = self._host.kind_of(self._program) == FILE
        found = self._read_checksum() if self._is_given else None
        is_free = self._is_given and found is None and self._host.kind_of(self._home) == ABSENT
        checksum = self._checksum if self._is_given else None
        return installed.is_whole(
            self._home, self._executable, checksum, has_program=has_program, is_free=is_free, found=found
        )

    def _read_checksum(self) -> str | None:
        found = self._host.look(self._marker)
        return installed.read_marker(found.content, where=self._marker, home=self._home) if found else None

    @property
    def _all_directories(self) -> list[str]:
        return [*filter(None, [self._params["config_dir"]]), *self._params["directories"]]

    def _find_missing_directories(self) -> list[str]:
        missing = []
        for path in self._all_directories:
            kind = self._host.kind_of(path)
            if kind == FILE:
                raise DistributionError("exists, but is not a directory", where=path, hint="Move it away")
            missing += [path] if kind == ABSENT else []
        return missing

    def _find_missing_programs(self) -> list[single_files.Program]:
        wanted = [
            single_files.check_source(self._find(program["src"]), program["checksum"], program["dest"])
            for program in self._params["programs"] or ()
        ]
        return [program for program in wanted if not single_files.is_installed(self._host, program)]

    def _is_to_copy(self) -> bool:
        return bool(self._params.get("copy_of")) and self._host.kind_of(self._home) == ABSENT

    def _copy(self, source: str, missing: t.Sequence[str]) -> None:
        """Copy the software that runs from another directory, without the data and the logs that may be in it."""
        host, parent = self._host, ntpath.dirname(self._home)
        if host.kind_of(ntpath.join(source, self._executable)) != FILE:
            raise DistributionError(f"{self._executable} is not there", where=source, hint="Nothing was copied")
        if host.is_dry_run:
            return
        files = self._list_files(source)
        data = {ntpath.dirname(path) for path in files if path.endswith((".chk", f"\\{INDEX_MAP}"))}
        temporary = self._name_temporary(self._home)
        left_out = [*sorted(data - {source}), ntpath.join(source, "logs"), temporary]
        new = [parent] if host.kind_of(parent) == ABSENT else []
        # The source can hold keys, and a copied file gets the ACL of its new directory.
        self._make_directories([*new, *missing, temporary], script.remove(temporary))
        # Without /R it would try a locked file a million times. Its exit codes below 8 are successes.
        words = ["robocopy.exe", source, temporary, "/E", "/R:2", "/W:5", "/NFL", "/NDL", "/NP"]
        (ran,) = host.change_all([[*words, "/XF", "*.chk", "chunk-*", "/XD", *left_out]])
        if not 0 <= ran.code < 8:
            host.forget(temporary)
            host.require(words, ran)
        if self._is_before_20_6:
            self._make_log_directory(temporary)
        marker = (ntpath.join(temporary, MARKER), json.dumps({"checksum": installed.COPIED}))
        host.do(script.install(temporary, self._home, marker, left=(temporary,)), where=self._home)

    @property
    def _is_before_20_6(self) -> bool:
        version = ntpath.basename(self._home)
        return server_traits.is_supported(version) and server_traits.traits(version).managers

    def _make_log_directory(self, unpacked: str) -> None:
        """Let the service write next to its program, where nodes up to 5.x log by default (Locations.cs)."""
        logs = ntpath.join(unpacked, "logs")
        grant = acl.grant(logs, writable=True)
        self._host.make_directories(logs)
        self._host.require(grant, self._host.run(*grant))

    @contextlib.contextmanager
    def _obtain_archive(self) -> t.Iterator[str]:
        """Yield the archive's path on the controller, which also downloads it: the host needs no internet access."""
        if self._params["src"]:
            yield self._find(self._params["src"])
            return
        url = self._params["url"]
        check_url(url)
        with tempfile.NamedTemporaryFile() as file:
            try:
                with open_url(url, timeout=30, decompress=False) as answer:
                    shutil.copyfileobj(answer, file)
            except OSError as error:
                raise DistributionError(f"cannot be downloaded: {error}", where=url) from error
            file.flush()
            yield file.name

    def _unpack(self, path: str, missing: t.Sequence[str]) -> list[str]:
        """Check the archive and, unless in check mode, transfer and unpack it; return its top-level entries."""
        version = ntpath.basename(self._home)
        archive = server_archive.read(
            server_archive.Wanted(path, self._checksum, self._executable, version, is_for_windows=True)
        )
        for entry in archive.paths:
            if entry in archive.links or explain_bad_path(ntpath.join(self._home, *entry.split("/")), windows=True):
                raise DistributionError(
                    f"has {entry}, which is not a file name on Windows, or is a link",
                    where=path,
                    hint="Nothing was unpacked. Check that the archive is for Windows",
                )
        entries = archive.top_level
        if not self._host.is_dry_run:
            # Without a manager, only a wrapper can run a node up to 5.x.
            has_logs = network.MANAGER_PROGRAM in entries or bool(self._params["programs"] and self._is_before_20_6)
            self._transfer_and_unpack(path, archive.top, archive.size, missing, has_logs=has_logs)
        return entries

    def _transfer_and_unpack(self, path: str, top: str, size: int, missing: t.Sequence[str], *, has_logs: bool) -> None:
        host, parent = self._host, ntpath.dirname(self._home)
        free = int(host.ask(script.query_free_bytes(parent[0]), expected="FREE", where=f"drive {parent[0]}"))
        installed.require_room(size, free, where=f"{host.name}, drive {parent[0]}")
        temporary = self._name_temporary(self._home)
        copied = f"{temporary}.zip"
        unpacked = ntpath.join(temporary, *top.split("/")) if top else temporary
        marker = script.check_path(ntpath.join(unpacked, MARKER), where="path")
        new = [parent] if host.kind_of(parent) == ABSENT else []
        # First what an interrupted run has left.
        self._make_directories([*new, *missing], script.remove(temporary, copied))
        try:
            host.send(path, copied)
            unpack = script.unpack(copied, self._checksum.partition(":")[2], temporary)
            text = json.dumps({"checksum": self._checksum})
            install = script.install(unpacked, self._home, (marker, text), left=(temporary, copied))
            logs = ntpath.join(unpacked, "logs")
            for_logs = [script.make_directories(logs), script.run(*acl.grant(logs, writable=True))] if has_logs else []
            listing = [script.list_directories(parent)] if self._params["keep_versions"] else []
            host.run_ahead([unpack, *for_logs, install], listing)
            said = host.answer(unpack, where=copied)
            if said.kind == "HASH":
                raise DistributionError(
                    f"was corrupted in transfer: expected {self._checksum}, found sha256:{said.value.lower()}",
                    where=f"{host.name}, {copied}",
                    hint="Nothing was unpacked. Run the task again",
                )
            if has_logs:
                self._make_log_directory(unpacked)
            host.do(install, where=self._home)
        except EventStoreError:
            host.forget(temporary, copied)
            raise

    def _make_directories(self, paths: t.Sequence[str], *before: str) -> None:
        """Create directories that only administrators and the service may use: below a drive all users could."""
        commands = [acl.protect(path, writable=path in self._params["directories"]) for path in paths]
        steps = [*before, *([script.make_directories(*paths)] if paths else [])]
        self._host.run_ahead([*steps, *(script.run(*words) for words in commands)])
        try:
            for part in steps:
                self._host.do(part, where=", ".join(paths) or self._home)
            for words in commands:
                self._host.commands.append(format_command_line(*words))
                self._host.require(words, self._host.run(*words))
        except HostError:
            # The next run would take them for complete, with the permissions that they have inherited.
            for path in sorted(paths, key=len, reverse=True):
                self._host.say(data_script.remove_empty_directory(path), where=path)
            raise

    def _name_temporary(self, path: str) -> str:
        return ntpath.join(ntpath.dirname(path), f"{TEMPORARY}{ntpath.basename(path)}")

    # -- absent --------------------------------------------------------------------------------------------------------

    def _uninstall(self) -> dict[str, t.Any]:
        if self._host.kind_of(self._home) != DIRECTORY or self._read_checksum() is None:
            return {"changed": False, "removed": []}
        programs = [] if self._host.is_dry_run else _find_inside(self._home, self._list_programs())
        if programs:
            raise DistributionError(
                f"is used by {', '.join(programs)}, as a process or as a service that is installed",
                where=self._home,
                hint="Nothing was removed. Stop the processes that use it, and remove its service first",
            )
        if found := self._find_database(self._home):
            hint = "Nothing was removed. Move the database out of this directory"
            raise DistributionError(f"expected no database in it, found one in {found}", where=self._home, hint=hint)
        if not self._host.is_dry_run:
            self._remove(self._home)
        diff = {**DIFF_TITLES, "before": {"versions": [self._home]}, "after": {"versions": []}}
        return {"changed": True, "removed": [self._home], "diff": diff}

    # -- versions --------------------------------------------------------------------------------------------------

    def _find_superfluous(self) -> list[str]:
        """Return the oldest versions that nothing uses, and that hold no database; none without an archive."""
        keep = self._params["keep_versions"] if self._is_given else 0
        there = self._list_directories() if keep else []
        others = [path for path in there if path.lower() != self._home.lower()]
        # So few need not be looked into.
        old = installed.choose_oldest(self._list_versions(there), self._home, keep) if len(others) >= keep > 0 else []
        programs = self._list_programs() if old else []
        found = []
        for path in old:
            with contextlib.suppress(HostError):  # a version that cannot be looked through stays
                found += [] if _find_inside(path, programs) or self._find_database(path) else [path]
        return found

    def _find_database(self, home: str) -> str:
        """Return a directory with a database below a version, where a node without the option Db has it; else ""."""
        places = map(ntpath.split, self._list_files(home))
        return next((directory for directory, name in places if is_database([name.lower()])), "")

    def _list_files(self, directory: str) -> list[str]:
        listed = self._host.ask(script.list_files_below(directory), expected="FILES", where=directory)
        return [row.partition(" ")[2] for row in answers.split_strings(listed)]

    def _list_directories(self) -> list[str]:
        """List the directories next to the version, without invalid paths, to which nothing was ever unpacked."""
        parent = ntpath.dirname(self._home)
        found = answers.split_strings(
            self._host.ask(script.list_directories(parent), expected="DIRECTORIES", where=parent)
        )
        return [
            path
            for path in found
            if not ntpath.basename(path).startswith(TEMPORARY)
            and not explain_bad_path(ntpath.join(path, MARKER), windows=True)
            and script.is_text(path)
        ]

    def _list_versions(self, paths: t.Sequence[str]) -> list[str]:
        """Return the directories that this collection unpacked, the oldest first. Windows ignores case in paths."""
        markers = {path: ntpath.join(path, MARKER) for path in paths}
        self._host.prefetch(*(script.read_file(marker) for marker in markers.values()))
        found = []
        for path, marker in markers.items():
            said = self._host.answer(script.read_file(marker), where=marker)
            if said.kind == FILE:
                is_own = path.lower() == self._home.lower()
                found.append((answers.parse_file(said.value)[0], self._home if is_own else path))
        return [path for _time, path in sorted(found)]

    def _list_programs(self) -> list[str]:
        """List the programs of all processes and services; raise DistributionError if some cannot be seen."""
        if not network.is_elevated(self._host.run(*network.SESSION).output):
            raise DistributionError(
                "the session of the connection is not permitted to see all processes, so no version can be removed",
                where=self._host.name,
                hint="Nothing was removed. Connect as an administrator, or set keep_versions: 0",
            )
        found = answers.split_strings(
            self._host.ask(script.list_programs(), expected="PROGRAMS", where="processes and services")
        )
        return found + (single_files.list_wrapped(self._host) if any(map(nssm.is_nssm, found)) else [])

    def _remove(self, path: str) -> None:
        """Rename a version, then remove it, so that no rest looks complete. Windows does not rename what is in use."""
        temporary = self._name_temporary(path)
        self._host.remove(temporary)
        self._host.move(path, temporary)
        self._host.remove(temporary)


def _find_inside(directory: str, programs: t.Iterable[str]) -> list[str]:
    """Return the programs, or command lines of services, that are in a directory."""
    place = ntpath.normpath(directory).lower() + "\\"
    return [program for program in programs if place in program.replace("/", "\\").lower()]
