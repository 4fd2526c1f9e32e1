# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_preflight - on Windows, it now returns ``unreached_peers``, ``absent_user``, ``absent_group`` and ``absent_home``, as documented.
