# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore, clone - if the repository had two copies of a backup's last chunk, a corrupt chunk size in the header of
    one could be used to rebuild the log from segments. The size is now read from the copy with the right checksum,
    and a copy that cannot be decrypted is passed over.
  - restore, backup - one failed request to the repository could make an intact file count as corrupt.
