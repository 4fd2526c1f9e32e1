# SPDX-License-Identifier: GPL-3.0-or-later
"""Only the steps that deploy may change an installed service. All others work with what is on the host."""

from __future__ import annotations

import jinja2.nativetypes
import yaml

from tests.unit.playbooks.yaml_tasks import PLAYBOOKS, ROOT, TASKS, list_tasks

# Playbook -> the parts of a service that any of its starts may change. An upgrade and a take-over also change it with
# the options upgrade and replaces, and a deployment does when it writes the configuration.
REDEFINED = {
    "rolling_restart": {"environment"},
    "rotate_secrets": {"environment"},
    "apply": {"all", "environment"},  # through scale and rolling_restart
    "move_data": {"directories"},
    "scale": {"all"},
    "replace": {"all"},
}
WRITE_THE_CONFIGURATION = {"site", "apply", "start", "promote"}  # start: only the files that site has staged


def test_each_start_says_what_it_may_redefine() -> None:
    starts = [task for task in TASKS if task.module == "es_service" and task.args.get("state") != "absent"]
    unsaid = {str(task.path.relative_to(ROOT)) for task in starts if "internal" not in task.args}
    assert unsaid == {"playbooks/windows_live_check.yml"}  # which installs a service of its own


def test_only_these_playbooks_redefine_a_service() -> None:
    found: dict[str, set[str]] = {}
    for path in PLAYBOOKS:
        for task in list_tasks(path.stem):
            if task.calls_service and "services_redefine" in task.vars:
                found.setdefault(path.stem, set()).update(task.vars["services_redefine"])
    assert found == REDEFINED


def test_only_these_playbooks_deploy_the_configuration_and_the_services_together() -> None:
    found = set()
    for path in PLAYBOOKS:
        for task in list_tasks(path.stem):
            if task.matches("deploy_services.prepare") or task.matches("promote.redeploy"):
                found.add(path.stem)
    assert found == WRITE_THE_CONFIGURATION


def test_the_public_entry_point_applies_the_environment_only_at_a_restart() -> None:
    tasks = yaml.safe_load((ROOT / "roles/services/tasks/state.yml").read_text())
    (task,) = [each for each in tasks if each.get("ansible.builtin.import_tasks") == "service.yml"]
    parts = jinja2.nativetypes.NativeTemplate(task["vars"]["services_redefine"])
    found = [parts.render(services_state=state) for state in ("started", "stopped", "restarted")]
    assert found == [[], [], ["environment"]]
