# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a secret of the inventory that a later run would not find again, before anything gets it.

A variable that cannot be read is left to the code that needs it, so that a run without the vault goes on.
"""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import ConfigError
from ...module_utils.common.sentences import group_by_statement
from ...module_utils.recovery.repository.settings import LOCATION, PASSPHRASE
from ..common import ansible_internals, installation, passwords
from ..common.inventory_variables import Reader
from ..common.refusals import is_ours
from . import host_variables

if t.TYPE_CHECKING:
    from ..common.action import Action

_USERS = "eventstore_users"
LOGINS = (passwords.VARIABLE, _USERS)
_KEEP = "Keep it in the vault, or give a password lookup one file for all hosts, below inventory_dir"


class _Secret(t.NamedTuple):
    """``scope``: hosts with different repositories may have different passphrases."""

    where: str
    scope: str = ""


def require_logins(action: Action) -> None:
    """Check the passwords that a task of this collection sets. An operator's own task has its own arguments."""
    task = ansible_internals.find_task()
    if task is not None and is_ours(task) and action.plan:
        require(action, LOGINS)


def require(action: Action, names: t.Sequence[str]) -> None:
    """Raise ConfigError unless the secrets in these variables are strings that each read on each host gives."""
    hostvars = action.variables["hostvars"]
    hosts = [host for host in action.plan["hosts"] if host in hostvars]
    check(host_variables.read_cluster(hosts, hostvars), names)


def check(readers: t.Mapping[str, Reader], names: t.Sequence[str]) -> None:
    """Do as ``require``, with a reader for each host."""
    found = {host: _read_twice(reader, names) for host, reader in readers.items()}
    secrets = group_by_statement((secret, host) for host, own in found.items() for secret in own)
    files = installation.read_short_files() if any(any(own.values()) for own in found.values()) else {}
    for secret, hosts in secrets.items():
        by_value = group_by_statement((found[host][secret], host) for host in hosts)
        if path := next(filter(None, (installation.find_file(value, files) for value in by_value)), None):
            raise ConfigError(
                f"it is stored in {path}, which the next update of the collection deletes",
                where=secret.where,
                hint="Nothing was changed. Move that file beside the inventory, and begin the lookup's path with "
                "inventory_dir",
            )
        if len(by_value) > 1:
            groups = "; ".join(", ".join(same) for same in by_value.values())
            problem = f"expected the same on all hosts, but it differs between {groups}"
            raise ConfigError(problem, where=secret.where, hint=f"Nothing was changed. {_KEEP}")


def _read_twice(reader: Reader, names: t.Sequence[str]) -> dict[_Secret, str]:
    first, second = _read(reader, names), _read(reader, names)
    for secret, value in first.items():
        if value != second.get(secret):
            problem = "it has another value each time it is read, so nobody would have it afterwards"
            raise ConfigError(problem, where=secret.where, hint=f"Nothing was changed. {_KEEP}")
    return first


def _read(reader: Reader, names: t.Sequence[str]) -> dict[_Secret, str]:
    """Return the secrets of one host; the password of admin is empty if it is not set."""
    found: dict[_Secret, object] = {}
    for name in names:
        with contextlib.suppress(AnsibleError):
            found.update(_read_variable(reader, name))
    for secret, value in found.items():
        passwords.require_string(value, secret.where)
    return {secret: str(value or "") for secret, value in found.items()}


def _read_variable(reader: Reader, name: str) -> t.Iterator[tuple[_Secret, object]]:
    if name == PASSPHRASE:
        location = reader.read(LOCATION)
        if location and (passphrase := reader.read(name)):
            yield _Secret(name, str(location)), passphrase
    elif name == _USERS:
        users = reader.read(name)
        for user in users if isinstance(users, list) else ():
            if isinstance(user, dict) and user.get("password") is not None:
                yield _Secret(f"{name}, password of {user.get('name')}"), user["password"]
    else:
        yield _Secret(name), reader.read(name)
