# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Playbook ``status``, and every playbook that restarts nodes, warn of a licence that is invalid or expires within 30 days (``licence-invalid`` and
    ``licence-ends-soon``).
  - The manual has a new page on the server's licensed features.
bugfixes:
  - With ``AuthenticationType`` ``ldaps``, switchovers failed, and with them ``move_leader`` and the check of projections in an upgrade.
  - The playbooks no longer try the default passwords of ``admin`` and ``ops`` on nodes that use LDAP, because a directory can lock these accounts.
  - With OAuth, errors no longer call the password wrong. With LDAP, they no longer do so if the user only lacks a role.
  - From 24.10 on, LDAP, OAuth and stream policies are refused if the inventory has no licence key (``no-licence``). The node would have exited, or have let
    only administrators use streams.
