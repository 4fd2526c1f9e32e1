# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    scale, promote - if the ``after`` hooks that an earlier run had left failed again after the last step, the playbook could end with exit code 0 and leave
    that host out of service. It now repeats ``before`` and ``after``, and fails if they do.
  - promote - a failover or a full stop runs no hooks, and did not mention hosts with unfinished hooks. Its summary now names them.
