# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The filter ``es_problems``, which formats problems as text, is public.
bugfixes:
  - >-
    ``scale`` and ``replace`` created a backup repository that was missing. They now refuse before they copy any data,
    as the manual says.
  - >-
    ``scale`` and ``replace`` could remove a password from a node's configuration if the inventory lacked it. They now
    refuse with ``secret-missing``, as ``site`` does.
  - >-
    When ``rolling_restart`` restarted a node, it did not mention the options that the inventory has changed and
    ``site`` has not yet deployed.
