# SPDX-License-Identifier: GPL-3.0-or-later
---
No port can have been closed; it only takes longer:
  - "service/clients.Clients.release: never `not self._listeners`"
