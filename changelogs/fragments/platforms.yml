# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The plugins no longer need ``/proc`` or Python's Linux-only names on the controller. No playbook worked from macOS.
  - A host without the ICU library, such as a new Debian 13, is refused before the first change (``no-runtime``), with the
    command that installs the library. Before, the dry run passed and ``site`` left a service that aborted at each start.
  - The dry run refuses an archive on the controller that was built for another processor or C library.
  - If systemd-resolved withholds a name under ``.local``, the error says so and gives the command that routes the domain.
  - A timeout at sudo's password prompt names the setting that sudo-rs, the default on Ubuntu 26.04, needs.
