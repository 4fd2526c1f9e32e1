# SPDX-License-Identifier: GPL-3.0-or-later
"""Guards the work of a role in the operator's own play, which may lack a role or give one its own variables."""

from __future__ import annotations

import contextlib
import typing as t

from ...module_utils.common.errors import Problem
from ...module_utils.config.certificates import sets
from ...module_utils.host.coordination import ModuleFailed
from ..common import ansible_internals
from ..common.action import Action
from ..common.refusals import is_ours
from ..deploy import own_variables
from ..deploy.work import FAILURES, Work, describe_failure
from . import node_certificates, software

Role = t.Literal["distribution", "certificates", "services"]
ROLES: tuple[Role, ...] = t.get_args(Role)


@contextlib.contextmanager
def guard(action: Action, role: Role) -> t.Iterator[None]:
    """Surround the work of a role. If it fails, and a role before it has not prepared the host, name that role."""
    play = ansible_internals.find_play()
    if not play or is_ours(play) or not action.plan:
        yield
        return
    own_variables.require_planned(action)
    try:
        yield
    except FAILURES as error:
        if action.is_dry_run or not (missing := _find_missing_role(action, role)):
            raise
        problem = Problem(
            "role-missing",
            f"the role eventstore.cluster.{missing} has not prepared {action.host}",
            f"Use the role deploy, or these roles in this order: {', '.join(ROLES)}",
        )
        result = describe_failure(error)
        text = f"{problem.text}. {problem.hint} [{problem.code}]. Without it, the error was: {result.get('msg')}"
        result.pop("exception", None)  # ansible-core 2.19 would print its message in place of ours
        raise ModuleFailed({**result, "msg": text, "codes": [*result.get("codes", ()), problem.code]}) from None


def _find_missing_role(action: Action, role: Role) -> str:
    """Return the first of the earlier roles whose dry run would change the host."""
    with contextlib.suppress(*FAILURES):  # the first error then stands alone
        for earlier in ROLES[: ROLES.index(role)]:
            if _lacks_software(action) if earlier == "distribution" else _lacks_certificates(action):
                return earlier
    return ""


def _lacks_software(action: Action) -> bool:
    trial = Work(action, is_trial=True)
    with contextlib.suppress(ModuleFailed):  # a missing account counts, also if the archive is missing too
        software.install(trial)
    return trial.has_changes


def _lacks_certificates(action: Action) -> bool:
    if not action.plan["hosts"][action.host]["certificates"]:
        return False
    return node_certificates.install(action, node_certificates.Order(sets.AUTHORITIES), check=True).is_changed
