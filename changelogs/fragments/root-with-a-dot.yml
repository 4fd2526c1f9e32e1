# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_plan - a directory given as ``/.`` is now refused, as ``/`` already was.
