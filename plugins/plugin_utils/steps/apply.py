# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook apply, in their order. All but the last come before any change."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from ...module_utils.cluster.admin.definitions import DEPLOY_OPTION, VersionRefusal
from ...module_utils.common.errors import SEE_STATUS, ConfigError, Playbook, Problem, ProblemFacts, Remedy
from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.fence.record import list_own_nodes
from ...module_utils.deploy.reports import overview
from ...module_utils.deploy.reports.result import Result
from ...module_utils.host.coordination import Note, Notes
from ...module_utils.service.result_types import AnyResult
from ..common import admin_login, modules
from ..common.action import TaskFailure
from ..common.remote import notes
from ..deploy import access, agenda, first_passwords
from ..deploy.agenda import Agenda, Part
from . import (
    apply_checks,
    apply_restarts,
    backlogs,
    definitions,
    empty_start,
    node_certificates,
    planning,
    preflight,
    report,
    site_look,
    upgrade_run,
)
from .apply_checks import First

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import GossipFacts
    from ...module_utils.config.state_types import HostStates
    from ..common.step import StepResult, Task

_TURNS = "one at a time; writes pause while the leader changes"
_UNCHANGED = "Nothing was changed:"


@dataclass(frozen=True)
class _Checked:
    """What the checks of all hosts have found. ``obstacles`` and a backlog matter only if a node has to restart."""

    first: First
    is_dry_run: bool
    obstacles: t.Sequence[ProblemFacts]
    has_backlog: bool

    @property
    def must_know_restarts(self) -> bool:
        """Otherwise it is cheaper, and soon enough, to learn of them from playbook site."""
        return self.is_dry_run or bool(self.obstacles) or self.has_backlog


class _Foreseen(t.NamedTuple):
    """``reasons``: why the host will need a restart. ``new_root``: a CA that its clients may not trust."""

    reasons: t.Sequence[str] = ()
    new_root: str = ""


class _CompareOptions(t.TypedDict):
    run: t.Literal["apply.compare"]
    will_restart: bool


class _Compared(AnyResult):
    could_ask: bool
    users: list[str]
    definitions: str


_COMPARE = modules.Module[_CompareOptions, _Compared]("es_step")
_UPGRADE_NOTES: Notes[str] = Notes("note of an upgrade")
_CHECKED: Note[_Checked] = Note("checked for apply")
_FORESEEN: Notes[_Foreseen] = Notes("foreseen")


def inspect(task: Task) -> StepResult:
    """Inspect the host as playbook site does, and read the note of an unfinished upgrade."""
    look = preflight.inspect_host(task, certificates=True)
    may_have_note = task.is_on_windows or look.get("has_upgrade_note")
    if may_have_note and task.host_plan["nodes"] and list_own_nodes(look):
        task.variables["preflight_look"] = look  # in place of one that an earlier playbook has registered
        found = upgrade_run.inspect_host(task, with_indexes=False)
        notes.keep(_UPGRADE_NOTES.of(task.host), found.traces["note"])
    return look


def check(task: Task) -> StepResult:
    """Judge all hosts together, and find what would forbid a restart."""
    _require_all_hosts(task)
    apply_checks.refuse_confirmations(task)
    looks = task.preflight_results
    apply_checks.refuse_unfinished_work(task, looks)
    upgrade_notes = [note for host in looks if (note := notes.recall(_UPGRADE_NOTES.of(host)))]
    first = apply_checks.choose_first(task, looks, upgrade_notes)
    if unverified := apply_restarts.check_filter(task, looks):
        raise TaskFailure.of([unverified.facts()], _UNCHANGED)
    has_backlog = bool(first.gossip["master"]) and backlogs.has_backlog(task)
    notes.keep(_CHECKED, _Checked(first, task.is_dry_run, _list_obstacles(task, looks), has_backlog))
    return {"ansible_facts": {"es_gossip": first.gossip}}


def _require_all_hosts(task: Task) -> None:
    known = task.variables
    if excluded := [host for host in task.plan["hosts"] if host not in known["ansible_play_hosts_all"]]:
        text = f"playbook apply works only on the whole cluster, and --limit excludes {', '.join(excluded)}"
        apply_checks.refuse(text, Remedy("To deploy some hosts", Playbook("site", limit=known["ansible_play_hosts"])))
    planning.refuse_failed_hosts(task, list(task.plan["hosts"]))


def _list_obstacles(task: Task, looks: HostStates) -> list[ProblemFacts]:
    obstacles = [problem for look in looks.values() for problem in look.get("full_disks", ())]
    if apply_restarts.is_outage(task.plan):
        restart = Playbook("rolling_restart", {"stop_cluster": task.plan["cluster_name"]})
        remedy = Remedy("At a quiet time", Playbook("site"), restart)
        outage = Problem(apply_checks.CODE, "no client can write while a node restarts", "", remedies=[remedy])
        obstacles.append(outage.facts())
    return obstacles


def foresee(task: Task) -> None:
    """Note what playbook site would do to a host that has been deployed."""
    look, checked = get_host_state(task.variables), notes.need(_CHECKED)
    if not list_own_nodes(look) or not task.host_plan["nodes"]:
        return
    new_root, reasons = "", []
    if task.host_plan["certificates"]:
        examined = site_look.recall_certificate(task)
        new_root = node_certificates.install(task, node_certificates.Order(), check=True, examined=examined).new_root
    if not checked.first.restarted:  # else the restarts of that playbook apply everything
        reasons = apply_restarts.list_reasons(task, must_know=checked.must_know_restarts)
    notes.keep(_FORESEEN.of(task.host), _Foreseen(reasons, new_root))


def decide(task: Task) -> StepResult:
    """Print the playbooks that are due, with their reasons and costs, and release the first."""
    planning.refuse_failed_hosts(task, list(task.plan["hosts"]))
    checked = notes.need(_CHECKED)
    foreseen = {host: notes.recall(_FORESEEN.of(host)) or _Foreseen() for host in task.plan["hosts"]}
    if root := next((each.new_root for each in foreseen.values() if each.new_root), ""):
        is_running = any(look.get("running") for look in task.preflight_results.values())
        remedy = Remedy("When they do", Playbook("renew_certificates" if is_running else "site"))
        apply_checks.refuse(f"all clients must first trust the new root CA, {root}", remedy)

    planned = _plan_restarts(task, checked, foreseen)
    will_restart = any(due.hosts for due in planned.due.values())
    comparison = _COMPARE({"run": "apply.compare", "will_restart": will_restart})
    compared = modules.require_success(comparison.run(task, check=True))
    planned.add(Part.SITE, _describe_site(task, checked.first, compared["users"]), task.plan["hosts"])
    if compared["definitions"]:
        planned.add(Part.DEFINITIONS, compared["definitions"])
    planned.has_changes = bool(compared["users"]) or not compared["could_ask"]  # site may finish the creation
    planned.released = planned.list_parts()[:1]
    agenda.store(planned)

    lines = [f"{number}. {due.playbook}: {due.reason}" for number, due in enumerate(planned.describe(), 1)]
    if checked.first.gossip["has_quorum"] and not (will_restart or checked.must_know_restarts):
        lines.append("rolling_restart follows if site finds a pending restart")
    report.tell(task, lines=[f"Due for {task.plan['cluster_name']}, in this order:", *lines])
    report.announce_result(task, Result(due=planned.describe()))
    return {"changed": task.is_dry_run and len(planned.due) > 1}  # not all of them get a dry run


def _plan_restarts(task: Task, checked: _Checked, foreseen: t.Mapping[str, _Foreseen]) -> Agenda:
    """Return an agenda with the playbooks that stop nodes, or refuse their restarts."""
    planned, first = Agenda(has_hooks_left=_has_hooks_left(task)), checked.first

    def add(part: Part, reason: str, hosts: t.Sequence[str]) -> None:
        if hosts:
            _require_restartable(task, checked, reason, hosts)
            reason += f". Restarts {', '.join(hosts)}, {_TURNS}"
        planned.add(part, reason, hosts)

    if first.part:
        add(first.part, first.reason, first.restarted)
    if restarting := [host for host, each in foreseen.items() if each.reasons]:
        reasons = dict.fromkeys(reason for host in restarting for reason in foreseen[host].reasons)
        add(Part.RESTART, "; ".join(reasons), restarting)
    elif planned.has_hooks_left:
        add(Part.RESTART, "finishes the hooks of an earlier run", [])
    return planned


def _has_hooks_left(task: Task) -> bool:
    """Tell whether the check of the hooks has found some of an earlier run. A dry run reports them as a change."""
    results = (task.variables["hostvars"][host].get("services_hooks") or {} for host in task.plan["hosts"])
    return any(result.get("is_unfinished") or result.get("changed") for result in results)


def _require_restartable(task: Task, checked: _Checked, reason: str, hosts: t.Sequence[str]) -> None:
    if checked.obstacles:
        raise TaskFailure.of(checked.obstacles, f"Nothing was changed, because a restart is due ({reason}):")
    if checked.has_backlog:  # now with the time to drain
        backlogs.protect(task, stopping=list(hosts))


def _describe_site(task: Task, first: First, user_changes: t.Sequence[str]) -> str:
    new, stopped = [], []
    for host, look in task.preflight_results.items():
        deployed = list_own_nodes(look)
        stopped += [f"{host}/{node['name']}" for node in deployed if not node["running"]]
        if task.plan["hosts"][host]["nodes"] and not deployed and first.part is not Part.SCALE:
            new.append(host)
    parts = ["writes what differs, and restarts nothing"]
    parts += [f"deploys {', '.join(new)}"] if new else []
    parts += [f"starts {', '.join(stopped)}"] if stopped else []
    return "; ".join([*parts, *(f"user {change}" for change in user_changes)])


def compare(task: Task, *, will_restart: bool) -> _Compared:
    """Return what would change of the ``users`` and the ``definitions``. ``decide`` runs this step in check mode.

    Refuse another password or default ACL: playbook site would fail on them at its end, and definitions set them.
    """
    first, users, defined = notes.need(_CHECKED).first, list[str](), ""
    can_ask = _can_ask(task, first.gossip)
    if can_ask and admin_login.has_own_users(task.plan):
        users, problems = access.update(task, task.login)
        if problems:
            raise TaskFailure.of([problem.facts() for problem in problems], _UNCHANGED)
    has_acl = access.has_acl_for_directory(task)
    if definitions.has_entries(task) or has_acl:
        defined = "is compared when the database answers"
        if can_ask:
            defined = _try_definitions(task, will_restart=will_restart, will_upgrade=first.part is Part.UPGRADE)
    return {"could_ask": can_ask, "users": users, "definitions": defined}


def _can_ask(task: Task, gossip: GossipFacts) -> bool:
    """Tell whether the database answers, and its creation is finished."""
    if not gossip["has_quorum"]:
        return False
    request = first_passwords.read_request(task) if admin_login.has_own_users(task.plan) else None
    return not (request and first_passwords.is_unfinished(task, request))


def _try_definitions(task: Task, *, will_restart: bool, will_upgrade: bool) -> str:
    """Say what playbook definitions will change. An entry may need an option or a version of the same merge."""
    try:
        changes = t.cast("list[str]", definitions.apply(task, keeps_acl=True)["changes"])
    except ConfigError as error:
        needs_option = will_restart and DEPLOY_OPTION in error.remedies
        if not (needs_option or (will_upgrade and isinstance(error, VersionRefusal))):
            raise
        return f"is compared after the restarts. At present, {error.where}: {error.problem}"
    return "; ".join(change for change in changes if not change.startswith("user "))  # site applies those


def conclude(task: Task) -> None:
    """Print one summary for all playbooks that have run."""
    planning.refuse_failed_hosts(task, list(task.plan["hosts"]))
    empty_start.refuse_if_awaiting(task)  # site has found backups in a repository that the hosts could not read before
    done, name = agenda.load(), task.plan["cluster_name"]
    parts = ", ".join(part.value for part in done.list_parts())
    would_run = f"{name}: {parts} would run (check mode)"
    if task.is_dry_run and done.due and done.gossip is None:  # that of playbook scale only lists its steps
        report.tell(task, lines=[would_run])
        report.write_result(task, Result(due=done.describe(), lines=[would_run]), is_last=True)
        return
    if done.gossip is None or not (task.is_dry_run or done.is_finished):
        raise TaskFailure.of([], f"Playbook apply has not finished for {name}.", [SEE_STATUS])
    lines = list(dict.fromkeys(line for of_part in done.lines.values() for line in of_part))
    is_idle, shown = done.list_parts() == [Part.SITE] and not done.has_changes, None
    if is_idle:  # in place of the line that says that site has run
        lines[-1:] = [f"{name}: nothing was due"]
    elif task.is_dry_run:
        lines.append(would_run)
    else:
        lines.append(f"{name}: is as the inventory says, after {parts}")
    if is_idle and done.gossip["healthy"]:
        shown = [*map(overview.Line, lines[:-1]), *overview.format_cluster_sentence(done.gossip, lines[-1])]
    told = report.Report(done.gossip, lines)
    report.publish(task, told, shown)
    remaining = done.describe() if task.is_dry_run and not is_idle else []
    report.write_result(task, report.describe(task, told)._replace(due=remaining), is_last=True)
