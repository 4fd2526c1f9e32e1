# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - es_gossip_facts - ``await_election`` waits up to 15 seconds for the end of an election.
bugfixes:
  - playbooks and timers - an election is no longer taken for a lost quorum. ``replace``, ``backup``, ``renew_certificates``, a start with ``start_empty``
    and others failed if they began just after the master was lost.
