# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook renew_certificates: trust the new CAs, replace each certificate, and drop the old CAs.

A node reloads its certificates while it runs, so no host takes a turn, and no hook runs.
"""

from __future__ import annotations

import math
import typing as t
from datetime import datetime, timezone

from ...module_utils.cluster.gossip.types import GossipFacts, get_gossip
from ...module_utils.common.errors import Again, Remedy
from ...module_utils.common.times import parse_iso
from ...module_utils.config.certificates import sets
from ...module_utils.host.coordination import Note, Notes
from ..common import kept_authority, modules
from ..common.action import TaskFailure
from ..common.modules import require_success
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..config.certificates import VALID_DAYS
from ..service import service_calls
from ..service.service_calls import Intent
from . import node_certificates, summary

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

Served = list[tuple[str, str]]  # the host and the thumbprint of each node that has answered


class Before(t.NamedTuple):
    """The cluster before the renewal. ``is_serving``: it has a quorum, or lacks one only as its logs stand still."""

    is_serving: bool
    served: Served


class Installed(t.NamedTuple):
    """The certificate that a host has after the last step, or would have. ``is_changed``: by that step."""

    thumbprint: str
    not_after: str
    is_changed: bool


_BEFORE = Note[Before]("cluster before the renewal", lasts_for_playbook=True)
_INSTALLED = Notes[Installed]("renewed certificate", lasts_for_playbook=True)
_CHANGED = Notes[bool]("changed by the renewal", lasts_for_playbook=True)  # in any of its steps


def require_hosts(task: Task, *, purpose: str = "To renew the certificates of the other hosts") -> None:
    left = list(task.variables["ansible_play_hosts"])
    if dropped := [host for host in task.variables["ansible_play_hosts_all"] if host not in left]:
        text = f"{', '.join(dropped)} could not be checked. The error is above. Nothing was changed."
        raise TaskFailure.of([], text, [Remedy(purpose, Again(limit=left))])


def survey(task: Task) -> StepResult:
    result = require_success(modules.GOSSIP_FACTS({"cluster": task.plan["cluster"], "await_election": True}).run(task))
    gossip = get_gossip(result)
    notes.keep(_BEFORE, Before(bool(gossip["has_quorum"] or gossip["is_stalled"]), _list_served(gossip)))
    return result


def add_authorities(task: Task) -> StepResult:
    """Without a quorum there is nothing to lose, and nodes whose certificates have expired need new ones at once."""
    return _install(task, sets.AUTHORITIES if notes.need(_BEFORE).is_serving else sets.ALL)


def replace(task: Task) -> StepResult:
    """Replace the certificate of this host, and let its nodes serve it."""
    result = _install(task, sets.CERTIFICATE, _read_days(task))
    if task.is_dry_run or not result.get("changed"):
        return result
    return service_calls.combine([result, service_calls.bring(task, Intent("reloaded"))])


def drop_authorities(task: Task) -> StepResult:
    """In a dry run, the nodes have not got a new root, and would refuse the new certificate without the old one."""
    installed = notes.recall(_INSTALLED.of(task.host))
    return _install(task, sets.CERTIFICATE if task.is_dry_run and installed and installed.is_changed else sets.ALL)


def reload(task: Task) -> StepResult:
    """Reload the nodes that differ from their files, also if a restart is pending, which can wait for weeks."""
    found = service_calls.bring(task, Intent("started"))
    stale = [each["item"] for each in found["results"] if each.get("reload_needed")]
    if not stale:
        return found
    reloaded = service_calls.bring(task, Intent("reloaded", only=stale))
    return {**reloaded, **service_calls.combine([found, reloaded])}


def conclude(task: Task) -> StepResult:
    """Wait for the cluster, fail unless each node serves the certificate of its host, and say which are new."""
    answer = summary.finish(task, summary.Ending(timeout_s=180))  # nodes that had lost each other elect a leader first
    hosts = [host for host in task.plan["hosts"] if host in task.variables["ansible_play_hosts"]]
    installed = {host: found for host in hosts if (found := notes.recall(_INSTALLED.of(host)))}
    if not task.is_dry_run and (stale := _list_unserved(installed, _list_served(answer.gossip))):
        raise TaskFailure.of(
            [],
            f"{', '.join(stale)}: the host has a new certificate, but its node serves another one. Run this playbook "
            "again. If it fails again, read the log of the node.",
        )
    days = _read_days(task)
    due_days = days if days <= VALID_DAYS else node_certificates.RENEW_DAYS  # more days only ask for new certificates
    if installed and (ending := node_certificates.check_authority_end(task, due_days)):
        raise TaskFailure.of([ending.facts()], "The certificates are due, but no renewal can make them last longer:")
    show(f"{task.plan['cluster_name']}: {_describe(task, installed)}")
    return answer.to_result()


def _read_days(task: Task) -> int:
    return math.ceil(float(read_given(task.variables, task._templar).read("renew_days")))


def _install(task: Task, part: str, renew_days: int = node_certificates.RENEW_DAYS) -> StepResult:
    if not task.host_plan["certificates"]:
        return {"skipped": True}
    order = node_certificates.Order(part, renew_days, is_renewal=True)
    done = node_certificates.install(task, order, check=task.is_dry_run)
    if done.is_changed:
        notes.keep(_CHANGED.of(task.host), True)
    if facts := done.certificate:
        notes.keep(_INSTALLED.of(task.host), Installed(facts["thumbprint"], facts["not_after"], done.is_changed))
    return node_certificates.describe(done)


def _list_served(gossip: GossipFacts) -> Served:
    return [(view["host"], view["certificate"]["thumbprint"]) for view in gossip["views"] if view["certificate"]]


def _list_unserved(installed: t.Mapping[str, Installed], served: Served) -> list[str]:
    return [host for host, found in installed.items() if (host, found.thumbprint) not in served]


def _describe(task: Task, installed: t.Mapping[str, Installed]) -> str:
    if renewed := _list_unserved(installed, notes.need(_BEFORE).served):
        return f"{'would be renewed' if task.is_dry_run else 'renewed'} on {', '.join(renewed)}"
    if changed := [host for host in installed if notes.recall(_CHANGED.of(host))]:
        done = "would be updated" if task.is_dry_run else "were updated"
        return f"no certificate was due, but other files, such as the trusted CAs, {done} on {', '.join(changed)}"
    if not installed:
        return "nothing to renew: the collection manages no certificates on these hosts"
    days = (min(parse_iso(found.not_after) for found in installed.values()) - datetime.now(timezone.utc)).days
    if kept_authority.is_used(task, task.plan):
        return f"nothing to renew: {days} days left, which is as long as the generated CA lasts"
    return (
        f"nothing to renew: {days} days left. To replace certificates earlier, put new ones into "
        f"eventstore_certificates; those of your own CA are signed again by the same command with "
        f"`-e renew_days={days + 2}`"
    )
