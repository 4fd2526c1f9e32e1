# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook verify_data, in their order. Each ends on all hosts before the next begins.

A host that fails does not keep the others from being verified. A dry run verifies everything, but stores no result.
"""

from __future__ import annotations

import typing as t
from datetime import datetime, timezone

from ...module_utils.common.errors import SEE_STATUS, ConfigError, Problem, ProblemFacts
from ...module_utils.common.quantities import read_size
from ...module_utils.common.sentences import group_by_statement
from ...module_utils.config.state_types import PREFLIGHT, get_host_state
from ...module_utils.database.findings import Finding
from ...module_utils.database.integrity import event_numbers, last_verification
from ...module_utils.database.integrity.verifier import summarize
from ...module_utils.deploy.reports.result import Result
from ...module_utils.host.coordination import Notes, T
from ...module_utils.recovery import verify_data
from ...module_utils.recovery.verify_data import Glance, NodeFiles, Samples, Scan
from ..common.action import TaskFailure
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..recovery import misnumbered, page_parts, page_verification
from ..recovery.verification import Results
from .report import read_html_path, write_result

if t.TYPE_CHECKING:
    from ..common.step import Task

# For each host, by the name of the node.
SCANS: Notes[t.Mapping[str, Scan | Glance]] = Notes("scans")
SAMPLES: Notes[t.Mapping[str, Samples]] = Notes("samples")
LAST_RESULT = "__verify_step"  # registered by each step: only Ansible knows of a host that became unreachable
_RATE = "eventstore_verify_rate"


def scan(task: Task) -> None:
    """Verify the files of this host's nodes."""
    nodes, rate = _locate(task, task.host), _read_rate(task)
    if task.is_on_windows:
        from ..windows import verification

        with task.open_windows() as host:
            notes.keep(SCANS.of(task.host), {name: verification.scan(host, node) for name, node in nodes.items()})
    elif nodes:
        given = read_given(task.variables, task._templar).read(event_numbers.ACCEPT)
        task.shows_progress, accepted = True, -1 if given is None else int(given)
        scans = task.call(verify_data.scan, nodes, rate=rate, accepted=accepted, check=task.is_dry_run)
        notes.keep(SCANS.of(task.host), scans)


def sample(task: Task) -> None:
    """Get the digests that the comparison needs of this host's nodes."""
    nodes, compared = _locate(task, task.host), _compare(task, {}).nodes
    wanted = {name: sorted(node.wanted) for name, node in compared.items() if name in nodes and node.wanted}
    if wanted:
        task.shows_progress = True
        notes.keep(SAMPLES.of(task.host), task.call(verify_data.take_samples, nodes, wanted))


def store(task: Task) -> None:
    """Store the differences of this host's nodes next to their data, if they have changed."""
    if task.is_dry_run:
        return
    nodes, results = _locate(task, task.host), _compare(task, _collect(task, SAMPLES))
    found = {name: results.find_differences(name) for name in nodes if name in results.nodes}
    if changed := {name: differences for name, differences in found.items() if differences != results.earlier[name]}:
        task.call(verify_data.store_differences, nodes, changed)


def report(task: Task) -> None:
    """Print the result, and fail if a node is corrupt, has misnumbered events, or was not read."""
    results = _compare(task, _collect(task, SAMPLES))
    faults = {name: results.find_faults(name) for name in results.names}
    _show_nodes(results, faults)
    corrupt = [last_verification.report_findings(name, found) for name, found in faults.items() if found]
    of_numbers = misnumbered.find_problems(results.numberings, has_corruption=bool(corrupt))
    problems = [problem.facts() for problem in (*corrupt, *of_numbers, *_find_unfinished(task))]
    if not problems:  # otherwise the failure below has them
        write_result(task, Result())
    if path := read_html_path(task):
        _write_page(task, path, results, problems)
    if corrupt:
        raise TaskFailure.of(problems, "Corruption was found:")
    if problems:
        heading = "Misnumbered events were found:" if results.list_misnumbered() else "The verification is incomplete:"
        raise TaskFailure.of(problems, heading)


def _read_rate(task: Task) -> int:
    """Return the most MiB to read per second, or 0 for no limit."""
    given = Reader.of(task).read_if_defined(_RATE) or 0
    rate = read_size(given, "MiB")
    if rate is None or rate % 1:
        raise ConfigError(f"expected a whole number of MiB per second, such as 50 or 1G, got {given}", where=_RATE)
    return int(rate)


def _locate(task: Task, host: str) -> dict[str, NodeFiles]:
    """Return the directories that the nodes use, which differ from the inventory's before a move."""
    servers = get_host_state(task.variables["hostvars"][host]).get("deployed")
    deployed = {node["name"]: node for node in servers["nodes"] if node["is_ours"]} if servers else {}
    nodes = {}
    for planned in task.plan["hosts"][host]["nodes"]:
        actual, options = deployed.get(planned["name"]), planned["options"]
        if str(options.get("MemDb")).lower() == "true":
            continue
        if actual and (db := actual.get("db")):
            data, index = db, actual["index"]
        else:
            data, index = options["Db"], options.get("Index")
        if task.plan.get("is_unmanaged"):
            may_archive = "Archive" in options
        else:
            may_archive = not actual or actual.get("archive") is not False
        nodes[f"{host}/{planned['name']}"] = NodeFiles(data, index, may_archive)
    return nodes


def _collect(task: Task, kept: Notes[t.Mapping[str, T]]) -> dict[str, T]:
    """Return by node what all hosts have left."""
    return {name: value for host in task.plan["hosts"] for name, value in (notes.recall(kept.of(host)) or {}).items()}


def _compare(task: Task, samples: t.Mapping[str, Samples]) -> Results:
    scans = _collect(task, SCANS)
    return Results(scans, samples, is_complete=not _list_unread(task, scans))


def _list_unread(task: Task, read: t.Container[str]) -> list[str]:
    return [name for host in task.plan["hosts"] for name in _locate(task, host) if name not in read]


def _show_nodes(results: Results, faults: t.Mapping[str, dict[str, Finding]]) -> None:
    for name, node in results.nodes.items():
        show(f"{name}: {summarize(node.found, faults[name])}")
    statements = [(extent, name) for name in faults if (extent := results.describe_extent(name))]
    for name in faults:
        statements += [(note, name) for note in results.list_notes(name)]
    for name, numbering in results.numberings.items():
        statements += [(line, name) for line in misnumbered.list_statements(numbering)]
    for note, names in group_by_statement(statements).items():
        show(f"{', '.join(names)}: {note}")


def _write_page(task: Task, path: str, results: Results, problems: t.Sequence[ProblemFacts]) -> None:
    cluster, unread, now = task.plan["cluster_name"], _list_unread(task, results.names), datetime.now(timezone.utc)
    try:
        page_parts.write_report(path, page_verification.render(cluster, results, problems, unread=unread, asked=now))
    except TaskFailure as error:
        if not problems:
            raise
        show(error.message)  # the task's error must be the corruption


def _find_unfinished(task: Task) -> t.Iterator[Problem]:
    for host in task.variables["ansible_play_hosts_all"]:
        for result in (task.variables["hostvars"][host].get(name) or {} for name in (PREFLIGHT, LAST_RESULT)):
            if result.get("failed") or result.get("unreachable"):
                yield Problem("not-verified", str(result.get("msg", "")).strip(), "", host, [SEE_STATUS])
                break
