# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_repository: reads the inventory's settings, and installs rclone where it is missing."""

from __future__ import annotations

import hashlib
import json
import tempfile
from pathlib import Path

from ansible import constants
from ansible.errors import AnsibleError

from ...module_utils.common.errors import ConfigError
from ...module_utils.deploy.plan.services import build_service_entries
from ...module_utils.recovery.repository import contents, host_setup, rclone_setup, settings
from ...plugin_utils.common import ansible_internals, own_group
from ...plugin_utils.common.action import Arguments, HostAction, Result
from ...plugin_utils.common.remote.logins import visit_host
from ...plugin_utils.common.remote.notes import open_run_state
from ...plugin_utils.common.vaulted import decrypt


class ActionModule(HostAction):
    """Runs the module es_repository on a POSIX host, with the arguments that the task does not give."""

    on_windows_hint = "Nothing was changed. A backup repository needs Linux"

    def run_on_posix(self) -> Result:
        place = {"cluster": self.plan["cluster_name"], "config": settings.locate(self.plan["hosts"][self.host])}
        given = {} if self._task.args.get("state") == "absent" else self._read_variables()
        wanted = settings.read_variables(given)
        if wanted is None:
            return self.run_module({**place, **self._task.args})
        arguments = {**place, "settings": wanted.to_text(), "forget": self._is_given_up(), **self._task.args}
        arguments["data"] = [node["options"]["Db"] for node in self.plan["hosts"][self.host].get("nodes", ())]
        if original := self.resolve(self.variables.get("eventstore_clone_of")):
            arguments["original"] = original
        if self.plan.get("is_unmanaged"):
            arguments["unmanaged"] = True
        if self._lists_contents():
            arguments["database"] = contents.identify_database(self.plan["hosts"], self.preflight_results)
        if archive := settings.read_archive(given):
            program, arguments["program"] = self._unpack_rclone(*archive)
        result, has_installed = self.run_module(arguments), False
        if result.get("needs") == "rclone":
            if archive:
                arguments["program"]["src"] = self.put_file(program, "rclone")
            elif (installed := self._install_rclone()).get("failed"):
                return installed
            result, has_installed = self.run_module(arguments), True
        if result.get("needs") == "rclone":
            return {"failed": True, "changed": has_installed, "msg": "rclone was installed, but is not on the PATH"}
        result = self._agree_with_other_hosts(wanted, arguments, result)
        return {**result, "changed": has_installed or bool(result.get("changed"))}

    def _read_variables(self) -> Result:
        """Return the inventory's variables of the repository for this host."""
        given = {name: self.variables[name] for name in settings.VARIABLES if name in self.variables}
        return dict(decrypt(self._templar.template(given)))

    def _lists_contents(self) -> bool:
        """Tell whether this is the one host that lists the repository for the last lines of playbook site."""
        if self.variables.get("preflight_playbook") != "site" or "state" in self._task.args:
            return False
        machines = self.plan["hosts"]
        staying = (host for host in self.variables["ansible_play_hosts"] if build_service_entries(machines[host]))
        return next(staying, None) == self.host

    def _unpack_rclone(self, path: str, checksum: str) -> tuple[str, rclone_setup.Supplied]:
        """Unpack the operator's archive once in a run, and return the path and the description of its program."""
        try:
            path = self._find_needle("files", path)
        except AnsibleError:
            hint = "Put the file there, or fix the path"
            raise ConfigError(f"{path} is not on the controller", where=settings.ARCHIVE, hint=hint) from None
        state, name = open_run_state(), f"rclone {checksum}"
        with state.lock(name):
            if not state.load(name):
                directory = Path(tempfile.mkdtemp(dir=constants.DEFAULT_LOCAL_TMP))  # type: ignore[attr-defined] # set at import
                state.store(name, [str(directory / "rclone"), rclone_setup.unpack(path, checksum, directory)])
            program, supplied = state.load(name)
        return program, supplied

    def _is_given_up(self) -> bool:
        """Tell whether the operator has confirmed with new_repository that a lost repository will not come back."""
        typed, cluster = str(self.resolve(self.variables.get(settings.NEW_REPOSITORY)) or ""), self.plan["cluster_name"]
        if typed not in ("", cluster):
            raise ConfigError(
                f"expected the name of the cluster, {cluster}, got {typed}", where=settings.NEW_REPOSITORY
            )
        return bool(typed)

    def _list_hosts_left_out(self) -> set[str]:
        """List the hosts that this run does not set up. A new host must not begin a repository apart from theirs."""
        is_joining = self.variables.get("preflight_playbook") in ("scale", "replace")
        return set(self.plan["hosts"]) - {self.host, *(() if is_joining else self.variables["ansible_play_hosts_all"])}

    def _require_first_use(self, wanted: settings.Settings, cluster: str) -> None:
        """Raise StorageError if another host has used a repository here, or may have. A new one would hide its loss."""
        if unasked := self._list_hosts_left_out():
            raise host_setup.report_unasked(wanted, cluster, unasked)
        question = {"cluster": cluster, "state": "recalled", "settings": settings.Settings(wanted.location).to_text()}
        for host in sorted(set(self.plan["hosts"]) - {self.host}):
            try:
                with visit_host(self, host) as visitor:
                    recalled = visitor.run_module({**question, "config": settings.locate(self.plan["hosts"][host])})
            except AnsibleError as error:
                recalled = {"msg": error.message}
            host_setup.require_unused(wanted, cluster, host, recalled)

    def _install_rclone(self) -> Result:
        """Install the distribution's rclone. A new Debian host may have no package lists yet."""
        result = self.run_step("ansible.builtin.package", {"name": "rclone"})
        if result.get("failed"):
            result = self.run_step("ansible.builtin.package", {"name": "rclone", "update_cache": True})
        if result.get("failed"):
            return {"failed": True, "msg": f"rclone could not be installed: {result.get('msg')}. {rclone_setup.SUPPLY}"}
        return result

    def _agree_with_other_hosts(self, wanted: settings.Settings, arguments: Arguments, result: Result) -> Result:
        """Begin the repository unless another host of this play has one, and require that all hosts find the same."""
        play = [ansible_internals.identify_play(), bool(self._task.check_mode)]
        key = json.dumps([*play, arguments["cluster"], wanted.location, wanted.remotes], sort_keys=True)
        state, name = open_run_state(), f"repository {hashlib.sha256(key.encode()).hexdigest()}"
        with state.lock(name):
            first = state.load(name)
            if result.get("needs") and not first:  # which can also mean that the passphrase is wrong
                result = self.run_module({**arguments, "locked": True})
            is_missing = result.get("needs") or result.get("id", "") is None  # the latter in a dry run
            if is_missing and not (first or arguments["forget"]):
                self._require_first_use(wanted, arguments["cluster"])
            if result.get("needs"):
                result = self.run_module({**arguments, **({"seen_by": first["host"]} if first else {"create": True})})
            if "id" in result and not first:
                state.store(name, {"host": self.host, "id": result["id"]})
            for_report = f"repository lines {play[0]}"  # es_report prints them
            if "lines" in result and not state.load(for_report):
                state.store(for_report, [own_group.add_group_to_text(line) for line in result["lines"]])
        if first and result.get("id", first["id"]) != first["id"]:
            theirs, own = (_name_repository(each["id"]) for each in (first, result))
            raise host_setup.report_unshared(wanted, f"{first['host']} has {theirs} there, and {self.host} has {own}")
        return result


def _name_repository(found_id: str | None) -> str:
    """Say which repository a host has found. In a dry run there can be none yet."""
    return "no repository" if found_id is None else f"the repository {found_id or 'without an ID'}"
