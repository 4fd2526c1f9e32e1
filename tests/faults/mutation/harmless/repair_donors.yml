# SPDX-License-Identifier: GPL-3.0-or-later
---
The comparison of the two ranges then refuses the copy, in other words:
  - "repair/donors._explain_unusable: without `files[0].first > bad.first`"
  - "repair/donors._explain_unusable: without `files[-1].last < bad.last`"
