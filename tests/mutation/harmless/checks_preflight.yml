# SPDX-License-Identifier: GPL-3.0-or-later
---
The account is refused anyway, so it only adds further refusals:
  - "checks/preflight.inspect: never `account`"
Only the wording of the refusal differs:
  - "checks/preflight._report_foreign_files: always `len(foreign) > 1`"
  - "checks/preflight._report_foreign_files: becomes `len(foreign) >= 1`"
  - "checks/preflight._report_foreign_files: never `len(foreign) > 1`"
  - "checks/preflight._report_foreign_files: always `is_single` (2)"
  - "checks/preflight._report_foreign_files: never `is_single` (2)"
  - "checks/preflight._check_directories: always `existing == path`"
  - "checks/preflight._check_directories: never `existing == path`"
It only decides whether the refusal suggests the owner as eventstore_user:
  - "checks/preflight._report_foreign_files: always `owner != 0 and (not name.isdigit()) and (os.stat(directory).st_uid ...`"
  - "checks/preflight._report_foreign_files: never `owner != 0 and (not name.isdigit()) and (os.stat(directory).st_uid ...`"
  - "checks/preflight._report_foreign_files: without `owner != 0`"
  - "checks/preflight._report_foreign_files: without `not name.isdigit()`"
  - "checks/preflight._report_foreign_files: without `os.stat(directory).st_uid == owner`"
  - "checks/preflight._report_foreign_files: always `is_account`"
  - "checks/preflight._report_foreign_files: never `is_account`"
Planned paths are absolute, and the root directory exists:
  - "checks/preflight._find_existing: without `os.path.dirname(path) != path`"
A note is advice, and refuses nothing:
  - "checks/preflight._collect_notes: becomes `files <= FEW_FILES`"
  - "checks/preflight._collect_notes: never `machine['provider'] == 'process' and files < FEW_FILES`"
  - "checks/preflight._collect_notes: without `files < FEW_FILES`"
  - "checks/preflight._collect_notes: without `machine['provider'] == 'process'`"
  - "checks/preflight._collect_notes: never `place.in_memory`"
  - "checks/preflight._collect_notes: always `place.in_memory`"
Missing data are never reported together with another loss:
  - "checks/preflight._inspect_data: sees only the first of `any((problem.code == 'data-missing' for problem in losses))`"
  - "checks/preflight._inspect_data: sees only the last of `any((problem.code == 'data-missing' for problem in losses))`"
