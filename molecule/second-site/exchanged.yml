# SPDX-License-Identifier: GPL-3.0-or-later
# Read after inventory.yml, this file gives the votes to the second site.
---
eventstore:
  hosts:
    es1: {eventstore_role: read_only}
    es2: {eventstore_role: read_only}
    es3: {eventstore_role: read_only}
    es4: {eventstore_role: voting}
    es5: {eventstore_role: voting}
    es6: {eventstore_role: voting}
