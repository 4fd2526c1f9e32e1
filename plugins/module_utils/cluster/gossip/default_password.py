# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether a cluster still accepts the default password that its first leader gave to the users."""

from __future__ import annotations

import typing as t

from ...common.errors import FormatError, Playbook, Problem, Remedy
from ...common.http.sweep import Access, Request, Sweeper
from ...common.untrusted_input import parse_json

if t.TYPE_CHECKING:
    import ssl

    from .view import Target

CODE = "default-password"
USERS = ("admin", "ops")
_VARIABLES = {"admin": "eventstore_admin_password", "ops": "a password for ops in eventstore_users"}
PASSWORD = "changeit"  # noqa: S105  (known to everyone)
CURRENT = "/users/$current"  # the cheapest check of a password; 404 where nodes have no users of their own
LDAP, OAUTH = "ldaps", "oauth"


def find_external_authentication(target: Target, tls: ssl.SSLContext | None, timeout_s: float) -> str:
    """Return LDAP or OAUTH if the node says that it uses one of them, and otherwise an empty string."""
    if tls is None:
        return ""
    with Sweeper(Access(tls), shares=True) as sweeper:
        (answer,) = sweeper.sweep([Request(target.address, "/info", target.server_name)], timeout_s=timeout_s)
    try:
        name = str(parse_json(answer.body)["authentication"]["type"]).lower()
    except (FormatError, KeyError, TypeError):
        return ""
    # The node shows the name of the plugin, such as LdapsAuthentication (InfoController.cs, Plugin.cs).
    return next((kind for kind in (LDAP, OAUTH) if name.startswith(kind)), "")


def accepts_default_password(target: Target, tls: ssl.SSLContext | None, user: str, timeout_s: float) -> bool:
    """Tell whether the user can log in with the default password.

    It sends one request; nodes lock no one out (measured on 3.4.0 and 4.1.4).
    """
    request = Request(target.address, CURRENT, target.server_name, as_user=True)
    with Sweeper(Access(tls, user, PASSWORD), shares=True) as sweeper:
        return sweeper.sweep([request], timeout_s=timeout_s)[0].status == 200


def check_default_password(target: Target, tls: ssl.SSLContext | None, timeout_s: float) -> t.Iterator[Problem]:
    if find_external_authentication(target, tls, timeout_s):  # a directory can lock an account after failed logins
        return report_default_password([])
    return report_default_password([user for user in USERS if accepts_default_password(target, tls, user, timeout_s)])


def report_default_password(users: t.Sequence[str]) -> t.Iterator[Problem]:
    if users:
        risk = "read and delete all data" if "admin" in users else "shut them down and start a scavenge"
        yield Problem(
            CODE,
            f"the password of {' and '.join(users)} is still {PASSWORD}, so anyone who reaches the nodes can {risk}",
            f"Unless you have done so, set {', and '.join(_VARIABLES[user] for user in users)}",
            remedies=[Remedy("To apply the passwords", Playbook("users"))],
        )
