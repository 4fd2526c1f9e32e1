# SPDX-License-Identifier: GPL-3.0-or-later
"""The notes of the inspections, which the steps of many jobs read."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ...module_utils.host.coordination import Notes
from .remote import notes

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ...module_utils.common.errors import ProblemFacts
    from ...module_utils.config.plan_types import Plan
    from ...module_utils.config.state_types import HostState
    from ...module_utils.deploy.plan import waits
    from ...module_utils.service.starting import holds


@dataclass(frozen=True)
class Backups:
    """The backups of a cluster in which no node has data. While there are any, a deployment starts no node."""

    found: str = ""  # says where
    is_repository_unread: bool = False  # none were found so far, but the hosts have yet to get rclone
    refusals: t.Sequence[ProblemFacts] = ()  # of a start, which apply if the repository has none either


@dataclass(frozen=True)
class Verdict:
    """What the checks of all hosts have found if they refuse nothing."""

    gossip: GossipFacts | None = None  # None if the nodes were not asked
    has_passed_all: bool = False  # no check was left out, and no problem passed over
    staging: str = ""  # why the play may only stage its files, and how they are deployed
    absent: t.Mapping[str, waits.Absence] = field(default_factory=dict)  # in a playbook that stops one host at a time
    migration: holds.Migration | None = None  # whose new nodes playbook site deploys without starting them
    given_up: t.Sequence[str] = ()  # the addresses of lost voters, whose places the new nodes take without a quorum
    backups: Backups = Backups()


STATUS: Notes[HostState] = Notes("status")
_VERDICTS: Notes[Verdict] = Notes("verdict", lasts_for_playbook=True)  # by cluster: a playbook can have several


def keep_verdict(plan: Plan, verdict: Verdict) -> None:
    notes.keep(_VERDICTS.of(plan.get("cluster_name", "")), verdict)


def recall_verdict(plan: Plan) -> Verdict:
    """Return what ``requirements.check`` has last found; an empty verdict if it has not run."""
    return notes.recall(_VERDICTS.of(plan.get("cluster_name", ""))) or Verdict()


def recall_status(host: str) -> HostState:
    """Return what ``servers.inspect`` has found on a host in this play; empty if it has not run there."""
    return notes.recall(STATUS.of(host)) or {}
