# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - In a clone, ``make lab`` and ``make test`` also work with Python 3.14, for which they install ansible-core 2.20.
  - The slowest checks of ``make test`` have moved to ``make test-all``. Both have a private network without root too, where user namespaces are allowed.
bugfixes:
  - The tests, ``make lab`` and ``make tour`` no longer leave files in ``~/.ansible`` or in the temporary directory.
