# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Refuses passwords that YAML has not read as strings, before Ansible converts them: 01234567 would become 342391."""

from __future__ import annotations

import datetime
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError

VARIABLE = "eventstore_admin_password"


def require_typed_passwords(arguments: t.Mapping[str, t.Any], variables: t.Mapping[str, t.Any], templar: t.Any) -> None:
    """Raise ConfigError unless ``password``, and that of each of ``users``, is a string in a task's raw arguments."""
    given = {"password": arguments.get("password")}
    # Up to ansible-core 2.18, a filter in the task has made a string of the variable by now.
    inventory = templar.template(variables[VARIABLE]) if VARIABLE in variables else None
    if str(inventory) == str(given["password"]):
        given = {VARIABLE: inventory}
    users = arguments.get("users")
    for number, user in enumerate(users if isinstance(users, list) else (), start=1):
        if isinstance(user, dict):
            given[f"users, entry {number}, {user.get('name')}"] = user.get("password")
    for where, password in given.items():
        if isinstance(password, (int, float, datetime.date, list, dict)):  # bool is an int
            raise ConfigError(
                "expected a password as a string, but YAML has read a number, a date, a truth value or a list, and has "
                "not kept its spelling",
                where=where,
                hint="Nothing was changed. Put the value in quotes",
            )


__all__ = ["require_typed_passwords"]
