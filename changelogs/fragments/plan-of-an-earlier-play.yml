# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - Roles no longer fail with ``'preflight_plan' is undefined`` in a play for all machines that follows a play for the first machine only.
