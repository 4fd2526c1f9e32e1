# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves a node from the service of the vendor's package to a service of this collection, or back.

Never are both started by a boot, and a node that does not come back in the new service goes back to the old one.
"""

from __future__ import annotations

import os
import typing as t
from dataclasses import dataclass, replace

from ...common.errors import Again, Remedy, ServiceError, Shell
from ...common.sentences import ADOPT, OWN_SERVICE
from ...common.versions import is_release, parse_release
from ...config.options import option_set
from ...database import data_directory, history_marker
from ...host import programs, vendor
from ...host.files import atomic
from ...host.files.notes import read_if_exists, write
from ..controlling.control import Control
from ..providers import systemd
from ..providers.definition import Definition
from ..running import data
from ..running.processes import ServiceProcesses
from ..starting.place import Place, make_place
from ..states import Kind, State
from ..units import foreign_services, program_version
from .upgrade import Change

if t.TYPE_CHECKING:
    from ..states import ServiceOutcome
    from ..stopping.permission import Permission

# A unit below /etc/systemd/system, as that of a package of 5.x, cannot be masked, and an upgrade of the package fails
# if it is moved away. A drop-in keeps each unit from being started, also after the package was installed again.
_BAR = f"""{systemd.MARK}[Unit]
AssertPathExists=/taken-over-by-the-collection-eventstore.cluster
"""
_HELD = "# Put on hold with it: "


class OthersProvider(systemd.UnitProvider):
    """A unit that this collection did not write and does not change: only whether it can start is changed."""

    def __init__(self, definition: Definition) -> None:
        super().__init__(definition)
        self._bar = self._drop_in.with_name(foreign_services.BARRED)

    def obstacles(self, *, is_dry_run: bool) -> list[str]:  # noqa: ARG002
        return [] if self._is_there() else [f"there is no {self._id}: its package was removed"]

    def _is_there(self) -> bool:
        return self._state["LoadState"] in ("loaded", "masked")

    def install(self, result: ServiceOutcome, *, enabled: bool | None, is_dry_run: bool, **_more: object) -> None:
        can_start = self._state["LoadState"] != "masked" and not self._bar.exists()
        if not self._is_there() or can_start == enabled:
            return
        result.change(f"{self._id} can be started", f"{not enabled}\n", f"{bool(enabled)}\n")
        if is_dry_run:
            return
        if enabled:
            if self._bar.exists():
                self._release(result)
                self._bar.unlink()
                self._systemctl("daemon-reload")
            self._systemctl("unmask", self._id)
            self._systemctl("enable", self._id)
        else:
            self._systemctl("disable", self._id)
            self._bar.parent.mkdir(exist_ok=True)
            held = " ".join(vendor.list_database_packages(programs.run))  # take_over does it, when the node is back
            write(self._bar, f"{_BAR}{_HELD}{held}\n" if held else _BAR, 0o644)
            self._systemctl("daemon-reload")
        atomic.sync_tree(systemd.UNITS)  # the links of systemctl, and the drop-in
        self._state = self._show()

    def _release(self, result: ServiceOutcome) -> None:
        """Let upgrades replace the package again, if it was the take-over that has put it on hold."""
        packages = (read_if_exists(self._bar) or "").partition(_HELD)[2].split()
        code, output, errors = programs.run(["apt-mark", "unhold", *packages]) if packages else (0, "", "")
        if code:
            names = " ".join(packages)
            result.warnings.append(f"{names} is still on hold: {errors or output}. Run apt-mark unhold {names}")

    def reasons(self, pid: int) -> list[str]:  # noqa: ARG002
        return []


class Others(ServiceProcesses):
    """The node of a service that this collection did not write. Nothing is noted next to its configuration."""

    def places(self) -> list[Place]:
        return []

    def is_barred(self) -> bool:
        """Tell whether a take-over keeps the service from being started."""
        return (systemd.UNITS / f"{self.definition.name}.service.d" / foreign_services.BARRED).exists()


def others(name: str, *, version: str, timeout_s: float) -> Others:
    """Return the node of a service that this collection did not write; raise ServiceError if there is none."""
    service = foreign_services.find(f"{name}.service")
    if service is None:
        raise ServiceError(
            f"{name}.service does not run a database node, or was written by this collection",
            where="replaces",
            hint="Set replaces to the service that runs the node, such as eventstore",
            remedies=[Remedy("To list the services", Shell("", "systemctl list-units --type=service"))],
        )
    if service.sharing:
        hint = f"Nothing was stopped. {OWN_SERVICE}"
        raise ServiceError(service.sharing, where="replaces", hint=hint, codes=["shared-service"], remedies=[ADOPT])
    definition = Definition(
        name=name, kind=Kind.DATABASE, argv=tuple(service.start.command or [""]), timeout_s=timeout_s
    )
    return Others(
        definition,
        OthersProvider(definition),
        options=option_set("database", version),
        config=service.config,
        effective=service.effective,
        start=service.start,
    )


@dataclass(frozen=True)
class Run:
    """The directories and the version of a node in one service. A field is empty where nothing tells it."""

    service: str
    directory: str
    index: str
    version: str


class Replacement(Change):
    """A restart that moves the node to another service."""

    _no_rollback = ""  # why the previous service must not start if the new one fails

    def stop(self, result: ServiceOutcome, confirm: t.Callable[[], None] = lambda: None) -> None:
        """Stop the service that runs the node now."""
        stop = self._previous.stop if self._previous.running.provider.is_active() else super().stop
        stop(result, confirm)

    def prepare(self, result: ServiceOutcome, *, present: bool | None) -> None:
        """Raise ServiceError if the node would not be the same one in the new service, or a rollback is impossible."""
        super().prepare(result, present=present)
        old, new = self._previous.running, self.running
        is_back = isinstance(new, Others)
        (self._previous if is_back else self).admission.refuse_foreign_start(is_stopped=not old.pids())
        if isinstance(old, Others) and old.is_barred() and not old.pids() and history_marker.read_directory(new.config):
            # The node was taken over before, and may have been moved or upgraded since.
            stale = find_mismatch(_describe_last_run(new), _describe_next_run(old), old.config, is_back=True)
            self._no_rollback = stale.problem if stale else ""
        else:
            refusal = find_mismatch(_describe_last_run(old), _describe_next_run(new), new.config, is_back=is_back)
            if refusal:
                raise refusal
            _refuse_dependants(self._start, self._end)
        result.change(f"{self._start} runs the node", "True\n", "False\n")

    def begin(self, result: ServiceOutcome, permitted: Permission) -> None:
        if self._is_dry_run:  # only for the diff of the unit
            self.install(result, present=True, enabled=self._enabled)
        super().begin(result, permitted)

    def stays(self, _permitted: Permission) -> tuple[bool, str]:
        return bool(self._no_rollback), self._no_rollback and f", because {self._no_rollback}"

    def go(self, result: ServiceOutcome) -> None:
        for place in self.running.places():  # from now on no start of it is on an empty directory
            if data_directory.find(place.db):
                history_marker.note_directory(place.config, os.path.realpath(place.db))
        self._previous.install(result, present=None, enabled=False)  # first, so that a boot never starts both

    def back(self, result: ServiceOutcome) -> None:
        self.install(result, present=None, enabled=False)


def find_mismatch(last: Run, coming: Run, config: str, *, is_back: bool) -> ServiceError | None:
    """Explain why the ``coming`` start, with the file ``config``, would not continue the ``last`` run; else None."""
    where = config or coming.service
    return (
        _compare_data(last, coming, where, is_back=is_back)
        or _compare_index(last, coming, where, is_back=is_back)
        or _compare_versions(last, coming, is_back=is_back)
    )


def _compare_data(last: Run, coming: Run, where: str, *, is_back: bool) -> ServiceError | None:
    is_written = is_back or coming.directory  # in check mode, the collection's own file is not there yet
    if last.directory and is_written and not _is_same_path(last.directory, coming.directory):
        remedy = f"Set Db: {last.directory} there" if is_back else f"Set eventstore_data_dir: {last.directory}"
        return ServiceError(
            f"the node has its data in {last.directory}, and Db is {coming.directory or 'not known'}",
            where=where,
            hint=f"Nothing was stopped. {remedy}",
        )
    return None


def _compare_index(last: Run, coming: Run, where: str, *, is_back: bool) -> ServiceError | None:
    if is_back and last.directory and last.index and not _is_same_path(last.index, coming.index):
        return ServiceError(
            f"the node has its index in {last.index}, and Index is {coming.index}",
            where=where,
            hint=f"Nothing was stopped. Set Index: {last.index} there",
        )
    return None


def _compare_versions(last: Run, coming: Run, *, is_back: bool) -> ServiceError | None:
    if is_back and not (last.version and coming.version):
        return ServiceError(
            f"the program of {coming.service if last.version else last.service} does not tell its version",
            where=last.service,
            hint="Nothing was stopped. Repair it until it answers --version: an older version must not open the data "
            "of a newer one",
        )
    if last.version and coming.version and not is_release(last.version, coming.version):
        remedy = (
            f"Install the package of {last.version} first"
            if is_back
            else "Set eventstore_version to the version that runs, and upgrade afterwards"
        )
        return ServiceError(
            f"the node runs {last.version}, and {coming.service} would start {coming.version}",
            where=last.service,
            hint=f"Nothing was stopped. {remedy}; an older version must not open the data of a newer one",
        )
    return None


def _is_same_path(one: str, other: str) -> bool:
    try:
        return os.path.samefile(one, other)
    except OSError:
        return bool(other) and os.path.realpath(one) == os.path.realpath(other)


def _refuse_service_without_node(service: Others, *, is_back: bool) -> None:
    """Raise ServiceError for a service that is not known to start a node: it may be cron, or a supervisor."""
    is_begun = service.is_barred()
    if is_begun and not is_back:  # the rest of an interrupted take-over
        return
    unit = f"{service.definition.name}.service"
    hint = "Nothing was stopped. Set replaces to the service that runs the node, and start that one first"
    remedies = []
    if is_begun:
        hint = f"Nothing was stopped. If {unit} only runs the node, name the node's program in its ExecStart"
        barred = f"{systemd.UNITS}/{unit}.d/{foreign_services.BARRED}"
        free = Shell("", f"rm {barred} && systemctl daemon-reload && systemctl enable --now {unit}")
        remedies.append(Remedy("If it does other work too, take the node out of its configuration, and then", free))
    text = "runs no database node, and neither its command nor its script starts one"
    raise ServiceError(text, where=unit, hint=hint, codes=["shared-service"], remedies=remedies)


def _refuse_dependants(old: str, new: str) -> None:
    """Raise ServiceError if systemd would stop other units with the old service: they could not start again."""
    names = systemd.find_dependants(f"{old}.service")
    if names:
        raise ServiceError(
            f"systemd would stop {', '.join(names)} together with it, for good",
            where=f"{old}.service",
            hint=f"Nothing was stopped. In these units, replace Requires=, BindsTo= or PartOf= by After={new}.service",
            remedies=[Remedy("Then", Shell("", "systemctl daemon-reload"), Again())],
        )


def _describe_last_run(running: ServiceProcesses) -> Run:
    """Describe the current run of the node from its process; if it is stopped, the last run from its files."""
    pids, configured = running.pids(), _describe_configured(running)
    used = next(filter(None, map(data.used_by, pids)), None)
    answer = running.inspect().answer if running.effective and pids else {}
    if isinstance(running, Others):
        noted = configured.directory if configured.directory and data_directory.find(configured.directory) else None
        command: t.Sequence[str] = running.definition.argv
    else:
        noted, command = (
            history_marker.read_directory(running.config),
            systemd.read_installed_command(running.definition.name),
        )
    directory = used or noted or ""
    # Where the configuration has been changed since, it does not tell where the index is.
    index = configured.index if _is_same_path(directory, configured.directory) else ""
    program = command[0] if command else ""
    # The collection installs each version in a directory of its name.
    named = "" if isinstance(running, Others) else _read_directory_version(program)
    version = (
        answer.get("version")
        or named
        or program_version.ask(replace(running.start, command=[program]), next(iter(pids), None))
    )
    return Run(configured.service, directory, index, version)


def _describe_next_run(running: ServiceProcesses) -> Run:
    """Describe the run that a start of the service would bring."""
    version = program_version.ask(running.start) if isinstance(running, Others) else running.options.version
    return replace(_describe_configured(running), version=version)


def _describe_configured(running: ServiceProcesses) -> Run:
    """Return the directories that the files of the service name."""
    place = make_place(running.effective, running.config) if running.effective else None
    if place is None or place.in_memory:
        return Run(running.definition.name, "", "", "")
    home = running.start.directory
    return Run(running.definition.name, os.path.join(home, place.db), os.path.join(home, place.index), "")


def _read_directory_version(program: str) -> str:
    name = os.path.basename(os.path.dirname(program))
    return name if parse_release(name) else ""


def replace_service(
    own: ServiceProcesses, replaces: str, state: State, result: ServiceOutcome | None = None, **given: t.Any
) -> tuple[ServiceProcesses, ServiceOutcome]:
    """Let the service run the node of ``replaces`` (``started``), or give it back (``stopped``).

    ``given``: as Control takes it. Gives the service that runs the node now, too.
    """
    their = others(replaces, version=own.options.version, timeout_s=own.definition.timeout_s)
    if not their.definition.program:
        _refuse_service_without_node(their, is_back=state != State.STARTED)
    old, new = (their, own) if state == State.STARTED else (own, their)
    given = {**given, "enabled": True}
    previous = Control(old, **given)
    if not old.pids() and new.provider.pid() is not None:  # done before, perhaps by a run that was killed then
        result = Control(new, **given).bring_to(State.STARTED, result)
        previous.install(result, present=None, enabled=False)
        return new, result
    new.previous = old
    exchange = Replacement(new, previous, old.definition.name, new.definition.name, **given)
    return new, exchange.bring_to(State.RESTARTED, result)
