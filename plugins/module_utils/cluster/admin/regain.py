# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives an administrator a password, with the certificate of this host's node, to which the nodes grant everything."""

from __future__ import annotations

import typing as t

from ...common.http import tls
from ...config.certificates import loading
from . import nodes, users
from .client import TIMEOUT_S, Admin

LOADING_S = 6 * TIMEOUT_S  # a new leader reads its users after the election


def grant_as_node(
    endpoints: t.Sequence[t.Any], authorities: str, identity: t.Sequence[str], name: str, password: str
) -> None:
    """Create or enable the user, as an administrator with this password.

    ``authorities``: the CAs as PEM. ``identity``: the node's certificate file, its key file and the key's password.
    """
    leader = nodes.find_living_nodes(endpoints, tls.build_context_from_pem(authorities))[0]  # no other node grants it
    context = tls.build_context_from_pem(authorities)
    loading.load_identity(context, *identity)
    node, wanted = Admin(context), users.Wanted(name, password)
    answer = node.ask(leader, wanted.path, patience_s=LOADING_S)
    found, groups = users.GONE, []
    if answer:
        groups = sorted(answer["data"].get("groups") or ())
        state = users.DISABLED if answer["data"].get("disabled") else users.PRESENT
        found = {"full_name": answer["data"].get("fullName", name), "groups": groups, "state": state, "password": ""}
    for change in users.plan_user_changes(users.Wanted(name, password, groups=sorted({*groups, users.ADMINS})), found):
        node.change(leader, change)
