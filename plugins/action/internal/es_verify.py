# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_verify: compares the nodes between the steps, and prints the result."""

from __future__ import annotations

import typing as t
from datetime import datetime, timezone

from ...module_utils.common.errors import SEE_STATUS, Problem, ProblemFacts
from ...module_utils.common.quantities import read_size
from ...module_utils.common.sentences import group_by_statement
from ...module_utils.common.transport import decode, encode
from ...module_utils.config.state_types import PREFLIGHT, get_host_state
from ...module_utils.database.findings import format_all
from ...module_utils.database.integrity import last_verification
from ...module_utils.database.integrity.verifier import summarize
from ...modules.internal.es_verify import ARGUMENTS
from ...plugin_utils.common.action import HostAction, Result, TaskFailure
from ...plugin_utils.common.terminal import show
from ...plugin_utils.recovery import page_parts, page_verification
from ...plugin_utils.recovery.verification import Results

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost

# The variables in which playbook verify_data registers its steps.
SCAN, SAMPLE, STORE = "__verify_scan", "__verify_sample", "__verify_store"


class ActionModule(HostAction):
    """Runs a step for the nodes of one host. A host that fails does not keep the others from being verified."""

    _supports_async = False
    shows_progress = True

    def act(self) -> Result:
        if (rate := read_size(self._task.args.get("rate"), "MiB")) is not None:
            self._task.args["rate"] = rate
        return self._report() if self.read_arguments(ARGUMENTS)["step"] == "report" else super().act()

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import verification

        nodes = self._locate(self.host) if self._task.args["step"] == "scan" else {}
        return {"changed": False, "nodes": {name: verification.scan(host, node) for name, node in nodes.items()}}

    def run_on_posix(self) -> Result:
        params, nodes = self.read_arguments(ARGUMENTS), self._locate(self.host)
        if params["step"] != "scan":
            nodes = {name: {**nodes[name], **work} for name, work in self._list_work(params["step"], nodes)}
        return self.run_module({**params, "nodes": nodes}) if nodes else {"changed": False, "nodes": {}}

    def _list_work(self, step: str, names: t.Iterable[str]) -> t.Iterator[tuple[str, Result]]:
        scans, results = self._collect(SCAN), self._compare(has_samples=step != "sample")
        for name in filter(results.nodes.__contains__, names):
            differences = results.find_differences(name)
            if step == "sample" and results.nodes[name].wanted:
                yield name, {"wanted": sorted(results.nodes[name].wanted)}
            elif step == "store" and differences != decode(scans[name]["differences"]):
                yield name, {"differences": encode(differences)}

    def _locate(self, host: str) -> dict[str, Result]:
        """Return the directories that the nodes use, which differ from the inventory's before a move."""
        servers = get_host_state(self.variables["hostvars"][host]).get("deployed")
        deployed = {node["name"]: node for node in servers["nodes"] if node["is_ours"]} if servers else {}
        nodes = {}
        for planned in self.plan["hosts"][host]["nodes"]:
            actual, options = deployed.get(planned["name"]), planned["options"]
            if str(options.get("MemDb")).lower() == "true":
                continue
            if actual and actual.get("db"):
                data, index = actual["db"], actual["index"]
            else:
                data, index = options["Db"], options.get("Index")
            if self.plan.get("is_unmanaged"):
                may_archive = "Archive" in options
            else:
                may_archive = not actual or actual.get("archive") is not False
            nodes[f"{host}/{planned['name']}"] = {"data": data, "index": index, "archive": may_archive}
        return nodes

    def _read(self, host: str, variable: str) -> Result:
        return self.variables["hostvars"][host].get(variable) or {}

    def _collect(self, variable: str) -> dict[str, Result]:
        return {
            name: node
            for host in self.plan["hosts"]
            for name, node in self._read(host, variable).get("nodes", {}).items()
        }

    def _compare(self, *, has_samples: bool = True) -> Results:
        scans = self._collect(SCAN)
        is_complete = all(name in scans for host in self.plan["hosts"] for name in self._locate(host))
        return Results(scans, self._collect(SAMPLE) if has_samples else {}, is_complete=is_complete)

    def _report(self) -> Result:
        results = self._compare()
        faults = {name: results.find_faults(name) for name in self._collect(SCAN)}
        for name, node in results.nodes.items():
            show(f"{name}: {summarize(node.found, faults[name])}")
        statements = [(extent, name) for name in faults if (extent := results.describe_extent(name))]
        for name in faults:
            statements += [(note, name) for note in results.list_notes(name)]
        for note, names in group_by_statement(statements).items():
            show(f"{', '.join(names)}: {note}")
        corrupt = [last_verification.report_findings(name, found) for name, found in faults.items() if found]
        problems = [problem.facts() for problem in (*corrupt, *self._find_unfinished())]
        self._write_page(results, problems)
        if problems:
            heading = "Corruption was found:" if corrupt else "The verification is incomplete:"
            raise TaskFailure.of(problems, heading)
        return {"changed": False, "nodes": {name: format_all(found) for name, found in faults.items()}}

    def _write_page(self, results: Results, problems: t.Sequence[ProblemFacts]) -> None:
        """Write the HTML report, if one was asked for."""
        path = self.read_arguments(ARGUMENTS)["report"]
        if not path:
            return
        unread = []
        for host in self.plan["hosts"]:
            unread += [name for name in self._locate(host) if name not in results.names]
        cluster, now = self.plan["cluster_name"], datetime.now(timezone.utc)
        try:
            page_parts.write_report(
                path, page_verification.render(cluster, results, problems, unread=unread, asked=now)
            )
        except TaskFailure as error:
            if not problems:
                raise
            show(error.message)  # the task's error must be the corruption

    def _find_unfinished(self) -> t.Iterator[Problem]:
        for host in self.variables["ansible_play_hosts_all"]:
            for result in (self._read(host, variable) for variable in (PREFLIGHT, SCAN, SAMPLE, STORE)):
                if result.get("failed") or result.get("unreachable"):
                    yield Problem("not-verified", str(result.get("msg", "")).strip(), "", host, [SEE_STATUS])
                    break
