# SPDX-License-Identifier: GPL-3.0-or-later
"""The inputs that several filters share."""

from __future__ import annotations


class ModuleDocFragment:
    """``eventstore.cluster.filters``, and the parts of it: planned, hostvars, machines, looks and play."""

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

    PLANNED = r"""
options:
  _input:
    description: The plan from P(eventstore.cluster.es_plan#filter).
    type: dict
    required: true
"""

    HOSTVARS = r"""
options:
  hostvars:
    description: The variables of all hosts, C(hostvars). C(preflight_look) is the result of
      M(eventstore.cluster.es_preflight).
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

    PLAY = r"""
options:
  hosts:
    description: The hosts of the play, C(ansible_play_hosts_all).
    type: list
    elements: str
    required: true
  left:
    description: The hosts that have not failed, C(ansible_play_hosts).
    type: list
    elements: str
    required: true
  check:
    description: Whether the play runs in check mode, C(ansible_check_mode).
    type: bool
    default: false
"""

    LOOKS = r"""
options:
  hosts:
    description: The hosts of the play, C(ansible_play_hosts_all).
    type: list
    elements: str
    required: true
  hostvars:
    description: The variables of all hosts, C(hostvars). C(preflight_look) is the result of
      M(eventstore.cluster.es_preflight).
    type: dict
    required: true
"""
