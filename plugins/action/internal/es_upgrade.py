# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_upgrade: connects the checks of an upgrade with the play's variables and the hosts."""

from __future__ import annotations

import contextlib
import functools
import os
import time
import typing as t
from datetime import datetime
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ...module_utils.cluster.admin.client import Unauthorized
from ...module_utils.cluster.gossip import default_password
from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.common import server_traits
from ...module_utils.common.errors import (
    EventStoreError,
    FormatError,
    GossipError,
    HostError,
    Playbook,
    Remedy,
    UpgradeError,
    read_remedy,
    split_list,
)
from ...module_utils.common.playbooks.table import REPORT
from ...module_utils.common.sentences import join_names
from ...module_utils.common.versions import Version
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database import old_index
from ...module_utils.deploy.plan.lost import list_lost
from ...module_utils.deploy.upgrade import configuration, encryption, matrix, routes, way_back
from ...module_utils.deploy.upgrade.briefing import Briefing
from ...module_utils.deploy.upgrade.new_appends import Search, find_new_appends
from ...module_utils.deploy.upgrade.note import SUFFIX, Note, format_note, parse_note
from ...module_utils.deploy.upgrade.obstacles import assessment
from ...module_utils.deploy.upgrade.projection_pause import BY_HAND, ProjectionPause
from ...module_utils.deploy.upgrade.turns import REGISTERED
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.migration import queries
from ...module_utils.recovery.migration.hosts import Login, Node, Request
from ...module_utils.service.units.planned import locate_data
from ...modules.internal.es_upgrade import ARGUMENTS
from ...plugin_utils.common.action import Arguments, HostAction, Result, TaskFailure
from ...plugin_utils.common.own_group import add_group_to_text
from ...plugin_utils.common.playbook_options import read_given
from ...plugin_utils.common.remote.logins import visit_host
from ...plugin_utils.common.terminal import show
from ...plugin_utils.deploy import upgrade_scan
from ...plugin_utils.deploy.upgrade_checks import Rollback, Upgrade
from ...plugin_utils.deploy.upgrade_nodes import Nodes
from ...plugin_utils.recovery import page_parts, page_upgrade
from ...plugin_utils.service.switchover import Operator

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost

# The variables in which the role registers the steps, and the check of the repository.
INSPECTED, REVIEWED, TURN, REPOSITORY = "upgrade_inspected", "upgrade_reviewed", "upgrade_turn", "upgrade_repository"
# An upgrade that another play has finished leaves its note. After so long, a fault is no longer blamed on it.
STALE_S = 7 * 86400
# Set by the playbook that has the step resume. Nothing would enable the projections again in an operator's own play.
RESUMES = "__rolling_upgrade_resumes"


class ActionModule(HostAction):
    """Runs one step of es_upgrade."""

    _params: Arguments

    def act(self) -> Result:
        self._params = self.read_arguments(ARGUMENTS)
        steps: dict[str, t.Callable[[], Result]] = {
            "inspect": self._inspect,
            "plan": self._plan,
            "review": self._review,
            "note": self._write_note,
            "turn": self._check_turn,
            "resume": self._resume,
            "finish": self._finish,
            "forget": self._run_on_host,
        }
        return {"changed": False, **steps.get(self._params["step"], super().act)()}

    def on_windows(self, host: WindowsHost) -> Result:
        from ...plugin_utils.windows import disk, files

        path, content, indexes = (self._task.args[name] for name in ("path", "content", "indexes"))
        opener = functools.partial(disk.open_directory, host)
        file = host.look(path)
        stored = file.content.decode("utf-8", "replace") if file else ""
        if self._params["step"] == "inspect":
            age_s = time.time() - datetime.fromisoformat(f"{file.written}+00:00").timestamp() if file else 0.0
            surveys = [old_index.try_survey(db, index, opener) for db, index in zip(self._task.args["data"], indexes)]
            return {"note": stored, "note_age_s": age_s, "indexes": surveys}
        has_removed = old_index.remove_old(indexes, opener, check_mode=host.check_mode)
        if not host.check_mode:
            if content:  # also the same again, which renews its age
                files.write(host, {path: content.encode()})
            elif stored:
                host.remove(path)
        return {"changed": stored != content or has_removed}

    def _run_on_host(self, content: str = "") -> Result:
        """Read or replace the note, which lies next to the configuration of the host's first node."""
        nodes = self.plan["hosts"][self.host]["nodes"]
        if not nodes:
            return {}
        places, step = [locate_data(node) for node in nodes], self._params["step"]
        may_rebuild = self._hop and old_index.may_rebuild(self._hop["from"], self._hop["to"])
        indexes = [place.index for place in places] if step == "forget" or (step == "inspect" and may_rebuild) else []
        data = [place.db for place in places]
        self._task.args.update(path=nodes[0]["config"] + SUFFIX, content=content, data=data, indexes=indexes)
        return super().act()

    def _inspect(self) -> Result:
        result = self._run_on_host()
        if self._hop and not self._goes_back and not result.get("failed"):
            seen = self.run_step("es_servers", {"nodes": self.plan["hosts"][self.host]["nodes"]})
            result |= {key: seen[key] for key in ("nodes", "noted")}
        return result

    def _review(self) -> Result:
        warnings: list[str] = []
        note = self._find_note(warnings)
        result: Result = {"warnings": warnings}
        if note and self._hop:
            warnings += [*self._review_indexes(), *self._warn_of_wrong_files()]
            if self._goes_back:
                rollback = self._make_rollback(note)
                result["position"] = rollback.review(self._search_log)
                warnings += rollback.warnings
            else:
                note = self._review_hop(note, warnings)
        disabled = self._review_projections(note, warnings)
        if note and disabled:  # an interrupted run has stopped them, so they were not seen to run
            note = note._replace(disabled=disabled, projections=sorted({*(note.projections or ()), *disabled}))
        elif note:
            note = note._replace(disabled=None)
        return {**result, "note": format_note(note) if note else "", "disabled": disabled}

    def _review_hop(self, note: Note, warnings: list[str]) -> Note:
        self._check_chunk_sizes()
        upgrade = self._make_upgrade(note)
        has_begun = self._has_begun
        note = upgrade.review(has_begun=has_begun)
        if assessment.is_checked(note.old):
            warnings += self._review_obstacles(note, has_begun=has_begun)
        if not has_begun and get_gossip(self.variables)["master"]:
            last = [result.get("noted", {}).get("last", {}) for result in self._collect(INSPECTED).values()]
            note = way_back.add_restore_point(note, last, time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))
        if self._hop["one_way"]:
            warnings += self._review_backups(note, has_begun=has_begun)
        warnings += upgrade.warnings
        return note

    def _review_projections(self, note: Note | None, warnings: list[str]) -> list[str]:
        """Return the projections that this run has to enable: those that it stops, and those of any earlier run."""
        names = self._recall_disabled()
        must_stop = note and self._stops_projections and note.projections != []
        unstopped = "The projections can fault unless they are stopped for this upgrade, and this run cannot stop them"
        if not self.variables.get(RESUMES):
            if must_stop:
                warnings.append(f"{unstopped}: only playbook rolling_upgrade does. {BY_HAND}")
            return []
        try:
            names.update(self._make_pause().list_running() if must_stop else ())
        except GossipError as error:
            if note and isinstance(error, Unauthorized):
                warnings += self._refuse_running_projections(note, error)
            warnings.append(f"{unstopped}: {error.problem}. {BY_HAND}")
        if names:
            show(
                f"These projections pause until the upgrade ends: {join_names(sorted(names))}. "
                "If the run is interrupted, repeat it to enable them"
            )
        return sorted(names)

    def _recall_disabled(self) -> set[str]:
        """Return the projections that an earlier run has left stopped. Refuse a play that would forget them."""
        notes = []
        for result in self._collect(INSPECTED).values():
            with contextlib.suppress(FormatError):  # there is no note, or _find_note has warned of it
                notes.append(parse_note(result.get("note", "")))
        names: set[str] = set()
        enabled_after = {note.new for note in notes if note.disabled == []}  # only one host records that
        for note in notes:
            if note.new not in enabled_after:
                names.update(note.disabled or ())
            if names and not self.variables.get(RESUMES):
                raise UpgradeError(
                    f"Nothing was changed, because the upgrade to {note.new} has yet to enable these projections: "
                    f"{join_names(sorted(names))}",
                    remedies=[routes.advise_to_finish(Version.parse(note.new))],
                )
        return names

    def _refuse_running_projections(self, note: Note, error: Unauthorized) -> list[str]:
        """Refuse to begin while projections run that cannot be stopped. A dry run, which needs no password, warns."""
        ignored = self._read_list(way_back.IGNORE)
        running = [name for name in note.projections or () if name not in ignored]
        if not running or self._has_begun:
            return []
        reason = f"{join_names(running)} must be stopped for this upgrade"
        if self._task.check_mode:
            return [f"A real run would be refused, because {reason}"]
        raise UpgradeError(
            f"Nothing was changed, because {reason}, and {error.problem}",
            hint=f"Set it, or stop them yourself. {BY_HAND}",
            remedies=[way_back.advise_to_ignore([*ignored, *running])],
        )

    def _plan(self) -> Result:
        route, report = self.variables["upgrade_plan"], self._read_option(REPORT)
        hops, lines, steps = route["hops"], route["lines"], []
        if hops:
            gossip = get_gossip(self.variables)
            found = upgrade_scan.inspect_cluster(self, self.plan, gossip, hops[0]["from"], hops[-1]["to"])
            briefing = Briefing(self.plan, hops, route["overview"], found)
            lines, steps = briefing.format_lines(lines), briefing.format_next_steps()
        show("\n".join(lines))
        if report:
            page = page_upgrade.render_plan(briefing) if hops else page_upgrade.render_done(self.plan, lines[0])
            page_parts.write_report(report, page)
        for line in steps:
            show(line)
        return {"lines": [*lines, *steps]}

    def _review_obstacles(self, note: Note, *, has_begun: bool) -> list[str]:
        """Show what the hop will meet, and refuse an unconfirmed loss of data. Return warnings."""
        warnings = encryption.warn_of_lost_users(self.plan, note.old)
        if (
            has_begun or not get_gossip(self.variables)["master"]
        ):  # a refusal would leave the cluster half upgraded, or stopped
            show("The log and the clients are not checked, because the upgrade has begun or no node is leader")
            return warnings
        previous, gossip = self.variables["upgrade_previous"], get_gossip(self.variables)
        found = upgrade_scan.inspect_cluster(self, previous, gossip, note.old, note.new)
        show("\n".join(found.format_lines()))
        if given := self._read_option(REPORT):  # the report of the cluster's state follows under that name
            page = page_upgrade.render(self.plan["cluster_name"], found)
            page_parts.write_report(f"{os.path.splitext(given)[0]}-findings.html", page)
        problems = [problem.facts() for problem in found.refuse(self._read_list(assessment.ACCEPT))]
        if problems and not self._task.check_mode:
            raise TaskFailure.of(problems, "Not upgraded, because events would be lost. Nothing was changed.")
        if problems:
            codes = ", ".join(problem["code"] for problem in problems)
            remedy = Remedy("To accept the loss", *read_remedy(problems[0]["remedies"][0]).commands)
            warnings.append(f"The real run will refuse this upgrade, because events would be lost: {codes}. {remedy}")
        return warnings

    def _find_note(self, warnings: list[str]) -> Note | None:
        """Return the hosts' note of this upgrade, or an empty one. Without a hop, only a failed check has left one."""
        start, end = self._hop.get("from"), self.plan["version"]
        if start == end or (self._goes_back and not start):
            return None
        old, new = (end, start) if self._goes_back else (start, end)
        for host, result in self._collect(INSPECTED).items():
            if not self._hop and result.get("note_age_s", 0) > STALE_S:
                continue
            try:
                note = parse_note(result["note"]) if result.get("note") else None
            except FormatError as error:
                warnings.append(f"The note of an upgrade on {host} is ignored: {error}")
                continue
            if note and note.new == new and old in (None, note.old):
                return note
        return Note(old, new) if old and new else None

    def _check_chunk_sizes(self) -> None:
        problems = []
        for host, result in self._collect(INSPECTED).items():
            nodes, sizes = self.plan["hosts"][host]["nodes"], result.get("chunk_sizes", [])
            problems += [each.facts() for each in configuration.check_chunk_sizes(self._hop["to"], host, nodes, sizes)]
        if problems:
            raise TaskFailure.of(problems, "Not upgraded. Nothing was changed.")

    def _warn_of_wrong_files(self) -> t.Iterator[str]:
        """The new version gets new files, but a rollback would put the present ones back."""
        for host in self.plan["hosts"]:
            for fault in get_host_state(self.variables["hostvars"][host]).get("start_faults", ()):
                if fault.get("subject"):
                    yield f"{host} could not be rolled back: {fault['text']}. Correct that file first"

    def _review_indexes(self) -> list[str]:
        """Show what the rebuilds of the indexes take, and return warnings. Refuse one that cannot begin."""
        warnings, obstacles = [], []
        for host, result in self._collect(INSPECTED).items():
            names = (f"{host}/{node['name']}" for node in self.plan["hosts"][host]["nodes"])
            surveys = dict(zip(names, result.get("indexes", ())))
            due = {name: found for name, found in surveys.items() if name in self._hop["nodes"]}
            if not self._goes_back:
                upgraded = {name: found for name, found in surveys.items() if name not in due}
                warnings += old_index.warn_of_kept(self._hop["from"], self._hop["to"], upgraded)
            lines, more = old_index.describe_rebuilds(self._hop["from"], self._hop["to"], due)
            for line in lines:
                show(line)
            warnings += more
            obstacles += old_index.list_obstacles(self._hop["from"], self._hop["to"], due)
        if obstacles:
            raise TaskFailure("\n".join(["Not upgraded. Nothing was changed.", *obstacles]))
        return warnings

    def _review_backups(self, note: Note, *, has_begun: bool) -> list[str]:
        """Show the newest backup, and return a warning if backups do not work."""
        jobs = self.run_step("es_jobs", {"registered": INSPECTED, "protection": REPOSITORY})
        newest = next((fact["value"] for fact in jobs["backups"] if fact["name"] == "Last backup"), "unknown")
        show(f"Once this upgrade has finished, only a restore goes back. Last backup: {newest}")
        if note.backup:
            show(f"The newest backup from before the upgrade is {note.backup}")
        limit = self._list_old_hosts()[:1] if has_begun else []  # the old version cannot restore an upgraded node
        back_up = Remedy("To make a backup", Playbook("backup", {"eventstore_version": self._hop["from"]}, limit))
        faults = "; ".join(jobs["backup_faults"])
        warning = f"Backups do not work, so this upgrade may have no way back: {faults}. {back_up}"
        return [add_group_to_text(warning)] if faults else []

    def _write_note(self) -> Result:
        note = self._note
        if note is None or not self._hop or self._goes_back:
            return {}
        return self._run_on_host(format_note(note))

    def _check_turn(self) -> Result:
        note = self._note
        if note is None or self._task.check_mode:
            return {}
        if self._goes_back:
            rollback = self._make_rollback(note)
            rollback.check_turn(self._search_log, self.variables[REVIEWED].get("position"))
            return {"changed": rollback.changed, "warnings": rollback.warnings}
        if self._disabled and self._stops_projections:
            return self._disable_projections()
        old_hosts = self._list_old_hosts()
        is_last = old_hosts and set(old_hosts) <= set(self._params["hosts"])
        if not is_last and not server_traits.can_replicate(note.new, note.old):
            upgrade = self._make_upgrade(note)
            upgrade.keep_old_leader(self._params["hosts"])
            return {"changed": upgrade.changed, "warnings": upgrade.warnings}
        if not is_last or way_back.explain_no_pause(self.plan, note.old, note.new):
            return {}
        upgrade = self._make_upgrade(note)
        upgrade.check_before_last(old_hosts[0])
        return {"changed": upgrade.changed, "warnings": upgrade.warnings, "checked": True, "paused": upgrade.pause}

    def _disable_projections(self) -> Result:
        """Do it before each running host, because StartStandardProjections lets a new leader enable some again."""
        if set(self._params["hosts"]) <= set(self._list_stopped_hosts()):  # there may be no leader until they run
            return {}
        try:
            self._make_pause().disable(self._disabled)
        except EventStoreError:
            self._resume_after_failure()
            raise
        return {"changed": True}

    def _resume(self) -> Result:
        if self._task.check_mode:
            return {}
        if self._params["hosts"]:
            self._resume_after_failure()
        else:
            self._enable_projections()
        return {"changed": True}

    def _resume_after_failure(self) -> None:
        """Enable the projections unless an election could change their version. No error may hide the first one."""
        with contextlib.suppress(EventStoreError):
            if not self._connect().are_mixed():
                self._enable_projections()
                return
        Display().warning(f"Projections stay stopped until the upgrade is run again: {join_names(self._disabled)}")

    def _enable_projections(self) -> None:
        show("\n".join(self._make_pause().enable(self._disabled)))
        if note := self._note:  # so that no later run enables one that the operator has disabled since
            with contextlib.suppress(AnsibleError, HostError):  # this can be the host that has failed
                self._run_on_host(format_note(note._replace(disabled=[])))

    def _make_pause(self) -> ProjectionPause:
        return ProjectionPause(self._send_to_leader, self._read_list(way_back.IGNORE))

    def _send_to_leader(self, method: str, path: str) -> tuple[int, str]:
        """Let the leader's own host send a request, because nodes up to 5.x have no TLS."""
        from ...plugin_utils.windows import migration

        leader = self._connect().find_leader()
        if leader is None:
            return 0, "no node is leader"
        operator, requests = Operator(self.variables, self._templar), [Request(method, path)]
        login = Login(operator.user, operator.password or default_password.PASSWORD)
        host = leader.name.partition("/")[0]
        machine = self.plan["hosts"][host]
        address = next(each["address"] for each in self.plan["endpoints"] if each["name"] == leader.name)
        try:
            if machine["platform"] != "windows":
                return upgrade_scan.call_on(self, host, queries.ask, address, login, requests)[0]
            place = locate_data(machine["nodes"][0])
            node = Node(leader.name, machine["nodes"][0]["config"], place.db, place.index, address)
            with visit_host(self, host) as visitor, migration.open_source(visitor, node, lambda: login) as source:
                return source.ask(requests)[0]
        except (ModuleFailed, AnsibleError, HostError) as error:
            return 0, str(error)

    def _finish(self) -> Result:
        note = self._note
        if note is None or self._goes_back:
            return {}
        has_gained_tls = self.plan["tls"] and not server_traits.traits(note.old).tls
        if note.projections and has_gained_tls and not Operator(self.variables, self._templar).password:
            return {"warnings": [f"On {note.new}, the projections cannot be checked without eventstore_admin_password"]}
        upgrade = self._make_upgrade(note)
        if self._task.check_mode:
            upgrade.describe_dry_run()
            return {}
        if assessment.skips_checkpoint(note.old, note.new):  # shown at once, as the next check can fail
            gossip = get_gossip(self.variables)
            for warning in upgrade_scan.describe_skipped_events(self, self.plan, gossip, note.position):
                Display().warning(warning)
        was_checked = any(result.get("checked") for result in self._collect(TURN).values())
        upgrade.check_at_end(self._list_old_hosts() if upgrade.pause else [], was_checked=was_checked)
        return {"changed": upgrade.changed, "warnings": upgrade.warnings}

    def _search_log(self, name: str, position: int) -> Search:
        host, _slash, node_name = name.partition("/")
        machine = self.plan["hosts"][host]
        if machine["platform"] == "windows":
            return Search(unknown="the log of a Windows host cannot be searched")
        data = next(locate_data(node).db for node in machine["nodes"] if node["name"] == node_name)
        try:
            return upgrade_scan.call_on(self, host, find_new_appends, Path(data), position)
        except ModuleFailed as error:
            return Search(unknown=f"{host}: {error}")

    def _list_old_hosts(self) -> list[str]:
        """Return the hosts with a voting node that this run has yet to upgrade."""
        done = [host for host, result in self._collect(REGISTERED).items() if "results" in result]
        return [host for host in way_back.list_voting_hosts(self.plan, self._hop.get("nodes", ())) if host not in done]

    def _list_stopped_hosts(self) -> list[str]:
        """Return the hosts on which nothing ran when the play began."""
        states = {host: get_host_state(self.variables["hostvars"][host]) for host in self.plan["hosts"]}
        return [host for host, state in states.items() if state and not state.get("running")]

    def _collect(self, variable: str) -> dict[str, Result]:
        return {host: self.variables["hostvars"][host].get(variable) or {} for host in self.plan["hosts"]}

    def _read_option(self, name: str) -> t.Any:
        return read_given(self.variables, self._templar).read(name)

    def _read_list(self, name: str) -> list[str]:
        given = self._read_option(name) or []
        return list(map(str, given)) if isinstance(given, list) else split_list(str(given))

    def _make_upgrade(self, note: Note) -> Upgrade:
        ignored = self._read_list(way_back.IGNORE)
        stopped = self._list_stopped_hosts()
        pause = bool(self._hop and self._read_option(way_back.PAUSE))
        return Upgrade(self.plan, self._connect(), note, pause=pause, ignored=ignored, stopped=stopped)

    def _make_rollback(self, note: Note) -> Rollback:
        is_accepted = self._read_option("upgrade_accept") == note.old
        return Rollback(
            self.plan,
            self._connect(),
            note,
            is_accepted=is_accepted,
            is_dry_run=self._task.check_mode,
            accepts_outage=self._read_option("stop_cluster") == self.plan["cluster_name"],
        )

    def _connect(self) -> Nodes:
        cluster, operator = self._params["cluster"] or self.plan["cluster"], Operator(self.variables, self._templar)
        return Nodes(cluster, self.load_trust(cluster.get("tls")), operator, self._read_option("stop_wait"))

    @functools.cached_property
    def _hop(self) -> Result:
        return dict(self.variables["upgrade_hop"])

    @property
    def _note(self) -> Note | None:
        text = self.variables.get(REVIEWED, {}).get("note")
        return parse_note(text) if text else None

    @property
    def _goes_back(self) -> bool:
        return bool(self._read_option("upgrade_abandon"))

    @property
    def _stops_projections(self) -> bool:
        return bool(self._hop) and matrix.stops_projections(self._hop["from"], self._hop["to"])

    @property
    def _disabled(self) -> list[str]:
        return list(self.variables[REVIEWED].get("disabled", ()))

    @property
    def _has_begun(self) -> bool:
        remaining = [machine for host, machine in self.plan["hosts"].items() if host not in list_lost(self.plan)]
        return len(self._hop["nodes"]) < sum(len(each["nodes"]) for each in remaining)
