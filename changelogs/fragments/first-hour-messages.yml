# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The HTML report shows the free disk space and the days left of each certificate. It fits a tablet, and counts missing backups as work to do.
  - Playbook ``site`` and the upgrades name the end of support and the known defects of the version that they bring.
bugfixes:
  - An empty ``eventstore_cluster_name`` is refused in YAML too; it gave ``cluster1``. For another empty variable, the default that applies is named.
  - A checksum without ``sha256:``, or with the name of the file, is refused with the value to write.
  - A password or a definition whose template names an undefined variable, as after a slip in the vault, gets a warning. It counted as not set in silence.
  - "``es-manager.pyz check`` exits with 3 (UNKNOWN), and no longer with 2, if it is not known whether the cluster has quorum."
  - A task of ``site``, ``patch`` or an upgrade that fails after it has changed the machine names these changes, and returns ``changed``.
  - Backups and scavenges show sizes in a unit that fits them. The table of restarts cuts no names.
  - On Windows, the error of a service that does not start names the directory of its log.
  - An upgrade accepts certificates without ``clientAuth`` also if ``DisableClientAuthEkuValidation`` is set in ``eventstore_environment``.
