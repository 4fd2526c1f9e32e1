# SPDX-License-Identifier: GPL-3.0-or-later
---
A name that has no address equals no address:
  - "providers/shut_out.apply: always `isinstance(found, str)`"
It would at most remove an empty directory for drop-ins:
  - "providers/shut_out._remove_drop_in: always `path.exists()`"
