# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - take_over - the way back checks a stopped node by its files. It no longer starts the package on the old copy of moved data, on the data of a newer version,
    on an empty directory or on another database. Nor does a second take-over that fails.
  - take_over - refuses a node whose service other units require, as systemd would stop them for good.
  - take_over, adopt - variables of the unit, such as ``DOTNET_gcServer``, come along. One that may be a secret has to be in ``eventstore_environment``, or be
    given up with ``take_over_changes``. Limits, resource control and dependencies are named as systemd has them, also those of ``systemctl set-property``.
  - take_over, adopt - work with data behind a link, with relative paths of the program and in options, and with insecure nodes of 20.6 to 23.6 on default ports.
  - take_over - ``--diff`` shows the configuration and the unit.
  - The timer for certificates fails if the node could not start again with its files, also when the certificate itself has not changed.
