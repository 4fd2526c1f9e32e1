# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    Backup commands, transfers between hosts and the lab's TLS failed with a Python that lacks ``os.memfd_create``, such as that of conda-forge.
    PKCS #12 certificates were not checked with it.
