# SPDX-License-Identifier: GPL-3.0-or-later
---
Only versions without an archive have managers, and the value serves only to find the archive:
  - "deployed/reading._Start.program: without `named`"
  - "deployed/reading._describe_start: always `start.kind == 'database'`"
Neither None nor the empty text is the path of a file that is looked up:
  - "deployed/reading.read_record: without `''`"
The processes of one file get one entry either way:
  - "deployed/reading._describe_foreign_nodes: without `config in found`"
An empty path cannot be read, and that error gives no nodes either:
  - "deployed/reading._list_watched_nodes: always `path`"
The options of a node without a file are unknown either way:
  - "deployed/reading._describe_foreign_nodes: always `config`"
A path is always true, so one is as good as all:
  - "deployed/reading._describe_start: sees only the first of `any(systemd.UNITS.glob(f'*.wants/{start.service}.service'))`"
  - "deployed/reading._describe_start: sees only the last of `any(systemd.UNITS.glob(f'*.wants/{start.service}.service'))`"
