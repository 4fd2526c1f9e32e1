# SPDX-License-Identifier: GPL-3.0-or-later
---
An option that the server does not have reads as None, with the same result:
  - "starting/place.make_place: without `'ReadOnlyReplica' in effective`"
