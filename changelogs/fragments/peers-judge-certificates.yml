# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    es_service - without ``executable``, ``restarted`` and ``reloaded`` refuse certificates that the other nodes would reject, and ``reloaded`` asks the nodes
    again afterwards. Such certificates used to pass, and broke the cluster later. To change the CA or the common name, reload all hosts in one task.
