# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: ">=2.16.0"
action_groups:
  es:
    - es_backlogs
    - es_backup
    - es_backup_export
    - es_backup_find
    - es_backup_import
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
    - es_fence
    - es_firewall
    - es_gossip_facts
    - es_health
    - es_hooks
    - es_inspect
    - es_jobs
    - es_machine
    - es_master
    - es_migrate
    - es_move_data
    - es_patch
    - es_preflight
    - es_probe
    - es_projection
    - es_promotion
    - es_refuse
    - es_repair
    - es_replay
    - es_report
    - es_repository
    - es_restore
    - es_restore_step
    - es_scavenge
    - es_servers
    - es_service
    - es_subscription
    - es_timers
    - es_upgrade
    - es_urlacl
    - es_user
    - es_verify
    - es_watchdog
# The internal modules lie in a subdirectory, so that the public ones come first in every list. They keep their names.
plugin_routing:
  modules: &internal
    es_backlogs: {redirect: eventstore.cluster.internal.es_backlogs}
    es_backup_export: {redirect: eventstore.cluster.internal.es_backup_export}
    es_backup_find: {redirect: eventstore.cluster.internal.es_backup_find}
    es_backup_import: {redirect: eventstore.cluster.internal.es_backup_import}
    es_backup_info: {redirect: eventstore.cluster.internal.es_backup_info}
    es_backup_proof: {redirect: eventstore.cluster.internal.es_backup_proof}
    es_backup_receive: {redirect: eventstore.cluster.internal.es_backup_receive}
    es_certificates: {redirect: eventstore.cluster.internal.es_certificates}
    es_clone: {redirect: eventstore.cluster.internal.es_clone}
    es_collect: {redirect: eventstore.cluster.internal.es_collect}
    es_cut: {redirect: eventstore.cluster.internal.es_cut}
    es_data: {redirect: eventstore.cluster.internal.es_data}
    es_definitions: {redirect: eventstore.cluster.internal.es_definitions}
    es_drift: {redirect: eventstore.cluster.internal.es_drift}
    es_fence: {redirect: eventstore.cluster.internal.es_fence}
    es_firewall: {redirect: eventstore.cluster.internal.es_firewall}
    es_health: {redirect: eventstore.cluster.internal.es_health}
    es_hooks: {redirect: eventstore.cluster.internal.es_hooks}
    es_inspect: {redirect: eventstore.cluster.internal.es_inspect}
    es_jobs: {redirect: eventstore.cluster.internal.es_jobs}
    es_machine: {redirect: eventstore.cluster.internal.es_machine}
    es_migrate: {redirect: eventstore.cluster.internal.es_migrate}
    es_move_data: {redirect: eventstore.cluster.internal.es_move_data}
    es_patch: {redirect: eventstore.cluster.internal.es_patch}
    es_preflight: {redirect: eventstore.cluster.internal.es_preflight}
    es_probe: {redirect: eventstore.cluster.internal.es_probe}
    es_promotion: {redirect: eventstore.cluster.internal.es_promotion}
    es_refuse: {redirect: eventstore.cluster.internal.es_refuse}
    es_repair: {redirect: eventstore.cluster.internal.es_repair}
    es_replay: {redirect: eventstore.cluster.internal.es_replay}
    es_report: {redirect: eventstore.cluster.internal.es_report}
    es_repository: {redirect: eventstore.cluster.internal.es_repository}
    es_restore: {redirect: eventstore.cluster.internal.es_restore}
    es_restore_step: {redirect: eventstore.cluster.internal.es_restore_step}
    es_servers: {redirect: eventstore.cluster.internal.es_servers}
    es_timers: {redirect: eventstore.cluster.internal.es_timers}
    es_upgrade: {redirect: eventstore.cluster.internal.es_upgrade}
    es_verify: {redirect: eventstore.cluster.internal.es_verify}
  action: *internal
