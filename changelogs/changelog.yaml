ancestor: null
releases:
  1.0.0:
    changes:
      release_summary: The first release.
    fragments:
    - 1.0.0.yml
    modules:
    - description: Write the configuration files of Event Store servers
      name: es_config
      namespace: ''
    - description: Unpack a version of the Event Store software next to the others
      name: es_distribution
      namespace: ''
    - description: Query all servers of a cluster and report whether it has quorum
      name: es_gossip_facts
      namespace: ''
    - description: Internal - Check that a machine can run its part of an Event Store
        cluster
      name: es_preflight
      namespace: ''
    - description: Start, stop, install and check the service of a manager or of a
        node
      name: es_service
      namespace: ''
    - description: Reserve the URLs of managers and nodes on Windows
      name: es_urlacl
      namespace: ''
    - description: Write the watchdog file of an Event Store manager
      name: es_watchdog
      namespace: ''
    plugins:
      filter:
      - description: Internal - List the configuration files of one machine
        name: es_files
        namespace: null
      - description: Plan an Event Store cluster from the inventory
        name: es_plan
        namespace: null
      - description: Internal - Format problems as text
        name: es_problems
        namespace: null
      - description: Internal - Decide in which order to start a cluster without quorum
        name: es_recovery
        namespace: null
      - description: Internal - Format the state of a cluster as a table
        name: es_table
        namespace: null
      - description: Internal - Plan the upgrade of a running cluster
        name: es_upgrade_plan
        namespace: null
      - description: Internal - Report the state of each machine in an interrupted
          upgrade
        name: es_upgrade_stand
        namespace: null
      lookup:
      - description: Build the built-in manager and return its path
        name: es_manager
        namespace: null
    release_date: '2026-11-23'
  2.0.0:
    changes:
      breaking_changes:
      - Roles ``manager`` and ``database`` have only the entry point ``main``, and
        register ``services_results`` in place of ``manager_service`` and ``database_services``;
        use role ``services``. Role ``preflight`` has no entry point ``version``,
        and ``preflight_group`` is ``eventstore_inventory_group``. Role ``rolling``
        needs its entry point ``check`` first, and makes no group ``rolling_last``.
        2.1.0 restores all of these.
      - The manager keeps its state file in ``eventstore_run_dir/SERVICE/``, and units
        are new. Running servers need one rolling restart.
      - The playbooks include tasks of the roles, not their entry points.
      - es_gossip_facts - a task that fails returns the facts only with ``-vvv``.
        2.1.0 returns them again.
      - es_plan - ``hosts`` no longer have ``int_ip`` and ``ext_ip``; use ``options``
        or ``endpoints``. ``run_dir`` of a Windows machine is empty, not null.
      - es_plan, es_preflight - the ``text`` of a problem no longer begins with the
        machine. Print ``where`` too, or use the filter ``es_problems``.
      - status - exits with code 2 if the cluster is not healthy. A job that only
        shows the cluster needs ``-e status_fail=false``.
      major_changes:
      - Clusters of EventStoreDB 20.6 to 24.10 and KurrentDB 25.0 to 26.1 are deployed
        and upgraded, with TLS or with ``eventstore_tls=insecure``. New variables
        are ``eventstore_certificates``, ``eventstore_node_port``, ``eventstore_replication_port``,
        ``eventstore_advertise_host`` and ``eventstore_role``.
      - Role ``services`` writes, starts, stops, restarts and removes the services
        of a machine, with managers or without.
      - Windows hosts are managed over winrm, psrp and ssh, without Python - managers
        of 3.x to 5.x, and nodes of 24.10.6, 25.1.0 and later. This was not run on
        real Windows.
      - backup, backup_prove, restore - new playbooks, which back up a running node,
        verify a backup, and restore all nodes or one.
      - certificates, renew_certificates - new playbooks and the role ``certificates``,
        which check, install and renew certificates without a restart, and can create
        a CA.
      - full_stop_upgrade - new playbook for upgrades that stop all nodes, such as
        from 5.x to 20.6, and for switching TLS on or off.
      - scale, replace - new playbooks, which add, remove and replace machines without
        the risk of a split brain.
      release_summary: 'Support for EventStoreDB 20.6 to 24.10, KurrentDB 25.0 to
        26.1 and Windows hosts. New playbooks for certificates, backups, users, scavenges,
        scaling and full stop upgrades. A node is never started without the data that
        it had.


        For all bugfixes and minor changes, run ``git show ddf2cb33:changelogs/changelog.yaml``.'
      security_fixes:
      - Secret options, variables and arguments no longer appear in results, loop
        items or logs, also with ansible-core 2.22, and on the command line of a running
        process.
      - es_config, es_watchdog, es_distribution, es_service - as root, follow no links
        and trust no pid files of other users. The configuration directory belongs
        to root, and the service's account can write only to ``run_dir/NAME``.
      - es_distribution - refuses a ``url`` with a user or a password, and does not
        show it.
      - es_service - reads from the running processes which nodes a stop affects,
        and their ``ClusterSize``. A wrong ``kind``, ``config`` or ``executable``
        no longer bypasses the checks.
      - manager - grants the lease only to the cluster's machines and to ``EVENTSTORE_LEASE_CLIENTS``.
        Only the owner's secret renews or releases it.
      - manager - lists a member only after it has answered at its own address, so
        forged gossip is not passed on.
    fragments:
    - 2.0.0.yml
    modules:
    - description: Copy the data of a running node
      name: es_backup
      namespace: ''
    - description: Internal - Verify a backup by starting a node with it
      name: es_backup_proof
      namespace: ''
    - description: Write a new event and read it from every node
      name: es_canary
      namespace: ''
    - description: Internal - Install the certificates of a node on its machine
      name: es_certificates
      namespace: ''
    - description: Internal - Collect logs and diagnostics into one archive on the
        controller
      name: es_collect
      namespace: ''
    - description: Internal - Remove the data of Event Store database nodes
      name: es_data
      namespace: ''
    - description: Internal - Compare the options of running nodes with the plan
      name: es_drift
      namespace: ''
    - description: Make another node the leader (switchover)
      name: es_master
      namespace: ''
    - description: Internal - Show the state of a cluster, and write it as an HTML
        report
      name: es_report
      namespace: ''
    - description: Internal - Replace the data of a stopped node with a backup
      name: es_restore
      namespace: ''
    - description: Scavenge a node, and wait until it is done
      name: es_scavenge
      namespace: ''
    - description: Internal - Read how the Event Store servers of a machine were started
      name: es_servers
      namespace: ''
    - description: Manage the users of a cluster and replace the default passwords
      name: es_user
      namespace: ''
    plugins:
      filter:
      - description: Internal - Make an inventory for a cluster that runs already
        name: es_adopt
        namespace: null
      - description: Internal - Choose the node to back up
        name: es_backup_node
        namespace: null
      - description: Internal - Format the certificates of a cluster as a table
        name: es_certificate_table
        namespace: null
      - description: Internal - Check the inventory group and the hosts of a play
        name: es_group_problems
        namespace: null
      - description: Internal - Say why nothing may be changed on the machines of
          a cluster
        name: es_machine_problems
        namespace: null
      - description: Internal - Format advice about machines
        name: es_notes
        namespace: null
      - description: Internal - Say on which machines a play succeeded
        name: es_outcome
        namespace: null
      - description: Internal - Plan a rolling restart
        name: es_roll
        namespace: null
      - description: Internal - Plan the cluster as it runs before a full stop upgrade
        name: es_running_plan
        namespace: null
      - description: Internal - List the services of one machine
        name: es_services
        namespace: null
      - description: Internal - Plan the next step of a cluster that grows or shrinks
        name: es_steps
        namespace: null
      - description: Internal - Summarize a play
        name: es_summary
        namespace: null
      - description: Internal - Check whether an upgrade may begin
        name: es_upgrade_check
        namespace: null
      - description: Internal - Report the state of each machine in an interrupted
          upgrade
        name: es_upgrade_status
        namespace: null
      inventory:
      - description: Inventory from a running Event Store cluster
        name: gossip
        namespace: null
    release_date: '2026-12-24'
  2.1.0:
    changes:
      breaking_changes:
      - Windows - nodes run as LOCAL SERVICE from their next restart by a playbook.
        To keep the previous account, set ``eventstore_user`` to ``LocalSystem``.
      - Without ``eventstore_version``, 3.4.0 is taken with a warning. New machines
        are then refused if they have no archive, or one that names another version.
      - patch, move_data, restore, clone, full_stop_upgrade - nodes that a killed
        or failed run has stopped stay stopped. Run the playbook again, or ``start``
        with ``-e release_hold=<host>``. The rollback of a full stop upgrade needs
        that too.
      - remove, es_data - delete only the files of a database. Other files stay and
        are listed, and a directory that the node has not used is refused.
      - restore, clone - an interrupted run is continued. To restore a backup again
        after its restore has finished, add ``-e restore_again=<cluster name>``.
      - site - a first deployment with ``--limit`` on some of the machines is refused
        (``start-empty``), because the others may have data that new nodes would outvote.
        Deploy all machines, or add ``-e new_cluster=<cluster name>``. A play with
        ``serial`` works.
      - site - refuses to change an option that all nodes must change together, such
        as an internal port, while nodes run (``changes-together``), because a crash
        would start one node alone with the new value. Run ``stop``, then ``site``.
      - site - writes new systemd units, so one restart is pending after the update.
        Run ``site``, then ``rolling_restart``.
      deprecated_features:
      - Roles ``manager`` and ``database`` - use role ``services`` in place of the
        entry points ``start``, ``stop``, ``restart``, ``write``, ``upgrade`` and
        ``remove``, and ``services_results`` in place of ``manager_service`` and ``database_services``.
      - es_upgrade_stand - use es_upgrade_status.
      - preflight - use ``eventstore_inventory_group`` in place of ``preflight_group``,
        and the entry point ``last`` in place of ``version``.
      major_changes:
      - Playbooks need only ssh to Linux machines, also through a jump host and with
        host names alone. See ``eventstore_query_from`` and ``examples/production``.
      - '``eventstore_backup_schedule``, ``eventstore_scavenge_schedule`` and ``eventstore_certificates_schedule``
        run these jobs without a controller. ``eventstore_backup_send`` and ``eventstore_backup_receive``
        copy backups to and from other storage.'
      - clone, move_data, backups - new playbooks, which restore a backup on another
        cluster, move data to another disk, and list backups.
      - definitions - new playbook, which sets users, projections, persistent subscriptions
        and the default ACL from the inventory.
      - patch - new playbook, which installs the updates of the operating system and
        reboots one machine at a time.
      - take_over - new playbook, which takes over a cluster from the vendor's package
        or from your own units, one machine at a time, and can roll back.
      release_summary: 'Take over a running cluster from the vendor''s package, without
        downtime (``take_over``).

        Patch and reboot hosts, move data, clone a cluster, and define projections,
        subscriptions and ACLs (``patch``, ``move_data``, ``clone``, ``definitions``).

        Schedule backups, scavenges and certificate reloads on the machines.

        Work through a jump host, upgrade on Windows, and deploy KurrentDB 26.2.

        Several fixes prevent a loss of data; read the breaking changes before you
        update.


        For all bugfixes and minor changes, run ``git show 7e990bf9:changelogs/changelog.yaml``.'
      security_fixes:
      - backup - ``-vvv`` no longer prints the data of a backup that goes through
        the controller.
      - es_config - masks passwords with spaces on a server's command line, and secrets
        of unknown options in an existing file.
      - es_servers, es_collect, adopt, support_bundle, fetch_logs - mask licence keys,
        tokens, connection strings and headers in the sections of plugins.
    fragments:
    - 2.1.0.yml
    modules:
    - description: Internal \- List the backups of a machine, and the results of its
        scheduled jobs
      name: es_backup_info
      namespace: ''
    - description: Internal \- Download a backup to a machine with a shell command
      name: es_backup_receive
      namespace: ''
    - description: Internal \- Prepare a backup of one cluster for another cluster
      name: es_clone
      namespace: ''
    - description: Set the default ACL of streams
      name: es_default_acl
      namespace: ''
    - description: Internal \- Set users, the default ACL, projections and subscriptions
        together
      name: es_definitions
      namespace: ''
    - description: Internal \- Find full disks and faulted projections
      name: es_health
      namespace: ''
    - description: Internal \- Report which scheduled jobs have failed
      name: es_jobs
      namespace: ''
    - description: Internal \- Bring one machine to the plan of its cluster
      name: es_machine
      namespace: ''
    - description: Internal \- Copy the data of database nodes to their planned directories
      name: es_move_data
      namespace: ''
    - description: Internal \- Install the updates of the operating system, and report
        whether to reboot
      name: es_patch
      namespace: ''
    - description: Manage the projections of a cluster
      name: es_projection
      namespace: ''
    - description: Manage the persistent subscriptions of a cluster
      name: es_subscription
      namespace: ''
    - description: Internal \- Let a machine run backups and scavenges on a schedule
      name: es_timers
      namespace: ''
    plugins:
      filter:
      - description: Internal \- Check that a playbook can run on the platforms of
          its machines
        name: es_plan_for
        namespace: null
      - description: Internal \- Decide whether a restore begins, continues or was
          done before
        name: es_restore_step
        namespace: null
      - description: Internal \- Plan how to take over a cluster from the vendor's
          package
        name: es_take_over
        namespace: null
    release_date: '2026-12-26'
  2.10.0:
    changes:
      bugfixes:
      - '**If you have already upgraded a cluster from 3.x, rebuild its indexes.**
        For one host after the other, run ``stop --limit HOST``, delete the file ``indexmap``
        in the node''s index directory, run ``start --limit HOST``, and wait until
        ``status`` shows the node in sync. Events that were appended to a hard-deleted
        stream since are hidden afterwards. See "Rebuilding the indexes" in the upgrade
        guide.'
      - The examples of a condition for followers could run on the leader if the inventory
        did not tell the nodes' hosts, and failed in a cluster without a leader. If
        you have copied ``master.host != inventory_hostname``, replace it with the
        condition in the README.
      - Use ``ansible_shell_type`` and ``ansible_shell_executable`` of a host also
        where a task of another host logs in to it.
      - adopt - an inventory with a variable that must be corrected lacked the servers'
        other options. Problems of the plan are now those of the finished inventory,
        with their remedies. A stopped manager on Windows is reported, and no longer
        left out.
      - adopt - for managers on Windows, the inventory could lack options, a default
        ``Db``, or nodes at a second address, and ``site`` then removed them. It now
        has the options from files, system variables, watchdog lines and defaults,
        however their paths are spelled.
      - backup_import - a later copy of the same log was stored in full again. Imports
        now share their complete chunks as hard links.
      - es_config - accept the section ``LdapsAuth`` before 24.6, and do not warn
        that the server skips it.
      - 'es_gossip_facts, es_service - ask the nodes that a manager lists at their
        internal address if they have ``GossipOnExt: false``. Before, a healthy cluster
        seemed to have lost its quorum.'
      - es_preflight - on Windows, it now returns ``unreached_peers``, ``absent_user``,
        ``absent_group`` and ``absent_home``, as documented.
      - es_service - ``reloaded`` accepts a new CA or common name under ``serial``
        again. A refusal says that the node would load the files at its next start,
        and prints the command that reloads all nodes.
      - es_service - ``started`` only warns of a node that ran before the play and
        makes no progress, so that a later task can repair it.
      - es_service - a leader whose data were copied to another directory is no longer
        stopped for having another database.
      - es_service - a node that becomes a cluster of one is also stopped if its start
        script writes the configuration.
      - es_service - a property that ``systemctl set-property`` has set is no longer
        reported as a pending restart.
      - es_service - a rolling restart fails once a majority of the nodes has restarted
        without finding a leader.
      - es_service - a single node is restarted if it hangs and its configuration
        has changed, or if it uses the Kontrol Plane.
      - es_service - after a rollback, the error no longer says that the failed version
        "was left running".
      - es_service - do not take a manager's node for a single one while gossip lists
        it as a live member of a cluster.
      - es_service - on Linux, a node whose data were last used by another version
        now rebuilds an index that it would misread, also outside an upgrade. Examples
        are a start with ``preflight_last_version``, and a data directory that was
        copied back from before an upgrade.
      - es_service - on Windows, a restart no longer changes the start type "Automatic"
        to "Automatic (Delayed Start)".
      - es_service - on Windows, accept relative paths in ``WatchdogConfig`` and in
        the watchdog file.
      - es_service - on Windows, read the options in the system's environment variables
        and in the watchdog file. With ``ClusterSize`` in a variable, all nodes could
        be stopped without a quorum check.
      - es_service - on Windows, refuse a restart with one address for two listeners,
        as on Linux.
      - es_service - on Windows, refuse a restart with which a node would leave the
        database that it has open. Before, the first restart of a service that was
        set up by hand could start an empty database.
      - es_service - on Windows, refuse a stop while a dependent service runs, and
        restore the start type after a failed stop. Before, the service kept running,
        but was disabled.
      - es_service - the wait for a starting node now counts processor time as progress,
        and goes on when the node restarts to truncate its log. On a slow host, ``restore``
        and the upgrades gave up on a node that was indexing cached chunks. A switchover
        also waits longer for a node that it sees restart.
      - es_service - without ``executable``, a task could succeed on an empty database,
        which accepts the default password. It now recognises a database by its content,
        and fails after a mount over the data or a wrong ``Db``, also if ``stopped``
        or a package has stopped the node.
      - es_service and the playbooks - with systemd 243 to 247, as on Debian 11, a
        node was stopped although systemd would refuse its unit. Newer versions did
        not judge a drop-in that the task was about to write.
      - 'es_service, site - refuse a PKCS #12 file with an RSA key and the root certificate,
        and a PKCS #8 key before 23.6. The node was stopped, and could not start.'
      - es_service, site, rolling_upgrade - refuse a certificate that nodes reject
        from 23.10 on, because it has no subject or its common name is not a valid
        DNS name, such as ``orders_node``. Before 23.10, ``site`` warns with ``certificate-common-name``.
      - es_urlacl - keep the permissions of other accounts that share a URL with ``user``,
        and warn when a URL is taken from an account. The option ``sddl`` still sets
        the exact descriptor.
      - es_watchdog - do not answer a relative path with advice for Windows.
      - full_stop_upgrade - the commands that it prints to go back after a failure
        now work with the inventory of the upgrade. For this, ``start`` and ``site``
        accept ``upgrade_abandon``. The error is plain text, and its commands name
        the inventory.
      - preflight - for running managers on Windows, the advice no longer leads from
        ``no-manager`` to ``take_over``, which cannot replace them.
      - restore - if a server before 22.10 had scavenged a log before its import,
        each later restore to a point rebuilt the index.
      - restore - the restore of an import made each node rebuild its whole index.
        A node now keeps its index for the part of the log that it already has.
      - restore, clone - the index of a backup or of a node's old data was used even
        by a version that misreads it, so that hard-deleted streams of 3.x could come
        back on 4.0. The node now rebuilds such an index.
      - rolling_upgrade - the search of the log before a rollback now shows its progress.
      - rolling_upgrade, full_stop_upgrade - an upgrade from a version before 3.9.3
        could make a subscription group skip one event in silence. The run now names
        the group and the event.
      - rolling_upgrade, full_stop_upgrade - nodes now rebuild their index when they
        leave 3.8 or earlier, when they go from 3.x to 4.0, and before 21.10 or later
        if they still have an index table of 3.8 or earlier. With the old index, 3.9
        and 4.0 could lose streams, hard-deleted streams came back from 4.0 on, and
        22.10 did not start. The dry run estimates the time and the disk space.
      - site - accepts a key file that begins with a byte order mark, as the server
        does.
      - site - on Windows, URL reservations that let the service's account listen
        are kept, and missing ones are made for that account. They were all given
        to LOCAL SERVICE, so that a manager with another account could not start again.
        Such an account can now also run the version that an upgrade installs.
      - site - on Windows, a ``Db`` that would leave the data behind is also refused
        if the node has it from a default, a variable or its watchdog line. An inventory
        that lacks the password of a node's certificate or of its LDAP section is
        refused (``secret-missing``).
      - site - with ``preflight_last_version``, a host that goes back to a version
        with managers loses the stopped service of the newer node. That service started
        at the next boot, and made a second ``full_stop_upgrade`` fail with ``no-quorum``.
      - site, start - on Windows, an inventory of 5.x or earlier was accepted for
        stopped nodes that had been upgraded to a later version, so the old server
        could start on their data. It is now refused, as on Linux.
      - site, start, restore - a drop-in that lets the node write to another directory
        no longer causes ``not-writable-in-unit``. ``restore``, ``repair`` and ``patch``
        make that check before they stop a node.
      - upgrade_plan - the plan did not say that ``insecure`` ends users and ACLs,
        that old TCP clients cannot discover later versions, or that TCP needs a licence
        from 24.2 on. It wrongly said that 24.10 does not start with an index of 3.8
        or older.
      known_issues:
      - backup_verify, migrate - the temporary node runs as root if root owns the
        host's database.
      - migrate - a new cluster of 5.x has no TLS, so the old cluster's password reaches
        it unencrypted. The playbook warns of that.
      - migrate - on real servers, it has run only from 3.4.0 to 5.0.11 on Linux.
        Later versions and Windows have run with a stand-in. Read the result of its
        rehearsal before you switch.
      major_changes:
      - The new playbook ``migrate`` brings a cluster of 3.4 to 5.0, on Linux or Windows,
        to a later version on new Linux hosts in one step. It copies and indexes the
        log while the old cluster runs, rehearses with a trial node, switches with
        a short outage, and can go back.
      minor_changes:
      - The rules for restarts with ``es_service`` now stand in one chapter, "Restarting
        with the handler". The chapter on managers has examples of several nodes on
        one host, and of two network interfaces.
      - Windows - ``eventstore_program_dirs``, ``eventstore_manager_config``, ``eventstore_watchdog_config``,
        ``eventstore_start_at_boot``, and the keys ``config`` and ``arguments`` of
        ``eventstore_nodes`` describe managers that were installed by hand. ``adopt``
        sets them, so such a cluster can be restarted and upgraded without the archive
        of its running version.
      - adopt - with ``eventstore_inventory_group``, the cluster is written as that
        child group of ``eventstore``, so that the file can be used unchanged in an
        inventory with several clusters.
      - es_config - warn of one port for two listeners, and of ``GossipSeed`` while
        ``DiscoverViaDns`` is true.
      - restore, clone - an import that has recorded an earlier server version can
        be restored on any later one. It was refused unless one upgrade led there.
      - rolling_upgrade, full_stop_upgrade - a hop from 5.x or earlier makes the same
        checks. It refuses to begin if events would be lost, unless ``accept_loss``
        has the code of that finding.
      - site - certificates that the collection issues cover ``eventstore_cluster_dns``,
        so that clients can discover the cluster by that name. Existing certificates
        get it at their next renewal.
      - upgrade_plan - for 5.x and earlier, it now reads the log of a follower and
        asks every node. It names the streams, subscription groups, projections and
        TCP clients that later versions treat differently, with the cure, and recommends
        ``migrate``. ``eventstore_report`` writes the full lists as HTML.
      release_summary: This release is for owners of a cluster of 3.4 to 5.0. The
        new playbook ``migrate`` brings such a cluster to a supported server in one
        step, with a way back, and ``adopt`` keeps the settings of managers that were
        installed by hand. If you have upgraded a cluster from 3.x, rebuild its indexes;
        if you have used ``remove``, delete the private keys that it left. Both are
        described below.
      security_fixes:
      - backup_verify - the test node ran as root if root owned the backup's files,
        as after ``cp -r``. It now runs as the owner of the host's data. If only root
        can work in the backup directory, as on an SMB share without ``uid=``, ``backup_verify``
        and ``clone`` use a copy on the data disk.
      - remove - left the node's private key on the host, which gives full access
        to the cluster until its certificate expires, and saved copies of configuration
        files with their secrets. It now deletes them, and names the secrets that
        it keeps because the controller cannot replace them. On hosts that you removed
        earlier, delete ``.certs-*`` and ``*~`` in the configuration directory, by
        default ``/etc/eventstore``.
    fragments:
    - 2.10.0.yml
    - adopt-keeps-everything.yml
    - certificate-forms.yml
    - handler-database.yml
    - index-of-another-version.yml
    - later-imports.yml
    - manual.yml
    - migrate.yml
    - old-index.yml
    - preflight-results.yml
    - remove-secrets.yml
    - upgrade-checks.yml
    - wait-for-indexing.yml
    - way-back-from-the-full-stop.yml
    - windows-by-hand.yml
    modules:
    - description: Internal \- Run one step of the migration to a new cluster
      name: es_migrate
      namespace: ''
    release_date: '2027-01-03'
  2.11.0:
    changes:
      bugfixes:
      - A node that failed in an upgrade was rolled back to 21.10 or earlier under
        a leader that cannot replicate to it. It now stays stopped. ``status`` reports
        a running one as ``cannot-replicate``, and does not count it as in sync.
      - A restore could not go back from 23.10 or later to 22.10 or earlier, and refused
        only after the cluster was stopped. The same held from 20.6 or later back
        to 5.x.
      - An upgrade failed if ``eventstore_environment`` had a variable that only the
        new version knows, such as ``EVENTSTORE_TELEMETRY_OPTOUT``.
      - Nodes of 21.10 and 22.10 no longer show drift in ``QuorumSize``, ``PrepareAckCount``
        and ``CommitAckCount``, which they compute.
      - On a host whose Python is older than 3.9, the playbooks name that Python instead
        of ending with a traceback.
      - The manual's inventory for Windows deploys 26.1.2 instead of 26.1.0, which
        has a published vulnerability. If you copied it, upgrade the server.
      - Up to 5.x too, ``site``, ``start``, ``recover`` and ``repair`` refuse to join
        a node with data and ``ClusterSize`` 1 to a cluster, whose log it could replace.
        ``site`` also refuses to make a stopped member a single node.
      - Windows - a copy over WinRM no longer fails after 1,500 commands, or about
        6 GiB. Variables such as ``EventStore_Run_Projections`` are read in any case.
      - adopt - the directory of the old program no longer enters ``LD_LIBRARY_PATH``
        in the inventory, where it outlasted upgrades. Remove it from inventories
        that were adopted earlier.
      - adopt playbook - the inventory also loads if ``eventstore_inventory_group``
        is ``all`` or a parent of ``eventstore``. A host that is left out no longer
        joins ``eventstore`` through the selected group.
      - adopt, take_over - a single node is found if it has only ``ExtIp``, or listens
        on 0.0.0.0.
      - es_service - a play may again delete or replace the data of a stopped node,
        with a warning. A missing disk, or a mount over the data, is still refused.
        So is another database on a member whose former peers still run. The node's
        note in ``/var/lib/eventstore.cluster`` now records the mount, and earlier
        releases cannot read it.
      - migrate - a program that only reads the old log, such as a backup job, no
        longer fails the switch.
      - migrate - a return that leaves projections faulted now fails, and offers the
        restart that clears the faults.
      - migrate - a stream whose first event is written after the copy is no longer
        reported as missing.
      - migrate - an error no longer offers the command that abandons the new events
        without having counted them.
      - migrate - the check of disk space counts the secondary indexes, and 26.2 without
        a licence key is refused before the copy instead of failing after it.
      - migrate - the commands in an error of an old host now name the old group.
      - migrate - the inventory of a trial cluster can no longer start the old cluster
        beside production.
      - migrate - the way back refuses old logs that are shorter than at the switch,
        such as those of an earlier snapshot.
      - migrate playbook - refuses a ``ChunkSize`` that the old log does not have.
        The new nodes would have exited during or after the switch.
      - migrate playbook - refuses a switch that would cut off a known TCP client,
        unless ``accept_loss`` has ``migration-clients``.
      - migrate playbook - releases 2.3.0 to 2.10.0 can no longer release its holds,
        which have a new format that names the new cluster.
      - migrate playbook - the way back gives the position at which the logs diverge.
        Consumers with a later checkpoint skip events unless it is reset.
      - recover playbook - on Linux, orders the nodes by the number of their last
        epoch, as an election does. A deposed leader could be listed as the most advanced
        node.
      - rolling_upgrade - says how to continue if a power failure has left the new
        configuration next to the old program, which then exits at each start.
      - rolling_upgrade playbook - warns of a node that already has the new version,
        but has not had the index rebuild that this version needs.
      - site playbook - only warns if the certificate of a new single node has no
        subject, or a common name that is not a valid DNS name.
      - status and site playbooks - offer the command that finishes a switch which
        ended after the new nodes had started.
      - status playbook - fails if a node runs that a migration has stopped, on Linux
        and on Windows.
      - status playbook - reports faulted and stalled projections of 5.x on Linux,
        and says on Windows that they were not checked.
      - upgrade_plan - works without the vault's password again, and says what it
        then leaves unchecked.
      - upgrade_plan, rolling_upgrade - no longer scan the log for a patch release
        from 5.0.1 on, and report a loss of data only at the hop that causes it.
      known_issues:
      - The changes of this release have run on real servers from 3.4.0 to 5.0.11
        on Linux. Later versions and Windows have run only with a stand-in.
      - backup_verify, migrate - the temporary node runs as root if root owns the
        host's database.
      - migrate - a new cluster of 5.x has no TLS, so the old cluster's password reaches
        it unencrypted. The playbook warns of that.
      - migrate - a rollback has no deadline. If a node hangs on an overloaded host,
        writes can stop for minutes.
      - migrate - the way back does not recognize every old log that was restored
        from an earlier snapshot. It can accept a log that is up to 16 MiB too short,
        or that has since grown past the position of the switch.
      minor_changes:
      - A single node of 3.4 to 5.0 can be deployed, taken over, backed up, upgraded
        and migrated. A playbook that stops a cluster's only node says that this is
        an outage.
      - A switchover is watched like a restart. The output and the report give the
        longest time without a leader, and each node that exited. If such a node does
        not come back, the former leader is not stopped. ``es_service`` returns these
        events in ``watched.switchover``.
      - The manual begins with six chapters to read in order. Scaling and moving data
        have a chapter of their own, and hooks are described with your own playbooks.
      - The playbooks ``users``, ``definitions`` and ``clone`` print "password set"
        for a changed password. The modules' return values are unchanged.
      - With a warning, ``restore`` with ``preflight_last_version`` and ``rolling_upgrade``
        with ``upgrade_abandon`` leave out the options and environment variables that
        only other versions have.
      - With discovery by seeds, new certificates cover ``eventstore_cluster_dns``
        if it is set. Existing certificates are kept.
      - adopt, take_over - a server that runs as ``mono EventStore.ClusterNode.exe``
        is recognized. For a host without systemd, they name the route through ``backup_import``
        and ``restore``.
      - migrate - a switch or a return that fails is rolled back if no client has
        written to the other cluster. The copy and its index are kept. The new cluster
        has two minutes for its election, or ``eventstore_service_timeout`` if that
        is longer.
      - migrate - before it stops either cluster, the playbook checks the data, program,
        ports, certificates, disk space and discovery name of the other one. ``lost``
        can name a minority of hosts whose nodes cannot start.
      - migrate - the command of the switch also undoes an unfinished return, and
        holds an old cluster that someone has started. It first counts what clients
        have written there.
      - migrate - with a large index, the stream existence filter is built before
        the outage. The expected outage comes from a start on each new host.
      - migrate and upgrade_plan playbooks - find TCP clients in the sockets and logs
        of Windows hosts too.
      - migrate playbook - before it holds or copies anything, says which clients
        the options of the new cluster would cut off. The rehearsal and the switch
        end with a connection string for each protocol, and with what the applications
        need.
      - rolling_upgrade - stops the projections for the hops to 4.1.3 and 5.0.1 or
        their later patches, and enables those that ran again, also after an interruption.
        It fails if one cannot be stopped or started, unless ``upgrade_ignore_projections``
        names it. If it cannot list them, it only warns.
      - site playbook - applies options and certificates to the new cluster of a migration,
        and deploys a reinstalled host. The nodes keep their hold and copy.
      - status playbook - for either cluster of a migration, names the phase and the
        live cluster. It also logs in to the other cluster's hosts for that.
      - status playbook - lists what it could not check in the terminal too.
      - upgrade_plan - among routes of equal length, prefers one that can go back
        and serves TCP clients longest. From 21.10, it leads over 23.10.
      - upgrade_plan - begins with a verdict and with what can lose data, and ends
        with the commands for the next hop. Its HTML report has the whole plan, for
        every version.
      - upgrade_plan - names the TCP clients of 20.6 to 23.10, the telemetry of 23.10,
        and subscription groups whose checkpoint is beyond their stream.
      release_summary: This release is for owners of servers from 3.4 to 23.10. ``migrate``
        checks which clients the new cluster would cut off, rolls back a switch that
        fails, and accepts a single node. ``upgrade_plan`` ends with the commands
        for the next hop, and ``restore`` can go back to 22.10 or earlier. If you
        are in the middle of a migration, read the porting guide first.
    fragments:
    - 2.11.0.yml
    - migrate-rollback.yml
    - migration-clients.yml
    - migration-status.yml
    - old-installations.yml
    - programs-of-2-9.yml
    - recover-order.yml
    - six-chapters.yml
    - upgrade-plan.yml
    - upgrade-power-failure.yml
    - ways-back.yml
    release_date: '2027-01-04'
  2.12.0:
    changes:
      bugfixes:
      - A gap of 30 seconds in the controller's link no longer ends an SSH connection,
        or the wait for ``sudo`` in the collection's own modules. A host that has
        lost power is now noticed after 70 seconds instead of 40. Your own ``ServerAliveInterval``,
        ``ServerAliveCountMax`` and ``timeout`` take precedence.
      - Commands in warnings now have the inventory and the group of the run, as those
        in errors do.
      - On a controller that lacks the cluster's CA or its key, errors no longer advise
        a new CA, which locked out all clients. They say to get the key.
      - The README and the manual named server archives that the vendor does not list,
        and recommended a Debian package of 5.0 that the collection refuses.
      - The checks of persistent subscriptions read all groups, also thousands on
        a distant leader. An election could make an unread group skip events.
      - The manual's chapters no longer repeat a variable, and a migration ends with
        an inventory that the other chapters can use. Chapter 3 gets the server from
        the vendor's signed repository, and the inventories turn on pipelining.
      - The warnings about a certificate's expiry follow its lifetime. A fresh certificate
        of seven days or less made the cluster unhealthy. ``certificate-ends-soon``
        now begins no earlier than in the last third of the lifetime, and ``certificate-ends``
        in the last tenth.
      - '``move_data`` moves a node that has exited on a full disk, instead of starting
        it there. It also works if several disks are full and the quorum is lost.'
      - '``move_leader`` succeeds, with a warning, if the former leader hangs and
        does not follow the new one.'
      - '``restore`` and ``rolling_upgrade`` no longer fail after their work is done
        if a certificate is about to expire.'
      - '``rolling_restart`` restarts a node that hangs, instead of waiting for its
        answer, and ``status`` prints the command. ``rolling_upgrade``, ``patch``
        and ``move_data`` take such a host first.'
      - adopt, drift - no longer report the options for discovery by DNS on a single
        node, which does not use them.
      - es_gossip_facts - reports ``quorum-unknown`` in place of ``no-quorum`` whenever
        the nodes that it could not read might have a quorum, for example without
        ``tls`` or after a timeout. It warns with the cause, also if no endpoint answers
        at all. No example passes without having read a node.
      - es_service - a follower whose log stands still no longer counts towards the
        quorum of a stop, however few bytes it lacks. Nor does a node of 21.10 or
        earlier under a leader of 22.6 or later.
      - es_service - a manager whose ``run_dir`` is below ``/var/run`` starts after
        a reboot. Run ``site`` to update its unit. One below ``/tmp`` or ``/dev/shm``
        gets a warning.
      - es_service - a node is not stopped if it could not start again because its
        file has gained an unknown option, or a directory of its unit is gone. ``status``
        warns of both, and ``site`` cures them. ``site`` also creates the account's
        home again if it was deleted with the old logs.
      - es_service - a node that exits to truncate its log is no longer taken for
        crashed if its ``LogLevel`` hides the message.
      - es_service - a reload works after the host has rebooted. ``renew_certificates``
        and ``site`` failed at the first host because ``/run/eventstore`` was gone,
        so the other nodes kept their old certificates.
      - es_service - if a running node exits to truncate its log while the task checks
        it, the task waits for its next start instead of failing.
      - es_service - makes the switchover with the node's certificate also if only
        the leader refuses the password.
      - es_user - waits 45 seconds instead of 15 for a change to reach all nodes,
        because a node can take 20 seconds to read it again.
      - es_user, es_definitions - on 20.10.5, 20.10.6 and 21.10.1, whose nodes can
        keep a user's old password and rights until they restart, say which changes
        are not yet in force, and print the restart that finishes them. A removed
        administrator could still write, and the advice of the first ``site`` went
        in a circle. ``status`` lists the defect.
      - hooks - if ``eventstore_turn`` had no ``before`` hook, every run after a failed
        ``after`` hook failed too, without running it.
      - migrate - ``migrate_back`` no longer counts the metadata with which a projection
        begins a stream as an event of a client.
      - migrate - a failed run said that neither cluster takes writes although it
        could not see one of them. It now says that this cluster may be taking writes.
        If the new cluster stays in use, the run lists what is still off and what
        the applications need. Each command has a line of its own.
      - migrate - a rollback gave up at once if the controller had lost its link to
        the hosts. It now waits up to two minutes for the hosts that it needs, and
        names those that stay silent.
      - migrate - a step of the outage that hangs, as on a stalled disk, kept both
        clusters down without a limit. It now fails after 90 seconds without progress,
        which ``eventstore_service_timeout`` raises, and the run rolls back. Meanwhile
        the output says whether clients can write. The way back waits two minutes
        for an election instead of five, and longer only while an old node works on
        opening its database.
      - migrate - a stream could look absent on the new cluster, and then take a second
        event 0, if its explicit transaction was waiting for its commit when the preparation
        copied the log. A stream existence filter that an earlier release has prepared
        is now built again. If you have switched to 21.10 or later with release 2.11.0,
        and your clients used explicit transactions, rebuild the filter on one node
        at a time. Stop the node, delete the directory ``stream-existence`` in its
        index directory, start the node, and wait until ``status`` passes. That makes
        such a stream visible, but does not undo a second event 0.
      - migrate - a switch now catches up until little is left before it stops the
        old cluster, and its estimate of the outage counts what is left.
      - migrate, rolling_upgrade - compare ``ChunkSize`` with the data from 24.6 on,
        the first version that obeys it.
      - patch playbook, es_distribution - wait for the lock of apt also on a host
        whose ``LANGUAGE`` or locale is not English. ``patch`` stopped the node and
        then failed.
      - patch, move_data - a node that is already down is held, and its host rebooted,
        only while all other voters are in sync. A read-only replica that is down
        no longer blocks these playbooks.
      - renew_certificates playbook - the dry run of a CA rotation no longer fails
        because the other nodes do not trust the new root yet.
      - restore - ``backup_name=latest`` is refused if the backup turns out to have
        no event of a client, as one that ``eventstore_backup_receive`` has fetched
        can. Give its name to restore it anyway.
      - restore, clone - say before the stop that the nodes stay stopped if the run
        breaks off, and which command then helps.
      - restore, migrate - a cluster counts as empty until a client writes to it.
        Up to 5.0, the statistics of three idle nodes ended that after 11 hours. The
        timer then backed up the empty cluster, ``backup_name=latest`` restored that
        backup, and ``migrate`` refused such a target.
      - rolling_upgrade - ``unknown-version`` says to wait for a node that is still
        starting.
      - rolling_upgrade - ``upgrade_abandon`` and its dry run refuse to go back if
        that would stop all writes because no old node can lead. ``stop_cluster``
        confirms the outage.
      - rolling_upgrade, take_over - the failure of another node no longer rolls back
        a node that has rejoined, and a rollback checks the quorum again before it
        stops a node that is in sync. Losing one host during a turn could stop all
        writes.
      - scale playbook - checks all of its steps before the first one, also in a dry
        run. A dead node that may return, an untrusted certificate or a failed download
        could end the run after a voter had been removed.
      - scale playbook - refuses to replace all voters in one run (``no-seed-stays``),
        and names the two runs that work. It removed a voter, and then started a node
        that never joined.
      - scale playbook - refuses to start a voter beside a live one that is not in
        the inventory. Seconds after a host had failed, that could replace its node
        without ``lost``.
      - site - again accepts your own variables ``days`` and ``renew_days``, which
        2.11.0 refused.
      - site - refuses a tar file for a Windows host before it changes anything. For
        26, it prints the two commands that get the zip file.
      - site - refuses to start the old cluster of a migration after ``remove`` of
        2.10.0 has deleted its holds. For that, ``migrate`` keeps a copy of each hold
        in ``CONFIG.hold-copy``. Holds that 2.11.0 has made have no copy.
      - site playbook - no longer ends in a ``TypeError`` with ``--limit`` on an installed
        host that has no data.
      - 'site, migrate - the printed TCP connection strings always set ``UseSslConnection``,
        because .NET libraries from 20.6 on use TLS by default. A cluster before 3.7
        gets a string with ``ConnectTo``, which its library requires, and so does
        one with ``GossipOnExt: false``.'
      - site, rolling_restart, es_service - a removed ``LogLevel`` is a pending restart,
        because the server ignores it in a reload.
      - status - ``enable_projections`` works on 3.x and 4.x. A projection that 3.4.0
        lists as ``Faulted/Running`` still works, so it gets the warning ``projections-misreported``,
        and no playbook enables it.
      - status - an idle projection that has read back its events after a start is
        no longer called stalled.
      - status - names the cause of a node's last exit, and no longer an error of
        an earlier process, or of one that was stopped or killed.
      - status - no longer reports ``cannot-replicate`` for a follower of 22.6. Replication
        changed in that version, and not in 22.10.
      - status playbook - no longer reports a lost quorum while the cluster runs on
        hosts with ``eventstore_leaving``.
      - status, es_gossip_facts, the metrics and ``es-manager check`` - a node whose
        log stands still, as when its disk hangs, is reported within seconds and is
        not in sync. Such a leader is reported as ``leader-stuck``, and the cluster
        has no quorum. A busy cluster of 20.6 or later is no longer called ``lagging``.
      - status, site - with ``--limit``, they again need no vault of the other cluster
        of a migration.
      - upgrade_plan - finds past TCP clients in ``log.json``, to which 20.6 to 21.6
        write.
      known_issues:
      - Some changes of this release have run on real servers of 4.1.4 and 5.0.11
        on Linux. The others, later versions and Windows have run only with a stand-in.
      - backup_verify, migrate - the temporary node runs as root if root owns the
        host's database.
      - migrate - a new cluster of 5.x has no TLS, so the old cluster's password reaches
        it unencrypted. The playbook warns of that.
      - migrate - the way back does not recognize every old log that was restored
        from an earlier snapshot. It can accept a log that is up to 16 MiB too short,
        or that has since grown past the position of the switch.
      - status - does not warn on Windows of a node that could not start again.
      minor_changes:
      - A refusal is printed once. Ansible's ``fatal:`` line no longer repeats its
        first sentence, and ``codes`` lists each code once instead of once for each
        host.
      - Advice names 24.10.16 as the newest release of its series.
      - From 20.6 on, ``status`` and the playbooks that start nodes warn with ``gossip-through-proxy``
        if a proxy variable of the inventory, of systemd or of a drop-in would take
        the nodes' gossip. The warning prints a ``no_proxy`` that works.
      - If a host cannot be reached, ``rolling_restart``, ``patch``, ``move_data``
        and ``renew_certificates`` print the ``--limit`` that leaves it out. The first
        three also do so for a replica that the voters cannot reach.
      - The playbooks that operate a cluster wait for a quorum and for the nodes of
        their own hosts, and no longer for a healthy cluster. An expiring certificate,
        a member that is not in the inventory, or a replica that ``--limit`` leaves
        out gives a warning. ``site`` and ``status`` still fail on these, and ``-e
        quorum_until=healthy`` makes any playbook wait for health.
      - '``ansible-doc -l`` and the site list the public modules first. The internal
        ones appear as ``eventstore.cluster.internal.NAME``, and their former names
        keep working.'
      - '``rolling_restart``, ``rolling_upgrade`` and ``patch`` only warn if the controller''s
        clock is wrong while the servers agree on the time.'
      - es_certificates - warns, also in a dry run, when it replaces a certificate
        with one from another root CA, which clients must trust first.
      - es_service - the page is shorter. It has one option ``internal`` in place
        of several, and omits ``cluster.seen``, which is still accepted and ignored.
      - es_user - returns ``restart_required``.
      - exporter - the new metric ``eventstore_machine_certificate_start_timestamp_seconds``
        lets the example alert ``EventStoreCertificateEnds`` wait for the last sixth
        of a short lifetime.
      - migrate - before the copy, the run prints how much data will pass through
        the controller.
      - migrate - every preparation and switch warns if the old cluster could not
        form again after its stop, for example because its DNS name was moved.
      - remove - says that the database files are kept, instead of "removed, without
        its data".
      - restore - with ``restore_discard``, the plan says how many bytes pass through
        the controller while the nodes are stopped.
      - status - no longer warns of a defect of the server that no upgrade fixes,
        such as that of the secondary indexes in 26.0.4. ``site`` and the upgrades
        still do.
      - upgrade_plan - no longer prints the rows ``source``, ``measured`` and ``inferred``.
        The filter's result still has them.
      - upgrade_plan - says that the upgrade from 21.10 is final after its last switchover.
      - upgrade_plan, migrate - name the streams with explicit transactions if the
        target, such as 21.10, can skip their events in reads of ``$all`` (``transactions-skipped``).
      - upgrade_plan, rolling_upgrade, full_stop_upgrade - messages say "upgrade"
        instead of "hop". Return values and codes keep their names.
      release_summary: 'This release is for clusters that have been in use for a while.
        The everyday playbooks work after a reboot, beside a hung node, a full disk
        or a replica that is down, and ``status`` notices a log that stands still.
        The checks before a stop count only nodes that can acknowledge a write. If
        you have migrated to 21.10 or later with release 2.11.0, read the porting
        guide: you may have to rebuild the stream existence filter.'
    fragments:
    - 2.12.0.yml
    - connection-strings.yml
    - downloads.yml
    - empty-cluster.yml
    - health.yml
    - hold-copy.yml
    - hosts-of-companies.yml
    - larger-inventories.yml
    - migrate.yml
    - missing-ca-key.yml
    - old-logins.yml
    - output-once.yml
    - reload-after-reboot.yml
    - scale-checks-all-steps.yml
    - server-facts.yml
    - short-lived-certificates.yml
    - single-node-drift.yml
    - ssh-gap.yml
    - stops.yml
    - structure.yml
    - transactions-skipped.yml
    - waits.yml
    release_date: '2027-01-05'
  2.2.0:
    changes:
      release_summary: 'Most playbooks now work on simulated Windows hosts; none has
        run on real Windows. An inventory that has the machines of another cluster
        is refused. Rolling restarts, upgrades and patches print at most 100 lines.


        For all bugfixes and minor changes, run ``git show 323a8cc6:changelogs/changelog.yaml``.'
    fragments:
    - 2.2.0.yml
    - short-rolls.yml
    modules:
    - description: Internal \- Open the ports of a machine's servers in the Windows
        firewall
      name: es_firewall
      namespace: ''
    plugins:
      filter:
      - description: Internal \- Order the hosts of a play, the leader's machine last
        name: es_leader_last
        namespace: null
    release_date: '2026-12-26'
  2.3.0:
    changes:
      breaking_changes:
      - Several playbooks and modules refuse runs that 2.2.0 accepted. The porting
        guide lists each change. Release 2.4.0 restores the behaviour that was changed
        without need.
      release_summary: 'This release adds disaster recovery. ``inspect`` shows what
        happened, ``restore_until`` does a point-in-time restore, and ``promote``
        fails over to a second site. ``-e lost=`` continues without a host, and errors
        include the command that fixes them. Read the porting guide before you update.


        For all bugfixes and minor changes, run ``git show 82760d5f:changelogs/changelog.yaml``.'
    fragments:
    - backups.yml
    - development.yml
    - fence.yml
    - first-hour-messages.yml
    - first-hour.yml
    - going-back.yml
    - harmful-settings.yml
    - lost-machines.yml
    - moved-configuration.yml
    - passwords.yml
    - plan-of-an-earlier-play.yml
    - processor-time.yml
    - promote.yml
    - record-of-what-is-deployed.yml
    - release.yml
    - ssh.yml
    - standby.yml
    - starting.yml
    - status-ways-back.yml
    - warnings.yml
    - ways-out.yml
    - windows.yml
    modules:
    - description: Internal \- Decide which backup is meant, and where it is
      name: es_backup_find
      namespace: ''
    - description: Internal \- Say what a restore discards, and derive a backup that
        ends at a point in time
      name: es_cut
      namespace: ''
    - description: Internal \- Choose, check and record what keeps a lost site out
      name: es_fence
      namespace: ''
    - description: Internal \- Show what the log of a node or a backup holds
      name: es_inspect
      namespace: ''
    - description: Internal \- Ask whether a machine answers, and has a node
      name: es_probe
      namespace: ''
    - description: Internal \- Decide on the steps of playbook promote, and do those
        on the log of a node
      name: es_promotion
      namespace: ''
    - description: Internal \- Fail with problems and their remedies
      name: es_refuse
      namespace: ''
    plugins:
      filter:
      - description: Internal \- Take the directories, addresses and roles of a plan
          from the machines
        name: es_deployed_plan
        namespace: null
      - description: Internal \- Add the machines that the operator declares lost
          to the plan
        name: es_lost
        namespace: null
      - description: Internal \- Say which changes of the inventory a playbook refuses
        name: es_pending_changes
        namespace: null
      - description: Internal \- Leave the lost machines out of the hosts of a play
        name: es_without_lost
        namespace: null
    release_date: '2026-12-27'
  2.4.0:
    changes:
      breaking_changes:
      - Messages and task names are reworded. Problem codes, result keys and metrics
        keep their names.
      - Runs that would lose events or spread corruption are now refused, as are misspelt
        options. ``status`` fails for corrupt data and stalled projections. The porting
        guide lists each change.
      major_changes:
      - 'Data loss fixed: ``promote -e fence=firewall`` accepted rules that blocked
        nothing, because an earlier rule accepted the connection or their chain was
        never reached. The check now follows the rules in order, also covers the ``ansible_host``
        of each lost host, and warns about other source addresses before any node
        stops.'
      - 'Data loss fixed: ``start_empty``, ``replace`` and ``scale`` no longer replicate
        from a leader that is known to have a corrupt chunk.'
      - 'Data loss fixed: a corrupt chunk or index file passed ``backup`` and ``backup_verify``,
        and could displace the last intact backup. Both now compare the server''s
        checksums, as do scheduled backups and ``move_data``. A corrupt node is skipped.
        The first backup after the upgrade reads the previous one once.'
      - 'Data loss fixed: a node with an empty ``truncate.chk`` was started, and deleted
        its log. Playbooks, the built-in manager and the systemd unit now keep it
        down. Run ``site`` to update the units; this change requires no restart.'
      - 'Data loss fixed: a scavenge gave a corrupt chunk a valid checksum. It now
        verifies the files first, which can take one more pass over the data, and
        skips a corrupt node. Set ``eventstore_scavenge_verify`` to ``false`` to opt
        out.'
      - 'Data loss fixed: a switchover or a planned stop of the leader could make
        a persistent subscription on filtered ``$all`` skip its backlog. Playbooks
        now wait for such groups, and stop before the election if events would be
        skipped. ``-e allow_skipped_events=GROUP`` overrides this.'
      - 'Data loss fixed: after a clock had been ahead, ``restore_until`` could choose
        the log that an earlier restore had discarded, and drop all newer events.'
      - 'Data loss fixed: from 22.10 on, ``scavenge`` could remove events whose soft
        delete, ``$tb``, ``$maxCount`` or ``$maxAge`` had been undone after an earlier
        scavenge began. It now refuses, unless ``scavenge_discard_undeleted`` is set,
        and ``inspect`` warns of a scavenge point after a deletion.'
      - 'Data loss fixed: restore playbook - ``restore_target_time`` was ignored,
        so the whole backup was restored. It is now rejected in favour of ``restore_until``.'
      - 'Data loss fixed: retention removed the last backup before a restore if release
        2.2.0 or earlier had made it.'
      - 'Data loss fixed: scavenge playbook - a misspelt ``scavenge_stop``, or the
        value ``y``, started a scavenge, and ``scavenge_backup=y`` skipped the backup.'
      - 'Data loss fixed: with an archive, either site could overwrite the other''s
        log. A failover now always needs ``archive_closed``, and cannot be abandoned
        with ``start_empty``.'
      - The new playbook ``verify_data`` finds corruption on running nodes, by checksums
        and by comparing the nodes. ``eventstore_verify_schedule`` runs the local
        checks from a timer, and ``es-manager.pyz verify`` without Ansible. The result
        appears in ``status``, the HTML report, two metrics and two alerts.
      - restore - on Linux, each node keeps the chunks and index tables that are already
        right. Going back a few minutes takes the time and space of one chunk and
        one index table, whatever the size of the database. It derives no backup and
        starts no extra node, so ``backup_timeout`` no longer applies to it.
      minor_changes:
      - '``eventstore_admin_password`` is stored on a host only for a scheduled scavenge.
        Without one, a scheduled backup writes its test event only if the nodes accept
        anonymous writes over HTTP.'
      release_summary: 'This release fixes several bugs that could lose data, which
        are listed first. It adds ``verify_data`` and ``repair`` for corruption, restores
        in place, detects stalled consumers, and validates playbook options. Programs
        that stopped working with 2.3.0 work again. Read the porting guide before
        you update.


        For all bugfixes and minor changes, run ``git show d3839ff5:changelogs/changelog.yaml``.'
    fragments:
    - backup-checksums.yml
    - compatibility.yml
    - consumers.yml
    - corrupt-nodes.yml
    - fencing.yml
    - first-deployment.yml
    - playbook-options.yml
    - restore-in-place.yml
    - speed.yml
    - summary.yml
    - undo.yml
    - verify-data.yml
    modules:
    - description: Internal \- Run one step of the repair of a node
      name: es_repair
      namespace: ''
    - description: Internal \- Replay the parked messages of a persistent subscription
      name: es_replay
      namespace: ''
    - description: Internal \- Run one step of a restore
      name: es_restore_step
      namespace: ''
    - description: Internal \- Run a step of the playbook verify\_data
      name: es_verify
      namespace: ''
    plugins:
      lookup:
      - description: Internal \- Validate the options of a playbook
        name: es_command
        namespace: null
      - description: Internal \- Evaluate a variable once per play
        name: es_once
        namespace: null
      - description: Internal \- Read an option of a playbook
        name: es_option
        namespace: null
    release_date: '2026-12-27'
  2.5.0:
    changes:
      breaking_changes:
      - Some runs that would lose events or fill a disk are now refused, and ``site``
        removes the timers of schedules that the inventory no longer sets. The porting
        guide lists these changes.
      major_changes:
      - 'Data loss fixed in ``adopt`` and ``take_over``: they no longer drop the sections
        of a configuration file, such as ``Authorization`` or ``Licensing``, that
        has a TAB before a comment, a letter in Windows-1252, or is in UTF-16. Both
        now fail if the file of a running server is missing or cannot be parsed. If
        you took over such a cluster with an earlier release, compare the package''s
        file with the inventory.'
      - 'Data loss fixed in ``es_certificates``: it no longer removes the certificate
        and key that it has just installed if the parent directory is reached through
        a link, nor those of a neighbouring directory whose name begins with the same
        name and a hyphen.'
      - 'Data loss fixed in ``move_data``: after a power cut, a copy that has ``writer.chk``
        is complete, and the next run trusts no partly written file.'
      - 'Data loss fixed in ``repair``: before 24.6, a scavenged chunk that the node
        had replicated could be replaced by an unscavenged copy, which brought erased
        events back.'
      - 'Data loss fixed in ``repair``: up to 23.6, a torn batch that began in a chunk
        which was replaced by a scavenged copy left a corrupt log. Such a repair is
        now refused.'
      - 'Data loss fixed in ``repair``: without quorum, a torn log is no longer cut
        just because a read-only replica has its end. The voters could then elect
        a leader without these events. Start the other voters, or accept the loss
        with ``repair_discard``.'
      - 'Data loss fixed in ``restore`` and ``promote``: where two logs part in the
        last bytes of a chunk, an event that only the old log has is no longer taken
        for a shared one. A restore could keep its index entry, and a returning node
        could keep the event, or a chunk that lacks the leader''s last records.'
      - 'Data loss fixed in ``restore``: ``restore_until`` no longer takes the log
        from before an earlier restore if only a corrupt log has that time.'
      - 'Data loss fixed in ``restore``: a backup that a wrong clock has dated in
        the future no longer passes for proof that nothing was written before ``restore_until``.'
      - 'Data loss fixed in ``restore``: a node whose log ended with the last record
        of a chunk kept that chunk without its footer, so that its restored log was
        corrupt.'
      - 'Data loss fixed in ``restore``: after a clock jump, neither ``restore_until``
        nor ``backup_name=latest`` selects a discarded history.'
      - 'Data loss fixed in ``restore``: after an interrupted restore, ``restore_discard``
        could delete the data of a node and then find too little space.'
      - 'Data loss fixed in ``restore``: if a run was killed while it exchanged the
        files, and the next run asked for something else, the data of the first passed
        for the cluster''s original history. A restore to a time could then take them
        for its source, and lack events.'
      - 'Data loss fixed in ``restore``: the time in the name ``before-restore-TIME``
        is refused as ``restore_until`` if that log goes on after it. Going forward
        to it left out the events that were written while the earlier restore prepared
        its files.'
      - 'Data loss fixed in ``scavenge``: undone deletions are also protected if the
        undo set ``$maxCount`` or ``$maxAge`` to 0, and in streams such as parked
        messages and projection results. These events could be lost.'
      - 'Data loss fixed in ``site``: it refuses to give a stopped single node the
        configuration of a cluster, or a stopped member of a cluster that of a single
        node. Either could lose acknowledged events.'
      - 'Data loss fixed: a power cut right after a playbook no longer undoes its
        work. Before, a released hold or a finished restore could come back and keep
        the node down, a service could lose its start at boot, and removed data, versions,
        keys and configuration files could return.'
      - 'Data loss fixed: the check before an election let persistent subscriptions
        lose events. It now also refuses a group on ``$all`` whose events have no
        consumer or get no acknowledgement, and a group with a backlog that starts
        at the end and has no checkpoint. It names the groups that can miss an event
        even without a backlog.'
      - backup - with ``eventstore_backup_repository``, the timer and the playbook
        upload backups to an encrypted repository on any storage that rclone supports.
        Each file is stored once, an interrupted upload resumes, and the hosts need
        no room for a local copy. ``site`` installs rclone and checks the access.
      release_summary: 'This release fixes bugs that could lose data, which are listed
        first. A cluster can now be rebuilt after the loss of every host, from an
        encrypted backup repository with continuous backup. It also imports snapshots,
        and converts between one node and three. Read the porting guide before you
        update.


        For all bugfixes and minor changes, run ``git show 8080ea8c:changelogs/changelog.yaml``.'
    fragments:
    - 2.5.0.yml
    modules:
    - description: Internal \- Check persistent subscriptions before the first node
        is stopped
      name: es_backlogs
      namespace: ''
    - description: Internal \- Make a backup from a copy of a data directory
      name: es_backup_import
      namespace: ''
    - description: Internal \- Connect a host to the backup repository
      name: es_repository
      namespace: ''
    plugins:
      filter:
      - description: Internal \- List the tasks of a restore
        name: es_restore_tasks
        namespace: null
    release_date: '2026-12-29'
  2.6.0:
    changes:
      breaking_changes:
      - Deleting a schedule from the inventory no longer removes its job, except for
        the scavenge. Set the variable to ``false`` instead.
      - backups - fails if it cannot read the repository. The porting guide lists
        the other changes that may require action.
      bugfixes:
      - es_certificates - replacing the certificates of a host deleted a CA's private
        key in their ``ca`` directory. The module now asks you to move the key first,
        as it does for other files, and says so in a dry run too.
      - es_distribution - if ``config_dir`` was writable by another group and closed
        to other users, as with mode 0770, the service account could write to it until
        the next run. The first run now removes that permission.
      - site - if the admin password was undefined when the cluster was created, the
        next run that has it replaces ``changeit``.
      deprecated_features:
      - The internal filters ``es_restore_step`` and ``es_restore_tasks``, and the
        steps ``choose`` and ``advise`` of ``es_cut``, will be removed in 4.0.0. No
        playbook uses them.
      - The internal filters ``es_running_plan``, ``es_summary`` and ``es_table``
        will be removed in 4.0.0. No playbook uses them.
      major_changes:
      - The playbook ``backup_export`` writes a verified data directory from a backup
        or a point in time. It needs no deployed node, and neither does ``backups``.
      - With ``eventstore_backup_drill_dir``, each verification of the repository
        starts an isolated node on the latest state. ``status`` and the metrics show
        the last drill and an estimate for a full restore.
      - With ``eventstore_managed`` set to ``false``, the collection backs up a single
        node that somebody else runs, such as a container, without changing it. ``adopt``
        writes such an inventory.
      release_summary: 'This release fixes restores that returned the wrong data.
        Update if you use a backup repository:


        - A rehearsal, a staging cluster or a rebuilt cluster could become ``latest``.
        A restore now refuses to choose between competing logs.

        - ``latest`` and ``restore_until`` could take a lagging node''s backup, or
        miss events that only one source had.

        - ``status`` and ``backups`` called a repository restorable after its objects
        had been deleted or archived.


        It also adds nightly restore drills, the playbook ``backup_export``, and backups
        of a node in a container. These three have not yet run with a real server.

        Read the porting guide first, because 2.5.0 must not restore from a repository
        that 2.6.0 has written to.


        For all bugfixes and minor changes, run ``git show 57f2f48e:changelogs/changelog.yaml``.'
      security_fixes:
      - es_certificates - if a host had a CA's private key in the ``ca`` directory
        of its certificates, or a key in ``node.crt``, ``state=tried`` returned the
        key, so that ``-v`` could print it. The playbooks never put a key there.
    fragments:
    - clone-environment-and-tilde.yml
    - corrupt-header-in-one-copy.yml
    - empty-majority-on-one-host.yml
    - group-writable-config-dir.yml
    - grow-soon-after-shrinking.yml
    - inventory-values.yml
    - keep-former-ca-key.yml
    - limited-start-with-string-arguments.yml
    - making-backups.yml
    - manual.yml
    - platforms.yml
    - programs-of-2-4.yml
    - repository-access.yml
    - restore-steps.yml
    - root-with-a-dot.yml
    - run-started-as-a-module.yml
    - scavenge-during-a-backup.yml
    - second-rollback.yml
    - summary.yml
    - time-only-in-the-repository.yml
    - trusted-backups.yml
    - undo-in-a-transaction.yml
    - windows-rollback-reads-old-file.yml
    modules:
    - description: Internal \- Write a data directory from a backup
      name: es_backup_export
      namespace: ''
    release_date: '2026-12-31'
  2.7.0:
    changes:
      breaking_changes:
      - Some runs that wrongly succeeded now fail, and ``status_require_backups``
        also fails for an overdue job. The porting guide lists these and the other
        changes that may require action.
      - site - a job that has stayed after you deleted its schedule now gets the inventory's
        backup variables. Check ``eventstore_backup_keep`` first, because a lower
        value deletes backups.
      bugfixes:
      - A drill counts the memory and the disk space of a large index, and its estimate
        ignores the speed of very small downloads.
      - A restore drill passed although the backup's index hid whole streams. It now
        also reads older events through that index.
      - A run first finishes the ``after`` hooks that an earlier run has left, so
        that no host stays out of a load balancer.
      - A scheduled verification whose drill failed downloaded a share of the repository
        again every ten minutes. It now waits for its next scheduled time.
      - A server that reports a version such as ``24.10.14-prerelease`` is accepted
        as that release.
      - A variable such as ``ci_repository`` is no longer refused as a misspelling
        of an option with which it shares only a word.
      - An error of rclone no longer masks the path in an option such as ``key_file``.
      - An upgrade, restore or start that is refused because of ``--limit`` no longer
        offers to discard the data of the other hosts.
      - Another order of the hosts in the inventory no longer changes files, causes
        restarts, or shows as drift. ``es_config`` keeps the order of ``GossipSeed``
        if the file already has the same seeds.
      - Backup variables that are set, such as ``eventstore_backup_dir``, take effect
        even if a job stays because its schedule is no longer defined.
      - Continuous backup uploads the last events of a single node after it has stopped.
        Up to one interval was missing until its next start.
      - For a node that missed a restore, ``status`` says how to rebuild its secondary
        indexes.
      - Hook files are checked before the first stop. A restart, upgrade, patch or
        move whose hook could not be included ended early with exit code 0.
      - If a container has a new, empty volume, ``site`` and ``status`` say where
        the earlier events are.
      - If a stopped host is missing from a dynamic inventory, ``site`` and ``status``
        name that as a likely cause, and ``backup`` works.
      - On Red Hat and Amazon Linux, the suggested command installs PyYAML for the
        Python that Ansible uses.
      - Restores, exports and ``status`` see the events that release 2.5.0 has uploaded
        after 2.6.0 in the same epoch. A restore left them out and reported success.
      - The lab keeps its backups in ``.lab`` instead of ``/var/backups``, accepts
        ``FAMILY=26.0``, and prints commands that work without ``FAMILY``. ``make
        clean`` also works in a source archive.
      - The restore drill of an unmanaged node works on a host whose umask is 027.
      - The warning about the default password no longer suggests that the inventory
        lacks a password that it has.
      - Variables such as ``eventstore_data_dir`` and ``eventstore_version`` were
        silently ignored in the ``vars`` of a play, a role or an ``import_playbook``,
        and in ``group_vars`` beside a wrapper playbook. They are still not applied.
        A run that would deploy or upgrade to something other than what they ask for
        is now refused, and any other run warns (``ignored-variable``).
      - With ``ansible_become`` set for all hosts, ``adopt``, ``clone``, ``render``
        and ``scale`` no longer run sudo on the controller.
      - With ansible-core 2.16 and 2.17, commands for Windows over SSH were encoded
        twice, and could fail with "The command line is too long".
      - adopt - finds a container whatever its program is called, and at a port that
        is published only on 127.0.0.1.
      - backup - advises ``--become`` if it is denied access to the backup directory
        and does not run as root.
      - backup_export - refuses a directory whose disk is not mounted, and treats
        a null ``export_owner`` as not set.
      - backup_verify - a run that passes ends the failure of the job ``proof``. The
        playbook also works when the inventory names a version that is not installed
        yet.
      - backup_verify - an intact backup was marked as failed if the server could
        not start on the host. The test node and the drill now also get the runtime's
        variables from ``eventstore_environment``, which a host without ICU needs.
      - backups - a restore to the end of a span of the repository now includes the
        last event.
      - clone, restore - a projection that makes no progress just after the start
        is no longer reported as stalled.
      - definitions, es_projection - ``reset_projections`` and ``reset`` did not reset
        a projection that had faulted with "emitted in recovery", or whose output
        stream was hard-deleted. They now do, and warn of a name that is not among
        the listed projections.
      - es_gossip_facts, es_master - an endpoint without ``host`` gets the host of
        the inventory that has its address. ``master.host`` used to be empty, so a
        task for followers also ran on the leader. ``es_gossip_facts`` warns if no
        host or several match.
      - es_health - waits up to 30 s for a projection that is starting, because a
        broken one is ``Running`` at first.
      - es_service - makes the switchover and checks the subscriptions also if the
        endpoints have no ``host`` or the task is delegated, and warns if it cannot.
      - inspect - says how to read a backup that is only in the repository.
      - repair - finds the backups in an ``eventstore_backup_dir`` that a wrapper
        playbook sets.
      - repair - if no node has intact data, advises ``backup_name=latest``, which
        includes the continuous backup, instead of the name of a backup.
      - repair - no longer says that a backup of the repository is on a host.
      - restore - ``restore_until`` with a time before an upgrade now works on the
        old version, from the continuous backup or from a backup of that version.
      - restore - after a restore that was too short, the next one could say that
        no later events exist, although the repository had them. Each restore, the
        refusal ``restored-before`` and the playbook ``backups`` now print the command
        that restores them.
      - restore - leaves out the advice on kept chunks, connectors and passwords where
        it does not apply.
      - restore - with ``restore_until``, the command that ``backup-contested`` offered
        for one log could restore the other one.
      - restore - with ``restore_until``, the error ``backup-contested`` now says
        that its commands restore only the events before that point.
      - restore, clone, backup_export - ``latest`` now warns if it takes the uploaded
        copy of a backup that has failed a trial start.
      - restore, clone, backup_export - a restore to a time ended early, with only
        a warning, if the source of its last events was marked ``FAILED``, was corrupt
        or did not fit on the disk. It now fails with ``point-not-in-log``, and offers
        the shorter restore.
      - rolling_upgrade - a failed rollback no longer says that hosts were not upgraded
        to the old version.
      - rolling_upgrade, full_stop_upgrade - fail if a projection that ran before
        faults on the new version. A rolling upgrade finds this out before the last
        old node stops. ``upgrade_ignore_projections`` goes on regardless.
      - rolling_upgrade, full_stop_upgrade - refuse a ``ChunkSize`` that the old version
        has ignored, and with which the new one would report a corrupt database.
      - scavenge - stopping a scheduled scavenge while it was being retried erased
        its earlier failure.
      - site - stores the proxy and CAs of its login only if the storage cannot be
        reached without them. A temporary proxy broke scheduled backups.
      - site - warns of a drill directory that the node's account cannot enter, and
        the drill refuses it before the download.
      - site, status - the suggested ``upgrade_plan`` command has the ``upgrade_to``
        that it needs.
      - start, recover - no longer start an old node in the new version after a host
        without systemd has rebooted during a rolling upgrade.
      - status - ``status_require_backups`` ignored a failed backup job that was known
        only from the metrics of a host.
      - status - a repository on the host's own disk no longer counts as off-site,
        and the verification of a former repository is no longer shown.
      - status - no longer advises enabling a projection whose fault would only return.
      - status - no longer says that there has never been a backup when a node's data
        are lost, and prints the command that restores them.
      - status, drift - report no false drift for the nodes that run the other version
        of an unfinished upgrade.
      - status, recover - if all nodes have lost their data, print the command that
        restores the latest backup. ``recover`` advised only an empty database.
      known_issues:
      - Release 2.5.0 reads only the first 1,000 segments of an epoch that a later
        release has uploaded. It then restores fewer events, and reports success.
        Use 2.7.0 or later for restores, and update any controller that you keep for
        a disaster.
      - scavenge - stopping a scheduled scavenge also ends the failure of an earlier
        run that was killed, for example for lack of memory.
      major_changes:
      - Each host runs the command in ``eventstore_backup_heartbeat`` every hour while
        its backups work. ``es-manager.pyz check --backups`` gives the same verdict.
      - '``make tour`` upgrades a lab cluster while a client writes, undoes a mistake,
        and rebuilds the cluster from a backup. It needs neither root nor systemd.'
      - rolling_upgrade - ``upgrade_pause=true`` ends the run when a node of the new
        version leads and one host still has the old version.
      minor_changes:
      - A cluster with ``eventstore_clone_of`` can be deployed with a key that can
        only read the original's repository.
      - A restore drill names the last event that a client wrote. Its estimate says
        what it leaves out.
      - A scheduled job that has been failing for an hour is tried again at most hourly.
      - For an unmanaged node, ``site`` warns of an anonymous volume, of an address
        that belongs to the container, and of a host that cannot run the server of
        a restore drill. An outdated ``eventstore_version`` is now a warning. With
        ``ansible_connection=local``, the address is 127.0.0.1 by default.
      - If a role fails in your own play because an earlier role is missing, the error
        names that role.
      - Plain ``molecule test`` deploys the lab, and needs no root. The former scenario
        ``default`` is now called ``systemd``.
      - Playbooks point out a path that ends with what looks like a comment of an
        INI inventory.
      - The files of ``eventstore_turn`` are also looked up beside the playbook that
        was started, as AWX needs, and in the current directory.
      - The manual has a chapter on wrappers, hooks, roles, modules and gossip facts
        in your own playbooks. ``ansible-doc`` gives the order of the roles, and its
        lists mark the roles, entry points and filters that are internal or deprecated.
      - The manual leads from symptoms and the server's error messages to their cures.
        It has new sections on a projection that faults again, a scavenge that frees
        little space, and frequent elections.
      - Unmanaged nodes can have scheduled backups from version 20.6 on. Continuous
        backup still needs 24.10.
      - '``examples/awx`` is a whole project, which reads a vault, ``group_vars``
        and ``host_vars`` beside its playbooks.'
      - backup_export - warns if a node of the host has a longer log of the same database,
        and from 25.1 on that the schema registry may be empty.
      - backup_verify - warns if the inventory has another passphrase or other storage
        settings than the host.
      - backups - begins with the command that restores everything, and shows the
        server version of each backup. ``es_backup_info`` returns it as ``version``.
      - rolling_upgrade - ``upgrade_abandon`` first moves the leader to an old node.
        From 25.1 or later, it needs ``upgrade_accept`` if the log has an append with
        properties or to several streams, whichever node leads, and no longer needs
        it if the log has none.
      - rolling_upgrade, full_stop_upgrade - show the last backup before an irreversible
        change, and warn if backups do not work.
      - status - ``status_require_backups`` follows the rules of the heartbeat. It
        notices an overdue job, allows continuous backup to be five minutes late instead
        of one, and allows a job to wait an hour for an election or a restart.
      - upgrade_plan, status - know CVE-2024-26133, the defects of 24.10.0 and 24.10.1,
        and that large secondary indexes of 25.1 and 26.0 skip events. The plan also
        lists the changes to projections in 21.6, 24.10.4, 25.1 and 26.0.
      release_summary: 'This release fixes runs that exited with 0 although they had
        not done what was asked:


        - A restore left out events. It could end before the requested time, deny
        that later events existed, or miss those that 2.5.0 had uploaded after 2.6.0.

        - A restore or export of a single node lacked the last events before the node''s
        stop, because they were never uploaded.

        - A restore to a time took another log than the named one, if two logs competed.

        - ``status_require_backups`` ignored a failed job on a host that it could
        read only through its metrics.

        - A restore drill passed although the backup''s index hid whole streams.

        - An export went to the root disk if its own disk was not mounted.

        - An upgrade broke a projection, or a rollback left events that the old version
        misreads.

        - A restart, upgrade, patch or move ended early because a hook file was missing
        or invalid. A second run could also skip a host''s ``after`` hooks.

        - A deployment or upgrade ignored the variables of a wrapper playbook, such
        as the data directory. ``site`` could also ignore changed backup settings.

        - In your own plays, a task for followers also ran on the leader, and ``es_service``
        stopped the leader without a switchover.


        These runs now do their work, or fail and say how to go on. The manual names
        the cases that only warn. Read the porting guide before you update.


        The release also adds a pause in rolling upgrades, a heartbeat for backups,
        and ``make tour``.

        '
    fragments:
    - backup-warnings.yml
    - hooks.yml
    - jobs-and-heartbeat.yml
    - own-playbooks.yml
    - release.yml
    - restore-all-events.yml
    - tour.yml
    - upgrade-way-back.yml
    - uploads.yml
    modules:
    - description: Internal \- Find the hooks of a host, and record whether they have
        finished
      name: es_hooks
      namespace: ''
    - description: Internal \- Check an upgrade while it can still go back
      name: es_upgrade
      namespace: ''
    release_date: '2026-12-31'
  2.8.0:
    changes:
      bugfixes:
      - A backup of a new, empty cluster points to the restore, instead of ``claim_repository``,
        which such a cluster is refused.
      - A dry run of ``restore``, ``clone``, ``backup_export`` or ``backup_verify``
        no longer marks a corrupt backup as ``FAILED``.
      - A full data disk, or a failure that a backup job could not store, silences
        the heartbeat and fails ``check --backups``.
      - A module that gets the ``cluster`` of a plan with problems reports them. It
        used to say only that it had no endpoints.
      - A new cluster of 24.10.0 to 24.10.4 or 25.0.0 now counts as empty, although
        its connectors write to ``$$connectors-ctrl``. ``backup_name=latest`` could
        restore its backup, or be refused with ``backup-contested``.
      - Advice to delete old data or backups now says that they may hold the only
        copy of some events.
      - 'Backup commands, transfers between hosts and the lab''s TLS failed with a
        Python that lacks ``os.memfd_create``, such as that of conda-forge. PKCS #12
        certificates were not checked with it.'
      - For an inventory with several clusters, the suggested commands no longer combine
        ``--limit`` with the group of another cluster.
      - From 24.10 on, LDAP, OAuth and stream policies are refused if the inventory
        has no licence key (``no-licence``). The node would have exited, or have let
        only administrators use streams.
      - If a restore drill finds a wrong index, it prints the commands that rebuild
        the index. Its earlier advice backed up the same index again.
      - Modules that look for the host of an endpoint no longer need the vault passwords
        of other groups in the inventory.
      - Printed commands work for values with quotes, backslashes or braces, and for
        projections whose names contain commas.
      - The check before a start by systemd says that a file is unreadable. Before,
        it called an unreadable ``truncate.chk`` incomplete, and advised a repair.
      - The job ``send`` keeps failing while the host's newest backup is corrupt and
        was never sent. Its retry used to succeed, which ended the alarm.
      - The manual no longer understates the cost of raising or removing ``MaxAutoMergeIndexLevel``,
        which always makes a node rebuild its index. Its sizing advice now includes
        the disk that a drill needs.
      - The playbooks no longer try the default passwords of ``admin`` and ``ops``
        on nodes that use LDAP, because a directory can lock these accounts.
      - The summary separates the manager's log directory from the words "the server's
        default directory".
      - With OAuth, errors no longer call the password wrong. With LDAP, they no longer
        do so if the user only lacks a role.
      - With ``AuthenticationType`` ``ldaps``, switchovers failed, and with them ``move_leader``
        and the check of projections in an upgrade.
      - '``renew_certificates`` works in a paused upgrade, and gives the certificates
        to the account with which the node is deployed.'
      - '``site`` refuses a heartbeat that the shell would run in the background,
        as with an unquoted ``&`` in its address. Such a call was killed, but logged
        as sent. For ``eventstore_backup_send``, ``site`` warns.'
      - backups - the first command is called "everything" only if no node and no
        old data have more events. Otherwise the playbook says what the restore discards,
        and prints the commands that keep those events.
      - es_service - a restart is refused if it would turn a member into a cluster
        of one. If the configuration file was changed, the module asks the running
        nodes for their ``ClusterSize``, and no longer takes an omitted ``cluster.cluster_size``
        for 1.
      - es_service - a stop with the name of a unit that does not run the node, or
        with a name that ends in ``.service``, reported success and stopped nothing.
        The suffix is now accepted, and a wrong name is an error.
      - es_service - a task that is refused has written no unit. A restart writes
        it between the stop and the start.
      - es_service - a task that was invalid or refused could move the leader first.
      - es_service - a task with ``executable`` is refused if it would drop the account,
        a variable or an argument without which the node would not start, would not
        join its cluster, or would open another database. Any other such loss causes
        a warning.
      - es_service - an omitted ``version`` was taken for 3.4.0. On Linux, the module
        now asks the node's program.
      - hooks - A hook whose ``include_tasks`` would run one of the collection's own
        task files, such as ``remove.yml``, is refused before the first stop.
      - hooks - A run with other hooks no longer counts as having finished the ``after``
        hooks that an earlier run has left. It warns of them.
      - hooks - After a failed ``before`` hook, repeating the command works again,
        even if the ``after`` hooks need a variable of ``before`` or the restart itself.
      - hooks - Ansible's parser loads each hook before the first stop, so that a
        missing collection or role no longer leaves a host out of service.
      - restore - a time that a later segment passes again, because the clock has
        stepped back, is now refused with ``time-ambiguous``.
      - restore - after ``claim_repository``, ``restore_until`` could restore another
        log than the one in ``backup_name``, with only a warning. If the claim has
        given up the named log or that of the nodes, the named log is now restored.
        That needs no second copy of the log, unless no backup and segments lead to
        the point. An interrupted restore still finishes with the log that it began
        with.
      - restore - the closing advice now names ``definitions``, because ``users``
        does not set the default ACL, projections or subscriptions.
      - restore - the commands that undo a restore, or that get later events, name
        the version that these data need.
      - rolling_upgrade - Unfinished ``after`` hooks now wait until the cluster is
        healthy, as they do in ``rolling_restart``.
      - rolling_upgrade - a failed check of projections is repeated by the next run
        also after a pause of more than a week.
      - rolling_upgrade - a paused upgrade prints a way out also without quorum, after
        ``replace``, with a newer patch release in the inventory, and if the inventory
        sets ``upgrade_pause``.
      - rolling_upgrade, full_stop_upgrade - An older ``eventstore_version`` in a
        place that the run does not read is only a warning if the inventory and ``upgrade_accept``
        name the same target.
      - rolling_upgrade, full_stop_upgrade - An upgrade to 22.10 or earlier no longer
        waits five minutes for an idle projection.
      - status - an unmanaged node that cannot be reached is reported as ``QUORUM
        UNKNOWN``, unless its host shows that it does not run.
      - status, upgrade_plan - Advice names only the newest release of a supported
        series, and none with a security advisory. Users of 26.0.4 are no longer told
        to upgrade to 26.1.0.
      - upgrade_plan - The note about the state of projections now appears for the
        releases that changed it, which are 26.0.3 and 26.1.1.
      known_issues:
      - No release has run on real Windows, with Docker or Podman, with a real cloud
        account, or with a licence key.
      - The warning ``authority-shared`` compares only the clusters of one inventory.
      - The warning about a licence needs the admin password, and does not work with
        OAuth.
      - This release has run only with a stand-in for the server. Rehearse a restore
        and an upgrade before you rely on them.
      - backups - the command that restores everything does not change the server's
        version. After an upgrade, compare it with the version of the data.
      - es_service - with only ``name`` and ``state``, it recognises only programs
        named ``eventstored`` or ``kurrentd``. For a unit that uses ``start-stop-daemon``,
        ``su -c`` or ``LoadCredential``, it may accept ``stopped`` and then refuse
        ``started``. Start such a unit with ``systemctl``.
      - hooks - if the ``after`` hooks of an earlier run wait for a host's turn, that
        host stays out of service while the hosts before it take theirs.
      - restore - if the off-site storage cannot be listed, a restore to a time takes
        the best source on the hosts, and only warns. That source may lack events.
      - restore - the check for a clock that has stepped back can miss a step that
        lies wholly inside another segment.
      - rolling_upgrade - if ``upgrade_abandon`` fails on a host, its ``kurrent.ddb~``
        is not renamed back. ``move_data`` leaves that file in the old directory.
      minor_changes:
      - Playbook ``status``, and every playbook that restarts nodes, warn of a licence
        that is invalid or expires within 30 days (``licence-invalid`` and ``licence-ends-soon``).
      - The playbooks ``site``, ``certificates`` and ``renew_certificates`` warn with
        ``authority-shared`` if two clusters have the same CA and common name, because
        the key of any node then has all rights in both. ``examples/two_clusters``
        shows staging and production with a CA for each.
      - '``site`` confirms continuous backup, the restore drill and the heartbeat.
        It warns if ``MaxAutoMergeIndexLevel`` is raised or removed, because the node
        then rebuilds its index.'
      - '``status`` and ``backups`` show each host''s last heartbeat, and report ``job-failed``
        if its command fails. The metric ``eventstore_machine_job_failed`` includes
        the heartbeat. The command gets the proxy and the CA of the repository.'
      - es_config - if ``exclusive`` is omitted and options would disappear from the
        file, the task names them in a warning and keeps a backup. If the file would
        be invalid without them, the error advises ``exclusive`` instead of ``Insecure``.
      - es_gossip_facts - without ``endpoints`` and ``cluster``, the module finds
        the cluster from the node on its host.
      - es_service - with only ``name`` and ``state``, the module starts, stops, restarts
        or reloads any systemd unit of a database node, whoever wrote it. It finds
        the cluster from the node, restarts the leader last, and never changes the
        unit.
      - es_service - without a password that the nodes accept, a Linux host makes
        the switchover and checks the subscriptions with its node's own certificate.
        Such a stop can therefore be refused with ``subscription-would-skip``, where
        it used to warn.
      release_summary: "This release fixes runs that left a node unable to start:\n\n-
        ``renew_certificates``, ``move_leader``, ``start`` and other playbooks wrote
        a pending version, account or environment into a node's unit. The node could\n
        \ then fail at its next start, or be upgraded unnoticed. **If you ran one
        while such a change was pending, check the units with** ``systemctl cat``.\n-
        A task of ``es_service`` dropped the account, variables or arguments that
        it did not repeat. Even a refused task had already written the unit.\n- Going
        back from 26.1 to 26.0 or 25.1 left a ``kurrent.ddb`` that the old version
        cannot open.\n- A restore to the version before an upgrade kept the configuration
        of the new version, and did not install missing software.\n\nA start, restart
        or reload now keeps the installed service. With only ``name`` and ``state``,
        ``es_service`` safely restarts a cluster that was deployed\nby other means.
        Continuous backup uploads the end of the log when its host is shut down, and
        the playbooks warn before a licence expires.\n\nSome harmful runs are now
        refused. Read the porting guide before you update, and then run ``site``.\n"
    fragments:
    - heartbeat-and-shutdown.yml
    - hooks-and-advice.yml
    - licensed-clusters.yml
    - manual.yml
    - named-log-after-a-claim.yml
    - own-plays-and-two-clusters.yml
    - python-without-memfd.yml
    - release.yml
    - restart-by-name.yml
    - restart-keeps-the-unit.yml
    - upgrade-way-back.yml
    - what-a-restore-leaves-out.yml
    release_date: '2027-01-01'
  2.9.0:
    changes:
      bugfixes:
      - From 23.10 on, common names are compared without regard to case, as the server
        compares them.
      - 'New keys are written as PKCS #1. According to their source, servers before
        23.6 cannot read the PKCS #8 form that was written before.'
      - Several CA certificates with Windows line ends, or without a final line break,
        can now be read.
      - The playbooks did not read the drop-ins of a unit. If a drop-in set a server
        option, every run restarted the node. If that option was misspelt, the node
        was stopped and could not start again.
      - The tests, ``make lab`` and ``make tour`` no longer leave files in ``~/.ansible``
        or in the temporary directory.
      - backup_verify, clone, drills - from 24.6 to 25.1, ``Db``, ``Index`` or ``Log``
        in a JSON file of the host could lead the temporary node to those directories.
      - clone - on a host where the playbook does not run as root, it copied the whole
        log to change the passwords. It now uses hard links, as it does for root.
      - 'es_config - with ``exclusive: false``, a missing or invalid value that the
        file already had causes a warning instead of a refusal.'
      - es_distribution - with ``package`` and ``become``, but without pipelining,
        the downloaded package stayed in the home of the login user.
      - es_gossip_facts - if too few nodes were queried, the module warns and reports
        ``quorum-unknown`` instead of ``no-quorum``.
      - es_service - a node is no longer stopped if it would refuse its certificates,
        or could not read a CA file or write to ``Index``. Without ``executable``,
        ``restarted`` and ``reloaded`` also refuse certificates that the other nodes
        would reject, which used to break the cluster later. To change the CA or the
        common name, reload all hosts in one task.
      - es_service - a node that fails to start or rejoin now ends the task's restarts
        in that cluster, with the code ``roll-ended``. Before, a bad change took down
        every node that the quorum could spare.
      - es_service - a node whose ``ClusterSize`` is in a JSON file could be taken
        for a single node, and be stopped without the quorum check.
      - es_service - a restart is no longer refused because a process that the node
        has just started has the database open.
      - es_service - asking KurrentDB 26 for its version could delete the node's old
        log files, also in check mode.
      - es_service - clearer messages. Refusals name ``cluster.override`` correctly,
        and suggest only playbooks that the inventory can run. The progress of a restart
        omits healthy nodes, and a restart warns if it keeps another version than
        the inventory names.
      - es_service - it accepts comments and trailing commas in ``config/*.json``,
        Red Hat's ``ca-bundle.trust.crt`` among the CAs, and arguments such as ``--KurrentDB:Section:Name``.
        With ``DisableTls``, it says that the option is unsupported instead of asking
        for a certificate.
      - es_service - on Windows, ``state=absent`` refuses a missing ``executable``
        before it stops the manager.
      - es_service - refuses a restart into a series that has removed an option of
        the file, and accepts KurrentDB on ``/var/lib/eventstore`` without ``Db``.
      - es_service - several fixes for units. A restart applies a unit's first drop-in,
        lets stop commands and slow dependent units finish, and starts indirect dependants
        again. It accepts a harmless change beside a start script. ``started`` accepts
        a node that ``stopped`` has stopped, and waits for one that systemd has started
        at boot. A task can again keep a former unit disabled, or remove a variable
        or an argument, and no longer drops a manager's ``--node-executable``.
      - es_service and the playbooks - a node is no longer stopped if systemd would
        refuse its unit, or if a file, directory or account that the unit names is
        missing.
      - promote - a failover or a full stop runs no hooks, and did not mention hosts
        with unfinished hooks. Its summary now names them.
      - scale, promote - if the ``after`` hooks that an earlier run had left failed
        again after the last step, the playbook could end with exit code 0 and leave
        that host out of service. It now repeats ``before`` and ``after``, and fails
        if they do.
      - services role - a restart with the entry point ``state`` applies ``eventstore_environment``
        again, as it did before 2.8.0.
      - site - if all nodes run the planned version but a unit names another one,
        the error now gives the command that corrects the unit.
      - status, backup, stop, start - a mistake in a setting that they do not deploy,
        such as a misspelt option, a schedule or a checksum, is now a warning. A licence
        key that is only on the hosts no longer stops these playbooks, nor ``restore``
        and the others that leave the nodes' settings alone.
      known_issues:
      - Of this release, only the restart of managers has run on a real server, 3.4.0.
        Rehearse a restart, a restore and an upgrade before you rely on them.
      - backup_verify - the temporary node runs as the owner of the backup's files.
        If that is root, make sure that only root can change the server's program.
      - es_config - it does not warn if the node's unit overrides an option that it
        has set.
      - es_service - a node that was stopped because it had opened another database
        starts again when its host boots.
      - es_service - with ``throttle`` or fewer forks than hosts, ``reloaded`` may
        only warn of a certificate that the other nodes reject.
      minor_changes:
      - In a clone, ``make lab`` and ``make test`` also work with Python 3.14, for
        which they install ansible-core 2.20.
      - The slowest checks of ``make test`` have moved to ``make test-all``. Both
        have a private network without root too, where user namespaces are allowed.
      - 'es_config - with ``exclusive: false``, it can set the settings of a section
        such as ``Licensing``, and keeps the other ones.'
      - es_gossip_facts - ``endpoints`` may be a manager or the cluster's DNS name.
      - es_service - a restart without ``executable`` starts stopped nodes first,
        and accepts a node that stays outside a cluster without quorum. A role with
        ``serial`` can build a new cluster with this handler.
      - es_service - accepts ``daemon_reload``, as ``systemd_service`` does.
      - es_service - after a restart, a node that has opened another database or runs
        as a cluster of one is stopped, and this task and the next one fail.
      - es_service - an installed manager is stopped, started and restarted by its
        name alone, on Linux and Windows.
      - es_service - warns if a persistent subscription has fewer consumers after
        a switchover than before it.
      - status - reports the known defect that a persistent subscription can stop
        delivering events for 23.10 too.
      release_summary: This release has security fixes. Releases 2.1.0 to 2.8.0 could
        leave secrets in the home of the login user on each host; delete those directories
        as described below. ``es_service`` now checks a node after its restart, ends
        a rolling restart at the first failure, and controls a manager by its name.
      security_fixes:
      - Releases 2.1.0 to 2.8.0 left Ansible's temporary directories in the home of
        the login user on Linux hosts, where they can hold private keys, passwords
        and the storage's credentials in plain text. Delete them as "Upgrading to
        2.9.0" in ``docs/docsite/rst/porting_guide.rst`` describes.
      - es_service - a password inside ``sh -c`` in a unit's command line appeared
        in the result. It is now masked.
      - es_service, es_gossip_facts, take_over - root could run a server program that
        belongs to another account, to ask for its version. The program now runs as
        the node's account, the unit's account or its owner.
      - take_over - going back on Windows ran the former program as an administrator
        to find its version, which from 26.0 on could also delete old logs. The version
        is now read from the file's properties if they have it.
    fragments:
    - 2.9.0.yml
    - agree-with-the-server.yml
    - clone-links-without-root.yml
    - handler-roll.yml
    - managers.yml
    - peers-judge-certificates.yml
    - quick-tests.yml
    - reading-a-start.yml
    - temporary-directories.yml
    - trial-start-directories.yml
    - undeployed-mistakes.yml
    - unfinished-hooks.yml
    release_date: '2027-01-02'
