# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  This release has security fixes. Releases 2.1.0 to 2.8.0 could leave secrets in the home of the login user on each host; delete those directories as
  described below. ``es_service`` now checks a node after its restart, ends a rolling restart at the first failure, and controls a manager by its name.
known_issues:
  - Of this release, only the restart of managers has run on a real server, 3.4.0. Rehearse a restart, a restore and an upgrade before you rely on them.
  - es_service - a node that was stopped because it had opened another database starts again when its host boots.
  - es_service - with ``throttle`` or fewer forks than hosts, ``reloaded`` may only warn of a certificate that the other nodes reject.
  - es_config - it does not warn if the node's unit overrides an option that it has set.
  - backup_verify - the temporary node runs as the owner of the backup's files. If that is root, make sure that only root can change the server's program.
