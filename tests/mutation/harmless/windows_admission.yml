# SPDX-License-Identifier: GPL-3.0-or-later
---
A directory that was found missing is only listed once more:
  - "windows/admission.WindowsNodeFiles._describe: without `str(mounted) != place.db`"
A node whose data were not mirrored has a path of Windows, where the controller finds no database:
  - "windows/admission.WindowsNodeFiles.note_running: without `not known.in_memory`"
Only an empty mirror is opened, which watches no file and so changes none:
  - "windows/admission.WindowsNodeFiles.forget: without `self._planned`"
  - "windows/admission.WindowsNodeFiles.save: never `self._places is None`"
More is read and reported of a node that no operation has touched, which takes longer:
  - "windows/admission.describe_nodes: always `is_operation or holds.read_hold(config) or history_marker.read_mark...`"
A node with data has writer.chk, which has just been written to the mirror, so a database is always found:
  - "windows/admission._describe_data: always `found`"
  - "windows/admission._describe_data: without `found`"
