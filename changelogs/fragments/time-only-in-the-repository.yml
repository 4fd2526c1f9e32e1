# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore - ``restore_until`` could use a host's log that lacked events before that time, with only a warning,
    although the repository's segments covered that time. It now restores from the repository in that case.
