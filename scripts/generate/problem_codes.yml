# SPDX-License-Identifier: GPL-3.0-or-later
# Every problem code that the collection reports, for an operator who was paged. After a change, run python scripts/generate/problem_codes.py, which writes
# docs/docsite/rst/problems.rst and plugins/module_utils/cluster/gossip/advice_generated.py.
#
# severity: what follows from the problem; a list, because a code can be reported in several places. The code reads `unhealthy`, which decides
#   whether a cluster is healthy, and `warning`, which decides how a problem is shown.
# meaning, remedy: full sentences. Write `a name` in backticks, and [another-code] in brackets to link to it.
#   A code with only the severities `inventory`, `preflight`, `refusal` and `upgrade-notice` needs no remedy if each of its messages gives one.
severities:
  unhealthy:
    title: Unhealthy
    consequence: >-
      `es_gossip.healthy` is false, and playbook `status` fails. If the nodes' gossip shows the problem, a playbook that
      waits for a healthy cluster, such as `site`, fails too when its wait times out.
  alert:
    title: Needs attention
    consequence: >-
      Playbook `status` lists the problem as an error. The cluster stays healthy, and `status` does not fail because of it.
  warning:
    title: Warning
    consequence: >-
      Playbook `status` lists the problem. The cluster stays healthy, and `status` fails only if the meaning says so.
  certificate-warning:
    title: Certificate warning
    consequence: >-
      The playbook prints a warning about the files in `eventstore_certificates` and continues.
  upgrade-notice:
    title: Upgrade notice
    consequence: >-
      Playbook `upgrade_plan`, and an upgrade or a migration from 5.x or earlier, print the finding and continue.
  inventory:
    title: Inventory refused
    consequence: >-
      The variables are wrong or contradict each other, so playbooks fail before they change anything. Playbook `status`
      still shows the cluster if it can, and then fails.
  preflight:
    title: Preflight failure
    consequence: >-
      A host, or the state of the cluster, does not fit the inventory. Playbook `site` fails before it changes anything,
      and so do the other playbooks that run the same check.
  refusal:
    title: Operation refused
    consequence: >-
      A playbook or a scheduled job does not begin a step that would be unsafe or could not succeed. The meaning says
      which operation that is.
  stop:
    title: Stop refused
    consequence: >-
      The task that would stop or restart a node fails, and the node keeps running. A scavenge can be refused for the
      same reasons. To accept an outage and stop the node anyway, run playbook `stop` with `-e stop_cluster=<cluster
      name>`. In your own task, set `cluster.override` to that name.
  start:
    title: Start refused
    consequence: >-
      The task that would start a node fails, and the node's data is left unchanged.
  failure:
    title: Late failure
    consequence: >-
      A task has failed after work began, so the playbook may already have changed or restarted something. Check the
      cluster with playbook `status` before you continue.

codes:
  access-differs:
    severity: [refusal]
    meaning: >-
      A user has another password than in the inventory, the default ACL differs from `eventstore_default_acl`, or an
      interrupted first run has not written it.
      Playbook `site` has applied everything else. It changes neither, because applications may depend on them.
    remedy: >-
      If the inventory is right, run playbook `users` for a password, or `definitions` for the ACL. If an application
      manages its own password, list its user without `password`.

  address-absent:
    severity: [preflight]
    meaning: >-
      A server is configured to listen on an IP address that no interface of the host has.

  address-moves:
    severity: [preflight]
    meaning: >-
      The inventory has only the name of a host, and that name now resolves to a different address from the one at
      which its node is deployed.

  address-twice:
    severity: [inventory]
    meaning: >-
      Two hosts would advertise the same address, so the other servers could not tell them apart.

  anonymous-access:
    severity: [upgrade-notice]
    meaning: >-
      Some ACLs let clients use streams without logging in. From 23.6 on, such clients get 401.

  archive:
    severity: [preflight]
    meaning: >-
      The file in `eventstore_archive` cannot be used. It cannot be read on the controller, does not match the checksum,
      or does not contain the server of `eventstore_version`. This code is about the server's software; [archive-unset]
      and [archiver-twice] are about archiving events.
    remedy: >-
      Correct the path, or download the file again. Compare `eventstore_archive_checksum` with the output of
      `sha256sum`.

  archive-unset:
    severity: [inventory]
    meaning: >-
      One node has the role `archiver`, but the options of some nodes have no section `Archive`. Every node needs that
      section.

  archiver-twice:
    severity: [inventory]
    meaning: >-
      More than one node has the role `archiver`. A cluster can have only one.

  authority-changes:
    severity: [certificate-warning]
    meaning: >-
      A fence replaces your certificates with ones signed by `ca/ca.key`, which is not the CA that issued them.
    remedy: >-
      Let clients trust `ca/ca.crt`, or supply certificates of their CA with the common name of the fence.

  authority-ends:
    severity: [warning, refusal]
    meaning: >-
      The CA expires in less than a year, and is in the last third of its lifetime, or it has expired. No certificate of
      a node outlasts it, so playbook `renew_certificates` fails once the certificates are due.
    remedy: >-
      Replace a generated CA with playbook `rotate_secrets`, and give the new one to all clients before the old one
      expires. Rotate a CA of your own as the chapter on certificates describes.

  authority-shared:
    severity: [certificate-warning]
    meaning: >-
      Two clusters have certificates of one CA with the same common name, so the key of any node has all rights in
      both. Either the inventory gives both clusters this CA, or the CA was created for a cluster of another name.
    remedy: >-
      Give one of the clusters its own directory in `eventstore_certificates`, create a CA there with playbook
      `certificates`, and run `renew_certificates`. The message has the steps.

  authority-unused:
    severity: [certificate-warning]
    meaning: >-
      The nodes trust a CA that has signed none of their certificates, typically the old one after a change of CA.
      Anyone who has the key of that CA can make a certificate that the cluster accepts as a node's.
    remedy: >-
      When no node uses a certificate of this CA any more, remove its file from the directory `ca` of
      `eventstore_certificates`, and run playbook `renew_certificates`.

  auto-scavenge-off:
    severity: [warning]
    meaning: >-
      `AutoScavenge` is enabled in the options of a node, but the node has no licence for it. It never scavenges, so no
      disk space is reclaimed.
    remedy: >-
      Set a licence key. Or remove the section `AutoScavenge`, and scavenge with playbook `scavenge` or with
      `eventstore_scavenge_schedule`.

  backup-contested:
    severity: [refusal, alert]
    meaning: >-
      Another cluster of the same name has used the backup repository, such as a rehearsal, a staging cluster or a new
      cluster that has not been restored yet. A restore does not guess between their logs. The timers upload nothing
      to a repository that has only another database, and nothing expires.
    remedy: >-
      Playbook `backups` lists each log with its hosts and its last event. To restore one, name it in `backup_name`.
      To make a running cluster the current one, run playbook `backup` with `-e claim_repository=<cluster>`, and give
      the other cluster a repository of its own.

  backup-failed:
    severity: [alert]
    meaning: >-
      A backup on this host has failed its last verification, so do not rely on it for a restore. A scheduled backup
      that could not be made is reported as [job-failed] instead.
    remedy: >-
      Make a new backup with playbook `backup`, and verify it with playbook `backup_verify`, both with `--limit <host>`.
      A successful verification clears the problem.

  backup-key:
    severity: [refusal]
    meaning: >-
      The backup is encrypted, and the node has encryption off, lacks one of its master keys, or has another key under
      that number.
    remedy: >-
      Put the keys on all hosts, set `EncryptionAtRest` and `Licensing`, and run playbook `site` first.

  backup-missing:
    severity: [refusal]
    meaning: >-
      No backup was named, or it was not found on the hosts, on the controller or in off-site storage. It is also
      reported if the latest backup has no event of a client.
    remedy: >-
      Playbook `backups` lists the names. Set `backup_name` to one of them, or to `latest`.

  backup-needed:
    severity: [alert]
    meaning: >-
      The repository cannot restore this cluster, or a part of its backups. It has no backup yet, files are missing,
      corrupt or in an archive storage class, or a scavenge has rewritten the log before it was uploaded.
    remedy: >-
      Run playbook `backup`, which stores missing files again. If files were lost, remove every lifecycle rule that
      deletes or archives current objects.

  backup-not-mounted:
    severity: [refusal]
    meaning: >-
      The backup directory belongs on a disk that is not mounted. Backups would fill the file system below the mount
      point, so none is written or sent.
    remedy: >-
      Mount the disk. If it is gone permanently, remove what the message names: the entry in `/etc/fstab`, the mount
      unit, or the file in which the mount point was recorded.

  backup-storage:
    severity: [refusal, alert]
    meaning: >-
      The repository cannot be read or written, or the disk of `eventstore_backup_dir` is full, not mounted or not
      writable.
    remedy: >-
      Correct the cause that the message names, and run playbook `backup` again.

  backup-unknown:
    severity: [refusal]
    meaning: >-
      The playbook cannot tell whether the backup exists, or which one is the latest: a host does not answer,
      off-site storage cannot be listed, or the newest backup may have been taken by the old site after a failover.
    remedy: >-
      Name the backup, or set `eventstore_backup_list`.

  backups-exist:
    severity: [preflight]
    meaning: >-
      No node has data, but the cluster has backups. Clients would write to an empty database, and a restore would then
      discard their events.
    remedy: >-
      Run playbook `restore`. To start with an empty database instead, run `site` with `-e new_cluster=NAME`.

  backups-unknown:
    severity: [preflight]
    meaning: >-
      No node has data, and a place that may have backups cannot be read: the repository, the backup directory of a host
      or of the controller, or the storage that `eventstore_backup_list` lists. So [backups-exist] cannot be ruled out.
    remedy: >-
      Correct what the message names. If the cluster is new, run `site` with `-e new_cluster=NAME`.

  ban-left-over:
    severity: [alert]
    meaning: >-
      A host still bans an address that the other hosts have let in again, because it was down or left out at that
      time. A client at that address cannot reach its node.
    remedy: >-
      Run playbook `site` on that host. It restarts no node.

  ban-not-in-force:
    severity: [unhealthy, refusal]
    meaning: >-
      The address of a replaced host still reaches a node. If that host boots, it can vote beside its replacement, and
      two leaders become possible. A ban needs systemd, and either its IP filter or nftables.
    remedy: >-
      Run playbook `site`, which loads a table of nftables where systemd's filter has no effect. If that is not
      possible, destroy or wipe the old host, and say so with `-e destroyed_hosts=<address>`.

  behind:
    severity: [stop]
    meaning: >-
      Enough nodes would remain after the stop, but too many of them do not keep up with the leader's log. With
      [no-majority], too few nodes would remain at all.
    remedy: >-
      Wait a few seconds, and run the playbook again. If the nodes do not catch up, run playbook `status`, and check
      their disks and network.

  canary-unread:
    severity: [failure]
    meaning: >-
      The leader acknowledged the canary, but 15 seconds later some nodes do not return it. Replication to these nodes
      is stalled or slow, whatever gossip says.
    remedy: >-
      Do not stop any other node. Read the logs of the leader and of the nodes in the message; playbook `fetch_logs`
      downloads them.

  canary-unwritten:
    severity: [failure]
    meaning: >-
      The leader did not acknowledge the canary, although the cluster looks healthy. Clients probably cannot write
      either, unless the message shows that only the user was rejected.
    remedy: >-
      Do not stop any other node. Read the reason in the message and the log of the leader; playbook `fetch_logs`
      downloads it.

  cannot-repair:
    severity: [refusal]
    meaning: >-
      Playbook `repair` found no copy of a corrupt file that is safe to use. The message gives the reason for each node
      and backup.
    remedy: >-
      Bring back the hosts that could not be read, or scavenge the other nodes if they still have erased events.
      Otherwise let the node replicate from scratch with `start_empty`, or restore a backup.

  cannot-replicate:
    severity: [warning, refusal]
    meaning: >-
      The leader runs 22.6 or later, and this node an older version. It stops replicating at the end of the current
      chunk, but still calls itself a follower. Playbook `status` does not count it as in sync.
    remedy: >-
      Finish the upgrade with `rolling_upgrade`. Until then, stop no other node. If no old node can lead,
      `upgrade_abandon` stops all writes while a node restarts, and so needs `stop_cluster`.

  cannot-resign:
    severity: [refusal]
    meaning: >-
      A switchover was requested from a leader of 5.x or earlier. These versions cannot resign.
    remedy: >-
      Restart the leader's services, so that another node is elected. Playbook `move_leader` does that for these
      versions.

  cannot-start:
    severity: [warning, start]
    meaning: >-
      A service would fail to start: its executable, account or a directory is missing, its file has an unknown option,
      a port or the database is in use, or a certificate cannot be loaded. A running service is left running. On Linux,
      `status` warns of a missing directory or a wrong file, because the node would not survive a reboot.
    remedy: >-
      Correct each cause that the message names, and run the playbook again. Playbook `site` creates the directories,
      and writes the files from the inventory.

  certificate-common-name:
    severity: [certificate-warning]
    meaning: >-
      A certificate has no subject, or a common name that is not a valid DNS name, such as `orders_node`. It works
      before 23.10 and on a single node, but from 23.10 on the other nodes reject it.
    remedy: >-
      Before you upgrade or add nodes, get certificates whose common name has only letters, digits, hyphens and dots.

  certificate-denied:
    severity: [preflight, refusal]
    meaning: >-
      A node would start with the certificate in `eventstore_certificates` or on its host, but the other nodes would reject it, so it
      would run outside the cluster. The certificate lacks a name or a key usage, has the wrong common name, or has a
      weak key or signature. With [certificate-refused], the node would not even start.
    remedy: >-
      Get a certificate that corrects what the message names, and run the playbook again. For a missing name, you can
      instead set `eventstore_advertise_host` to a name that the certificate covers. In your own playbook, correct the
      files, and run `es_service` with `state: reloaded` on all hosts.

  certificate-ends:
    severity: [unhealthy]
    meaning: >-
      The certificate that a node serves expires in less than 7 days, and is in the last tenth of its lifetime. After
      that, clients reject the node, and it cannot be restarted. This code follows [certificate-ends-soon] and precedes
      [certificate-expired].
    remedy: >-
      Renew the certificate now with playbook `renew_certificates`.

  certificate-ends-early:
    severity: [warning]
    meaning: >-
      A node has a certificate of the generated CA that expires before that CA, as release 3.0.0 has issued them.
      Nothing renews it unless someone runs a playbook.
    remedy: >-
      Run playbook `site`, which replaces it with one that lasts as long as the CA. No node restarts.

  certificate-ends-soon:
    severity: [warning, certificate-warning]
    meaning: >-
      A certificate expires in less than 30 days, and is in the last third of its lifetime. It is one that a node
      serves, or one in `eventstore_certificates`, where it can also be that of a CA. Later, a served certificate is
      reported as [certificate-ends].
    remedy: >-
      Get a new certificate, and install it with playbook `renew_certificates`.

  certificate-expired:
    severity: [unhealthy]
    meaning: >-
      The certificate that a node serves has expired, or that of its CA has. Clients reject the node. Its open
      connections to the other nodes keep working, so the cluster may still acknowledge writes.
    remedy: >-
      Do not restart the node: it would not start again. Install a new certificate with playbook `renew_certificates`.
      If neither certificate has expired, correct the clock of the host that sent the query.

  certificate-missing:
    severity: [preflight]
    meaning: >-
      The directory `eventstore_certificates` on the controller has no certificate for some hosts, and no CA key with
      which to sign one.

  certificate-name:
    severity: [unhealthy]
    meaning: >-
      The certificate that a node serves does not cover the name or address at which the node was queried. If the other
      nodes use the same name, they see this node as dead.
    remedy: >-
      Install a certificate that has this name among its subject alternative names. If only the query uses the wrong
      name, query another one, or set `server_name` of the endpoint.

  certificate-name-for-clients:
    severity: [certificate-warning]
    meaning: >-
      A certificate in `eventstore_certificates` does not cover the name or address that the node advertises to clients.
      The cluster forms and looks healthy, but clients that verify certificates cannot connect. In contrast,
      [certificate-name] is found on a running node.
    remedy: >-
      Get a certificate that also has this name, or set `AdvertiseHostToClientAs` to a name that the certificate covers.

  certificate-not-yet-valid:
    severity: [unhealthy]
    meaning: >-
      The validity period of the certificate that a node serves has not begun, by the clock of the host that sent the
      query.
    remedy: >-
      Check the clocks of both hosts. If they are right, install a certificate that is valid now.

  certificate-refused:
    severity: [preflight, refusal]
    meaning: >-
      A node would not start with the files in `eventstore_certificates` or on its host. A file cannot be read, the key does not fit,
      the chain or the common name is wrong, or a certificate is outside its validity period. With [certificate-denied],
      the node would start and the others would reject it.
    remedy: >-
      Correct the file that the message names. The directory `ca` holds root certificates only, one in each file.
      `node.crt` holds the node's certificate followed by those of intermediate CAs, and `node.key` its RSA key.

  certificate-untrusted:
    severity: [unhealthy]
    meaning: >-
      The certificate that a node serves is signed by a CA that the query does not trust.
    remedy: >-
      If the node's certificate is right, put its CA into the directory `ca` of `eventstore_certificates`, or set
      `tls.ca` of the module. Otherwise install a certificate from the CA that the other nodes trust.

  certificate-usages:
    severity: [certificate-warning]
    meaning: >-
      A certificate in `eventstore_certificates` lacks a key usage. The deployed version accepts it, but from 24.2 on
      the other nodes reject it.
    remedy: >-
      Before you upgrade, get a certificate with the key usages `digitalSignature` and `keyEncipherment`, and the
      extended key usages `serverAuth` and `clientAuth`.

  certificates-on-windows:
    severity: [refusal]
    meaning: >-
      Permissions could not be restricted on the certificate directory of a Windows host, so the private key was not
      sent.
    remedy: >-
      Set `eventstore_config_dir` to a directory on a drive with NTFS.

  changes-together:
    severity: [preflight]
    meaning: >-
      An option changes that must be equal on all nodes, and servers are running. A node that restarted alone with the
      new value would not find the others. Playbook `site` stages such a change instead, if it runs on all hosts of a
      healthy cluster.

  checkpoint-beyond-stream:
    severity: [upgrade-notice]
    meaning: >-
      The checkpoint of a subscription group is beyond the last event of its stream, as a replay of parked messages can
      leave it before 5.0.1. Under a new leader, the group skips unacknowledged events.

  checksum-missing:
    severity: [inventory]
    meaning: >-
      `eventstore_archive` is set, but `eventstore_archive_checksum` is not; or the same with
      `eventstore_windows_wrapper`.

  chunk-size-differs:
    severity: [refusal]
    meaning: >-
      The server option `ChunkSize` is not the size of the existing chunks. 23.10 ignores the option, but 24.10 and
      later would report a corrupt database.

  claim-blocked:
    severity: [stop]
    meaning: >-
      In a cluster without managers, a host takes the restart lock by connecting to the other nodes from a reserved
      source port. That connection failed, so two nodes could be stopped at the same time.
    remedy: >-
      In the firewalls, allow TCP between the nodes from the source ports that the message names.

  clients-need-ca:
    severity: [refusal]
    meaning: >-
      Playbook `rotate_secrets` has replaced the CA before. Clients that still have the CA from before that rotation can
      connect now, but not after another one.
    remedy: >-
      Give all clients the present CA, and confirm that with `clients_have_ca`.

  clock-skew:
    severity: [warning, preflight]
    meaning: >-
      Clocks differ by more than the servers tolerate, which is 60 seconds by default. Between running servers this is a
      warning. Between a host and the controller, it fails the preflight checks. If the servers agree with each other,
      `rolling_restart`, `rolling_upgrade` and `patch` only warn.
    remedy: >-
      Enable time synchronisation on the hosts and on the controller, for example with chrony, systemd-timesyncd or
      `w32tm /resync`.

  clone-passwords:
    severity: [refusal]
    meaning: >-
      `eventstore_clone_of` says that this cluster is a clone, and the log that playbook `restore` has chosen may still
      have the passwords of the original cluster.
    remedy: >-
      Use playbook `clone` for that state. It replaces the passwords before any node starts.

  closed-directory:
    severity: [preflight]
    meaning: >-
      The service account has no permission to enter a parent of one of its directories, so the node could not write its
      data or its log.

  cluster-dns:
    severity: [inventory]
    meaning: >-
      The option `ClusterDns` differs from `eventstore_cluster_dns`. Or `eventstore_discovery` is `dns`, and that
      variable is not set.

  cluster-not-given:
    severity: [stop]
    meaning: >-
      A task of `es_service` would stop a node of a cluster, but has no option `cluster`. The module cannot check
      whether the other nodes keep their quorum.
    remedy: >-
      Set `cluster` in the task, with `name`, `endpoints` and `cluster_size`.

  cluster-of-one:
    severity: [inventory]
    meaning: >-
      A single node of 5.x or earlier listens on 0.0.0.0, and the inventory has no address at which it can be queried.
    remedy: >-
      Set `eventstore_int_ip` to the host's own address, and `eventstore_ext_ip` to 0.0.0.0.

  cluster-size:
    severity: [unhealthy, inventory, stop]
    meaning: >-
      The cluster size does not match the number of voting nodes. In the inventory, the option `ClusterSize` contradicts
      the number of nodes. In a running cluster, more nodes vote than the size allows, so a network partition could
      cause a split brain and lose acknowledged writes.
    remedy: >-
      Remove `ClusterSize` from the options, because it is derived from the inventory. Check that the inventory, or
      `cluster_size` of the module, counts all voting nodes. Stop nodes that do not belong to the cluster, those in the
      state `Clone` first.

  cluster-size-changes:
    severity: [preflight]
    meaning: >-
      The number of voting nodes in the inventory differs from the `ClusterSize` with which the nodes run. Only playbook
      `scale` changes the size in a safe order.
    remedy: >-
      Run playbook `scale`. If you have deleted hosts from the inventory, first put them back with
      `eventstore_leaving: true`.

  cluster-size-one:
    severity: [unhealthy]
    meaning: >-
      A node is leader of a separate cluster of its own, apparently because it runs with `ClusterSize: 1`. Writes to
      this node do not reach the real cluster.
    remedy: >-
      Stop the node, and correct its `ClusterSize`. If the other nodes form the cluster, move this node's data directory
      away before you start it. Otherwise its data could replace the cluster's.

  cluster-size-unknown:
    severity: [preflight, refusal]
    meaning: >-
      Nodes are to be started or the cluster is to be scaled, but some hosts were not checked, usually because of
      `--limit`. Without the `ClusterSize` of their nodes, a split brain cannot be ruled out.
    remedy: >-
      Run the playbook again without `--limit`, with all hosts reachable.

  config-variable:
    severity: [inventory]
    meaning: >-
      `eventstore_environment` sets `Config`, `Help`, `Version` or `WhatIf`. These options make sense on a command line
      only.

  copy-acts:
    severity: [inventory]
    meaning: >-
      `eventstore_clone_of` says that this cluster is a clone of another one, but it has an archiver, or an enabled
      plugin would act on the original cluster's external systems: `Archive`, `AutoScavenge` or `Connectors`.

  creation-unfinished:
    severity: [preflight]
    meaning: >-
      The nodes are deployed, but have never run. Only `site` and the roles give a new cluster its passwords and its
      default ACL, so no other playbook starts it.
    remedy: >-
      Run playbook `site`.

  cut-off:
    severity: [unhealthy]
    meaning: >-
      A server answers the query, but other servers list it as dead in their gossip. This is normal for a few seconds
      after a start. From 20.6 on, a node that is in sync and dead to all others is reported as [dead-to-peers].
    remedy: >-
      If it persists, check the network and the firewalls from the other hosts to the internal HTTP and TCP ports of
      this server.

  data-corrupt:
    severity: [unhealthy, failure, refusal]
    meaning: >-
      A verification found files that fail their checksum, are missing, or differ from those of the other nodes. The
      node may serve wrong events, and may not survive a restart. It is not scavenged.
    remedy: >-
      Run playbook `repair` with `--limit <host>`, and then playbook `verify_data`. Check the disk and memory of the
      host.

  data-damaged:
    severity: [unhealthy, start, failure]
    meaning: >-
      A node fails, or must not start, because a chunk or a checkpoint is missing or corrupt. The message names the
      file.
    remedy: >-
      Run playbook `repair` with `--limit <host>`, which replaces only that file. Or, if the other nodes have quorum,
      run playbook `start` with `-e start_empty=<host>`: it moves all data aside, and the node replicates from scratch.

  data-exchanged:
    severity: [preflight, start]
    meaning: >-
      A node's data was replaced since its last run, and either could not be compared with the other nodes or its
      configuration would move before the comparison. This also applies to a replica whose host was reinstalled. If
      the databases differ, one side would delete its events.
    remedy: >-
      Run playbook `start` on all hosts, without `--limit`, so that the data is compared. To discard this node's
      data while the others have quorum, add `-e start_empty=<host>`.

  data-left-behind:
    severity: [preflight, start]
    meaning: >-
      The configuration would give a node another data directory, or an in-memory database, while its data is still in
      the old directory. The node would start empty. With [data-missing], the data was not found at all.
    remedy: >-
      To move the data, run playbook `move_data`. If the change is a mistake, set `eventstore_data_dir`, `Db` or `MemDb`
      back. On Windows, stop the host's services and move the directory yourself.

  data-missing:
    severity: [unhealthy, preflight, start]
    meaning: >-
      A node had a database, and it is no longer there. Usually a disk is not mounted, or the directory was emptied.
      With [data-left-behind], the data still exists in the old directory.
    remedy: >-
      Mount the disk, or move the data back. If it is lost and the other nodes have quorum, run playbook `start` with
      `-e start_empty=<host>`, and the node copies everything from the leader. If all nodes have lost their data, run
      playbook `restore` with `-e backup_name=latest`.

  data-newer:
    severity: [start]
    meaning: >-
      The data directory of a node was replaced by one that a newer version has used. The older server could corrupt
      this data.
    remedy: >-
      Put the node's own data back, or set `eventstore_version` to the version in the message. To discard this data
      while the other nodes have quorum, run playbook `start` with `-e start_empty=<host>`.

  data-twice:
    severity: [inventory]
    meaning: >-
      Two nodes on one computer would use the same data directory, or one inside the other. They would corrupt each
      other's files.

  data-unreadable:
    severity: [preflight]
    meaning: >-
      The checks could not find out where a node has its data, or could not read it. They cannot rule out that the
      node would start empty.
    remedy: >-
      Correct the file or the permissions that the message names. If the account may not read the data directory, run
      the playbook with `--become`.

  dead-manager:
    severity: [unhealthy]
    meaning: >-
      Gossip lists a manager as dead, while the node on its host still runs. If that node crashes, nothing restarts
      it.
    remedy: >-
      Start the manager with playbook `start`. If you have removed it on purpose, wait: gossip drops a dead member after
      30 minutes.

  dead-to-peers:
    severity: [unhealthy]
    meaning: >-
      A node of 20.6 or later reports that it is in sync, but the other nodes cannot connect to it and list it as dead.
      It will be missing in the next election. Unlike with [cut-off], the node's own connections to the others work,
      which can be the result of a faulty certificate.
    remedy: >-
      Check that the node's certificate covers its advertised address, has not expired, and is signed by a CA that the
      other nodes trust. Then check the network and the firewalls towards this node.

  default-password:
    severity: [warning]
    meaning: >-
      The user `admin` or `ops` still has the password `changeit`. Anyone who can reach the nodes can shut them down,
      and as `admin` read and delete all data. Playbook `status` fails, unless the inventory says that password.
    remedy: >-
      Set `eventstore_admin_password`, and a password for `ops` in `eventstore_users`. Then run playbook `users`.

  deleted-stream-is-back:
    severity: [upgrade-notice]
    meaning: >-
      Some streams are hard-deleted in the log, but the node serves them, because its index is from 3.x. It also accepts
      new events, which vanish when the index is rebuilt. Only a sample was asked for, so there can be more.

  dev-mode:
    severity: [inventory]
    meaning: >-
      The option `Dev` is true in a cluster of several nodes. With it, a node ignores its certificate and finds no other
      node.

  disagree:
    severity: [unhealthy, stop]
    meaning: >-
      The nodes report different leaders, or different states of each other. This is normal for up to 15 seconds after
      an election, a start or a stop.
    remedy: >-
      Wait, and run the playbook again. If it persists, check the network between the internal addresses of the nodes.

  disk-full:
    severity: [unhealthy, preflight]
    meaning: >-
      A disk has no room for the next chunk of 256 MiB, or for the software. A node exits when it cannot create a chunk.
      Where the node is already deployed, `site` only warns, `rolling_restart` skips the host, and upgrades are
      refused. Versions 24.6.0 to 24.10.1 report the root file system instead of the data disk, so `status` skips them;
      the preflight checks of other playbooks see the right disk.
    remedy: >-
      Free space on that disk, or enlarge it. To move an existing database to a larger disk, use playbook `move_data`: a
      changed directory alone would leave the data behind.

  disk-nearly-full:
    severity: [warning]
    meaning: >-
      The data disk of a node has room for only one more chunk of 256 MiB. After that chunk, the problem becomes
      [disk-full].
    remedy: >-
      Free space on that disk or enlarge it now, or move the data to a larger disk with playbook `move_data`.

  dns-extra:
    severity: [preflight]
    meaning: >-
      The cluster's DNS name has a record for an address that belongs to no host of the inventory. Servers would look
      for the cluster there, too.

  dns-missing:
    severity: [preflight]
    meaning: >-
      The cluster's DNS name resolves, but has no record for one host of the inventory.

  dns-unplanned:
    severity: [inventory]
    meaning: >-
      The option `DiscoverViaDns` is true, but `eventstore_discovery` is `seeds`. The server would ignore its seeds.

  dns-unresolved:
    severity: [preflight]
    meaning: >-
      The cluster's DNS name, `eventstore_cluster_dns`, does not resolve on a host. For the name of a single node,
      see [name-unresolved].
    remedy: >-
      Create an A record for each host, and check the host's resolver. To do without a DNS name, set
      `eventstore_discovery: seeds`.

  drift:
    severity: [warning]
    meaning: >-
      A running node's option differs from the inventory (configuration drift). Playbook `drift` fails on this code, and
      playbook `status` does not.
    remedy: >-
      If the running value is right, put it into the inventory; always do so for `Db` and `Index`. Otherwise run
      playbook `site`, and do what the message says for this option: nothing more, a reload, a rolling restart, or a
      stop and start of the whole cluster.

  environment-ignored:
    severity: [inventory]
    meaning: >-
      A variable in `eventstore_environment` would have no effect. It is misspelt, empty, unknown to this version, or
      has the prefix of another version.

  environment-value:
    severity: [inventory]
    meaning: >-
      A variable in `eventstore_environment` sets an option to a value that is not valid for it.

  environment-wins:
    severity: [inventory]
    meaning: >-
      A variable in `eventstore_environment` overrides an option of the configuration file, or sets one that the
      playbooks must know, such as an address or a directory.

  even-cluster:
    severity: [inventory]
    meaning: >-
      The inventory has an even number of voting nodes. Such a cluster tolerates no more failures than one with one node
      fewer.

  event-not-json:
    severity: [upgrade-notice]
    meaning: >-
      Some streams have events that are marked as JSON, but are no object or array. In current versions, a projection
      skips such an event if it is empty, and otherwise can fault when it reads the data.

  events-misnumbered:
    severity: [refusal, failure]
    meaning: >-
      The log has events whose number is not above the previous one of their stream. A leader wrote them while its
      stream existence filter hid the stream. Reads of the stream can miss them. A scavenge can erase them, and is
      therefore refused. So is that of a log that cannot be checked, if the filter was in use.
    remedy: >-
      No repair cures this. Save these events and the later ones of their streams from `$all`. Then run playbook `site`
      and playbook `rolling_restart`, which turn the filter off, and set `accept_misnumbered` to the position that the
      message gives.

  explicit-transactions:
    severity: [upgrade-notice]
    meaning: >-
      Some streams have events of explicit transactions, for which gRPC sends no position when a stream is read. The
      Python client 1.3.5 then raises an error. A reader of `$all` that stores only the commit position skips events.

  fence-closed:
    severity: [preflight]
    meaning: >-
      Firewall rules still block a host that is rejoining after a failover. Its node is kept stopped.
    remedy: >-
      Remove the rules, and run playbook `promote` again.

  fence-lost:
    severity: [preflight]
    meaning: >-
      The inventory or the certificates have a port or a common name that would remove the fence that isolates the old
      site.

  fence-unreadable:
    severity: [preflight]
    meaning: >-
      A host's `fence.json` is corrupt or unreadable.

  few-files:
    severity: [preflight]
    meaning: >-
      The hard limit on open files is below 512 on a host where the services do not run under systemd. A node does
      not start with so few.

  file-damaged:
    severity: [preflight]
    meaning: >-
      An existing configuration file on the host cannot be parsed.

  file-twice:
    severity: [inventory]
    meaning: >-
      Two hosts of the inventory are the same computer, and would write the same configuration file or run directory.

  file-unreadable:
    severity: [preflight]
    meaning: >-
      An existing configuration file on the host cannot be opened, usually for lack of permission. With
      [file-damaged], it can be opened but not parsed.

  firewall-closed:
    severity: [preflight]
    meaning: >-
      The firewall of a new Windows host is on in all profiles, and no rule opens some of the planned ports.

  foreign-data:
    severity: [preflight]
    meaning: >-
      Files in a directory of the servers belong to an account other than `eventstore_user`. The server might not be
      able to write to them.
    remedy: >-
      Run the `chown` command in the message while no service uses the files. If the services have always run under the
      other account, set `eventstore_user` to it.

  foreign-seed:
    severity: [inventory]
    meaning: >-
      The option `GossipSeed` lists an address and port at which no server of the inventory listens for gossip.

  former-host-runs:
    severity: [unhealthy]
    meaning: >-
      A host that was replaced, or has `eventstore_leaving`, runs a node that is no longer a member of the cluster.
      Clients that have it in their connection string are told that there is no leader, or are sent to another one.
    remedy: >-
      Switch that host off, or stop and disable its service. Give the clients the connection string in the message.

  gossip-hidden:
    severity: [inventory]
    meaning: >-
      An option would keep a node from showing its gossip over HTTP, which the playbooks read before each stop. On a
      running node, the same settings cause [gossip-off] or [user-refused].

  gossip-not-ready:
    severity: [unhealthy]
    meaning: >-
      A node answers `/info` but not `/gossip`. If it was a member before, as a former leader, its disk probably hangs.
      Otherwise it has not resolved its seeds yet.
    remedy: >-
      If the data disk hangs, repair it or reboot the host. Otherwise, if `DiscoverViaDns` is true, check that
      `ClusterDns` resolves on that host, and search the node's log for `Error while retrieving cluster members`.

  gossip-off:
    severity: [unhealthy]
    meaning: >-
      A running node has gossip over HTTP disabled, so its state in the cluster is unknown.
    remedy: >-
      Set `DisableGossipOnHttp: false` on that node, and restart it.

  gossip-port:
    severity: [unhealthy, inventory]
    meaning: >-
      Servers look for their seeds on the right hosts, but at a port on which no server listens for gossip.
    remedy: >-
      Remove `ClusterGossipPort` and `GossipSeed` from the options, because both are derived from the inventory. On a
      running cluster, then run playbooks `site` and `rolling_restart`.

  gossip-ports-differ:
    severity: [inventory]
    meaning: >-
      With discovery by DNS, all hosts are contacted at one port, but one host listens on another.

  gossip-through-proxy:
    severity: [warning]
    meaning: >-
      From 20.6 on, a node sends its gossip through the proxy in `https_proxy`, or without TLS in `http_proxy`. The
      variable can come from `eventstore_environment`, from systemd's environment or from a drop-in. A node that starts
      with it may not join the cluster.
    remedy: >-
      List each node's name or address in `no_proxy`, as the message shows, and run `site` and `rolling_restart`. The
      server ignores subnets and wildcards there.

  has-dependants:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` would stop the node's old systemd unit, and systemd would stop other units that depend on it.
      They would stay stopped.

  has-manager:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` needs each node to run as a service of its own, but the inventory gives this host a manager
      or no node.

  held:
    severity: [unhealthy, preflight, start]
    meaning: >-
      A playbook has stopped this node, and keeps it stopped until its work is finished. That run is still in progress,
      or was interrupted. The message names the playbook and who ran it. Playbook `site` also holds the empty nodes of a
      cluster that has backups, until a restore or `-e new_cluster=NAME`.
    remedy: >-
      Wait for that run. If it was killed, the message has the command that finishes it, with its arguments, and the one
      that abandons it: playbook `start` with `-e release_hold=<host>`. The holds of playbook `migrate` are meant to
      stay, and only that playbook releases them. They outlast `remove`, unless it deletes the data. On Windows, delete
      the files `CONFIG.hold*` next to the node's configuration when you delete the data.

  held-node-runs:
    severity: [unhealthy]
    meaning: A node that playbook `migrate` has stopped runs again, so clients may write to both clusters.
    remedy: Turn off whatever has started its service. Then run the command in the message, which stops the node again.

  history-not-recorded:
    severity: [warning]
    meaning: >-
      All nodes follow one leader, but one node's history marker refers to a different restore. The node rejoined after
      a restore that excluded it as lost. Its next start would be refused as [two-databases].
    remedy: >-
      Run playbook `start` while all nodes run. It corrects the record, and restarts nothing. From 25.1 on, a node that
      missed a restore also has wrong secondary indexes. Stop it, delete `kurrent.ddb` and `kurrent.ddb.wal`, which also
      hold its schema registry, and start it.

  hold-lost:
    severity: [start]
    meaning: >-
      A playbook had stopped and held a node, and before its next step someone has released the hold or taken it over.
      The node may have run since, so the step changes nothing.
    remedy: >-
      Find out who else is working on the cluster. Run playbook `status`, and then the playbook again.

  hook-invalid:
    severity: [preflight]
    meaning: >-
      A file that `eventstore_turn` names is not on the controller, or Ansible cannot load its tasks. It is only a
      warning if the hook may never meet the fault, as in an include with a condition.

  hooks-running:
    severity: [preflight]
    meaning: >-
      Another playbook on this controller has begun the hooks of a host, and is still running.

  host-failed:
    severity: [stop]
    meaning: >-
      A host of the cluster has failed, or was unreachable, earlier in this run. Ansible would go on with the other hosts,
      even into the next imported playbook, so a playbook that stops nodes ends the run.
    remedy: >-
      Correct the first error of the run, and repeat the command.

  http-prefix:
    severity: [inventory]
    meaning: >-
      With the configured HTTP prefixes, a node of 5.x or earlier would not start, or would not answer at the address at
      which it is contacted.

  ignored-variable:
    severity: [refusal]
    meaning: >-
      A role has a variable of the plan that the role `preflight` did not have when it made the plan.
    remedy: >-
      Set the variable for the whole play, or use the role `deploy`.

  index-left-behind:
    severity: [preflight]
    meaning: >-
      The configuration would give a node another index directory, while its index is still in the old one. The node
      would rebuild the index from its whole log, which can take hours.

  inherited-variable:
    severity: [preflight]
    meaning: >-
      A variable with the server's prefix, such as `EVENTSTORE_`, is passed by systemd to every service. A node reads it
      as an option, and may exit if it does not know it.

  interleaved-transactions:
    severity: [upgrade-notice]
    meaning: >-
      Other writes lie inside the transactions of some streams. In 26, subscriptions to the secondary indexes (`$idx-`)
      skip events there.

  job-failed:
    severity: [alert]
    meaning: >-
      The last run of a scheduled job, such as a backup or a scavenge, was refused or has failed. The reason in the
      message can be another code of this page. It is `interrupted` if the job was stopped or the host went down, and
      `failed` for an error that has no code.
    remedy: >-
      Read the job's log on that host with the `journalctl` command in the message, and correct the cause. The next
      successful run clears the problem.

  job-mismatch:
    severity: [alert]
    meaning: >-
      A scheduled job will not run as the inventory says. Its timer may be missing, stopped, disabled or masked. The
      timer may have another schedule than the inventory, or no run in the future, or the inventory may lack the
      schedule. The host's copy of the jobs' settings, such as the password, may be outdated or corrupt. The message can
      also say that a job is overdue, or that the jobs could not be inspected.
    remedy: >-
      Run playbook `site` with the whole inventory. It starts no job, and does not make up for missed runs, so run
      playbook `backup` if you need one now. To remove a job, set its schedule to an empty string.

  known-defect:
    severity: [warning]
    meaning: >-
      The version has a known defect, which the message describes. If no upgrade fixes it, only a deployment or an
      upgrade reports it, unless it is a vulnerability.
    remedy: >-
      If the message names a release, upgrade to it. Playbook `upgrade_plan` shows the steps. Otherwise avoid the feature
      that has the defect.

  kontrol-plane:
    severity: [inventory, refusal]
    meaning: >-
      `IsKontrolPlaneNode` or `IsDataPlaneNode` is true, in the inventory or in a node that is to be taken over. The
      Kontrol Plane of 26.2 then appoints the leader, and has members and a majority of its own. The collection could
      not tell whether a node may stop.
    remedy: >-
      Remove both options. If nodes run with them, stop all nodes before the first one starts without them.

  lagging:
    severity: [unhealthy]
    meaning: >-
      A follower still lacks what the leader had some seconds earlier: 4 seconds if its log stands still, as when its
      disk hangs, and 7 if its log moves. It does not count for the quorum. For a node that is not a follower yet, see
      [not-in-sync]; for a read-only replica, see [replica-lagging].
    remedy: >-
      Check the disk and the network of that host. Do not stop another node until it has caught up. If the disk hangs,
      repair it or reboot the host; a restart of the node does not help.

  large-appends:
    severity: [upgrade-notice]
    meaning: >-
      Some streams have had appends of more than 1 MiB. These stay readable, but 20.6 to 25.0 refuse new ones by
      default.

  leader-corrupt:
    severity: [refusal]
    meaning: >-
      A node without data, or one whose log `repair` would truncate, would copy the log of a leader that has a corrupt
      chunk ([data-corrupt]). The copy would get a valid checksum.
    remedy: >-
      Make an intact node the leader with playbook `move_leader`, or repair the leader with playbook `repair`.

  leader-stuck:
    severity: [unhealthy]
    meaning: >-
      The leader has not got its last record to its disk for 4 seconds, as when that disk hangs. No write is
      acknowledged. The node keeps its state and gossips, so the others elect no new leader.
    remedy: >-
      Run the playbook `move_leader`. Then repair the data disk of the former leader, or reboot its host.

  lease-held:
    severity: [stop]
    meaning: >-
      Another stop, backup or scavenge is in progress in this cluster, and only one may run at a time. With [no-lease],
      nobody else holds the restart lock, but too few managers answer.
    remedy: >-
      Wait for the other run, and try again. If that run was killed and the message names an owner, add `-e
      break_lease=<owner>`.

  licence-ends-soon:
    severity: [warning]
    meaning: >-
      The licence of a node expires within 30 days. If the vendor then rejects the key, a node that needs a licence
      shuts down. From 26.2 on, that is every node of a cluster.
    remedy: >-
      Renew the licence with the vendor. If you get a new key, put it into the inventory, and run playbooks `site` and
      `rolling_restart`.

  licence-invalid:
    severity: [warning]
    meaning: >-
      The licence of a node has expired, the vendor has rejected its key, or the node could not validate the key and
      runs with a temporary licence. A node validates its key at each start, and can shut down if it is rejected.
    remedy: >-
      Get a valid key before you restart nodes. If the node could not validate the key, let the host reach the vendor's
      licence server over HTTPS.

  log-deleted:
    severity: [unhealthy, stop, start]
    meaning: >-
      Files of a running node's log were deleted. The node still serves and acknowledges events from its open files, and
      loses them when it exits. No playbook stops it, not even with `stop_cluster`.
    remedy: >-
      Do not stop the node, and do not reboot. Stop the clients that write, and run the command in the message, which
      copies the files from `/proc/PID/fd`. Then stop the service by hand, remove the cause, copy the files back, and
      run playbook `start`.

  log-unreadable:
    severity: [refusal]
    meaning: >-
      The log of a node or a backup cannot be read without a server. A chunk is encrypted, missing or corrupt, or has a
      format that no server from 3.4 to 26.2 writes.
    remedy: >-
      Read the log of another node, or another backup. If a scavenge has replaced a file meanwhile, try again. A backup
      of an encrypted log can only be restored as a whole.

  loopback-address:
    severity: [inventory]
    meaning: >-
      A server would advertise a loopback address, which the other hosts cannot reach.

  lost-node-runs:
    severity: [refusal]
    meaning: >-
      The node of a host that was declared lost is running, or could start at the next boot.

  lost-unknown:
    severity: [refusal]
    meaning: >-
      `lost` names a host that the inventory does not have, or the playbook does not read `lost`.

  machine-unreachable:
    severity: [unhealthy, refusal]
    meaning: >-
      A playbook needs a host that does not answer. In playbook `status`, neither a host nor its node answers. A
      host that stops answering during its turn ends the run with this code, and the same command continues it.
    remedy: >-
      Switch the host on, or run the command that the message shows. It leaves the host out with `--limit`, or declares
      it permanently lost with `-e lost=<host>`.

  majority-lost:
    severity: [refusal]
    meaning: >-
      Without the lost hosts, too few voting nodes are left to elect a leader.

  master-silent:
    severity: [unhealthy]
    meaning: >-
      The other nodes list a leader as alive, but it does not answer the query. If its process hangs, writes are not
      acknowledged, and there may be no election. If the connection is refused or TLS fails, only the query may be
      affected.
    remedy: >-
      Check the leader's process, the load of its host and the network. If the process hangs and does not recover,
      kill it, so that the others elect a new leader.

  master-stays:
    severity: [failure]
    meaning: >-
      A switchover has failed: after three elections, the leader is still not a node that you asked for.
      This happens on overloaded hosts.
    remedy: >-
      Run the playbook again later, or restart the service of the current leader.

  max-count-overflows:
    severity: [upgrade-notice]
    meaning: >-
      The `$maxCount` of some streams is above 2147483647, and 3.x cuts it to 32 bits. From 4.0 on, the server reads
      all 64 bits, so hidden events can come back.

  may-return:
    severity: [preflight, refusal]
    meaning: >-
      A new node would take the place of a dead one that may return. Then two leaders are possible. The same holds
      for a single node whose former peers `scale` cannot stop.
    remedy: >-
      If the dead node cannot return, run `replace` with `-e lost=<address>`, as the message shows. If its address is not
      known, and its host is destroyed, add `-e destroyed_hosts=lost`. If the run has not read the seeds of the running
      voters, first repeat it without `--limit`.

  metadata-in-transaction:
    severity: [upgrade-notice]
    meaning: >-
      The metadata of some streams were written in an explicit transaction. In current versions, every scavenge then
      fails.
    remedy: >-
      No cure is known. Ask the vendor before you leave 5.x, or plan for a disk that is never scavenged.

  metadata-invalid:
    severity: [upgrade-notice]
    meaning: >-
      Some streams have metadata in the log that are no JSON object, have a limit that is no integer, or begin with a
      byte order mark. A projection that replays them, as after a reset, skips other events without a fault.

  metadata-not-json:
    severity: [refusal, upgrade-notice]
    meaning: >-
      The metadata of some streams have `$maxCount`, `$maxAge` or `$tb`, but are not marked as JSON, so reads ignore the
      limit. The scavenge of current versions obeys it, and deletes events that are visible now.
    remedy: >-
      Write the intended metadata as JSON through the old server: `{}` keeps all events, and the same limit hides them
      at once. To accept the loss, add `-e accept_loss=metadata-not-json`.

  migration-clients:
    severity: [refusal]
    meaning: The old cluster of playbook `migrate` has TCP clients that the new one cannot serve.
    remedy: >-
      Set the options that the message names, and run `site`. If these clients change at the switch, add
      `-e accept_loss=migration-clients`.

  migration-differs:
    severity: [refusal]
    meaning: >-
      In the rehearsal of playbook `migrate`, a node of the new version did not show an event, a user or a subscription
      group that the old cluster has.
    remedy: >-
      Look at the metadata of these streams on the old cluster, correct them there, and prepare again. To accept the
      loss, add `-e accept_loss=migration-differs`.

  migration-has-events:
    severity: [refusal]
    meaning: >-
      Clients have written to the new cluster of playbook `migrate`. A copy of the old log would replace these events,
      and a return to the old cluster would leave them behind. Or the old logs may lack events that they had at the
      switch.
    remedy: >-
      Export them with playbook `inspect`. To go back, add `-e stop_cluster=<name of the new cluster>`. To migrate,
      remove the new cluster with its data, and deploy it again. To go back to incomplete old logs, add
      `-e accept_loss=migration-has-events`.

  migration-invalid:
    severity: [refusal]
    meaning: >-
      Playbook `migrate` cannot work with these two clusters, for the reason in the message: their inventory, their
      versions, their services, a password, or disk space.

  migration-old-events:
    severity: [refusal]
    meaning: The old cluster of playbook `migrate` has run since the switch, and may have events that the new one lacks.
    remedy: Export them, and add `-e accept_loss=migration-old-events`. Or return to the old cluster.

  migration-other-hosts:
    severity: [refusal]
    meaning: The old nodes are held for a new cluster on other hosts than those of this inventory, which may be of a trial.
    remedy: >-
      Use the inventory of the cluster that is in use. Only if all its hosts have changed their addresses since, add
      `-e accept_loss=migration-other-hosts`.

  migration-projections:
    severity: [refusal]
    meaning: Projections that ran before playbook `migrate` would not run on the new cluster, or could not be enabled.
    remedy: >-
      Set `RunProjections` on the new cluster. To go on without them, add `-e accept_loss=migration-projections`.

  migration-rolled-back:
    severity: [failure]
    meaning: A switch or a return of playbook `migrate` has failed, and the cluster that was in use takes writes again.
    remedy: Fix the cause in the message, and try again.

  migration-unfinished:
    severity: [alert, refusal]
    meaning: A switch of playbook `migrate`, or a return to the old cluster, has not ended. Both clusters may be down.
    remedy: Run the interrupted command again. The message has it, and the one that goes back.

  missing-member:
    severity: [unhealthy]
    meaning: >-
      A server answers, but no other node lists it in its gossip. It has just started, or has not found the cluster. If
      no node knows any other, the code is [never-formed].
    remedy: >-
      If it persists, check `GossipSeed`, or `ClusterDns` and `ClusterGossipPort`, on that host. Check that the other
      servers can reach its internal address.

  missing-variables:
    severity: [warning, refusal]
    meaning: >-
      Your own playbook deployed the cluster with variables that this run does not have. A run that would undo them is
      refused, and playbook `status` compares the cluster with the wrong plan.
    remedy: >-
      Import the playbook in one that has them, pass their file with `-e @FILE`, or move them to the inventory.

  name-unresolved:
    severity: [unhealthy, preflight]
    meaning: >-
      The host name of a node does not resolve on the host that needs it: on the one that sent the query, or on
      another host of the cluster. For the cluster's DNS name, see [dns-unresolved].
    remedy: >-
      Add the name to DNS or to `/etc/hosts` of that host, or correct `eventstore_advertise_host`.

  needs-operator:
    severity: [refusal]
    meaning: >-
      Playbook `apply` has found a change that needs an outage or a confirmation, or work that somebody has paused.
    remedy: >-
      Run the playbook that the message names, and then `apply` again. Or take the change out of the inventory.

  never-formed:
    severity: [unhealthy]
    meaning: >-
      The nodes run, but each lists only itself in its gossip. They have not found each other. This is normal for a few
      seconds after the first start.
    remedy: >-
      If it persists, check `GossipSeed`, or `DiscoverViaDns`, `ClusterDns` and `ClusterGossipPort`, on these hosts.

  no-account:
    severity: [preflight]
    meaning: >-
      The service's user or group does not exist on the host, and Ansible's account may not create it.

  no-answer:
    severity: [unhealthy]
    meaning: >-
      A node or a manager gave no usable answer to the query for its gossip. The message says whether the connection was
      refused, timed out, or reached another program.
    remedy: >-
      If the connection was refused, read the server's log, and start it with playbook `start`. After a timeout, check
      that the host is up, that no firewall drops the packets, and that the process does not hang. If another program
      answers, correct the address and the port.

  no-ca:
    severity: [preflight]
    meaning: >-
      The nodes use TLS, and the controller does not have the folder `ca` of `eventstore_certificates`, so it cannot
      query them.

  no-canary:
    severity: [failure]
    meaning: >-
      The canary cannot be written, because nodes from 20.6 on accept events over HTTP only with
      `EnableAtomPubOverHttp`. This says nothing about the cluster's health.
    remedy: >-
      Set `EnableAtomPubOverHttp: true` in `eventstore_database_options`, or remove `canary` from `eventstore_turn`.

  no-candidate:
    severity: [refusal]
    meaning: >-
      A switchover has no node to make leader. The named host has no node, or no suitable node is in sync.
    remedy: >-
      Check the host in `move_leader_to`. Start its node, wait until playbook `status` shows it in sync, and try again.

  no-certificate-files:
    severity: [preflight]
    meaning: >-
      The inventory sets `CertificateFile` itself, as after `adopt`, so the collection installs no certificates. The
      files that the options name are not on this host, which is usually a new one.

  no-connection-library:
    severity: [preflight]
    meaning: >-
      The controller lacks the Python package of Ansible's connection to Windows, `pywinrm` for `winrm` or `pypsrp` for
      `psrp`.

  no-drive:
    severity: [preflight]
    meaning: >-
      A Windows host does not have a drive that is configured for data, index, logs, configuration or software, or
      the drive cannot be used. By default data and logs are on `d:`.

  no-exec:
    severity: [preflight]
    meaning: >-
      No node could start: the directory of the software is on a file system that is mounted with `noexec`, fapolicyd or
      SELinux denies the program, SELinux denies a link to a node's directory, or the installed program was built for
      another processor, C library or system.

  no-fence:
    severity: [preflight]
    meaning: >-
      Nothing would keep the nodes of a lost site from joining the promoted ones, or a host lacks the firewall rules
      that do so.

  no-home:
    severity: [preflight]
    meaning: >-
      The service account has no home directory to which its services can write. This version of the server keeps the
      lock of its database there.

  no-key:
    severity: [preflight]
    meaning: >-
      `eventstore_certificates` has this host's certificate without its private key, so the key must already be on
      the host. Its key is missing or cannot be used, for the reason in the message.
    remedy: >-
      Put the certificate's key as `node.key` next to the host's `node.crt` in `eventstore_certificates`.

  no-lease:
    severity: [stop]
    meaning: >-
      Too few managers answer to grant the restart lock, which prevents concurrent stops. A majority of them must
      grant it. With [lease-held], somebody else holds it.
    remedy: >-
      Start the managers that the message names with playbook `start`. If they run, check the reason that the message
      gives for each one.

  no-licence:
    severity: [inventory]
    meaning: >-
      The version, or a plugin that is enabled, needs a licence, and no licence key is set. The node would start and
      then exit. With stream policies it would run, but only administrators could use streams.
    remedy: >-
      Set `LicenseKey` in the section `Licensing` of `eventstore_database_options`, or remove the plugin's settings. The
      last series that run as a cluster without a licence are 26.0 and 26.1.

  no-machines:
    severity: [inventory]
    meaning: >-
      The playbook would run on no host. The cluster's group is missing or empty, or `--limit` excludes all of its
      hosts.

  no-majority:
    severity: [stop]
    meaning: >-
      After the stop, fewer than a majority of the nodes would be in sync, and no write would be acknowledged. With
      [no-quorum], the cluster has already lost its majority.
    remedy: >-
      Start the nodes that are down with playbook `start`, wait until they are in sync, and try again. If no node is
      down, the service runs too many of the cluster's nodes, and stopping it is always an outage.

  no-manager:
    severity: [preflight]
    meaning: >-
      The software of a Windows host, or its archive, does not contain the vendor's manager, which runs the nodes
      there. In contrast, [no-managers] is a contradiction in the inventory.

  no-managers:
    severity: [inventory]
    meaning: >-
      `eventstore_manager_options` is set, but `eventstore_cluster_mode` is `nodes`, so no manager would read the
      options. In contrast, [no-manager] is about a missing program on Windows.

  no-master:
    severity: [unhealthy]
    meaning: >-
      No node reports itself as leader, so writes are not acknowledged. The code also appears when two nodes briefly
      claim to be leader after an election; if that lasts, it becomes [several-masters].
    remedy: >-
      If fewer than a majority of the nodes run, start the others with playbook `recover`. Otherwise wait: an election
      takes up to 15 seconds, and longer on 5.0 after a power cut. If no leader is elected, check the network between
      the internal addresses.

  no-nftables:
    severity: [preflight]
    meaning: >-
      Up to 5.x, a host needs nftables to close its replication port. The package cannot be installed, or the kernel
      does not accept the rules.

  no-one-master:
    severity: [stop, refusal]
    meaning: >-
      A stop or a switchover needs exactly one leader, and the cluster has none or several. Playbook `status` reports
      the same states as [no-master] and [several-masters]. Playbook `move_leader` also fails if the gossip goes on
      listing a former leader as leader, because some clients then cannot connect.
    remedy: >-
      Run playbook `status`, and correct what it shows. Then try again.

  no-priority:
    severity: [refusal]
    meaning: >-
      Up to 5.x, playbook `move_leader` restarts the leader, and the node with the highest `NodePriority` wins the
      election. The node that you asked for does not have the highest one.

  no-quorum:
    severity: [unhealthy, refusal]
    meaning: >-
      Fewer than a majority of the nodes are in sync with one leader, so the cluster does not acknowledge writes. No
      backup is made in this state. With [quorum-unknown], the nodes could not be queried and may be working.
    remedy: >-
      Work through the other problems that playbook `status` lists, in their order. If nodes are stopped, run playbook
      `recover`, which starts those with the newest data first. Do not delete any node's data.

  no-repositories:
    severity: [preflight]
    meaning: >-
      `eventstore_archive` is `package`, but the host has neither `apt-get` nor `dnf`.

  no-runtime:
    severity: [preflight]
    meaning: >-
      KurrentDB 25.1 and 26.0 need the Visual C++ runtime on Windows, and neither the host nor the archive has
      `vcruntime140_1.dll`. On Linux, versions from 20.6 on need the ICU library, which Debian 13 does not install by
      default.

  no-seed:
    severity: [inventory]
    meaning: >-
      The option `GossipSeed` is empty and discovery by DNS is off, so the server would find no other server.

  no-seed-stays:
    severity: [refusal]
    meaning: >-
      Playbook `scale` would replace all running voters. A new node looks for the cluster only on the voters that stay,
      so it would never join.
    remedy: >-
      Keep one of the old voters in the first run, and replace it in a second run.

  no-service:
    severity: [preflight]
    meaning: >-
      A node cannot run as a Windows service by itself in this version. Nodes of 3.x to 5.x need a manager or NSSM, and
      those of 20.6 to 24.10.5 and of 25.0 need NSSM.

  no-software:
    severity: [preflight]
    meaning: >-
      The server is not installed on the host in this version, and `eventstore_archive` is not set. Only Linux hosts
      with apt or dnf fetch the package by default, and only from 20.6 on.

  no-start:
    severity: [inventory]
    meaning: >-
      A server would reject its options and environment, taken together, and would exit at the start.

  no-systemd:
    severity: [preflight]
    meaning: >-
      `eventstore_service_provider` is `systemd`, but the host was not booted with systemd.

  no-upgrade:
    severity: [refusal]
    meaning: >-
      No upgrade can be planned from the running versions to the target. For example, the target is older, is not a
      valid version, or no known upgrade path leads to it. The message gives the reason.
    remedy: >-
      Check the target version, and follow the hint in the message. Playbook `upgrade_plan` tries another target without
      changing anything.

  no-version:
    severity: [inventory]
    meaning: >-
      `eventstore_version` is not set.
    remedy: >-
      Set `eventstore_version` for the whole group. If nodes are running, set it to their version.

  no-voting-node:
    severity: [inventory]
    meaning: >-
      Every node of the inventory is a read-only replica or an archiver, so none can become leader.

  no-way-back:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` cannot roll a node back to its former service. No other service has ever run the node, or the
      vendor's package has been removed.
    remedy: >-
      Install the vendor's package of the running version, and run the playbook again.

  no-yaml:
    severity: [preflight]
    meaning: >-
      The Python that Ansible uses on the host has no PyYAML, which the modules and the built-in manager need.

  node-forgotten:
    severity: [unhealthy]
    meaning: >-
      Fewer voting nodes are known than the cluster size says. The missing ones were never started, or have been down
      for more than 30 minutes, after which gossip drops them, or run as replicas while playbook `promote` is
      incomplete.
    remedy: >-
      Start the missing nodes with playbook `start`. Playbook `status` names them if the inventory lists all hosts.
      If all nodes run, run playbook `promote`.

  node-twice:
    severity: [inventory]
    meaning: >-
      Two entries in `eventstore_nodes` of one host have the same name. Upper and lower case count as the same.

  nodes-together:
    severity: [refusal]
    meaning: >-
      Playbook `scale` changes `ClusterSize` on one node at a time, but one host runs several voting nodes, which
      would change together.

  not-a-directory:
    severity: [preflight]
    meaning: >-
      A path that must be a directory is a file, or lies below a file.

  not-a-member:
    severity: [stop]
    meaning: >-
      The service runs a node that is not among the given endpoints, or that belongs to another cluster. The quorum
      would be checked for the wrong cluster.
    remedy: >-
      Check that you use the inventory of this service's cluster, and that it has the addresses with which the nodes
      run. In your own task, correct `cluster.endpoints`.

  not-admin:
    severity: [preflight]
    meaning: >-
      Ansible's session on a Windows host is not elevated.

  not-asked:
    severity: [unhealthy]
    meaning: >-
      Gossip lists a node that was not queried, and fewer nodes were queried than the cluster size. Only nodes that
      answer for themselves count for the quorum. If enough nodes were queried, the code is [unexpected-member].
    remedy: >-
      Add the node to the inventory, or to `endpoints` of the module.

  not-back:
    severity: [failure]
    meaning: >-
      After a restart or a switchover, a node did not get back in sync in time, or the cluster did not become stable.
      The playbook does not continue with another node.
    remedy: >-
      Do not stop any other node. Run playbook `status`, and read the log of the node that the message names. When the
      cluster is healthy, run the playbook again.

  not-cluster-wide:
    severity: [inventory]
    meaning: >-
      A variable that must be equal on all hosts, such as `eventstore_version`, differs between them.

  not-deployed:
    severity: [unhealthy]
    meaning: >-
      Playbook `status` has found no configuration for a planned node on its host, as after a reinstallation. The
      message says whether the data is there.
    remedy: >-
      Mount the data disk, if there is one, and run playbook `site`. For a host without data, run the playbook that
      the message names: `replace` or `scale` if the cluster has quorum, and otherwise `recover`.

  not-for-windows:
    severity: [preflight, refusal]
    meaning: >-
      A playbook or a variable is used that does not work on Windows hosts. Examples are playbook `repair`, the
      schedules, `eventstore_group` and `eventstore_environment`.
    remedy: >-
      Remove the variable from the Windows hosts. For a playbook, the message says what to do instead.

  not-healthy:
    severity: [refusal]
    meaning: >-
      Playbooks `scale`, `replace` and `take_over` need the nodes to be in sync with one leader, and some are not.
      `scale` also starts no voter beside a live one that the inventory lacks.

  not-in-group:
    severity: [inventory]
    meaning: >-
      A play runs the collection's roles on hosts that are not in the cluster's group.

  not-in-sync:
    severity: [unhealthy]
    meaning: >-
      A voting node answers, but is neither leader nor follower. Usually it is catching up after a start. It does not
      count for the quorum until then.
    remedy: >-
      Wait as long as its replication lag is decreasing. If the lag or its state does not change, read the
      node's log.

  not-itself:
    severity: [unhealthy]
    meaning: >-
      The server at an address advertises another internal address than expected, so its answer is ignored.
    remedy: >-
      Check the addresses of that host in the inventory, or `address` and `internal` of the endpoint. Look for a proxy,
      port forwarding, or a second host with the same address. Behind NAT, `internal` must be the advertised address.

  not-linux:
    severity: [preflight]
    meaning: >-
      `eventstore_service_provider` names a provider for Linux, but the host runs Windows.

  not-looked-at:
    severity: [warning]
    meaning: >-
      Playbook `status` could not log in to a host, or its checks on that host timed out. It therefore cannot tell why
      the host's node is down, or which database the node has. If the login works, the message says whether a disk is
      full or read-only, or Python is missing.
    remedy: >-
      Correct what the message names. Otherwise check that the host is up, and that the ssh login and the sudo
      password work. With a sudo password on Ubuntu 26.04, set `ansible_become_exe: sudo.ws`.

  not-root:
    severity: [preflight]
    meaning: >-
      The services should run as `eventstore_user`, but Ansible's account is neither that user nor root.

  not-running:
    severity: [unhealthy, refusal]
    meaning: >-
      In playbook `status`, a node is down, and the message gives the reason if one was found on its host. In
      playbook `take_over`, no systemd service runs the node that is to be taken over, or it runs in a container.
    remedy: >-
      Correct the cause, and run playbook `start` if the node does not start by itself. Before `take_over`, start the
      node's existing service with `systemctl start`, or give it one as the guide to taking over a cluster shows.

  not-settled:
    severity: [stop]
    meaning: >-
      The cluster is not stable: a node was restarted or a leader was elected within the settle time.
    remedy: >-
      Run the playbook again. If it happens repeatedly, look in the logs for a node that keeps exiting, or for the cause
      of the elections.

  not-verified:
    severity: [failure]
    meaning: >-
      Playbook `verify_data` could not finish on a host, so it is unknown whether its data is intact.
    remedy: >-
      Correct the error in the message and run the playbook again, or leave the host out with `--limit`.

  not-windows:
    severity: [preflight]
    meaning: >-
      `eventstore_service_provider` is `windows`, but the host does not run Windows.

  not-writable:
    severity: [preflight]
    meaning: >-
      Ansible's account may not create or write to a directory that the servers need. With [read-only], nobody can write
      there.

  not-writable-in-unit:
    severity: [start]
    meaning: >-
      The configuration in use names a directory to which the new systemd unit would not let the node write. The
      inventory names another directory, and the change was not made yet.
    remedy: >-
      Run playbook `move_data` for the data or the index, and `site` for the logs; or set the variable back.

  nothing-runs:
    severity: [refusal]
    meaning: >-
      Playbook `scale` or `replace` found no running node, so there is no cluster to change.

  old-active-chunk:
    severity: [upgrade-notice]
    meaning: >-
      The active chunk is in the format of 3.x. From 4.0 on, the first start rewrites its header, after which 3.4.0
      refuses the data directory.

  old-hard-deletes:
    severity: [upgrade-notice]
    meaning: >-
      The log has hard deletes that 3.x wrote. The streams stay deleted, but current versions give the event
      `$streamDeleted` the number 9223372036854775807 in place of 2147483647.

  old-index-tables:
    severity: [upgrade-notice]
    meaning: >-
      Some tables of the index are from 3.8 or older, and several later versions misread them or exit.

  old-logins:
    severity: [refusal]
    meaning: >-
      The changes of users are stored, but a node goes on with an old password or old rights. Nodes before 4.1, and of
      20.10.5, 20.10.6 and 21.10.1, can have this defect once they have been the leader.
    remedy: >-
      Run the `rolling_restart` command that the message prints, even if a second run succeeds.

  old-member:
    severity: [warning]
    meaning: >-
      Gossip still lists a dead server that is not in the inventory. For one that is alive, see [unexpected-member].
    remedy: >-
      If you have removed that host, do nothing: gossip drops a dead member after 30 minutes without an election.

  old-site-runs:
    severity: [unhealthy]
    meaning: >-
      After a promotion, hosts of the old site are back, and their nodes still vote. With a majority they have their
      own leader, and acknowledge writes that the new site never gets. The message names the valid site: the one with
      the newest history or, if the hosts cannot be read, the one that has the voters in the inventory.
    remedy: >-
      Point all clients to the valid site, and leave the fence as it is. With an inventory in which the valid site
      votes, run playbook `promote` with `stop_cluster`. It sets the old site's data aside and turns its nodes into
      replicas. If its hosts have `eventstore_leaving`, or are no longer in the inventory, switch them off instead, or
      first list them again without that variable.

  old-soft-deletes:
    severity: [upgrade-notice]
    meaning: >-
      Some streams were soft-deleted by 3.x, and stay deleted. But in current versions, a new or reset projection gets
      no `$deleted` for them.

  old-tcp-clients:
    severity: [upgrade-notice]
    meaning: >-
      Some applications use, or may use, the TCP client library of 3.x. This library works with servers up to 5.0.11.
      From 20.6 on it cannot discover the cluster, and from 22.6 on it fails at each hard delete, which stops its
      subscriptions to `$all`.
    remedy: >-
      Update them to the TCP library 5.0.12 or later while the cluster runs 5.0.11, which serves both. Libraries from
      4.1 on cannot connect to 3.4.0, so with playbook migrate they must change at the switch.

  only-replicas:
    severity: [unhealthy]
    meaning: >-
      No voter answers, and the read-only replicas that do have no leader. They serve reads but cannot elect a leader.
      Replication to them is asynchronous, so they may be missing the last acknowledged writes.
    remedy: >-
      If the voters can run again, start them with playbook `start`; then nothing is lost. If they are permanently lost,
      swap the roles in the inventory, and run playbook `promote` with `lost` and `stop_cluster`, as the message shows.

  open-metadata:
    severity: [warning]
    meaning: >-
      `eventstore_default_acl` limits reading, writing or deleting, but other users may still write the metadata of a
      stream. They can truncate it, or give it an ACL of its own. Playbook `status` fails.
    remedy: >-
      Run playbook `definitions`, which takes that permission away. If applications need it, first list them under
      `write_metadata`.

  open-projections:
    severity: [warning, preflight]
    meaning: >-
      From 20.6 to 22.10, a client without a user can read all events through the streams that projections write,
      whatever the default ACL says. Only the restore of such a log brings a closed cluster into that state.
      `status` fails for a cluster that is in it.
    remedy: >-
      Use 23.10 or later, or create the cluster with `RunProjections: None`. Turning projections off later does not
      close the streams that they have written. To accept that anyone can read all events, set
      `eventstore_accept_open_projections: true`.

  option-invalid:
    severity: [refusal]
    meaning: >-
      A playbook option has a value of the wrong type, has no value, or was cut at a space.

  option-unknown:
    severity: [refusal]
    meaning: >-
      An extra variable looks like a misspelling or a synonym of an option of this playbook.

  options-unknown:
    severity: [warning]
    meaning: >-
      The options or statistics of the nodes could not be read, usually because the user or password was rejected. Drift
      was not checked, and disks and projections may not have been. Playbook `drift` fails on this code.
    remedy: >-
      Check `eventstore_admin_user` and `eventstore_admin_password`, and read the reason in the message.

  other-account:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` found that the node runs under an account other than `eventstore_user`.

  other-cluster:
    severity: [preflight]
    meaning: >-
      A service that this collection has installed under another name uses a configuration file or a data directory of
      the plan. Or the file `cluster.secrets` of the hosts, or the CA in `certificates`, belongs to another cluster.
      Usually the inventory or a host is a copy.

  other-data:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` found that the node has its data in another directory than the inventory says.

  other-directory:
    severity: [refusal]
    meaning: >-
      Playbook `remove` or `restore` would delete or replace files that are not known to be this node's. The inventory
      names another data or index directory than the node uses, or one that holds another database.
    remedy: >-
      Correct `eventstore_data_dir`, `data_dir` in `eventstore_nodes`, or the option `Index`.

  other-option:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` found that an option of the running node differs from the inventory. In contrast,
      [other-options] is about JSON files on the host.

  other-options:
    severity: [preflight, start]
    meaning: >-
      A JSON file in a `config` directory of the server sets an option, or is not valid JSON. Every node of the host
      reads that file, and most versions prefer it to the node's own configuration. In contrast, [other-option] comes
      from playbook `take_over`.
    remedy: >-
      Move the option from that file to `eventstore_database_options`. Repair or remove a file that is not valid.

  other-version:
    severity: [preflight, refusal, failure]
    meaning: >-
      Nodes run, or last ran, another version than `eventstore_version`, or an upgrade was interrupted. Only the upgrade
      playbooks change the version. If the code appears at the end of a play, the installed software is not of the
      version that its directory names.
    remedy: >-
      To keep the version, set `eventstore_version` to the one in the message. To upgrade, or to finish an interrupted
      upgrade, run playbook `rolling_upgrade` or `full_stop_upgrade`. If you are sure that the data has the inventory's
      version, add `-e preflight_last_version=<version>`.

  others-away:
    severity: [stop]
    meaning: >-
      Playbook `patch` takes a host down for a long time, and another voter is already out of sync. A majority would
      remain, but only one host may be down at a time.
    remedy: >-
      Bring the other node back, wait until playbook `status` shows all nodes in sync, and run the playbook again.

  outside-fence:
    severity: [preflight]
    meaning: >-
      A host has a node from before a promotion, or could have one. With new files or certificates, that node would
      reconnect the two sites.

  overtaken:
    severity: [refusal]
    meaning: >-
      Another run has restored, repaired, moved, promoted or stopped a node since this run made its plan. The plan is
      out of date, so this run does not carry it out.
    remedy: >-
      Find out who else is working on the cluster, and run playbook `status`. The work may already be done.

  own-seed:
    severity: [inventory]
    meaning: >-
      The option `GossipSeed` lists only the server itself, so it would find no other server.

  packaged-data:
    severity: [preflight, start]
    meaning: >-
      A stopped service that this collection did not install, usually that of the vendor's package, has a database on
      the host or is set up to run this node. Continuing could start a new, empty database beside the existing one.
    remedy: >-
      To keep the data, start that service on all hosts, and run playbook `take_over`. If the data is not needed,
      move that service's configuration file away.

  password-needed:
    severity: [preflight]
    meaning: >-
      The run can neither read nor generate the password of a new cluster: its vault is missing, or all hosts run
      Windows. Or backups of 5.x or earlier would leave the hosts, which alone have the generated password.

  path-misread:
    severity: [preflight]
    meaning: >-
      A path contains a character that Ansible or systemd would interpret, such as `$`. Files would end up in another
      place than the one where the server looks.

  paused:
    severity: [stop]
    meaning: >-
      Three times in a row, the check of the cluster was out of date or the restart lock was lost before the stop
      could be sent. The host is overloaded or keeps being suspended.
    remedy: >-
      Check the load of the host, and on Windows also that of the controller. Then run the playbook again.

  peer-shut-out:
    severity: [alert]
    meaning: >-
      The firewall of a host's replication port does not admit another host of the inventory, usually because the host
      was left out of the run that added the other one. While this host leads, the other one cannot replicate.
    remedy: >-
      Run playbook `site` on all hosts. It restarts no node. If the other host is still to be added, playbook `scale` or
      `replace` admits it.

  peer-unreachable:
    severity: [preflight]
    meaning: >-
      A host cannot reach the cluster ports of another host. A refused connection does not count, so a firewall
      drops the packets or there is no route.

  pending-change:
    severity: [preflight, alert]
    meaning: >-
      The inventory has a pending change that this playbook does not apply, such as a new directory, port or role, or a
      host being removed. Playbook `status` reports a node that is deployed at a different address from the one it
      queried.
    remedy: >-
      Apply the change with the playbook that the message names, or revert it in the inventory for now.

  plain-http:
    severity: [unhealthy]
    meaning: >-
      The query used TLS, but the server answered in plain HTTP. The node runs with `Insecure: true`, or the port
      belongs to another program. The opposite case is [tls-expected].
    remedy: >-
      For a cluster without TLS, set `eventstore_tls: insecure`, or omit `tls` in the module. If only this node runs
      without TLS, correct its configuration: it cannot join nodes that use TLS.

  play-keyword:
    severity: [refusal]
    meaning: >-
      Your play has a keyword with which the roles cannot check all hosts before they change one, such as `strategy: free`.

  point-misnamed:
    severity: [refusal]
    meaning: >-
      A variable such as `until` or `restore_untill` was passed instead of `restore_until`. The whole backup would be
      restored, without the events between it and that point.
    remedy: >-
      Use `restore_until`. If the variable means something else, make it empty for this run.

  point-not-in-log:
    severity: [refusal]
    meaning: >-
      No log on the hosts or the controller contains the restore target, `restore_until`. It is before the first
      record, after the last one, a position at which no record begins or ends, or in a time range that an earlier
      restore replaced and for which no log is left. The code also appears if the only source of the last events before
      the target is corrupt, is marked `FAILED` or does not fit on the disk.
    remedy: >-
      Playbook `backups` shows the time ranges that can be restored. Choose a time in one of them, or restore a whole
      backup with `backup_name`. With both, `eventstore_backup_receive` downloads that backup, and it is restored up to
      the target.

  point-scavenged:
    severity: [refusal]
    meaning: >-
      A scavenge may have removed events that the database still had at the point in `restore_until`. A node would start
      without them, and report no error.
    remedy: >-
      Choose a time in the ranges that playbook `backups` shows, or retrieve a backup taken after the target time and
      before the scavenge. If that backup has scavenged chunks too, the same host needs one from before the target
      time.

  port-clash:
    severity: [inventory]
    meaning: >-
      The inventory uses the same address and port twice. With [port-taken], a running process has the port.

  port-refused:
    severity: [preflight]
    meaning: >-
      The service account may not listen on a port, usually because it is a privileged port below 1024.

  port-taken:
    severity: [preflight]
    meaning: >-
      Another process already listens on a port that a server needs. The message names the process if it is known.
    remedy: >-
      Stop that process, or choose another port. If it is a node of this cluster that the vendor's package runs, use
      playbook `take_over`.

  projection-replays:
    severity: [upgrade-notice]
    meaning: >-
      Some projections have read beyond their last checkpoint, so the new version will process those events again. If
      they include invalid stream metadata, a projection can write its links twice and then fault.

  projection-uses-removed-function:
    severity: [upgrade-notice]
    meaning: >-
      Some projections fault in a later version: 4.0 has removed whenAny, and 20.6 fromStreamCatalog and
      fromStreamsMatching.

  projections-enabled:
    severity: [warning]
    meaning: >-
      Projections were faulted or stalled, and this run has enabled them again, as `enable_projections` asked.
    remedy: >-
      Nothing needs to be done now. If they are faulted again after elections, set a larger
      `ProjectionExecutionTimeout`.

  projections-faulted:
    severity: [unhealthy]
    meaning: >-
      Projections are faulted and process no events. This can follow an election, a timeout or an error in the script.
      A fault that concerns an output stream returns each time the projection is enabled.
    remedy: >-
      If the message shows an error of the script, correct it first. Run playbook `status` with `-e
      enable_projections=true`. If timeouts recur, set a larger `ProjectionExecutionTimeout`. If the reason names an
      output stream, enabling does not help: see "A projection faults again" in the manual.

  projections-misreported:
    severity: [warning]
    meaning: >-
      The leader lists a projection as `Faulted/Running`, as 3.4.0 can after several quick elections. It still
      processes events. Enabling it would stop it, so no playbook does that.
    remedy: >-
      Run playbook `move_leader`, or restart a single node.

  projections-stalled:
    severity: [unhealthy]
    meaning: >-
      A projection is `Running` and has work, but made no progress while it was watched. On 26.1.0 one timed-out
      checkpoint write causes this.
    remedy: >-
      Run playbook `status` with `-e enable_projections=true`, which restarts it from its last checkpoint.

  projections-stopped:
    severity: [warning]
    meaning: >-
      A projection is aborted, or was running earlier in this run and is now stopped.
    remedy: >-
      Unless that is intended, enable it in the web UI or with the playbook `definitions`.

  projections-stuck:
    severity: [unhealthy]
    meaning: >-
      A projection is enabled, but the leader does not start it. Usually `RunProjections` is not `All`, or the
      projection's threshold of unhandled bytes is lower than its threshold of handled events.
    remedy: >-
      Check `RunProjections`. With playbook `definitions`, set `checkpoint_unhandled_bytes_threshold` to at least
      `checkpoint_handled_threshold`. If the projection's status is `Loaded`, follow the steps in the message instead.

  projections-unknown:
    severity: [warning]
    meaning: >-
      The leader did not report the state of its projections within 10 seconds, or a projection is neither running nor
      stopped, or has made no progress since the nodes started. This is normal for a minute after an election.
    remedy: >-
      Run playbook `status` again after a minute. If it persists, run playbook `move_leader`.

  promote-archive:
    severity: [refusal]
    meaning: >-
      The nodes have an archive, which both sites can use. At each start a node downloads the chunks that it is missing
      from the archive.

  promote-better-log:
    severity: [refusal]
    meaning: >-
      A promotion would lose events. Either the node with the most events would become a read-only replica, and would
      discard those that the new voters lack, or the log of that node is corrupt.

  promote-leader-alive:
    severity: [refusal]
    meaning: >-
      A leader is still running outside the nodes that would take over, or a voter that may return would be replaced.

  promote-limited:
    severity: [refusal]
    meaning: >-
      `--limit` keeps playbook `promote` from seeing a node, which may vote or have the best log.

  promote-no-leader:
    severity: [refusal]
    meaning: >-
      The cluster has no leader, but its voters are still present, or the inventory promotes no replica.

  promote-no-log:
    severity: [refusal]
    meaning: >-
      No node that answers has a log from which the cluster could continue.

  promote-old-site:
    severity: [refusal]
    meaning: >-
      The inventory lists voters that do not have the cluster's current log. It probably predates a failover.
    remedy: >-
      Rejoin these hosts as replicas before you fail back. `start_empty` discards the other site's data instead.

  promote-space:
    severity: [refusal]
    meaning: >-
      A returning node cannot keep its log, and a full copy does not fit beside its old data. It was not started.

  promote-unconfirmed:
    severity: [refusal]
    meaning: >-
      Playbook `promote` would stop nodes without checking their quorum, and was not confirmed with the correct cluster
      name.

  promote-unsupported:
    severity: [refusal]
    meaning: >-
      Playbook `promote` needs servers from 20.6 on, and one node on each host.
    remedy: >-
      Upgrade, or keep backups in the second site.

  promote-voters-unknown:
    severity: [refusal]
    meaning: >-
      Some of the cluster's voters are missing from the inventory, so they would not be fenced.

  python-old:
    severity: [preflight]
    meaning: >-
      The Python that Ansible uses on the host is older than 3.9.

  quorum-unknown:
    severity: [unhealthy, refusal]
    meaning: >-
      The voters that could not be read might complete a quorum. For example, they are missing from `endpoints`, are
      unreachable or slow, need TLS or a password, or have certificates that are not trusted. A node counts as down only
      if its own state or the gossip of others says so, or, without either, if its port is closed. Unlike with
      [no-quorum], the cluster may be serving clients normally. A switchover is refused in this state.
    remedy: >-
      Do not restart or recover anything yet. Check that the hosts are up, and that the controller reaches their HTTP
      port or can log in to one of the hosts. If the certificates have expired, run playbook `renew_certificates`. If
      the inventory has no version, set `eventstore_version` and `eventstore_certificates`. In your own task,
      `endpoints` must list either every node or only managers.

  read-only:
    severity: [preflight]
    meaning: >-
      A directory that the servers need is on a file system that is mounted read-only. The kernel does that after disk
      errors.

  repair-loses-events:
    severity: [refusal]
    meaning: >-
      The end of a node's log is torn or corrupt, and no running node is known to have the events that truncating it
      would drop.

  replay-interrupted:
    severity: [refusal]
    meaning: >-
      A replay of parked messages stopped early, for example at an election. The message says what happened to the
      current batch.

  replay-refused:
    severity: [refusal]
    meaning: >-
      Nothing was replayed: the group does not exist, has no consumer or is already replaying, or `replay_from` is out
      of range.

  replica-lagging:
    severity: [warning, refusal]
    meaning: >-
      A read-only replica is behind in the sense of [lagging], so its clients read stale data. The quorum does
      not depend on it. A backup of a replica is refused with this code if the replica takes more than a minute to reach
      the position that the leader had when the backup began.
    remedy: >-
      Check the disk and the network of that host. Meanwhile, back up a voter.

  replica-leaderless:
    severity: [unhealthy, refusal]
    meaning: >-
      The cluster has a leader, but a read-only replica does not follow it. This is normal for a few seconds after an
      election. A backup of such a replica is refused if it lacks writes.
    remedy: >-
      If it persists, read the replica's log, and check its network connection to the leader.

  replication-port-open:
    severity: [warning]
    meaning: >-
      Up to 5.x, the replication port has no login. The firewall that closes it was never installed, has been flushed,
      or will not be loaded at the next boot. Playbook `status` fails, because anyone can copy every event.
    remedy: >-
      Run playbook `site` on all hosts. It restarts no node. If another firewall closes the port, set
      `eventstore_firewall_peers` to a list with `any`.

  restore-archive:
    severity: [refusal]
    meaning: >-
      A node has the section `Archive` enabled, in its file, its environment or a JSON file, or one of these cannot be
      read. It would download events newer than the backup from the archive.
    remedy: >-
      Restore a single node with `--limit`. To restore the whole cluster, turn the archive off on all hosts first,
      and later use a new bucket.

  restore-corrupt:
    severity: [refusal]
    meaning: >-
      A file that the restore needs is corrupt or missing, on every host that should have it.
    remedy: >-
      Restore another backup or another point, and check the disk that has the file.

  restore-open-files:
    severity: [refusal]
    meaning: >-
      The restored log has more chunks than the node may open. Up to 24.2, a node opens each chunk five times.

  restore-running:
    severity: [refusal]
    meaning: >-
      Playbook `restore` found servers running that must be stopped first. They are the host's own, or any at all if
      the other nodes have no quorum.
    remedy: >-
      To restore one node, stop its host's services, and make sure that the others have quorum without it. To restore
      the cluster, stop all servers with playbook `stop`.

  restore-scavenged:
    severity: [refusal]
    meaning: >-
      A scavenge has replaced chunks that a restore to a point was about to take from a running node. Nothing was restored.
    remedy: >-
      Stop the scavenge, because it can remove events that the database had at the point. Then run the restore again.

  restore-space:
    severity: [refusal]
    meaning: >-
      The files that a node needs for the restore, or its rebuilt index, do not fit beside its old data. Without
      OpenSSH, the controller needs space for the transferred files too.
    remedy: >-
      Add space, or remove old `before-restore` directories, which may hold the only copy of some events.
      `restore_discard` deletes the old index or, with `backup_name`, all old data first.

  restore-undone:
    severity: [refusal]
    meaning: >-
      Playbook `restore` was limited to some hosts, but the backup has a longer log than the running cluster. The
      leader would make the restored node truncate the difference.

  restore-unfinished:
    severity: [unhealthy, start]
    meaning: >-
      A restore started replacing data, but has not yet confirmed that the cluster is healthy and has its users. It is
      still running or has failed. A partly restored node is not started.
    remedy: >-
      Run the command that playbook `status` shows. It keeps the events that were written since the nodes started.

  restored-before:
    severity: [refusal]
    meaning: >-
      Playbook `restore` has already restored this backup completely. Another restore would discard every event written
      since. The code also appears if `restore_again` is not the cluster's name.

  role-changes:
    severity: [preflight]
    meaning: >-
      A voter would become a read-only replica, or a replica a voter, without exactly one leader or with more possible
      voters than `ClusterSize`.

  role-differs:
    severity: [warning, refusal]
    meaning: >-
      The cluster has quorum, but a node's role (voter or read-only replica) differs from the inventory. A switchover or
      failover is pending or incomplete, or the inventory predates it. Playbooks `scale` and `replace` refuse to run in
      this state.
    remedy: >-
      Run playbook `promote` to apply the roles in the inventory. If someone has failed over to the other site, use the
      inventory from that failover.

  role-missing:
    severity: [failure]
    meaning: >-
      A role has failed in your own play, and a role that must run before it has not prepared the host.
    remedy: >-
      Use the role `deploy`, or the roles `distribution`, `certificates` and `services` in this order.

  roll-ended:
    severity: [refusal]
    meaning: >-
      A task of `es_service` has restarted another node of this cluster, which was not seen to come back. The task leaves
      the remaining nodes running, because the same change could take them down too.
    remedy: >-
      Correct the cause that the failed host reports, on all hosts. Then restart the nodes with `es_service`, because
      Ansible does not remember a notified handler. To go on without the failed host, exclude it with `--limit`.

  rollback-unsafe:
    severity: [refusal]
    meaning: >-
      Since the upgrade began, an event was appended with properties or to several streams at once, or the log could not
      be checked for that. Versions before 25.1 do not read such events correctly.

  rotation-unfinished:
    severity: [unhealthy, refusal]
    meaning: >-
      The hosts have stored new secrets, but the run that gives them to the nodes is still at work, or was interrupted.
      The former secrets may still log in. While the CA changes, only a renewal may install certificates.
    remedy: >-
      Run the printed command, from any controller.

  run-directory:
    severity: [preflight]
    meaning: >-
      The manager would not start at boot, because `eventstore_run_dir` is below `/tmp`, `/var/tmp` or `/dev`,
      or on another file system in memory than `/run`.
    remedy: >-
      Remove the variable, or set it to a directory below `/run` or on a disk. Then run the playbooks `site` and
      `rolling_restart`.

  scale-not-new:
    severity: [refusal]
    meaning: >-
      On the way from or to a single node, another host has events that this node lacks, or a node that could win an
      election. One side would lose its events.
    remedy: >-
      Find out which database the clients use. On the other hosts, remove the service with playbook `remove` and
      `--limit`, and move the data to another directory.

  scale-unfinished:
    severity: [warning]
    meaning: >-
      Running nodes have different values of `ClusterSize`, because `scale` was interrupted. Scaling down to one node
      cannot be abandoned once the data of both other nodes were set aside.
    remedy: >-
      Run `scale` again. To abandon scaling down, add `-e eventstore_leaving=false`. To abandon scaling up, first set
      `eventstore_leaving` for the new hosts. Once a single node was restarted as one of three, finish that first.

  scavenge-repeats-deletion:
    severity: [refusal]
    meaning: >-
      A deletion was undone after a scavenge point that this node has not completed. Its next scavenge would still
      remove the events.
    remedy: >-
      Export the events with playbook `inspect` and append them again, or restore to a time before the deletion. If they
      are no longer needed, run `scavenge` with `scavenge_discard_undeleted=true`.

  second-service:
    severity: [alert, preflight]
    meaning: >-
      Another systemd service, usually that of the vendor's package, is stopped but enabled. At the next boot it would
      start a second node in the place of this one, in its own version. With [two-services], both are running already.
    remedy: >-
      Run `systemctl disable` for the unit that the message names, and `systemctl mask` if the message says so.

  secret-missing:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` found a secret option that only the running node has, or only the inventory. Or a manager's
      node on Windows has a password that the inventory lacks, as after playbook `adopt`.
    remedy: >-
      Make `eventstore_database_options` match the node, and encrypt the value with `ansible-vault encrypt_string`. To
      accept the difference, add `-e take_over_changes=<cluster name>`. For a manager's node, set the option to `''`.

  secrets-missing:
    severity: [warning]
    meaning: >-
      The host lacks the file `cluster.secrets` that other hosts of the cluster have, or has another one. The generated
      password and CA are lost with the last host that has it.
    remedy: >-
      Run playbook `site`, which copies the file.

  seeds-ignored:
    severity: [inventory]
    meaning: >-
      The option `GossipSeed` is set, but the server would ignore it, because it discovers the cluster by DNS.

  service-twice:
    severity: [inventory]
    meaning: >-
      Two hosts of the inventory are the same computer, and would install a service of the same name.

  several-clusters:
    severity: [inventory]
    meaning: >-
      The group seems to contain hosts of several clusters. Their `eventstore_cluster_name` differs, or it is not set
      and several subgroups could each be a cluster.

  several-masters:
    severity: [unhealthy]
    meaning: >-
      Two or more nodes have reported themselves as leader for several seconds. This is a split brain: writes to one
      leader are missing on the other, and one side loses them when the two rejoin. In contrast, [two-masters] refuses a
      start that could lead to this.
    remedy: >-
      If no node follows one of the leaders, stop that one. If each has followers, stop the writing clients, and copy
      the data directory of one node of each side before you repair the network or start a node. Then correct
      `ClusterSize` and the seeds on all nodes.

  shared-machine:
    severity: [preflight]
    meaning: >-
      A node of another cluster runs on a host that playbook `patch` may reboot.

  shared-service:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` would stop a systemd service and keep it from starting, but that service is not the node's
      own: it is cron, sshd, a supervisor or a boot script, or it runs other programs too.

  single-node:
    severity: [refusal]
    meaning: >-
      Playbook `scale` converts only between a single node and three, from 20.6 on, on Linux, with one node on each host.

  start-empty:
    severity: [preflight, start]
    meaning: >-
      A node would start without data while the other nodes have no quorum, or while their quorum cannot be checked.
      Empty nodes vote too, and could elect a leader that lacks acknowledged writes.
    remedy: >-
      Switch on all hosts, and start the nodes that have data with playbook `recover`. Then run the playbook again
      without `--limit`. Use `-e new_cluster=<cluster name>` only to abandon all data that is currently missing.

  stream-filter-on:
    severity: [unhealthy, refusal]
    meaning: >-
      A node still runs with the stream existence filter, although the inventory does not ask for it. The filter can
      hide streams, and the leader then misnumbers their new events.
    remedy: >-
      Run playbook `verify_data` first, and save any misnumbered events, because a restart hides them. See
      [events-misnumbered]. Then run playbook `site` and playbook `rolling_restart`. If the cluster is adopted but not
      taken over, instead set `StreamExistenceFilterSize: 0` in each node's own configuration, and restart one node at a
      time.

  subscription-no-consumer:
    severity: [warning]
    meaning: >-
      A persistent subscription has waiting events and no consumer, or its consumer did not reconnect after a restart.
    remedy: >-
      Start or restart the consumer, or delete the group if it is not used.

  subscription-not-acknowledged:
    severity: [warning]
    meaning: >-
      A consumer receives messages, but acknowledged none within the message timeout.
    remedy: >-
      Check the log of the consumer, and restart it.

  subscription-not-delivering:
    severity: [warning]
    meaning: >-
      A persistent subscription has waiting or arriving events and an idle consumer, but the server delivers nothing.
    remedy: >-
      Reconnect the consumer. If that does not help, run playbook `move_leader`.

  subscription-parked:
    severity: [warning]
    meaning: >-
      A persistent subscription has parked messages, which its consumer rejected or never acknowledged.
    remedy: >-
      Fix the consumer, then run playbook `replay_parked`.

  subscription-replay-stuck:
    severity: [warning]
    meaning: >-
      A group stays in the status `ReplayingParkedMessages` and ignores further replays. A request with `stopAt=0`
      causes this.
    remedy: >-
      Update the group with a client or in the web UI.

  subscription-skips-event:
    severity: [upgrade-notice]
    meaning: >-
      Some subscription groups can skip an event. Servers before 3.9.3 resume a group at its checkpoint, and later ones
      after it. If such a server wrote the checkpoint and the named event is not acknowledged, it is never delivered. It
      stays in its stream.
    remedy: >-
      Let the consumers catch up before the upgrade, or check afterwards that they have handled these events.

  subscription-would-skip:
    severity: [refusal]
    meaning: >-
      A persistent subscription has unprocessed events that a new leader would never deliver. It is on `$all`, where a
      filter lets the checkpoint pass them, or it starts at the end of its stream and has no checkpoint yet.
    remedy: >-
      Let the consumers catch up and try again. To accept the loss, add `-e allow_skipped_events=<group>`. List groups
      on `$all` that have no filter in `eventstore_unfiltered_subscriptions`.

  subscriptions-unknown:
    severity: [warning]
    meaning: >-
      The leader did not report the state of some persistent subscriptions. This is normal just after an election.
    remedy: >-
      Run playbook `status` again.

  support-ends:
    severity: [warning]
    meaning: >-
      The vendor's support for the running series has ended, or ends within 90 days, by the release schedule that this
      collection knows.
    remedy: >-
      Plan an upgrade with playbook `upgrade_plan`.

  surplus-node:
    severity: [unhealthy, preflight, stop, start]
    meaning: >-
      There is one more voting node than `ClusterSize` allows. From 20.6 on, the leader makes it exit each time it
      joins. A network partition while it runs could cause a split brain. A restart is also refused with this code if
      the node is a member of a cluster, and its file now has `ClusterSize` 1 or none. While a voter runs that the
      inventory lacks, no voter is stopped, because it would lose its place, and no new one is started.
    remedy: >-
      If the node was replaced, stop and disable its service. To keep it, make it a read-only replica with
      `eventstore_role`, or enlarge the cluster with playbook `scale`.

  take-over-unfinished:
    severity: [warning]
    meaning: >-
      Some nodes run in the services of this collection, and others still in their former ones, because `take_over` was
      interrupted.
    remedy: >-
      Run `take_over` again. To abandon it, run `take_over` with `-e take_over_back=<cluster name>`.

  tcp-clients:
    severity: [upgrade-notice]
    meaning: >-
      Some applications use the TCP protocol, which is off by default from 20.6 on, and needs a licence from 24.2 on.
    remedy: >-
      For 20.6 to 23.10, set `EnableExternalTcp: true`, and `DisableExternalTcpTls: true` if they have no TLS. They need
      a fixed address with port 1113, or the library 5.0.12 or later with CompatibilityMode=auto. Before 24.2, move them
      to a gRPC client, or get a licence for TcpPlugin.

  temporary-disk:
    severity: [preflight]
    meaning: >-
      The data directory of a new node is on the temporary disk of an Azure Windows host, which is erased when the
      host is resized or moved. If the node already has data there, the playbook only warns.

  test-node-exposed:
    severity: [refusal]
    meaning: >-
      A temporary node needs no login, and so runs in a private network. This host cannot create one, or the server
      needs the host's network for its licence. Every account of the host could read the node's events.
    remedy: >-
      Run the playbook as root, and in a container with `CAP_SYS_ADMIN`. If you trust all accounts of the host, set
      `expose_test_node=true` instead. A drill always needs a private network.

  time-ambiguous:
    severity: [refusal]
    meaning: >-
      A leader's clock was set back, so the given time occurs more than once in the log. Or the time is the one in the name of a
      directory before-restore-TIME, whose log goes on after it.
    remedy: >-
      Give one of the points in the message in place of the time.

  tls-changes:
    severity: [preflight]
    meaning: >-
      `eventstore_tls` would switch TLS on or off while nodes run. Nodes with and without TLS cannot form one cluster,
      so they cannot change one at a time.

  tls-differs:
    severity: [inventory]
    meaning: >-
      The option `Insecure` contradicts `eventstore_tls`.

  tls-expected:
    severity: [unhealthy]
    meaning: >-
      The query used plain HTTP, but the node expects TLS. The opposite case is [plain-http].
    remedy: >-
      Set `eventstore_tls: certificates`, and put the nodes' CA into the directory `ca` of `eventstore_certificates`. In
      your own task, set `tls.ca`.

  tls-handshake:
    severity: [unhealthy]
    meaning: >-
      The TLS handshake with a node fails. A node starts with a 1024-bit key or a SHA-1 signature, but then no
      connection to it works.
    remedy: >-
      Install a certificate with an RSA key of at least 2048 bits and a SHA-256 signature, and send the node SIGHUP or
      restart it. If the certificate is valid, check which program listens on that port.

  transactions-not-scavenged:
    severity: [upgrade-notice]
    meaning: >-
      Some streams have truncated or soft-deleted events of transactions. Current versions never scavenge these, so they
      stay in `$all`.

  transactions-skipped:
    severity: [upgrade-notice]
    meaning: >-
      Some streams have events of explicit transactions, and the target version can skip these without an error in reads
      of `$all`, above all in filtered ones. This affects 20.6 to 22.10.5, 23.6 to 23.10.1, and 24.2.
    remedy: >-
      Choose another version. If your clients need this one, let them read these streams by name.

  truncation-overflows:
    severity: [refusal, upgrade-notice]
    meaning: >-
      The `$tb` of some streams is above 2147483647, and 3.x cuts it to 32 bits. From 4.0 on, the server reads all 64
      bits. It then hides the events of these streams, and a scavenge deletes them.
    remedy: >-
      Write the intended metadata through the old server, or `{}` for none. After the upgrade it can be too late. To
      accept the loss, add `-e accept_loss=truncation-overflows`.

  two-databases:
    severity: [unhealthy, preflight, start]
    meaning: >-
      The nodes of one cluster hold different databases, or some hold data from before a restore. When such nodes join,
      one side deletes its events.
    remedy: >-
      Do not start any node until you know which database has the events that clients need. Playbook `status` shows how
      far each log goes, and the commands that keep either database.

  two-hops:
    severity: [refusal]
    meaning: >-
      Playbook `scale` would change the cluster size by more than two nodes in one run.

  two-masters:
    severity: [preflight]
    meaning: >-
      Nodes would start with another `ClusterSize` than the running nodes have, so that a network partition could cause
      a split brain. It has not happened yet; an actual split brain is [several-masters].

  two-services:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` found two running services that use the same database directory. With [second-service], the
      other service is enabled but stopped.

  unexpected-member:
    severity: [unhealthy]
    meaning: >-
      Gossip lists a live server that is not in the inventory. It was left out, or two clusters share a seed or a DNS
      name. For a dead one, see [old-member].
    remedy: >-
      If the server belongs to this cluster, add it to the inventory, or to `endpoints` of the module. Otherwise correct
      `GossipSeed` or `ClusterDns` on its host.

  unknown-option:
    severity: [inventory]
    meaning: >-
      The options contain a name that this version of the server does not know. With [wrong-option], the name is known,
      but its value or its use is wrong.

  unknown-options:
    severity: [preflight]
    meaning: >-
      The configuration file of a node is missing or cannot be read, so it is not known what the inventory would change.
    remedy: >-
      Stop that host with playbook `stop` and `--limit`, then run playbook `site`.

  unknown-peer:
    severity: [preflight]
    meaning: >-
      The firewall of the replication port could cut off a node. An address that the inventory lacks is connected to
      that port, a node is behind NAT, or a run with `--limit` cannot admit a host's source address on the other hosts.

  unknown-series:
    severity: [preflight]
    meaning: >-
      A new cluster is to be deployed in a series that is newer than any that this collection knows.

  unknown-variable:
    severity: [inventory]
    meaning: >-
      A variable that begins with `eventstore_`, or a key in `eventstore_nodes`, is not one of this collection, or does
      not apply to `eventstore_version`.

  unknown-version:
    severity: [refusal]
    meaning: >-
      No upgrade can be planned, because some nodes do not answer and their version is not known.
    remedy: >-
      Start these nodes, or wait if they are still starting, and try again.
      If they cannot run, name the version that they last ran with `-e
      upgrade_from=<version>`. A power failure during an upgrade can leave the new configuration next to the old
      program. If the node's log shows that it rejects an option of the new version, copy its previous configuration
      back, such as `database.yaml.4.0.3` to `database.yaml`.

  unmanaged:
    severity: [alert, preflight, refusal]
    meaning: >-
      `eventstore_managed` is false, and the playbook or a variable would change the node, or the inventory does not
      describe a single node of its version that somebody else runs.
    remedy: >-
      Correct the variable that the message names. To restore, use playbook `backup_export`. To let the collection run
      the node, use playbook `take_over`.

  unmanaged-mismatch:
    severity: [unhealthy, refusal]
    meaning: >-
      The unmanaged node does not answer, is part of a cluster, or does not use the directories of the inventory, for
      example because its container has a new volume. Its new events are not backed up.
    remedy: >-
      Start the node, or correct `eventstore_data_dir`, `eventstore_int_ip` and `eventstore_node_port` and run playbook
      `site`. If the container has a new, empty volume, mount the former one again.

  unreached-seed:
    severity: [warning]
    meaning: >-
      Servers have a seed that they have not reached, and no server of the cluster has that address. It is usually left
      over, and does no harm. With [unresolved-seed], a server of the cluster may be missing there.
    remedy: >-
      If a node will be started there, do nothing. Otherwise remove the address from `GossipSeed` or from the records of
      the cluster's DNS name.

  unresolved-seed:
    severity: [unhealthy]
    meaning: >-
      Servers of 5.x or earlier have not reached a seed at which a server of this cluster should be. Despite the name,
      this is not about DNS resolution. A seed that the cluster does not need is reported as [unreached-seed].
    remedy: >-
      If a server belongs at that address, start it, and check the network to it. Otherwise correct `GossipSeed`, or
      `ClusterGossipPort` and the records of the cluster's DNS name.

  unsafe-index:
    severity: [inventory, preflight, refusal]
    meaning: >-
      A node's index directory is the same as its data directory (possibly through a link or mount) or another
      configured directory, or contains unrelated files. At each start a node deletes every file there that is not a
      part of its index.
    remedy: >-
      Give `Index` a directory of its own, or remove the option, and run `move_data`. Move other files out of that
      directory.

  upgrade-breaks-projections:
    severity: [refusal]
    meaning: >-
      A projection that ran before the upgrade faults under a leader of the new version, also after it was enabled
      again.
    remedy: >-
      Correct its query and run the upgrade again, or go back with the commands in the message. To go on regardless,
      name it in `upgrade_ignore_projections`.

  user-refused:
    severity: [unhealthy]
    meaning: >-
      A node shows its gossip only to authenticated users, and the query had no user or a wrong password.
    remedy: >-
      In your own task, set `user` and `password` to those of any user; it needs no group. Or allow anonymous gossip
      on the node with `OverrideAnonymousEndpointAccessForGossip: true`.

  variable-missing:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` found that the node runs with environment variables that the inventory does not have.

  versions-differ:
    severity: [warning, refusal]
    meaning: >-
      The nodes run different versions, which is normal during a rolling upgrade. Playbook `take_over` refuses such a
      cluster.
    remedy: >-
      Run `rolling_upgrade` again. Playbook `status` shows that command, and the one that abandons the upgrade where the
      versions allow it.

  watchdog-elsewhere:
    severity: [inventory]
    meaning: >-
      The option `WatchdogConfig` names another file than the one in which the collection lists the manager's nodes.

  watchdog-off:
    severity: [inventory]
    meaning: >-
      The option `EnableWatchdog` is false, so the manager would not start its nodes.

  watchdog-path:
    severity: [inventory]
    meaning: >-
      The path of a node's configuration file contains a character that the manager's watchdog file cannot hold.

  wildcard-address:
    severity: [unhealthy, inventory]
    meaning: >-
      A server advertises `0.0.0.0`, or would do so. The other servers cannot connect to that address.
    remedy: >-
      Set `eventstore_int_ip` and `eventstore_ext_ip` to addresses of the host. To keep listening on all interfaces,
      set `eventstore_advertise_host`, or up to 5.x the options `IntIpAdvertiseAs` and `ExtIpAdvertiseAs`.

  would-stop:
    severity: [refusal]
    meaning: >-
      Playbook `take_over` must restart the only node, so the database would be unavailable for a few seconds.

  writes-at-risk:
    severity: [refusal]
    meaning: >-
      Playbook `recover` started nothing, because fewer than a majority of the nodes are reachable and have data. The
      missing nodes may hold acknowledged writes that no other node has.
    remedy: >-
      Bring the missing hosts back, and run the playbook again. If their data is permanently lost, restore a backup
      on all hosts, or continue from the remaining data with the commands in the message. Both can lose the latest
      writes.

  writes-stop:
    severity: [refusal]
    meaning: >-
      Playbook `scale` or `replace` needs steps during which the cluster can lose no other node, or writes stop. The
      message lists these steps.

  written-after-delete:
    severity: [refusal, upgrade-notice]
    meaning: >-
      Some streams got new events after a hard delete, which an index of 3.x allows from 4.0 on. When the index is
      rebuilt, they are deleted again, with the new events.
    remedy: >-
      Copy the new events to streams with other names. To accept the loss, add `-e accept_loss=written-after-delete`.

  wrong-name:
    severity: [refusal]
    meaning: >-
      The value of `take_over_changes` or `take_over_back` is not the name of this cluster.

  wrong-option:
    severity: [inventory]
    meaning: >-
      A server option has a value that is not valid, or cannot be used in a configuration file or with this collection.
      For an inventory variable, the code is [wrong-value].

  wrong-value:
    severity: [inventory]
    meaning: >-
      An `eventstore_` variable has a wrong type or value, or is needed and cannot be derived, as can happen with
      `eventstore_int_ip`. For a server option, the code is [wrong-option].
    remedy: >-
      Set the variable that the message names. `ansible-doc -t role eventstore.cluster.preflight` describes all
      variables.
