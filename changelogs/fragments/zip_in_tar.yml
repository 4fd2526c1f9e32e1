# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_distribution - a tar archive with a zip file near its end is no longer taken for that zip file.
