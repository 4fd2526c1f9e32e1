# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - Some runs that would lose events or fill a disk are now refused, and ``site`` removes the timers of schedules that
    the inventory no longer sets. The porting guide lists these changes.
bugfixes:
  - repair - up to 23.6, the first part of a batch was kept if its rest was in a missing active chunk.
  - es_backup - an old backup that another program reads, such as rsync, now stays until a later run. Before, it lost
    its name, and this and all further backups failed while the program had a file of it open.
  - backup, move_data - a chunk file with the header of an earlier chunk no longer makes the run read the same chunks
    endlessly. A backup reports that file.
  - site - the first run warns instead of failing if ``eventstore_users`` uses an undefined variable, as in a run without
    the vault.
  - users, definitions - a run succeeds if the administrator already has the new password that ``eventstore_users`` lists,
    as after the first ``site``.
  - A ``ServerAliveInterval`` in ``~/.ssh/config`` is no longer overridden.
  - Extra variables that only resemble an option, such as ``upgrade_rollback=false``, ``recovery_time=4h`` or ``check=smoke``,
    get a warning instead of stopping the playbook.
  - adopt - keeps the values of sections as the server reads them. Before, ``no`` became ``false`` and ``0123`` became
    ``83``, and settings such as ``Archive:Enabled`` in one line were left out.
  - 'All modules and the built-in manager read configuration files in every encoding that the server reads: UTF-8, UTF-16
    and UTF-32 with a byte order mark, and UTF-8 with invalid bytes. ``es_config`` keeps such bytes in the lines that
    it does not change.'
  - es_projection - refuse ``max_write_batch_length`` 0, with which a projection never emits, and warn of a ``pending_events_threshold``
    below 2.
  - es_projection - ``/*``, ``//`` or ``fromAll(`` in a string no longer changes whether a new query needs a reset.
  - status - find parked messages on 20.x, a subscription that delivers nothing although events arrive, and a projection
    that stays ``Paused`` or ``StateLoaded`` with empty buffers.
  - Reading gossip needs any user, not a member of ``$ops`` or ``$admins`` as the documentation and an error said.
  - restore - a write error of the data disk names that disk, and no longer marks intact backups as failed.
  - restore - data with a bad sector in a checkpoint or in the first chunk can be replaced.
  - backup - a bad sector anywhere in a needed file names the file, and the next node is backed up. If only the index
    is unreadable, the log is still backed up.
  - backup - a full or read-only data disk causes a warning instead of a failure, and old backups are still removed.
  - backup - a node in which ``verify_data`` has found corruption is the last choice, even if the files would be linked
    to an earlier backup.
  - backup - an unreadable ``backup.json`` causes a warning, and no longer stops all backups and restores.
  - backup, restore, move_data - the checksum of complete encrypted chunks is checked.
  - backup, move_data - with an archive, a gap between local chunks is not taken for corruption, and does not make a
    move copy the whole log while the node is stopped.
  - backup - the notes about a backup, and the removal of old backups, survive a power cut. A cut during a removal no
    longer leaves part of a backup under its name.
  - restore - an unreadable index is rebuilt, and files from another host keep their owner after a power cut.
  - restore - the empty rest of the active chunk counts towards the reserve again, as in 2.3.0, so that a restore needs
    256 MiB less.
  - es_fence - no longer fails with a syntax error on hosts with Python 3.9.
  - restore and promote playbooks - a log in which no epoch can be found is reported as of unknown origin, and no longer
    as another database.
  - restore playbook - the backup of a host whose name contains ``-cut-`` is no longer described as cut at a point.
  - The manual lists the commit of each release. The ``git log`` command that it gave also listed commits that are not
    releases.
  - take_over, es_distribution - software copied with ``copy_of`` is on the disk before it counts as installed. A copy
    whose program a power cut has emptied is made again.
  - inspect - an export is on the disk when the task ends.
  - es_config - the backup of a file, and its new mode and owner, are on the disk when the task ends.
  - es_distribution - an I/O error names the archive or the source if it cannot be read, and the target if it cannot
    be written.
  - backup - a backup to the node's own disk delays its writes less.
  - inspect - the warning about a scavenge also appears if the whole time range was erased.
  - promote - a fence keeps a host name that was only the common name of a certificate, and warns if it changes the CA.
    Firewall chains with ``log`` or ``counter`` in their names are read correctly.
  - es_config - a file that gets its first secret stays readable for the account that owns the data directory.
  - promote - the events that only the old site has are also counted after an interrupted failback, after ``start_empty``,
    and with a wrong clock.
  - restore - a run is refused before it copies anything if the rebuilt index would fill a disk, or if relayed files
    do not fit on the controller.
  - restore - a run that finds corruption or too little space while it stages files removes them from all hosts.
  - restore, clone - a backup that lacks an index table is restored without its index instead of being refused.
  - promote - a returning node that has to copy the whole log is not started if that would fill its disk.
  - restore - a node with a corrupt chunk keeps its other scavenged chunks. Downloads and long index rewinds show their
    progress.
  - scale - a removed read-only replica is not mistaken for a voter that may return.
  - status - a frozen first host no longer delays the result by another 20 s.
  - repair playbook - fail with a clear message if the controller cannot store or read the state of the run, as on a
    full disk.
  - repair playbook - a log can now be cut on a file system that cannot allocate space in advance.
  - restore, clone - ``backup_name=latest`` is refused, with both names, if the newest backup is encrypted and may be
    that of a new, empty cluster.
  - site - removing the schedule of a job that has failed ends its alert.
  - restore - the preview warns if ``restore_until`` takes a log that an earlier restore had replaced by that time, as
    after ``restore_discard``.
  - restore - a corrupt time in one backup or node no longer makes ``restore_until`` refuse with ``time-ambiguous``,
    or cut one write too early, when another log is intact.
  - es_restore_step - no data are deleted or replaced once a host has refused to stage its files, also if the playbook
    is a copy of ``restore`` from release 2.4.0.
  - restore - if a scavenge replaces the chunks that a restore was about to use, the error says so, with the code ``restore-scavenged``.
    It was reported as ``restore-corrupt``, with the advice to check the disk.
  - backups - a span of time includes its last event. Its end can have a fraction of a second.
  - restore - a backup that only the controller had is copied to one host afterwards, where there is room, so that ``backup_verify``
    works as in 2.3.0.
  - restore - a run fails if the controller cannot store a refusal or a decision between two tasks, instead of going
    on without it.
  - restore - an index directory behind a link is refused before the preview, and ``site`` and ``backup`` warn of it.
  - restore - no task reports that it has stopped services when it has only checked that it could.
  - restore - a ``before-restore-TIME`` without data is removed, as after ``restore_discard``.
  - restore - the advice about passwords says when ``users`` needs the former password. The preview lists the deletions
    that are applied again whichever host has them, and no longer overstates the log that has to be indexed.
  - site - a changed schedule no longer starts its job at once.
  - site - removes the timers also if the last schedule was deleted from the inventory, and stops the jobs of removed
    schedules. Roles and other playbooks leave the timers of an inventory without any schedule, with a warning.
  - site - the timers, the program that they run and the exporter's configuration survive a power cut right after the
    run.
  - scavenge - ``scavenge_stop=true`` also stops the scheduled jobs that wait for their turn, and reaches the other nodes
    if one is down. A run of the playbook whose scavenge is stopped fails instead of going on with the next node.
  - scavenge - the progress no longer presents the server's reads as a share of the log, and the result says why a log
    has grown.
  - scheduled jobs - a boot no longer restarts a job that an operator has stopped while it ran, or whose timer is stopped.
  - scheduled jobs - a run in the hour that daylight saving time skips is also made up with systemd 239, as on RHEL 8.
  - users - asks for ``site`` after a change of the password that scheduled scavenges use. A job whose password is refused
    says so too.
  - Subscriptions are checked before the first node of ``rolling_restart``, ``rolling_upgrade``, ``patch``, ``move_data``
    and ``take_over`` is stopped, and before each resignation. ``restore`` warns of the groups that may skip restored
    events.
  - A failure in the leader's turn no longer ends with ``'ansible_failed_task' is undefined``, or counts the other hosts
    as failed.
  - The timeline of a rolling restart shows the elections of a switchover.
  - es_service - lets systemd read a unit that an interrupted run has written, instead of going on with the former one.
  - es_service - reads the newest lines of the journal on RHEL 8. Before, a failed start had no reason there, and an
    exit to truncate the log made the start fail.
  - es_service - when the kernel kills one node of 3.x to 5.x for lack of memory, systemd no longer stops its manager
    and the other nodes of the host. The next ``site`` changes the unit, which requires no restart.
  - es_service - ``systemctl reload`` of a node no longer needs ``/bin/kill``. This change of the unit requires no restart
    either.
  - es_service - says when a node was stopped by SIGTERM during its start.
  - verify_data, repair - a file that the disk or its file system cannot read is reported or replaced, and no longer
    ends the run. This includes checkpoints. A full or failing disk during a repair is named as the cause.
  - verify_data, repair - the Bloom filter of a node that missed a scavenge, or of a table that a restore has trimmed,
    is no longer called corrupt. The next ``verify_data`` clears such findings. It also says how much it has compared.
  - status - known corruption is still reported after the data directory was copied, as with ``cp -a``. A node whose
    corrupt file was replaced by hand counts as not verified.
  - verify_data, repair - the checksums of complete encrypted chunks are verified, and a corrupt one is replaced from
    a backup that has the same file.
  - verify_data - a gap between the local chunks of a node with an archive is no longer called a missing chunk.
  - repair - on a running single node, it asks for ``stop_cluster`` before it transfers any file.
  - repair - it no longer exits with 0 if a repaired node has dropped out of the cluster again.
  - repair - a power cut during the exchange could lose a new index table, and the next run then failed.
  - clone - on a file system without hard links, a backup whose chunk fails its checksum is marked as failed, and is
    not chosen again.
known_issues:
  - The backup repository, continuous backup, ``backup_import`` and most fixes of this release have run only against
    a stand-in for the server and recorded logs. Rehearse a restore before you rely on them.
major_changes:
  - backup - with ``eventstore_backup_repository``, the timer and the playbook upload backups to an encrypted repository
    on any storage that rclone supports. Each file is stored once, an interrupted upload resumes, and the hosts need
    no room for a local copy. ``site`` installs rclone and checks the access.
  - 'Data loss fixed in ``es_certificates``: it no longer removes the certificate and key that it has just installed
    if the parent directory is reached through a link, nor those of a neighbouring directory whose name begins with the
    same name and a hyphen.'
  - 'Data loss fixed in ``adopt`` and ``take_over``: they no longer drop the sections of a configuration file, such as
    ``Authorization`` or ``Licensing``, that has a TAB before a comment, a letter in Windows-1252, or is in UTF-16. Both
    now fail if the file of a running server is missing or cannot be parsed. If you took over such a cluster with an
    earlier release, compare the package''s file with the inventory.'
  - 'Data loss fixed in ``move_data``: after a power cut, a copy that has ``writer.chk`` is complete, and the next run
    trusts no partly written file.'
  - 'Data loss fixed in ``restore`` and ``promote``: where two logs part in the last bytes of a chunk, an event that
    only the old log has is no longer taken for a shared one. A restore could keep its index entry, and a returning node
    could keep the event, or a chunk that lacks the leader''s last records.'
  - 'Data loss fixed: a power cut right after a playbook no longer undoes its work. Before, a released hold or a finished
    restore could come back and keep the node down, a service could lose its start at boot, and removed data, versions,
    keys and configuration files could return.'
  - 'Data loss fixed in ``scavenge``: undone deletions are also protected if the undo set ``$maxCount`` or ``$maxAge``
    to 0, and in streams such as parked messages and projection results. These events could be lost.'
  - 'Data loss fixed in ``restore``: after a clock jump, neither ``restore_until`` nor ``backup_name=latest`` selects
    a discarded history.'
  - 'Data loss fixed in ``repair``: without quorum, a torn log is no longer cut just because a read-only replica has
    its end. The voters could then elect a leader without these events. Start the other voters, or accept the loss with
    ``repair_discard``.'
  - 'Data loss fixed in ``restore``: a node whose log ended with the last record of a chunk kept that chunk without its
    footer, so that its restored log was corrupt.'
  - 'Data loss fixed in ``repair``: up to 23.6, a torn batch that began in a chunk which was replaced by a scavenged
    copy left a corrupt log. Such a repair is now refused.'
  - 'Data loss fixed in ``restore``: a backup that a wrong clock has dated in the future no longer passes for proof that
    nothing was written before ``restore_until``.'
  - 'Data loss fixed in ``restore``: if a run was killed while it exchanged the files, and the next run asked for something
    else, the data of the first passed for the cluster''s original history. A restore to a time could then take them
    for its source, and lack events.'
  - 'Data loss fixed in ``restore``: after an interrupted restore, ``restore_discard`` could delete the data of a node
    and then find too little space.'
  - 'Data loss fixed in ``restore``: ``restore_until`` no longer takes the log from before an earlier restore if only
    a corrupt log has that time.'
  - 'Data loss fixed in ``restore``: the time in the name ``before-restore-TIME`` is refused as ``restore_until`` if
    that log goes on after it. Going forward to it left out the events that were written while the earlier restore prepared
    its files.'
  - 'Data loss fixed in ``site``: it refuses to give a stopped single node the configuration of a cluster, or a stopped
    member of a cluster that of a single node. Either could lose acknowledged events.'
  - 'Data loss fixed: the check before an election let persistent subscriptions lose events. It now also refuses a group
    on ``$all`` whose events have no consumer or get no acknowledgement, and a group with a backlog that starts at the
    end and has no checkpoint. It names the groups that can miss an event even without a backlog.'
  - 'Data loss fixed in ``repair``: before 24.6, a scavenged chunk that the node had replicated could be replaced by
    an unscavenged copy, which brought erased events back.'
minor_changes:
  - backup_import - new playbook that turns a disk snapshot or a plain copy of a data directory into an ordinary backup.
  - es_backup - add the options ``repository`` and ``local``.
  - clean_logs, move_leader, renew_certificates, scavenge - always end by saying what they did. So do the dry runs of
    ``adopt``, ``backup``, ``backup_verify``, ``clone``, ``full_stop_upgrade``, ``promote``, ``repair``, ``replace``,
    ``restore`` and ``scale``.
  - 'site - ``eventstore_first_passwords: false`` leaves the passwords of a new cluster to the ``users`` playbook.'
  - es_projection - ``engine_version`` creates a projection on the second engine of 26.1. The module warns if such a
    projection would be created again on the first.
  - With ``eventstore_continuous_backup``, the leader's host uploads the committed log to the backup repository every
    few seconds, so that losing every host loses only the events since the last upload. It needs version 24.10 or later.
  - backup, scavenge - with ``-v``, the playbooks say why a node was chosen or passed over, and which files were linked,
    copied or transferred. Scheduled jobs write the same to the journal, and also why they had nothing to do.
  - es_preflight - the problem ``dns-missing`` has the key ``subject``, with the address that lacks a record.
  - The manual is about 30 % shorter. Tasks start with their command and its output, rare cases are on one reference
    page, and the README links to the commands for an incident. Thirteen short guides became sections of other pages,
    and keep their labels.
  - Messages, task names and tables use the words of the manual, host, restart lock and corrupt, instead of machine,
    lease and damaged. Problem codes, variables, return values and metrics keep their names. Adapt scripts that match
    the text of a message or the name of a task.
  - Checksums may be given as the whole line that ``sha256sum`` prints, or as the bare digits.
  - The playbooks accept any letter case in variables with choices, such as ``eventstore_discovery`` and ``eventstore_tls``.
  - KurrentDB 26.2.3 is the newest known release.
  - restore - ``restore_until`` and the failback of ``promote`` keep the scavenged chunks and the index of servers before
    22.10, and need no backup, for points after a scavenge by this release.
  - restore - ``restore_discard`` deletes only the old index if only the rebuilt one does not fit.
  - repair playbook - with ``-v``, say why each copy of a corrupt file was chosen or passed over, and why the log may
    be cut.
  - HTML report - the banner says whether the cluster is healthy or what is wrong, and whether it accepts writes. What
    was not checked stands next to it. Failures come before the nodes, and warnings after them.
  - verify_data, backups - write an HTML report with ``-e eventstore_report=FILE.html``. That of ``backups`` has a timeline
    of what can be restored.
  - site - for Linux hosts that are not deployed yet, ``--diff`` shows the configuration of the first host and a summary
    of the other new files. With ``-v`` or a JSON callback it shows the full diff, as before.
  - status - a host that is off is shown as one problem, ``machine-unreachable``. The fact ``es_gossip`` still has its
    symptoms. The line "Last verification" is now "Last backup verification".
  - restore, clone, backups - ``repository_as_of`` reads a versioned bucket as it was at a given time.
  - site - refuses hosts that do not share the backup repository. One that is gone or replaced is given up only with
    ``new_repository``.
  - backup_import - the repository and ``eventstore_backup_send`` get the imported backup.
  - Backups and segments in the repository expire after ``eventstore_backup_keep_days``. The last intact backup of a
    database always stays.
  - The playbook ``backup_verify`` also checks the repository, and ``eventstore_backup_verify_schedule`` does so on a
    timer.
  - With continuous backup, ``status``, a metric, an alert and the dashboard show how many seconds of events the loss
    of all hosts would cost.
  - site, scale, replace - a run that leaves hosts out begins no backup repository, a host remembers its repository when
    the storage's key changes, and a change of ``eventstore_backup_repository`` warns of the backups that stay behind.
  - restore - with ``-v``, the playbook says why it begins or resumes a restore, why each log and host is or is not a
    source, and why each node keeps or copies each kind of file.
  - restore, clone, backups - the backup repository is one more source. ``backup_name=latest`` goes on to the last segment
    of a continuous backup, and each host downloads only the files that it lacks. ``restore_until`` uses the segments
    if no local log has the point.
  - repair - downloads a corrupt chunk from the backup repository if no host has a usable copy.
  - restore, clone - a restore of three hosts prints fewer than 80 lines instead of about 150, because the steps share
    a few tasks. With fewer forks than hosts, each step still has a task of its own. ``ANSIBLE_TASK_TIMEOUT`` now has
    to allow for the copying, the stop and the start together.
  - restore - each run ends with the command that undoes it, or says why there is none. ``restore_until=before-restore-TIME``
    restores the longest log that a restore has set aside.
  - restore - the preview says when the log that is cut goes on after the point.
  - restore - the preview warns if an earlier restore may have left out events from just before the time in ``restore_until``.
  - scale - converts a single node to a cluster of three and back, from 20.6 on, with one restart and without losing
    an acknowledged write. ``upgrade_plan`` mentions this as a way to run 26.2 without a licence.
  - status - lists each scheduled job that will not run as the inventory says (``job-mismatch``), such as one with a
    stopped timer, another schedule or an outdated password. This does not change the exit code.
  - site - starts timers that were stopped, and warns about a schedule whose time never comes.
  - es_scavenge - ``state=stopped`` also stops the scheduled job of the machine (new option ``job``).
  - site - a run that changes nothing is faster, and no longer waits a second for the cluster to settle.
  - The controller keeps packed modules in the collection's ``__pycache__``, which makes every playbook faster from its
    second run on.
  - repair - it ends by saying which files it replaced, from where, and where the originals are.
release_summary: This release fixes bugs that could lose data, which are listed first. A cluster can now be rebuilt after
  the loss of every host, from an encrypted backup repository with continuous backup. It also imports snapshots, and
  converts between one node and three. Read the porting guide before you update.
