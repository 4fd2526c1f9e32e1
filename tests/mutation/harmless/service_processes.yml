# SPDX-License-Identifier: GPL-3.0-or-later
---
The same processes are found; it only takes longer:
  - "service/processes.ServiceProcesses.pids: always `outlived`"
  - "service/processes.ServiceProcesses._find_orphans: never `not found`"
The node adopts the history that it has, at the cost of one more sweep:
  - "service/processes.ServiceProcesses._find_orphans: always `pid not in known`"
An option that the server does not have reads as None, with the same result:
  - "service/processes.ServiceProcesses._find_ca_directory: without `not self.options.traits.tls`"
  - "service/processes.ServiceProcesses._list_files: without `'WatchdogConfig' in self.effective`"
  - "service/processes.ServiceProcesses._read_watchdog: without `self.definition.kind != 'manager'`"
An empty path is not absolute, so it is rejected too:
  - "service/processes.ServiceProcesses._find_ca_directory: without `'/'`"
An empty path is the working directory, which cannot be read as a file:
  - "service/processes.ServiceProcesses._read_watchdog: without `not path`"
