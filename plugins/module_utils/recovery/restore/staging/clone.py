# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns a backup into one for another cluster, in which no password of the first cluster works.

A node is started alone with the backup, where only its machine can reach it, and its users are changed. What it leaves
is a backup of the other cluster, whose nodes never have the former passwords.

A log of the repository needs no such backup. Each host stages it as a draft, the node is started with links to one
host's staged files, and only the end of its log has to reach the other hosts.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t
from pathlib import Path

from ....cluster.admin import canary
from ....cluster.admin.access import may_show_links_to_strangers, report_open_projections
from ....cluster.admin.client import Admin
from ....cluster.admin.users import DISABLED, OWN_USER, PRESENT, Users, Wanted, add_admin_rights
from ....common import data_files
from ....common.errors import Again, FormatError, GossipError, Playbook, Remedy, ServiceError
from ....common.times import format_stamp
from ....common.untrusted_input import parse_json
from ....common.wait import wait_until
from ....config import cluster_secrets
from ....config.settings import read_settings
from ....database import (
    backup_manifest,
    checkpoints,
    contents,
    data_directory,
    exchange,
    gate,
    index_rewind,
    move_aside,
)
from ....database.disk import LOCAL
from ....database.file_key import FileKey
from ....database.move_aside import DB, INDEX
from ....host.files import state_files
from ...backup import keys, node_copy, store, trial_start
from .blueprint import Blueprint
from .pieces import Piece, sample

if t.TYPE_CHECKING:
    import ssl

    from ....cluster.gossip.view import Target

NODE = "clone"  # in the names of these backups
# On the data disk, for the hard links. With this name, the next restore deletes what a killed run has left.
_SCRATCH = f"{data_directory.COPY}{NODE}"
_GENERATED_FOR = ("admin", OWN_USER)


class Access(t.NamedTuple):
    """The logins for changing a clone's users. ``password``: that of ``admin`` in the backup. ``users``: as wanted.

    ``must_stay_closed``: the log is refused if the streams of its projections show events to clients without a user.
    """

    admin: Wanted
    password: str
    users: t.Sequence[Wanted]
    tls: ssl.SSLContext | None
    server_name: str
    must_stay_closed: bool = False


def make(
    source: backup_manifest.Backup,
    backups: store.Store,
    software: trial_start.Software,
    access: Access | None,
    timeout_s: float,
) -> tuple[backup_manifest.Backup, list[str]]:
    """Make a backup in ``backups`` that has the clone's passwords, and DELETE those that killed runs have left.

    Return it, and the changes of its users. ``access``: None if the nodes have no users.
    """
    new = _begin_backup(backups.path.name, software)
    new.keys = source.keys
    db = Path(software.options["Db"])
    if not db.is_dir():
        raise ServiceError(
            "there is no such directory",
            where=str(db),
            remedies=[Remedy("To deploy the cluster first", Playbook("site"), Again())],
        )
    backups.create()
    node_copy.require_whole(source, needs_index=False)
    node_copy.require_sound(source, needs_index=False)
    backups.clear()
    for entry in backups.all():
        if entry.node == NODE:  # of a run that was killed
            backups.remove(entry)
    owner = state_files.read_owner(db)
    with trial_start.open_scratch(backups.path, source, str(db), owner) as scratch:
        node_copy.require_space(backups.path, source.size)
        trial_start.fill(scratch, source, owner)
        changes = _run_node(scratch, source, software, access, timeout_s)
        node_copy.fill(backups, new, str(scratch / DB), str(scratch / INDEX), source, lambda: None)
    return new, changes


def make_from_draft(
    packed_draft: str, cluster: str, software: trial_start.Software, access: Access | None, timeout_s: float
) -> tuple[Blueprint, list[str]]:
    """Append the clone's passwords to the draft that the node has staged, which then is staged for the clone.

    Return the blueprint of those files, and the changes of the users. A failure leaves the draft for the next run.
    """
    draft, db = Blueprint.unpack(packed_draft), software.options["Db"]
    data_dirs = move_aside.locate_data_directories(db, software.options.get("Index") or os.path.join(db, INDEX))
    new = _begin_backup(cluster, software)
    with LOCAL.lock(data_dirs[DB], move_aside.BUSY):
        found = next((each for each in exchange.find_all(data_dirs) if each.journal.purpose == draft.name), None)
        if found is None:
            remedies = [Remedy("To download them again", Again())]
            raise ServiceError("the staged files of this clone are gone", where=str(db), remedies=remedies)
        with _open_scratch(data_dirs[DB]) as scratch:
            _fill_from_draft(scratch, found, draft)
            named = backup_manifest.BackupName.parse(draft.name)
            source = backup_manifest.Backup(draft.cluster, named.node, draft.version, named.time, draft.position)
            changes = _run_node(scratch, source, software, access, timeout_s)
            positions = _read_checkpoints(scratch / DB)
            found.record(exchange.Journal(new.name))  # first, so that a changed chunk never passes for the draft's
            pieces = _take_end_of_log(scratch, found, positions[data_files.WRITER])
        index = _describe_index(found.staging[INDEX])
        indexed = index_rewind.read_reach(found.staging[INDEX]) if index else 0
    made = dataclasses.replace(draft, name=new.name, cluster=cluster, version=software.version, checkpoints=positions)
    return dataclasses.replace(made, pieces=pieces | index, indexed=indexed, is_draft=False, draft=draft.name), changes


@contextlib.contextmanager
def _open_scratch(db: Path) -> t.Iterator[Path]:
    """Yield the path of a missing directory on the data disk that the node's account can reach, and delete it then."""
    scratch = db / _SCRATCH / NODE
    try:
        with LOCAL.open_directories({DB: scratch.parent}) as opened:
            trial_start.clear(scratch)
            opened[DB].chmod(0o711)
        yield scratch
    finally:
        trial_start.clear(scratch)
        trial_start.clear(scratch.parent)


def _fill_from_draft(scratch: Path, found: exchange.Exchange, draft: Blueprint) -> None:
    """Give the scratch directory the staged files, as hard links where the node only reads them, and checkpoints."""
    db, chunks = found.data_dirs[DB], contents.list_chunks(found.staging[DB], draft.position)
    sizes = {str(FileKey(DB, chunk.name)): contents.count_bytes_to_copy(chunk, draft.position) for chunk in chunks}
    sizes |= {key: piece.used for key, piece in _describe_index(found.staging[INDEX]).items()}
    with found.open() as staging:
        for key in sizes:
            exchange.hand_over(FileKey.parse(key).locate(staging), db)
        trial_start.fill_from(scratch, staging, sizes, draft.position, state_files.read_owner(db))
    for name, position in draft.checkpoints.items():
        LOCAL.write(scratch / DB / name, checkpoints.encode(position), like=db)


def _describe_index(directory: Path) -> dict[str, Piece]:
    """Describe the files of a staged index; none if the repository lacked one of them, so that nodes rebuild it."""
    if not (directory / data_directory.INDEX_MAP).exists():
        return {}
    if not all((directory / table).exists() for table in contents.read_index_tables(directory)):
        return {}
    files = sorted(path for path in directory.iterdir() if path.is_file())
    return {
        str(FileKey(INDEX, path.name)): sample(path)._replace(is_final=path.name != data_directory.INDEX_MAP)
        for path in files
    }


def _read_checkpoints(db: Path) -> dict[str, int]:
    """Return the checkpoints of the stopped node, by file name. Other files with that suffix are left out."""
    contents.require_positions(contents.read_positions(db))
    size = len(checkpoints.encode(0))
    names = [name for name in contents.order_checkpoints(os.listdir(db)) if (db / name).stat().st_size == size]
    return {name: checkpoints.read_checkpoint(db, name) or 0 for name in names}


def _take_end_of_log(scratch: Path, found: exchange.Exchange, position: int) -> dict[str, Piece]:
    """Move the chunks that the node has written to among the staged files, and describe all staged chunks."""
    pieces = {}
    with found.open() as staging:
        for chunk in contents.list_chunks(scratch / DB, position):
            staged = staging[DB] / chunk.name
            is_final = staged.exists() and staged.samefile(chunk.path)
            if not is_final:
                LOCAL.remove_notes(staging[DB], [chunk.name])
                gate.move(chunk.path, staged)
            piece = sample(found.staging[DB] / chunk.name, contents.count_bytes_to_copy(chunk, position))
            pieces[str(FileKey(DB, chunk.name))] = piece._replace(is_final=is_final)
    return pieces


def _begin_backup(cluster: str, software: trial_start.Software) -> backup_manifest.Backup:
    """Return the empty backup that names this run's result."""
    began = format_stamp()
    return backup_manifest.Backup(cluster=cluster, node=NODE, version=software.version, time=began)


def _run_node(
    scratch: Path,
    source: backup_manifest.Backup,
    software: trial_start.Software,
    access: Access | None,
    timeout_s: float,
) -> list[str]:
    """Start a node in the scratch directory, replace its users, and stop it. Return the changes in words."""
    tls, name = (access.tls, access.server_name) if access else (None, "")
    with trial_start.run_as_leader(scratch, source, software, timeout_s, tls, name) as node:
        if not access:
            return []
        changes = replace_users(node, access)  # after which the node has indexed all of its log
        if access.must_stay_closed and may_show_links_to_strangers(node, tls):
            problem = report_open_projections(software.version, is_planned=True)
            text = f"projections have run in this log, and {problem.text}. Nothing was cloned"
            raise ServiceError.of(dataclasses.replace(problem, text=text, where=source.name))
        return changes


def require_keys(source: backup_manifest.Backup, software: trial_start.Software) -> list[str]:
    """Raise ServiceError if the node lacks a master key of the backup; return warnings about what is not known."""
    home = os.path.dirname(software.executable)
    settings = read_settings(software.version, software.options, software.environment, home=home)
    return keys.require_keys(
        source.name, keys.find_needed(source), settings, lambda: keys.read_fingerprints(settings, home)
    )


def _log_in(node: Target, access: Access) -> tuple[str, Users]:
    """Log in with the password of the backup, and return as whom. A generated one belongs to one of two users."""
    names = [access.admin.name]
    if access.admin.name in _GENERATED_FOR:
        names += [name for name in _GENERATED_FOR if name != access.admin.name]
    errors: dict[str, GossipError] = {}

    def try_each() -> tuple[str, Users] | None:
        for name in names:
            there = Users([node], access.tls, name, access.password)
            try:
                there.log_in()
            except GossipError as error:  # at first a node knows no user
                errors[name] = error
            else:
                return name, there
        return None

    found = wait_until(try_each, bool, timeout_s=trial_start.READ_S).last
    if not found:
        raise GossipError(
            f"{errors[access.admin.name].problem}. Nothing was cloned",
            hint=f"Set clone_password to the password of {' or '.join(names)} in the backup. For a backup from before "
            f"a rotation, that is one of the former_logins in {cluster_secrets.FILE} on the original's hosts",
        )
    return found


def replace_users(node: Target, access: Access) -> list[str]:
    """Set the passwords of the users, and disable those that get none. Return the changes in words."""
    name, there = _log_in(node, access)
    if name == access.admin.name:
        there.bring([access.admin], check=False)
    else:
        there.bring(add_admin_rights([access.admin], access.admin.name), check=False)
        there = Users([node], access.tls, access.admin.name, access.admin.password or "")
    admin = Admin(access.tls, access.admin.name, access.admin.password or "")
    canary.write_canary([node], admin)  # what the node reads is as new as its log: it lists all users
    kept = [user for user in access.users if user.password or user.state != PRESENT]
    known = {access.admin.name, *(user.name for user in kept)}
    others = [Wanted(name, state=DISABLED) for name in _list_logins(admin, node) if name not in known]
    return t.cast("list[str]", there.bring([*kept, *others], check=False)["changes"])


def _list_logins(admin: Admin, node: Target) -> list[str]:
    """Ask a node for the login names of all its users."""
    answer = admin.get([node], "/users/")[0]
    try:
        return [str(user["loginName"]) for user in parse_json(answer.body)["data"]]
    except (FormatError, KeyError, TypeError):
        raise GossipError(f"GET /users/: {answer.text or 'it lists no users'}", where=node.label) from None
