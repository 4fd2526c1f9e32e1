# SPDX-License-Identifier: GPL-3.0-or-later
"""What the playbooks scale and replace do about the generated secrets, as hosts come and go."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import Playbook, Remedy
from ...module_utils.deploy import secrets_file
from ..common import kept_secrets
from ..common.playbook_options import read_given
from ..deploy import copied_secrets

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def check_secrets(task: Task) -> None:
    """Refuse the secrets of another cluster, which a new host can bring along or would get. Runs once."""
    copied_secrets.check(task)
    copied_secrets.check_found_authority(task)


def keep_secrets(task: Task) -> StepResult:
    """Give the secrets to a host that stays, before the others lose them."""
    return {"changed": kept_secrets.store(task)}


def remove_spare(task: Task) -> StepResult | None:
    """Delete the secrets from the data disk of a host that has left."""
    spare = kept_secrets.locate_on_data_disk(task, task.host) if task.host_plan["platform"] == "linux" else ""
    return {"changed": task.call(secrets_file.remove_spare, spare, check=task.is_dry_run)} if spare else None


def advise_rotation(task: Task) -> list[str]:
    """Say that the disks of hosts that have left or are lost can still give access."""
    leaving = [host for host, machine in task.plan["hosts"].items() if machine["leaving"]]
    gone = dict.fromkeys([*leaving, *read_given(task.variables, task._templar).read("lost")])
    kept = kept_secrets.read(task) if gone else None
    if not (kept and (kept.password or kept.ca_key)):
        return []
    remedy = Remedy("If somebody else can get those, replace the secrets", Playbook("rotate_secrets"))
    return [f"The generated secrets can be recovered from the former disks of {', '.join(gone)}. {remedy}"]
