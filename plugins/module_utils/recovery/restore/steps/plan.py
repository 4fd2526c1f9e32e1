# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore is going to do. A dry run prints the plan, and a real run executes it."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ....common.space import format_byte_size
from ...overtaking import Seen
from ..choice.sources import REPOSITORY

if t.TYPE_CHECKING:
    from ..choice.candidates import SourceLog


@dataclass(frozen=True)
class RestorePlan:
    """The decisions of one run. It is a draft until ``is_approved``, and from then on cannot be replaced."""

    # Decided first, from the backups and from the notes of any interrupted run.
    history: str  # the name of the restore; empty with --limit, where the history stays
    is_resumed: bool = False  # an earlier run has begun to replace the data
    must_stage: bool = True  # some nodes lack their new files
    must_replace: bool = True  # some nodes still have their old data
    backup: str = ""  # the named backup; empty if any log may serve
    named: str = ""  # the backup by which a later run recognises this one; for a clone, that of the other cluster
    backup_hosts: t.Sequence[str] = ()  # the hosts that have ``backup``
    reads_sources: bool = True  # false if no source is needed, or if it is not downloaded
    offsite_backup: str = ""  # the backup that would have to be downloaded for a preview
    seen: t.Mapping[str, Seen] = field(default_factory=dict)  # by node: the facts on which these decisions rest

    # The log that the nodes get, and its files. One of the repository is chosen early, any other from the surveys.
    source: SourceLog | None = None  # None if no log was read, as when all files are already staged
    files: t.Mapping[str, str] = field(default_factory=dict)  # the packed blueprint of each place that has them
    shared: int | None = None  # the position up to which the old log is equal; None if unknown

    # Decided when all hosts have measured the work.
    delete_data_on: t.Sequence[str] = ()  # hosts that DELETE all old data to make room
    delete_index_on: t.Sequence[str] = ()  # hosts that DELETE only the old index
    relayed_bytes: int = 0  # what the hosts of ``delete_data_on`` get through the controller, during the outage
    preview: t.Sequence[str] = ()  # the target, the dropped events, and the work of each node
    facts: t.Sequence[str] = ()  # the part of the preview that the report repeats
    later: t.Sequence[str] = ()  # sentences on later events that are left out, and where they are
    revival: t.Sequence[str] = ()  # the warning that erased events come back, if they can
    is_approved: bool = False  # it has passed all checks, and this is no dry run

    @property
    def stored_log(self) -> str:
        """The name of the source if it is a backup or a log of the repository; else empty."""
        return self.source["name"] if self.source and self.source["machine"] == REPOSITORY else ""

    def explain_beginning(self) -> str:
        """Say whether this run begins a restore or resumes one, and why."""
        if not self.history:
            return "restores only the hosts of --limit: the others keep all events, so the history stays"
        if not self.is_resumed:
            return "begins a new restore: no node has an unfinished one that this run could finish"
        if not self.must_replace:
            return f"resumes restore {self.history} at the start of the nodes: all have their new data"
        if not self.must_stage:
            return f"resumes restore {self.history} without a source: all nodes have staged their files"
        return f"resumes restore {self.history} with its source: some nodes lack their staged files"

    def format_lines(self) -> list[str]:
        """Return the plan as the operator sees it: the preview, then a warning of any deletion."""
        lines = list(self.preview)
        if self.delete_data_on:
            hosts = ", ".join(self.delete_data_on)
            lines.append(f"The old data on {hosts} are DELETED to make room. This cannot be undone")
        if self.relayed_bytes:
            lines.append(
                f"{format_byte_size(self.relayed_bytes)} pass through the controller while the nodes are stopped. "
                "Its network link decides how long that takes, so run the playbook on a computer near the hosts"
            )
        if self.delete_index_on:
            hosts = ", ".join(self.delete_index_on)
            lines.append(f"The old index on {hosts} is DELETED to make room. The old log stays")
        return lines
