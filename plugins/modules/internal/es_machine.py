#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the calls that the action plugin es_machine has queued and merged, in one process; that plugin says why."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_machine
short_description: Internal - Bring one host to the plan of its cluster
version_added: 2.1.0
description:
  - Does the work of M(eventstore.cluster.es_distribution), M(eventstore.cluster.es_certificates),
    M(eventstore.cluster.es_config) and M(eventstore.cluster.es_service) in one task, with the values of the plan for
    this host.
  - Reads the plan from the variable C(preflight_plan). The roles use this module; in your own plays, use the roles.
options:
  parts:
    description: What to do, in this order. V(software) also creates the account and the directories. V(services) starts
      stopped services, restarts none, and sets up the exporter of metrics and the timers. V(staged) only writes staged
      files, for a change that needs a stop of all nodes. V(updates) stops the services, runs
      M(eventstore.cluster.es_patch), and reboots the host if it needs that. V(rejoin) then starts the services, and
      waits until their nodes are in sync; V(wait) only waits. V(held) is V(services) for the new cluster of a
      migration, and starts no node.
    type: list
    elements: str
    choices: [software, certificates, files, services, staged, updates, rejoin, wait, held]
    required: true
  copy_of:
    description: As for M(eventstore.cluster.es_distribution), if the plan has no archive.
    type: path
  suffix:
    description: A suffix for the names of the files, to write them next to those in use.
    type: str
    default: ""
  cluster:
    description: As for M(eventstore.cluster.es_service).
    type: dict
  start_empty:
    description: As for M(eventstore.cluster.es_service).
    type: bool
    default: false
  spare_leader:
    description: Whether V(updates) does nothing on the host of the leader.
    type: bool
    default: false
    version_added: 2.2.0
  reboot_timeout:
    description: Seconds for which V(updates) waits for the host after its reboot.
    type: int
    default: 600
    version_added: 2.2.0
  steps:
    description: The arguments of the modules that run in one process, as JSON. Set by the action plugin.
    type: str
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  platform: {platforms: all}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
results:
  description: For each service, its name as C(item), and what M(eventstore.cluster.es_service) returned.
  returned: with V(services) or V(rejoin) in O(parts)
  type: list
  elements: dict
already_staged:
  description: Whether the staged files were as planned before this task.
  returned: with V(staged) in O(parts)
  type: bool
  version_added: 2.2.0
postponed:
  description: V(true), as the host runs the leader and was left as it is.
  returned: if O(spare_leader) has applied
  type: bool
  version_added: 2.2.0
unattended_reboot:
  description: As for M(eventstore.cluster.es_patch).
  returned: with V(services) in O(parts), for services of systemd
  type: str
"""

import copy
import json
import os
import typing as t

from ...module_utils.host.payload import compile_once

# All other files of the collection are imported after compile_once.
if t.TYPE_CHECKING:
    from ...module_utils.host.module import DiscreetModule

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "parts": {
        "type": "list",
        "elements": "str",
        "choices": ["software", "certificates", "files", "services", "staged", "updates", "rejoin", "wait", "held"],
        "required": True,
    },
    "copy_of": {"type": "path"},
    "suffix": {"type": "str", "default": ""},
    "cluster": {"type": "dict"},
    "start_empty": {"type": "bool", "default": False},
    "spare_leader": {"type": "bool", "default": False},
    "reboot_timeout": {"type": "int", "default": 600},
}


def run(module: DiscreetModule, changed_by: list[str]) -> dict[str, t.Any]:
    """Inspect the machine as es_preflight does, deploy it, or bring a file that Ansible has changed to the disk."""
    steps = json.loads(module.params["steps"])
    if "sync" in steps:
        from ...module_utils.host.files import atomic

        if os.path.exists(steps["sync"]):
            atomic.sync_file(steps["sync"])
        atomic.sync_parent(steps["sync"])
        return {"changed": False}
    if "es_preflight" not in steps:
        return _deploy(module, steps, changed_by)
    from ...module_utils.deploy.checks.preflight import inspect

    given = steps["es_preflight"]
    return {"changed": False, **inspect(given["plan"], controller_time=given["controller_time"])}


def _deploy(module: DiscreetModule, steps: dict[str, t.Any], changed_by: list[str]) -> dict[str, t.Any]:
    """Run each module and return all results; only ``needs`` if es_distribution needs a file of the controller.

    The name of each module that has made a change is appended to ``changed_by``.
    """
    from ...module_utils.common import secret
    from ...module_utils.config.files import task as files
    from ...module_utils.deploy.software import task as software
    from ...module_utils.service import task as service
    from ...module_utils.service.starting import holds

    for config, owner in steps.get("holds", {}).items():
        holds.require_own(config, owner)
    results: list[dict[str, t.Any]] = []
    for name, work in (("es_distribution", software), ("es_config", files), ("es_service", service)):
        if name in steps:
            part = _copy_with_arguments(module, work, steps[name])
            results.append(work.run(part))
            if results[-1].get("needs"):
                return {"changed": False, "needs": results[-1]["needs"]}
            changed_by += [name] if results[-1]["changed"] else []
            if not module._diff:
                results[-1].pop("diff", None)
    if results[-1].get("unit"):
        results[-1]["is_protected"] = _is_protected(module, part.params["name"])
    shown = {"module_args": secret.mask_task_arguments(part.params)}
    return {"changed": any(result["changed"] for result in results), "results": results, "invocation": shown}


def _is_protected(module: DiscreetModule, service: str) -> bool:
    """Tell whether automatic updates leave a service alone, so that es_patch would have nothing to do or to say."""
    from ...module_utils.deploy.software import patches, reboots
    from ...module_utils.host import programs, vendor

    module.run_command_environ_update = dict(programs.ENGLISH)
    ask = module.run_command
    return not (
        vendor.list_database_packages(ask) or patches.find_unprotected([service]) or reboots.read_unattended_reboot(ask)
    )


def _copy_with_arguments(module: DiscreetModule, work: t.Any, arguments: dict[str, t.Any]) -> DiscreetModule:
    """Return a copy of ``module`` with the validated ``arguments`` of another module, ``work``."""
    part = copy.copy(module)
    part.replace_arguments(arguments, work.ARGUMENTS, **work.RULES)
    return part


def main() -> None:
    compile_once()
    from ...module_utils.host.module import DiscreetModule, finish, require_yaml

    steps = {"type": "str", "no_log": True}
    module = DiscreetModule(argument_spec={**ARGUMENTS, "steps": steps}, supports_check_mode=True)
    require_yaml(module)
    changed_by: list[str] = []
    finish(module, lambda: run(module, changed_by), changed_by=changed_by)


if __name__ == "__main__":
    main()
