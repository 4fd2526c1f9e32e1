# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not run ahead is sent when its answer is needed:
  - "windows/distribution.Distribution._install: skips `self._prefetch()`"
  - "windows/distribution.Distribution._prefetch: skips `self._host.prefetch(script.query_kind(self._program), script.query_...`"
  - "windows/distribution.Distribution._prefetch: without `self._params['programs']`"
  - "windows/distribution.Distribution._prefetch: never `self._is_given`"
  - "windows/distribution.Distribution._prefetch: always `self._is_given`"
  - "windows/distribution.Distribution._prefetch: never `self._is_given and self._params['keep_versions']`"
  - "windows/distribution.Distribution._prefetch: always `self._is_given and self._params['keep_versions']`"
  - "windows/distribution.Distribution._prefetch: without `self._is_given`"
  - "windows/distribution.Distribution._prefetch: without `self._params['keep_versions']`"
  - "windows/distribution.Distribution._transfer_and_unpack: never `self._params['keep_versions']`"
  - "windows/distribution.Distribution._transfer_and_unpack: always `self._params['keep_versions']`"
  - "windows/distribution.Distribution._transfer_and_unpack: skips `host.run_ahead([unpack, *for_logs, install], listing)`"
  - "windows/distribution.Distribution._make_directories: skips `self._host.run_ahead([*steps, *(script.run(*words) for words in com...`"
  - "windows/distribution.Distribution._list_versions: skips `self._host.prefetch(*(script.read_file(marker) for marker in marker...`"
Only the wording of a message changes:
  - "windows/distribution.Distribution._make_directories: without `', '.join(paths)`"
  - "windows/distribution.Distribution._make_directories: without `self._home`"
An archive requires a checksum, and without an archive the checksum is not used:
  - "windows/distribution.Distribution.__init__: without `''`"
Nothing is sent for an empty list of directories:
  - "windows/distribution.Distribution._install: without `missing`"
This only avoids reading the markers where choose_oldest would choose no version:
  - "windows/distribution.Distribution._find_superfluous: always `path.lower() != self._home.lower()`"
  - "windows/distribution.Distribution._find_superfluous: becomes `len(others) >= keep >= 0`"
