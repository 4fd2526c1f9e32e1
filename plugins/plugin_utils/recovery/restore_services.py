# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops the services of a host for a restore or a clone, and starts them again. Failures raise ModuleFailed."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.common.errors import Playbook, Remedy
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.recovery.restore.steps import clone_guard
from ...module_utils.service.providers.keep_installed import ALL, VERSION
from ..service import service_calls
from ..service.service_calls import Consent, Intent
from . import restore_version

if t.TYPE_CHECKING:
    from ...module_utils.recovery.restore.steps.run import RestoreRun
    from ..common.action import Result
    from ..common.step import Task

CLONE = "clone"  # the operation, as services_hold and the holds name it


def try_stop(task: Task, run: RestoreRun) -> Result:
    """Learn whether the stop would be refused. For the whole cluster, that needs no confirmation yet."""
    request, consent = run.request, _read_consent(task)
    earlier = _require_success(restore_version.install(task, run, consent.last_version))
    earlier += _replace_services(task, run, consent, check=True)
    if request.is_dry_run and restore_version.runs_former_manager(task, run, consent.last_version):
        return service_calls.combine(earlier)
    intent = replace(_intend("stopped", run, consent), override=None if request.other_hosts else request.cluster)
    return _bring(task, run, intent, consent, earlier, is_trial=True)


def retry_stop(task: Task, run: RestoreRun) -> Result:
    """Learn whether the stop would be refused now, with the operator's own confirmation."""
    consent = _read_consent(task)
    return _bring(task, run, _intend("stopped", run, consent), consent, [], is_trial=True)


def stop(task: Task, run: RestoreRun) -> Result:
    """Stop the services, and hold them down until ``start``, also across a reboot."""
    run.require_approved_plan()
    if run.is_first_host:  # said now, because a run that has lost its hosts runs no further task
        advice = Remedy("If this run breaks off, they stay stopped. To see how to finish it", Playbook("status"))
        run.hosts.show(f"Stopping the nodes. {advice}")
    consent = _read_consent(task)
    earlier = _replace_services(task, run, consent, check=False)
    return _bring(task, run, _intend("stopped", run, consent), consent, earlier)


def start(task: Task, run: RestoreRun) -> Result:
    """Start the services. The result has the form of ``services_results``."""
    run.require_approved_plan()
    consent = _read_consent(task)
    earlier = _require_success(restore_version.configure(task, run, consent.last_version))
    return _bring(task, run, _intend("started", run, consent), consent, earlier)


def _read_consent(task: Task) -> Consent:
    return service_calls.read_consent(task.variables, task._templar)


def _intend(state: service_calls.State, run: RestoreRun, consent: Consent) -> Intent:
    """A clone has written the configuration. A restore has refused another version, unless it was asked for."""
    request = run.request
    finishing = {  # the options that finish a killed run, with the name of the backup in place of latest
        "backup_name": run.plan.named,
        "restore_until": request.until or "",
        "repository_as_of": request.repository_as_of,
        "restore_again": request.restore_again,
        "restore_discard": request.restore_discard,
        "stop_cluster": request.stop_cluster,
        "eventstore_version": run.cluster["version"] if consent.last_version else "",
        "preflight_last_version": consent.last_version,
        "lost": ",".join(request.lost_hosts),
        clone_guard.VARIABLE: request.original,  # it also shows that the passwords were checked
    }
    hold, part = (CLONE, ALL) if request.clone_of else ("restore", VERSION)
    return Intent(state, redefine=[part], hold=hold, hold_arguments=finishing)


def _replace_services(task: Task, run: RestoreRun, consent: Consent, *, check: bool) -> list[Result]:
    intent = _intend("absent", run, consent)
    cluster = service_calls.build_cluster(run.cluster, intent, consent)
    shared = service_calls.build_context(run.cluster, intent, consent).add_to({"cluster": cluster})
    return _require_success(restore_version.replace_services(task, run, consent.last_version, shared, check=check))


def _bring(
    task: Task, run: RestoreRun, intent: Intent, consent: Consent, earlier: list[Result], *, is_trial: bool = False
) -> Result:
    """Call es_service, and return its result with the changes of the ``earlier`` modules."""
    calls = service_calls.build_calls(run.cluster, run.host, intent, consent)
    result = service_calls.make_calls(task, calls, is_trial=is_trial)
    return {**result, **service_calls.combine([*earlier, result])}


def _require_success(results: list[Result]) -> list[Result]:
    for result in results:
        result.pop("invocation", None)
        if result.get("failed") or result.get("unreachable"):
            raise ModuleFailed({**result, **service_calls.combine(results)})
    return results
