# SPDX-License-Identifier: GPL-3.0-or-later
---
The caller has just seen that the file exists:
  - "service/replacement.OthersProvider._release: without `''`"
It only changes the words of the error:
  - "service/replacement.Replacement.stays: without `f', because {self._no_rollback}'`"
  - "service/replacement.find_mismatch: without `coming.service`"
  - "service/replacement._compare_versions: always `is_back`"
An empty directory name and None both become an empty name:
  - "service/replacement._describe_last_run: without `configured.directory`"
A program without a name cannot be run, so it prints no version:
  - "service/replacement._describe_last_run: always `program`"
