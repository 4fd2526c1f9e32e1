# SPDX-License-Identifier: GPL-3.0-or-later
"""Intercepts the file operations of this process in one directory. They are still carried out, on real files."""

from __future__ import annotations

import builtins
import contextlib
import enum
import io
import os
import threading
import typing as t
from pathlib import Path

import pytest


class Kind(enum.Enum):
    READ = "read"
    WRITE = "write"  # the content or the length of a file
    ATTRIBUTES = "set attributes of"
    CREATE = "create"
    RENAME = "rename to"
    REMOVE = "remove"
    SYNC = "sync"
    SYNC_DATA = "sync the data of"


class Operation(t.NamedTuple):
    """A call that reads or changes ``path``. ``source``: the existing name in a rename or a hard link."""

    kind: Kind
    path: Path
    source: Path | None = None

    def __str__(self) -> str:
        return f"{self.kind.value} {self.path}"


# It is entered before the operation, which it may prevent by raising, and left after it.
Watcher = t.Callable[[Operation], t.ContextManager[None]]

_ON_FILES = {
    Kind.READ: ("read", "pread", "preadv"),
    Kind.WRITE: ("write", "pwrite", "sendfile", "truncate", "ftruncate", "posix_fallocate"),
    Kind.ATTRIBUTES: ("chmod", "fchmod", "chown", "fchown", "utime"),
    Kind.SYNC: ("fsync",),
    Kind.SYNC_DATA: ("fdatasync",),
}
_ON_NAMES = {"mkdir": Kind.CREATE, "unlink": Kind.REMOVE, "remove": Kind.REMOVE, "rmdir": Kind.REMOVE}
_ON_PAIRS = {"rename": Kind.RENAME, "replace": Kind.RENAME, "link": Kind.CREATE}


@contextlib.contextmanager
def intercept(root: Path, watcher: Watcher) -> t.Iterator[None]:
    """Pass each operation below ``root`` to the watcher, one at a time, except those of the watcher itself."""
    interceptor = _Interceptor(root, watcher)
    with pytest.MonkeyPatch.context() as patch:
        for name, describe in _list_descriptions().items():
            patch.setattr(os, name, interceptor.wrap(getattr(os, name), describe))
        for module in (builtins, io):
            patch.setattr(module, "open", interceptor.open)
        try:
            yield
        finally:
            interceptor.is_idle = True  # for files that stay open


def _locate(file: t.Any, dir_fd: int | None = None, *, follows: bool = False) -> Path:
    if isinstance(file, int):
        link = f"/proc/self/fd/{file}"
        return Path(os.readlink(link) if os.path.lexists(link) else link)  # the kernel gives the real path
    path = os.path.join("." if dir_fd is None else f"/proc/self/fd/{dir_fd}", os.fsdecode(file))
    if follows:
        return Path(os.path.realpath(path))
    return Path(os.path.realpath(Path(path).parent), Path(path).name)


def _list_descriptions() -> dict[str, t.Callable[..., Operation | None]]:
    """Return, for functions of ``os``, a function that makes an Operation of their arguments."""

    def on_file(kind: Kind) -> t.Callable[..., Operation]:
        return lambda file, *_rest, **named: Operation(kind, _locate(file, named.get("dir_fd"), follows=True))

    def on_name(kind: Kind) -> t.Callable[..., Operation | None]:
        def describe(path: t.Any, *_rest: t.Any, **named: t.Any) -> Operation | None:
            found = _locate(path, named.get("dir_fd"))
            has_effect = os.path.lexists(found) == (kind is Kind.REMOVE)
            return Operation(kind, found) if has_effect else None

        return describe

    def on_pair(kind: Kind) -> t.Callable[..., Operation]:
        return lambda source, target, **named: Operation(
            kind, _locate(target, named.get("dst_dir_fd")), _locate(source, named.get("src_dir_fd"))
        )

    def on_open(path: t.Any, flags: int, *_rest: t.Any, **named: t.Any) -> Operation | None:
        if not flags & (os.O_CREAT | os.O_TRUNC):
            return None
        found = _locate(path, named.get("dir_fd"), follows=True)
        if not found.exists():
            return Operation(Kind.CREATE, found)
        return Operation(Kind.WRITE, found) if flags & os.O_TRUNC else None

    found: dict[str, t.Callable[..., Operation | None]] = {"open": on_open}
    found["symlink"] = lambda _text, path, *_rest, **named: Operation(Kind.CREATE, _locate(path, named.get("dir_fd")))
    for kind, names in _ON_FILES.items():
        found.update(dict.fromkeys(names, on_file(kind)))
    found.update({name: on_name(kind) for name, kind in _ON_NAMES.items()})
    found.update({name: on_pair(kind) for name, kind in _ON_PAIRS.items()})
    return found


class _Interceptor:
    def __init__(self, root: Path, watcher: Watcher) -> None:
        self._root, self._watcher = root, watcher
        self._lock = threading.RLock()
        self._real_open = io.open
        self._thread = threading.local()
        self.is_idle = False

        def on(kind: Kind) -> t.Callable[..., Operation]:
            return lambda stream, *_rest: Operation(kind, _locate(stream.fileno()))

        methods = {name: self.wrap(getattr(io.FileIO, name), on(Kind.READ)) for name in ("read", "readall", "readinto")}
        methods |= {name: self.wrap(getattr(io.FileIO, name), on(Kind.WRITE)) for name in ("write", "truncate")}
        self._raw_file = type("WatchedFile", (io.FileIO,), methods)

    @property
    def _is_watching(self) -> bool:
        return not self.is_idle and not getattr(self._thread, "is_inside", False)

    def wrap(self, call: t.Callable[..., t.Any], describe: t.Callable[..., Operation | None]) -> t.Callable[..., t.Any]:
        def watched(*given: t.Any, **named: t.Any) -> t.Any:
            operation = describe(*given, **named) if self._is_watching else None
            if operation is None or not operation.path.is_relative_to(self._root):
                return call(*given, **named)
            with self._lock:
                self._thread.is_inside = True
                try:
                    with self._watcher(operation):
                        return call(*given, **named)
                finally:
                    self._thread.is_inside = False

        return watched

    def open(self, file: t.Any, mode: str = "r", buffering: int = -1, *text: t.Any, **named: t.Any) -> t.Any:
        """Build the layers of the built-in ``open`` on a raw file whose calls are seen."""
        if not self._is_watching or not _locate(file, follows=True).is_relative_to(self._root):
            return self._real_open(file, mode, buffering, *text, **named)
        opener = named.pop("opener", None) or (lambda path, flags: os.open(path, flags, 0o666))
        raw = self._raw_file(file, mode.replace("t", ""), named.pop("closefd", True), opener)
        if buffering == 0:
            return raw
        layer = io.BufferedRandom if "+" in mode else io.BufferedReader if "r" in mode else io.BufferedWriter
        return layer(raw) if "b" in mode else io.TextIOWrapper(layer(raw), *text, **named)
