# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_repair: connects ``recovery/repair/run.py``, which has the steps, to Ansible."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip import election
from ...module_utils.config.state_types import get_host_state
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.repair.run import MODULE, RepairRequest, RepairRun
from ...module_utils.recovery.restore.staging.pieces import END_BYTES, Piece
from ...module_utils.service.stopping.peers import ClusterClient
from ...plugin_utils.common import runs
from ...plugin_utils.common.action import HostAction, Result
from ...plugin_utils.common.ansible_internals import Scope
from ...plugin_utils.common.remote import notes
from ...plugin_utils.common.remote.logins import visit_host
from ...plugin_utils.recovery import transfer
from ...plugin_utils.recovery.ansible_hosts import AnsibleHosts

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.view import ClusterView
    from ...module_utils.recovery.repair.types import Transfer


class ActionModule(HostAction):
    """Runs one step of a repair, and is its ``Network``."""

    shows_progress = True
    on_windows_hint = "Let the node replicate from scratch, with start_empty of playbook start"

    def run_on_posix(self) -> Result:
        """Run the step that the task names. If a module fails, its result becomes that of the task."""
        steps: dict[str, t.Callable[[RepairRun], Result]] = {
            "examine": lambda run: run.examine(self._collect_looks()),
            "plan": lambda run: run.plan(self._collect_backup_directories()),
            "stage": lambda run: run.stage(),
            "apply": lambda run: run.apply(runs.find_hold_owner(self.host)),
            "summarize": lambda run: run.summarize(
                has_verify_job=bool(self.variables.get("eventstore_verify_schedule"))
            ),
        }
        params = self.read_arguments({"step": {"required": True, "choices": list(steps)}, "node": {"required": True}})
        run = RepairRun(self._read_request(params["node"]), AnsibleHosts(self, MODULE), self, notes.open_run_state())
        try:
            return steps[params["step"]](run)
        except ModuleFailed as failure:
            return failure.result

    def _read_request(self, node: str) -> RepairRequest:
        """Read from the variables what the operator has asked for and accepted."""
        play_hosts = self.variables["ansible_play_hosts_all"]
        return RepairRequest(
            self.host,
            node,
            self.plan,
            play_hosts,
            is_named=bool(self.variables.get("ansible_limit")) and len(play_hosts) == 1,
            accepts_loss=self._is_confirmed("repair_discard"),
            accepts_outage=self._is_confirmed("stop_cluster"),
            is_dry_run=bool(self._task.check_mode),
            has_repository=bool(self.variables.get("eventstore_backup_repository")),
        )

    def _is_confirmed(self, variable: str) -> bool:
        """Tell whether the operator has typed the name of the cluster into a variable."""
        return bool(str(self.resolve(self.variables.get(variable))) == self.plan["cluster_name"])

    def _collect_looks(self) -> dict[str, t.Any]:
        """Return what the role preflight has found on each host of the play."""
        hostvars, hosts = self.variables["hostvars"], self.variables["ansible_play_hosts_all"]
        return {host: get_host_state(hostvars[host]) for host in hosts}

    def _collect_backup_directories(self) -> dict[str, str]:
        """Return the backup directory of each Linux host of the cluster, also of those outside --limit."""
        directories = {}
        for host, machine in self.plan["hosts"].items():
            if machine["platform"] == "linux":
                directories[host] = str(
                    Scope(host, self.variables["hostvars"]).variable("eventstore_backup_dir") or store.DIRECTORY
                )
        return directories

    def read_cluster(self) -> ClusterView:
        """Ask all nodes for their state, after any election in progress has ended."""
        self._task.args["cluster"] = dict(self.plan["cluster"])
        return election.await_election_end(ClusterClient(self._inline_authorities()).sweep)

    def copy_file(self, file: Transfer, path: str, title: str) -> bool:
        """Copy a file to this host, which verifies it afterwards. Return False if it has changed or is unreadable."""
        last_bytes = transfer.Part(file.path, max(0, file.size - END_BYTES), min(END_BYTES, file.size))
        with visit_host(self, file.host) as visitor:
            source, receiver = transfer.Machine(visitor), transfer.Machine(self)
            try:
                tail = b"".join(source.read([last_bytes]))
                piece = Piece(file.path, file.size, file.size, head="", middle="", tail=tail.hex(), has_md5=False)
                return not receiver.put(source, {path: piece}, title)
            except transfer.Damaged:
                return False
