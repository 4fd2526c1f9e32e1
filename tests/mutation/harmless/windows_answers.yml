# SPDX-License-Identifier: GPL-3.0-or-later
---
The pattern has admitted only the alphabet of base64, with padding at the end:
  - "windows/answers.split_outputs: reverses `validate=True`"
