# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The manual has a walk through the backup repository, a checklist for production, sizing, and a way to change the passphrase. Its links work in a code
    host's preview.
