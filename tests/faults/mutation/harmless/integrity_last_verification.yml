# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a chunk that is gone, nothing is blamed; it only lists the directory:
  - "integrity/last_verification.read: always `gone`"
It changes only the count of unlisted files in the message:
  - "integrity/last_verification.report_findings: never `len(findings) > LISTED_FILES`"
  - "integrity/last_verification.report_findings: always `len(findings) > LISTED_FILES`"
  - "integrity/last_verification.report_findings: becomes `len(findings) >= LISTED_FILES`"
  - "integrity/last_verification.report_findings: skips `listed.append(f'and {len(findings) - LISTED_FILES} more')`"
