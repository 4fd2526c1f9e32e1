# SPDX-License-Identifier: GPL-3.0-or-later
---
The empty name is returned either way:
  - "service/systemd.find_installed_service: without `name`"
  - "service/systemd.unit_of: without `not name`"
A file that is removed always counts as one that needs a restart:
  - "service/systemd.SystemdProvider._write_files: without `file.after`"
The diff treats None like an empty text:
  - "service/systemd.SystemdProvider._mask_values: without `''`"
