# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - start, recover - work while a new ``eventstore_config_dir`` waits in the inventory.
  - site - refuses a new ``eventstore_config_dir`` for a stopped node whose data were exchanged (``data-exchanged``), until ``start`` has compared them.
  - A failed ``eventstore_backup_receive`` of several steps says that each step must succeed. Steps inside ``"$(...)"`` count too.
