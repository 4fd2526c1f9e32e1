# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    users, definitions - a password that YAML has read as a number, a date or a truth value, or that has a line break, is refused. The user was created
    with another password than the typed one.
  - >-
    definitions - a projection that is ``Loaded`` because it was disabled with a syntax error takes a corrected query, and can be removed. Its thresholds
    are blamed only if they are wrong.
  - site, status - no longer call ``eventstore_admin_password`` wrong while the user still has the default password.
