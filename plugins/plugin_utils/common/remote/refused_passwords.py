# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends a host a password that it refuses only once in a run: two or three attempts can lock the account.

The first use of a password is a command that does nothing, during which the other tasks wait.
"""

from __future__ import annotations

import hmac
import secrets
import typing as t

from ansible.errors import AnsibleAuthenticationFailure, AnsibleConnectionFailure, AnsibleError

from ....module_utils.deploy.checks.shell_look import NO_PROMPT
from . import notes

# Each task inherits this key. Without it, the name of a note reveals nothing of its password.
_KEY = secrets.token_bytes(32)
_DENIED = "Permission denied"  # only with sshpass does Ansible have a type for this failure


def require_login(connection: t.Any, address: str, try_it: t.Callable[[], object]) -> None:
    """Raise AnsibleAuthenticationFailure if the host refuses the password of the login. ``try_it``: runs a command."""

    def find_refusal() -> str:
        try:
            try_it()
        except AnsibleConnectionFailure as error:
            if isinstance(error, AnsibleAuthenticationFailure) or _DENIED in error.message:
                return str(error.message)
            raise
        return ""

    if refusal := _try_once("login", connection, address, _read_option(connection, "password"), find_refusal):
        raise AnsibleAuthenticationFailure(refusal)


def require_become(connection: t.Any, address: str, try_it: t.Callable[[], str]) -> None:
    """Raise AnsibleError if sudo or its like refuses the password. ``try_it``: returns the stderr of a command."""
    become = connection.become

    def find_refusal() -> str:
        try:
            errors = try_it()
        except AnsibleError as error:  # Ansible has no type for a wrong password, and each plugin has its own words
            if isinstance(error, AnsibleConnectionFailure) or NO_PROMPT in error.message:
                raise
            return str(error.message)
        return f"Incorrect {become.name} password" if become.check_incorrect_password(errors.encode()) else ""

    password = _read_option(become, "become_pass") if become else None
    if refusal := _try_once("become", connection, address, password, find_refusal):
        raise AnsibleError(refusal)


def _try_once(kind: str, connection: t.Any, address: str, password: object, find_refusal: t.Callable[[], str]) -> str:
    """Return why the host has refused the password; empty if it has accepted it, or there is none."""
    if not (isinstance(password, str) and password):
        return ""
    port, user = _read_option(connection, "port") or 22, _read_option(connection, "remote_user")
    attempt = f"{kind} {user}@{address}:{port} {password}".encode(errors="surrogateescape")
    name = f"password {hmac.new(_KEY, attempt, 'sha256').hexdigest()}"
    with notes.lock_note(name):
        refusal = notes.load(name)
        if refusal is None:
            refusal = find_refusal()
            notes.store(name, refusal)
    return str(refusal)


def _read_option(plugin: t.Any, name: str) -> object:
    return plugin.get_option(name) if plugin.has_option(name) else None
