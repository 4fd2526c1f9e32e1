# SPDX-License-Identifier: GPL-3.0-or-later
---
The next file is tried first, and without one no record is found at the end of this file:
  - "integrity/log_samples.read_lineage: becomes `file.start <= position <= file.end`"
It changes only the progress that is shown:
  - "integrity/log_samples._digest_layout: skips `meter.advance(record.length)`"
