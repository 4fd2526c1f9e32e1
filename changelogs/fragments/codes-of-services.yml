# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - role services - after a refusal, the entry of the service in ``services_results`` has ``codes`` again.
