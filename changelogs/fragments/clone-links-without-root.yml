# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - clone - on a host where the playbook does not run as root, it copied the whole log to change the passwords. It now uses hard links, as it does for root.
