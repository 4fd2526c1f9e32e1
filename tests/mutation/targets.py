# SPDX-License-Identifier: GPL-3.0-or-later
"""The code that permits or performs a deletion, an overwrite or a stop, and the tests that have to guard it."""

from __future__ import annotations

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Whole packages, so that a file stays a target when it is renamed or split.
PATTERNS = (
    "plugins/action/*.py",
    # The filters that say whether, or in which order, nodes are stopped or their files replaced.
    "plugins/filter/es_backup_node.py",
    "plugins/filter/es_deployed_plan.py",
    "plugins/filter/es_group_problems.py",
    "plugins/filter/es_leader_last.py",
    "plugins/filter/es_lost.py",
    "plugins/filter/es_machine_problems.py",
    "plugins/filter/es_pending_changes.py",
    "plugins/filter/es_plan_for.py",
    "plugins/filter/es_recovery.py",
    "plugins/filter/es_restore_*.py",
    "plugins/filter/es_roll.py",
    "plugins/filter/es_running_plan.py",
    "plugins/filter/es_steps.py",
    "plugins/filter/es_take_over.py",
    "plugins/filter/es_upgrade_check.py",
    "plugins/filter/es_upgrade_status.py",
    "plugins/filter/es_without_lost.py",
    "plugins/modules/*.py",
    "plugins/module_utils/cluster/admin/*.py",  # deletes users, subscriptions and projections
    "plugins/module_utils/cluster/gossip/*.py",  # says which nodes are in sync
    "plugins/module_utils/common/paths.py",  # says which directories overlap
    "plugins/module_utils/common/playbooks/hosts.py",  # says which hosts the operator has given up
    "plugins/module_utils/common/quorum*.py",
    "plugins/module_utils/common/wait.py",  # says that a cluster has settled before the next stop
    "plugins/module_utils/config/certificates/*.py",
    "plugins/module_utils/config/files/*.py",
    "plugins/module_utils/database/**/*.py",
    "plugins/module_utils/deploy/checks/all_machines.py",  # says which refusals apply to a playbook
    "plugins/module_utils/deploy/checks/preflight.py",  # refuses a start without the data
    "plugins/module_utils/deploy/deployed/*.py",
    "plugins/module_utils/deploy/fence/*.py",
    "plugins/module_utils/deploy/plan/*.py",  # says which nodes leave, and which directories are in use
    "plugins/module_utils/deploy/reports/machine_problems.py",  # says which checks stand before a change
    "plugins/module_utils/deploy/reports/recovery.py",  # refuses a start that could lose acknowledged writes
    "plugins/module_utils/deploy/software/*.py",
    "plugins/module_utils/deploy/upgrade/*.py",
    "plugins/module_utils/host/**/*.py",
    "plugins/module_utils/recovery/**/*.py",
    "plugins/module_utils/service/**/*.py",
    "plugins/plugin_utils/common/**/*.py",
    "plugins/plugin_utils/config/*.py",
    "plugins/plugin_utils/deploy/*.py",
    "plugins/plugin_utils/recovery/*.py",
    "plugins/plugin_utils/service/*.py",
    "plugins/plugin_utils/windows/*.py",
    "roles/manager/files/es_manager/*.py",
)
_WITHOUT_DECISIONS = ("__init__.py", "__main__.py", "messages.py", "advice_generated.py")
TESTS = ("tests/unit", "tests/crash", "tests/simulation")
NOT_TESTS = ("tests/unit/lab", "tests/unit/doubles", "tests/unit/soak", "tests/unit/scripts")


def list_targets() -> list[Path]:
    """Return the files to mutate. Raise LookupError for a pattern that matches none, as after a rename."""
    found: list[Path] = []
    for pattern in PATTERNS:
        paths = [path for path in sorted(ROOT.glob(pattern)) if path.name not in _WITHOUT_DECISIONS]
        if not paths:
            raise LookupError(f"no file matches {pattern}")
        found += paths
    return found
