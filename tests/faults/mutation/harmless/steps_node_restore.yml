# SPDX-License-Identifier: GPL-3.0-or-later
---
It only adds a refusal at the first look, for versions that have no archive:
  - "steps/node_restore.require_would_keep_data: without `ARCHIVE in option_set('database', order.version).sections`"
Without options, it repeats the check of the line before:
  - "steps/node_restore.require_would_keep_data: always `order.options`"
The check of the keys passes at once if none is needed:
  - "steps/node_restore._check_backup: without `needed`"
It only takes the lock when there is nothing to delete:
  - "steps/node_restore.remove_empty_old_data: without `emptied`"
  - "steps/node_restore._restore_local_backup: without `exchange.find_all(target.data_dirs, disk)`"
It moves the free space that an optional copy of the backup needs by one byte:
  - "steps/node_restore.explain_no_room: becomes `free <= 2 * size + node_copy.RESERVE_BYTES`"
It changes only the estimate in the preview of how much of the log has to be indexed:
  - "steps/node_restore.measure: always `not wanted.stored`"
  - "steps/node_restore.measure: always `key.startswith(move_aside.DB)`"
An exchange that is sealed or has arrived has its writer.chk:
  - "steps/node_restore.replace: without `0`"
A complete exchange that has not arrived is sealed, and is then used anyway:
  - "steps/node_restore._find_staged_backup: without `found.has_arrived`"
Without a configuration file, there is no note of a history to find:
  - "steps/node_restore.replace_data: always `config`"
The check of the hold passes at once without an owner:
  - "steps/node_restore.require_stopped: without `node.order.hold_owner`"
The gate deletes neither a link in place of a directory nor what the link leads to:
  - "steps/node_restore._find_empty_old_data: without `not path.is_symlink()`"
