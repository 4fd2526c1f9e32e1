# SPDX-License-Identifier: GPL-3.0-or-later
# The public names of the last release. Written by scripts/generate/public_names.py.
---
module es_backup: claim cluster cluster.break_lease cluster.cluster_size cluster.endpoints cluster.name
  cluster.owner cluster.tls cluster.tls.ca current data event fetch index keep local name path repository
  skip_corrupt skip_lagging
module es_canary: cluster cluster.cluster_size cluster.endpoints cluster.name cluster.tls cluster.tls.ca
  cluster_size endpoints password required tls tls.ca user
module es_config: arguments attributes backup environment exclusive files files.kind files.nodes files.options
  files.path force group header kind mode options owner path selevel serole setype seuser state unknown_options
  unsafe_writes version
module es_connection_info: group show user
module es_default_acl: cluster cluster.cluster_size cluster.endpoints cluster.name cluster.tls cluster.tls.ca
  cluster_size endpoints password system_streams system_streams.delete system_streams.read system_streams.read_metadata
  system_streams.write system_streams.write_metadata tls tls.ca user user_streams user_streams.delete
  user_streams.read user_streams.read_metadata user_streams.write user_streams.write_metadata
module es_distribution: checksum config_dir copy_of directories executable group home keep_shared keep_versions
  owner package programs programs.checksum programs.dest programs.src remote_src src state url
module es_gossip_facts: await_election cluster cluster.cluster_size cluster.endpoints cluster.name cluster.tls
  cluster.tls.ca cluster_size copying endpoints fail from password settle timeout tls tls.ca try_default_password
  until user wait_timeout watch
module es_master: cluster cluster.cluster_size cluster.endpoints cluster.name cluster.tls cluster.tls.ca
  cluster_size endpoints machine password tls tls.ca user wait
module es_projection: cluster cluster.cluster_size cluster.endpoints cluster.name cluster.tls cluster.tls.ca
  cluster_size endpoints password projections projections.checkpoint_after_ms projections.checkpoint_handled_threshold
  projections.checkpoint_unhandled_bytes_threshold projections.emit projections.engine_version projections.file
  projections.max_allowed_writes_in_flight projections.max_write_batch_length projections.name projections.pending_events_threshold
  projections.projection_execution_timeout projections.query projections.state projections.track_emitted_streams
  reset tls tls.ca user
module es_scavenge: accept_misnumbered cluster cluster.break_lease cluster.cluster_size cluster.endpoints
  cluster.name cluster.owner cluster.tls cluster.tls.ca data discard_undeleted every filter_was_used index
  job log name password state sync_only user verify verify_rate
module es_service: arguments cluster cluster.break_lease cluster.calm cluster.cluster_size cluster.endpoints
  cluster.hold cluster.name cluster.new cluster.override cluster.owner cluster.release_hold cluster.settle
  cluster.stall cluster.tls cluster.tls.ca cluster.wait cluster.whole config daemon_reload enabled environment
  executable firewall_clients firewall_peers group kind name provider replaces reset_connections run_dir
  start_empty state timeout upgrade upgrade.arguments upgrade.executable upgrade.files upgrade.from upgrade.revive
  user version wrapper writable
module es_subscription: cluster cluster.cluster_size cluster.endpoints cluster.name cluster.tls cluster.tls.ca
  cluster_size endpoints password subscriptions subscriptions.buffer_size subscriptions.check_point_after_milliseconds
  subscriptions.extra_statistics subscriptions.group subscriptions.live_buffer_size subscriptions.max_check_point_count
  subscriptions.max_retry_count subscriptions.max_subscriber_count subscriptions.message_timeout_milliseconds
  subscriptions.min_check_point_count subscriptions.named_consumer_strategy subscriptions.read_batch_size
  subscriptions.resolve_linktos subscriptions.start_from subscriptions.state subscriptions.stream tls
  tls.ca user
module es_urlacl: delegate listen sddl state url urls user
module es_user: cluster cluster.cluster_size cluster.endpoints cluster.name cluster.tls cluster.tls.ca
  cluster_size endpoints password tls tls.ca user users users.full_name users.generate_password users.groups
  users.name users.password users.state
module es_watchdog: attributes backup force group mode nodes owner path selevel serole setype seuser state
  unsafe_writes
playbook adopt: adopt_inventory
playbook apply: break_lease eventstore_report renew_days stop_wait upgrade_accept
playbook backup: break_lease claim_repository
playbook backup_export: backup_name export_owner export_path repository_as_of restore_until
playbook backup_import: import_path
playbook backup_verify: backup_name backup_timeout expose_test_node
playbook backups: eventstore_report repository_as_of
playbook certificates: new_ca
playbook clean_logs: clean_logs_days
playbook clone: allow_skipped_events backup_name backup_timeout break_lease clone_password eventstore_report
  expose_test_node repository_as_of restore_again restore_discard restore_until stop_cluster stop_wait
playbook definitions: reset_projections
playbook drift: eventstore_report
playbook fetch_logs: logs_since logs_until support_directory
playbook full_stop_upgrade: accept_loss allow_skipped_events break_lease eventstore_report lost release_hold
  stop_cluster stop_wait upgrade_accept upgrade_from upgrade_ignore_projections upgrade_shortest
playbook inspect: aside backup_name before eventstore_report export show since stream
playbook migrate: accept_loss expose_test_node lost migrate_back stop_cluster
playbook move_data: allow_skipped_events break_lease stop_cluster stop_wait
playbook move_leader: allow_skipped_events move_leader_to stop_wait
playbook patch: allow_skipped_events break_lease eventstore_report patch_reboot_timeout stop_cluster stop_wait
playbook promote: allow_skipped_events archive_closed break_lease eventstore_report fence lost start_empty
  stop_cluster stop_wait
playbook recover: eventstore_report lost release_hold
playbook remove: allow_skipped_events break_lease database_remove_data stop_cluster stop_wait
playbook render: render_directory
playbook renew_certificates: renew_days
playbook repair: allow_skipped_events break_lease eventstore_report repair_discard stop_cluster stop_wait
playbook replace: allow_skipped_events break_lease destroyed_hosts eventstore_report lost stop_cluster
  stop_wait
playbook replay_parked: replay_from replay_group replay_limit replay_stream
playbook restore: allow_skipped_events backup_name backup_timeout break_lease eventstore_report lost repository_as_of
  restore_again restore_discard restore_until stop_cluster stop_wait
playbook rolling_restart: allow_skipped_events break_lease eventstore_report rolling_all stop_cluster
  stop_wait
playbook rolling_upgrade: accept_loss allow_skipped_events break_lease eventstore_report lost stop_cluster
  stop_wait upgrade_abandon upgrade_accept upgrade_from upgrade_ignore_projections upgrade_pause upgrade_shortest
playbook rotate_secrets: allow_skipped_events break_lease clients_have_ca rotate_copy rotate_users stop_cluster
  stop_wait
playbook scale: allow_skipped_events break_lease destroyed_hosts eventstore_report lost stop_cluster stop_wait
playbook scavenge: accept_misnumbered break_lease scavenge_backup scavenge_discard_undeleted scavenge_every
  scavenge_stop scavenge_verify
playbook site: destroyed_hosts eventstore_report keep_secrets new_cluster new_repository release_hold
  renew_days start_empty upgrade_abandon upgrade_accept
playbook start: eventstore_report lost new_cluster release_hold start_empty upgrade_abandon
playbook status: enable_projections eventstore_report status_fail status_require_backups status_watch
playbook stop: allow_skipped_events break_lease stop_cluster stop_wait
playbook support_bundle: support_directory
playbook take_over: allow_skipped_events break_lease stop_cluster stop_wait take_over_back take_over_changes
playbook upgrade_plan: eventstore_report upgrade_to
playbook users: ''
playbook verify_data: accept_misnumbered eventstore_report
playbook windows_live_check: windows_live_check
role certificates main: certificates_part certificates_renew_days
role database main: ''
role distribution main: ''
role distribution remove: ''
role manager main: ''
role preflight last: eventstore_inventory_group preflight_last_version
role preflight look: ''
role preflight main: eventstore_accept_open_projections eventstore_admin_password eventstore_admin_user
  eventstore_advertise_host eventstore_archive eventstore_archive_checksum eventstore_backup_bandwidth
  eventstore_backup_dir eventstore_backup_drill_dir eventstore_backup_encryption eventstore_backup_environment
  eventstore_backup_fetch eventstore_backup_heartbeat eventstore_backup_keep eventstore_backup_keep_days
  eventstore_backup_list eventstore_backup_passphrase eventstore_backup_receive eventstore_backup_remotes
  eventstore_backup_repository eventstore_backup_schedule eventstore_backup_send eventstore_backup_verify_schedule
  eventstore_certificates eventstore_certificates_schedule eventstore_clone_of eventstore_cluster_dns
  eventstore_cluster_mode eventstore_cluster_name eventstore_config_dir eventstore_continuous_backup eventstore_data_dir
  eventstore_database_options eventstore_default_acl eventstore_discovery eventstore_environment eventstore_executable
  eventstore_exporter_port eventstore_ext_http_port eventstore_ext_ip eventstore_ext_tcp_port eventstore_firewall_clients
  eventstore_firewall_peers eventstore_group eventstore_int_http_port eventstore_int_ip eventstore_int_tcp_port
  eventstore_inventory_group eventstore_keep_versions eventstore_leaving eventstore_log_dir eventstore_managed
  eventstore_manager_config eventstore_manager_ext_http_port eventstore_manager_int_http_port eventstore_manager_log_dir
  eventstore_manager_options eventstore_migrate_from eventstore_nameservers eventstore_node_port eventstore_nodes
  eventstore_nodes.arguments eventstore_nodes.config eventstore_nodes.data_dir eventstore_nodes.ext_http_port
  eventstore_nodes.ext_tcp_port eventstore_nodes.int_http_port eventstore_nodes.int_tcp_port eventstore_nodes.name
  eventstore_nodes.node_port eventstore_nodes.options eventstore_nodes.replication_port eventstore_nodes.role
  eventstore_program_dirs eventstore_projections eventstore_query_from eventstore_rclone_archive eventstore_rclone_archive_checksum
  eventstore_replication_port eventstore_report eventstore_reset_connections eventstore_role eventstore_root
  eventstore_run_dir eventstore_scavenge_backup eventstore_scavenge_schedule eventstore_scavenge_verify
  eventstore_service_name eventstore_service_provider eventstore_service_timeout eventstore_start_at_boot
  eventstore_subscriptions eventstore_tls eventstore_turn eventstore_unfiltered_subscriptions eventstore_user
  eventstore_users eventstore_verify_rate eventstore_verify_schedule eventstore_version eventstore_watchdog_config
  eventstore_windows_wrapper eventstore_windows_wrapper_checksum preflight_last_version preflight_other_version
  start_empty
role preflight plan: eventstore_inventory_group
role quorum main: quorum_done quorum_settle quorum_timeout quorum_until quorum_version
role quorum spare: stop_cluster
role services data: database_remove_data services_check_data
role services main: start_empty
role services patch: stop_cluster
role services remove: break_lease services_kept stop_cluster stop_wait
role services state: break_lease release_hold services_hold services_only services_previous services_revive
  services_state services_writable start_empty stop_cluster stop_wait
role services turn: services_state stop_cluster
role services write: services_suffix
