# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the backlogs of persistent subscriptions before a play stops its first node."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.admin import backlogs
from ...module_utils.cluster.admin.nodes import ClusterPoller
from ...module_utils.common import server_traits
from ...module_utils.common.errors import EventStoreError, ServiceError
from ..common.playbook_options import read_given
from ..common.terminal import show
from ..service.switchover import Operator

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Cluster
    from ..common.step import Task

_RESTORE_WAIT_S = 5.0


def protect(task: Task, *, stopping: list[str]) -> None:
    """Fail if the leader is on one of the hosts that will stop, and the election would make a group skip events.

    es_service makes the same check, but only when the other nodes have been restarted.
    """
    protect_cluster(task, task.plan["cluster"], stopping)


def protect_cluster(task: Task, cluster: Cluster, stopping: t.Container[str]) -> None:
    """Do as ``protect`` for nodes that do not run with the task's plan."""
    trust = task.load_trust(cluster["tls"])
    seen = ClusterPoller(cluster["endpoints"], cluster["cluster_size"], trust)()
    if not (seen.master and seen.master.target and seen.master.target.host in stopping):
        return
    operator = Operator(task.variables, task._templar, task.login)
    if trust and not operator.is_known_to([seen.master.target], trust):
        return  # es_service checks them before it stops the leader, with the node's certificate
    wait_s = read_given(task.variables, task._templar).read("stop_wait")
    for warning in operator.protect_subscriptions(seen, trust, wait_s):
        task.warn(warning)


def has_backlog(task: Task) -> bool:
    """Tell without waiting whether an election would now make a group skip events."""
    cluster = task.plan["cluster"]
    trust = task.load_trust(cluster["tls"])
    seen = ClusterPoller(cluster["endpoints"], cluster["cluster_size"], trust)()
    groups = Operator(task.variables, task._templar, task.login).find_groups(seen, trust)
    try:
        if groups:
            backlogs.await_backlogs(groups, allowed=(), wait_s=0)
    except ServiceError:
        return True
    return False


def warn_of_restore(task: Task) -> None:
    """Warn of the groups that a restore puts at risk. It never fails: a restore must work when the cluster does not."""
    cluster = task.plan["cluster"]
    try:
        trust = task.load_trust(cluster["tls"])
        seen = ClusterPoller(cluster["endpoints"], cluster["cluster_size"], trust)()
        groups = Operator(task.variables, task._templar, task.login).find_groups(seen, trust)
        if groups:
            for warning in backlogs.warn_of_restore(groups, _RESTORE_WAIT_S):
                task.warn(warning)
        elif not seen.master and not server_traits.traits(task.plan["version"]).managers:
            show("Persistent subscriptions were not checked for unprocessed events, because no leader was found.")
    except EventStoreError as error:
        task.warn(f"Persistent subscriptions were not checked, and a restore can make them skip events: {error}")
