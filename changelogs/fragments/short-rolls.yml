# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - playbooks rolling_restart, rolling_upgrade and patch - print at most 100 lines for three machines without hooks.
  - playbooks site and start - ``site`` stages an option that all nodes must change together, and ``start`` deploys it after ``stop``.
bugfixes:
  - playbooks - the recap of a refused plan no longer says ``changed=1``.
