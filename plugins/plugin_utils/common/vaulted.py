# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns inline ``!vault`` values into strings: up to ansible-core 2.18 they come as objects of another type."""

from __future__ import annotations

import typing as t

from .ansible_internals import is_vaulted


def decrypt(value: t.Any) -> t.Any:
    """Return the value with every vaulted string in it decrypted; Ansible raises an error without the password."""
    if is_vaulted(value):
        return str(value)
    if isinstance(value, dict):
        return {key: decrypt(item) for key, item in value.items()}
    if isinstance(value, list):
        return [decrypt(item) for item in value]
    return value
