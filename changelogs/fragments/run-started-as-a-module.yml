# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - preflight - a run that was started with ``python -m ansible playbook`` was taken for an interrupted one, so that a
    second run on the same controller could take over the nodes that it had stopped.
