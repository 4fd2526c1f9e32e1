# SPDX-License-Identifier: GPL-3.0-or-later
---
None is as false as the empty string, and the value is used only if it is true:
  - "windows/servers.Server.__init__: without `''`"
This only saves starts of PowerShell; whatever was not prefetched is asked when its answer is needed:
  - "windows/servers.Server.prefetch: never `self._config`"
  - "windows/servers.Server.prefetch: never `state != 'installed'`"
  - "windows/servers.Server.prefetch: always `state != 'installed'`"
  - "windows/servers.Server.prefetch: never `state in states.STOPS`"
  - "windows/servers.Server.prefetch: always `state in states.STOPS`"
  - "windows/servers.Server.prefetch: skips `parts.append(script.list_processes())`"
  - "windows/servers.Server.prefetch: never `program`"
  - "windows/servers.Server.prefetch: skips `parts.append(script.query_kind(program))`"
  - "windows/servers.Server.prefetch: skips `self._host.prefetch(*parts, *more)`"
  - "windows/servers.Server.parts: never `self._wrapper`"
  - "windows/servers.Server.parts: always `self._wrapper`"
  - "windows/servers.Server.again: never `not self._host.knows(script.run(*services.query(self._name)))`"
  - "windows/servers.Server.again: always `not self._host.knows(script.run(*services.query(self._name)))`"
  - "windows/servers.Server.again: skips `self._host.prefetch(*self.parts)`"
  - "windows/servers.Server._list_node_configs: skips `self._host.prefetch(*(script.read_file(file) for file in found if n...`"
  - "windows/servers.Server._list_node_configs: never `not self._host.knows(script.read_file(file))`"
  - "windows/servers.Server._list_node_configs: always `not self._host.knows(script.read_file(file))`"
  - "windows/servers.find_listeners: never `not host.knows(script.run(*sockets))`"
  - "windows/servers.find_listeners: always `not host.knows(script.run(*sockets))`"
  - "windows/servers.find_listeners: skips `host.prefetch(script.run(*sockets), script.run(*queues))`"
A stopped service only gets the warning about its files too:
  - "windows/servers.Server.files: always `self.found.runs`"
Process 0 has no command line, so the stop is refused just as if no process were found:
  - "windows/servers.Server.running: without `0`"
