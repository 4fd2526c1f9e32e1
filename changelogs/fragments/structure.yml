# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``ansible-doc -l`` and the site list the public modules first. The internal ones appear as ``eventstore.cluster.internal.NAME``, and their former names
    keep working.
  - >-
    es_service - the page is shorter. It has one option ``internal`` in place of several, and omits ``cluster.seen``, which is still accepted and ignored.
