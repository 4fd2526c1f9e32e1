# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - In ``ansible-doc -l``, the description of each module and filter that only the roles and playbooks of this collection
    need begins with ``Internal``. They keep working as before.
