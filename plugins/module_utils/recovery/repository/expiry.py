# SPDX-License-Identifier: GPL-3.0-or-later
"""Deletes what has expired from a repository, while other hosts may upload and expire too.

Manifests go before the copies that they name, so every listed backup is whole wherever a run is killed. Copies are
deleted without a lock: an expiry names them in a note and then looks for uploads, and an upload writes its note and
then reads those of the expiries. So at least one of the two sees the other.
"""

from __future__ import annotations

import contextlib
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ...common import explanations
from ...common.errors import FormatError, StorageError
from ...common.untrusted_input import parse_json
from ...database.lineage import History
from ...host.files import atomic
from . import expiry_plan, layout, segments
from .competition import Claim
from .inventory import Inventory, read_inventory
from .rclone import make_scratch

if t.TYPE_CHECKING:
    from .storage import Repository

# Ends the note of an expiry. A note without it may still be in the writing.
_LAST_LINE = "end"


@dataclass
class Outcome:
    """The names of the deleted backups, the numbers of deleted segments and copies, and warnings for the operator."""

    backups: list[str] = field(default_factory=list)
    segments: int = 0
    copies: int = 0
    warnings: list[str] = field(default_factory=list)


def expire(repository: Repository, keep_days: int, claim: Claim | None = None) -> Outcome:
    """Delete the backups, segments and copies that no time of the last ``keep_days`` needs.

    A storage that fails or refuses to delete gives a warning, because the backup before this has succeeded.
    ``claim``: says which logs were given up, so that their segments keep nothing from expiring.
    """
    outcome = Outcome()
    try:
        _delete_expired(repository, keep_days, claim or Claim(), outcome)
    except StorageError as error:
        outcome.warnings.append(
            f"old backups have not expired: {error.problem}. The next backup tries again. If the storage forbids "
            "deletions, allow them in a versioned bucket, or unset eventstore_backup_keep_days"
        )
    except OSError as error:
        outcome.warnings.append(f"old backups have not expired: {error.filename}: {error.strerror}")
    outcome.warnings = [f"{repository.rclone.location}: {warning}" for warning in outcome.warnings]
    explanations.explain(
        f"expired {len(outcome.backups)} backups, {outcome.segments} segments and {outcome.copies} files: "
        f"no time of the last {keep_days} days needs them"
    )
    return outcome


def _delete_expired(repository: Repository, keep_days: int, claim: Claim, outcome: Outcome) -> None:
    """Delete manifests, segments and copies, in this order, and record each step in ``outcome``."""
    inventory = read_inventory(repository)
    if inventory.unreadable:
        names = ", ".join(layout.locate_manifest(each.name) for each in inventory.unreadable)
        outcome.warnings.append(f"nothing expires while a manifest is unreadable. Restore or delete {names}")
        return
    listed, unfinished = segments.list_uploads(repository)
    given_up = {
        it.name
        for it in inventory.backups
        if claim.demotes(it.backup.database, History.parse(it.backup.history).began, it.epoch_id)
    }
    plan = expiry_plan.plan_expiry(inventory, claim.rank_segments(listed), keep_days, given_up)
    spans_period = expiry_plan.spans_period(inventory, keep_days)
    if inventory.vanished or not _is_listed_again(repository, inventory, listed, plan):
        outcome.warnings.append("nothing has expired, because two listings differ. The next backup tries again")
        return
    if plan.overdue:
        outcome.warnings.append(
            f"{len(plan.overdue)} backups from {plan.overdue[0]} on are kept beyond eventstore_backup_keep_days: the "
            "later ones are corrupt, or a restore has left their log. The playbook backup_verify names corrupt ones"
        )
    if plan.backups:
        repository.rclone.delete(layout.locate_manifest(name) for name in plan.backups)
        inventory = read_inventory(repository)
        remaining = {each.name for each in inventory.backups}
        outcome.backups = [name for name in plan.backups if name not in remaining]
        if outcome.backups != plan.backups:
            raise StorageError("the storage still lists a deleted manifest")
    if repository.rclone.settings.is_directory and inventory.backups:
        # After a power cut, no deleted manifest may come back without its copies.
        atomic.sync(Path(repository.rclone.location, layout.BACKUPS))
    repository.rclone.delete([*expiry_plan.list_abandoned(unfinished, listed, plan), *plan.segments])
    outcome.segments = len(plan.segments)
    _remove_emptied(repository, listed, set(plan.segments))
    if not _spare_uploads(repository, inventory):
        outcome.copies = _delete_copies(repository, inventory, with_unnamed=spans_period)


def _remove_emptied(repository: Repository, listed: t.Sequence[segments.Segment], deleted: t.Container[str]) -> None:
    """Remove the directories of which all listed segments were deleted."""
    kept = {each.directory for each in listed if each.path not in deleted}
    for directory in sorted({each.directory for each in listed} - kept):
        repository.rclone.remove_if_empty(directory)


def _is_listed_again(
    repository: Repository, inventory: Inventory, listed: t.Sequence[segments.Segment], plan: expiry_plan.Plan
) -> bool:
    """Tell whether a second listing supports a plan. If not, one of them is partial, or another host is at work."""
    if set(repository.list_names()) != {each.name for each in inventory.backups}:
        return False
    if not (plan.backups or plan.segments):
        return True
    # Continuous backup adds segments all the time, but only after the backups.
    known = {segment.path for segment in listed}
    ends = {each.backup.database: each.backup.position for each in inventory.backups}
    again = segments.list_segments(repository)
    return all(each.path in known or each.end >= ends.get(each.database, 0) for each in again)


def _spare_uploads(repository: Repository, inventory: Inventory) -> bool:
    """Tell whether any upload has left a note, and delete the notes of dead ones.

    Copies wait for the next expiry even then. That gives an upload which was only slow the time to notice.
    """
    notes = _read_notes(repository, layout.UPLOADS)
    dead = []
    for path, content in notes.items():
        try:
            began_after = int(parse_json(content)["sequence"])
        except (FormatError, LookupError, TypeError, ValueError):
            began_after = 0  # the upload was killed while it wrote its note
        if expiry_plan.is_upload_dead(began_after, inventory.backups):
            dead.append(path)
        explanations.explain(f"deleting no files of expired backups yet: the upload {path} may need them")
    repository.rclone.delete(dead)
    return bool(notes)


def _delete_copies(repository: Repository, before: Inventory, *, with_unnamed: bool) -> int:
    """Delete the copies that are needless both before and after this expiry has announced it; return their number."""
    rclone = repository.rclone
    needless = expiry_plan.list_needless_copies(before, with_unnamed=with_unnamed)
    own_note = f"{layout.EXPIRIES}/{layout.make_run_id()}"
    if needless:
        rclone.write(own_note, "".join(f"{line}\n" for line in (*sorted(needless), _LAST_LINE)).encode())
        is_upload_running = bool(_list_notes(repository, layout.UPLOADS))
        after = read_inventory(repository)
        is_complete = {each.name for each in before.backups} <= {each.name for each in after.backups}
        needless &= expiry_plan.list_needless_copies(after) if is_complete and not is_upload_running else set()
        # If this fails the note stays, because a request to delete can still be on its way.
        rclone.delete(sorted(needless))
        rclone.delete([own_note])
    _delete_spent_notes(repository, before, needless)
    return len(needless)


def _delete_spent_notes(repository: Repository, before: Inventory, deleted: set[str]) -> None:
    """Delete the notes of killed expiries and of damage whose files are all gone."""
    expiries = _read_notes(repository, layout.EXPIRIES)
    damage_notes = _list_notes(repository, layout.DAMAGED)
    if not (expiries or damage_notes):
        return
    stored: set[str] = set()
    for copies in before.copies.values():
        stored.update(copy.path for copy in copies if copy.path not in deleted)
    stored.update(repository.rclone.list_files(layout.OBJECTS))
    if damage_notes:
        stored.update(repository.rclone.list_files(layout.SEGMENTS))
    spent = set(damage_notes) - {layout.locate_damage_note(path) for path in stored}
    for path, content in expiries.items():
        lines = content.decode("utf-8", "replace").splitlines()
        if lines[-1:] == [_LAST_LINE] and stored.isdisjoint(lines):
            spent.add(path)
    repository.rclone.delete(sorted(spent))


def _list_notes(repository: Repository, directory: str) -> list[str]:
    """List the notes in a directory, without the operator's own files, which must never be deleted."""
    return list(filter(layout.is_note, repository.rclone.list_files(directory)))


def _read_notes(repository: Repository, directory: str) -> dict[str, bytes]:
    """Map each note in a directory to its content, which is empty if it cannot be decrypted or has gone meanwhile."""
    notes = dict.fromkeys(_list_notes(repository, directory), b"")
    with make_scratch() as scratch:
        repository.download_readable(list(notes), scratch)
        for path in notes:
            with contextlib.suppress(FileNotFoundError):  # it was not delivered
                notes[path] = (scratch / path).read_bytes()
    return notes
