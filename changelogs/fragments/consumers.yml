# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - "Data loss: a switchover or a planned stop of the leader could make a persistent subscription on filtered ``$all`` skip its backlog. Playbooks now wait for
    such groups, and stop before the election if events would be skipped. ``-e allow_skipped_events=GROUP`` overrides this."
  - "``status`` and ``es-manager.pyz check`` no longer report a healthy cluster when a projection is running but stalled. ``enable_projections`` restarts it."
  - Playbooks no longer wait 10 seconds and report ``projections-unknown`` on 3.4.0 without projections.
  - The advice for a projection that compiles too slowly names ``ProjectionCompilationTimeout``.
minor_changes:
  - "``status`` warns about stalled persistent subscriptions, parked messages and aborted projections. Rolling restarts warn about consumers that
    did not reconnect."
  - The new playbook ``replay_parked`` replays parked messages in batches, and parks a batch again after an election. From 26.1.1 on, it replays one
    message at a time.
  - New alerts and dashboard panels cover stalled consumers, subscription lag, memory and garbage collection pauses. The dashboard also shows standby lag.
  - "``status`` reports out-of-memory kills, the memory leak of 26.2.0 and 26.2.1, and versions in which persistent subscriptions are known to stall."
  - "A planned stop resets the node's client connections, so clients reconnect at once. ``eventstore_reset_connections: false`` turns this off."
