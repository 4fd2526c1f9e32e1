# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens the repository of a cluster, which proves the passphrase, and lists what is in it."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t
from pathlib import Path

from ...common.data_files import WRITER
from ...common.errors import FormatError, Playbook, Remedy, ServiceError, StorageError
from . import layout, manifest, marker
from .rclone import Rclone, make_scratch
from .settings import AS_OF, NEW_REPOSITORY, STORAGE, Settings

_SAMPLED_COPIES = 2  # one can be torn
_SAFE_NAME = re.compile(r"\w[\w.-]{,200}", re.ASCII)  # which can be asked for without a listing


class WrongPassphrase(ServiceError):
    """The repository exists, but was made with another passphrase, or with or without encryption."""


class NoRepository(StorageError):
    """The storage answers, and has no repository of this cluster."""


class LostRepository(StorageError):
    """The repository that this host has used is gone, or another one is in its place."""


class Unreadable(t.NamedTuple):
    """A manifest that is listed but cannot be read: it is damaged, or an upload was killed while writing it."""

    name: str
    reason: str


class Listing(t.NamedTuple):
    """The backups of a repository, the oldest first and without their files, and the manifests that are unreadable."""

    backups: list[manifest.Manifest]
    unreadable: list[Unreadable]


class Repository:
    """The repository of one cluster. Use ``open_repository`` to get one. ``id``: empty if the marker is lost.

    ``suspects``: the files whose download has failed its check. A restore only reads, so only a drill records them.
    """

    def __init__(self, rclone: Rclone) -> None:
        """Wrap the files of a repository, without looking at them."""
        self.rclone, self.id = rclone, ""
        self.suspects: set[str] = set()

    def list_names(self) -> list[str]:
        """Return the names of all manifests."""
        return sorted(path.partition("/")[2] for path in self.rclone.list_files(layout.BACKUPS))

    def read_manifests(
        self, names: t.Sequence[str] | None = None, *, with_files: bool = True
    ) -> t.Iterator[manifest.Manifest | Unreadable]:
        """Yield these manifests, by default all, and hold only one in memory. Those that do not exist are left out."""
        names = self.list_names() if names is None else names
        with make_scratch() as scratch:
            paths = [layout.locate_manifest(name) for name in names]
            archived = self.rclone.archived.intersection(paths)
            undecryptable = self.download_readable([path for path in paths if path not in archived], scratch)
            with contextlib.suppress(StorageError):  # only those arrive that the operator has had retrieved
                self.rclone.download(sorted(archived), scratch)
            for name in names:
                path = layout.locate_manifest(name)
                if path in undecryptable:
                    yield Unreadable(name, "the manifest cannot be decrypted")
                elif (scratch / path).exists():
                    yield _parse_manifest(name, (scratch / path).read_bytes(), with_files=with_files)
                elif path in archived:
                    yield Unreadable(name, "the manifest is in an archive storage class")

    def download_readable(self, paths: t.Sequence[str], target: Path) -> set[str]:
        """Download small files, and return the paths of those that the storage delivers but rclone cannot decrypt.

        Raise StorageError if the storage itself fails, or the disk of ``target``, so that neither is taken for damage.
        """
        try:
            self.rclone.download(paths, target)
        except StorageError:
            if not self.rclone.settings.passphrase:
                raise
        else:
            return set()
        missing = [path for path in paths if not (target / path).exists()]
        with make_scratch() as scratch:
            self.rclone.download([path + layout.ENCRYPTED_SUFFIX for path in missing], scratch, decrypts=False)
            delivered = [path for path in missing if (scratch / (path + layout.ENCRYPTED_SUFFIX)).exists()]
            # Decrypt the local copies, where no network can fail. The result is judged by the files that arrive.
            local = Rclone(Settings(str(scratch.parent), passphrase=self.rclone.settings.passphrase), scratch.name)
            with contextlib.suppress(StorageError):
                local.download(delivered, target)
            absent = {path for path in delivered if not (target / path).exists()}
            for path in sorted(absent):
                if _can_decrypt(local, path):
                    problem = f"{path} is intact, but could not be written on this host"
                    where = os.path.realpath(target)  # a staging directory is opened through /proc
                    raise StorageError(problem, where=where, hint="Make room on that disk", codes=[STORAGE])
        return absent

    def list_backups(self, names: t.Sequence[str] | None = None) -> Listing:
        """List these backups, by default all, by their sequence numbers, which a wrong clock cannot reorder."""
        listing = Listing([], [])
        for found in self.read_manifests(names, with_files=False):
            if isinstance(found, Unreadable):
                listing.unreadable.append(found)
            else:
                listing.backups.append(found)
        listing.backups.sort(key=lambda each: manifest.make_sort_key(each.backup))
        return listing

    def load_manifest(self, name: str) -> manifest.Manifest | None:
        """Return the manifest of a backup, or None if there is none; raise FormatError if it is unreadable."""
        may_exist = _SAFE_NAME.fullmatch(name) or name in self.list_names()
        for found in list(self.read_manifests([name] if may_exist else [])):
            if isinstance(found, Unreadable):
                raise FormatError(found.reason, where=f"{self.rclone.location}: {name}", hint="Use another backup")
            return found
        return None

    def list_copies(self) -> dict[str, list[layout.Copy]]:
        """Map the SHA-256 of each stored content to its copies. Damaged and archived ones come last."""
        notes = self.rclone.list_files(layout.DAMAGED)
        copies: dict[str, list[layout.Copy]] = {}
        for path, size in sorted(self.rclone.list_files(layout.OBJECTS).items()):
            if copy := layout.parse_copy(path, size):
                is_damaged = layout.locate_damage_note(path) in notes
                copy = copy._replace(is_damaged=is_damaged, is_archived=path in self.rclone.archived)
                copies.setdefault(copy.sha256, []).append(copy)
        for same in copies.values():
            same.sort(key=lambda copy: (copy.is_archived, copy.is_damaged))
        return copies

    def read_condemned(self) -> set[str]:
        """Return the paths that running or interrupted expiries may delete at any moment.

        A note that is incomplete can be ignored: its expiry has yet to look for running uploads, or has ended.
        """
        notes = list(self.rclone.list_files(layout.EXPIRIES))
        condemned: set[str] = set()
        with make_scratch() as scratch:
            self.download_readable(notes, scratch)
            for note in notes:
                if (scratch / note).exists():
                    condemned.update((scratch / note).read_text("utf-8", "replace").splitlines())
        return condemned

    def note_damage(self, path: str) -> None:
        """Record that a copy or a segment has failed a check, so that its content is uploaded again."""
        self.rclone.write(layout.locate_damage_note(path), b"damaged\n")


def _can_decrypt(files: Rclone, path: str) -> bool:
    """Tell whether rclone can read a whole file, without writing it anywhere."""
    try:
        files.run("cat", "--discard", files.remote(path))
    except StorageError:
        return False
    return True


def _parse_manifest(name: str, content: bytes, *, with_files: bool) -> manifest.Manifest | Unreadable:
    """Parse a manifest, or say why that is impossible."""
    try:
        found = manifest.parse(content, with_files=with_files)
    except FormatError as error:
        return Unreadable(name, error.problem)
    return found if found.backup.name == name else Unreadable(name, f"it is the manifest of {found.backup.name}")


def open_repository(
    settings: Settings, cluster: str, *, creates: bool = False, keep_alive: t.Callable[[], None] = lambda: None
) -> Repository:
    """Return a cluster's repository, once the passphrase and the format are known to be right.

    ``creates``: begin a repository where there is none. Otherwise raise NoRepository. Raise LostRepository in either
    case if the settings remember one that is not there.
    """
    repository = Repository(Rclone(settings, cluster))
    repository.rclone.keep_alive = keep_alive
    if settings.as_of:
        _require_past(repository)
        return repository
    exists = _find_repository(repository)
    if cluster in settings.ids:
        _require_known(repository, settings.ids[cluster], exists=exists)
    elif creates and not exists:
        repository.id = marker.write_new(repository.rclone)
    elif not exists:
        raise NoRepository(
            f"there is no repository of the cluster {cluster}",
            where=repository.rclone.location,
            hint="Check eventstore_backup_repository, and that its storage is mounted",
            codes=[STORAGE],
            remedies=[Remedy("To begin a new repository", Playbook("site"))],
        )
    return repository


def _find_repository(repository: Repository) -> bool:
    """Tell whether the repository exists, and set its ID. Raise WrongPassphrase if the settings do not decrypt it."""
    rclone = repository.rclone
    names, is_encrypted = rclone.list_stored_names(), bool(rclone.settings.passphrase)
    encrypted, plain = layout.MARKER + layout.ENCRYPTED_SUFFIX, layout.MARKER
    own, other = (encrypted, plain) if is_encrypted else (plain, encrypted)
    if own in names and (stated := _read_id(repository)) is not None:
        repository.id = stated
        return True
    if other in names:
        state = "not encrypted, but a passphrase is set" if is_encrypted else "encrypted, but no passphrase is set"
        raise _build_passphrase_error(rclone, f"the repository is {state}")
    # A lost or damaged marker must not make the backups useless, so a manifest can prove the passphrase too.
    listing = repository.list_backups() if f"{layout.BACKUPS}/" in names else Listing([], [])
    if listing.backups:
        return True
    if listing.unreadable or (is_encrypted and _has_other_passphrase(repository, names)):
        raise _build_passphrase_error(rclone, "the passphrase is wrong: it does not decrypt the repository")
    return False


def _has_other_passphrase(repository: Repository, names: t.Container[str]) -> bool:
    """Tell whether a repository without a readable marker or a backup has a whole file that cannot be decrypted.

    An upload relies on the copies that it finds, so none of another passphrase may be in a new repository.
    """
    rclone = repository.rclone
    if layout.MARKER + layout.ENCRYPTED_SUFFIX in names and not marker.is_torn(rclone):
        return True
    sizes = rclone.list_files(layout.OBJECTS) if f"{layout.OBJECTS}/" in names else {}
    copies = [path for path, size in sizes.items() if size > 0 and layout.parse_copy(path, size)]
    smallest = sorted(copies, key=sizes.__getitem__)[:_SAMPLED_COPIES]
    with make_scratch() as scratch:
        return bool(smallest) and repository.download_readable(smallest, scratch) == set(smallest)


def _require_known(repository: Repository, known_id: str, *, exists: bool) -> None:
    """Raise LostRepository unless this is the repository that the host has used. An empty ID fits any other."""
    if exists and (repository.id == known_id or not (repository.id and known_id)):
        return
    found = f"another one, {repository.id}, is in its place" if exists else "it is gone"
    problem = f"this host has used the repository {known_id or 'there'}, but {found}"
    raise report_lost(problem, repository.rclone.location, repository.rclone.cluster)


def report_lost(problem: str, location: str, cluster: str) -> LostRepository:
    """Return the error for a repository that a host has used, and that is no longer there."""
    return LostRepository(
        problem,
        where=location,
        hint=f"Check that its storage is mounted. With {AS_OF}, a restore reads a versioned bucket as it was",
        codes=[STORAGE],
        remedies=[Remedy("To give it up", Playbook("site", {NEW_REPOSITORY: cluster}))],
    )


def _require_past(repository: Repository) -> None:
    """Raise StorageError unless the storage keeps old versions, and had a repository at the time ``as_of``."""
    rclone = repository.rclone
    settings = rclone.settings
    if settings.is_directory or settings.remotes[settings.location.partition(":")[0]]["type"] != "s3":
        raise _build_past_error(rclone, f"{AS_OF} needs a remote of type s3, and no other storage is read as it was")
    try:
        state = rclone.run("backend", "versioning", f"{rclone.location}/").decode().strip().strip('"')
    except StorageError as error:
        raise _build_past_error(rclone, f"the old versions of the bucket cannot be read: {error.problem}") from None
    if state not in ("Enabled", "Suspended"):
        raise _build_past_error(rclone, f"{AS_OF} needs an S3 bucket with versioning, but this one is {state.lower()}")
    if not _find_repository(repository):
        problem = f"the bucket had no repository of {rclone.cluster} at {settings.as_of}, or has expired its versions"
        raise _build_past_error(rclone, problem)


def _build_past_error(rclone: Rclone, problem: str) -> StorageError:
    """Return the error for a repository that cannot be read as it was."""
    return StorageError(problem, where=rclone.location, hint=f"Nothing was changed. Check {AS_OF}", codes=[STORAGE])


def require_apart_from_data(settings: Settings, cluster: str) -> None:
    """Raise StorageError if a repository lies in a database, with which it would be moved or deleted."""
    if not settings.is_directory:
        return
    root = Path(os.path.realpath(Path(settings.location, cluster)))
    for directory in (root, *root.parents):
        if os.path.exists(directory / WRITER):
            raise StorageError(
                f"is in a directory of a node's data, {directory}",
                where=settings.location,
                hint="Set eventstore_backup_repository to a place away from this host",
                codes=[STORAGE],
            )


def _read_id(repository: Repository) -> str | None:
    """Return the ID in the marker; None if that cannot be decrypted or parsed."""
    with make_scratch() as scratch:
        repository.download_readable([layout.MARKER], scratch)
        local = scratch / layout.MARKER
        return marker.parse_id(local.read_bytes(), repository.rclone.location) if local.exists() else None


def _build_passphrase_error(rclone: Rclone, problem: str) -> WrongPassphrase:
    """Return the error for settings that do not fit the encryption of an existing repository."""
    return WrongPassphrase(
        problem,
        where=rclone.location,
        hint="Nothing was changed. Set eventstore_backup_passphrase and eventstore_backup_encryption as they were when "
        "the repository was made, or choose another eventstore_backup_repository",
        codes=[STORAGE],
    )
