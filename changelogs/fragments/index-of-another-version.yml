# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_service - on Linux, a node whose data were last used by another version now rebuilds an index that it would misread, also outside an upgrade. Examples
    are a start with ``preflight_last_version``, and a data directory that was copied back from before an upgrade.
  - site, start - on Windows, an inventory of 5.x or earlier was accepted for stopped nodes that had been upgraded to a later version, so the old server could
    start on their data. It is now refused, as on Linux.
