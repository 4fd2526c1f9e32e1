# SPDX-License-Identifier: GPL-3.0-or-later
"""The inputs that several filters share."""

from __future__ import annotations


class ModuleDocFragment:
    """``eventstore.cluster.filters``, and its part machines."""

    DOCUMENTATION = r"""
options:
  _input:
    description: The fact C(es_gossip).
    type: dict
    required: true
  plan:
    description: The plan from P(eventstore.cluster.es_plan#filter).
    type: dict
    required: true
"""

    MACHINES = r"""
options:
  _input:
    description: Names of hosts.
    type: list
    elements: str
    required: true
  hostvars:
    description: The variables of all hosts, C(hostvars).
    type: dict
    required: true
"""
