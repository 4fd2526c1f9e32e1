# SPDX-License-Identifier: GPL-3.0-or-later
---
A name that has no address equals no address:
  - "providers/shut_out.apply: always `isinstance(found, str)`"
It would at most remove an empty directory for drop-ins:
  - "providers/shut_out.remove: always `path.exists()`"
No file is written without addresses, so only the diff would differ:
  - "providers/shut_out._render: always `addresses`"
