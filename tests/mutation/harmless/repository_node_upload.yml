# SPDX-License-Identifier: GPL-3.0-or-later
---
The file is a private copy of a checkpoint, which never changes and stays readable through its descriptor:
  - "repository/node_upload._read_log: reverses `is_final=False`"
A chunk that was complete when it was listed keeps its size:
  - "repository/node_upload._read_log: always `not wanted.is_final`"
