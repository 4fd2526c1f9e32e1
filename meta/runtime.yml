# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: ">=2.16.0"
action_groups:
  es:
    - es_backup
    - es_backup_info
    - es_backup_proof
    - es_backup_receive
    - es_canary
    - es_certificates
    - es_clone
    - es_collect
    - es_config
    - es_cut
    - es_data
    - es_default_acl
    - es_definitions
    - es_distribution
    - es_drift
    - es_firewall
    - es_gossip_facts
    - es_health
    - es_jobs
    - es_machine
    - es_master
    - es_move_data
    - es_patch
    - es_preflight
    - es_projection
    - es_report
    - es_restore
    - es_scavenge
    - es_servers
    - es_service
    - es_subscription
    - es_timers
    - es_urlacl
    - es_user
    - es_watchdog
