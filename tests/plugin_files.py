# SPDX-License-Identifier: GPL-3.0-or-later
"""Find a plugin by its name, whether it is public or lies in the subdirectory ``internal``."""

from __future__ import annotations

import importlib
from pathlib import Path
from types import ModuleType

PLUGINS = Path(__file__).resolve().parents[1] / "plugins"


def name_plugin(kind: str, name: str) -> str:
    """Return the dotted name below ``plugins``, such as ``modules.internal.es_probe``."""
    is_internal = (PLUGINS / kind / "internal" / f"{name}.py").exists()
    return f"{kind}.internal.{name}" if is_internal else f"{kind}.{name}"


def import_plugin(kind: str, name: str) -> ModuleType:
    return importlib.import_module(f"ansible_collections.eventstore.cluster.plugins.{name_plugin(kind, name)}")
