# SPDX-License-Identifier: GPL-3.0-or-later
---
All segments of later epochs begin at or after that fork, so none joins a log that ends before it:
  - "repository/segments._join_epochs: never `position < following.fork` (2)"
