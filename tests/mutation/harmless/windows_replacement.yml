# SPDX-License-Identifier: GPL-3.0-or-later
---
Outside check mode the file is required, so its options are known:
  - "windows/replacement.Replacement._give_back: without `not files.effective`"
Without a data directory the indexes are not compared, or the data are refused first:
  - "windows/replacement._make_run: without `data`"
It can only refuse more, before anything is stopped or changed, which cannot lose data:
  - "windows/replacement.Replacement._give_back: without `not runs`"
