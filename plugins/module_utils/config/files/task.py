# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole work of es_config, from the arguments of a task to its result."""

from __future__ import annotations

import functools
import typing as t

from ...common import server_traits
from ..options import KINDS
from . import posix, wanted

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "path": {"type": "path"},
    "kind": {"type": "str", "choices": list(KINDS)},
    "options": {"type": "dict", "default": {}},
    "files": {
        "type": "list",
        "elements": "dict",
        "options": {
            "path": {"type": "path", "required": True},
            "kind": {"type": "str", "choices": list(KINDS), "required": True},
            "options": {"type": "dict", "default": {}},
            "nodes": {"type": "list", "elements": "list"},
        },
    },
    "version": {"type": "str"},
    "exclusive": {"type": "bool"},  # without a default, because a task that omits it may remove no option
    "unknown_options": {"type": "str", "choices": ["error", "warn", "allow"], "default": "error"},
    "header": {"type": "str", "default": ""},
    "environment": {"type": "dict", "default": {}},
    "arguments": {"type": "list", "elements": "str", "default": []},
    "force": {"type": "bool", "default": False},
    "backup": {"type": "bool", "default": False},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
RULES: dict[str, t.Any] = {
    "required_one_of": [("path", "files")],
    "mutually_exclusive": [("path", "files"), ("kind", "files"), ("arguments", "files")],
    "required_if": [
        ("state", "present", ("version",)),
        ("state", "present", ("kind", "files"), True),
        ("state", "absent", ("path",)),
    ],
}


def run(module: t.Any, place: t.Any = posix) -> dict[str, t.Any]:
    """Do the task of es_config, and return its result. ``place``: the functions for the files of the host."""
    params = module.params
    if params["state"] == "absent":
        return dict(place.remove(module, params["path"]))
    server_traits.require_released(params["version"])
    files = wanted.desire_all(params, functools.partial(place.current, module))
    for file in files:
        for warning in file.warnings:
            module.warn(warning)
    return wanted.merge_results(params, place.replace(module, files))
