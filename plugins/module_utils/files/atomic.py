# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Files that are read whole, and replaced in one step: readers see the old one or the new one, also after a crash."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError

if t.TYPE_CHECKING:
    AnyPath = t.Union[str, os.PathLike[str]]


def read_text(path: str) -> str | None:
    """Return the text of ``path`` with its line ends as they are; None if there is no such file."""
    try:
        if os.path.exists(path) and not os.path.isfile(path):
            kind = "a directory" if os.path.isdir(path) else "something other than a regular file"
            raise ConfigError(f"expected a file, found {kind}", where=path, hint="Set the path of a file")
        return Path(path).read_bytes().decode()
    except FileNotFoundError:
        return None
    except UnicodeDecodeError as error:
        raise ConfigError(
            f"byte {error.start + 1} is not UTF-8 text", where=path, hint="Remove the file, or save it as UTF-8"
        ) from None
    except OSError as error:
        raise ConfigError(f"cannot be read: {error.strerror}", where=path) from None


def write(path: AnyPath, content: bytes, *, mode: int, owner: tuple[int, int] = (-1, -1), durable: bool = True) -> None:
    """Replace ``path``, or the link that is there; OSError if that fails, and then ``path`` is as it was.

    ``owner``: user and group by number, -1 for this process's own. Without ``durable`` a crash may lose the file, which
    is enough for what a boot makes worthless, and saves a wait for the disk.
    """
    with staged(path, content, mode=mode, owner=owner, durable=durable) as temporary:
        os.replace(temporary, path)
    if durable:
        sync(os.path.dirname(os.path.abspath(path)))


@contextlib.contextmanager
def staged(
    path: AnyPath, content: bytes, *, mode: int = 0o600, owner: tuple[int, int] = (-1, -1), durable: bool = True
) -> t.Iterator[str]:
    """Yield a temporary file with this content next to ``path``; remove it at the end unless it was renamed."""
    directory, name = os.path.split(os.path.abspath(path))
    temporary = os.path.join(directory, f".{name}.{os.getpid()}.new")
    _remove(temporary)
    try:
        descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600)
        with open(descriptor, "wb") as stream:
            stream.write(content)
            stream.flush()
            os.fchown(descriptor, *owner)
            os.fchmod(descriptor, mode)  # after the owner, whose change clears bits of the mode
            if durable:
                os.fsync(descriptor)
        yield temporary
    finally:
        _remove(temporary)


def clear(path: AnyPath) -> None:
    """Remove what runs that were killed while they wrote ``path`` have left next to it."""
    directory, name = os.path.split(os.path.abspath(path))
    leftover = re.compile(rf"\.{re.escape(name)}\.[0-9]+\.new")
    for found in filter(leftover.fullmatch, os.listdir(directory)):
        _remove(os.path.join(directory, found))


def sync(directory: AnyPath) -> None:
    """Bring the names in a directory to the disk."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def _remove(path: str) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)


__all__ = ["clear", "read_text", "staged", "sync", "write"]
