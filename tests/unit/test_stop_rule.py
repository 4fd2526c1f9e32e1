# SPDX-License-Identifier: GPL-3.0-or-later
"""Each place that stops a node, reboots a host or skips the quorum check is listed, with the reason why it is safe."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
SERVICE, WINDOWS = "plugins/module_utils/service", "plugins/plugin_utils/windows"
PATTERNS = {
    "stop": re.compile(
        r"(?<!watch)(?<!server)\._?stop(?:_failed)?\(|\.take_down\(|os\.kill(?:pg)?\((?!.*, 0\))"
        r"|(?<!def )_send_signal\(|\.send\(signal\.|systemctl\(\s*\"(?:stop|restart|kill)\"|, RESIGN\)"
        r"|builtin\.(?:service|systemd\w*):"
    ),
    "reboot": re.compile(r"\"(?:ansible\.builtin\.|win_)reboot\"|reboot:\n +reboot_timeout|systemctl.{1,4}reboot"),
    "skip": re.compile(
        r"\bPermission\(\)|else _UNASKED|(?<!\w)override=|\[\"override\"\] =|\"override\": (?![{f])"
        r"|services_override: \"{|\n +stop_cluster: \"{{ preflight_plan"
    ),
}
# File -> its number of such places, and why none of them takes a node that the quorum needs.
ALLOWED: dict[str, dict[str, tuple[int, str]]] = {
    "stop": {
        f"{SERVICE}/controlling/order.py": (3, "under a permission; start_empty, for a node that is not in sync"),
        f"{SERVICE}/controlling/control.py": (8, "after confirm; a node that has exited, or has another database"),
        f"{SERVICE}/controlling/installed_control.py": (1, "as in control.py"),
        f"{SERVICE}/controlling/reload.py": (1, "SIGHUP, to a node that answers"),
        f"{SERVICE}/defining/upgrade.py": (2, "a rollback, after Permission.keep"),
        f"{SERVICE}/providers/daemon.py": (1, "for control.py"),
        f"{SERVICE}/providers/systemd.py": (2, "for control.py; a unit without processes"),
        f"{SERVICE}/stopping/handover.py": (1, "a resignation, under a leader with quorum"),
        f"{WINDOWS}/service.py": (5, "under a permission; a rollback, after Permission.keep"),
        f"{WINDOWS}/replacement.py": (4, "the same"),
        "plugins/action/es_service.py": (3, "calls the module"),
        "plugins/module_utils/recovery/backup/commands.py": (1, "the operator's command"),
        "plugins/module_utils/recovery/backup/trial_start.py": (1, "an isolated node on a copy"),
        "plugins/module_utils/recovery/scavenge.py": (2, "a scavenge and its job"),
        "plugins/modules/es_timers.py": (1, "a timer"),
        "es_manager/daemon.py": (1, "the manager's own stop"),
        "es_manager/server.py": (1, "its HTTP server"),
        "es_manager/process.py": (3, "for supervisor.py; what an exited node has left"),
        "es_manager/supervisor.py": (7, "its own stop; a node that has given up, hangs, or is no longer listed"),
    },
    "reboot": {
        "plugins/action/es_machine.py": (1, "right after es_service has asked again (Unstopped.keep_down)"),
        "roles/services/tasks/update.yml": (1, "the same"),
        f"{WINDOWS}/patches.py": (1, "the same, through update.yml"),
    },
    "skip": {
        f"{SERVICE}/stopping/permission.py": (3, "no node runs, or stop_cluster; a dry run; a single node"),
        f"{SERVICE}/controlling/order.py": (4, "nothing runs; start_empty, for a node that is not in sync"),
        f"{SERVICE}/defining/upgrade.py": (1, "a placeholder until the start"),
        f"{SERVICE}/installed_task.py": (1, "a single node"),
        f"{SERVICE}/running/manager_cluster.py": (1, "a single node"),
        f"{WINDOWS}/service.py": (1, "a rollback, after Permission.keep; start_empty"),
        f"{WINDOWS}/replacement.py": (1, "a rollback, after Permission.keep"),
        "plugins/plugin_utils/recovery/migration_hosts.py": (1, "a migration, after stop_cluster"),
        "plugins/plugin_utils/recovery/restore_steps.py": (1, "a trial in check mode"),
        "playbooks/full_stop_upgrade.yml": (1, "the arguments of a hold, for the command that finishes it"),
        "roles/scaling/tasks/step.yml": (1, "the same"),
        "roles/scaling/tasks/convert_enlarge.yml": (1, "a conversion, after stop_cluster"),
        "roles/scaling/tasks/convert_stop.yml": (1, "the same"),
        "roles/scaling/tasks/node.yml": (1, "a step that the plan has found safe, or stop_cluster has confirmed"),
    },
}


@pytest.mark.parametrize("kind", PATTERNS)
def test_no_new_code_takes_a_node_down_unlisted(kind: str) -> None:
    found = {}
    for folder in ("plugins", "es_manager", "roles", "playbooks"):
        for path in [*(ROOT / folder).rglob("*.py"), *(ROOT / folder).rglob("*.yml")]:
            count = len(PATTERNS[kind].findall(path.read_text("utf-8")))
            if count:
                found[path.relative_to(ROOT).as_posix()] = count
    assert found == {name: count for name, (count, _reason) in ALLOWED[kind].items()}
