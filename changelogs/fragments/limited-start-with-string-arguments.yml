# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_service - with ``--limit``, the start of a node that has no data or is named in ``start_empty`` no longer fails
    with a ``TypeError`` if a number in ``cluster`` is a string. That is the case with ``-e stop_wait=60``, and for
    templates up to ansible-core 2.18.
  - es_service - a leader that ``--limit`` excludes is now also checked for known corruption if ``start_empty`` is a
    string such as ``"true"``.
