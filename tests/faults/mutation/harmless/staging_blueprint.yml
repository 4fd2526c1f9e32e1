# SPDX-License-Identifier: GPL-3.0-or-later
---
The file has just passed its checksum, so it exists:
  - "staging/blueprint._describe_backup_files: without `0`"
A chunk from the base is complete and ends within the donor's log, so it never counts as active:
  - "staging/blueprint.describe_cut: without `chunk.path.parent == donor.directory`"
find_sources has refused a cut without an epoch:
  - "staging/blueprint._list_checkpoints: always `epoch`"
The next line raises KeyError, so no blueprint is made either:
  - "staging/blueprint._get_manifest_entry: never `name not in backup.files`"
It can only refuse one more source, before anything is changed:
  - "staging/blueprint._choose_chunks: without `chunk.end <= cut`"
  - "staging/blueprint._describe_last_chunk: without `whole.is_from_backup or not is_active`"
Only the active chunk is copied in part, and both callers treat that one separately:
  - "staging/blueprint._describe_backup_file: without `file.used == file.size`"
