# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter es_plan_for."""

from __future__ import annotations

import typing as t

from ansible.utils.display import Display

from ..module_utils.common.errors import format_problem_lines
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.plan import tolerated_problems, unmanaged
from ..module_utils.deploy.upgrade import abandoned
from ..module_utils.host.windows import support
from ..plugin_utils.common.plan_problems import attach_problems, detach_problems
from ..plugin_utils.windows import patches

DOCUMENTATION = r"""
name: es_plan_for
version_added: 2.1.0
short_description: Internal - Check that a playbook can run on the platforms of its hosts
description:
  - Adds a problem to the plan if the play has Windows hosts, and the playbook does not run on Windows.
  - For playbook site, also adds the reasons why the cluster cannot have its continuous backup.
  - Turns the problems into a warning if all are about settings that the playbook does not deploy.
positional: _input, playbook, hosts, lost, abandon, last_version
options:
  _input:
    description: The result of P(eventstore.cluster.es_plan#filter).
    type: dict
    required: true
  playbook:
    description: The name of a playbook of this collection, such as V(restore).
    type: str
    required: true
  hosts:
    description: The hosts of the play, C(ansible_play_hosts_all).
    type: list
    elements: str
    required: true
  lost:
    description: The hosts that are declared lost. Playbook promote goes on although their nodes could not start as
      planned, since a cluster of one has no replicas.
    type: list
    elements: str
    default: []
    version_added: 2.3.0
  abandon:
    description: The option C(upgrade_abandon). Playbooks site, start and rolling_upgrade then leave out the settings
      that the planned version does not have. The first two also leave out the package of the inventory.
    type: str
    default: ""
    version_added: 2.10.0
  last_version:
    description: The option C(preflight_last_version), with which playbook restore leaves out those settings.
    type: str
    default: ""
    version_added: 2.11.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The plan, with the refusal as its only problem if there is one.
  type: dict
"""


def es_plan_for(
    plan: Plan,
    playbook: str,
    hosts: t.Sequence[str],
    lost: t.Sequence[str] = (),
    abandon: str = "",
    last_version: str = "",
) -> Plan:
    """Return the plan, with a refusal as its only problem if the playbook does not run on one of the hosts."""
    machines = [host for host, machine in plan["hosts"].items() if host in hosts and machine["platform"] == "windows"]
    refusal = support.check_playbook_support(playbook, machines)
    if playbook == "patch":
        refusal = patches.check_collection(machines)
    refusal = unmanaged.check_playbook(plan, playbook) or refusal
    if playbook == "promote" and plan["hosts"]:  # there are none if a variable cannot be read
        plan = {**plan, "problems": [each for each in plan["problems"] if each["where"].partition("/")[0] not in lost]}
    if playbook in ("backup", "backups") and [each["code"] for each in plan["problems"]] == ["even-cluster"]:
        # A backup matters most while a host is down, and one voter fewer in the inventory leaves the quorum as it is.
        Display().warning("{text}. {hint}".format_map(plan["problems"][0]))
        plan = {**plan, "problems": []}
    if (abandon or last_version) and abandoned.goes_back(playbook, plan["version"], str(abandon), str(last_version)):
        plan = _go_back(plan, playbook)
    if plan["problems"] and tolerated_problems.can_leave_problems(plan, playbook):
        plan = _leave_problems(plan, playbook)
    if playbook == "site":
        plan = {**plan, "problems": [*plan["problems"], *plan.get("continuous_backup_problems", ())]}
    return {**plan, "problems": [refusal.facts()]} if refusal else plan


def _go_back(plan: Plan, playbook: str) -> Plan:
    usable, left_out = abandoned.fit_to_version(detach_problems(plan)[0], playbook)
    if left_out:
        heading = (
            f"This run leaves out settings that {plan['version']} does not have. Correct the inventory afterwards:"
        )
        Display().warning("\n".join([heading, *left_out]))
    return attach_problems(usable)


def _leave_problems(plan: Plan, playbook: str) -> Plan:
    """Warn of the problems. With ``deployed_for``, a role in a later play plans again, and refuses them."""
    heading = "The inventory has settings that playbook site would refuse. This run does not deploy them:"
    Display().warning("\n".join([heading, *format_problem_lines(plan["problems"])]))
    usable: Plan = detach_problems(plan)[0]
    return {**usable, "problems": [], "undeployed_problems": plan["problems"], "deployed_for": playbook}


class FilterModule:
    """The collection's filter es_plan_for."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_plan_for": es_plan_for}
