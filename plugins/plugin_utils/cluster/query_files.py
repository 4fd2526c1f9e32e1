# SPDX-License-Identifier: GPL-3.0-or-later
"""The queries of projections that are given as files on the controller."""

from __future__ import annotations

import os
import typing as t

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ...module_utils.cluster.admin import projection_definitions
from ...module_utils.cluster.admin.definitions import ABSENT
from ...module_utils.common.errors import ConfigError
from ...module_utils.config import file_text

if t.TYPE_CHECKING:
    from ..common.action import Action, Result


def read_projections(
    action: Action, entries: t.Sequence[Result], reset: t.Collection[str]
) -> list[projection_definitions.Query]:
    """Return the projections of a task, with their files read; ``reset`` names those that may start again."""
    for name in sorted(set(reset) - {entry["name"] for entry in entries}):
        Display().warning(
            f"The projection {name} is not reset, because it is not listed. Check its spelling, or add "
            f"{{name: {name}}} to eventstore_projections, or to the option projections of your task"
        )
    return [
        projection_definitions.Query(_read_query(action, entry), may_reset=entry["name"] in reset) for entry in entries
    ]


def _read_query(action: Action, entry: Result) -> Result:
    where, file = f"projection {entry['name']}", entry["file"]
    if file is None or entry["state"] == ABSENT:  # the file is often deleted together with the projection
        return entry
    if entry["query"] is not None:
        raise ConfigError("both query and file are set", where=where, hint="Nothing was changed. Remove one of them")
    path = _find(action, file, where)
    try:
        return {**entry, "query": file_text.decode(action.read_file(path), errors="strict")}
    except (AnsibleError, OSError, UnicodeDecodeError) as error:
        hint = "Nothing was changed. Set file to a file in UTF-8 that the user of Ansible can read"
        raise ConfigError(f"{path} cannot be read: {error}", where=where, hint=hint) from None


def _find(action: Action, file: str, where: str) -> str:
    """Find the file next to the inventory, or else where Ansible looks for the files of a task."""
    file = os.path.expanduser(file)
    beside_inventory = os.path.abspath(os.path.join(action.variables.get("inventory_dir") or "", file))
    if os.path.exists(beside_inventory):
        return beside_inventory
    try:
        return action._find_needle("files", file)
    except AnsibleError:
        hint = "Nothing was changed. Write the path relative to the directory of the inventory"
        raise ConfigError(f"there is no file {beside_inventory}", where=where, hint=hint) from None
