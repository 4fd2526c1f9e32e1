# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - es_patch - the option ``verify``, and the returned values ``kept_back``, ``not_booted`` and ``pinned_release``.
bugfixes:
  - patch - finds all updates of dnf. It could find none, and call the machine patched.
  - patch - fails if a source of packages does not answer, if an update is still pending after the installation, or if a machine has booted its older kernel.
    It does not reboot such a machine again in each run.
  - patch, site - wait for the lock of dpkg, as for that of apt; ``patch`` does so before it stops a node.
  - patch - warns of updates that apt keeps back, of Amazon Linux without ``releasever``, and of reboots by ``dnf-automatic``.
  - patch - asks the plugin of dnf, or rpm, where the command ``needs-restarting`` is missing, and orders kernels as rpm does.
