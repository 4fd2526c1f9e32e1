# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - es_preflight - returns ``deployed``, the record of all nodes on the machine, with their versions, addresses, roles, directories and options.
  - start, recover - after a rolling upgrade that is half done, start each node in the version that it ran last.
bugfixes:
  - site - stages an option that all nodes must change together from 20.6 on too. It was written under the running nodes.
  - >-
    site - refuses a change of role (``role-changes``) unless there is one leader, and no more nodes can vote than ``ClusterSize``. Beside a second leader,
    the next reboot deleted acknowledged events.
  - site - refuses to write the file of a running node whose options it cannot read (``unknown-options``).
  - >-
    start, stop, recover - use the directories and addresses that are deployed. With a new data directory in the inventory, ``start`` wrote units with
    which no node started after the next boot.
  - >-
    Playbooks refuse a change of the inventory that they do not make (``pending-change``), and name the playbook that does. The nodes of leaving machines
    ran on after ``stop``, and undid a ``restore``.
  - patch - refuses machines on which a node of another cluster runs (``shared-machine``). The reboot could cost that cluster its quorum.
  - A machine that the inventory only names keeps the address that is deployed, also when its name moves or it gets a second address.
  - The disabled service of a cluster's former name is no longer refused as ``other-cluster``.
  - The advice for ``foreign-data`` creates the account of the services if the machine has none, as after a reinstalled root disk.
  - roles rolling, services - after a failed turn, the message that a ``rescue`` gets ends with the problem codes again.
  - A controller without the certificate of the cluster's CA is told how to fetch it from a machine (``no-ca``).
  - site - no longer starts nodes empty, or in spite of a hold, when ``eventstore_config_dir`` changes.
