# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - New certificates have the machine's name in the inventory too.
  - The playbook ``site`` ends with the connection string for clients.
  - The plan warns of variables such as ``kurrentdb_data_dir`` or ``evenstore_data_dir``, which have no effect.
  - The sample ``examples/production`` has backups, a scavenge and the exporter, and deploys a release with long-term support.
bugfixes:
  - The sample ``examples/prometheus/targets.yml`` finds machines that have only names, and fails instead of writing no targets.
