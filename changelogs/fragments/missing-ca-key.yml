# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    On a controller that lacks the cluster's CA or its key, errors no longer advise a new CA, which locked out all clients. They say to get the key.
  - >-
    renew_certificates playbook - the dry run of a CA rotation no longer fails because the other nodes do not trust the new root yet.
minor_changes:
  - >-
    es_certificates - warns, also in a dry run, when it replaces a certificate with one from another root CA, which clients must trust first.
