# SPDX-License-Identifier: GPL-3.0-or-later
"""Joins a route and its findings into what upgrade_plan tells: the verdict first, and the next command last."""

from __future__ import annotations

import typing as t

from ...common.errors import SEE_STATUS, Playbook, Remedy
from ...config.plan_types import Plan
from ...database import old_index
from . import matrix, report
from .obstacles.assessment import LOSS, Assessment, meets


class Briefing(t.NamedTuple):
    """The plan of an upgrade with at least one hop."""

    plan: Plan
    hops: t.Sequence[report.HopFacts]
    overview: report.Overview
    found: Assessment

    @property
    def loses_data(self) -> bool:
        return LOSS in self.found.group_findings()

    @property
    def needs_preparation(self) -> bool:
        has_demands = any(hop["before"] or hop["clients"] for hop in self.hops)
        has_findings = any(not finding.is_later for finding in self.found.findings)
        return has_demands or has_findings or bool(self.overview["configuration"])

    @property
    def verdict(self) -> str:
        if self.loses_data:
            return "The upgrade can lose data"
        if not self.overview["is_ready"]:
            return "The cluster is not ready"
        return "The upgrade needs preparation" if self.needs_preparation else "The upgrade can begin"

    @property
    def _needs_every_node(self) -> bool:
        return self.plan["cluster_size"] < 3

    def list_risks(self) -> list[str]:
        """Return the sentences that follow the verdict."""
        risks = [] if self.overview["is_ready"] else ["The cluster is not healthy."]
        unplaced = [finding for finding in self.found.findings if finding.loses_data]
        for number, hop in enumerate(self.hops, start=1):
            codes = [each.code for each in unplaced if meets(each.obstacle, hop["from"], hop["to"])]
            if codes:
                risks.append(f"Upgrade {number} can lose data: {', '.join(codes)}.")
            unplaced = [each for each in unplaced if each.code not in codes]
            if hop["mode"] == matrix.STOP_ALL:
                risks.append(f"Upgrade {number} stops all nodes.")
        if self._needs_every_node:
            risks.append("Every upgrade has an outage.")
        versions = [hop["to"] for hop in self.hops if hop["clients"]]
        if versions:
            risks.append(f"Applications may need changes for {', '.join(versions)}.")
        return [*risks, "Once an upgrade has finished, only a restore goes back, which discards all later events."]

    def describe_outage(self, hop: report.HopFacts) -> str:
        if hop["mode"] == matrix.STOP_ALL or self.plan["cluster_size"] == 1:
            rebuilds = old_index.must_rebuild(hop["from"], hop["to"])
            text = f"No reads or writes until the nodes have {'rebuilt their indexes' if rebuilds else 'restarted'}."
        elif self._needs_every_node:
            text = "No writes while either node restarts."
        else:
            text = "The cluster stays up. Writes pause while a new leader is elected."
        if matrix.stops_projections(hop["from"], hop["to"]):
            text += " Projections pause for the whole upgrade."
        return text

    def list_next_steps(self) -> list[str]:
        """Return what to do now, in order. The last step ends with a command."""
        if not self.overview["is_ready"]:
            return [f"Make the cluster healthy, and plan again. {SEE_STATUS}"]
        hop, steps = self.hops[0], []
        has_begun = len(hop["nodes"]) < sum(len(machine["nodes"]) for machine in self.plan["hosts"].values())
        if not has_begun:  # the old version cannot restore the backup of an upgraded node
            steps.append(str(Remedy("Make a backup", report.advise_backup(hop["from"]))))
        if self.needs_preparation:  # only now, as the backup refuses variables that the running version lacks
            steps.append(f"Make the preparations above that concern the upgrade to {hop['to']}.")
        playbook, options = "rolling_upgrade", {}
        if self.plan["version"] != hop["to"]:
            options["eventstore_version"] = hop["to"]  # or a forgotten edit would end in "nothing to upgrade"
            has_package = all(machine["software"]["package"] for machine in self.plan["hosts"].values())
            source = "" if has_package else ", with its eventstore_archive and eventstore_archive_checksum"
            steps.append(f"In the inventory, set eventstore_version to {hop['to']}{source}.")
        if hop["mode"] == matrix.STOP_ALL:
            playbook = "full_stop_upgrade"
        if hop["mode"] == matrix.STOP_ALL or self._needs_every_node:
            options["stop_cluster"] = self.plan["cluster_name"]
        if hop["before"] or hop["one_way"]:
            options["upgrade_accept"] = hop["to"]
        steps.append(str(Remedy("Make a dry run", Playbook(playbook, options, check=True))))
        steps.append(str(Remedy(f"Upgrade to {hop['to']}", Playbook(playbook, options))))
        return steps

    def format_lines(self, route: t.Sequence[str]) -> list[str]:
        """Return the plan up to its next steps. ``route``: the lines of ``report.plan_upgrade_route``."""
        lines = [f"{self.verdict}.", *self.list_risks(), *self.found.format_section(LOSS), ""]
        lines += "\n".join(line for line in route if line != report.ONLY_PLANNED).rstrip().splitlines()
        return [*lines, *self.found.format_notices()]

    def format_next_steps(self) -> list[str]:
        steps = (f"{number}. {step}" for number, step in enumerate(self.list_next_steps(), start=1))
        return ["", f"{report.ONLY_PLANNED} Next:", *steps]
