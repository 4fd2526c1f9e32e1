# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``backups``, ``drift``, ``repair``, ``scale``, ``replace``, ``promote``, ``remove``, ``rotate_secrets`` and the dry runs of ``move_data``, ``restore`` and
    ``clone`` print their result in their last task. The output of ``take_over`` is shorter.
bugfixes:
  - If several hosts had the same problem, the command that fixes it could name a host that did not have the problem.
