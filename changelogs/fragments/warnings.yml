# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - With ansible-core 2.21 and later, warnings of ``es_service`` and ``es_patch`` are shown. They made the callback fail, also the alarm about two leaders.
  - The warnings of the modules for backups no longer bring a deprecation warning with ansible-core 2.19 and later.
