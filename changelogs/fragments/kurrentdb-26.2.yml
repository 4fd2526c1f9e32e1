# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - KurrentDB 26.0.4, 26.1.2 and 26.2 are known, with their options, dates of support and defects. ``status`` names the security hole of 26.1.0.
  - upgrade_plan - says that 26.0 and 26.1 are the last series that run as a cluster without a licence.
bugfixes:
  - A cluster of 26.2 or later without a licence key is refused with ``no-licence`` before anything changes. Its nodes would shut down.
  - A series that the collection does not know yet can be upgraded to its own patch releases.
  - status - says that a long-term release is supported at least until a day, and no longer advises 22.10.6, which was never released.
