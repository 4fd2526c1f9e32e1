# SPDX-License-Identifier: GPL-3.0-or-later
---
It only saves following a chain again:
  - "fence/rules._Walk.follow: always `(chain, is_named) not in self._known`"
The target is only tested for truth, so None is as good as an empty one:
  - "fence/rules._read_nft_rule: without `''`"
