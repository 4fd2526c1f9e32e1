# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook patch, and the protection of a host's services from automatic updates."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.common.errors import DistributionError, Playbook
from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.deployed.other_clusters import check_reboots
from ...module_utils.deploy.software import host_updates
from ...module_utils.deploy.software.host_updates import HostUpdates
from ...module_utils.host.coordination import Notes
from ...module_utils.service.result_types import AnyResult
from ..common import modules
from ..common.action import TaskFailure
from ..common.modules import require_success
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..deploy.hooks import read_names, read_settings
from ..service import schedule, service_calls
from . import hooks, service, site_look, summary, turn

if t.TYPE_CHECKING:
    from ...module_utils.service.result_types import ServicesResult
    from ..common.step import StepResult, Task

_SHOWN = 5  # packages; --diff shows all
_REBOOT_S, _WINDOWS_REBOOT_S = 600, 1800  # Windows installs a part of the updates while it boots
_LAST_SEEN = Notes[t.Optional[HostUpdates]]("updates", lasts_for_playbook=True)  # None after a reboot


def begin(task: Task) -> StepResult:
    """Start what an interrupted run has left stopped: without it, no other host can stop. Then do as ``plan``."""
    started = {} if service.is_hung(task) else service.bring(task)
    return {**started, **service_calls.combine([started, plan(task)])}


def plan(task: Task) -> StepResult:
    """Give this host a turn if it has updates or must reboot. With the operator's own updates, every host has one."""
    found = _update(task, check=True)
    _report(task, found, "pending")
    is_needed = bool(found.updates or found.reboot or read_names(task, "patch"))
    schedule.assign(task, task.host, schedule.Turn("patched", is_needed))
    return {"changed": True, **_make_diff(_list_changes(found))} if task.is_dry_run and is_needed else {}


def await_start(task: Task) -> StepResult:
    """Wait until the first turn can begin. A dry run takes no turns, so it prepares its summary here."""
    stopping = schedule.list_needing(task.variables["ansible_play_hosts"])
    ending = summary.Ending(
        done="patched", stopping=stopping, restarts=True, is_shown=False, is_deferred=task.is_dry_run
    )
    return turn.await_cluster(task, ending)


def stop(task: Task) -> StepResult:
    """Stop the services once it is known that the updates can begin. ``files``: the operator's own updates."""
    if shared := list(check_reboots({task.host: get_host_state(task.variables)})):
        raise TaskFailure.of([problem.facts() for problem in shared])
    files = hooks.load_for_turn(task, ["patch"])["patch"] if read_names(task, "patch") else []
    if not files:
        _update(task, check=True)
    return {**_stop_services(task), "files": files}


def _stop_services(task: Task) -> ServicesResult:
    return service_calls.bring(task, replace(service.read_intent(task), state="stopped", is_maintenance=True))


def install(task: Task) -> StepResult:
    """Install the updates while the services are stopped, and reboot the host if it needs that."""
    first = _install_and_reboot(task)
    second = _install_and_reboot(task) if first.reboot and first.after_reboot else HostUpdates()
    if second.reboot and second.after_reboot:
        raise DistributionError(
            f"Windows still asks for a reboot before it installs {', '.join(second.after_reboot)}",
            hint="Read the history of Windows Update.",
        )
    changes = [*_list_changes(first), *_list_changes(second)]
    return {"changed": bool(changes or first.reboot), **_make_diff(changes)}


def _install_and_reboot(task: Task) -> HostUpdates:
    found = _update(task, check=task.is_dry_run)
    _report(task, found, "installed")
    if not found.reboot:
        return found
    for warning in _stop_services(task).get("warnings", ()):  # a reboot keeps the node down, so ask again
        task.warn(warning)
    notes.keep(_LAST_SEEN.of(task.host), None)
    given_s = read_given(task.variables, task._templar).read("patch_reboot_timeout")
    if task.is_on_windows:
        from ..windows import patches

        with task.open_windows() as host:
            patches.reboot(host, task.run_step, int(given_s or _WINDOWS_REBOOT_S), found.updates)
    else:  # the last call of the task, whose connection it ends
        require_success(modules.REBOOT({"reboot_timeout": int(given_s or _REBOOT_S)}).run(task))
    return found


def verify(task: Task) -> StepResult | None:
    """Fail if installed updates are not in effect. Only a reboot or a hook can have changed what was last seen."""
    if task.is_dry_run:
        return {"skipped": True}
    found = None if read_settings(task) else notes.recall(_LAST_SEEN.of(task.host))
    found = found or _ask(task, installs=False, check=True)
    if found.not_booted:
        raise DistributionError(
            f"the host has booted kernel {found.kernel}, although {found.not_booted} is installed",
            hint="Make that kernel the default of the boot loader, run touch /run/reboot-required, and run it again. "
            "To stay with the older kernel, remove the newer one",
        )
    if found.reboot:
        raise DistributionError(f"the host still has to reboot: {'; '.join(found.reboot)}", hint="Run it again")
    return None


def conclude(task: Task) -> StepResult | None:
    """Wait until the cluster is stable, and print the summary. A dry run has prepared it before."""
    if task.is_dry_run:
        return summary.show(task)
    return summary.finish(task, summary.Ending(done="patched, where that was needed,")).to_result()


class Protected(AnyResult):
    unattended_reboot: str


def protect(task: Task, *, services: list[str]) -> Protected:
    """Keep automatic updates from restarting these services of a Linux host, and warn if they reboot it."""
    found = site_look.recall_protection(task) or task.call(host_updates.protect, services, check=task.is_dry_run)
    _warn_of_reboots(task, found.unattended_reboot)
    return {"changed": bool(found.changes), "unattended_reboot": found.unattended_reboot, **_make_diff(found.changes)}


def _update(task: Task, *, check: bool) -> HostUpdates:
    found = _ask(task, installs=not read_names(task, "patch"), check=check)
    notes.keep(_LAST_SEEN.of(task.host), found)
    return found


def _ask(task: Task, *, installs: bool, check: bool) -> HostUpdates:
    if not task.is_on_windows:
        return task.call(host_updates.update, installs=installs, check=check)
    from ..windows import patches

    with task.open_windows() as host:
        return patches.update(host, task.run_step, installs=installs, check=check or task.is_dry_run)


def _report(task: Task, found: HostUpdates, state: str) -> None:
    if not read_names(task, "patch"):
        task.say(describe(found, state))
    _warn_of_reboots(task, found.unattended_reboot)
    if found.pinned_release:
        task.warn(f"{task.host}: {found.pinned_release}")
    if found.kept_back:
        task.warn(
            f"{task.host}: apt does not update {', '.join(found.kept_back)}: on hold, or the update would remove other "
            "packages (see apt-get --simulate full-upgrade)"
        )


def describe(found: HostUpdates, state: str) -> str:
    """Say in one line which updates are in this state, such as pending, and why the host must reboot."""
    count = len(found.updates)
    shown = [*found.updates[:_SHOWN], *([f"{count - _SHOWN} more"] if count > _SHOWN else [])]
    parts = [f"{count} {'update' if count == 1 else 'updates'} {state}" + (f" ({', '.join(shown)})" if shown else "")]
    parts.append(f"must reboot: {'; '.join(found.reboot)}" if found.reboot else "no reboot needed")
    if found.after_reboot:
        parts.append(f"{len(found.after_reboot)} can be installed only after that")
    if found.not_booted:
        parts.append(f"has not booted kernel {found.not_booted}")
    return "; ".join(parts)


def _warn_of_reboots(task: Task, time: str) -> None:
    if time:
        task.warn(
            f"{task.host} reboots automatically after updates, time: {time} (unattended-upgrades or dnf-automatic). "
            "These reboots ignore the quorum, and hosts with the same schedule go down together. Set Automatic-Reboot "
            f"to false, or reboot = never, and run {Playbook('patch')}"
        )


def _list_changes(found: HostUpdates) -> list[str]:
    return [*(f"{name} on hold" for name in found.held), *found.updates]


def _make_diff(lines: t.Sequence[str]) -> AnyResult:
    return {"diff": {"before": "", "after": "".join(f"{line}\n" for line in lines)}}
