# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - rolling_upgrade - ``-e upgrade_abandon=VERSION`` takes the nodes of a half-done upgrade back, where the old version can open their files.
  - restore - beside lost machines it raises the next epoch, so that from 20.10 on the restored nodes outrank a lost one that boots (``outvote`` of ``es_restore``).
  - The built-in manager does not start a node with data from before a restore while another manager runs a restored node.
  - status - names a half-done upgrade, take-over or shrink, and a restore that has replaced the data, with the commands that finish and abandon it.
bugfixes:
  - status, drift, fetch_logs, support_bundle - use the deployed addresses and directories while the inventory has others.
  - A machine that is declared lost is no longer printed as an error.
