# SPDX-License-Identifier: GPL-3.0-or-later
"""Each place that stops a node, reboots a host or skips the quorum check is listed, with the reason why it is safe."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
SERVICE, WINDOWS = "plugins/module_utils/service", "plugins/plugin_utils/windows"
# Kind -> each pattern, with a line that it must find.
SPELLINGS = {
    "stop": {
        r"(?<!watch)(?<!server)\._?stop(?:_failed)?\(|\.take_down\(": "provider.stop()",
        r"os\.kill(?:pg)?\((?!.*, 0\))|(?<!def )_send_signal\(|\.send\(signal\.": "os.kill(pid, signal.SIGTERM)",
        r"\.(?:kill|terminate)\(\)": "process.kill()",
        r"systemctl\(\s*\"(?:stop|restart|kill)\"": 'self._systemctl("stop", unit)',
        r"(?:command|shell|cmd): .*systemctl (?:stop|restart|kill)": "command: systemctl restart es",
        r"builtin\.(?:service|systemd\w*):": "ansible.builtin.systemd_service:",
        r", RESIGN\)|/admin/shutdown\"": 'post(node, "/admin/shutdown")',
    },
    "reboot": {
        r"\"(?:ansible\.builtin\.|win_)reboot\"|(?:builtin\.|win_)reboot:": "ansible.builtin.reboot:",
        r"\bREBOOT\(": "modules.REBOOT({}).run(task)",
        r"systemctl.{1,4}reboot|\bshutdown\W{1,4}[-/]r\b": "shutdown -r now",
    },
    "skip": {
        r"\bPermission\(\)|else _UNASKED": "take_down(result, Permission())",
        r"(?<!\w)override=|\[\"override\"\] =|\"override\": (?!\{|f\"Nothing)": '{"override": f"{name}"}',
        r"\n +(?:services_)?override: (?!\"\"|str\b)": "\n  services_override: orders",
        r"\n +stop_cluster: \"{{ preflight_plan": '\n  stop_cluster: "{{ preflight_plan.cluster_name }}"',
    },
}
PATTERNS = {kind: re.compile("|".join(patterns)) for kind, patterns in SPELLINGS.items()}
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
        "plugins/module_utils/recovery/jobs/setup.py": (1, "a timer"),
        "plugins/module_utils/host/programs.py": (1, "a program that it has run"),
        "plugins/module_utils/recovery/repository/rclone.py": (1, "rclone"),
        "plugins/plugin_utils/common/remote/limits.py": (1, "a process on the controller"),
        "plugins/plugin_utils/common/remote/relays.py": (1, "the same"),
        "plugins/plugin_utils/common/remote/ssh_process.py": (2, "the same"),
        "es_manager/daemon.py": (1, "the manager's own stop"),
        "es_manager/server.py": (1, "its HTTP server"),
        "es_manager/process.py": (3, "for supervisor.py; what an exited node has left"),
        "es_manager/supervisor.py": (7, "its own stop; a node that has given up, hangs, or is no longer listed"),
    },
    "reboot": {
        "plugins/plugin_utils/common/modules.py": (1, "only names the module"),
        "plugins/plugin_utils/steps/patch.py": (1, "right after es_service has asked again (Unstopped.keep_down)"),
        f"{WINDOWS}/patches.py": (1, "the same, through steps/patch.py"),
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
        "plugins/plugin_utils/recovery/restore_services.py": (1, "a trial in check mode"),
        "plugins/plugin_utils/service/service_calls.py": (1, "passes on stop_cluster, or the intent's choice"),
        "plugins/plugin_utils/steps/service.py": (1, "passes on services_override"),
        "plugins/plugin_utils/steps/promote.py": (3, "takes the operator's stop_cluster away"),
        "plugins/modules/es_service.py": (1, "an example"),
        "plugins/plugin_utils/steps/deploy_services.py": (1, "takes the operator's stop_cluster away"),
        "plugins/plugin_utils/steps/convert.py": (
            6,
            "two stops of a conversion, after stop_cluster; the others have none",
        ),
        "plugins/plugin_utils/steps/scale.py": (2, "a step that stop_cluster has confirmed; the last start has none"),
        "playbooks/tasks/scale_node.yml": (1, "the same"),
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


@pytest.mark.parametrize("kind", SPELLINGS)
def test_each_spelling_is_found(kind: str) -> None:
    assert [line for pattern, line in SPELLINGS[kind].items() if not re.search(pattern, line)] == []
