# SPDX-License-Identifier: GPL-3.0-or-later
---
The checksum is the same, except on a host in FIPS mode, where the rebuild of the private copy fails with an error:
  - "repository/rebuild.complete_chunk: reverses `usedforsecurity=False`"
