# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    es_service - a reload works after the host has rebooted. ``renew_certificates`` and ``site`` failed at the first host because ``/run/eventstore`` was
    gone, so the other nodes kept their old certificates.
