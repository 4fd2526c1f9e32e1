# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a test give the fields of a TaskContext beside the options of es_service."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient

_FIELDS = {field.name for field in dataclasses.fields(TaskContext)}


def split_context(given: t.Mapping[str, t.Any]) -> tuple[dict[str, t.Any], dict[str, t.Any]]:
    """Return the options, and the fields of the context."""
    options = {name: value for name, value in given.items() if name not in _FIELDS}
    return options, {name: value for name, value in given.items() if name in _FIELDS}


def make_task(given: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the arguments of the module. The fields may also be among the keys of ``cluster``."""
    arguments, fields = split_context(given)
    if isinstance(arguments.get("cluster"), dict):
        arguments["cluster"], more = split_context(arguments["cluster"])
        fields |= more
    return TaskContext(**fields).add_to(arguments) if fields else arguments


def make_client(cluster: t.Mapping[str, t.Any], *more: t.Any) -> ClusterClient:
    options, fields = split_context(cluster)
    return ClusterClient(options, *more, context=TaskContext(**fields))
