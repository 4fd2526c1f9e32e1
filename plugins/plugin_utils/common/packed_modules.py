# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Keeps the modules that Ansible has packed from one run to the next, as Python keeps compiled files.

In each run, Ansible parses every file that a module imports, while all hosts wait. The result contains only source
code: the arguments are added for each task. Whatever fails here, Ansible packs the module as usual.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import sys
import threading
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic

_DIGEST_BYTES = 32
_WRITING = threading.Lock()  # the threads of a task would use the same temporary name


class _Source(t.NamedTuple):
    """A source file. Unlike the modification time, ``changed_ns`` cannot be preserved by an installer."""

    path: str
    size: int
    changed_ns: int


class PackedModules(t.NamedTuple):
    """``of_run`` is the directory in which Ansible has the modules of the run that began at ``began_ns``.

    Each file in ``kept`` begins with a digest of its content and of the state of the Python files in ``sources``.
    """

    of_run: Path
    kept: Path
    sources: t.Sequence[Path]
    began_ns: int

    @contextlib.contextmanager
    def reuse(self, module: str) -> t.Iterator[None]:
        """Give Ansible the kept module of this Python name if it is current, or keep the one that the block packs."""
        is_packed, sources = True, []
        with contextlib.suppress(OSError), _WRITING:
            if not _list_packed(self.of_run, module):
                sources = self._list_sources()
                is_packed = self._restore(module, sources)
        yield
        if not is_packed and not sys.dont_write_bytecode:
            with contextlib.suppress(OSError), _WRITING:  # as in a read-only installation
                self._keep(module, sources)

    def _restore(self, module: str, sources: list[_Source]) -> bool:
        is_restored = False
        for path in _list_packed(self.kept, module):
            stored = path.read_bytes()
            digest, content = stored[:_DIGEST_BYTES], stored[_DIGEST_BYTES:]
            if digest == _compute_digest(sources, content):
                _write(self.of_run / path.name, content)
                is_restored = True
        return is_restored

    def _keep(self, module: str, sources: list[_Source]) -> None:
        for path in _list_packed(self.of_run, module):
            # After an upgrade during the run, the module may have the earlier code.
            if sources == self._list_sources() and all(source.changed_ns < self.began_ns for source in sources):
                content = path.read_bytes()
                _write(self.kept / path.name, _compute_digest(sources, content) + content)

    def _list_sources(self) -> list[_Source]:
        return sorted(source for top in self.sources if top.is_dir() for source in _walk(str(top)))


def _walk(directory: str) -> t.Iterator[_Source]:
    with os.scandir(directory) as entries:
        for entry in entries:
            if entry.name.endswith(".py"):
                yield _Source(entry.path, entry.stat().st_size, entry.stat().st_ctime_ns)
            elif entry.name != "__pycache__" and entry.is_dir():
                yield from _walk(entry.path)


def _list_packed(directory: Path, module: str) -> list[Path]:
    """Ansible appends its settings to the name, and has locks and unfinished files in the same directory."""
    return [path for path in directory.glob(f"{module}-*") if not path.name.endswith((".lock", "-part"))]


def _compute_digest(sources: list[_Source], content: bytes) -> bytes:
    return hashlib.sha256(repr(sources).encode() + content).digest()


def _write(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    atomic.write(path, content, mode=0o644, durable=False)  # the digest reveals a file that a power cut has torn


__all__ = ["PackedModules"]
