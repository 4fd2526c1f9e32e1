# SPDX-License-Identifier: GPL-3.0-or-later
"""Import a plugin by its name."""

from __future__ import annotations

import importlib
from types import ModuleType


def import_plugin(kind: str, name: str) -> ModuleType:
    return importlib.import_module(f"ansible_collections.eventstore.cluster.plugins.{kind}.{name}")
