# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks of playbook clone between its plan and its restore: one host makes a copy with this cluster's passwords."""

from __future__ import annotations

import os
import typing as t

from ...module_utils.cluster.admin import users
from ...module_utils.common.paths import join
from ...module_utils.common.secret import require_decrypted
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database import gate
from ...module_utils.host.coordination import Note
from ...module_utils.recovery import remove_data
from ...module_utils.recovery.backup.trial_start import Software
from ...module_utils.recovery.restore.steps import clone_steps, clone_task, cut_task
from ...module_utils.recovery.restore.steps.run import CONTROLLER
from ..common import kept_users
from ..common.action import TaskFailure
from ..common.inventory_variables import Reader
from ..common.passwords import require_typed_passwords
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..deploy import open_projections
from ..deploy.lasting_secrets import require_logins
from . import backup_verify, report, restore, restore_host
from .backup_copies import Copies

if t.TYPE_CHECKING:
    from ...module_utils.recovery.restore.choice.candidates import Offer
    from ...module_utils.recovery.restore.steps.node_restore import Order
    from ...module_utils.recovery.restore.steps.run import RestoreRun
    from ..common.step import StepResult, Task

_CUT: Note[str] = Note("clone cut")  # the name of the backup that ends at restore_until
_USERS = {"users": {"type": "list", "elements": "dict", "options": users.SPEC}}


def require_mark(task: Task) -> None:
    """Refuse a cluster that the inventory does not call the copy of another."""
    name = task.plan["cluster_name"]
    if Reader.of(task).read_if_defined("eventstore_clone_of") in (None, "", name):
        raise TaskFailure(
            f"Nothing was cloned. The inventory does not say that {name} is a copy of another cluster. If it is a "
            "copy, and not the original, set eventstore_clone_of to the name of the original."
        )


def require_directories(task: Task) -> None:
    """Refuse a host whose nodes have their data elsewhere than the inventory says."""
    found = get_host_state(task.variables).get("problems", ())
    if problems := [each for each in found if each["code"] in ("data-left-behind", "index-left-behind")]:
        raise TaskFailure.of(problems, "Nothing was cloned:")


def download(task: Task) -> StepResult:
    """Stage the files of a source in the repository."""
    run = restore_host.open_run(task)
    return {"changed": _is_downloaded(run) and restore_host.coordinate(task, run, "draft")}


def require_files(task: Task) -> None:
    """Remove the staged files and fail, if any host could not download its own."""
    run = restore_host.open_run(task)
    if _is_downloaded(run):
        restore_host.coordinate(task, run, "abandon")


def _is_downloaded(run: RestoreRun) -> bool:
    return bool(run.plan.stored_log and clone_steps.choose_worker(run))


def cut(task: Task) -> StepResult | None:
    """Derive a backup that ends at restore_until, and start a node with it. The passwords are replaced in a backup."""
    run = restore_host.open_run(task)
    if task.host != clone_steps.choose_worker(run) or run.request.point is None or run.plan.stored_log:
        return None
    offer, query = t.cast("Offer", run.plan.source), run.query_logs()
    if offer["machine"] == CONTROLLER:
        with restore_host.report_failures():
            made = cut_task.derive(query._replace(path=run.request.fetch_directory, data=()), offer)
        Copies(task, run.request.fetch_directory).send(_order_source(run, made.backup))
    else:
        made = task.call(cut_task.derive, query, offer, check=task.is_dry_run)
    notes.keep(_CUT, made.backup)
    backup_verify.verify_cut(task, backup=made.backup)
    return {"changed": made.is_new}


def replace_passwords(task: Task) -> StepResult | None:
    """Make the copy that the next play restores. A run that only finishes an interrupted one needs none."""
    run = restore_host.open_run(task)
    worker = clone_steps.choose_worker(run)
    if not worker and run.is_first_host:
        notes.keep(clone_steps.COPY, run.plan.named or "none")
    if task.host != worker:
        return None
    order = _order_copy(task, run)
    if order.draft or Copies(task, run.request.fetch_directory).send(_order_source(run, order.source.backup)):
        made = task.call(clone_task.make_copy, order, check=task.is_dry_run)
        notes.keep(clone_steps.COPY, made.backup)
        if made.blueprint:
            run.record_staged_clone(made.blueprint)
        for warning in made.warnings:
            task.warn(warning)
        for line in made.changes:
            show(f"{run.request.cluster}: user {line}{' set' if line.endswith(' password') else ''}")
    return {"changed": True}


def _order_source(run: RestoreRun, backup: str) -> Order:
    """Name a backup of the other cluster, for its copy from the controller."""
    order = run.order(run.nodes[0])
    return order._replace(backup=backup, cluster={**order.cluster, "name": run.request.clone_of})


def _order_copy(task: Task, run: RestoreRun) -> clone_task.Order:
    node, installed = run.nodes[0], task.host_plan["software"]
    program = join(installed["home"], installed["executable"])
    cut_name, given = notes.recall(_CUT), read_given(task.variables, task._templar)
    return clone_task.Order(
        run.name_node(node),
        run.hosts.read_cluster(),
        run.locate_backups()._replace(backup=cut_name or run.plan.stored_log or run.plan.backup),
        Software(program, task.plan["version"], node["options"], node["environment"], given.read("expose_test_node")),
        _read_logins(task),
        given.read("backup_timeout"),
        clone_steps.describe_draft(run),
        open_projections.must_stay_closed(task),
    )


def _read_logins(task: Task) -> clone_task.Logins:
    login, listed = task.login, Reader.of(task).read_if_defined("eventstore_users") or []
    require_typed_passwords({"password": login.password, "users": listed}, task.variables, task._templar)
    require_logins(task)
    others = users.read(task.validate_arguments({"users": listed}, _USERS)["users"], login.user)
    own = users.Wanted(login.user, login.password)
    for user in (own, *others):
        require_decrypted(user.password, f"the password of {user.name}")
    old = read_given(task.variables, task._templar).read("clone_password") or ""
    return clone_task.Logins(own, kept_users.provide(task, others), old)


@restore_host.tell_undo_on_failure()
def remove_copies(task: Task) -> StepResult:
    """DELETE the copies with new passwords from this host, and on the first host from the controller."""
    run, name = restore_host.open_run(task), task.plan["cluster_name"]
    removals = [
        task.call(remove_data.remove_clone_copies, f"{run.locate_backups().path}/{name}", check=task.is_dry_run)
    ]
    if run.is_first_host:
        with restore_host.report_failures():
            removals.append(remove_data.remove_clone_copies(os.path.realpath(f"{run.request.fetch_directory}/{name}")))
    if left := [path for done in removals for path in done.left]:
        task.warn(f"These are not files of a database, and stay: {gate.list_names(left)}")
    removed = [path for done in removals for path in done.removed]
    return {"changed": bool(removed), "diff": {"before": {"data": removed}, "after": {"data": []}}}


def summarize(task: Task) -> None:
    """Do as ``restore.summarize``, but a dry run has planned no restore."""
    if task.is_dry_run:
        report.outcome(task, done=f"a copy of {Reader.of(task).read('eventstore_clone_of')}")
    else:
        restore.summarize(task)
