# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Stops and starts a node's unit as it is installed. It writes no unit, and nothing beside a foreign node's files."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from dataclasses import replace
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.timeline import Watch
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import is_older_series
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses, keyed
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts, procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.control import Control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import provide_run_dir
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data, readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.processes import ServiceProcesses
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import Occasion
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.rejoin import Comeback
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import foreign_unit, packaged

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.layers import Effective
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.discovery import Found
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import Outcome
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import Peers
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.permission import Permission
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.units.installed import Unit

_IN_TWO_STEPS = "use state: stopped, and then state: started"


class InstalledProvider(systemd.UnitProvider):
    """A unit that may start its node through a script, and that other units may depend on."""

    def __init__(self, definition: Definition) -> None:
        super().__init__(definition)
        self.unit = self._state["FragmentPath"] or None
        self._dependants: list[str] = []

    def pid(self) -> int | None:
        """Return the node's own process if there is one: the signal of a reload would end a script."""
        main = super().pid()
        nodes = [pid for pid in self.members() if packaged.is_node(pid)]
        parents = set(map(procfs.parent, nodes))
        return next((pid for pid in nodes if pid not in parents), main)

    def reasons(self, pid: int) -> list[str]:  # noqa: ARG002 -- InstalledNode knows all files
        return []

    def stop(self) -> None:
        units = foreign_unit.find_dependants(self._id)
        self._dependants = [unit for unit in units if systemd.show(unit, "ActiveState")["ActiveState"] == "active"]
        super().stop()

    def start(self) -> None:
        """Start the unit, and those that systemd has stopped with it, as ``systemctl restart`` does."""
        super().start()
        if self._dependants:
            self._systemctl("start", "--no-block", "--", *self._dependants)


class InstalledNode(ServiceProcesses):
    """The node of an installed unit. ``found``: what it has said of itself and of its cluster."""

    def __init__(self, definition: Definition, unit: Unit, found: Found, **files: t.Any) -> None:
        super().__init__(definition, InstalledProvider(definition), **files)
        self.unit, self.found = unit, found

    def nodes(self) -> Stop:
        stop, found = super().nodes(), self.found
        size = found.running_size or stop.cluster_size
        has_gossip = found.answers and (found.answers.gossip or found.answers.lets_gossip_hang)
        if not size and (has_gossip or found.size > 1):
            size = found.size
        nodes = (frozenset().union(found.own_addresses, *stop.nodes),) if stop.nodes else ()
        return replace(stop, nodes=nodes, cluster_size=size or None)

    def find_with_same_files(self) -> list[int]:
        """Leave out the nodes of other units: they can share a file, and differ in their variables or arguments."""
        found = []
        for pid in super().find_with_same_files():
            unit = procfs.unit(pid)
            if unit in ("", f"{self.definition.name}.service") or foreign_unit.explain_sharing(unit, pid):
                found.append(pid)
        return found

    def _list_files(self, pid: int) -> list[Path]:
        return [Path(self.config)] if self.config and pid == self.provider.pid() else []

    def find_restart_reasons(self, pid: int) -> list[str]:
        started = procfs.started_at(pid) or float("inf")
        home = os.path.dirname(os.path.realpath(self.definition.program))
        paths = [*self.unit.sources, *map(Path, keyed.list_json_files(self.definition.traits, home))]
        reasons = super().find_restart_reasons(pid)
        for path in paths:
            if procfs.is_later(path, started):
                reasons.append(f"{path} was written after pid {pid} was started")
        return reasons


class InstalledControl(Control):
    """``find_peers`` finds the cluster again after a start, when the node itself can be asked."""

    running: InstalledNode

    def __init__(
        self, running: InstalledNode, find_peers: t.Callable[[], tuple[Found, Peers | None]], **given: t.Any
    ) -> None:
        super().__init__(running, **given)
        self._find_peers = find_peers

    def find_obstacles(self, occasion: Occasion) -> list[str]:
        problems = super().find_obstacles(occasion)
        effective = self.running.effective
        if not effective:
            return problems
        if not self._may_lack_files:
            problems += self._check_access(effective)
        if occasion is Occasion.RESTART:
            problems += self._compare_data(effective)
            problems += self._compare_version()
            problems += self._compare_membership(effective)
        return problems

    def _check_access(self, effective: Effective) -> t.Iterator[str]:
        """Report a certificate or a key that root can read, and the node cannot."""
        user, group = self._definition.user, self._definition.group
        for path in (readiness.get_tls_identity(effective) or ())[:2]:
            if user and path and accounts.is_denied(path, user, group):
                yield f"the account {user} cannot read {path}; give the file that account's group"

    def _compare_data(self, effective: Effective) -> t.Iterator[str]:
        place = data.make_place(effective, self.running.config)
        used = next(filter(None, map(data.used_by, self.running.pids())), None)
        if used and data.find_losses(place, None, [used]):
            coming = "in memory" if place.in_memory else f"in {place.db}"
            yield (
                f"its data are in {used}, but it would start with another database {coming}; set the option back, or "
                "stop the node, move the data, and start it"
            )

    def _compare_version(self) -> t.Iterator[str]:
        answers = self.running.found.answers
        if answers and is_older_series(self.running.options.version, answers.version):
            yield (
                f"it runs {answers.version}, but {self.running.options.version} is installed, and an older series may "
                f"be unable to open its data; install {answers.version} again"
            )

    def _compare_membership(self, effective: Effective) -> t.Iterator[str]:
        """Report the changes with which the node would not be seen to rejoin its cluster."""
        size, answers = self.running.nodes().cluster_size or 1, self.running.found.answers
        if size > 1 and effective.value("ClusterSize") == 1:
            yield f"it is one of {size} nodes, but would start as a cluster of one; set ClusterSize: {size}"
        if not answers or not self._cluster or self._cluster.override:
            return
        contact = readiness.make_contact(effective)
        if (contact.certificate is not None) != answers.has_tls:
            yield "it would not rejoin, because Insecure has changed; stop all nodes, and then start them"
        key = addresses.find_gossip_address(effective.by_name, lists_clients=False)
        known = self.running.found.own_addresses
        is_chosen_by_node = key.host in ("0.0.0.0", "::") and key.port in {address.port for address in known}
        if known and key not in known and not is_chosen_by_node:
            yield f"it is known as {self.running.found.own}, but would come back as {key}; {_IN_TWO_STEPS}"

    def begin(self, result: Outcome, permitted: Permission) -> None:
        super().begin(result, permitted)
        if not result.seen and not self._check_mode:
            self._wait_until_in_sync(result)

    def _wait_until_in_sync(self, result: Outcome) -> None:
        """Wait as after a restart, so that the next host can stop. The first node of a stopped cluster cannot."""
        self.running.found, peers = self._find_peers()
        if not peers or not peers.targets or peers.size <= 1:
            return
        own = self.running.nodes()
        watch = Watch(address for known in own.nodes for address in known)
        if not wait_until(lambda: peers.sweep().master, bool, timeout_s=peers.wait_s).ok:
            result.warnings.append(f"{self.name} was started, but its cluster has no leader yet")
            return

        def look() -> t.Any:
            cluster = peers.sweep()
            watch.add(cluster, time.monotonic())
            return cluster

        comeback = Comeback(own, (), look, watch, stall_s=peers.stall_s, calm_s=peers.calm_s)
        comeback.wait(peers.name, self._check_exits, self.measure_work)

    def _reload(self, result: Outcome, pid: int | None) -> None:
        if not self._check_mode:  # for the record of the reload; a start by anyone else has not made it
            provide_run_dir(self._definition)
        super()._reload(result, pid)

    def _let_in(self, result: Outcome, *, runs: bool = False) -> t.Any:
        return contextlib.nullcontext(False) if self._definition.is_foreign else super()._let_in(result, runs=runs)

    def _note_data(self, result: Outcome, timeout_s: float = 0.0) -> None:
        if not self._definition.is_foreign:
            super()._note_data(result, timeout_s)
