# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes to files that take one step: readers see the old state or the new one, and the new one outlasts a crash."""

from __future__ import annotations

import contextlib
import errno
import os
import re
import typing as t
from pathlib import Path

from ...common.errors import ConfigError, blame_file

if t.TYPE_CHECKING:
    AnyPath = t.Union[str, os.PathLike[str]]


def read_text(path: str, decode: t.Callable[[bytes], str] = bytes.decode) -> str | None:
    """Return the text of ``path`` with its line ends as they are; None if there is no such file."""
    try:
        if os.path.exists(path) and not os.path.isfile(path):
            kind = "a directory" if os.path.isdir(path) else "something other than a regular file"
            raise ConfigError(f"expected a file, found {kind}", where=path, hint="Set the path of a file")
        return decode(Path(path).read_bytes())
    except FileNotFoundError:
        return None
    except UnicodeDecodeError as error:
        raise ConfigError(
            f"byte {error.start + 1} is not UTF-8 text", where=path, hint="Remove the file, or save it as UTF-8"
        ) from None
    except OSError as error:
        raise ConfigError(f"cannot be read: {error.strerror}", where=path) from None


def write(
    path: AnyPath,
    content: bytes,
    *,
    mode: int,
    owner: tuple[int, int] = (-1, -1),
    durable: bool = True,
    modified_at: float | None = None,
) -> None:
    """Replace ``path``, or the link that is there; OSError if that fails, and then ``path`` is as it was.

    ``owner``: user and group by number, -1 for this process's own. Without ``durable`` a crash may lose the file, which
    is enough for what a boot makes worthless, and saves a wait for the disk. ``modified_at``: the file's time.
    """
    with staged(path, content, mode=mode, owner=owner, durable=durable, modified_at=modified_at) as temporary:
        os.replace(temporary, path)
    if durable:
        sync_parent(path)


@contextlib.contextmanager
def staged(
    path: AnyPath,
    content: bytes,
    *,
    mode: int = 0o600,
    owner: tuple[int, int] = (-1, -1),
    durable: bool = True,
    modified_at: float | None = None,
) -> t.Iterator[str]:
    """Yield a temporary file with this content next to ``path``; remove it at the end unless it was renamed."""
    directory, name = os.path.split(os.path.abspath(path))
    temporary = os.path.join(directory, f".{name}.{os.getpid()}.new")
    _remove(temporary)
    try:
        descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600)
        with blame_file(path), open(descriptor, "wb") as stream:
            stream.write(content)
            stream.flush()
            os.fchown(descriptor, *owner)
            os.fchmod(descriptor, mode)  # after the owner, whose change clears bits of the mode
            if modified_at is not None:
                os.utime(descriptor, (modified_at, modified_at))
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


def remove(path: AnyPath) -> None:
    """Remove a file or a link, if there is one, so that a crash cannot bring it back."""
    _remove(os.fspath(path))
    # Also if it was gone: a run that was killed may have removed it. Without its directory there is nothing to sync.
    with contextlib.suppress(FileNotFoundError):
        sync_parent(path)


def rename(source: AnyPath, target: AnyPath) -> None:
    """Replace ``target`` by ``source``, whose content must be on the disk already, and bring both names to the disk."""
    os.replace(source, target)
    sync_parent(target)
    if _find_parent(source) != _find_parent(target):
        sync_parent(source)


def make_directory(path: AnyPath, mode: int = 0o777) -> None:
    """Create a directory and its missing parents, like ``mkdir -p``, so that a crash cannot take them away."""
    parent = _find_parent(path)
    if not os.path.isdir(parent):
        make_directory(parent)
    if not os.path.isdir(path):
        Path(path).mkdir(mode, exist_ok=True)
        sync(parent)


def sync(directory: AnyPath) -> None:
    """Bring the names in a directory to the disk, and its own mode and owner."""
    _sync(directory, os.O_DIRECTORY)


def sync_descriptor(directory: int) -> None:
    """Do the same for a directory that is open, even if only with O_PATH."""
    _sync(".", os.O_DIRECTORY, directory)


def sync_parent(path: AnyPath) -> None:
    """Bring to the disk that ``path`` was created, renamed or removed."""
    sync(_find_parent(path))


def sync_file(path: AnyPath) -> None:
    """Bring the content, mode and owner of a file to the disk, but not its name."""
    _sync(path, os.O_NONBLOCK)


def sync_tree(directory: AnyPath) -> None:
    """Bring to the disk what another program has done in a small tree, such as the links of ``systemctl enable``.

    Links are not followed. A tree that does not exist has nothing to sync.
    """
    for folder, _subdirectories, names in os.walk(directory, topdown=False, onerror=_raise_unless_gone):
        for path in (os.path.join(folder, name) for name in names):
            if os.path.isfile(path) and not os.path.islink(path):
                with contextlib.suppress(FileNotFoundError):  # the tree may be shared with other programs
                    sync_file(path)
        with contextlib.suppress(FileNotFoundError):  # likewise
            sync(folder)


def _sync(path: AnyPath, flags: int, at: int | None = None) -> None:
    descriptor = os.open(path, os.O_RDONLY | os.O_CLOEXEC | flags, dir_fd=at)
    try:
        os.fsync(descriptor)
    except OSError as error:
        if not (error.errno == errno.EINVAL and flags & os.O_DIRECTORY):  # some shared file systems sync only files
            error.filename = os.path.realpath(path if at is None else f"/proc/self/fd/{at}")
            raise
    finally:
        os.close(descriptor)


def _raise_unless_gone(error: OSError) -> None:
    if not isinstance(error, FileNotFoundError):
        raise error


def _find_parent(path: AnyPath) -> str:
    return os.path.dirname(os.path.abspath(path))


def _remove(path: str) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
