# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies backups, and the files of restores and repairs, between the controller and the hosts in constant memory.

All of them use one protocol, ``_Transfer``: find out what the receiver lacks, read that from a ``Source``, send it to
the ``transfer_agent`` of the receiver, and resume after an interruption. A file gets its name only when it is verified
and on the disk.
"""

from __future__ import annotations

import abc
import contextlib
import functools
import os
import shlex
import sys
import time
import typing as t
from pathlib import Path

from ansible.errors import AnsibleError

from ...module_utils.common import explanations
from ...module_utils.common.errors import CorruptionError, ServiceError, StorageError
from ...module_utils.common.meter import Meter
from ...module_utils.common.space import format_byte_size
from ...module_utils.database import backup_manifest, disk, move_aside
from ...module_utils.host.files import git_ignore
from ...module_utils.recovery.backup import node_copy, retention, store
from ...module_utils.recovery.restore.staging import file_checks
from ...module_utils.recovery.restore.staging.pieces import NO_CRC, Piece
from ..common import ansible_internals, zipapp
from ..common.remote.logins import Login, choose_python
from ..common.terminal import show
from . import channels, transfer_agent
from .channels import Channel, Interrupted
from .transfer_agent import File, Message, Output

if t.TYPE_CHECKING:
    from ..common.action import Action

# So many attempts in a row may bring nothing, with a pause after each.
ATTEMPTS, PAUSE_S = 3, 5.0
# By name, because the controller and a host can have different numbers for them.
_STORAGE_ERRORS = ("ENOSPC", "EDQUOT", "EROFS", "EIO", "EACCES", "EPERM")


class Part(t.NamedTuple):
    """Some bytes of a file."""

    path: str
    start: int
    length: int


class Source(t.Protocol):
    """A place from which files can be read: a peer, the backups of a host, or the controller.

    A transfer needs nothing else of it, so another kind of storage has only this to implement. ``name``: for messages.
    """

    name: str

    def read(self, parts: t.Sequence[Part]) -> t.Iterator[bytes]:
        """Yield the bytes of the parts in order, in blocks of any size.

        Raise Damaged for a file that is missing, unreadable or too short, and Interrupted if another attempt may help.
        """

    def read_manifest(self, directory: str) -> bytes:
        """Return the content of ``backup.json`` of the backup in this directory."""

    def note_damage(self, directory: str, name: str) -> None:
        """Mark the backup in this directory as failed, so that the next backup does not link its file ``name``."""


class Damaged(Exception):
    """The file at ``path`` of a source is missing, too short or has a wrong checksum."""

    def __init__(self, path: str) -> None:
        super().__init__(path)
        self.path = path


class End:
    """A host or the controller, as a ``Source`` of files and as their receiver.

    ``name``: for messages. ``connect`` opens the channel to its ``transfer_agent``, at the first use.
    """

    def __init__(self, name: str, connect: t.Callable[[], Channel]) -> None:
        self.name, self._connect = name, connect

    @functools.cached_property
    def channel(self) -> Channel:
        """The connection to the agent, which is opened at the first use."""
        return self._connect()

    def run(self, operation: str, payload: t.Iterable[bytes] = (), **request: t.Any) -> Output:
        """Run an operation of ``transfer_agent`` there, and yield its messages and bytes.

        ``payload``: the bytes that it reads. Raise StorageError for a full or failing disk, Interrupted for a lost
        connection, and ServiceError for any other failure.
        """
        try:
            for item in self.channel.run({"operation": operation, **request}, payload):
                if isinstance(item, dict) and "error" in item:
                    kind = StorageError if item["errno"] in _STORAGE_ERRORS else ServiceError
                    raise kind(item["error"], where=f"{self.name}: {item['where']}")
                yield item
        except Interrupted as error:
            raise Interrupted(error.problem, where=error.where or self.name) from None

    def call(self, function: t.Callable[..., Message], params: t.Mapping[str, t.Any]) -> Output:
        """Run a function of module_utils on the host, over a stream. Yield what it sends, and then its result."""
        code = Path(zipapp.manager()).read_bytes()  # has all of module_utils
        where = {"module": function.__module__, "function": function.__name__}
        return self.run("call", [code], length=len(code), params=params, **where)

    def read_manifest(self, directory: str) -> bytes:
        """Return the content of ``backup.json`` of the backup in this directory."""
        whole_file = (f"{directory}/{backup_manifest.MANIFEST}", 0, None)
        output = self.run("read", parts=[whole_file])
        return b"".join(item for item in output if isinstance(item, bytes))

    def read(self, parts: t.Sequence[Part]) -> t.Iterator[bytes]:
        """Yield the bytes of the parts in order. Raise Damaged for a file that is missing, unreadable or too short."""
        for batch in split_into_batches(parts, self.channel.read_bytes):
            for item in self.run("read", parts=batch):
                if isinstance(item, dict):
                    raise Damaged(item["short"])
                yield item

    def note_damage(self, directory: str, name: str) -> None:
        """Mark the backup in this directory as failed, so that the next backup does not link its file ``name``."""
        parent, backup = os.path.split(directory)
        with contextlib.suppress(ServiceError, OSError):  # the caller reports the damage, which matters more
            list(self.run("note", path=f"{parent}/{store.NOTES}/{backup}.{store.FAILED}", line=name))

    def receive(self, source: Source, directory: str, path: str, data: str, index: str | None = None) -> None:
        """Copy the backup in ``directory`` of the source to the backups in ``path``. It is listed only when whole.

        ``data`` and ``index``: the directories of a node, whose chunks need not be transferred. The files get the owner
        of ``data``, as with ``es_backup``.
        """
        manifest = source.read_manifest(directory)
        backup = backup_manifest.read(manifest)
        node_dirs = {move_aside.DB: data, move_aside.INDEX: index or f"{data}/index"}
        # Machines can have one directory in common.
        copy = _BackupTransfer(
            source, directory, backup, self, f"{path}/{store.UNFINISHED}{self.name}", node_dirs, subject=self.name
        )
        copy.run()
        notes = f"{path}/{store.NOTES}/{backup.name}"
        copy.ask("publish", [manifest], length=len(manifest), name=backup.name, data=data, notes=notes)

    def put(self, source: Source, files: t.Mapping[str, Piece], title: str) -> list[str]:
        """Copy pieces of the source to these paths, and verify them on the way. Return the paths of the corrupt ones.

        A file gets its name only when it is whole. Its directory must exist, and belong to the user of the task.
        """
        copy = _PieceTransfer(source, self, files, title)
        copy.run()
        return copy.corrupt


def copy_pieces(
    source: Source, receiver: End, pieces: t.Mapping[str, Piece], keys: t.Mapping[str, str], title: str
) -> list[str]:
    """Copy and verify the files of a restore. ``keys`` maps each target path to the key of its piece.

    Return the keys of the corrupt or missing ones. A backup that has such a file is marked as failed.
    """
    by_path = {path: pieces[key] for path, key in keys.items()}
    corrupt = [keys[path] for path in receiver.put(source, by_path, title)]
    for key in corrupt:
        if pieces[key].crc32 != NO_CRC:
            source.note_damage(pieces[key].path.removesuffix(f"/{key}"), key)
    return corrupt


def list_corrupt(source: Source, pieces: t.Mapping[str, Piece], title: str) -> list[str]:
    """Read and verify pieces without copying them. Return the keys of those that are corrupt or missing."""
    meter = Meter(title, sum(piece.used for piece in pieces.values()), show)
    corrupt = []
    for key, piece in pieces.items():
        try:
            for block in _read_files(source, [_MissingFile.of_piece(key, piece)]):
                meter.add(len(block))
        except Damaged:  # noqa: PERF203 -- each round reads a whole file
            corrupt.append(key)
    return corrupt


class Controller(End):
    """The computer on which Ansible runs."""

    def __init__(self) -> None:
        super().__init__("the controller", channels.Here)


class Machine(End):
    """The POSIX host of a task."""

    def __init__(self, action: Action) -> None:
        super().__init__(action.target, self._open_channel)
        self._action = action

    def has(self, path: str) -> bool:
        """Tell whether a path exists on the host. Raise ServiceError if the host cannot be asked."""
        done = self._action.run_command(f"test -e {shlex.quote(path)} && echo there || echo missing")
        if done["rc"]:
            raise ServiceError(done["stderr"].strip() or f"a command exited with {done['rc']}", where=self.name)
        return str(done["stdout"]).rstrip().endswith("there")

    def _find_python(self) -> str:
        """Return the command that starts Python on the host, by ansible_python_interpreter."""
        action = self._action
        # For a delegated task, Ansible takes the variables of the other host.
        variables = action.variables.get("ansible_delegated_vars", {}).get(self.name, action.variables)
        return choose_python(action.resolve(variables.get("ansible_python_interpreter")))

    def open_stream(self) -> Channel | None:
        """Return a fast channel to the host; None if the connection is not OpenSSH, or the stream fails."""
        connection = self._action.connection
        if ansible_internals.is_openssh(connection):
            try:
                return channels.open_stream(connection, connection.become, self._find_python())
            except ServiceError as error:
                show(f"{self.name}: transferring in pieces, which is slow. A stream failed: {error}")
        return None

    def _open_channel(self) -> Channel:
        """Return a stream to the host, or else the slow channel that works with any connection plugin."""
        return self.open_stream() or channels.Commands(self._action, self._find_python())


def reach(action: Action, host: str) -> End | None:
    """Connect to another host of the inventory, to read files from it; None unless OpenSSH gives a stream."""
    try:
        login = Login(host, action.variables["hostvars"])
        connection: t.Any = login.connection() if login.is_remote_posix else None
        if not ansible_internals.is_openssh(connection):
            return None
        stream = channels.open_stream(connection, login.become(), login.python)
    except (ServiceError, AnsibleError, LookupError) as error:
        show(f"{action.host}: the backup comes by way of the controller's disk. A stream from {host} failed: {error}")
        return None
    return End(host, lambda: stream)


def fetch(source: Source, directory: str, path: str, keep: int, subject: str) -> Path:
    """Copy the backup in ``directory`` of the source to ``path`` on the controller, and return its new directory.

    Then delete the older backups there that retention does not keep, by ``keep``. ``subject`` begins the lines of
    progress.
    """
    new = backup_manifest.read(source.read_manifest(directory))
    backups = store.Store(path, new.cluster)
    backups.create()
    git_ignore.add_directory(backups.path)
    with disk.lock_directory(backups.path, "another backup is being fetched"):
        new.path = backups.path / f"{store.UNFINISHED}fetch"  # whichever backup comes next can use what it has
        new.path.mkdir(0o700, exist_ok=True)
        with store.keep_in_use(new.path):
            backups.clear()
            node_dirs = {move_aside.DB: "", move_aside.INDEX: ""}
            copy = _BackupTransfer(source, directory, new, Controller(), str(new.path), node_dirs, subject=subject)
            last = backups.last_of(new.node)
            # Reading all of the last backup each night would take longer than fetching what is new.
            if last and not node_copy.has_failed(last):
                copy.trusted = {last.name: list(last.files)}
            copy.reserve_bytes = 0
            copy.run()
            node_copy.require_whole(new)
            transfer_agent.remove_file_list(new.path)
            backups.finish(new)
        retention.apply(backups, keep, new.name)
    return new.path


class _MissingFile(t.NamedTuple):
    """A file that the receiver lacks from byte ``start`` on. It is ``path`` at the source and ``name`` at the receiver.

    With a ``piece``, the controller verifies the bytes as they pass. Otherwise the receiver compares their CRC with
    that of ``file``, which also works for a file that it has begun earlier.
    """

    path: str
    name: str
    file: File
    start: int = 0
    piece: Piece | None = None

    @classmethod
    def of_piece(cls, name: str, piece: Piece) -> _MissingFile:
        """Describe a file of a restore or repair, which is always sent from its first byte."""
        return cls(piece.path, name, File(piece.size, piece.used, NO_CRC), piece=piece)

    @property
    def length(self) -> int:
        """The number of bytes to send."""
        return self.file.used - self.start


def _read_files(source: Source, files: t.Sequence[_MissingFile]) -> t.Iterator[bytes]:
    """Yield the missing bytes of the files. Raise Damaged in place of the last block of a corrupt piece."""
    feed = transfer_agent.Feed(source.read([Part(file.path, file.start, file.length) for file in files if file.length]))
    for file in files:
        check = file_checks.Check(file.piece) if file.piece else None
        try:
            for block in feed.take(file.length):
                if check and not check.add(block):
                    raise Damaged(file.path)
                yield block
        except EOFError:
            if check:
                raise Damaged(file.path) from None
            # Any of the files may have shrunk. The next attempt shows which, and must not blame another one.
            raise Interrupted("a file has become shorter", where=source.name) from None


class _Transfer(abc.ABC):
    """The transfer protocol. A subclass says which files are missing, and what a damaged file means.

    ``subject`` begins the line about an interruption, and ``title`` the lines of progress. ``total_bytes``: the size of
    all files. ``request``: the arguments that go with each request to the receiver.
    """

    def __init__(
        self, source: Source, receiver: End, *, subject: str, title: str, total_bytes: int, request: Message
    ) -> None:
        self._source, self._receiver, self._request = source, receiver, request
        self._subject, self._title = subject, title
        self._fewest_missing_bytes = total_bytes  # at any time so far; an attempt has advanced if this falls
        self._sent_bytes = 0

    @abc.abstractmethod
    def _prepare_attempt(self) -> list[_MissingFile]:
        """Make the receiver ready, and return the files that have to be sent."""

    @abc.abstractmethod
    def _record_arrival(self, name: str) -> None:
        """Remember that this file is verified and on the disk of the receiver."""

    @abc.abstractmethod
    def _handle_damage(self, path: str) -> None:
        """Deal with a damaged file of the source: return to make another attempt, or raise to end the transfer."""

    @abc.abstractmethod
    def _advise_on_resuming(self) -> str:
        """Return the hint for an operator whose transfer has given up."""

    def run(self) -> None:
        """Send the missing files, and resume after interruptions; ServiceError if several attempts bring nothing."""
        failures = 0
        while True:
            missing_before = self._fewest_missing_bytes
            try:
                self._send(self._prepare_attempt())
            except Damaged as damage:
                self._handle_damage(damage.path)
            except Interrupted as error:
                failures = 1 if self._fewest_missing_bytes < missing_before else failures + 1
                if failures >= ATTEMPTS:
                    raise ServiceError(error.problem, where=error.where, hint=self._advise_on_resuming()) from None
                show(f"{self._subject}: interrupted, resuming in {PAUSE_S:.0f} s: {error}")
                time.sleep(PAUSE_S)  # nothing signals that the network is back
            else:
                return

    def _send(self, files: t.Sequence[_MissingFile]) -> None:
        """Make one attempt to send the files, in as few requests as the connection allows."""
        if not files:
            return
        by_name = {file.name: file for file in files}
        missing_bytes = sum(file.length for file in files)
        self._fewest_missing_bytes = min(self._fewest_missing_bytes, missing_bytes)
        meter = Meter(self._title, missing_bytes, show)
        feed = transfer_agent.Feed(self._count_sent(_read_files(self._source, files), meter))
        parts = [Part(file.name, file.start, file.length) for file in files]
        for batch in split_into_batches(parts, self._receiver.channel.write_bytes):
            payload = feed.take(sum(part.length for part in batch))
            expected = {part.path: by_name[part.path].file for part in batch}
            replies = self._receiver.run("write", payload, **self._request, parts=batch, files=expected)
            for reply in t.cast("t.Iterator[Message]", replies):
                if "damaged" in reply:
                    raise Damaged(by_name[reply["damaged"]].path)
                self._record_arrival(reply["arrived"])
                missing_bytes -= by_name[reply["arrived"]].length
                self._fewest_missing_bytes = min(self._fewest_missing_bytes, missing_bytes)

    def _count_sent(self, blocks: t.Iterable[bytes], meter: Meter) -> t.Iterator[bytes]:
        """Pass the blocks on, and count them for the lines of progress."""
        for block in blocks:
            self._sent_bytes += len(block)
            meter.add(len(block))
            yield block


class _PieceTransfer(_Transfer):
    """Copies the files of a restore or repair. ``corrupt``: the target paths of those that had to be left out."""

    def __init__(self, source: Source, receiver: End, pieces: t.Mapping[str, Piece], title: str) -> None:
        total_bytes = sum(piece.used for piece in pieces.values())
        super().__init__(source, receiver, subject=title, title=title, total_bytes=total_bytes, request={})
        self._missing = {path: _MissingFile.of_piece(path, piece) for path, piece in pieces.items()}
        self.corrupt: list[str] = []

    def _prepare_attempt(self) -> list[_MissingFile]:
        """Return the files that have neither arrived nor been found corrupt."""
        return list(self._missing.values())

    def _record_arrival(self, name: str) -> None:
        """Leave this file out of later attempts."""
        del self._missing[name]

    def _handle_damage(self, path: str) -> None:
        """Record the file as corrupt and go on without it: the caller may have another source."""
        name = next(file.name for file in self._missing.values() if file.path == path)
        self.corrupt.append(name)
        self._fewest_missing_bytes -= self._missing.pop(name).length

    def _advise_on_resuming(self) -> str:
        """Tell the operator to run the playbook again."""
        return "Run the playbook again to resume"


class _BackupTransfer(_Transfer):
    """Copies the files of ``backup``, in ``directory`` of the source, into ``unfinished`` of the receiver.

    The receiver takes what it can from an interrupted transfer, from its other backups and from its node.
    ``node_dirs`` maps db and index to the directories of that node. ``trusted`` maps the name of a backup there to its
    files that are linked without being read. ``reserve_bytes``: the space that has to stay free.
    """

    def __init__(
        self,
        source: Source,
        directory: str,
        backup: backup_manifest.Backup,
        receiver: End,
        unfinished: str,
        node_dirs: dict[str, str],
        *,
        subject: str,
    ) -> None:
        request = {
            "directory": unfinished,
            "rooms": node_dirs,
            "manifest": backup_manifest.MANIFEST,
            "digest": transfer_agent.digest(backup.files),
        }
        title = f"{subject}: copying the backup to {receiver.name}"
        super().__init__(source, receiver, subject=subject, title=title, total_bytes=backup.size, request=request)
        self._directory, self._backup = directory, backup
        self.trusted: dict[str, list[str]] = {}
        self.reserve_bytes = node_copy.RESERVE_BYTES
        self._missing: dict[str, int] = {}  # name -> the first byte that the receiver lacks
        self._repeated: set[str] = set()  # the files that are sent a second time after a wrong checksum

    def run(self) -> None:
        """Transfer the backup, and tell the operator how much of it had to be sent."""
        began = time.monotonic()
        super().run()
        size, sent = format_byte_size(self._backup.size), format_byte_size(self._sent_bytes)
        seconds = time.monotonic() - began
        show(f"{self._subject}: transferred {sent} of {size} to {self._receiver.name} in {seconds:.1f} s")

    def ask(
        self, operation: str, payload: t.Iterable[bytes] = (), meter: Meter | None = None, **more: t.Any
    ) -> list[Message]:
        """Run an operation on the receiver's unfinished backup, and return its replies. Progress goes to ``meter``."""
        messages = []
        for message in t.cast("t.Iterator[Message]", self._receiver.run(operation, payload, **self._request, **more)):
            if "checked" not in message:
                messages.append(message)
            elif meter:
                meter.add(message["checked"])
        return messages

    def _prepare_attempt(self) -> list[_MissingFile]:
        """Let the receiver use the files that it has, and return the others. Raise an error if they do not fit."""
        title = f"{self._subject}: checking the files that {self._receiver.name} has"
        meter = Meter(title, self._backup.size, show)
        found = self.ask("begin", meter=meter, files=self._backup.files, trusted=self.trusted)[-1]
        self._missing = found["missing"]
        needed = sum(file.length for file in self._list_missing())
        self._fewest_missing_bytes = min(self._fewest_missing_bytes, needed)
        if found["free"] < needed + self.reserve_bytes:
            self._refuse_for_lack_of_space(found["free"], needed)
        reused = self._reuse_similar(found["similar"], meter) if found["similar"] else []
        self._explain_choice(found["kept"], reused)
        return self._list_missing()

    def _list_missing(self) -> list[_MissingFile]:
        """Return the files of the backup that the receiver lacks, wholly or in part."""
        files = []
        for name, start in self._missing.items():
            files.append(_MissingFile(f"{self._directory}/{name}", name, File(*self._backup.files[name]), start))
        return files

    def _reuse_similar(self, names: list[str], meter: Meter) -> list[str]:
        """Let the receiver make these files from its own copies of the same chunks. Return those that it could make."""
        samples = []
        for name in names:
            for start, length in transfer_agent.locate_samples(self._backup.files[name].used):
                samples.append(Part(f"{self._directory}/{name}", start, length))
        replies = self.ask("reuse", [b"".join(self._source.read(samples))], meter, names=names)
        reused = [reply["reused"] for reply in replies]
        for name in reused:
            del self._missing[name]
        return reused

    def _explain_choice(self, kept: t.Collection[str], reused: t.Collection[str]) -> None:
        """Say with -v which files of the backup are sent, and why the others are not."""
        receiver = self._receiver.name
        linked = self._backup.files.keys() - {*kept, *reused, *self._missing}
        begun = {name for name, start in self._missing.items() if start}
        explanations.explain_files("kept", kept, f"already on {receiver} from an interrupted transfer")
        explanations.explain_files("linked", linked, f"also in another backup on {receiver}")
        explanations.explain_files("copied locally", reused, f"the same records are already on {receiver}")
        explanations.explain_files("resuming", begun, f"partly on {receiver} from an interrupted transfer")
        explanations.explain_files("transferring", self._missing.keys() - begun, f"no intact copy is on {receiver}")

    def _record_arrival(self, name: str) -> None:
        """Forget a file that has arrived. Each attempt asks the receiver anew what it lacks."""
        del self._missing[name]

    def _handle_damage(self, path: str) -> None:
        """Send a resumed file again from its start, as the damage may be at the receiver; else refuse the backup."""
        name = path.removeprefix(f"{self._directory}/")
        if name in self._repeated or not self._missing.get(name):
            self._discard_damaged_backup(name)
        self._repeated.add(name)

    def _advise_on_resuming(self) -> str:
        """Tell the operator to run the playbook again, and where the files are that have arrived."""
        where = f"{self._request['directory']} of {self._receiver.name}"
        return f"Run the playbook again: the transfer goes on with what is in {where}"

    def _refuse_for_lack_of_space(self, free: int, needed: int) -> t.NoReturn:
        """Raise StorageError. Delete the unfinished directory first if nothing has arrived in it yet."""
        if needed == self._backup.size:
            self.ask("discard")
        reserve = f", and the node {format_byte_size(self.reserve_bytes)}" if self.reserve_bytes else ""
        variable = "eventstore_backup_dir" if self.reserve_bytes else "eventstore_backup_fetch"
        raise StorageError(
            f"{format_byte_size(free)} are free, and the backup needs {format_byte_size(needed)}{reserve}",
            where=f"{self._receiver.name}: {os.path.dirname(str(self._request['directory']))}",
            hint=f"Nothing was copied. Add space, or set {variable} to another disk",
        )

    def _discard_damaged_backup(self, name: str) -> t.NoReturn:
        """Mark the source's backup as failed, delete the receiver's unfinished copy, and raise CorruptionError."""
        self._source.note_damage(self._directory, name)
        self.ask("discard")
        raise CorruptionError(
            f"{name} is corrupt: its checksum has changed since it was copied",
            where=self._directory,
            hint="Use another backup, and check the disk. The next backup copies this file from the node again",
        )


def split_into_batches(parts: t.Iterable[Part], limit: int | None) -> t.Iterator[list[Part]]:
    """Yield the parts in batches of at most ``limit`` bytes, cutting a part where a batch is full."""
    batch: list[Part] = []
    room = most = limit or sys.maxsize
    for path, first, length in parts:
        start, end = first, first + length
        while end - start > room:
            yield [*batch, Part(path, start, room)] if room else batch
            batch, start, room = [], start + room, most
        batch.append(Part(path, start, end - start))
        room -= end - start
    if batch:
        yield batch
