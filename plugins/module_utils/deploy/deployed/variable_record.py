# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of the variables that a host has from the operator's playbook, and not from the inventory.

It lies beside the configuration of a node, and holds no value. For each variable it has a digest of the value without
its secrets, which tells a later run whether it has moved to the inventory. A digest that could not tell is empty.
"""

from __future__ import annotations

import json
import typing as t

from ...config.state_types import DeployedServers

SUFFIX = ".variables"


class Record(t.NamedTuple):
    """``playbook``: the play that has deployed ``host``. ``variables``: name -> its digest."""

    host: str
    playbook: str
    variables: dict[str, str]

    def format(self) -> str:
        return json.dumps(self._asdict(), indent=1, sort_keys=True) + "\n"


class Run(t.NamedTuple):
    """The variables of a run for one host.

    ``own``: those that its playbook sets. ``extra``: those of -e. ``digest``: that of the inventory's value.
    ``playbook``: as in a record. ``is_whole``: the run deploys, and skips no task of that playbook.
    """

    own: t.Mapping[str, str]
    extra: t.Collection[str]
    digest: t.Callable[[str], str]
    playbook: str
    is_whole: bool


def read_all(
    nodes: t.Iterable[t.Mapping[str, t.Any]], read: t.Callable[[str], bytes | None] | None = None
) -> dict[str, str]:
    """Return the texts of the records of these nodes, by their paths."""
    paths = dict.fromkeys(node["config"] + SUFFIX for node in nodes if node["config"])
    contents = {path: (read or _read_file)(path) for path in paths}
    return {path: content.decode(errors="replace") for path, content in contents.items() if content is not None}


def read_with(planned: t.Iterable[t.Mapping[str, t.Any]], deployed: DeployedServers | None) -> dict[str, str]:
    """Read those of all deployed nodes too: a run without the variables can plan its files in another directory."""
    return read_all([*planned, *(deployed["nodes"] if deployed else ())])


def _read_file(path: str) -> bytes | None:
    try:
        with open(path, "rb") as stream:
            return stream.read()
    except OSError:  # an account that may not read it cannot deploy the host either
        return None


def parse(text: str) -> Record | None:
    """Return None if the record is corrupt."""
    try:
        found = json.loads(text)
        return Record(str(found["host"]), str(found["playbook"]), dict(found["variables"]))
    except (ValueError, TypeError, KeyError):
        return None


def list_missing(record: Record, run: Run) -> list[str]:
    """Return the recorded variables that a run lacks, unless they were deleted from the playbook that had them."""
    if run.is_whole and run.playbook == record.playbook and not run.own.keys().isdisjoint(record.variables):
        return []
    unset = [name for name in record.variables if name not in run.own and name not in run.extra]
    return [name for name in unset if not record.variables[name] or run.digest(name) != record.variables[name]]


def update(record: Record | None, host: str, run: Run) -> Record | None:
    """Return the record after a run has written the host's files; None if no variable is left."""
    before = record.variables if record else {}
    kept = [name for name in before if name in run.extra] + (list_missing(record, run) if record else [])
    variables = {**{name: before[name] for name in kept}, **run.own}
    if record and variables == before and record.host == host:
        return record
    playbook = record.playbook if record and not run.is_whole else run.playbook
    return Record(host, playbook, variables) if variables else None
