# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_service - on Windows, the rollback of a failed upgrade now reads the restored configuration file by the rules of
    the previous version. If the new version refused that file, as 25.1 does with a small ``MaxAppendSize``, the node
    was left stopped and disabled. If the file had a former name such as ``ExtIp``, the node was asked at a wrong address.
