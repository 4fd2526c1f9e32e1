# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - All playbooks accept a data or log directory below ``Index`` again, as in 2.2.0.
  - es-manager.pyz check - a total outage is CRITICAL again. ``--unreachable unknown`` gives the result of 2.3.0.
  - es_distribution - removing a running version fails again, as documented. ``keep_shared`` gives the warning of 2.3.0.
  - site - changes the roles of a stopped cluster again, if the logs show that no acknowledged event can be lost.
  - users - an unquoted password of digits gets a warning instead of an error.
