#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_subscription, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_subscription
short_description: Manage the persistent subscriptions of a cluster
version_added: 2.1.0
description:
  - Creates, changes and removes persistent subscriptions. Connects to the leader over HTTP from the controller, and
    changes only what differs.
  - A changed subscription continues from its last checkpoint. Its consumers lose their connection and have to connect
    again.
  - Refuses persistent subscriptions to C($all), which nodes accept only from gRPC clients.
options:
  subscriptions:
    description: The persistent subscriptions to manage. Unlisted subscriptions and omitted settings are left unchanged.
      A new subscription gets the server's defaults for HTTP, which differ from those of the vendor's clients. It starts
      at the first event, allows at most 10 consumers, and retries an event after 10 seconds.
    type: list
    elements: dict
    required: true
    suboptions:
      stream:
        description: The stream.
        type: str
        required: true
      group:
        description: The name of the consumer group.
        type: str
        required: true
      start_from:
        description: The number of the first event. V(-1) is the end of the stream. A subscription with a checkpoint
          continues from there.
        type: int
      resolve_linktos:
        description: Whether consumers get the event that a link points to.
        type: bool
      named_consumer_strategy:
        description: How events are distributed to the consumers. Not all versions have V(PinnedByCorrelation).
        type: str
        choices: [RoundRobin, DispatchToSingle, Pinned, PinnedByCorrelation]
      message_timeout_milliseconds:
        description: How long a consumer may take before the event is sent again.
        type: int
      max_retry_count:
        description: How many times an event is retried before it is parked.
        type: int
      max_subscriber_count:
        description: The maximum number of consumers. Nodes before 3.6 do not report this setting, so it is applied only
          together with another change.
        type: int
      buffer_size:
        description: The number of events to read ahead, more than O(subscriptions[].read_batch_size).
        type: int
      live_buffer_size:
        description: The number of new events to keep in memory.
        type: int
      read_batch_size:
        description: The number of events to read at once.
        type: int
      check_point_after_milliseconds:
        description: The minimum time between two checkpoints.
        type: int
      min_check_point_count:
        description: The minimum number of handled events before a checkpoint is written.
        type: int
      max_check_point_count:
        description: The number of handled events after which a checkpoint is written at once.
        type: int
      extra_statistics:
        description: Whether the server measures the latency of each consumer.
        type: bool
      state:
        description: Whether the subscription exists.
        type: str
        choices: [present, absent]
        default: present
extends_documentation_fragment:
  - eventstore.cluster.nodes # first: it says more of the platform
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.attributes
"""

EXAMPLES = r"""
- name: Let the invoicing service read orders
  eventstore.cluster.es_subscription:
    endpoints: [192.168.1.11:2113, 192.168.1.12:2113, 192.168.1.13:2113]
    password: "{{ vaulted_password_of_admin }}"
    subscriptions:
      - stream: orders
        group: invoicing
        start_from: -1
        max_retry_count: 5
  run_once: true
"""

RETURN = r"""
changes:
  description: What was changed, or would be in check mode, a line for each subscription.
  returned: success
  type: list
  elements: str
  sample: ["persistent subscription orders::invoicing: created"]
"""
