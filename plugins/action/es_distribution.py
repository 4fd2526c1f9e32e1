# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_distribution: transfers the archive and the programs to a host that needs them."""

from __future__ import annotations

import os
import typing as t

from ansible.errors import AnsibleError

from ..module_utils.common.errors import EventStoreError
from ..module_utils.config.state_types import get_host_state
from ..module_utils.deploy.reports.new_host_diff import Subject
from ..module_utils.deploy.software.archive import check_url, compute_checksum
from ..module_utils.deploy.software.installed import parse_given_checksum
from ..module_utils.deploy.software.task import ARGUMENTS, RULES
from ..plugin_utils.common import refusals
from ..plugin_utils.common.action import Arguments, Result, TaskFailure
from ..plugin_utils.deploy import server_archive
from ..plugin_utils.steps.named_tasks import DeployingAction

if t.TYPE_CHECKING:
    from ..plugin_utils.common.windows_host import WindowsHost


class ActionModule(DeployingAction):
    """Runs the module to learn which files the host needs, unless preflight has told, and again if it needs some."""

    _supports_async = False
    changes = Subject.SOFTWARE

    def run_on_posix(self) -> Result:
        try:
            return self._run_with_transfers(self.read_arguments(ARGUMENTS, **RULES))
        except (EventStoreError, OSError) as error:
            raise TaskFailure(f"On the controller: {error}") from None

    def _run_with_transfers(self, params: Arguments) -> Result:
        if params["url"]:
            check_url(params["url"])  # before it is sent anywhere
        if not params["remote_src"]:
            for program in params["programs"]:
                program["src"] = self._find(program["src"])
                program["checksum"] = program["checksum"] or compute_checksum(program["src"])
        args = {**self._task.args, "programs": params["programs"]}
        if self._expects_archive(params):
            args["src"] = self._check_archive(params)[0]
            return self._run_with_files(args, ["archive", *(program["dest"] for program in args["programs"])])
        result = self.run_module(args)
        needs = result.pop("needs", [])
        if "archive" in needs:
            args["src"], entries = self._check_archive(params)
            result["diff"]["after"]["entries"] = entries
        if not needs or self._task.check_mode:
            return result
        # Report the arguments as the user wrote them, not the temporary files.
        return {**self._run_with_files(args, needs), "invocation": result.get("invocation")}

    def _expects_archive(self, params: Arguments) -> bool:
        """Tell whether preflight has found that the host lacks the planned version, so that it need not be asked."""
        is_missing = get_host_state(self.variables).get("software_installed") is False
        if not (is_missing and params["src"]) or params["remote_src"] or self.is_dry_run:
            return False
        return refusals.is_ours(self._task) and params["home"] == self.plan["hosts"][self.host]["software"]["home"]

    def _run_with_files(self, args: Arguments, needs: t.Container[str]) -> Result:
        args["remote_src"] = True
        if "archive" in needs:
            args["src"] = self.put_file(args["src"], "archive")
        for number, program in enumerate(args["programs"]):
            if program["dest"] in needs:
                program["src"] = self.put_file(program["src"], f"program-{number}")
        return self.run_module(args)

    def _check_archive(self, params: Arguments) -> tuple[str, list[str]]:
        """Check the archive as the host would, and return its path and its top-level entries."""
        path = self._find(params["src"])
        checksum, version = parse_given_checksum(params["checksum"]), os.path.basename(os.path.normpath(params["home"]))
        return path, server_archive.read(server_archive.Wanted(path, checksum, params["executable"], version)).top_level

    def _find(self, path: str) -> str:
        try:
            return str(self._find_needle("files", path))
        except AnsibleError as error:
            raise TaskFailure(f"Put the file there, or fix the path: {error}") from None

    def on_windows(self, host: WindowsHost) -> Result:
        from ..plugin_utils.windows import distribution

        params = self.read_arguments(ARGUMENTS, **RULES)
        return distribution.Distribution(host, params, self._find).bring_to(params["state"])
