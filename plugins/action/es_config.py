# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_config, and of es_watchdog, which writes a file as well."""

from __future__ import annotations

import typing as t

from ansible.module_utils.basic import FILE_COMMON_ARGUMENTS

from ..module_utils.common import secret
from ..module_utils.common.errors import EventStoreError
from ..module_utils.config.files import task
from ..module_utils.config.files.wanted import list_file_params
from ..module_utils.deploy.reports.new_host_diff import Subject
from ..plugin_utils.common.action import Result, TaskFailure
from ..plugin_utils.steps.named_tasks import DeployingAction

if t.TYPE_CHECKING:
    from ..plugin_utils.common.windows_host import WindowsHost

# The options for files that have no effect on Windows.
_POSIX = {name: {"type": "raw"} for name in FILE_COMMON_ARGUMENTS}


class ActionModule(DeployingAction):
    """Runs the module on a POSIX host, or on Windows does its work from here.

    ``task``: where ``ARGUMENTS``, ``RULES`` and ``run`` of the module are.
    """

    task: t.Any = task
    changes = Subject.CONFIGURATION

    def on_windows(self, host: WindowsHost) -> Result:
        from ..plugin_utils.common.windows_host import refuse_options
        from ..plugin_utils.windows import files

        params = self.read_arguments({**_POSIX, **self.task.ARGUMENTS}, **self.task.RULES)
        refuse_options(params, *_POSIX)
        given, hidden, module = list_file_params(params), secret.collect_task_secrets(params), files.Task(host, params)
        listed = ((file.get("options") or {}).get("WatchdogConfig") for file in given)
        files.prefetch(host, [*(file["path"] for file in given), *(str(path) for path in listed if path)])
        try:
            result = self.task.run(module, files)
        except EventStoreError as error:
            raise TaskFailure(secret.redact_secrets(str(error), hidden), codes=error.codes) from None
        return t.cast("Result", secret.redact_secrets({**result, "warnings": module.warnings}, hidden))
