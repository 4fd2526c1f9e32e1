# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - With DNS discovery, a wildcard certificate that covers the name of the cluster is accepted from 21.10.3 on, as by the nodes themselves.
  - Before 23.10, the hint for certificates with different common names no longer advises a wildcard, which has no effect there.
  - es_distribution - refuses an rpm package and other formats that it does not unpack with what to give instead.
minor_changes:
  - The plan warns if several nodes tell clients the same address. ``render`` shows the advice about a plan too.
