# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the progress that is shown:
  - "repository/download.Downloader._download_batch: skips `meter.advance(copy.size)`"
  - "repository/download.Downloader.is_intact: skips `meter.advance(copy.size)`"
The removal of a directory that does not exist does nothing:
  - "repository/download.remove_scratch: always `(directory / name).exists()`"
