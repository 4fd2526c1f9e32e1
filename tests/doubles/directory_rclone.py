# SPDX-License-Identifier: GPL-3.0-or-later
"""Stands in for the program rclone 1.60 on an unencrypted directory, in this process and without its 0.1 s a call.

Like the real one, it writes a file in place, syncs nothing, deletes a file whose copy has failed, and leaves empty
directories. So a kill or a power cut finds each of its operations.
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import typing as t
from pathlib import Path
from unittest import mock

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import rclone, rclone_setup, sender

# Gets the kind of each request (list, get, put or delete) and its path. An OSError of it fails the request.
Before = t.Callable[[str, str], None]
_FAILED, _NOT_FOUND = 1, 3


class _Program:
    """A run that has ended, with what the product uses of a process."""

    def __init__(self, before: Before, arguments: t.Sequence[str], archived: t.Container[str]) -> None:
        self._archived = archived
        self._before, self.returncode, self._errors = before, 0, b""
        self._options = dict(each.partition("=")[::2] for each in arguments if each.startswith("--"))
        command, *paths = (each for each in arguments if not each.startswith("--"))
        output = None
        try:
            output = getattr(self, f"_{command}")(*map(Path, paths))
        except OSError as error:
            is_missing = isinstance(error, FileNotFoundError) and command.startswith("ls")
            self.returncode, self._errors = _NOT_FOUND if is_missing else _FAILED, str(error).encode()
        self.stdout = io.BytesIO(output or b"")

    def __enter__(self) -> _Program:
        return self

    def __exit__(self, *_error: object) -> None:
        self.stdout.close()

    def communicate(self, timeout: float) -> tuple[bytes, bytes]:
        assert timeout > 0
        return self.stdout.read(), self._errors

    def kill(self) -> None:
        pass

    def _lsjson(self, directory: Path) -> bytes:
        self._before("list", str(directory))
        names = _list_files(directory)
        if "--dirs-only" in self._options:
            patterns = ["/".join("*" * depth) for depth in range(1, int(self._options["--max-depth"]) + 1)]
            names = [
                str(path.relative_to(directory)) for it in patterns for path in directory.glob(it) if path.is_dir()
            ]
        elif "--include-from" in self._options:
            rules = Path(self._options["--include-from"]).read_text().splitlines()
            names = [name for name in names if f"/{os.path.dirname(name)}/*" in rules]
        listed = [{"Path": name, "Size": os.stat(f"{directory}/{name}").st_size} for name in names]
        for entry in listed:
            entry["Tier"] = "GLACIER" if f"{directory}/{entry['Path']}" in self._archived else "STANDARD"
        return json.dumps(listed).encode()

    def _lsf(self, directory: Path) -> bytes:
        self._before("list", str(directory))
        return "".join(f"{path.name}{'/' * path.is_dir()}\n" for path in sorted(directory.iterdir())).encode()

    def _rmdir(self, directory: Path) -> None:
        self._before("delete", str(directory))
        directory.rmdir()

    def _mkdir(self, directory: Path) -> None:
        self._before("put", str(directory))
        directory.mkdir(parents=True, exist_ok=True)

    def _cat(self, path: Path) -> bytes:
        self._before("get", str(path))
        content = b"" if "--discard" in self._options else path.read_bytes()[int(self._options.get("--offset", 0)) :]
        return content[: int(self._options.get("--count", 2**40))]

    def _copy(self, source: Path, target: Path) -> None:
        if "--files-from-raw" not in self._options:
            for name in _list_files(source):
                _put(self._before, source / name, target / name)
            return
        for name in self._read_names():
            self._before("get", str(source / name))
            if (source / name).is_file():
                _copy_file(source / name, target / name)

    def _delete(self, directory: Path) -> None:
        for name in self._read_names():
            self._before("delete", str(directory / name))
            (directory / name).unlink(missing_ok=True)

    def _read_names(self) -> list[str]:
        return Path(self._options["--files-from-raw"]).read_text().splitlines()


def _list_files(directory: Path | str) -> list[str]:
    names = []
    with os.scandir(directory) as entries:
        for entry in entries:
            names += [f"{entry.name}/{name}" for name in _list_files(entry.path)] if entry.is_dir() else [entry.name]
    return sorted(names)


def _put(before: Before, source: Path, target: Path) -> None:
    before("put", str(target))
    _copy_file(source, target)


def _copy_file(source: Path, target: Path) -> None:
    content = source.read_bytes()
    target.parent.mkdir(parents=True, exist_ok=True)
    try:
        target.write_bytes(content[: len(content) // 2])
        with open(target, "ab") as stream:  # a second opening, at which a simulation can kill the copy
            stream.write(content[len(content) // 2 :])
    except OSError:
        with contextlib.suppress(OSError):  # the disk may refuse this too
            target.unlink()
        raise


@contextlib.contextmanager
def install(before: Before = lambda _kind, _path: None, archived: t.Container[str] = ()) -> t.Iterator[None]:
    """Replace only the starts of rclone, and the request that the continuous backup sends to it.

    ``archived``: the full paths of the files that are listed as in Glacier. ``before`` decides if they can be read.
    """

    start_program = rclone.Rclone.start

    def start(files: rclone.Rclone, *arguments: str, **options: object) -> object:
        if files.settings.passphrase or not files.settings.is_directory:  # which only the program can do
            return start_program(files, *arguments, **options)
        return _Program(before, arguments, archived)

    def copy(sending: sender.Sender, source: Path, path: str) -> None:
        _put(before, source, Path(sending._rclone.remote(path)))

    with (
        mock.patch.object(rclone.Rclone, "start", start),
        mock.patch.object(sender.Sender, "_copy", copy),
        mock.patch.object(rclone, "find_program", return_value="rclone"),
        mock.patch.object(rclone_setup, "require_version"),
    ):
        yield
