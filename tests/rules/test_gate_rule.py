# SPDX-License-Identifier: GPL-3.0-or-later
"""No code deletes or renames files past database/gate.py, unless no database can be there."""

from __future__ import annotations

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CALL = re.compile(
    r"rmtree\(|\.unlink\(|(?:os|atomic|notes)\.(?:remove|replace)\(|\.rename\(|\.rmdir\(|rm -r"
    r"|(?:file|es_config):\n.*\n +state: absent"
)
UTILS = "plugins/module_utils"
# File -> its number of such calls, and what they touch.
ALLOWED = {
    f"{UTILS}/database/gate.py": (5, "the gate"),
    f"{UTILS}/host/files/atomic.py": (3, "one named file, and its temporary twin"),
    f"{UTILS}/config/files/journal.py": (1, "the journal of configuration files"),
    f"{UTILS}/host/files/notes.py": (1, "a note of a service"),
    f"{UTILS}/config/files/posix.py": (1, "a configuration file"),
    f"{UTILS}/database/disk.py": (1, "notes, and the mark of a complete copy"),
    f"{UTILS}/config/certificates/installed.py": (5, "certificates"),
    f"{UTILS}/deploy/host_files.py": (1, "a marker, the record of variables, and the files of the exporter"),
    f"{UTILS}/deploy/fence/record.py": (1, "the record of a fence"),
    f"{UTILS}/recovery/repository/continuous_note.py": (1, "the note of the last upload"),
    f"{UTILS}/recovery/repository/host_setup.py": (1, "the settings of the repository"),
    f"{UTILS}/recovery/repository/sender.py": (1, "the temporary name of a segment"),
    f"{UTILS}/recovery/jobs/results.py": (2, "the result of a job that has no timer; notes on a former repository"),
    f"{UTILS}/service/providers/nft_unit.py": (4, "the unit of a table, its links, and its drop-in for nftables"),
    f"{UTILS}/deploy/secrets_file.py": (2, "the file cluster.secrets, and its copy on the data disk"),
    f"{UTILS}/deploy/hook_marker.py": (1, "the marker of unfinished hooks"),
    f"{UTILS}/service/controlling/control.py": (2, "the note NAME.before"),
    f"{UTILS}/recovery/migration/receiver.py": (1, "the cache of the scan"),
    f"{UTILS}/recovery/migration/trial.py": (1, "an empty directory that it has just made"),
    f"{UTILS}/service/controlling/installed_control.py": (1, "the note NAME.before"),
    f"{UTILS}/service/providers/systemd.py": (2, "the drop-in that blocks a start, and its empty directory"),
    f"{UTILS}/service/providers/daemon.py": (1, "a pid file"),
    f"{UTILS}/service/defining/replacement.py": (1, "a drop-in"),
    f"{UTILS}/service/providers/shut_out.py": (2, "a drop-in"),
    f"{UTILS}/service/providers/restarter.py": (2, "a pid file and its lock"),
    f"{UTILS}/service/defining/secondary_indexes.py": (3, "kurrent.ddb, by the gate or the mirror; a warning"),
    f"{UTILS}/service/providers/unit_files.py": (2, "units"),
    f"{UTILS}/service/defining/upgrade.py": (2, "configuration files"),
    f"{UTILS}/deploy/software/installed.py": (1, "the name of an unpacked version"),
    f"{UTILS}/database/unmanaged.py": (1, "renames the directory of its own notes"),
    "playbooks/tasks/remove_unmanaged.yml": (1, "the description of the node, and the copy of its CA"),
    f"{UTILS}/database/history_marker.py": (1, "CONFIG.data"),
    f"{UTILS}/service/starting/holds.py": (3, "CONFIG.hold, its copy, and CONFIG.restore"),
    f"{UTILS}/recovery/jobs/backup_proof.py": (1, "a note"),
    "plugins/module_utils/recovery/jobs/setup.py": (2, "units and their stamps"),
    f"{UTILS}/deploy/upgrade/host_files.py": (1, "the note of an upgrade, and the mark of a full stop"),
    "plugins/plugin_utils/common/packed_modules.py": (2, "packed modules on the controller"),
    "plugins/plugin_utils/config/certificate_folder.py": (1, "certificates on the controller"),
    "plugins/plugin_utils/recovery/transfer_agent.py": (10, "its own unfinished copy of a backup, and stale notes"),
    "plugins/plugin_utils/windows/disk.py": (1, "by the mirror, which replaces nothing"),
    "plugins/plugin_utils/windows/certificates.py": (2, "certificates"),
    "plugins/plugin_utils/windows/secondary_indexes.py": (1, "by the mirror, which replaces nothing"),
    "plugins/plugin_utils/windows/mirror.py": (8, "the mirror on the controller"),
    "plugins/plugin_utils/steps/convert.py": (1, "its own copy of a backup on the controller"),
    "roles/services/tasks/data.yml": (1, "the notes next to a configuration"),
    "roles/services/tasks/remove.yml": (2, "configuration files, and the built-in manager"),
    "roles/services/tasks/remove_jobs.yml": (1, "the exceptions of needrestart"),
    "roles/services/tasks/remove_secrets.yml": (1, "keys and copies of configuration files"),
}


def test_no_new_code_deletes_past_the_gate() -> None:
    found = {}
    for folder in ("plugins", "es_manager", "roles", "playbooks"):
        for path in [*(ROOT / folder).rglob("*.py"), *(ROOT / folder).rglob("*.yml")]:
            count = len(CALL.findall(path.read_text("utf-8")))
            if count:
                found[path.relative_to(ROOT).as_posix()] = count
    assert found == {name: count for name, (count, _touches) in ALLOWED.items()}
