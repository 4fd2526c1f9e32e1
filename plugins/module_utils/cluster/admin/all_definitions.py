# SPDX-License-Identifier: GPL-3.0-or-later
"""Users and definitions in one run, in which nothing is written before all of them are checked."""

from __future__ import annotations

import typing as t

from ...common.errors import ConfigError
from . import definitions, streams, users
from .client import Admin, fetch_versions

if t.TYPE_CHECKING:
    import ssl

    from ..gossip.view import Target


class Applied(t.TypedDict):
    changed: bool
    changes: list[str]
    diff: list[object]
    warnings: list[str]


def apply_users_and_definitions(
    nodes: t.Sequence[Target],
    tls: ssl.SSLContext | None,
    login: users.Wanted,
    wanted_users: t.Sequence[users.Wanted],
    wanted: t.Sequence[definitions.Definition],
    *,
    check: bool,
    cluster: t.Mapping[str, t.Any] | None = None,
) -> Applied:
    """Change what differs, and return the result of the task. ``nodes``: those that answer, the leader first."""
    admin = Admin.of(nodes, tls, login.name, login.password or "")
    versions = fetch_versions(nodes, tls) if wanted_users else []
    accounts = users.Users(nodes, tls, login.name, login.password or "", versions, cluster)
    version, of_users = admin.version, {}
    if wanted_users:
        users.require_readable([login, *wanted_users], versions)
        if not accounts.log_in(wanted_users):
            wanted_users = [login, *wanted_users]
        of_users = accounts.bring(wanted_users, check=True)
        _require_no_default_password(of_users["default_passwords"])
        admin = accounts.admin  # with changeit in a new cluster
    new_names = [name for user in wanted_users for name in (user.name, *(user.groups or ()))]
    steps = definitions.prepare(definitions.Leader(nodes[0], admin, version, new_names), wanted)
    if not check:
        if of_users.get("changed"):
            of_users = accounts.bring(wanted_users, check=False)
            admin = accounts.admin  # with the new password
        definitions.carry_out(definitions.Leader(nodes[0], admin, version), steps)
        if wanted_users and any(isinstance(step.definition, streams.DefaultAcl) for step in steps):
            regrouped = accounts.bring(wanted_users, check=False)  # the group clients ends with its ACL
            of_users["changes"] += regrouped["changes"]
    done = definitions.build_result(wanted, steps)
    changes = [*(f"user {line}" for line in of_users.get("changes", ())), *done["changes"]]
    return {
        "changed": bool(changes),
        "changes": changes,
        "diff": [of_users["diff"], *done["diff"]] if of_users.get("changed") else done["diff"],
        "warnings": done["warnings"],
    }


def _require_no_default_password(names: t.Sequence[str]) -> None:
    if names:
        who = " and ".join(names)
        raise ConfigError(
            f"{who}: the password is still changeit, which everyone knows",
            hint=f"Nothing was changed. Add {who} with another password to eventstore_users, and run this again",
        )
