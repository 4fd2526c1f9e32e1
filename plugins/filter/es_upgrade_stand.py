# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_upgrade_stand: report the state of each machine in an interrupted upgrade."""

from __future__ import annotations

import typing as t

from ..module_utils.deploy.upgrade import status
from ..plugin_utils.common.deprecation import deprecate_filter

DOCUMENTATION = r"""
name: es_upgrade_stand
version_added: 1.0.0
short_description: Internal - Deprecated - Report the state of each host in an interrupted upgrade
description:
  - Deprecated, will be removed in 4.0.0. Use P(eventstore.cluster.es_upgrade_status#filter), which does the same and
    reads the state of the hosts from C(hostvars).
extends_documentation_fragment: eventstore.cluster.filters
positional: _input, plan, hop, looks, failures
options:
  hop:
    description: As for P(eventstore.cluster.es_upgrade_status#filter).
    type: dict
    required: true
  looks:
    description: What M(eventstore.cluster.es_preflight) returned for each reachable host.
    type: dict
    required: true
  failures:
    description: Why each failed host has failed.
    type: dict
    required: true
"""

RETURN = r"""
_value:
  description: What P(eventstore.cluster.es_upgrade_status#filter) returns.
  type: dict
"""


def es_upgrade_stand(*arguments: t.Any, **named: t.Any) -> dict[str, t.Any]:
    """Do the work of es_upgrade_status under its former name, with the machines' state as an argument."""
    return status.report_upgrade_status(*arguments, **named)


class FilterModule:
    """The collection's filter es_upgrade_stand."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_upgrade_stand": deprecate_filter(es_upgrade_stand, "Use eventstore.cluster.es_upgrade_status")}
