# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Lets a module read the repository on a host that playbook site has never set up."""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import ConfigError
from ...module_utils.recovery.repository import settings
from ..common.vaulted import decrypt

if t.TYPE_CHECKING:
    from ..common.action import Action, Result


def build_arguments(action: Action, host: str) -> Result:
    """Return the options of a module that locate the repository; none if the inventory has no repository."""
    location = decrypt(action.resolve(action.variables.get(settings.LOCATION)))
    if not location:
        return {}
    arguments = {"repository": settings.locate(action.plan["hosts"][host]), "location": location}
    given = {name: action.variables[name] for name in settings.VARIABLES if name in action.variables}
    with contextlib.suppress(AnsibleError, ConfigError):  # without the vault, the host's own settings have to do
        if wanted := settings.read_variables(decrypt(action.resolve(given))):
            arguments["settings"] = wanted.to_text()
    return arguments
