# SPDX-License-Identifier: GPL-3.0-or-later
---
The folder knows only machines that have planned certificates:
  - "config/certificate_folder.Folder._describe_node: always `planned`"
