# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_watchdog."""

from __future__ import annotations

from ..modules import es_watchdog
from . import es_config


class ActionModule(es_config.ActionModule):
    """Runs the module es_watchdog, or on Windows does its work from here."""

    task = es_watchdog
