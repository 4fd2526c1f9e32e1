# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    A gap of 30 seconds in the controller's link no longer ends an SSH connection, or the wait for ``sudo`` in the collection's own modules. A host that has lost
    power is now noticed after 70 seconds instead of 40. Your own ``ServerAliveInterval``, ``ServerAliveCountMax`` and ``timeout`` take
    precedence.
  - >-
    Commands in warnings now have the inventory and the group of the run, as those in errors do.
  - restore, clone - say before the stop that the nodes stay stopped if the run breaks off, and which command then helps.
