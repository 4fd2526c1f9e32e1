# SPDX-License-Identifier: GPL-3.0-or-later
"""The operations at both ends of a transfer of files. A host gets this file alone, and runs it as a program.

A backup arrives in a directory of its own, which an interrupted transfer leaves for the next one. A file there has its
name only when it is whole, has its checksum and is on the disk. Each operation takes a request and the bytes that
follow it, and yields bytes and messages.
"""

from __future__ import annotations

import base64
import contextlib
import errno
import fcntl
import glob
import hashlib
import importlib
import itertools
import json
import os
import shutil
import stat
import sys
import typing as t
import zlib
from pathlib import Path

Message = dict[str, t.Any]
Output = t.Iterator[t.Union[Message, bytes]]

MARK = b"es-transfer>"
BLOCK_BYTES = 256 * 1024
# So much waits for the disk at most. A node's writes would wait behind all that the disk still has to write.
SLICE_BYTES = 8 * 1024 * 1024
# Before 24.6 each node writes its own header and footer around the same records of a chunk.
END_BYTES = 128
# A smaller file is sent, wherever else it may be.
REUSED_BYTES = 4096
_TRIED_FILES = 2
_F_SETPIPE_SZ = 1031  # the module fcntl has it from Python 3.10 on
_TAKEN = "another run has taken this directory for its backup. Run the playbook again when that has ended"
# A file is gone, or damaged as errors.is_damage defines it, which this program cannot import.
_LOST = ("ENOENT", "EIO", "ENODATA", "EILSEQ", "EUCLEAN", "EBADMSG", "EBADE")
_WANTED, _PART, _COPY = ".wanted", ".part", ".copy"


class File(t.NamedTuple):
    """A file as ``backup.json`` has it. ``crc32`` is -1 if the sender verifies the file."""

    size: int
    used: int
    crc32: int


class Feed:
    """The bytes that follow a request. They come in blocks of any size, and are taken in exact lengths."""

    def __init__(self, blocks: t.Iterable[bytes]) -> None:
        self._blocks, self._rest = iter(blocks), b""

    def take(self, length: int) -> t.Iterator[bytes]:
        """Yield the next ``length`` bytes; raise EOFError if they end before."""
        while length:
            block = self._rest or next(self._blocks, b"")
            if not block:
                raise EOFError
            block, self._rest = block[:length], block[length:]
            length -= len(block)
            yield block


def locate_samples(used: int) -> list[tuple[int, int]]:
    """Return start and length of the bytes that ``reuse`` needs of a file: its ends, and some of its middle."""
    return [(start, END_BYTES) for start in (0, used // 2, used - END_BYTES)]


def digest(files: t.Mapping[str, t.Sequence[int]]) -> str:
    """Return a fingerprint of a backup's list of files, by which a request shows which backup it is about."""
    return hashlib.sha256(json.dumps(files, sort_keys=True).encode()).hexdigest()


def read(request: Message, _feed: Feed) -> Output:
    """Yield the bytes of the ``parts``, each a path, a start and a length. A length of None means the whole file.

    Stop with the message ``short`` at a file that is missing, unreadable or too short.
    """
    for path, start, length in request["parts"]:
        try:
            with open(path, "rb", buffering=0, opener=_open_plain) as stream:
                size = os.fstat(stream.fileno()).st_size
                if not length or start + length <= size:
                    yield from _read_range(stream, start, size if length is None else length)
                    continue
        except OSError as error:
            if length is None or errno.errorcode.get(error.errno or 0) not in _LOST:
                raise
        yield {"short": path}
        return


def hash_part(request: Message, _feed: Feed) -> Output:
    """Yield the SHA-256 of a ``part`` of a file, or of as much as the file has of it."""
    path, start, length = request["part"]
    checksum = hashlib.sha256()
    with open(path, "rb", buffering=0, opener=_open_plain) as stream:
        for block in _read_range(stream, start, length):
            checksum.update(block)
    yield {"sha256": checksum.hexdigest()}


def begin(request: Message, _feed: Feed) -> Output:
    """Prepare ``directory`` for the ``files``, and link those that the backups beside it have.

    Delete all else that an earlier transfer has left there. The last message says which files were ``kept`` from that
    transfer, from which byte on each file is ``missing``, which have ``similar`` ones here, and what is ``free``.
    """
    directory = Path(request["directory"])
    files = {name: File(*file) for name, file in request["files"].items()}
    os.makedirs(directory.parent, 0o711, exist_ok=True)
    directory.mkdir(0o700, exist_ok=True)
    with _lock_against_cleanup(directory):
        _delete_unusable_leftovers(directory, files)
        for folder in request["rooms"]:
            (directory / folder).mkdir(0o700, exist_ok=True)
        (directory / _WANTED).write_text(json.dumps(files))
        kept = [name for name in files if (directory / name).exists()]
        yield from _link_from_other_backups(request, files)
        missing = {name: _read_size(directory / f"{name}{_PART}") for name in files if not (directory / name).exists()}
        others = _map_similar_files(request)
        fresh = (name for name, start in missing.items() if not start and files[name].used >= REUSED_BYTES)
        similar = [name for name in fresh if _strip_version(name) in others]
        yield {"kept": kept, "missing": missing, "similar": similar, "free": shutil.disk_usage(directory).free}


def _link_from_other_backups(request: Message, files: dict[str, File]) -> Output:
    """Hard-link each missing file that a finished backup here has with the same size and CRC. Yield the progress."""
    directory = Path(request["directory"])
    for manifest in _list_manifests(directory, request["manifest"]):
        trusted = set(request["trusted"].get(manifest.parent.name, ()))
        for name, file in _read_file_list(manifest, "files").items():
            if files.get(name) == file and not (directory / name).exists():
                yield from _link_if_intact(manifest.parent / name, directory / name, file, is_trusted=name in trusted)


def reuse(request: Message, feed: Feed) -> Output:
    """Build the files ``names`` from this host's own copies of the same chunks, so that they need not be sent.

    The feed has three samples of each: its header and footer replace those of the copy, and its middle finds the copy.
    Report a file as ``reused`` only if it then has the backup's checksum.
    """
    directory = Path(request["directory"])
    files, others = _require_same_transfer(request), _map_similar_files(request)
    with _lock_against_cleanup(directory):
        for name in request["names"]:
            file, copy = files[name], directory / f"{name}{_COPY}"
            head, middle, tail = (b"".join(feed.take(length)) for _start, length in locate_samples(file.used))
            alike = _open_matching_files(others.get(_strip_version(name), ()), file.used, middle)
            for stream in itertools.islice(alike, _TRIED_FILES):
                blocks = itertools.chain([head], _read_range(stream, END_BYTES, file.used - 2 * END_BYTES), [tail])
                yield from _append_and_finish(copy, blocks, file)
                if (directory / name).exists():
                    yield {"reused": name}
                    break
                copy.unlink(missing_ok=True)


def write(request: Message, feed: Feed) -> Output:
    """Append the ``parts`` of the feed, each a name, a start and a length, to the unfinished copies of the ``files``.

    Report each file that has ``arrived``, replacing any file of that name, and stop at the first ``damaged`` one. Names
    are relative to the ``directory`` of a backup that ``begin`` has prepared, or else absolute.
    """
    with contextlib.ExitStack() as held:
        if "directory" in request:
            held.enter_context(_lock_against_cleanup(Path(request["directory"])))
            _require_same_transfer(request)
        for name, start, length in request["parts"]:
            file = File(*request["files"][name])
            has_name = _write_part(request, name, feed.take(length), file, start)
            if start + length < file.used:
                continue
            if not has_name:
                yield {"damaged": name}
                return
            yield {"arrived": name}


def _write_part(request: Message, name: str, blocks: t.Iterable[bytes], file: File, start: int) -> bool:
    """Append blocks to the unfinished copy of a file, and return whether a file of its final name now exists."""
    with _locate_target(request, name) as target:
        for _progress in _append_and_finish(Path(f"{target}{_PART}"), blocks, file, start):
            pass  # the sender counts for itself
        return target.exists()


@contextlib.contextmanager
def _locate_target(request: Message, name: str) -> t.Iterator[Path]:
    """Yield the path at which ``write`` stores a file. Outside of a backup, its directory must belong to this user."""
    if "directory" in request:
        yield Path(request["directory"], name)
    else:
        with _pin_own_directory(Path(name).parent) as directory:
            yield directory / Path(name).name


def publish(request: Message, feed: Feed) -> Output:
    """Finish a backup whose files have all arrived: write its manifest from the feed, and rename it to ``name``.

    The files get the owner of the directory ``data``. Delete the ``notes`` about an earlier backup of that name, and
    delete this copy if another host has already published the backup in a shared directory.
    """
    directory = Path(request["directory"])
    final = directory.with_name(request["name"])
    with _lock_against_cleanup(directory):
        for name in _require_same_transfer(request):
            (directory / name).stat()  # raises if the file has not arrived
        with open(directory / request["manifest"], "wb", opener=_open_private) as stream:
            stream.writelines(feed.take(request["length"]))
            stream.flush()
            os.fsync(stream.fileno())
        for folder in request["rooms"]:
            # There may be no data yet, only root gives files away, and NFS takes root for no one.
            with contextlib.suppress(OSError):
                owner = os.stat(request["data"])
                for path in (directory / folder, *(directory / folder).iterdir()):
                    os.chown(path, owner.st_uid, owner.st_gid, follow_symlinks=False)
            _sync_directory(directory / folder)
        if not final.exists():
            for note in glob.glob(f"{glob.escape(request['notes'])}.*"):  # of an earlier copy, removed by hand
                os.unlink(note)
        remove_file_list(directory)
        try:
            directory.rename(final)
        except OSError:
            if not (final / request["manifest"]).exists():  # machines can have one directory in common
                raise
            shutil.rmtree(directory)
        _sync_directory(final.parent)
    yield {}


def discard(request: Message, _feed: Feed) -> Output:
    """Delete the unfinished ``directory`` with all its files, unless another transfer has taken it over."""
    _require_same_transfer(request)
    shutil.rmtree(request["directory"])
    yield {}


def note(request: Message, _feed: Feed) -> Output:
    """Append a ``line`` to the file ``path``, such as the name of a corrupt file to the notes about its backup."""
    Path(request["path"]).parent.mkdir(0o700, exist_ok=True)
    with open(request["path"], "a", encoding="utf-8", opener=_open_private) as stream:
        stream.write(f"{request['line']}\n")
    yield {}


def _create_memory_file() -> int:
    """Do as ``host.memory_file.create``, which this program cannot import."""
    if hasattr(os, "memfd_create"):
        return os.memfd_create("code")
    return os.open("/dev/shm", os.O_TMPFILE | os.O_RDWR, 0o600)  # noqa: S108 -- the file gets no name there


def call(request: Message, feed: Feed) -> Output:
    """Call a ``function`` of a ``module`` in the zip file of the feed, with ``params`` and a way to send its output."""
    with open(_create_memory_file(), "wb") as code:  # leaves nothing behind, and works on a full disk
        code.writelines(feed.take(request["length"]))
        code.flush()
        sys.path.insert(0, f"/proc/self/fd/{code.fileno()}")
        yield getattr(importlib.import_module(request["module"]), request["function"])(
            request["params"], _write_to_stdout
        )


OPERATIONS = {
    operation.__name__: operation for operation in (read, hash_part, begin, reuse, write, publish, discard, note, call)
}


def remove_file_list(directory: Path) -> None:
    """Delete the list of expected files, which only an unfinished backup has."""
    (directory / _WANTED).unlink()
    _sync_directory(directory)


def serve() -> None:
    """Run the operation that stdin requests, and write its output, any error and an end mark to stdout.

    With ``as_text``, bytes go out in Base64, for connections that would change them.
    """
    stdin = sys.stdin.buffer
    request = json.loads(stdin.readline())
    for pipe in (stdin, sys.stdout):
        widen_pipe(pipe.fileno())
    blocks = iter(lambda: stdin.read1(BLOCK_BYTES), b"")  # type: ignore[union-attr] # it is a BufferedReader
    try:
        for item in OPERATIONS[request["operation"]](request, Feed(blocks)):
            if isinstance(item, bytes) and request.get("as_text"):
                _write_to_stdout({"text": base64.b64encode(item).decode()})
            else:
                _write_to_stdout(item)
    except OSError as error:
        where = str(error.filename or request.get("directory", ""))
        _write_to_stdout(
            {"error": error.strerror or str(error), "errno": errno.errorcode.get(error.errno or 0), "where": where}
        )
    _write_to_stdout({"end": True})


def _write_to_stdout(item: Message | bytes) -> None:
    """Send a message to the controller as a marked line of JSON, or bytes after a line with their length."""
    message, data = ({"length": len(item)}, item) if isinstance(item, bytes) else (item, b"")
    sys.stdout.buffer.writelines([MARK + json.dumps(message).encode() + b"\n", data])
    sys.stdout.buffer.flush()


def widen_pipe(descriptor: int) -> None:
    """Let a pipe hold several blocks. With the default of 64 KiB, the processes at its ends keep waking each other."""
    if sys.platform == "linux":
        with contextlib.suppress(OSError):  # not a pipe, or over the user's limit
            fcntl.fcntl(descriptor, _F_SETPIPE_SZ, 4 * BLOCK_BYTES)


@contextlib.contextmanager
def _lock_against_cleanup(directory: Path) -> t.Iterator[None]:
    """Hold the lock that keeps a backup on this machine from removing the directory as a leftover."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_SH)
        yield
    finally:
        os.close(descriptor)


@contextlib.contextmanager
def _pin_own_directory(directory: Path) -> t.Iterator[Path]:
    """Yield a path to a directory of this user that a node's account, which may own its parent, cannot redirect."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        if os.fstat(descriptor).st_uid != os.geteuid():
            raise OSError(errno.EPERM, "belongs to another account", str(directory))
        pinned = Path(f"/proc/self/fd/{descriptor}")
        yield pinned if pinned.exists() else directory  # a controller can be macOS
    finally:
        os.close(descriptor)


def _read_file_list(path: Path, key: str = "") -> dict[str, File]:
    """Return the list of files in a file of JSON; none if that is missing or damaged."""
    try:
        content = json.loads(path.read_bytes())
        return {name: File(*file) for name, file in (content[key] if key else content).items()}
    except (OSError, ValueError, LookupError, TypeError, AttributeError):  # its files are then transferred again
        return {}


def _require_same_transfer(request: Message) -> dict[str, File]:
    """Return the files that the unfinished backup expects; OSError if another transfer has taken its directory."""
    files = _read_file_list(Path(request["directory"], _WANTED))
    if digest(files) != request["digest"]:
        raise OSError(errno.EBUSY, _TAKEN, request["directory"])
    return files


def _delete_unusable_leftovers(directory: Path, files: dict[str, File]) -> None:
    """Delete the files of an earlier transfer, except whole or partial ones that this backup has too."""
    same = {name for name, file in _read_file_list(directory / _WANTED).items() if files.get(name) == file}
    for folder, _folders, names in os.walk(directory):
        for path in (Path(folder, name) for name in names):
            name = str(path.relative_to(directory))
            whole = name.removesuffix(_PART)
            is_begun = whole in same and not (directory / whole).exists() and _read_size(path) <= files[whole].used
            if not (name in same or is_begun or name == _WANTED):
                path.unlink()


def _list_manifests(directory: Path, manifest: str) -> list[Path]:
    """Return the manifests of the finished backups beside a directory, the newest first."""
    return sorted(directory.parent.glob(f"[!.]*/{manifest}"), reverse=True)


def _link_if_intact(source: Path, target: Path, file: File, *, is_trusted: bool) -> Output:
    """Hard-link a file of another backup if it has the expected size and CRC. Yield the progress of reading it.

    A trusted file is not read. A partial copy of the linked file is deleted.
    """
    with contextlib.suppress(OSError), open(source, "rb", buffering=0) as stream:  # then it is copied or sent
        checksum = 0
        for number, block in enumerate(() if is_trusted else _read_range(stream, 0, file.used)):
            checksum = zlib.crc32(block, checksum)
            if not number % (SLICE_BYTES // BLOCK_BYTES):
                yield {"checked": min(SLICE_BYTES, file.used - number * BLOCK_BYTES)}
        if (is_trusted or checksum == file.crc32) and _read_size(source) == file.size:
            os.link(source, target)
            Path(f"{target}{_PART}").unlink(missing_ok=True)


def _strip_version(name: str) -> str:
    """Return a chunk's name without its version, which counts scavenges and can differ between nodes."""
    return name.rstrip("0123456789") if "/chunk-" in name else name


def _map_similar_files(request: Message) -> dict[str, list[str]]:
    """Map each name without its version to the paths of such files of this host's node and of its other backups."""
    backups = _list_manifests(Path(request["directory"]), request["manifest"])
    found: dict[str, list[str]] = {}
    for folder, of_node in request["rooms"].items():
        directories = [of_node] if of_node else []
        directories += [manifest.with_name(folder) for manifest in backups]
        for directory in directories:
            with contextlib.suppress(OSError):  # a new machine has no data
                for name in os.listdir(directory):
                    found.setdefault(_strip_version(f"{folder}/{name}"), []).append(f"{directory}/{name}")
    return found


def _open_matching_files(paths: t.Iterable[str], used: int, middle: bytes) -> t.Iterator[t.BinaryIO]:
    """Open the regular files that have these bytes in the middle, each inode once.

    Links and pipes are skipped, because a node's account can put anything among its data.
    """
    seen = set()
    for path in paths:
        # A file that cannot be read is no candidate, and the transfer sends the original.
        with contextlib.suppress(OSError), open(path, "rb", buffering=0, opener=_open_plain) as stream:
            status = os.fstat(stream.fileno())
            is_new = (status.st_dev, status.st_ino) not in seen
            seen.add((status.st_dev, status.st_ino))
            is_plain = stat.S_ISREG(status.st_mode)
            if is_new and is_plain and os.pread(stream.fileno(), END_BYTES, used // 2) == middle:
                yield stream


def _append_and_finish(path: Path, blocks: t.Iterable[bytes], file: File, start: int = 0) -> Output:
    """Write the blocks from byte ``start`` of an unfinished file, and yield the progress.

    When the file is whole, sync it and rename it to its final name, or delete it if its CRC is wrong.
    """
    with open(path, "r+b" if start else "w+b", opener=_open_private) as stream:
        has_checksum = file.crc32 >= 0
        checksum, position, unreported = 0, start, 0
        stream.seek(start)
        for block in blocks:
            if has_checksum and not start:
                checksum = zlib.crc32(block, checksum)
            position += stream.write(block)
            unreported += len(block)
            if unreported >= SLICE_BYTES:
                _flush_and_drop_cache(stream)
                yield {"checked": unreported}
                unreported = 0
        yield {"checked": unreported}
        if position < file.used:
            return
        stream.flush()
        if has_checksum and start:  # its beginning has come earlier, and may have been damaged since
            for block in _read_range(stream, 0, file.used):
                checksum = zlib.crc32(block, checksum)
        if not (path.exists() and os.path.samestat(path.stat(), os.fstat(stream.fileno()))):
            raise OSError(errno.EBUSY, _TAKEN, str(path))
        if has_checksum and checksum != file.crc32:
            path.unlink()
            return
        stream.truncate(file.size)  # the rest of the last chunk is a hole
        os.fsync(stream.fileno())
        _flush_and_drop_cache(stream)
    path.rename(path.with_suffix(""))


def _flush_and_drop_cache(stream: t.IO[bytes]) -> None:
    """Let the disk begin to write, and free the written pages: they would take the place of those of the node."""
    if hasattr(os, "posix_fadvise"):  # not on macOS
        os.posix_fadvise(stream.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def _read_range(stream: t.IO[bytes], start: int, length: int) -> t.Iterator[bytes]:
    """Yield ``length`` bytes of a file from ``start`` in blocks, or fewer if the file ends before."""
    end = start + length
    while start < end and (block := os.pread(stream.fileno(), min(BLOCK_BYTES, end - start), start)):
        start += len(block)
        yield block


def _read_size(path: Path) -> int:
    """Return the size of a file; 0 if it does not exist."""
    return path.stat().st_size if path.exists() else 0


def _open_private(path: str, flags: int) -> int:
    """Open a file for ``open``; a new one can be read only by its owner."""
    return os.open(path, flags, 0o600)


def _open_plain(path: str, flags: int) -> int:
    """Open a file for ``open``, without following a symbolic link or waiting for a pipe."""
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK)


def _sync_directory(directory: Path) -> None:
    """Wait until the names in a directory are on the disk, where the file system can do that."""
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        with contextlib.suppress(OSError):  # SMB cannot sync a directory
            os.fsync(descriptor)
    finally:
        os.close(descriptor)
