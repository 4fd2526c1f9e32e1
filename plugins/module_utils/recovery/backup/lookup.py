# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which backup an operator means, and where it is."""

from __future__ import annotations

import itertools
import typing as t

from ...common.errors import Again, Playbook, Problem, Remedy
from ...database import emptiness
from ...database.backup_manifest import MANIFEST, BackupName
from ...database.lineage import ORIGINAL_HISTORY, UNKNOWN_HISTORY, History, find_last_promotion
from ...database.move_aside import INDEX
from . import catalog

if t.TYPE_CHECKING:
    from .store import ListedBackup

LATEST = "latest"
CONTESTED = "backup-contested"
SHOWN_NAMES = 5
_SINCE = "all events since the backup"

# The backups of one store as catalog.describe lists them, the oldest first.
Described = t.Sequence[t.Mapping[str, t.Any]]


class Stored(t.NamedTuple):
    """What the backup repository has. ``latest``: its newest backup with events, or the log that continues it.

    ``error``: why it cannot be read. ``doubt``: why ``latest`` may lack events that were uploaded, which can be as
    late as ``doubt_until``. ``newest``: the database, the history, the end and the date of ``latest``.
    ``backups``: the same of each backup.
    """

    names: t.Sequence[str] = ()
    latest: str = ""
    error: Problem | None = None
    doubt: Problem | None = None
    doubt_until: str = ""
    newest: ListedBackup | None = None
    backups: t.Sequence[ListedBackup] = ()


class Places:
    """Where the backups of a cluster are: on its machines, on the controller, and off-site.

    ``away``: the names that eventstore_backup_list prints; None if it was not run. ``unread``: the machines that did
    not answer. ``can_receive``: eventstore_backup_receive is set. ``stored``: None if no repository was listed.
    """

    def __init__(
        self,
        machines: t.Mapping[str, Described],
        controller: Described = (),
        *,
        away: t.Sequence[str] | None = None,
        unread: t.Sequence[str] = (),
        can_receive: bool = False,
        stored: Stored | None = None,
    ) -> None:
        """Parse what ``catalog.describe`` has returned for each machine and for the controller."""
        self.machines = {host: list(map(catalog.parse_described, listed)) for host, listed in machines.items()}
        self.controller = list(map(catalog.parse_described, controller))
        self.away, self.unread, self.can_receive = away, unread, can_receive
        self.stored = stored

    @property
    def stores(self) -> list[list[ListedBackup]]:
        """The backups of each machine, and last those of the controller."""
        return [*self.machines.values(), self.controller]

    @property
    def backups(self) -> list[ListedBackup]:
        """All backups of the machines and the controller. One that is in several places is listed for each."""
        return list(itertools.chain.from_iterable(self.stores))

    def find_machines(self, name: str) -> list[str]:
        """Return the machines that have a backup, without those whose copy has failed a check if another has not."""
        best = self.find(name)
        have_all_failed = bool(best and best.status.failed)
        hosts = []
        for host, listed in self.machines.items():
            if any(backup.name == name and (have_all_failed or not backup.status.failed) for backup in listed):
                hosts.append(host)
        return hosts

    def find(self, name: str) -> ListedBackup | None:
        """Return a backup that a machine or the controller has, if possible a copy that has not failed a check."""
        copies = [backup for backup in self.backups if backup.name == name]
        return min(copies, key=lambda backup: bool(backup.status.failed), default=None)

    def is_stored(self, name: str) -> bool:
        """Tell whether the repository has a backup."""
        return bool(self.stored and name in self.stored.names)

    def must_receive(self, name: str) -> bool:
        """Tell whether a backup has to come from other storage: it is not here, or its log is corrupt here."""
        best = self.find(name)
        if not best or (best.status.failed and self.is_stored(name)):
            return True
        has_bad_log = any(not file.startswith(f"{INDEX}/") for file in best.status.corrupt_files)
        return bool(self.can_receive and has_bad_log and best.status.sent)


def find_latest(places: Places, now: str) -> str:
    """Return the newest copy of a node that has events and has not failed a check; empty if there is none.

    In one store the numbers say which is the newest. Between stores the dates do, unless they are in the future.
    The backup of a node that was lagging gives way to one that has more of the same log.
    An imported backup can be of any database, so it must continue the newest other one, if there is any.
    """
    local = {backup.name for backup in places.backups}
    unfit = {backup.name for backup in places.backups if backup.cut_of or backup.is_empty}
    candidates = [name for name in places.away or () if name not in local and not BackupName.parse(name).is_derived]
    for listed in places.stores:
        for backup in reversed(listed):
            if not (backup.name in unfit or backup.status.failed or BackupName.parse(backup.name).is_derived):
                candidates.append(backup.name)
                if not backup.is_imported:
                    break

    def is_past(name: str) -> bool:
        """Tell whether the date of a backup is not in the future."""
        return BackupName.parse(name).time <= now

    def rank(name: str) -> tuple[bool, str]:
        """Order by date, but put dates in the future first."""
        return is_past(name), name

    imported = [name for name in candidates if BackupName.parse(name).is_imported]
    newest = max(set(candidates) - set(imported), key=rank, default="")
    if newest:
        newest = _find_longest(places, newest)
        imported = [name for name in _list_continuations(places, imported, newest) if is_past(name)]
    return max(imported, key=rank, default=newest)


def _find_longest(places: Places, name: str) -> str:
    """Return the copy of a node that goes furthest beyond the named backup in the same log, or else that name."""
    same = [backup for backup in places.backups if backup.name == name]
    usable = [backup for backup in places.backups if backup.is_usable_copy and not backup.is_imported]
    longer = [(other.position, other.name) for other in usable if any(backup.is_behind(other) for backup in same)]
    return max(longer, default=(0, name))[1]


def _list_continuations(places: Places, names: t.Iterable[str], earlier: str) -> list[str]:
    """Return those of the named backups that are known to continue the backup ``earlier``."""
    base = places.find(earlier)
    return [backup.name for backup in map(places.find, names) if backup and base and backup.continues(base)]


def check_latest(places: Places) -> Problem | None:
    """Return a problem if the newest backup may be in a place that was not listed; else None."""
    if places.unread:
        finding = f"{', '.join(places.unread)} did not answer, and may have a newer one"
    elif places.can_receive and places.away is None and not any(places.stores) and not places.stored:
        finding = "no host has one, and without eventstore_backup_list those in other storage are not known"
    else:
        return None
    return Problem("backup-unknown", f"the latest backup is not known: {finding}", _advise_on_names(places))


def check_latest_has_events(latest: str, places: Places) -> Problem | None:
    """Report that the latest backup is encrypted, and may be that of a new cluster which waits for its restore.

    An encrypted log shows neither its events nor its database. The sign of a new one is a short log that was never
    restored, and that cannot be the continuation of an earlier backup.
    """
    known = [*places.backups, *(places.stored.backups if places.stored else ())]
    new = next((backup for backup in known if backup.name == latest), None)
    if not new or new.database or new.position > emptiness.LONGEST_BYTES or new.history != ORIGINAL_HISTORY.name:
        return None
    replaced = []
    for backup in known:
        is_earlier = backup.time < new.time and backup.is_usable_copy and not backup.is_imported
        if is_earlier and (backup.position > new.position or History.parse(backup.history).began):
            replaced.append(backup.name)
    if not replaced:
        return None
    text = (
        f"the newest backup, {latest}, does not continue {max(replaced)}, so it may be that of a new, empty cluster. "
        "It is encrypted, and does not show whether it has events"
    )
    remedies = [
        Remedy("To restore the earlier database", Again({"backup_name": max(replaced)}), discards=_SINCE),
        Remedy("To restore the new one", Again({"backup_name": latest}), discards=_SINCE),
    ]
    return Problem("backup-unknown", text, "Nothing was changed", remedies=remedies)


def check_latest_is_own(latest: str, places: Places, nodes: t.Mapping[str, t.Mapping[str, t.Any]]) -> Problem | None:
    """Report that the latest backup belongs, or may belong, to a history that the cluster has left.

    ``nodes``: those of the cluster, as preflight has seen them. A backup in other storage shows only its name.
    """
    backup = places.find(latest)
    histories = {}
    for name, node in nodes.items():
        if node.get("history") and (not backup or node.get("database") == backup.database):
            histories[name] = History.parse(str(node["history"]))
    current = max(histories.values(), key=lambda history: history.began, default=UNKNOWN_HISTORY)
    return _check_made_by_old_site(latest, places, histories) or _check_dated_by_wrong_clock(latest, places, current)


def _check_made_by_old_site(latest: str, places: Places, histories: t.Mapping[str, History]) -> Problem | None:
    """Report that the old site has made the latest backup after a promotion, or may have. ``histories``: by node."""
    promotion = find_last_promotion(histories.values(), (History.parse(backup.history) for backup in places.backups))
    backup, name = places.find(latest), BackupName.parse(latest)
    if promotion is None or name.time < promotion.began_text:
        return None
    if backup and History.parse(backup.history).precedes(promotion):
        finding = "has made it, so it lacks all events written since"
    elif not backup and not _is_named_after_promoted_node(name, histories, promotion):
        finding = "may have made it, and it would then lack all events written since"
    else:
        return None
    text = (
        f"the newest backup is {latest}, but the cluster was promoted at {promotion.began_text}. The old site {finding}"
    )
    return Problem("backup-unknown", text, _advise_on_names(places), remedies=[_suggest_backup(places, promotion)])


def _check_dated_by_wrong_clock(latest: str, places: Places, current: History) -> Problem | None:
    """Report that only a wrong clock has dated a backup after those of the cluster's ``current`` history."""
    backup = places.find(latest)
    if not (backup and History.parse(backup.history).precedes(current) and _list_usable_names(places, current)):
        return None
    text = f"{latest} has the latest date, but lacks all events written since the last restore or promotion"
    return Problem("backup-unknown", text, _advise_on_names(places), remedies=[_suggest_backup(places, current)])


def _is_named_after_promoted_node(name: BackupName, histories: t.Mapping[str, History], promotion: History) -> bool:
    """Tell whether the node in the name of a backup has data, and is not known to be of the old site."""
    for node, history in histories.items():
        if not history.precedes(promotion) and BackupName.of_node(name.time, node) == name:
            return True
    return False


def _list_usable_names(places: Places, history: History) -> list[str]:
    """List the backups of a history that have events, and are neither cut nor known to be corrupt."""
    return [backup.name for backup in places.backups if backup.history == history.name and backup.is_usable_copy]


def _suggest_backup(places: Places, history: History) -> Remedy:
    """Return the command that restores the newest usable backup of a history, or else lists all backups."""
    names = _list_usable_names(places, history)
    if not names:
        return Remedy("To list all", Playbook("backups"))
    return Remedy("To take the last one made since", Again({"backup_name": max(names)}), discards=_SINCE)


def prefer_repository(latest: str, places: Places, now: str) -> str:
    """Return the latest log of the repository, unless the ``latest`` backup elsewhere is newer and not uploaded."""
    if not (places.stored and places.stored.latest):
        return latest
    if BackupName.parse(latest).is_imported and not _continues_newest(latest, places, now):
        return places.stored.latest
    local, stored = places.find(latest), places.stored.newest
    if local and stored and local.is_behind(stored):
        return places.stored.latest
    if local and stored and stored.name == places.stored.latest and stored.is_behind(local):
        return latest  # not for a log with segments, which can end in a later epoch than its backup
    # The repository orders its own backups. Its last segment can be seconds old, and so ahead of this clock.
    is_newer = BackupName.parse(places.stored.latest).time < BackupName.parse(latest).time <= now
    return latest if is_newer and not places.is_stored(latest) else places.stored.latest


def _continues_newest(name: str, places: Places, now: str) -> bool:
    """Tell whether an imported backup continues the newest other backup, wherever that is."""
    latest, newest = (places.stored.latest, places.stored.newest) if places.stored else ("", None)
    others = [backup.name for backup in places.backups if backup.is_usable_copy and not backup.is_imported]
    if any(prefer_repository(other, places, now) != latest for other in others):
        return True
    imported = places.find(name)
    return bool(imported and newest and imported.continues(newest))


def warn_of_failed(latest: str, base: str, places: Places) -> list[str]:
    """Warn if a backup after ``latest`` has failed a check, or ``base``, the backup with which that log begins."""
    time = BackupName.parse(latest).time
    failed = [each.name for each in places.backups if each.status.failed and not each.cut_of and each.time > time]
    warnings = [f"Backup {max(failed)} is newer than {latest}, but is marked FAILED"] if failed else []
    marks = [each.status for each in places.backups if each.name == base and each.status.failed]
    # A corrupt file is the fault of one copy, but a failed trial start is that of all.
    if any(not mark.corrupt_files or MANIFEST in mark.corrupt_files for mark in marks):
        warnings.append(
            f"The latest log is based on backup {base}, which is marked FAILED. Its other copies may have the same "
            "fault, so a node may not start with it. To avoid it, set backup_name to an earlier backup"
        )
    return warnings


def check_repository(latest: str, places: Places) -> Problem | None:
    """Return a problem if the repository cannot be read, or may have later events than the ``latest`` backup."""
    if places.stored and (error := places.stored.error):
        text = f"the latest backup is not known, because the repository cannot be read: {error.text}"
        remedies = list(error.remedies)
        if latest:
            purpose = "To take the newest backup outside of the repository"
            remedies.append(Remedy(purpose, Again({"backup_name": latest}), discards=_SINCE))
        return Problem("backup-unknown", text, error.hint, remedies=remedies)
    if not (places.stored and (doubt := places.stored.doubt)):
        return check_same_database(latest, places)
    if latest in ("", places.stored.latest):
        return doubt
    if BackupName.parse(latest).time >= places.stored.doubt_until and doubt.code != CONTESTED:
        return check_same_database(latest, places)
    remedy = Remedy("To take the newer backup outside of it", Again({"backup_name": latest}), discards=_SINCE)
    return Problem(doubt.code, doubt.text, "Nothing was changed", remedies=[remedy, *doubt.remedies])


def check_same_database(latest: str, places: Places) -> Problem | None:
    """Report that the latest backup of the hosts is of another database than the repository's latest log."""
    local, stored = places.find(latest), places.stored.newest if places.stored else None
    if (
        not (places.stored and local and stored and local.database and stored.database)
        or local.database == stored.database
    ):
        return None
    text = f"the newest backup on the hosts, {latest}, is of another database than the latest log in the repository"
    remedies = [
        Remedy(
            f"To restore database {stored.database[:8]} from the repository",
            Again({"backup_name": places.stored.latest}),
        ),
        Remedy(f"To restore database {local.database[:8]} of {local.node}", Again({"backup_name": latest})),
    ]
    return Problem(CONTESTED, text, "Nothing was changed", remedies=remedies)


def check_exists(name: str, places: Places, *, is_dry_run: bool) -> Problem | None:
    """Return a problem if the named backup is nowhere. A real run tries to receive it even if it is not listed."""
    if name and (places.find(name) or places.is_stored(name)):
        return None
    if name and places.can_receive and (places.away is None or name in places.away or not is_dry_run):
        return None
    looked = [*places.machines, "the controller", *([] if places.away is None else ["eventstore_backup_list"])]
    if places.stored and places.stored.error:
        return places.stored.error
    looked += ["the repository"] if places.stored else []
    text = f"there is no backup {name}. Asked: {', '.join(looked)}" if name else "no backup was named"
    if name in (places.away or ()):
        text = f"backup {name} is only in other storage, and eventstore_backup_receive is not set"
    elif name and places.unread:
        text += f"; no answer from {', '.join(places.unread)}"
    return Problem(
        "backup-missing", text, _advise_on_names(places), remedies=[Remedy("To list all", Playbook("backups"))]
    )


def _advise_on_names(places: Places) -> str:
    """Return the hint of a refusal: the newest names that backup_name can take, or how to get a backup."""
    stored = places.stored.names if places.stored else ()
    names = sorted({*(backup.name for backup in places.backups), *(places.away or ()), *stored})
    if not names:
        return "Nothing was changed. Set eventstore_backup_fetch or eventstore_backup_receive, and backup_name"
    return f"Nothing was changed. Set backup_name with -e; the last ones are {', '.join(names[-SHOWN_NAMES:])}"
