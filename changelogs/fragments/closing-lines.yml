# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - clean_logs, move_leader, renew_certificates, scavenge - always end by saying what they did. So do the dry runs of ``adopt``, ``backup``, ``backup_verify``,
    ``clone``, ``full_stop_upgrade``, ``promote``, ``repair``, ``replace``, ``restore`` and ``scale``.
