# SPDX-License-Identifier: GPL-3.0-or-later
---
If the two times are equal, both branches give the same:
  - "integrity/verifier.Verification.run: becomes `now - RECENT_S < self._progress.began < now`"
It changes only how often the progress is stored:
  - "integrity/verifier.Verification._verify_unless_done: always `time.monotonic() - self._saved >= SAVE_S`"
  - "integrity/verifier.Verification._verify_unless_done: becomes `time.monotonic() - self._saved > SAVE_S`"
