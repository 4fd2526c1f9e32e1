# SPDX-License-Identifier: GPL-3.0-or-later
---
A configuration that is missing cannot be read, which also gives None:
  - "service/data.require_own: always `os.path.exists(config)`"
A path is always true, so one is as good as all:
  - "service/data.is_scavenged: sees only the first of `any(Path(node.db).glob('*.scavenge.tmp'))`"
  - "service/data.is_scavenged: sees only the last of `any(Path(node.db).glob('*.scavenge.tmp'))`"
