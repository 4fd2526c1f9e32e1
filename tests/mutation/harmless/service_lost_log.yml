# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a configuration, either name is that of a note which nothing writes:
  - "service/lost_log.find: without `'/'`"
Nothing is found in no processes; it only takes longer:
  - "service/lost_log.find_of_node: always `pids`"
