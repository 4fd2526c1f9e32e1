# SPDX-License-Identifier: GPL-3.0-or-later
---
A missing directory is made, so there is always a descriptor:
  - "files/directories.give: without `descriptor is not None`"
  - "files/directories.keep: without `descriptor is None`"
