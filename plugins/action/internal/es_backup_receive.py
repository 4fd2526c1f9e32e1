# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_backup_receive, which refuses a Windows host."""

from __future__ import annotations

from ...plugin_utils.common.action import HostAction


class ActionModule(HostAction):
    """Runs the module es_backup_receive on a POSIX host."""

    shows_progress = True
