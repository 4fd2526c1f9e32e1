# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the module who reads its errors, so that it can suggest commands that work with that inventory."""

from __future__ import annotations

import typing as t

from ...module_utils.service.advice import Reader
from ..common.command_line import read_command_line

_OF_A_PLAN = ("preflight_plan", "eventstore_version", "eventstore_cluster_name", "eventstore_int_ip")


def describe_reader(service: str, host: str, variables: t.Mapping[str, t.Any], *, becomes: bool) -> Reader:
    """Say how the operator who reads an error can run a module on this host, and whether the playbooks would work."""
    access = list(read_command_line().access)
    if "-i" not in access:
        for source in variables.get("ansible_inventory_sources", ()):
            access += ["-i", str(source)]
    if becomes and "-b" not in access:
        access.append("-b")
    return Reader(service, ["ansible", host, *access], has_plan=any(name in variables for name in _OF_A_PLAN))
