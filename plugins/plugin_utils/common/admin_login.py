# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the administrator of the database as whom a task logs in."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ...module_utils.cluster.gossip.default_password import PASSWORD, USERS
from ...module_utils.common import server_traits
from ...module_utils.config.cluster_secrets import FILE, Secrets
from ...module_utils.config.settings import Found, build_settings
from . import kept_secrets
from .inventory_variables import Reader
from .passwords import VARIABLE, explain_unresolved
from .secrets_query import DENIED

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan
    from .kept_secrets import Action

ADMIN, OPS = USERS
USER_VARIABLE = "eventstore_admin_user"
# A user -> the server's option with its first password, which only the environment can set.
FIRST_PASSWORD_OPTIONS = {ADMIN: "DefaultAdminPassword", OPS: "DefaultOpsPassword"}


@dataclass(frozen=True)
class AdminLogin:
    """A user of the database. ``password`` is empty if the run has none. ``is_kept``: it is the generated one."""

    user: str = ADMIN
    password: str = field(default="", repr=False)
    is_kept: bool = False

    def to_arguments(self) -> dict[str, str]:
        """Return the options of a module that logs in."""
        return {"user": self.user, "password": self.password} if self.password else {"user": self.user}


def uses_internal_users(plan: Plan) -> bool:
    """Tell whether the nodes leave their users to no directory or identity provider."""
    return list_authentication_types(plan) <= {"internal"}


def list_authentication_types(plan: Plan) -> set[str]:
    """Return the values of AuthenticationType on the nodes, in lower case."""
    options = (node.get("options", {}) for machine in plan["hosts"].values() for node in machine["nodes"])
    return {str(each.get("AuthenticationType", "internal")).lower() for each in options}


def has_own_users(plan: Plan) -> bool:
    return uses_internal_users(plan) and bool(plan["tls"] or server_traits.traits(plan["version"]).managers)


def read_supplied(action: Action) -> AdminLogin | None:
    """Return the login of the inventory; None if it has none. A template that is undefined gives no password."""
    reader = Reader.of(action)
    user, password = str(reader.read_if_defined(USER_VARIABLE) or ADMIN), reader.read_if_defined(VARIABLE)
    if password not in (None, ""):
        return AdminLogin(user, str(password))
    if VARIABLE in action.variables and explain_unresolved(action.variables[VARIABLE], action._templar):
        return AdminLogin(user)
    other = _read_listed_password(reader, user) or read_supplied_first_passwords(action.plan).get(user)
    return AdminLogin(user, other) if other else None


def _read_listed_password(reader: Reader, user: str) -> str:
    """Return the password that eventstore_users gives a user, which no generated one could replace; or else ""."""
    try:
        listed = reader.read("eventstore_users")
    except AnsibleError:  # the code that sets the users says so
        return ""
    for entry in listed if isinstance(listed, list) else ():
        if isinstance(entry, dict) and entry.get("name") == user:
            return str(entry.get("password") or "")
    return ""


def find(action: Action) -> AdminLogin:
    """Return the login of the inventory, or else the one that the hosts keep."""
    if supplied := read_supplied(action):
        return supplied
    plan = action.plan
    has_no_users = plan and plan.get("hosts") and "tls" in plan and not has_own_users(plan)
    kept = None if has_no_users else find_kept(action)
    return kept or AdminLogin(str(Reader.of(action).read_if_defined(USER_VARIABLE) or ADMIN))


def find_lasting(action: Action) -> AdminLogin:
    """Return the login that works once the users are set: eventstore_users can give it a new password."""
    login = find(action)
    listed = _read_listed_password(Reader.of(action), login.user)
    return AdminLogin(login.user, listed) if listed else login


def find_kept(action: Action) -> AdminLogin | None:
    known = kept_secrets.survey(action)
    if not known.text and (hosts := known.list_hosts(DENIED)):
        Display().warning(f"Reading the login from {FILE} on {', '.join(hosts)} needs root. {kept_secrets.NEEDS_ROOT}")
    elif known.is_unread:
        Display().warning(f"If the hosts keep a login in {FILE}, it could not be read ({known.explain_silence()})")
    kept = known.secrets
    return AdminLogin(kept.user, kept.password, is_kept=True) if kept.password else None


def list_former(kept: Secrets) -> list[AdminLogin]:
    """Return the generated logins that have been replaced, the latest first."""
    parts = [login.partition(":") for login in reversed(kept.former_logins)]
    return [AdminLogin(user, password) for user, _colon, password in parts]


def read_supplied_first_passwords(plan: Plan | None) -> dict[str, str]:
    """Map admin and ops to the first passwords that eventstore_environment gives them, if any."""
    machines = plan.get("hosts", {}).values() if plan else ()
    nodes = [node for machine in machines for node in machine.get("nodes", ())]
    if not (plan and nodes and nodes[0].get("environment") and server_traits.traits(plan["version"]).first_passwords):
        return {}
    settings = build_settings(plan["version"], {}, nodes[0]["environment"])
    found = {user: settings.find(option) for user, option in FIRST_PASSWORD_OPTIONS.items()}
    return {user: each.value for user, each in found.items() if isinstance(each, Found)}


def map_first_passwords(plan: Plan, kept: Secrets) -> dict[str, str]:
    """Map admin and ops to the passwords that they have in a new database."""
    generated = {ADMIN: kept.first_admin_password or PASSWORD, OPS: kept.first_ops_password or PASSWORD}
    return {**generated, **read_supplied_first_passwords(plan)}


def build_environment(action: Action, version: str) -> dict[str, str]:
    """Return the variables with the generated first passwords, for a node of this version in the task's plan.

    They never go, and only a rotation changes them, because that needs a restart. A database with users ignores them.
    """
    plan = kept_secrets.require_plan(action)
    if not (server_traits.traits(version).first_passwords and has_own_users(plan)):  # they would prevent the start
        return {}
    machine = plan["hosts"].get(action.host)
    if machine and machine.get("platform") == "windows":  # its services have no variables of their own
        return {}
    kept, supplied = kept_secrets.read(action), read_supplied_first_passwords(plan)
    generated = {ADMIN: kept.first_admin_password, OPS: kept.first_ops_password}
    prefix = server_traits.traits(version).prefixes[0]
    return {
        f"{prefix}DEFAULT_{user.upper()}_PASSWORD": password
        for user, password in generated.items()
        if password and user not in supplied
    }
