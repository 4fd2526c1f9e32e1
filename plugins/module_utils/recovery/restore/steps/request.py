# SPDX-License-Identifier: GPL-3.0-or-later
"""What the operator has asked of the playbook restore or clone."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ....common.errors import ConfigError
from ....database.log.points import Point, parse_point


@dataclass(frozen=True)
class RestoreRequest:
    """The options of one run. Making a request parses the point, and raises ConfigError if it is invalid."""

    cluster: str
    hosts: t.Sequence[str] = ()  # those of the play
    other_hosts: t.Sequence[str] = ()  # those outside of --limit, which keep their data
    lost_hosts: t.Sequence[str] = ()
    is_dry_run: bool = False

    source_cluster: str = ""  # whose backups and logs are read
    backup: str = ""  # backup_name, which can be "latest"
    until: str | None = None  # restore_until as typed; None for a whole backup
    point: Point | None = field(init=False)
    clone_of: str = ""  # empty for a restore
    original: str = ""  # for the restore of a clone: the cluster whose passwords must not work here
    clone_copy: str = ""  # the backup with new passwords that a clone has made, and now restores

    # The confirmations, as typed. Each one has to be the name of the cluster.
    stop_cluster: str = ""
    restore_again: str = ""
    restore_discard: str = ""

    fetch_directory: str = ""  # with the backups of the controller; an absolute path
    list_command: str = ""  # prints the names of the off-site backups
    receive_command: str = ""  # downloads one of them
    repository: str = ""  # eventstore_backup_repository
    repository_as_of: str = ""  # the time at which its bucket is read; empty for the present
    report_path: str = ""

    def __post_init__(self) -> None:
        """Parse the point, and refuse a time for a repository that does not exist."""
        if self.repository_as_of and not self.repository:
            raise ConfigError("needs eventstore_backup_repository, which is not set", where="repository_as_of")
        point = None if self.until is None else parse_point(self.until, where="restore_until")
        object.__setattr__(self, "point", point)  # the class is frozen

    @property
    def is_confirmed(self) -> bool:
        """Whether the operator has typed the name of the cluster into stop_cluster."""
        return self.stop_cluster == self.cluster

    @property
    def prepares_clone(self) -> bool:
        """Whether this is the first half of a clone, which replaces no data."""
        return bool(self.clone_of and not self.clone_copy)

    @property
    def nothing_was_done(self) -> str:
        """The sentence with which a refusal begins."""
        return f"Nothing was {'cloned' if self.clone_of else 'restored'}."
