# SPDX-License-Identifier: GPL-3.0-or-later
---
There is a last file whenever there are files:
  - "integrity/structure._survey_once: without `last`"
