#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_replay, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_replay
short_description: Internal - Replay the parked messages of a persistent subscription
version_added: 2.4.0
description:
  - Private to this collection. Use the playbook C(eventstore.cluster.replay_parked).
  - Replays 50 messages at a time and waits for their acknowledgements. After an election, it parks the current batch
    again and fails. From 26.1.1 on, the server cannot do that, so it replays one message at a time.
  - Never reads event data.
options:
  stream:
    description: The stream of the subscription.
    type: str
    required: true
  group:
    description: The name of the group. It must have a connected consumer.
    type: str
    required: true
  limit:
    description: The maximum number of messages to replay. By default, all that are parked when the task starts.
    type: int
  start:
    description: An event number of the parked stream. Messages from this number on are replayed once more.
    type: int
  user:
    description: A user of the group C($admins) or C($ops).
  password:
    description: The password of O(user). Only used over TLS.
extends_documentation_fragment:
  - eventstore.cluster.nodes
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
replayed:
  description: The number of messages that were replayed, or would be in check mode.
  returned: success
  type: int
"""
