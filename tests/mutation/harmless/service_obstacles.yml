# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves an import; check_json_options reports nothing for the versions before 20.6:
  - "service/obstacles._check_other_options: never `not running.definition.is_dotnet`"
make_place gives each planned node its options:
  - "service/obstacles.refuse_unwritable: without `place.effective`"
The path None is not absolute, and is skipped like the empty one:
  - "service/obstacles.refuse_unwritable: without `''`"
