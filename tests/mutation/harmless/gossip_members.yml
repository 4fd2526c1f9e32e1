# SPDX-License-Identifier: GPL-3.0-or-later
---
It moves a limit by one that no real cluster comes near:
  - "gossip/members.parse: becomes `len(entries) >= MAX_MEMBERS`"
  - "gossip/members.parse_object: becomes `len(body) >= MAX_BODY_BYTES`"
It only shortens a value in a message:
  - "gossip/members._abbreviate: never `len(text) <= 60`"
  - "gossip/members._abbreviate: becomes `len(text) < 60`"
