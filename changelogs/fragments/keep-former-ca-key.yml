# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - certificates - ``new_ca`` overwrote ``ca/ca.key`` if there was no ``ca/ca.crt``, as when the CA's certificate is
    named ``ca.pem``. The key is now kept in the same directory, with the date and time as its name.
