# SPDX-License-Identifier: GPL-3.0-or-later
# What all your clusters have in common. An inventory, a play or a parameter of the role overrides it.
---
eventstore_version: 26.0.4
eventstore_archive: package
eventstore_discovery: seeds
eventstore_database_options:
  StatsPeriodSec: 60
