# SPDX-License-Identifier: GPL-3.0-or-later
---
The directory is created if it is missing, so there is always a descriptor:
  - "database/disk.LocalDisk.open_directories: without `descriptor is None`"
It only paces the writeback, and the copy is synced at its end:
  - "database/disk.copy_file: without `not like`"
  - "database/disk.copy_file: without `status.st_dev == os.fstat(writer.fileno()).st_dev`"
  - "database/disk.copy_file: never `done % (SLICE_BYTES if shares_disk else BATCH_BYTES) < len(block)`"
  - "database/disk.copy_file: always `done % (SLICE_BYTES if shares_disk else BATCH_BYTES) < len(block)`"
  - "database/disk.copy_file: becomes `done % (SLICE_BYTES if shares_disk else BATCH_BYTES) <= len(block)`"
  - "database/disk.copy_file: never `shares_disk`"
  - "database/disk.copy_file: always `shares_disk`"
  - "database/disk.copy_file: skips `os.fdatasync(writer.fileno())`"
Advice about the page cache changes only the speed:
  - "database/disk.copy_file: never `done % SLICE_BYTES < len(block)`"
  - "database/disk.copy_file: skips `os.posix_fadvise(reader.fileno(), done, SLICE_BYTES, os.POSIX_FADV_...`"
  - "database/disk.copy_file: skips `os.posix_fadvise(writer.fileno(), done - SLICE_BYTES, 0, os.POSIX_F...`"
  - "database/disk.copy_file: skips `os.posix_fadvise(writer.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)`"
  - "database/disk.is_sound: never `hasattr(os, 'posix_fadvise')`"
  - "database/disk.is_sound: skips `os.posix_fadvise(reader.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)`"
