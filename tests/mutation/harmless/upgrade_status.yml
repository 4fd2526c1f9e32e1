# SPDX-License-Identifier: GPL-3.0-or-later
---
The names of the machines alone are a refusal too:
  - "upgrade/status.refuse_left_out_machines: without `f'Not upgraded: {missing} would be left out, and an upgrade must in...`"
