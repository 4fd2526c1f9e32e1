# SPDX-License-Identifier: GPL-3.0-or-later
"""Options in ``config/*.json``, which servers read from 24.6 on. Measured on 24.10.4, 24.10.14 and 26.1.0."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import keyed, settings
from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import DEFAULT, Effective

if t.TYPE_CHECKING:
    from pathlib import Path

SOURCE = "Json"


def add(join: t.Callable[[t.Sequence[str], bool], Effective], version: str, home: Path) -> Effective:
    """Return the options of the start, with those of the JSON files.

    ``join`` computes the options from all other layers and some more arguments, and checks them if it is told to.
    """
    found = _read(version, home)
    if not found:
        return join((), True)
    others = join((), False)
    weaker = [DEFAULT] if server_traits.traits(version).file_overrides_json else [DEFAULT, keyed.YAML]
    for name, setting in others.items():
        if setting.source not in weaker:
            found.pop(name.lower(), None)
    joined = join([f"--{name}={value}" for name, value in found.items()], True)
    relabelled = dict(joined)
    for name, setting in joined.items():
        if name.lower() in found:
            relabelled[name] = replace(setting, source=SOURCE)
    return Effective(joined.options, relabelled, joined.ignored)


def _read(version: str, home: Path) -> dict[str, str]:
    """Return the values outside sections, by their names in lower case."""
    found = {}
    for layer in settings.read_settings(version, {}, {}, home=str(home)).layers:
        if isinstance(layer, settings.Unknown):
            raise ConfigError(f"failed to load configuration from {layer.where}")
        found.update({key[0]: each.value for key, each in layer.items() if len(key) == 1})
    return found
