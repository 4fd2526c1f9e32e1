# SPDX-License-Identifier: GPL-3.0-or-later
"""Permission to stop nodes of a Windows host: decided on the controller as on Linux, claimed and sent by the host."""

from __future__ import annotations

import contextlib
import random
import time
import typing as t

from ...module_utils.common.errors import HostError, Problem, ServiceError
from ...module_utils.host.windows import answers, claim, script
from ...module_utils.service.stopping import conditions, permission
from ...module_utils.service.stopping.claim import ROOT_PORTS, Claim
from ...module_utils.service.stopping.lease import LeaseHeld
from ...module_utils.service.stopping.restart_lock import ByClaim, report_rival
from ..common.windows_host import WindowsHost, format_command_line

if t.TYPE_CHECKING:
    from ...module_utils.service.stopping.peers import ClusterClient

Commands = t.Sequence[t.Sequence[str]]

# Two that see each other both give way, and the pause decides which one comes first next time.
LONGEST_PAUSE_S = 2.0


@contextlib.contextmanager
def permit(
    host: WindowsHost, peers: ClusterClient | None, stop: conditions.Stop, *, hold_s: float
) -> t.Iterator[permission.Permission]:
    """Do as ``permission.permit``, but yield a ``Claimed`` if the other nodes have to be permitted."""
    if peers and stop.nodes and not peers.override and not host.is_dry_run:
        permitted = Claimed(host, peers, stop, hold_s=hold_s)
        with permitted.apart():
            permitted.decide()
            yield permitted
    else:
        with contextlib.ExitStack() as held:
            yield held.enter_context(permission.permit(peers, stop, hold_s=hold_s, is_dry_run=host.is_dry_run))


class Claimed(permission.ClusterPermission):
    """A stop that the host claims, also with managers: the controller's table of connections shows no rival."""

    def __init__(self, host: WindowsHost, peers: ClusterClient, stop: conditions.Stop, *, hold_s: float) -> None:
        super().__init__(peers, stop, hold_s=hold_s, waits=True)
        self._host = host
        self._has_lease = self._exclusion.covers_the_decision

    def _reserve(self) -> bool:
        """Take the lease where managers grant one: a machine with Linux and a manager makes no claim.

        The vendor's manager grants none, and its internal port need not be in reach of the controller.
        """
        machines = (self._host.plan or {}).get("hosts", {}).values()
        is_needed = any(machine["platform"] != "windows" and machine["manager"] for machine in machines)
        if not self._has_lease:
            return True
        try:
            is_granted = super()._reserve()
        except LeaseHeld as refusal:
            if is_needed or "no-lease" not in refusal.codes:
                raise
            is_granted = False
        if not is_granted:  # a claim of the controller that is never made
            self._has_lease, self._exclusion = False, ByClaim(Claim([]), wait_s=0, explain=self._explain_rivals)
        return is_granted or not is_needed

    def send(self, commands: Commands) -> answers.Ran:
        """Have the host run the commands of the stop under its claim; return the result of the last one."""
        give_up_at, failures = time.monotonic() + self._wait_s, 0
        while True:
            attempt = self._attempt(commands)
            if attempt.kind == claim.CLAIMED:
                self._host.commands += [format_command_line(*command) for command in commands]
                return answers.parse_run(attempt.text) or answers.Ran(-1, attempt.text)
            failures += attempt.kind != claim.RIVALS
            if failures >= permission.ATTEMPTS or (attempt.kind == claim.RIVALS and time.monotonic() > give_up_at):
                raise self._explain_unclaimed(attempt)
            time.sleep(random.uniform(0, LONGEST_PAUSE_S))  # noqa: S311 -- no secret
            self._reserve()
            self.decide()

    def _attempt(self, commands: Commands) -> claim.Attempt:
        # The host's time is read before the sweep, so that the two clocks need not agree.
        deadline = claim.to_ticks(self._host.ask(script.query_time(), expected="TIME", where="clock"), claim.FRESH_S)
        if self._has_lease and not self._exclusion.secure(()):
            return claim.Attempt(claim.LATE)
        cluster = self._sweep(self._size)
        if self._find_refusals([self._cluster, cluster]):
            return claim.Attempt(claim.LATE)
        away = conditions.find_stopped_nodes(cluster, self._stop)
        others = self._list_others(cluster)
        links = dict(zip(random.sample(ROOT_PORTS, len(others)), others))
        own = [address for addresses in self._stop.nodes for address in addresses]
        own += [node.target.address for node in away if node.target]
        part = claim.build_claim(own, links, deadline, [script.run(*command) for command in commands])
        sent_at = time.monotonic()
        printed = self._host.run_alone(part)
        attempt = claim.read(printed)
        if attempt is None:
            hint = "It is not known whether the service was stopped: check the host"
            raise HostError(f"expected the answer of a claim, got {printed!r}", where=self._host.name, hint=hint)
        if attempt.kind == claim.CLAIMED:
            self._watch.stop(sent_at)
            self.is_confirmed = True
        return attempt

    def _explain_unclaimed(self, attempt: claim.Attempt) -> ServiceError:
        if attempt.kind == claim.RIVALS:
            text = f"not stopped: another stop is in progress, by es_service on {attempt.text}"
            return report_rival(text, self._where)
        if attempt.kind == claim.BLOCKED:
            problem = Problem(
                "claim-blocked",
                f"not stopped: {self._host.name} cannot connect to another node ({attempt.text}), so that another "
                "controller could stop a node at the same time",
                f"Allow TCP between the nodes from source ports {ROOT_PORTS[0]} to {ROOT_PORTS[-1]}. If no one else "
                f"can stop a node now, skip all checks with the option cluster: {{override: {self._peers.name}}}",
                self._where,
            )
            return ServiceError.of(problem)
        problem = Problem(
            "paused",
            f"not stopped: {permission.ATTEMPTS} times the cluster changed, the restart lock was lost, or the "
            f"cluster check was more than {claim.FRESH_S} s old, before {self._host.name} could send the stop",
            "Check the load of the host and of the controller, and run it again",
            self._where,
        )
        return ServiceError.of(problem)
