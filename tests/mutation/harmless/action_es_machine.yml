# SPDX-License-Identifier: GPL-3.0-or-later
---
It only changes how much of the diff of a new host is shown:
  - "action/es_machine.ActionModule._wants_short_diff: without `not self._task.diff`"
  - "action/es_machine.ActionModule._wants_short_diff: without `self._machine['platform'] == 'linux'`"
  - "action/es_machine.ActionModule._is_first_new: becomes `all((_is_new(self.variables['hostvars'][host]) for host in hosts[:h...`"
None counts as no refusal too:
  - "action/es_machine.ActionModule._require_trust: without `{}` (3)"
The exception is always caught, and only its result is read:
  - "action/es_machine._PartFailed.__init__: skips `super().__init__(result.get('msg'))`"
The task fails with the same message, codes and changes; only other details of the error are added:
  - "action/es_machine.ActionModule.act: always `name in ('codes', 'remedies')`"
