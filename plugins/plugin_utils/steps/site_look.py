# SPDX-License-Identifier: GPL-3.0-or-later
"""The inspection of a Linux host in playbook site and the role deploy, which saves their later steps three calls.

Both inspect the host anew before each deployment, or playbook apply has just done so. Other roles and playbooks may
not, so they ignore these notes.
"""

from __future__ import annotations

import time
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import EventStoreError
from ...module_utils.deploy.plan.services import build_service_entries
from ...module_utils.host.coordination import Notes
from ...module_utils.recovery import before_site
from ..common.remote import notes
from ..deploy.work import is_site
from . import empty_start, node_certificates

if t.TYPE_CHECKING:
    from ...module_utils.config.certificates.placement import Examination
    from ...module_utils.config.plan_types import InspectedMachine
    from ...module_utils.config.state_types import HostState
    from ...module_utils.deploy.software.host_updates import Protection
    from ..common.step import Task

_CERTIFICATE: Notes[Examination | None] = Notes("certificate before site", lasts_for_playbook=True)
_PROTECTION: Notes[Protection | None] = Notes("protection before site", lasts_for_playbook=True)


def inspect(task: Task, machine: InspectedMachine) -> HostState:
    """Do as ``preflight.inspect`` on the task's host, and note the rest."""
    place = node_certificates.find_place(task.host_plan)
    if place and place.key_password is not None:  # a host gets no secret before it has passed the checks
        place = None
    services = [entry["name"] for entry in build_service_entries(task.host_plan)]
    found = task.call(before_site.inspect, machine, place, services, _locate_backups(task), controller_time=time.time())
    notes.keep(_CERTIFICATE.of(task.host), found.certificate)
    notes.keep(_PROTECTION.of(task.host), found.protection)
    return found.look


def _locate_backups(task: Task) -> before_site.BackupPlace | None:
    """Return None if the operator wants no search for backups, or if the search has to say why it cannot be made."""
    try:
        return None if "new_cluster" in task.variables else empty_start.locate_backups(task, task.host)
    except (AnsibleError, EventStoreError):
        return None


def recall_certificate(task: Task) -> Examination | None:
    """Return the certificate that the host had before this deployment; None if it has to be asked."""
    return notes.recall(_CERTIFICATE.of(task.host)) if is_site(task) else None


def recall_protection(task: Task) -> Protection | None:
    """Return the protection from automatic updates if all planned services have it; None if they may not."""
    found = notes.recall(_PROTECTION.of(task.host)) if is_site(task) else None
    return found if found and not found.changes else None
