# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    scale playbook - refuses to replace all voters in one run (``no-seed-stays``), and names the two runs that work. It removed a voter, and then started a
    node that never joined.
  - >-
    scale playbook - checks all of its steps before the first one, also in a dry run. A dead node that may return, an untrusted certificate or a failed
    download could end the run after a voter had been removed.
  - >-
    scale playbook - refuses to start a voter beside a live one that is not in the inventory. Seconds after a host had failed, that could replace its node
    without ``lost``.
  - >-
    status playbook - no longer reports a lost quorum while the cluster runs on hosts with ``eventstore_leaving``.
