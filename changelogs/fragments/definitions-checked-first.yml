# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - es_projection - ``file`` gives the query as a file, relative to the inventory.
  - es_projection - names the metadata that a reset removes from output streams, and writes them again where it can.
  - es_default_acl - warns of an ACL that ``write_metadata`` lets users bypass, of names that are no user or group, and of stream policies.
  - es_subscription - names the defaults of a new subscription.
  - status - reports a projection that is enabled and does not start, as ``projections-stuck``.
bugfixes:
  - definitions - checks all entries before it writes any, with the new module ``es_definitions``. An unknown key is refused with the nearest right one, also in
    ``eventstore_default_acl``, where it was ignored. The first ``--check`` works while ``admin`` still has ``changeit``.
  - A projection whose file is missing no longer stops other playbooks than ``definitions``.
  - es_projection - refuses an empty query, thresholds with which nodes cannot start a projection, and the removal of a system projection. It ignores a byte
    order mark, can disable a projection with a syntax error, and no longer fails now and then after a removal.
  - es_default_acl - refuses nodes that run with ``Insecure``, where the ACL protected nothing, and no longer crashes on an unreadable event in ``$settings``.
  - es_subscription - a time of 0 no longer fails in each run, and is no longer written back as a negative one on 5.x.
  - es_projection, es_subscription, es_user - refuse a name with ``%`` and two hexadecimal digits, which nodes read as another name.
