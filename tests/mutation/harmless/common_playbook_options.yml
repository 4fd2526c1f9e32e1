# SPDX-License-Identifier: GPL-3.0-or-later
---
The inventory has no host without a name:
  - "common/playbook_options.read_given: without `host`"
Only scavenge_every and scavenge_verify resemble each other, and a playbook takes both or neither:
  - "common/playbook_options._guess_option: without `name in NAMES`"
