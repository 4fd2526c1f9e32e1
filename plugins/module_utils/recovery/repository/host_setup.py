# SPDX-License-Identifier: GPL-3.0-or-later
"""Proves that a host can use the repository, and only then stores the settings there."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t
from dataclasses import replace
from pathlib import Path

from ...common import masked_settings
from ...common.dry_runs import read_only
from ...common.errors import Playbook, Remedy, StorageError, end_sentence
from ...common.secret import require_decrypted
from ...host.files import atomic
from ..backup import mounts
from . import layout, rclone, rclone_setup, storage
from .settings import ENVIRONMENT, LOCATION, NEW_REPOSITORY, PASSPHRASE, PUBLIC, STORAGE, Settings, load

_MODE = 0o600


class SetupPermissions(t.NamedTuple):
    """What the controller permits, and what it knows of the other hosts.

    ``creates``: begin a repository if there is none. ``forgets``: give up the one that this host has used if it is not
    there. ``seen_by``: a host that has found the repository in this run. ``is_locked``: no other host is
    beginning it now. ``original``: the cluster of which this one is a clone.
    """

    creates: bool = False
    forgets: bool = False
    seen_by: str = ""
    is_locked: bool = False
    original: str = ""


class SetupOutcome(t.NamedTuple):
    """What a host has found and done. With neither ``id`` nor ``is_missing``, the storage has not answered.

    ``is_missing``: there is no repository yet, and the host has begun none. ``lines``: what the repository has.
    """

    is_changed: bool = False
    id: str | None = None
    is_missing: bool = False
    warnings: t.Sequence[str] = ()
    diff: dict[str, str] | None = None
    lines: t.Sequence[str] = ()


def check_first(wanted: Settings, cluster: str, path: Path, leave: SetupPermissions) -> None:
    """Before a play's first change, raise what ``set_up`` would. The storage is asked only about new settings."""
    if _is_stored(wanted, load_if_usable(path)):
        rclone_setup.require_version(str(rclone.find_program()))
    else:
        set_up(wanted, cluster, path, leave, check=True)


def set_up(wanted: Settings, cluster: str, path: Path, leave: SetupPermissions, *, check: bool) -> SetupOutcome:
    """Test this host's access to the repository, and store its settings, which only root can read.

    An outage only causes a warning if the host has these settings already, so that it cannot block other work. So
    does a repository that is gone or was replaced, or that can only be read, which is enough for a restore.
    """
    stored = load_if_usable(path)
    rclone_setup.require_version(str(rclone.find_program()))
    warnings = rclone_setup.review_remotes(wanted, stored)
    if stored and not leave.forgets and stored.location == wanted.location:  # also with a new key for the storage
        wanted = replace(wanted, ids=stored.ids)
    given, wanted = wanted, rclone_setup.choose_environment(wanted, stored, leave.original or cluster)
    is_stored = _is_stored(given, stored)
    try:
        with rclone_setup.hide_login():
            of_clone = _try_original(wanted, cluster, leave, is_stored=is_stored, check=check)
            found = of_clone or _try_repository(wanted, cluster, leave, stored, is_stored=is_stored, check=check)
    except StorageError as error:
        if warnings:  # they can be its cause
            error.hint = " ".join(map(end_sentence, filter(None, [error.hint, *warnings])))
        raise
    if found is None:
        return (
            SetupOutcome(is_changed=True, is_missing=True, warnings=warnings)
            if check
            else SetupOutcome(is_missing=True)
        )
    warnings += _warn_of_move(stored, wanted, cluster, found.id)
    if found.id is not None:
        wanted = replace(wanted, ids={cluster: found.id or wanted.ids.get(cluster, "")})
    elif stored and not of_clone:  # an environment that could not be tested must not replace that of the jobs
        wanted = stored
    if not given.environment:
        warnings += _warn_of_environment(stored.environment if stored else {}, wanted.environment)
    found = found._replace(warnings=[*found.warnings, *warnings])
    if stored and (stored.to_text(), path.stat().st_mode & 0o777) == (wanted.to_text(), _MODE):
        return found
    return found._replace(is_changed=True, diff=_store(wanted, path, check=check))


def _is_stored(given: Settings, stored: Settings | None) -> bool:
    """Tell whether the host has the inventory's settings, apart from an environment that those leave open."""
    return stored is not None and stored == replace(given, environment=given.environment or stored.environment)


def _warn_of_environment(former: t.Mapping[str, str], chosen: t.Mapping[str, str]) -> t.Iterator[str]:
    """Yield a warning if the jobs get another environment, although the inventory has none."""
    advice = f"To choose the values, set {ENVIRONMENT}"
    if chosen and chosen != former:
        yield f"The storage is reached only with {', '.join(chosen)} from this login, which jobs now use too. {advice}"
    elif former and not chosen:
        yield f"Backups no longer use {', '.join(former)}, which the storage does not need. {advice}"


def _try_original(
    wanted: Settings, cluster: str, leave: SetupPermissions, *, is_stored: bool, check: bool
) -> SetupOutcome | None:
    """Return a warning for a clone that can read its original's repository, but cannot begin one; otherwise None."""
    if leave.original in ("", cluster) or cluster in wanted.ids or leave.creates:
        return None
    try:
        _open(wanted, leave.original, creates=False)
    except StorageError as error:
        if isinstance(error, storage.WrongPassphrase) and not (check or _can_write(rclone.Rclone(wanted, cluster))):
            raise
        return None  # the original need not have a repository
    own = rclone.Rclone(wanted, cluster)
    # A dry run must not write. If the last run could have, the host would know the ID of its own repository.
    is_writable = (not is_stored and own.is_reachable()) if check else _can_write(own)
    if is_writable:
        return None
    problem = f"Backups of {cluster} cannot be uploaded, because {own.location} cannot be written, so no job tries"
    return SetupOutcome(
        warnings=[f"{problem}. The repository of {leave.original} can be read, which is enough for a clone"]
    )


def _warn_of_move(stored: Settings | None, wanted: Settings, cluster: str, found_id: str | None) -> t.Iterator[str]:
    """Yield a warning if the new location has another repository than the former one."""
    if stored and stored.location != wanted.location and stored.ids.get(cluster) != found_id:
        yield f"The backups at {stored.location} are no longer listed or expired: {wanted.location} does not have them"


def _try_repository(
    wanted: Settings, cluster: str, leave: SetupPermissions, stored: Settings | None, *, is_stored: bool, check: bool
) -> SetupOutcome | None:
    """Test the access to the repository, and return its ID and any warning; None if it does not exist yet.

    If the storage is only out of reach, return just a warning. A dry run tests only reading.
    """
    has_new_login = is_stored and stored != wanted  # whose proxy must not reach the jobs if it blocks uploads
    must_write = leave.creates or leave.forgets or has_new_login
    try:
        repository = _open(wanted, cluster, creates=leave.creates and not check)
        warnings = [] if check else _prove_access(repository.rclone, stored, must_write=must_write)
    except storage.NoRepository:
        if leave.seen_by:
            raise report_unshared(wanted, f"{leave.seen_by} has a repository there, but this host has none") from None
        _require_outside_repository(rclone.Rclone(wanted, cluster))
        require_decrypted(wanted.passphrase, PASSPHRASE)  # also in the dry run that precedes a deployment
        return None
    except storage.WrongPassphrase:
        if leave.is_locked or leave.creates or leave.seen_by or check or is_stored:
            raise
        return None  # another host may be writing the marker just now
    except StorageError as error:
        if not is_stored or leave.forgets:
            raise
        return SetupOutcome(warnings=[f"Backups cannot be uploaded now. {error}"])
    return SetupOutcome(id=repository.id, warnings=warnings)


def _require_outside_repository(files: rclone.Rclone) -> None:
    """Raise StorageError if the inventory has the path of a cluster's repository in place of the one above it."""
    if {layout.MARKER, layout.MARKER + layout.ENCRYPTED_SUFFIX}.isdisjoint(files.list_neighbours()):
        return
    location = files.settings.location
    name = re.split("[:/]", location)[-1]
    above = re.sub(r"(?<=[^:])/$", "", location.removesuffix(name))
    advice = f"Set it to {above}" if name else "Remove the cluster's name from the path of the remote"
    raise StorageError(
        f"expected the place that has a directory for each cluster, but {location} is itself a repository",
        where=LOCATION,
        hint=advice if name in ("", files.cluster) else f"{advice}. Those backups are of {name}, not {files.cluster}",
        codes=[STORAGE],
    )


def remove(path: Path, *, check: bool) -> bool:
    """Delete the host's settings, which have the passphrase, and tell whether it had any. The repository stays."""
    exists = os.path.lexists(path)
    if not check and path.parent.is_dir():
        atomic.clear(path)  # a killed run can have left a copy
        atomic.remove(path)
    return exists


@read_only
def recall(location: str, cluster: str, path: Path) -> str | None:
    """Return the ID of the repository that this host has used at a location; None if there was none.

    Raise StorageError if its settings are corrupt.
    """
    stored = load(str(path)) if os.path.lexists(path) else None
    return stored.ids.get(cluster) if stored and stored.location == location else None


@read_only
def lacks_own_repository(cluster: str, path: Path) -> bool:
    """Tell whether the host was set up without a repository of its cluster, as is a clone that can only read."""
    stored = load_if_usable(path)
    return stored is not None and cluster not in stored.ids


def require_unused(wanted: Settings, cluster: str, host: str, recalled: str | None) -> None:
    """Raise StorageError if another host has ``recalled`` a repository where this one finds none."""
    if recalled is not None:
        problem = f"{host} has used the repository {recalled or 'there'}, but this host finds none"
        raise storage.report_lost(problem, wanted.location, cluster)


def report_silent(wanted: Settings, cluster: str, host: str, reason: str) -> StorageError:
    """Return the error for a host that finds no repository, and cannot ask another one whether there was any."""
    return StorageError(
        f"this host finds no repository, and {host} cannot say whether it has used one: {reason}",
        where=wanted.location,
        codes=[STORAGE],
        remedies=[Remedy("To begin one anyway", Playbook("site", {NEW_REPOSITORY: cluster}))],
    )


def report_unshared(wanted: Settings, finding: str) -> StorageError:
    """Return the error for hosts that do not reach the same repository."""
    return StorageError(
        f"expected storage that all hosts share, but {finding}",
        where=wanted.location,
        hint="Mount the same share on each host, or set eventstore_backup_repository to a remote",
        codes=[STORAGE],
    )


def report_unasked(wanted: Settings, cluster: str, hosts: t.Iterable[str]) -> StorageError:
    """Return the error for a host that finds no repository, in a run that cannot tell whether the others have one."""
    return StorageError(
        f"this host finds no repository of {cluster}, and this run does not look for one on {', '.join(sorted(hosts))}",
        where=wanted.location,
        hint="Check that this host reaches the same storage as the others",
        codes=[STORAGE],
        remedies=[Remedy("If the cluster has no repository yet", Playbook("site"))],
    )


def load_if_usable(path: Path) -> Settings | None:
    """Return the settings that the host has; None if they are missing or damaged, so that they are written anew."""
    try:
        return load(str(path))
    except StorageError:
        return None


def _open(wanted: Settings, cluster: str, *, creates: bool) -> storage.Repository:
    """Open the repository, if it is in a place where backups are safe."""
    if wanted.is_directory:  # or a new repository would begin on the disk below the mount point
        mounts.require_mounted(wanted.location)
        _refresh_directories(Path(wanted.location, cluster))
    storage.require_apart_from_data(wanted, cluster)
    return storage.open_repository(wanted, cluster, creates=creates)


def _refresh_directories(root: Path) -> None:
    """Open each directory down to the repository, so that NFS shows what another host has just created there."""
    for directory in (*reversed(root.parents), root):
        with contextlib.suppress(OSError):  # it does not exist yet, or rclone reports the reason
            os.close(os.open(directory, os.O_RDONLY | os.O_DIRECTORY))


def _store(wanted: Settings, path: Path, *, check: bool) -> dict[str, str]:
    """Replace the host's settings, except in a dry run, and return a diff without secrets."""
    before = path.read_text(encoding="utf-8", errors="replace") if path.is_file() else None
    if not check:
        atomic.write(path, wanted.to_text().encode(), mode=_MODE)
    return masked_settings.build_diff(str(path), before, wanted.to_text(), PUBLIC)


def _can_write(files: rclone.Rclone) -> bool:
    """Tell whether the storage takes a small file."""
    path = f"{layout.PROBES}/{layout.make_run_id()}"
    try:
        files.write(path, b"probe")
    except StorageError:
        return False
    with contextlib.suppress(StorageError):  # backups need no right to delete
        files.delete([path])
    return True


def _prove_access(files: rclone.Rclone, stored: Settings | None, *, must_write: bool) -> list[str]:
    """Write a small file and read it back, or raise StorageError. Return a warning if it cannot be deleted.

    A restore only reads, so a refused write is a warning too, unless the host's ``stored`` settings can write there.
    """
    run_id = layout.make_run_id()
    path = f"{layout.PROBES}/{run_id}"
    try:
        files.write(path, run_id.encode())
    except StorageError as error:
        former = stored if stored and stored != files.settings and stored.location == files.settings.location else None
        if must_write or (former and _can_write(rclone.Rclone(former, files.cluster))):
            raise
        return [f"Backups cannot be uploaded now, but the repository can be read for a restore. {error}"]
    content = files.read(path)
    warnings = []
    try:
        files.delete([path])
    except StorageError as error:
        warnings.append(f"{files.location}: backups work, but nothing can expire: {error.problem}")
    if content != run_id.encode():
        raise StorageError(
            "a file that was just written could not be read back",
            where=files.location,
            hint="The storage must list and deliver a file as soon as it is written",
            codes=[STORAGE],
        )
    return warnings
