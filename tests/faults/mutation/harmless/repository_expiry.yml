# SPDX-License-Identifier: GPL-3.0-or-later
---
Without anything to delete, it only lists the segments again, which can at most postpone the expiry:
  - "repository/expiry._is_listed_again: never `not (plan.backups or plan.segments)`"
It only saves a listing, as no note can be spent where there is none:
  - "repository/expiry._delete_spent_notes: never `not (expiries or damage_notes)`"
It deletes no manifest, and reads the inventory again as every expiry of a backup does:
  - "repository/expiry._delete_expired: always `plan.backups`"
