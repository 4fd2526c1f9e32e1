# SPDX-License-Identifier: GPL-3.0-or-later
---
An index whose new directory is its old one is not among the copied directories:
  - "recovery/move_data.Mover._require_safe_targets: without `not moved.is_index`"
It differs only for a new Index that holds a log, which was refused before:
  - "recovery/move_data.Mover._is_copy_of_index: without `not log.is_index`"
  - "recovery/move_data.Mover._delete_new_writer_checkpoint: always `not moved.is_index`"
The new directory exists and has that owner already:
  - "recovery/move_data.Mover._copy_file: always `target.parent != moved.new`"
It changes the name of a temporary file, which the next copy still deletes:
  - "recovery/move_data.Mover._copy_file: always `moved.is_index`"
The call copies no bytes, and kurrent.ddb has no checksum that we verify:
  - "recovery/move_data._update_changed_blocks: reverses `is_checked=False`"
It changes only the progress that is shown, or how soon an interrupted copy ends:
  - "recovery/move_data._update_changed_blocks: skips `meter.advance(done)`"
