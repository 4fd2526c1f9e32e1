# SPDX-License-Identifier: GPL-3.0-or-later
"""The only file of the simulation that imports the product. It stands in for Ansible, the network and the services."""

from __future__ import annotations

import contextlib
import functools
import itertools
import json
import os
import re
import tempfile
import types
import typing as t
from pathlib import Path
from unittest import mock

from ansible import constants

from ansible_collections.eventstore.cluster.plugins.action import es_step
from ansible_collections.eventstore.cluster.plugins.module_utils.common import data_files, dry_runs
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker, identity
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import (
    background,
    last_verification,
    verifier,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host import calls, procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import lookup, node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import (
    messages,
    nodes,
    refusals,
    sites,
    steps,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous, results
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    host_setup,
    layout,
    node_upload,
    segment_list,
    settings,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import job_lock
from ansible_collections.eventstore.cluster.plugins.modules import es_backup
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs, terminal
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import (
    backups,
    channels,
    restore_commands,
    transfer,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import promote, repair, restore_host, summary
from tests.doubles import directory_rclone
from tests.doubles.calls import call_here
from tests.faults.simulation import gossip, playbooks
from tests.faults.simulation.cluster import Cluster
from tests.faults.simulation.machines import Machines
from tests.faults.simulation.node import Node
from tests.faults.simulation.playbooks import Task, Values
from tests.faults.simulation.storage import KEEP_DAYS, Storage

NAME = "orders"
CONTESTED = "backup-contested"
RESERVE_BYTES = node_copy.RESERVE_BYTES  # that must stay free on a data disk
_MODULES: dict[str, t.Callable[[Values, bool], Values]] = {
    "es_backup": lambda given, check: node_upload.run(_fill(es_backup.ARGUMENTS, given), check=check),
    "es_step": lambda given, _check: calls.serve(given["call"]),
}
_WITHOUT_DATA = ("es_step", "set_fact", "debug", "quorum")  # tasks and roles that change no database


class Again(t.NamedTuple):
    """A remedy: the same command with more ``variables``, and ``without`` one."""

    variables: t.Mapping[str, str]
    without: str


class Status(t.NamedTuple):
    """What playbook status says of the repository. ``at_risk_s``: None if it promises nothing."""

    code: str
    at_risk_s: int | None


class Listing(t.NamedTuple):
    """What playbook backups calls restorable in the repository. ``logs``: the latest, or the competing ones."""

    logs: list[str]
    backups: list[str]
    spans: list[Values]


class Failure(Exception):
    """A playbook has failed, with these problem codes, and suggests these ``commands``."""

    def __init__(self, result: Values) -> None:
        super().__init__(result.get("msg"))
        self.codes = set(result.get("codes") or ())
        commands = (command for remedy in result.get("remedies", ()) for command in remedy["commands"])
        self.commands = [Again(it["variables"], it.get("without", "")) for it in commands if it.get("again")]


class Round(t.NamedTuple):
    """What a continuous backup says. ``is_defect``: it works, but a restore would not get its segments."""

    code: str
    text: str
    is_defect: bool


class Services(t.Protocol):
    def begin_task(self) -> None:
        """Learn that the playbook is between two tasks, where another run can overtake it."""

    def announce(self, step: str) -> None:
        """Learn that a step of the playbook is about to run on a host."""

    def stop(self, node: Node) -> None: ...

    def start(self, node: Node) -> None: ...


class Product:
    """``output``: what it has shown the operator. ``has_streams``: hosts copy from each other directly.

    ``planned_voters``: the hosts to which the inventory gives a vote. ``last_upload``: when it last stored a file.
    """

    def __init__(self, cluster: Cluster, machines: Machines, output: list[str], storage: Storage | None) -> None:
        self.cluster, self.machines, self.output, self.storage = cluster, machines, output, storage
        self._uploaders: dict[Node, continuous.Uploader] = {}
        self._backup_requests: list[Node] = []
        self.has_streams, self.last_upload, self.run_count = True, 0, 0
        self.planned_voters = {node.host for node in cluster.nodes if node.is_voter}

    @contextlib.contextmanager
    def install(self, directory_segments: int) -> t.Iterator[None]:
        display = types.SimpleNamespace(display=lambda text, **_how: self.output.append(f"    {text}"), verbosity=1)
        run_ids = (f"{number * 0x9E3779B97F4A7C15 % 2**64:016x}" for number in itertools.count(1))  # in no order
        replacements: list[tuple[object, str, object]] = [
            (constants, "DEFAULT_LOCAL_TMP", self.machines.controller),
            (terminal, "Display", lambda: display),
            (terminal, "name_callback", lambda: "default"),
            (procfs, "all_pids", lambda: iter(())),
            (job_lock.Exclusive, "held", lambda *_given: contextlib.nullcontext(lambda: None)),
            (transfer, "Machine", lambda action: transfer.End(action.target, channels.Here)),
            (transfer, "reach", lambda _action, host: transfer.End(host, channels.Here) if self.has_streams else None),
            (repair, "visit_host", lambda action, host: contextlib.nullcontext(action.visit(host))),
            (messages, "describe_connection", lambda _plan: []),
            (layout, "make_run_id", lambda: next(run_ids)),
            (segment_list, "DIRECTORY_SEGMENTS", directory_segments or segment_list.DIRECTORY_SEGMENTS),
            (continuous, "threading", types.SimpleNamespace(Thread=_InlineThread)),
            (tempfile, "tempdir", self.machines.controller),
            # Only for speed: a fifth of the time went into mount tables, and most of the memory into buffers.
            (locations, "is_inside", lambda inner, outer: f"{inner}/".startswith(f"{outer}/")),
            (background, "BLOCK_BYTES", 16384),
        ]
        with contextlib.ExitStack() as stack:
            for owner, name, replacement in replacements:
                stack.enter_context(mock.patch.object(owner, name, replacement))
            stack.enter_context(mock.patch.dict(os.environ, TMPDIR=self.machines.controller))
            stack.enter_context(self.connect())
            yield

    @contextlib.contextmanager
    def connect(self) -> t.Iterator[None]:
        """Let the product see the servers of this cluster, and of no other."""
        with (
            mock.patch.object(procfs, "find_writers", self._find_writers),
            mock.patch.object(sweep.Sweeper, "sweep", lambda _self, asked, **_how: list(map(self._answer, asked))),
            directory_rclone.install(self._request, self.storage.archived if self.storage else ()),
        ):
            yield

    def _request(self, kind: str, path: str) -> None:
        assert self.storage
        self.storage.count_request(kind, path)
        if kind == "put":
            self.last_upload = self.machines.now

    def _find_writers(self, directory: str, _pids: object) -> dict[int, list[str]]:
        return {1: ["writer.chk"]} if any(node.db == str(directory) for node in self.cluster.running) else {}

    def _answer(self, request: sweep.Request) -> sweep.Result:
        body = gossip.answer(self.cluster, request[0].host, request[1], self.machines.now)
        return sweep.Result(body, "" if body else "refused", status=200 if body else 0, time=self.machines.now)

    def describe_cluster(self) -> Values:
        endpoints = []
        for node in self.cluster.present:
            address = f"{gossip.find_address(self.cluster, node)}:{gossip.PORT}"
            endpoints.append({"name": f"{node.host}/db", "host": node.host, "kind": "database", "address": address})
        return {"name": NAME, "endpoints": endpoints, "cluster_size": self.cluster.size, "tls": None}

    def note_start(self, node: Node) -> None:
        """Mark the data of a node that has started empty, as es_service does."""
        if not history_marker.read_mark(node.db):
            marks = filter(None, (history_marker.read_mark(other.db) for other in self.cluster.running))
            history = next((mark.history for mark in marks), identity.ORIGINAL)
            history_marker.record(node.config, node.db, history_marker.make_mark(history, node.release.version))
        history_marker.note_directory(node.config, node.db)

    def note_scavenge(self, node: Node) -> None:
        scavenge.Machine({"data": node.db, "cluster": self.describe_cluster()}).note_end()

    def is_in_operation(self, node: Node) -> bool:
        """Tell whether an interrupted playbook has to be finished for this node."""
        return bool(holds.read(node.config).facts())

    def verify(self, node: Node, *, skips_recent: bool = False) -> list[str]:
        """List the corrupt files of a node, and store that result."""
        return list(verifier.Verification(Path(node.db)).run(skips_recent=skips_recent))

    def back_up(self, node: Node, keep: int, **more: object) -> Values:
        given = {"name": f"{node.host}/db", "data": node.db, "path": node.backups, "keep": keep, **more}
        return _require_success(_run_module("es_backup", {**given, "cluster": self.describe_cluster()}))

    def set_up_repository(self) -> None:
        """Give each host the settings of the repository, if there is one, as playbook site does."""
        self.forget_uploaders()
        if self.storage:
            wanted = settings.Settings(self.storage.location, keep_days=KEEP_DAYS)
            leave = host_setup.SetupPermissions(creates=not self.storage.root.exists())
            for node in self.cluster.present:
                host_setup.set_up(wanted, NAME, Path(_locate_settings(node)), leave, check=False)

    def upload(self, node: Node, keep: int, **more: object) -> str:
        """Back up to the repository, and expire. Return the name. ``keep``: the local backups, 0 to make none."""
        made = self.back_up(node, keep or 1, repository=_locate_settings(node), local=bool(keep), **more)
        return str(made["uploaded"])

    def read_status(self, node: Node) -> Status:
        protection = call_here(stored_task.check_protection, _locate_repository(node), node.db)
        protection = protection._replace(is_on_host=False)  # the directory stands for a bucket
        facts = backups.summarize(self._describe_jobs(), [], is_scheduled=True, protection=protection)
        promise = re.search(r"at most (\d+) s", " ".join(fact.value for fact in facts))
        code = protection.problem.code if protection and protection.problem else ""
        return Status(code, int(promise[1]) if promise else None)

    def read_metric(self) -> float | None:
        """Return the highest age of the last upload, on which the alert depends."""
        hosts = [found["last"] for found in self._describe_jobs().values()]
        return max((last["uploaded"]["age"] for last in hosts if "uploaded" in last), default=None)

    def _describe_jobs(self) -> dict[str, Values]:
        return {node.host: results.describe_jobs(node.db) for node in self.cluster.present}

    def list_repository(self, node: Node) -> Listing:
        stored = call_here(stored_task.check_stored, _locate_repository(node))
        if stored["error"]:
            return Listing([], [], [])
        names = [row.name for row in backups.list_rows({}, stored=stored) if row.sent == "yes"]
        lines = [*backups.describe_stored(stored), *(problem.hint for problem in backups.find_stored_problems(stored))]
        return Listing(sorted({*re.findall(r"backup_name=([\w-]+)", " ".join(lines))}), names, stored["spans"])

    def list_commands(self, node: Node) -> list[str]:
        """Return the commands of playbook backups."""
        stored = call_here(stored_task.check_stored, _locate_repository(node))
        return restore_commands.format_commands({"cluster_name": NAME}, lookup.Places({}), stored)

    def upload_log(self, node: Node) -> Round | None:
        """Let the continuous backup of a host do one round."""
        if node not in self._uploaders:
            self._uploaders[node] = continuous.Uploader(
                Path(node.db),
                functools.partial(self._read_role, node),
                functools.partial(node_upload.open_stored, _locate_settings(node), NAME),
                functools.partial(self._backup_requests.append, node),
                node=f"{node.host}/db",
            )
        outcome = self._uploaders[node].run_round()
        return outcome and Round(*outcome, outcome.code == "backup-needed")

    def _read_role(self, node: Node) -> continuous.Role | None:
        cluster = self.cluster
        if not (node.runs and cluster.leader and not node.lags):
            return None
        last_commit = cluster.ledger.current.records[-1].position if len(cluster.nodes) > 1 else None
        term = continuous.Term(str(node.starts), str(node.data.epochs[-1].position))
        return continuous.Role(node is cluster.leader, term, last_commit)

    def forget_uploaders(self) -> None:
        """Restart the continuous backup of each host."""
        self._uploaders.clear()

    def take_backup_request(self) -> bool:
        """Tell whether a continuous backup has started the backup job since the last call."""
        has_asked = bool(self._backup_requests)
        self._backup_requests.clear()
        return has_asked

    def restore(self, services: Services, options: Values) -> None:
        """Run the playbook as with --forks 1."""
        run = _Run(self, services, "restore", options)
        run.play.run(playbooks.load("restore.yml")[-1]["tasks"], run.play.hosts)

    def repair(self, services: Services, options: Values, node: Node) -> None:
        """Run the playbook's turn for one node."""
        run = _Run(self, services, "repair", options)
        variables = run.play.collect_variables(node.host)
        found = run.perform(Task("es_step", {"run": "repair.examine"}, node.host, variables, False))
        if found["down"] or found["running"]:
            run.play.hostvars[node.host]["__repair_node"] = "db"
            run.play.run(playbooks.load("tasks/repair_node.yml"), [node.host])

    def promote(self, services: Services, options: Values) -> None:
        run = _Run(self, services, "promote", options)
        run.play.run(playbooks.load("promote.yml")[-1]["tasks"], run.play.hosts)


class _InlineThread(t.NamedTuple):
    """Does its work at the start, so that a seed always gives the same history."""

    target: t.Callable[..., None]
    args: tuple[object, ...]
    daemon: bool

    def start(self) -> None:
        self.target(*self.args)


def _locate_repository(node: Node) -> stored_task.Access:
    return stored_task.Access(NAME, _locate_settings(node))


def _locate_settings(node: Node) -> str:
    return f"{node.home}/repository.json"


class _Run:
    """One run of a playbook."""

    def __init__(self, product: Product, services: Services, playbook: str, options: Values) -> None:
        self.product, self._services, self._playbook, self._options = product, services, playbook, options
        self.nodes = {node.host: node for node in product.cluster.present}
        self.plan = self._make_plan()
        product.run_count += 1
        self._owner = f"operator@controller:{product.run_count}:simulation"
        self._directory, self._last_task = tempfile.mkdtemp(dir=product.machines.controller), object()
        hostvars: dict[str, Values] = {}
        for host, node in self.nodes.items():
            hostvars[host] = {"preflight_look": _look(node), "eventstore_backup_dir": node.backups, "ansible_facts": {}}
        seen = identity.index_seen_nodes({host: own["preflight_look"] for host, own in hostvars.items()})
        _refuse(holds.find_foreign_holds(seen, playbook, lambda _owner: False))
        fetch = f"{product.machines.controller}/fetched"
        common: Values = {"preflight_plan": self.plan, "services_hold": playbook, "eventstore_backup_fetch": fetch}
        common |= {"ansible_check_mode": False, "ansible_play_batch": list(self.nodes), "ansible_forks": 1}
        if product.storage:
            common["eventstore_backup_repository"] = product.storage.location
        hostvars.update({host: {} for host in self.plan["lost"]})
        self.play = playbooks.Play(list(self.nodes), hostvars, {**common, **options}, self.perform)

    def _make_plan(self) -> Values:
        hosts: dict[str, Values] = {}
        cluster = self.product.describe_cluster()
        for node in self.product.cluster.nodes:
            role = "voting" if node.host in self.product.planned_voters else "replica"
            own = {"name": "db", "service": "db", "role": role, "config": node.config, "environment": {}}
            software = {"home": f"{node.home}/software", "executable": "kurrentd"}
            hosts[node.host] = {"platform": "linux", "manager": None, "software": software, "config_dir": node.home}
            hosts[node.host] |= dict.fromkeys(("user", "group", "run_dir", "timeout", "leaving"))
            hosts[node.host]["nodes"] = [{**own, "options": {"Db": node.db}, "directories": []}]
        lost = [host for host in hosts if host not in self.nodes]
        version = self.product.cluster.nodes[0].release.version
        plan = {"cluster_name": NAME, "cluster": cluster, "version": version, "hosts": hosts, "lost": lost}
        return {**cluster, **plan, "dns": None, "provider": "process"}

    def perform(self, task: Task) -> Values:
        node = self.nodes[task.host]
        this_task = (task.name, task.arguments, task.variables.get("__job_task"), task.variables.get("promotion_step"))
        if this_task != self._last_task:
            self._last_task = this_task
            self._services.begin_task()
        constants.DEFAULT_LOCAL_TMP = self._directory  # type: ignore[attr-defined]
        if task.name == "services":
            self.control(node, task.arguments.get("services_state", "started"), is_dry_run=task.is_dry_run)
        elif task.name == "preflight":
            self.play.hostvars[task.host]["preflight_look"] = _look(node)
        elif task.name == "es_step":
            task = task._replace(arguments=playbooks.render(task.arguments, task.variables))
            job = task.arguments["run"].partition(".")[0]
            if job == "access":  # the simulated nodes have no users
                return {}
            return {"restore": self._restore, "repair": self._repair}.get(job, self._promote)(task)
        elif task.name not in _WITHOUT_DATA:
            raise LookupError(f"the playbook has a new task {task.name}: handle it here, or add it to _WITHOUT_DATA")
        return {}

    def _restore(self, task: Task) -> Values:
        """Run a step of restore. The checks of the hosts and of the subscriptions are left out."""
        if task.arguments["run"] == "restore.inspect":
            return _look(self.nodes[task.host])
        return {} if task.arguments.get("step") == "warn" else _require_success(self.act(task._replace(name="restore")))

    def _repair(self, task: Task) -> Values:
        step = task.arguments["run"].partition(".")[2]
        if step not in ("stop", "require_intact"):  # the stop announces itself, and the other only reads a note
            self.announce(step)
        return _require_success(self.act(task._replace(name="repair")))

    def _promote(self, task: Task) -> Values:
        """Run a step of promote. The fence, the waits and the checks of the hosts are left out."""
        job, _dot, name = task.arguments["run"].partition(".")
        step, node = task.arguments.get("step", name), self.nodes[task.host]
        if step in ("write", "write_files", "redeploy"):
            node.is_voter = task.host in self.product.planned_voters
            return {}
        if job != "promote" or step in ("choose_fence", "fence", "await_log", "finish"):
            return {}
        if step in ("hold", "stop"):
            _require_success(self.act(task._replace(name="promote", arguments={"run": "promote.require_as_seen"})))
        if step in ("hold", "stop", "start"):
            self.control(node, "started" if step == "start" else "stopped", is_dry_run=task.is_dry_run)
        else:
            self.announce(step)
            return _require_success(self.act(task._replace(name="promote")))
        return {}

    def announce(self, step: str) -> None:
        self._services.announce(step)

    def control(self, node: Node, state: str, *, is_dry_run: bool, arguments: Values | None = None) -> None:
        if owner := runs.find_hold_owner(node.host):
            _refuse(filter(None, [holds.check_own(holds.read_hold(node.config), owner, node.host)]))
        if state == "stopped" and not is_dry_run:
            self._services.announce("stop")
            holds.acquire(node.config, self._playbook, self._owner, arguments=arguments or {"stop_cluster": NAME})
            runs.note_hold(node.host, "db", self._owner)
            self._services.stop(node)
        elif not is_dry_run:
            self._services.announce("start")
            holds.release(node.config)
            runs.note_hold(node.host, "db", "")
            self._services.start(node)

    def act(self, task: Task) -> Values:
        try:
            return _STAND_INS[task.name](self, task).act()
        except TaskFailure as failure:
            return {**failure.result, "failed": True, "msg": failure.text}
        except EventStoreError as error:
            return {"failed": True, **error.facts()}


class _Action:
    """Gives an action plugin what Ansible would, and runs its modules in this process."""

    is_on_windows = False
    act: t.Callable[[], Values]

    def __init__(self, run: _Run, task: Task) -> None:
        self._run, self._given, self.variables, self.plan = run, task, task.variables, run.plan
        self._task = types.SimpleNamespace(
            args=task.arguments, check_mode=task.is_dry_run, delegate_to=None, ignore_unreachable=False
        )
        self._templar = types.SimpleNamespace(template=lambda value, **_how: value)

    def visit(self, host: str) -> _Action:
        return type(self)(self._run, self._given._replace(host=host, variables=self._run.play.collect_variables(host)))

    def validate_argument_spec(self, spec: Values, **_rules: object) -> tuple[None, Values]:
        return None, _fill(spec, self._task.args)

    def run_module(self, arguments: Values) -> Values:
        return _run_module(self._given.name, arguments, check=self._given.is_dry_run)

    def run_step(self, name: str, arguments: Values, *, check: bool = False) -> Values:
        task = self._given._replace(name=name, arguments=arguments, is_dry_run=check or self._given.is_dry_run)
        return self._run.act(task) if name in _STAND_INS else _run_module(name, arguments, check=task.is_dry_run)


class _Promotion(_Action, es_step.ActionModule):  # type: ignore[misc]  # its stand-ins have narrower types
    """Decides from the logs and the roles, and calls the functions for a host in this process."""

    def act(self) -> Values:
        if self._task.args["run"] == "promote.decide":
            return self._decide(is_stopped=self._task.args.get("is_stopped", False))
        return es_step.ActionModule.act(self)

    def call(self, function: t.Any, /, *arguments: object, **keywords: object) -> t.Any:
        result = _require_success(_run_module("es_step", {"call": calls.pack(function, arguments, keywords)}))
        return calls.unpack(self.host, function, result)

    def _decide(self, *, is_stopped: bool) -> Values:
        cluster, found = self._run.product.cluster, []
        for host, node in self._run.nodes.items():
            hold, log = holds.read_hold(node.config), notes.need(promote.OBSERVED.of(host)).log
            answer: Values = {"runs": node.runs, "state": gossip.find_state(cluster, node) if node.runs else ""}
            answer["leader"] = cluster.leader.host if node.runs and cluster.leader else ""
            is_to_vote = host in self._run.product.planned_voters
            found.append(
                nodes.FailoverNode(host, is_to_vote, node.is_voter, log, cluster.size, is_held=bool(hold), **answer)
            )
        divided = sites.divide(found, ())
        request = steps.Request(NAME, cluster.size, self.plan["lost"], typed={"stop_cluster": NAME})
        _refuse(filter(None, [refusals.find_refusal(divided, request)]))
        return dict(promote.conclude(self, divided, request, is_stopped=is_stopped))


class _Restore(_Action, es_step.ActionModule):  # type: ignore[misc]  # as above
    """Has the hosts and the services of the simulation."""

    def act(self) -> Values:
        def coordinate(task: t.Any, run: t.Any, step: str, real: t.Any = restore_host.coordinate) -> t.Any:
            self._run.announce(step)
            return real(task, run, step)

        def show_summary(_task: object, *, lines: list[str]) -> None:
            """Print only what the restore adds, because no wait has prepared the rest."""
            for line in lines:
                terminal.show(line)

        with (
            mock.patch.object(restore_host, "coordinate", coordinate),
            mock.patch.object(summary, "show", show_summary),
            mock.patch.object(summary, "finish") as wait,
        ):
            wait.return_value.to_result.return_value = {}
            return es_step.ActionModule.act(self)

    def call(self, function: t.Any, /, *arguments: object, **keywords: object) -> t.Any:
        if self.is_dry_run:
            dry_runs.require_harmless(function, keywords)
        result = _run_module("es_step", {"call": calls.pack(function, arguments, keywords)})
        if result.get("failed"):
            raise ModuleFailed(result)
        return calls.unpack(self.host, function, result)

    def run_step(self, name: str, arguments: Values, *, check: bool = False) -> Values:  # type: ignore[override]
        assert name == "es_service"
        typed = dict(TaskContext.read(arguments).hold_arguments)
        self._run.control(self._run.nodes[self.host], arguments["state"], is_dry_run=check, arguments=typed)
        return {}


class _Repair(_Action, es_step.ActionModule):  # type: ignore[misc]  # as above
    """Calls the functions for any host in this process."""

    act = es_step.ActionModule.act

    def call_on(self, host: str, function: t.Any, /, *arguments: object, **keywords: object) -> t.Any:
        result = _run_module("es_step", {"call": calls.pack(function, arguments, keywords)})
        if result.get("failed"):
            raise ModuleFailed(result)
        return calls.unpack(host, function, result)

    def run_step(self, name: str, arguments: Values, *, check: bool = False) -> Values:  # type: ignore[override]
        assert name == "es_service"
        self._run.control(self._run.nodes[self.host], arguments["state"], is_dry_run=check)
        return {}


_STAND_INS: dict[str, type[_Action]] = {"promote": _Promotion, "restore": _Restore, "repair": _Repair}


def _look(node: Node) -> Values:
    """Return what preflight would report of a host."""
    seen = {"name": "db", **holds.read(node.config).facts()}
    if os.path.exists(f"{node.db}/{data_files.WRITER}"):
        seen |= {
            **history_marker.read(node.config, node.db).facts(),
            "verification": last_verification.describe(Path(node.db)) or {},
        }
    deployed = {"name": "db", "config": node.config, "db": node.db, "index": None, "log": None, "archive": False}
    return {"nodes": [seen], "deployed": {"nodes": [{**deployed, "is_ours": True}]}}


def _run_module(name: str, arguments: Values, *, check: bool = False) -> Values:
    """Run a module. Its arguments and its result pass through JSON, as on the way to and from a host."""
    try:
        result = _MODULES[name](json.loads(json.dumps(arguments)), check)
    except EventStoreError as error:
        result = {"failed": True, **error.facts()}
    except OSError as error:
        result = {"failed": True, "msg": str(error)}
    return dict(json.loads(json.dumps(result)))


def _fill(spec: Values, given: Values) -> Values:
    """Add the defaults of an argument spec."""
    filled = {name: option.get("default") for name, option in spec.items()} | given
    for name, option in spec.items():
        if "options" in option and filled[name] is not None:
            filled[name] = _fill(option["options"], filled[name])
    return filled


def _refuse(problems: t.Iterable[Problem]) -> None:
    for problem in problems:
        raise Failure({"msg": problem.text, "codes": [problem.code]})


def _require_success(result: Values) -> Values:
    if result.get("failed"):
        raise Failure(result)
    return result
