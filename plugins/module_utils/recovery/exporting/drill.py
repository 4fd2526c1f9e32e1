# SPDX-License-Identifier: GPL-3.0-or-later
"""The restore drill: keeps a copy of what the repository would restore, and proves that a server can use it.

``DIRECTORY/CLUSTER/copy`` stays between drills, and no server opens it. The node runs in ``node`` beside it, on hard
links to the files that it never changes, and that directory is deleted afterwards. So nothing that one drill's node
has written can hide or fake a fault in the next.
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import shlex
import time
import typing as t
from pathlib import Path

from ...common import server_traits
from ...common.data_files import WRITER
from ...common.errors import ConfigError, CorruptionError, FormatError, Playbook, Remedy, ServiceError, Shell
from ...common.meter import format_duration
from ...common.space import format_byte_size
from ...common.untrusted_input import parse_json
from ...database import checkpoints, gate, index_rewind, unmanaged
from ...database.checkpoints import CHASER, TRUNCATE
from ...database.file_key import FileKey
from ...database.log import messages
from ...database.log.points import SECOND, UNIX_EPOCH
from ...database.log.reader import Log
from ...database.log.summary import describe_event
from ...database.move_aside import DB, INDEX
from ...host import confinement
from ...host.files import access, atomic, state_files
from ..backup import mounts, trial_start
from ..repository import download
from ..restore.choice.candidates import find_last_client_event
from . import drill_node
from .destination import DRILL_STATE, make_parents, require_apart, require_room
from .stored_copy import Stamps, StoredCopy, Work

if t.TYPE_CHECKING:
    from ..restore.stored.stored_reader import StoredReader

VARIABLE = "eventstore_backup_drill_dir"
# A smaller download mostly measures the start of rclone, so it does not replace the rate of a larger one.
_ENOUGH_BYTES, _ENOUGH_SEGMENTS = 2 * 1024**3, 500
_INDEX_SHARE = 0.07  # of the log, as in the vendor's example of sizing


class Setup(t.NamedTuple):
    """The ``directory`` of a cluster's drills, the server, and the ``data`` of the node, whose account runs it.

    ``index_dir``: the node's option Index. ``is_single``: the cluster has no quorum without any one node.
    """

    directory: Path
    software: trial_start.Software
    data: str
    timeout_s: float = 900
    index_dir: str | None = None
    is_single: bool = False


class DrillOutcome(t.NamedTuple):
    """The last ``event`` that the node has served, its Unix time, and the estimate for a restore on an empty host.

    ``old_events``: how many it has found through the stored index. ``warning``: why it has not used one.
    """

    event: str
    event_time: float
    restore_s: float
    has_read_stream: bool
    old_events: int = 0
    warning: str = ""

    def summarize(self) -> str:
        """Say what the drill has shown."""
        index = f"it read {self.old_events or 'no'} older events through a stored index"
        if not self.has_read_stream:
            index = "its index was not tested, because all recent events have expired"
        estimate = describe_estimate(self.restore_s)
        return f"a node was started, and served {self.event}; {index}; a full restore {estimate}"


class _State(t.NamedTuple):
    """What is kept between drills: the ``stamps`` of the copy, and the measured downloads.

    ``digests``: by stamp, the SHA-256 of each file for which the manifest has none, such as the active chunk.
    """

    stamps: Stamps
    files: Work = Work()
    segments: Work = Work()
    digests: t.Mapping[str, str] = {}


def describe_estimate(seconds: float) -> str:
    """Say how long a full restore would take, and what that figure leaves out."""
    return f"would take about {format_duration(seconds)} to download the data and start a node, not counting Ansible"


def require_possible(setup: Setup, location: str) -> None:
    """Raise an error if this host cannot run a drill. Change nothing. ``location``: that of the repository."""
    directory, software = setup.directory, setup.software
    require_apart(directory, VARIABLE, location)
    mounts.require_mounted(str(directory))
    if closed := access.check_for_node(str(directory.parent), setup.data):
        raise ServiceError.of(closed)
    if server_traits.traits(software.version).managers:
        raise ConfigError(f"a drill needs version 20.6 or later, not {software.version}", where=VARIABLE)
    if not os.path.exists(software.executable):
        remedy = Remedy("After you have set eventstore_archive to the server's package", Playbook("site"))
        raise ServiceError(
            "the drill needs this program, which is not installed", where=software.executable, remedies=[remedy]
        )
    names = [name for name in os.listdir(directory) if DRILL_STATE not in name] if directory.exists() else []
    if names and not (directory / DRILL_STATE).exists():
        problem = f"{directory} has {gate.list_names(names)}, which no drill has written"
        raise ConfigError(problem, where=VARIABLE, hint="Nothing was changed. Give the drill a directory of its own")
    copy = directory / "copy"  # a drill writes no checkpoint there
    if os.path.lexists(copy / WRITER) or any(each.is_symlink() for each in (copy, copy / "index", directory / "node")):
        problem = f"{copy} has been used as a database, or replaced by a link, and the drill would overwrite it"
        raise ConfigError(problem, where=VARIABLE, hint="Nothing was changed. Move it away")
    _require_memory(drill_node.MEMORY_BYTES)
    trial_start.require_privacy(software)  # better refused now than after a download of hours


def _require_memory(needed: int) -> None:
    """Raise ServiceError unless so many bytes of memory are available."""
    if (free := confinement.read_available_memory()) < needed:
        problem = f"the drill needs {format_byte_size(needed)} of memory, but {format_byte_size(free)} are available"
        raise ServiceError(problem, hint="No node was started. This says nothing about the backups")


def run(reader: StoredReader, setup: Setup, planning_s: float = 0.0, read_back: Work | None = None) -> DrillOutcome:
    """Update the copy, and start a node with it. Raise CorruptionError only if the repository is to blame.

    ``planning_s``: how long it has taken to find the log, which a restore does twice: to plan, and to download.
    ``read_back``: what the verification has downloaded, which shows the speed if the drill downloads too little.
    """
    if reader.log.manifest.backup.keys:
        raise ConfigError("a drill cannot read a log that is encrypted at rest", where=VARIABLE, hint="Remove it")
    make_parents(setup.directory)
    atomic.make_directory(setup.directory)
    with trial_start.reserve_scratch(setup.directory / "node"):
        trial_start.clear(setup.directory / "node")
        state = _load_state(setup.directory)
        _store_state(setup.directory, state)
        setup.directory.chmod(0o711)
        copy = StoredCopy(reader, setup.directory / "copy")
        _require_resources(copy, setup)
        state = _update_copy(copy, setup, state)
        outcome = _test_copy(reader, copy, setup, state)
    seconds = 2 * planning_s + _estimate_download(reader, copy, state, read_back or Work()) + outcome.restore_s
    return outcome._replace(restore_s=round(seconds, 1))


def _update_copy(copy: StoredCopy, setup: Setup, state: _State) -> _State:
    """Download what the copy lacks, and store the new state. Files that still have their stamps are trusted."""
    atomic.make_directory(copy.directories[DB], 0o700)
    gate.require_unused(copy.directories[DB])
    # Release 2.6.0 has stored no digests, and a file that may have rotted since must not get one now.
    checkable = [key for key in copy.pieces if copy.has_checksum(key) or state.stamps.get(key) in state.digests]
    files, segments = copy.update({key: state.stamps.get(key, "") for key in checkable})
    stamps, digests = copy.make_stamps(), {}
    for key, stamp in stamps.items():
        if not copy.has_checksum(key):
            digests[stamp] = state.digests.get(stamp) or download.hash_file(copy.locate(key))
    state = _State(
        stamps,
        files if files.amount >= min(_ENOUGH_BYTES, state.files.amount) else state.files,
        segments if segments.amount >= min(_ENOUGH_SEGMENTS, state.segments.amount) else state.segments,
        digests,
    )
    _store_state(setup.directory, state)
    return state


def _test_copy(reader: StoredReader, copy: StoredCopy, setup: Setup, state: _State) -> DrillOutcome:
    """Start a node with the copy. If that fails, rule out this host and the copy before the repository is blamed."""
    with reader.files.downloader.open_preview() as directory:
        positions = reader.read_checkpoints(directory)
    with contextlib.suppress(trial_start.Faulty, FormatError, OSError):  # the kept copy may have rotted unnoticed
        return _attempt(reader, copy, setup, positions)
    scratch, backup = setup.directory / "node", reader.log.manifest.backup
    start = functools.partial(drill_node.run, scratch, backup, setup.software, setup.timeout_s)
    trial_start.require_working_server(scratch, _find_account(setup), backup, setup.software, start)
    intact = {}
    for key, stamp in state.stamps.items():
        with contextlib.suppress(OSError):  # a bad sector
            if stamp in state.digests and download.hash_file(copy.locate(key)) == state.digests[stamp]:
                intact[key] = stamp
    _update_copy(copy, setup, state._replace(stamps=intact))
    try:
        return _attempt(reader, copy, setup, positions)
    except (trial_start.Faulty, FormatError) as error:
        file = f"{Path(error.where).name}: " if isinstance(error, FormatError) and error.where else ""
        hint = f"{backup.node} may have the same fault. If there is another node, back that one up with --limit"
        purpose = "To check the data of the nodes, and back them up again"
        remedy = Remedy(purpose, Playbook("verify_data"), Playbook("backup"), Playbook("backup_verify"))
        if isinstance(error, drill_node.WrongIndex):  # its checksums are right, so verify_data finds nothing
            hint = (
                f"{backup.node} probably has the same index. Rebuilding a large index takes hours. First check that "
                "the path below is that node's index, and that its parent directory has room for it. Delete the old "
                "index afterwards"
            )
            remedy = _advise_new_index(backup.cluster, backup.node.partition("/")[0], setup)
        raise CorruptionError(
            file + error.problem, where=reader.log.name, hint=hint, codes=error.codes, remedies=[remedy]
        ) from None


def _advise_new_index(cluster: str, host: str, setup: Setup) -> Remedy:
    """Return the commands that let the node of a host rebuild its index, and then back it up."""
    index = Path(setup.index_dir or os.path.join(setup.data, "index"))
    # The directory itself stays, because it can be a mount point. The server gives such a name to a rejected index.
    aside = shlex.quote(str(index.parent / time.strftime("index-backup-%Y-%m-%d_%H-%M-%S", time.gmtime())))
    move = Shell(host, f"mkdir {aside} && mv {shlex.quote(str(index))}/* {aside}")
    again = (Playbook("backup", limit=[host]), Playbook("backup_verify"))
    if unmanaged.is_unmanaged(setup.data):
        return Remedy("To rebuild it, stop the node before the first command, and start it afterwards", move, *again)
    stop = Playbook("stop", {"stop_cluster": cluster} if setup.is_single else {}, limit=[host])
    return Remedy("To rebuild it, and back the node up again", stop, move, Playbook("start", limit=[host]), *again)


def _attempt(reader: StoredReader, copy: StoredCopy, setup: Setup, positions: t.Mapping[str, int]) -> DrillOutcome:
    """Start a node once, and read events from it. ``restore_s`` of the outcome is only the time of that start."""
    scratch = setup.directory / "node"
    trial_start.clear(scratch)
    _fill_scratch(reader, copy, scratch, _find_account(setup), positions)
    log, reach = Log(scratch / DB), index_rewind.read_reach(scratch / INDEX)
    sample = drill_node.choose_sample(log)
    of_client = find_last_client_event(log, sample.last.end)
    began, old_events, warning = time.monotonic(), 0, ""
    with drill_node.run(scratch, reader.log.manifest.backup, setup.software, setup.timeout_s) as node:
        has_read_stream = drill_node.require_served(node, sample)
        seconds = time.monotonic() - began
        if any(scratch.glob("index-backup-*")):
            warning = "the node has rejected the backup's index, so each restore and each drill has to rebuild it"
        elif reach:
            old_events = drill_node.require_indexed(node, drill_node.choose_indexed(log, reach))
    event = messages.format_event(describe_event(of_client or sample.last))
    if of_client and of_client.position != sample.last.position:
        event += ", followed by events of projections or the server"
    event_time = (sample.last.time - UNIX_EPOCH) / SECOND
    return DrillOutcome(event, event_time, seconds, has_read_stream or bool(old_events), old_events, warning)


def _estimate_download(reader: StoredReader, copy: StoredCopy, state: _State, read_back: Work) -> float:
    """Return the seconds in which an empty host would download the log."""
    size = sum(piece.used for key, piece in copy.pieces.items() if key not in reader.files.rebuilt)
    measured = [state.files] if state.files.amount >= _ENOUGH_BYTES else [state.files, read_back]
    seconds = min((size * each.seconds / each.amount for each in measured if each.amount), default=0.0)
    return seconds + len(reader.log.segments) * state.segments.seconds / max(1, state.segments.amount)


def _require_resources(copy: StoredCopy, setup: Setup) -> None:
    """Raise ServiceError unless the copy fits, the node can load and merge its index, and production can grow."""
    present = sum(path.lstat().st_size for path in copy.directories[DB].rglob("*"))
    index = sum(piece.size for key, piece in copy.pieces.items() if FileKey.parse(key).is_index)
    size = sum(piece.size for piece in copy.pieces.values())
    built = 0 if index else int(size * _INDEX_SHARE)
    require_room(setup.directory, max(0, size - present) + index + 2 * built, size, [setup.data])
    _require_memory(drill_node.estimate_memory(index + built))


def _find_account(setup: Setup) -> tuple[int, int]:
    """Return the user and the group of the node's data; those of nobody if the host has none."""
    with contextlib.suppress(FileNotFoundError):
        status = os.stat(os.path.join(setup.data, WRITER))
        return status.st_uid, status.st_gid
    return trial_start.NOBODY


def _fill_scratch(
    reader: StoredReader, copy: StoredCopy, scratch: Path, owner: tuple[int, int], positions: t.Mapping[str, int]
) -> None:
    """Give the node a directory of its own with the log of the copy."""
    for key in copy.pieces:
        os.chown(copy.locate(key), *owner)  # else it would be copied, not linked
    sizes = {key: copy.locate(key).stat().st_size for key in copy.pieces}
    trial_start.fill_from(scratch, copy.directories, sizes, reader.log.end, owner)
    # A replica serves only what is before chaser.chk at its start.
    for name, position in {**positions, CHASER: positions[WRITER], TRUNCATE: -1}.items():
        atomic.write(scratch / DB / name, checkpoints.encode(position), mode=0o600, owner=owner)


def _load_state(directory: Path) -> _State:
    """Read what the last drill has kept. Without it, every file of the copy is verified."""
    with contextlib.suppress(OSError, FormatError, LookupError, TypeError, ValueError):
        stored = parse_json((directory / DRILL_STATE).read_bytes())
        return _State(
            dict(stored["stamps"]), Work(*stored["files"]), Work(*stored["segments"]), dict(stored.get("digests", {}))
        )
    return _State({})


def _store_state(directory: Path, state: _State) -> None:
    """Write the file that also marks the directory as that of a drill."""
    state_files.write(directory / DRILL_STATE, json.dumps(state._asdict()).encode(), removes_leftovers=True)
