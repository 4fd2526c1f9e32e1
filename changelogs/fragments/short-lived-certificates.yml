# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    The warnings about a certificate's expiry follow its lifetime. A fresh certificate of seven days or less made the cluster unhealthy.
    ``certificate-ends-soon`` now begins no earlier than in the last third of the lifetime, and ``certificate-ends`` in the last tenth.
minor_changes:
  - >-
    exporter - the new metric ``eventstore_machine_certificate_start_timestamp_seconds`` lets the example alert ``EventStoreCertificateEnds`` wait for the
    last sixth of a short lifetime.
