# SPDX-License-Identifier: GPL-3.0-or-later
# Metrics of the nodes themselves are named eventstore_… or, from 25.0 on, kurrentdb_…. Where only those of the leader
# count, it is the node whose latest status is that of the scrape: old ones can stay.
groups:
  - name: eventstore
    rules:
      - alert: EventStoreNoQuorum
        expr: max without (instance) (eventstore_cluster_has_quorum) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            No host sees a quorum: the cluster acknowledges no writes
          description: Run the playbook eventstore.cluster.status, then follow the troubleshooting guide.
      - alert: EventStoreTwoMasters
        expr: max without (instance) (eventstore_cluster_masters) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} nodes are leader at the same time (split brain): acknowledged writes can be lost
          description: Run the playbook eventstore.cluster.status before you stop or restart a node.
      # Not by how much: a new node begins with another number than the others.
      - alert: EventStoreManyElections
        expr: max without (instance, node) (changes(eventstore_cluster_node_epoch_number[1h])) > 2
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} elections in an hour, each with seconds without acknowledged writes
          description: >-
            Look for heartbeat and gossip timeouts in the followers' logs, and check the leader's load and the network.
            See "Frequent elections" in the manual.
      - alert: EventStoreNotWatched
        expr: up{job=~"eventstore(-nodes)?"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}. Without its metrics, other alerts cannot fire
          description: Check the host and the service, and the error on the page Targets of Prometheus.
      - alert: EventStoreNodeDead
        expr: max without (instance) (eventstore_cluster_node_alive) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: No host sees the node {{ $labels.node }} alive
          description: Read the log of its manager, or of the node.
      - alert: EventStoreNodeMissing
        expr: >-
          max without (instance) (eventstore_cluster_in_sync_nodes) < max without (instance) (eventstore_cluster_size)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Only {{ $value }} nodes are in sync, fewer than the cluster size
          description: Run the playbook eventstore.cluster.status.
      - alert: EventStoreNodeFallsBehind
        expr: >-
          min without (instance) (eventstore_cluster_node_lag_bytes) > 256 * 1024 * 1024 and max without (instance)
          (eventstore_cluster_node_alive) == 1 and min without (instance)
          (deriv(eventstore_cluster_node_lag_bytes[10m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The node {{ $labels.node }} is {{ $value | humanize1024 }}B behind the leader, and the lag grows
          description: Check the disk and the network of its host.
      # Each machine gives an upper bound, so the smallest counts. No figure at all is no good news.
      - alert: EventStoreStandbyBehind
        expr: >-
          min without (instance) (eventstore_cluster_standby_loss_seconds) > 60 or (-max without (instance)
          (eventstore_cluster_replicas_answering) < 0 and max without (instance) (eventstore_cluster_has_quorum) == 1
          unless min without (instance) (eventstore_cluster_standby_loss_seconds))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            A loss of the voters would cost {{ if lt $value 0.0 }}an unknown amount{{ else }}{{ $value |
            humanizeDuration }}{{ end }} of writes
          description: Run the playbook eventstore.cluster.status, and check the network between the sites.
      - alert: EventStoreNoReplicaAnswers
        expr: max without (instance) (eventstore_cluster_replicas_answering) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No read-only replica answers, so no site could take over from the voters
          description: Run the playbook eventstore.cluster.status.
      # From this difference on, servers log an error with each gossip.
      - alert: EventStoreClockSkew
        expr: max without (instance) (eventstore_cluster_clock_skew_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The clocks of two servers differ by {{ $value | humanizeDuration }}
          description: Set the clocks by NTP.
      - alert: EventStoreDiskNearlyFull
        expr: eventstore_machine_data_free_bytes / eventstore_machine_data_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the disk of {{ $labels.name }} on {{ $labels.instance }} is free
          description: >-
            Make the disk larger, or delete streams and run the playbook eventstore.cluster.scavenge. If that does not
            help, see "A scavenge frees little space" in the manual.
      # Two chunks.
      - alert: EventStoreDiskFull
        expr: eventstore_machine_data_free_bytes < 512 * 1024 * 1024
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value | humanize1024 }}B are free for {{ $labels.name }} on {{ $labels.instance }}; a chunk takes 256
            MiB
          description: >-
            Free space there, or make the disk larger: the node exits when it begins a chunk that does not fit.
      # One node is backed up, with the data of all. Here and in the next two alerts, "never" counts as the time 0.
      - alert: EventStoreBackupOld
        expr: >-
          time() - (max without (instance, name) (eventstore_machine_last_backup_timestamp_seconds) or 0 * max without
          (instance, name) (eventstore_machine_node_running)) > 2 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ if gt $value 1e9 }}The cluster has never been backed up{{ else }}The last backup of the cluster is {{
            $value | humanizeDuration }} old{{ end }}
          description: Run the playbook eventstore.cluster.backups, and check eventstore_backup_schedule.
      - alert: EventStoreBackupNotSent
        expr: >-
          max without (instance, name) (eventstore_machine_last_backup_timestamp_seconds) - (max without (instance,
          name) (eventstore_machine_last_sent_timestamp_seconds) or 0 * max without (instance, name, timer,
          exported_job, reason) (eventstore_machine_job_failed{timer="send"})) > 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ if gt $value 1e9 }}No backup has ever been sent{{ else }}The last copy was made {{ $value |
            humanizeDuration }} before the last backup{{ end }}
          description: Read journalctl of the unit that ends with -job-send on the host with the backups.
      # Only the leader uploads, so the highest figure counts. The longest interval of uploads is 10 minutes.
      - alert: EventStoreContinuousBackupBehind
        expr: max without (instance, name) (eventstore_machine_backup_loss_seconds) > 60
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A loss of all hosts would cost {{ $value | humanizeDuration }} of writes
          description: Read journalctl of the unit that ends with -job-continuous on the leader's host.
      - alert: EventStoreBackupNotProved
        expr: >-
          time() - (max without (instance, name) (eventstore_machine_last_proof_timestamp_seconds) or 0 * max without
          (instance, name) (eventstore_machine_last_backup_timestamp_seconds)) > 60 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ if gt $value 1e9 }}No backup has ever been verified{{ else }}The last verification of a backup was {{
            $value | humanizeDuration }} ago{{ end }}
          description: Run the playbook eventstore.cluster.backup_verify.
      # One host runs the drill, so the newest time counts. Eight days allow for a weekly schedule.
      - alert: EventStoreDrillOld
        expr: time() - max without (instance, name) (eventstore_machine_last_drill_timestamp_seconds) > 8 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The last good restore drill was {{ $value | humanizeDuration }} ago
          description: Run the playbook eventstore.cluster.backup_verify.
      - alert: EventStoreJobFailed
        expr: eventstore_machine_job_failed == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: >-
            The job {{ $labels.timer }} on {{ $labels.instance }} fails again and again: {{ $labels.reason }}
          description: Read journalctl of the unit that ends with -job-{{ $labels.timer }} on this host.
      - alert: EventStoreDataCorrupt
        expr: eventstore_machine_corrupt_files > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The node {{ $labels.name }} on {{ $labels.instance }} has corrupt files
          description: Run the playbook eventstore.cluster.status for the files and the repair command.
      - alert: EventStoreVerificationOld
        expr: time() - eventstore_machine_last_verification_timestamp_seconds > 35 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            The data on {{ $labels.instance }} was last verified {{ $value | humanizeDuration }} ago
          description: Run the playbook eventstore.cluster.verify_data, or set eventstore_verify_schedule.
      - alert: EventStoreScavengeOld
        expr: time() - eventstore_machine_last_scavenge_timestamp_seconds > 60 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            The last scavenge of {{ $labels.name }} on {{ $labels.instance }} was {{ $value | humanizeDuration }} ago
          description: Run the playbook eventstore.cluster.scavenge.
      - alert: EventStoreCertificateEnds
        # In the last 14 days, or in the last sixth of the lifetime if that is less: 4 hours for a certificate of one day.
        expr: >-
          (eventstore_machine_certificate_end_timestamp_seconds - time()) / 86400 < 14
          unless eventstore_machine_certificate_end_timestamp_seconds - time()
          > (eventstore_machine_certificate_end_timestamp_seconds - eventstore_machine_certificate_start_timestamp_seconds) / 6
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: >-
            The certificate of {{ $labels.name }} on {{ $labels.instance }} expires in {{ $value | humanize }} days
          description: >-
            Run the playbook eventstore.cluster.renew_certificates. Clients refuse a node with an expired certificate.
      - alert: EventStoreNodeHeld
        expr: eventstore_machine_node_held == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The node {{ $labels.name }} on {{ $labels.instance }} is not started: its disk is full, read-only or empty
          description: Read the log of the manager. It starts the node by itself once the cause is gone.
      - alert: EventStoreLogDeleted
        expr: eventstore_machine_node_log_on_disk == 0
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: >-
            The log of the node {{ $labels.name }} on {{ $labels.instance }} was deleted: its events end with its process
          description: Do not stop the node or reboot. The playbook eventstore.cluster.status says how to save the log.
      - alert: EventStoreOpenFiles
        expr: eventstore_machine_node_open_fds / eventstore_machine_node_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The node {{ $labels.name }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} of its files
            open
          description: Find the clients with many connections, or raise LimitNOFILE of the service.
      - alert: EventStoreQueueLong
        expr: eventstore_queue_length{queue=~"MainQueue|StorageWriterQueue"} > 100
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} messages wait in {{ $labels.queue }} of {{ $labels.name }} on {{ $labels.instance }}
          description: Check the disk and the CPU of the host, and how much clients write.
      - alert: EventStoreSlowDisk
        expr: eventstore_writer_mean_flush_seconds > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            A flush to the disk takes {{ $value | humanizeDuration }} for {{ $labels.name }} on {{ $labels.instance }}
          description: Check the disk, and what else writes to it.
      - alert: EventStoreNodeRestarts
        expr: increase(eventstore_machine_node_restarts_total[15m]) > 2
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: The node {{ $labels.name }} on {{ $labels.instance }} exits again and again
          description: Read the log of its manager, which has the last output, or of the node.
      - alert: EventStoreNodeNotRunning
        expr: eventstore_machine_node_running == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The node {{ $labels.name }} on {{ $labels.instance }} does not run
          description: Read the log of its manager, or of the node, which says why.
      - alert: EventStoreProjectionFaulted
        expr: >-
          {__name__=~"(eventstore|kurrentdb)_projection_status",status="Faulted"} == 1 and on (instance) (max by
          (instance) ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node",status="Leader"}) == max by
          (instance) ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node"}))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The projection {{ $labels.projection }} is faulted
          description: >-
            Run the playbook eventstore.cluster.status, which gives the reason and the cure. If enabling the projection
            does not help, see "A projection faults again" in the manual.
            If the projection was removed, a node of 24.10 reports it until it restarts or another node leads.
      - alert: EventStoreParkedMessages
        expr: >-
          {__name__=~"(eventstore|kurrentdb)_persistent_sub_parked_messages"} > 0 and on (instance) (max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node",status="Leader"}) == max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node"}))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} messages of {{ $labels.event_stream_id }} are parked for {{ $labels.group_name }}
          description: Fix the consumer, then run the playbook eventstore.cluster.replay_parked.
      - alert: EventStoreNodeSlowDisk
        expr: >-
          max by (cluster, instance) ({__name__=~"(eventstore|kurrentdb)_writer_flush_duration_max_seconds"}) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Flushes to the disk take up to {{ $value | humanizeDuration }} on {{ $labels.instance }}
          description: Check the disk, and what else writes to it.
      - alert: EventStoreNodeQueueSlow
        expr: >-
          max by (cluster, instance, name)
          ({__name__=~"(eventstore|kurrentdb)_queue_queueing_duration_max_seconds",name=~"Main|Writer"}) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Messages wait up to {{ $value | humanizeDuration }} in the queue {{ $labels.name }} of {{ $labels.instance
            }}
          description: Check the disk and the CPU of the host, and how much clients write.
      - alert: EventStoreProjectionStalled
        expr: >-
          ({__name__=~"(eventstore|kurrentdb)_projection_running"} == 1 and
          {__name__=~"(eventstore|kurrentdb)_projection_progress"} > 0 < 1 and
          changes({__name__=~"(eventstore|kurrentdb)_projection_progress"}[5m]) == 0 and
          changes({__name__=~"(eventstore|kurrentdb)_projection_events_processed_after_restart_total"}[5m]) == 0 and
          {__name__=~"(eventstore|kurrentdb)_projection_progress"} offset 5m) and on (instance) (max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node",status="Leader"}) == max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node"}))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            The projection {{ $labels.projection }} is running, but makes no progress
          description: >-
            Run the playbook eventstore.cluster.status. With -e enable_projections=true it restarts the projection.
      - alert: EventStoreSubscriptionNotDelivering
        expr: >-
          (changes({__name__=~"(eventstore|kurrentdb)_persistent_sub_items_processed(_total)?"}[10m]) == 0 and
          {__name__=~"(eventstore|kurrentdb)_persistent_sub_last_known_event_(number|commit_position)(_total)?"} offset
          5m > {__name__=~"(eventstore|kurrentdb)_persistent_sub_last_known_event_(number|commit_position)(_total)?"}
          offset 10m) and on (instance) (max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node",status="Leader"}) == max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node"}))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.event_stream_id }}::{{ $labels.group_name }} has new events, but delivers none
          description: >-
            Check that its consumer is connected. The playbook eventstore.cluster.status shows the backlog.
      - alert: EventStoreSubscriptionNotAcknowledged
        expr: >-
          (min_over_time({__name__=~"(eventstore|kurrentdb)_persistent_sub_in_flight_messages"}[10m]) > 0 and
          {__name__=~"(eventstore|kurrentdb)_persistent_sub_in_flight_messages"} offset 10m unless
          changes({__name__=~"(eventstore|kurrentdb)_persistent_sub_checkpointed_event_(number|commit_position)(_total)?"}[10m])
          > 0) and on (instance) (max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node",status="Leader"}) == max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node"}))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            The consumer of {{ $labels.event_stream_id }}::{{ $labels.group_name }} does not acknowledge messages
          description: >-
            Check the log of the consumer, and restart it.
      - alert: EventStoreSubscriptionLag
        expr: >-
          ({__name__=~"(eventstore|kurrentdb)_persistent_sub_last_known_event_number(_total)?"} -
          {__name__=~"(eventstore|kurrentdb)_persistent_sub_checkpointed_event_number(_total)?"} > 100) and on
          (instance) (max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node",status="Leader"}) == max by (instance)
          ({__name__=~"(eventstore|kurrentdb)_statuses(_total)?",name="Node"}))
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.event_stream_id }}::{{ $labels.group_name }} is at least {{ $value }} events behind
          description: >-
            Add consumers, or find out why they are slow. Raise the threshold for groups that process more than 100
            events between checkpoints.
      - alert: EventStoreNodeMemoryHigh
        expr: >-
          {__name__=~"(eventstore|kurrentdb)_proc_mem_bytes",kind="working-set"} / ignoring (kind)
          {__name__=~"(eventstore|kurrentdb)_sys_mem_bytes",kind="total"} > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            The node on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of the memory
          description: >-
            Add memory or lower StreamInfoCacheCapacity. The playbook eventstore.cluster.status reports versions with a
            known leak.
      - alert: EventStoreNodeLongGcPause
        expr: >-
          max by (cluster, instance)
          (max_over_time({__name__=~"(eventstore|kurrentdb)_gc_pause_duration_max_seconds"}[5m])) > 1
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: >-
            Garbage collection paused {{ $labels.instance }} for {{ $value | humanizeDuration }}
          description: >-
            Long pauses cause elections. On 24.10 and earlier, set StreamInfoCacheCapacity to 100000, and
            DOTNET_gcServer to 1 in eventstore_environment.
