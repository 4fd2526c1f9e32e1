# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - promote - the new playbook moves the votes to the read-only replicas of a second site, without a stop while the voters answer, and behind a fence after their
    loss. It takes the old site back, and counts the events that only that site has.
  - inspect - ``aside`` reads data that were put aside, and ``export`` works with ``since`` for all streams.
bugfixes:
  - site, start - with ``new_cluster`` and without ``--limit``, empty nodes could be elected beside the last node with data, which then deleted its events. This
    is refused.
