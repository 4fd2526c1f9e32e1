# SPDX-License-Identifier: GPL-3.0-or-later
"""What the steps about backups read from the plan, the inventory and the cluster."""

from __future__ import annotations

import os
import typing as t

from ...module_utils.cluster.gossip.types import GossipFacts, get_gossip
from ...module_utils.common.errors import HostError
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.repository import settings
from ..common import modules
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..deploy.host_variables import read_cluster

if t.TYPE_CHECKING:
    from ..common.step import Task


def list_data(task: Task) -> list[str]:
    """Return the data directory of each node."""
    return [node["options"]["Db"] for node in task.host_plan["nodes"]]


def locate_notes(task: Task) -> str:
    """Return the data directory of the first node, where the jobs record their results; empty without a node."""
    return next(iter(list_data(task)), "")


def locate_backups(task: Task) -> str:
    """Return the directory for backups, in which the host still has to expand ~ and variables."""
    return str(Reader.of(task).read_if_defined("eventstore_backup_dir") or store.DIRECTORY)


def locate_fetched(task: Task) -> str:
    """Return the directory of the controller's backups."""
    return expand_here(Reader.of(task).read_if_defined("eventstore_backup_fetch") or "backups")


def locate_repository(task: Task) -> str:
    """Return the file with the settings of the repository; empty if the inventory has no repository."""
    return settings.locate(task.host_plan) if Reader.of(task).read_if_defined(settings.LOCATION) else ""


def read_until(task: Task) -> str | None:
    """Return restore_until as text; None if it is not given. An empty one stays, and is refused as an invalid point."""
    if task.variables.get("restore_until", "") is None:  # a key without a value in YAML
        return ""
    until = read_given(task.variables, task._templar).resolve("restore_until")
    return None if until is None else str(until)


def list_hosts_with(task: Task, variable: str, hosts: t.Iterable[str]) -> list[str]:
    """Return those of the hosts on which a variable is not empty."""
    readers = read_cluster(list(hosts), task.variables["hostvars"])
    return [host for host, reader in readers.items() if reader.read_if_defined(variable)]


def ask_cluster(task: Task, *, await_election: bool = False) -> GossipFacts:
    """Return the state of the cluster, or raise ModuleFailed."""
    result = modules.GOSSIP_FACTS({"cluster": task.plan["cluster"], "await_election": await_election}).run(task)
    return get_gossip(modules.require_success(result))


def expand_here(path: str) -> str:
    """Return the absolute form of a path on the controller."""
    return os.path.abspath(os.path.expanduser(path))


def require_linux(task: Task, work: str, advice: str = "") -> None:
    """Raise HostError on Windows."""
    if task.is_on_windows:
        hint = ". ".join(filter(None, ["Nothing was changed", advice]))
        raise HostError(f"{work} does not run on Windows", where=task.host, hint=hint)
