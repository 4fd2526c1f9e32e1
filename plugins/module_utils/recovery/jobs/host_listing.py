# SPDX-License-Identifier: GPL-3.0-or-later
"""All that playbook backups reads on a Linux host. It needs no manager and no exporter."""

from __future__ import annotations

import typing as t

from ...common.dry_runs import read_only
from ..backup import catalog
from ..restore.choice import restorable
from ..restore.choice.restorable import Restorable
from ..restore.choice.sources import LogQuery
from . import results


class Noted(t.TypedDict):
    """The ``backups`` of a host, as ``catalog.describe`` lists them, and the notes of its jobs.

    ``last``: the name and the age in seconds of the last backup, copy and verification. ``jobs``: the code and the text
    of each job's last run; the code is empty after a success.
    """

    backups: list[dict[str, t.Any]]
    last: dict[str, dict[str, t.Any]]
    jobs: dict[str, dict[str, t.Any]]


class Listing(t.NamedTuple):
    """The backups of a host, and what its logs can restore."""

    noted: Noted
    logs: Restorable
    warnings: list[str]


@read_only
def read(query: LogQuery) -> Listing:
    backups, data = query.open_store(), next(iter(query.data), "")
    of_jobs = results.describe_jobs(data) if data else {"last": {}, "jobs": {}}
    listed = catalog.describe(backups, of_jobs["last"].get("sent"))
    noted = Noted(backups=listed, last=of_jobs["last"], jobs=of_jobs["jobs"])
    return Listing(noted, restorable.describe(query), catalog.list_warnings(backups, data))


@read_only
def list_away(command: str) -> list[str]:
    """Do as ``catalog.list_away``, in the module that the controller has packed already."""
    return catalog.list_away(command)
