# SPDX-License-Identifier: GPL-3.0-or-later
---
The comparison of device and inode that follows rejects any other directory:
  - "files/locations.find_outside: without `ours.device == theirs.device`"
Every kernel from 3.15 on states mnt_id:
  - "files/locations._read_mount_number: always `found`"
