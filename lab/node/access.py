# SPDX-License-Identifier: GPL-3.0-or-later
"""Who may read and write a stream, as measured on 3.4.0, 4.1.4, 5.0.11, 22.10.5, 24.10.14 and 26.1.0."""

from __future__ import annotations

import typing as t

from lab.node.users import ADMINS

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request
    from lab.node.streams import Streams
    from lab.node.users import User

EVERYONE = "$all"  # also a client without a user. No role means "every user who has logged in"


def is_permitted(streams: Streams, request: Request, user: User | None) -> bool:
    """Tell whether the stream's own ACL, or else the default one, admits a request below ``/streams``."""
    roles = {EVERYONE, user.login, *user.groups} if user else {EVERYONE}
    if ADMINS in roles:
        return True
    stream, _slash, rest = request.path.removeprefix("/streams/").partition("/")
    right = "r" if request.method == "GET" else "w"
    key = f"$m{right}" if rest == "metadata" or stream.startswith("$$") else f"${right}"
    return bool(roles.intersection(_list_roles(streams, stream.removeprefix("$$"), key)))


def _list_roles(streams: Streams, stream: str, key: str) -> list[str]:
    is_system = stream.startswith("$")
    for source, name in ((f"$${stream}", "$acl"), ("$settings", "$systemStreamAcl" if is_system else "$userStreamAcl")):
        data = streams.last(source)
        acl = data.get(name) if isinstance(data, dict) else None
        roles = acl.get(key) if isinstance(acl, dict) else None
        if roles is not None:
            return roles if isinstance(roles, list) else [roles]
    return [ADMINS if is_system else EVERYONE]
