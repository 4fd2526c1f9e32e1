# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries the options of es_service that only the collection uses, as the one option ``internal``.

Ansible shows every option that a module accepts. So the action folds them for the way to the host, and the module
unfolds them. ``ARGUMENTS`` in task.py describes them.
"""

from __future__ import annotations

import typing as t

NAMES = ("redefine", "step", "run_s", "reader", "as_node", "survey")
NAMES_IN_CLUSTER = (
    "maintenance",
    "gone",
    "shut_out",
    "data",
    "corrupt",
    "starting",
    "is_playbooks_hold",
    "hold_arguments",
    "hold_limit",
    "hold_owner",
)


def fold(arguments: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    folded = dict(arguments)
    internal = {name: folded.pop(name) for name in NAMES if name in folded}
    if isinstance(folded.get("cluster"), dict):
        cluster = folded["cluster"] = dict(folded["cluster"])
        internal |= {name: cluster.pop(name) for name in NAMES_IN_CLUSTER if name in cluster}
    return {**folded, "internal": internal} if internal else folded


def unfold(arguments: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return validated arguments in the form of ``ARGUMENTS``. Omitted ones are None, which is no valid choice."""
    unfolded = {name: value for name, value in arguments.items() if value is not None}
    for name, value in unfolded.pop("internal", {}).items():
        if name in NAMES_IN_CLUSTER:
            unfolded["cluster"] = {**unfolded["cluster"], name: value}
        else:
            unfolded[name] = value
    return unfolded


def fold_spec(spec: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the argument spec for folded arguments."""
    public = {name: option for name, option in spec.items() if name not in NAMES}
    in_cluster = {name: option for name, option in spec["cluster"]["options"].items() if name not in NAMES_IN_CLUSTER}
    return {**public, "cluster": {**spec["cluster"], "options": in_cluster}, "internal": {"type": "dict"}}
