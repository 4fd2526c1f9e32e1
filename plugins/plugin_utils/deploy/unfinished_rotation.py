# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports secrets that the hosts have stored, and that the nodes may not have yet."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import Playbook, Problem, Remedy, split_list
from ...module_utils.config.cluster_secrets import ALL, COPY, LOGIN, Secrets
from ..common import kept_secrets
from ..common.action import TaskFailure

if t.TYPE_CHECKING:
    from ..common.action import Action

CODE = "rotation-unfinished"
_BESIDE_A_FAULT = (
    "If the rotation fails at a host that only playbook site can repair, stop the node of that host, and leave it out "
    "of the rotation with --limit"
)


def list_users(kept: Secrets) -> list[str]:
    """Return the applications whose passwords are being replaced, if that is all that the rotation does."""
    return [] if kept.pending in (ALL, COPY, LOGIN) else split_list(kept.pending)


def is_left_to_site(kept: Secrets) -> bool:
    """Tell whether the secrets were generated while the nodes were down."""
    return kept.pending == LOGIN or (kept.pending == COPY and not kept.former_ca)


def report(kept: Secrets, hint: str = "") -> Problem:
    options = {"rotate_users": kept.pending} if list_users(kept) else {}
    command = Playbook("site") if is_left_to_site(kept) else Playbook("rotate_secrets", options)
    remedy = Remedy("If no run is at work on that, finish it from any controller", command)
    return Problem(CODE, "the hosts have new secrets, but the former ones may still log in", hint, remedies=[remedy])


def check(action: Action) -> list[Problem]:
    kept = kept_secrets.read(action)
    return [report(kept)] if kept.pending else []


def refuse(action: Action) -> None:
    """Raise TaskFailure if only playbook rotate_secrets can go on."""
    kept = kept_secrets.read(action)
    if kept.pending and not is_left_to_site(kept):
        raise TaskFailure.of([report(kept).facts()], "Nothing was changed:")


def refuse_certificates(action: Action) -> None:
    """Raise TaskFailure while the CA changes: only the three steps of a renewal keep the nodes together."""
    kept = kept_secrets.read(action)
    if kept.former_ca:
        raise TaskFailure.of([report(kept, _BESIDE_A_FAULT).facts()], "No certificates were installed:")
