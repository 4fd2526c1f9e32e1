# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    ``migrate`` did not say that the generated password had passed from ``admin`` to the user ``ansible``. It now does, and prints the commands that show the
    login and fetch the CA.
