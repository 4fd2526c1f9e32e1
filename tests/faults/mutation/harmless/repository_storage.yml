# SPDX-License-Identifier: GPL-3.0-or-later
---
It only saves downloading the files again that have arrived:
  - "repository/storage.Repository.download_readable: always `not (target / path).exists()`"
It only saves a listing:
  - "repository/storage.Repository.load_manifest: without `_SAFE_NAME.fullmatch(name)`"
  - "repository/storage._find_repository: always `f'{layout.BACKUPS}/' in names`"
  - "repository/storage._has_other_passphrase: always `f'{layout.OBJECTS}/' in names`"
It only saves requests, as no file counts as undecryptable without a passphrase:
  - "repository/storage._find_repository: without `is_encrypted`"
