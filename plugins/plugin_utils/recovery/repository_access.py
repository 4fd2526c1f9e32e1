# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a module read the repository on a host that playbook site has never set up."""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.errors import ConfigError
from ...module_utils.recovery.repository import settings
from ...module_utils.recovery.restore.stored.stored_task import Access
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given

if t.TYPE_CHECKING:
    from ..common.action import Action


def build_access(action: Action, host: str) -> Access | None:
    """Return how a host opens the repository, as it was at repository_as_of; None if the inventory has none."""
    location = Reader.of(action).read(settings.LOCATION)
    if not location:
        return None
    wanted = read_settings(action)
    return Access(
        action.plan["cluster_name"],
        settings.locate(action.plan["hosts"][host]),
        location=location,
        as_of=read_given(action.variables, action._templar).read(settings.AS_OF) or "",
        settings=wanted.to_text() if wanted else "",
    )


def read_settings(action: Action) -> settings.Settings | None:
    """Return the inventory's settings; None if it has none, or if they cannot be read."""
    with contextlib.suppress(AnsibleError, ConfigError):  # without the vault, the host's own settings have to do
        return settings.read_variables(Reader.of(action).read_all(settings.VARIABLES))
    return None
