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
      bugfixes:
      - A node that had data is no longer started without them, as after a change
        of ``Db`` or a boot without its disk. ``<configuration file>.data`` records
        where they are.
      - A relative ``eventstore_archive`` is found in the current directory, also
        with an installed collection.
      - DNS discovery works with a name server that fails for AAAA records.
      - Inline ``!vault`` values, ``eventstore_cluster_mode=nodes`` and long restarts
        work with ansible-core 2.16 to 2.18. Modules work under a uid without an account.
      - Malformed answers, files and archives cause an error that says what is wrong.
      - Playbooks fail if the inventory lacks the group of the cluster, or if ``--limit``
        leaves none of its machines.
      - es_config - after a run was killed while it replaced several files, the next
        run finishes the work. The services can read a file with a secret.
      - es_distribution - refuses an archive of another version than ``home``, and
        keeps a link or a mount point when it removes a version.
      - es_gossip_facts, status - no longer misjudge nodes that advertise names, a
        leader that only the controller cannot reach, or a cluster just after an election.
        A dead manager and surplus voting nodes are problems.
      - es_plan - endpoints, seeds, DNS records and URL reservations follow advertised
        addresses and HTTP prefixes. ``0.0.0.0`` works with an advertised address,
        and name servers can have IPv6 addresses.
      - es_service - a run that was paused after its decision no longer stops a node.
        A stop is refused if the endpoints of two clusters are mixed.
      - es_service - refuses a start if another process uses the configuration file,
        the ports or the database. It stops a node that has outlived its wrapper script.
      - es_service - units and pid files survive a crash of the machine. Nodes run
        in the directory of their program. The manager's unit names ``python3``, not
        ``python3.11``.
      - examples/conditional.yml - works on one follower, not on all at once.
      - manager - limits the memory, descriptors and log space that clients can take,
        restarts a node after it was short of descriptors, follows an election at
        once, and exits when it is stopped.
      - remove - removes data last, with the index, and only if nothing failed on
        any machine.
      - rolling_upgrade, site - fail if a node reports another version than the planned
        one, or if the nodes of a manager do not listen in time.
      - site - without managers, a changed option no longer fails the playbook.
      - site, start - refuse to start new nodes with a larger ``ClusterSize`` next
        to running ones, which could cause a split brain.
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
      minor_changes:
      - New playbooks ``adopt``, ``users``, ``scavenge``, ``move_master``, ``drift``,
        ``fetch_logs``, ``support_bundle`` and ``clean_logs``.
      - The collection supports ansible-core 2.22.
      - '``-e eventstore_inventory_group=GROUP`` chooses one of several clusters in
        an inventory.'
      - '``-e eventstore_report=FILE.html`` writes an HTML report, with a timeline
        after a rolling restart or upgrade.'
      - '``-e start_empty=<host>`` starts a node that has lost its data, if the others
        have quorum.'
      - '``eventstore_archive`` can be a Debian package, which is unpacked on any
        distribution, or ``package`` for the one in the machine''s repositories.'
      - '``eventstore_exporter_port`` starts an exporter for Prometheus. The built-in
        manager serves the same metrics. ``examples`` has alert rules and a dashboard
        for Grafana.'
      - '``eventstore_service_timeout`` sets the seconds that a node may take to open
        its database.'
      - '``eventstore_turn`` runs hooks before and after the restart of each machine,
        writes a canary event, and collects a support bundle after a failure.'
      - es_config - writes several files at once (``files``), removes a file (``state``),
        and warns of values that the server misreads. It knows the options of each
        patch release.
      - es_gossip_facts - new options ``tls``, ``user``, ``password``, ``watch``,
        ``fail``, ``try_default_password`` and ``until=steady``, and new problems
        for certificates, replicas and surplus nodes.
      - es_plan - checks ``eventstore_environment`` and HTTP prefixes, writes an option
        under its name in the planned version, and refuses options in JSON files that
        all nodes of a machine read.
      - es_service - new state ``reloaded``, for certificates and the log level. After
        a restart it waits until the cluster is stable, and returns ``watched``.
      - es_service - refuses a start or restart after which a split brain would be
        possible. A refusal returns its problem codes in ``codes``.
      - es_service - without managers, two controllers no longer stop two nodes at
        once. Firewalls between the nodes must allow the source ports 600 to 1023.
      - manager - ``es-manager.pyz check`` checks the cluster for Nagios, Icinga and
        Zabbix.
      - manager - restarts a node that hangs while it exits, logs why a node has exited,
        waits while a disk is full or read-only, and removes old logs with ``EVENTSTORE_LOG_DAYS``.
      - render - writes to ``eventstore-rendered`` without ``render_directory``.
      - rolling_restart, rolling_upgrade - report elections and unexpected exits for
        each machine, and after a failure the machines that are left.
      - rolling_upgrade - checks the certificates for the new version first, and does
        not roll back if that would lose what the new version has written.
      - site - refuses to change the version, ``ClusterSize`` or ``eventstore_tls``
        of running nodes.
      - site, status - report it if the user ``admin`` still has the default password.
      release_summary: Support for EventStoreDB 20.6 to 24.10, KurrentDB 25.0 to 26.1
        and Windows hosts. New playbooks for certificates, backups, users, scavenges,
        scaling and full stop upgrades. A node is never started without the data that
        it had.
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
      bugfixes:
      - A node with another database under the cluster's name, or with data from before
        a restore, is no longer started. It could delete its own events, or make the
        others delete theirs.
      - A node without data is no longer started while the others lack quorum, or
        while a machine with data is down. It could elect an outdated node, and acknowledged
        events were lost.
      - An older version is no longer started on newer data after ``remove``, or with
        units of 1.0.0. ``remove`` removes these units too.
      - From 20.6 on, systemd no longer starts a node without its data after a boot
        without its disk. No new database is created next to the data of a stopped
        package.
      - Playbooks no longer take an election for a lost quorum, and work with ``strategy
        = free`` in ansible.cfg.
      - Plays for 1.0.0 work again, with the former entry points, results and variables
        of the roles, the group ``rolling_last`` and the filter es_upgrade_stand.
        A failed es_gossip_facts returns the facts again.
      - Windows - two controllers can no longer stop two nodes at once. Playbooks
        refuse what they cannot do before they change anything. Files in UTF-16 and
        paths with ``$`` work.
      - adopt - fails in place of writing an empty or partial inventory, and finds
        nodes behind host names or on ``0.0.0.0``.
      - backup - the order of backups no longer depends on the clock, and retention
        keeps the last backup before a loss of data. It links no damaged file, works
        on NFS with root squash, and refuses without quorum, without its disk, or
        with a log that is partly in the archive.
      - backup_verify - accepts good backups of 5.0.2 and later, encrypted logs and
        disks without hard links, and no longer runs the cluster's connectors.
      - certificates - creates no second CA while nodes use another one, signs with
        CAs of es-gencert-cli, accepts a wildcard certificate with DNS discovery from
        21.10.3 on, and respects a ``CertificateFile`` of your own.
      - clean_logs - removes only the logs of nodes, and refuses days that are no
        number. ``30d`` removed all logs.
      - drift, rolling_restart - changed seeds or a changed DNS name need no stop
        of the whole cluster.
      - es_config, es_plan - correct options and limits for 20.6.0, 21.6, 21.10.0,
        22.6 and 25.1. ``DisableInternalTcpTls`` is no longer taken for ``Insecure``,
        and a series that does not exist is refused.
      - es_distribution - handles ``Content-Encoding``, a zip file inside a tar archive,
        rpm 4.18.2 and dnf5. It says what to use in place of an rpm file.
      - es_preflight - names a Python older than 3.9, missing PyYAML and a read-only
        disk. It accepts stray files next to the data, and no longer causes warnings
        in the logs of running nodes.
      - es_preflight - names a disk with ``noexec``. ``site`` and ``replace`` name
        all missing files of your own certificates before they change anything.
      - es_service - a client with a source port from 61000 to 61999 is no longer
        taken for another stop, and a stop sees a backup or scavenge on its own machine.
        From 23.10 on, a service may write to its account's home.
      - es_service - a node from 20.6 on has started when it answers, so ``full_stop_upgrade``
        works with certificates. A rollback restores the previous unit. Errors show
        why a node has exited.
      - es_user - refuses passwords and names that the nodes cannot read, which locked
        out the administrator. ``users`` recognizes nodes with LDAP or OAuth.
      - gossip inventory - a host with its address in ``host_vars`` keeps its name,
        and expressions can use variables of earlier sources.
      - recover - takes ``truncate.chk`` into account when it compares logs, and names
        the way to copy the data of the last node to new machines.
      - renew_certificates - reloads nodes with a pending restart too, and works with
        ``--limit`` while other machines are down.
      - restore - waits until all nodes are in sync, checks the space for the index,
        removes what a killed run has left, and refuses a cluster with an archive.
      - rolling_upgrade, full_stop_upgrade, site - the summary no longer claims an
        upgrade or a deployment that did not happen.
      - scavenge - from 22.10 on, frees what was deleted after a restore or a replacement
        too. It checks the space for the index, fails if the scavenge was stopped,
        and accepts any ``ChunkSize`` from 25.0 on.
      - site, start, scale, replace - wait for a new node for as long as it makes
        progress, and refuse one whose certificate the others would reject, or whose
        dead predecessor could return. ``scale`` and ``replace`` also install the
        exporter.
      - start - ``-e start_empty=<host>`` also works for a damaged database, and moves
        it aside.
      - status, es_gossip_facts - report ``quorum-unknown``, not ``no-quorum``, if
        no node can be reached or all certificates have expired. Names resolve with
        a name server that ignores AAAA queries.
      - stop, remove - fail if another service runs the node, but not because a program
        that is no node uses a planned port. ``start``, ``recover`` and ``renew_certificates``
        refuse nodes of another service too.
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
      minor_changes:
      - From 20.6 on, a switchover precedes the stop of the leader, so writes pause
        for 1 to 2 seconds, not up to 9. With certificates it needs ``eventstore_admin_password``.
      - In ``ansible-doc -l``, the descriptions of modules and filters that only the
        playbooks need begin with ``Internal``. They keep working.
      - KurrentDB 26.2 and the options of every release from 20.6.0 on are known.
        A cluster of 26.2 without a licence key is refused (``no-licence``). Later
        series need ``-e upgrade_accept=<version>``.
      - New metrics and alerts for certificate expiry, full disks, backups and failed
        jobs, and alerts and panels for the nodes' own metrics.
      - New names - playbooks ``move_leader`` (with ``move_leader_to``) and ``backup_verify``,
        ``-e new_ca``, and the inventory groups ``leader`` and ``follower``. The former
        names keep working. Messages say leader, follower and CA.
      - New options - ``await_election`` and ``copying`` of es_gossip_facts, ``replaces``
        and ``cluster.whole`` of es_service, ``copy_of`` of es_distribution, ``index``
        and ``sync_only`` of es_scavenge.
      - The plan also refuses options with which a server of 3.x to 5.x would exit,
        and ``Dev`` on several machines. It warns if nodes advertise one address to
        clients, or a certificate lacks that name. With ``AllowUnknownOptions``, unknown
        options are written.
      - Windows - ``rolling_upgrade``, ``full_stop_upgrade``, ``recover``, ``replace``,
        ``scale``, ``fetch_logs`` and ``support_bundle`` work. Each run compares the
        settings of a service with the plan, a scheduled task restarts a node after
        any exit, a stopped service stays stopped after a reboot, and new directories
        have restricted permissions.
      - '``eventstore_version`` accepts forms such as ``24.10.14-1`` and ``v26.1.0``,
        ``eventstore_environment`` takes numbers and booleans, and INI inventories
        take JSON. Files of the controller are also found next to the inventory.'
      - adopt - reads clusters that the vendor's package or your own units run, with
        options from the command line, the environment and drop-ins.
      - es_gossip_facts, es_canary, es_master, es_user - the option ``cluster`` takes
        the ``cluster`` of the plan.
      - es_service - requires 2 seconds without an election or restart before each
        stop; ``cluster.seen`` is ignored. Units of 20.6 and later retry every 5 seconds
        without a limit.
      - gossip inventory - new options ``tls``, ``user`` and ``password``.
      - lab - ``make lab ARCHIVE=FILE`` and ``make test-plays ARCHIVE=FILE`` run the
        vendor's server.
      - manager - ``WatchdogSilenceLimit`` restarts a node that does not answer. ``check``
        also reports full disks and projections. ``/gossip`` always answers JSON,
        and clock differences are no longer logged.
      - restore - copies the backup to the machines that lack it, and warns of a backup
        of another cluster.
      - rolling_restart, rolling_upgrade - enable projections again that an election
        has stopped, and with a canary report the longest pause of writes. A machine
        with a full disk is skipped by a restart, and blocks an upgrade.
      - site - puts the vendor's package on hold, keeps ``needrestart`` from restarting
        nodes, and warns of automatic reboots. It is faster and prints less if nothing
        differs.
      - start - names a node that has not joined the cluster.
      - status - reports full disks, faulted and stuck projections, the age of backups,
        failed jobs, why a node does not run, other services for the same node, and
        the end of support and known defects of the version. ``-e enable_projections=true``
        enables faulted projections.
      release_summary: 'Take over a running cluster from the vendor''s package, without
        downtime (``take_over``).

        Patch and reboot hosts, move data, clone a cluster, and define projections,
        subscriptions and ACLs (``patch``, ``move_data``, ``clone``, ``definitions``).

        Schedule backups, scavenges and certificate reloads on the machines.

        Work through a jump host, upgrade on Windows, and deploy KurrentDB 26.2.

        Several fixes prevent a loss of data; read the breaking changes before you
        update.'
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
  2.2.0:
    changes:
      bugfixes:
      - Windows - an old version is not removed if it holds a database, and a junction
        in it is removed without its target.
      - es_service - the provider ``process`` restarts a node that exits to truncate
        its log.
      - jump hosts - with ansible-core 2.22, a task on the controller found no machine
        to send its requests.
      - playbook backup - keeps an operator's own files in a backup whose removal
        was interrupted, and refuses to store backups directly in the data directory.
      - playbook full_stop_upgrade - no longer fails on Windows before its first stop.
      - playbook remove - a refused removal no longer deletes the timers. It removes
        the timers of a deleted schedule, and leaves the built-in manager to another
        cluster that uses it.
      - playbook scale - removes the timers and the exporter of a machine that leaves.
      - playbook start - no longer enables the collection's service beside that of
        the vendor's package.
      - playbook status - leaves out the disk that 24.6.0 to 24.10.1 report, which
        need not be that of the data.
      - playbook take_over - sets up the timers and the exporter, and refuses an empty
        ``take_over_back``.
      - playbooks - refuse an inventory with the machines of another cluster (``other-cluster``).
        ``clone`` replaced the data of that cluster, and ``stop`` said that it had
        stopped nodes that ran on.
      - playbooks - the recap of a refused plan no longer says ``changed=1``.
      - playbooks - the summary of a failed turn no longer repeats its error.
      - timers - the job for certificates loads PKCS 12 files or fails with the reason,
        and no job needs ``TrustedRootCertificatesPath``.
      minor_changes:
      - Windows - ``eventstore_archive`` can be the vendor's Chocolatey package (``.nupkg``).
      - Windows - ``eventstore_windows_wrapper`` runs any version below NSSM, and
        ``eventstore_firewall_clients`` opens the ports.
      - Windows - the playbooks adopt, take_over, certificates, renew_certificates,
        scavenge, backup, backups, restore, patch and clean_logs work. ``patch`` needs
        ``ansible.windows``.
      - es_service - checks a PKCS 12 file and its password before a stop, if the
        machine has ``openssl``.
      - es_service - warns in check mode that a switchover needs ``eventstore_admin_password``.
      - playbooks rolling_restart, rolling_upgrade and patch - print at most 100 lines
        for three machines without hooks.
      - playbooks site and start - ``site`` stages an option that all nodes must change
        together, and ``start`` deploys it after ``stop``.
      - preflight - refuses a program for another processor or C library, one that
        fapolicyd denies, and a schedule in the form of cron.
      release_summary: Most playbooks now work on simulated Windows hosts; none has
        run on real Windows. An inventory that has the machines of another cluster
        is refused. Rolling restarts, upgrades and patches print at most 100 lines.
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
      bugfixes:
      - A checksum without ``sha256:``, or with the name of the file, is refused with
        the value to write.
      - A cluster with ``eventstore_clone_of`` gets ``Archive`` turned off, and is
        refused with that section or an archiver. It would have fetched the log of
        the original, and written into its bucket.
      - A controller without the certificate of the cluster's CA is told how to fetch
        it from a machine (``no-ca``).
      - A failed ``eventstore_backup_receive`` of several steps says that each step
        must succeed. Steps inside ``"$(...)"`` count too.
      - A machine that is declared lost is no longer printed as an error.
      - A machine that the inventory only names keeps the address that is deployed,
        also when its name moves or it gets a second address.
      - A machine with ``ansible_ssh_host`` gets the address to which Ansible connects.
      - A password or a definition whose template names an undefined variable, as
        after a slip in the vault, gets a warning. It counted as not set in silence.
      - A restore moves the time of the last scavenge aside, and those of the last
        backups if it brings another database. Restored files have the mode 0640.
      - A task of ``site``, ``patch`` or an upgrade that fails after it has changed
        the machine names these changes, and returns ``changed``.
      - A zip with backslashes in its names, as ``Compress-Archive`` of Windows PowerShell
        5.1 writes it, is accepted as ``eventstore_archive``.
      - An ``Index`` that is the directory of the data, also through a link or a bind
        mount, that is or contains another planned directory, or that has other files,
        is refused with ``unsafe-index``. At each start a node deletes every file
        there that is not a part of its index, so ``move_data`` could end with success
        and leave no log on any machine.
      - An empty ``eventstore_cluster_name`` is refused in YAML too; it gave ``cluster1``.
        For another empty variable, the default that applies is named.
      - An operation whose hold was released by someone else fails at its next step
        (``hold-lost``).
      - An upgrade accepts certificates without ``clientAuth`` also if ``DisableClientAuthEkuValidation``
        is set in ``eventstore_environment``.
      - Backups and scavenges show sizes in a unit that fits them. The table of restarts
        cuts no names.
      - Backups that a timer of release 2.0 makes after a newer playbook ``backup``
        has run no longer count as the oldest ones.
      - Each playbook that writes timers installs the program that they run. It names
        a send or receive command of release 2.0 that has several steps.
      - No playbook stops a running node whose log was deleted from its disk. Each
        start and ``status`` report it, with a command that saves the log.
      - On Windows, ``backup`` and ``restore`` no longer fail while a node writes
        a table of its index.
      - On Windows, ``status`` asks the machines for their services. It took a stopped
        cluster for one that cannot be reached, because the firewall does not answer
        for a port without a listener.
      - On Windows, a node can replace a file while a playbook reads it.
      - On Windows, a script ends at the first change that fails. An archive that
        was unpacked only in part was installed as complete, a half-written configuration
        file could replace the old one, and a directory whose permissions could not
        be set stayed.
      - On Windows, the error of a service that does not start names the directory
        of its log.
      - Playbooks refuse a change of the inventory that they do not make (``pending-change``),
        and name the playbook that does. The nodes of leaving machines ran on after
        ``stop``, and undid a ``restore``.
      - Playbooks wait for a node that truncates its log, or advances in another way,
        beyond ``quorum_timeout``.
      - Requests through a machine use the login from ``vars_files`` and from roles,
        wait as long as Ansible's ``timeout`` allows, and work under Mitogen, where
        they use Ansible's own plugin for ssh.
      - Roles no longer fail with ``'preflight_plan' is undefined`` in a play for
        all machines that follows a play for the first machine only.
      - The advice for ``foreign-data`` creates the account of the services if the
        machine has none, as after a reinstalled root disk.
      - The commands that send and receive backups find programs in ``/usr/local/bin``
        and ``/snap/bin`` under sudo.
      - The disabled service of a cluster's former name is no longer refused as ``other-cluster``.
      - The plan finds a licence key, ``Archive`` and the switches of plugins in each
        spelling that the server reads from the environment. A single node of 26.2
        needs no key for its plugins.
      - The sample ``examples/prometheus/targets.yml`` finds machines that have only
        names, and fails instead of writing no targets.
      - The warnings of the modules for backups no longer bring a deprecation warning
        with ansible-core 2.19 and later.
      - Variables of the connection and of the plan may use ``hostvars``, such as
        a jump host that is a host of the inventory.
      - With ansible-core 2.21 and later, warnings of ``es_service`` and ``es_patch``
        are shown. They made the callback fail, also the alarm about two leaders.
      - '``backup_verify`` and ``clone`` pass on the variables for licence and encryption.
        A verification that runs out of time does not mark the backup as failed.'
      - '``backup`` and ``scavenge`` use the deployed directories while the inventory
        names new ones.'
      - '``es-manager.pyz check`` exits with 3 (UNKNOWN), and no longer with 2, if
        it is not known whether the cluster has quorum.'
      - '``restore --check`` no longer approves a backup that may not exist. For one
        in other storage it needs ``eventstore_backup_list``.'
      - '``restore --limit`` finds the backup on another machine also where logins
        are made of ``inventory_hostname``.'
      - '``restore`` refuses an archive in any spelling, also in the environment or
        a JSON file, and an ``Index`` that is the directory of the data.'
      - definitions - a projection that is ``Loaded`` because it was disabled with
        a syntax error takes a corrected query, and can be removed. Its thresholds
        are blamed only if they are wrong.
      - es_service - on Windows, a node that exits to truncate its log before ``net
        start`` returns is started again.
      - es_service - on Windows, a refused stop no longer leaves the running node
        held, and a node whose data are gone is not started.
      - es_service - refuses an older version on data that a newer one has used, also
        after the root disk was reinstalled.
      - es_service - writes no unit that would make a node's directories read-only.
      - move_data - copies full chunks while the node runs also if the first ones
        are in an archive only.
      - move_data - fails if someone has started a node that it had stopped, and names
        no directory for removal in which a node runs.
      - patch - refuses machines on which a node of another cluster runs (``shared-machine``).
        The reboot could cost that cluster its quorum.
      - playbooks - the commands in messages repeat ``-e eventstore_inventory_group``,
        so that they act on the same cluster.
      - recover - no longer says that former read-only replicas have every acknowledged
        write, and advises no new cluster beside a replica with data.
      - recover no longer advises a restore where a read-only replica has the data.
      - remove - also removes the temporary chunks, archive copies, sockets and directories
        that servers up to 26.2 leave among their data.
      - remove, es_distribution - a version of the software that another systemd service
        names stays, also if that service is stopped.
      - replace - deploys a machine that was lost during a rolling upgrade in the
        new version. Before, no playbook could bring it back.
      - replace - no longer asks about nodes that ``scale`` has removed, if the new
        machine has the address of the lost one.
      - roles rolling, services - after a failed turn, the message that a ``rescue``
        gets ends with the problem codes again.
      - site - no longer starts nodes empty, or in spite of a hold, when ``eventstore_config_dir``
        changes.
      - site - refuses a change of role (``role-changes``) unless there is one leader,
        and no more nodes can vote than ``ClusterSize``. Beside a second leader, the
        next reboot deleted acknowledged events.
      - site - refuses a new ``eventstore_config_dir`` for a stopped node whose data
        were exchanged (``data-exchanged``), until ``start`` has compared them.
      - site - refuses to write the file of a running node whose options it cannot
        read (``unknown-options``).
      - site - stages an option that all nodes must change together from 20.6 on too.
        It was written under the running nodes.
      - site, start - with ``new_cluster`` and without ``--limit``, empty nodes could
        be elected beside the last node with data, which then deleted its events.
        This is refused.
      - site, status - no longer call ``eventstore_admin_password`` wrong while the
        user still has the default password.
      - start - ``start_empty`` waits for the nodes that the same run starts, and
        an emptied ``CONFIG.data`` is written again.
      - start, recover - work while a new ``eventstore_config_dir`` waits in the inventory.
      - start, stop, recover - use the directories and addresses that are deployed.
        With a new data directory in the inventory, ``start`` wrote units with which
        no node started after the next boot.
      - status - nodes that follow one leader no longer count as two databases if
        the ``log-history`` of one is missing or damaged.
      - status no longer counts read-only replicas for an election, and does not call
        a quorum lost while replicas follow a leader that it cannot reach.
      - status, drift, fetch_logs, support_bundle - use the deployed addresses and
        directories while the inventory has others.
      - take_over - no longer stops and bars cron, sshd, a supervisor or a boot script
        below which the node runs, and ``take_over_back`` starts none (``shared-service``).
        ``adopt``, ``site`` and ``take_over`` name a node in a container and its data,
        and the guide shows the way out of both.
      - take_over - the copy of the program gets the SELinux label of its new place.
        Where SELinux is enforcing, the check of the machines refuses a program that
        systemd may not execute, and names the commands that label it.
      - upgrade_plan - names the releases that are still supported, instead of advising
        to run itself.
      - users, definitions - a password that YAML has read as a number, a date or
        a truth value, or that has a line break, is refused. The user was created
        with another password than the typed one.
      minor_changes:
      - A backup notes its history and its master keys. Retention keeps the last backup
        of each history, and a restore checks the keys before the stop.
      - A promotion after the loss of a site sets a fence against the old nodes, which
        is another common name, another port or a firewall. Later runs and the certificate
        timer keep it, also with an older inventory or older certificates, and refuse
        while a machine of the lost site has its old node.
      - After a promotion, ``backup_name=latest``, ``restore_until``, inspect and
        the last backup in status do not take what the old site has written since.
      - Between releases the version ends with ``-dev``. The documentation lists the
        playbooks, and ``make docs`` builds it.
      - Every restore of a cluster names the last event that it keeps, the events
        that it drops and the deletions that it undoes, and afterwards what clients
        must do.
      - In a clone, ``make test`` runs the quick checks, and ``make test-all`` all
        others.
      - New certificates have the machine's name in the inventory too.
      - On Windows, the first ``site`` names before any change a missing drive of
        any planned directory, a missing Visual C++ runtime, an archive without the
        manager, ports that the firewall blocks, and a missing ``pywinrm``. It also
        refuses an ``Index`` that a junction leads to other files.
      - Over OpenSSH a backup is streamed, also with sudo and through a jump host.
        Files that the receiver has, in a backup or in its log, are not sent. The
        transfer shows its rate and the time left, and goes on after an interruption.
      - Playbook ``inspect`` and ``es-manager.pyz inspect`` read the log of a node
        or a backup without a server. They show what was written and deleted in a
        span of time and what fills the disk, and export one stream.
      - Playbook ``site`` and the upgrades name the end of support and the known defects
        of the version that they bring.
      - Playbooks ``restore`` and ``clone`` go back to a time or a position with ``restore_until``.
        They refuse where a scavenge may have removed earlier events. Playbook ``backups``
        shows the spans of time that can be restored.
      - Refusals name their remedies as whole commands, the one that discards nothing
        first. Problems and failed modules return them as ``remedies``.
      - The HTML report shows the free disk space and the days left of each certificate.
        It fits a tablet, and counts missing backups as work to do.
      - The built-in manager does not start a node with data from before a restore
        while another manager runs a restored node.
      - The built-in manager, its jobs and its check start faster, as each of their
        files is compiled once and not twice. Modules end faster.
      - The lab's node writes the server's log format, so ``inspect`` and ``restore_until``
        work on a new lab. The data of an earlier lab open as before.
      - The manager and the exporter have the metric ``eventstore_machine_node_log_on_disk``,
        with the alert ``EventStoreLogDeleted``.
      - The options of the Kontrol Plane of 26.2 and the section ``Kontext`` are known.
        ``IsKontrolPlaneNode`` and ``IsDataPlaneNode`` are refused (``kontrol-plane``).
      - The plan warns of variables such as ``kurrentdb_data_dir`` or ``evenstore_data_dir``,
        which have no effect.
      - The playbook ``scavenge`` and its timer make a backup first where backups
        are scheduled; ``-e scavenge_backup=false`` leaves it out.
      - The playbook ``site`` ends with the connection string for clients.
      - The playbooks ``restore``, ``start``, ``recover``, ``replace``, ``scale``,
        ``rolling_upgrade`` and ``full_stop_upgrade`` take ``-e lost=es3`` for a machine
        that never returns. ``replace_lost`` keeps working.
      - The sample ``examples/production`` has backups, a scavenge and the exporter,
        and deploys a release with long-term support.
      - The timer makes no backup of an empty cluster while there are backups of an
        earlier database. ``status`` says so if a cluster was never backed up.
      - '``backup_name=latest`` restores the newest backup. ``eventstore_backup_list``
        names the backups in other storage.'
      - '``backup`` warns of a store that other accounts can read, and of one without
        hard links, where it now checks the space for a full copy.'
      - '``restore`` takes ``-e lost=<hosts>``, and with ``--limit`` restores one
        node of a cluster with an archive.'
      - backup and the timers copy a read-only replica if no voter is among their
        machines, or if no voter has made the scheduled backup. They first wait until
        it has what the leader has, and refuse one that does not get there (option
        ``current`` of es_backup).
      - es_preflight - returns ``deployed``, the record of all nodes on the machine,
        with their versions, addresses, roles, directories and options.
      - es_service - waits for a starting node as long as it reads or writes its database.
      - inspect - ``aside`` reads data that were put aside, and ``export`` works with
        ``since`` for all streams.
      - promote - the new playbook fails over to the read-only replicas of a second
        site, without a stop while the voters answer, and behind a fence after their
        loss. It takes the old site back, and counts the events that only that site
        has.
      - restore - beside lost machines it raises the next epoch, so that from 20.10
        on the restored nodes outrank a lost one that boots (``outvote`` of ``es_restore``).
      - rolling_upgrade - ``-e upgrade_abandon=VERSION`` takes the nodes of a half-done
        upgrade back, where the old version can open their files.
      - start, recover - after a rolling upgrade that is half done, start each node
        in the version that it ran last.
      - status - names a half-done upgrade, take-over or shrink, and a restore that
        has replaced the data, with the commands that finish and abandon it.
      - status - names an unfinished operation with the command that finishes it,
        with its arguments, and the command that abandons it.
      - status - names the playbook that brings back a node that is stopped (``not-running``),
        has lost its data (``data-missing``) or its configuration (``not-deployed``),
        or whose machine is gone (``machine-unreachable``). It names a full or read-only
        root disk, and a missing Python.
      - status, recover and the end of other playbooks name the playbook ``promote``
        after a loss of the voters (``only-replicas``), beside an old site that still
        votes (``old-site-runs``), and in the middle of a move (``role-differs``).
      - status, the HTML report, es_gossip_facts (``standby``) and the exporter say
        how many seconds of writes a loss of all voters would cost, by the best read-only
        replica. The example rules have the alerts ``EventStoreStandbyBehind`` and
        ``EventStoreNoReplicaAnswers``.
      release_summary: This release adds disaster recovery. ``inspect`` shows what
        happened, ``restore_until`` does a point-in-time restore, and ``promote``
        fails over to a second site. ``-e lost=`` continues without a host, and errors
        include the command that fixes them. Read the porting guide before you update.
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
      bugfixes:
      - A download with ``eventstore_backup_receive`` is stopped before it fills the
        disk.
      - A full or unmounted backup disk no longer stops scavenges, and the backup
        before a scheduled scavenge no longer displaces a regular one.
      - All playbooks accept a data or log directory below ``Index`` again, as in
        2.2.0.
      - An option whose value contains a space is rejected instead of being cut short.
      - Over OpenSSH, playbooks give up on a dead host within a minute instead of
        15.
      - Playbooks no longer wait 10 seconds and report ``projections-unknown`` on
        3.4.0 without projections.
      - Playbooks with ``lost`` wait until gossip has noticed that the host is dead,
        instead of advising a run without ``lost``.
      - The advice for a projection that compiles too slowly names ``ProjectionCompilationTimeout``.
      - The advice for a restore that was interrupted under 2.2.0 or earlier no longer
        suggests a command that cannot finish it.
      - The built-in manager now logs the exit reason of a node, even if the node
        goes on logging.
      - When a scheduled backup is skipped because the database is empty, the other
        hosts no longer report that it was made.
      - With systemd 252, a failed start showed the first lines of the journal instead
        of the last, and a normal truncation was reported as a failure.
      - Your own inventory variables and registered results, such as ``restore_to``
        or ``lost``, no longer stop a playbook.
      - '``backup_verify`` no longer fails a large backup for the limit of open files,
        for a fixed timeout, or because the cluster sets ``MaxAutoMergeIndexLevel``.'
      - '``backup`` succeeds again while a host is down, and ignores an inventory
        variable named ``backup_hosts``.'
      - '``inspect`` and ``restore_until`` read a log up to a torn or corrupt record
        instead of refusing it, and prefer an intact log. ``inspect`` also prefers
        the least scavenged node.'
      - '``inspect`` shows the events that a pending truncation will delete, says
        when the start of the log is archived, is not misled by a wrong timestamp,
        and no longer reads a date or a Unix time as a position. It lists truncations
        of link streams, metadata that are not strict JSON, and long names in full.'
      - '``recover`` no longer moves the data of a read-only replica aside unless
        ``start_empty`` names it.'
      - '``restore --check`` warns instead of failing if the backup can only be in
        other storage.'
      - '``restore_until`` accepts a time between the last write and a later backup.
        If no local log has the time, it gets a backup from off-site storage.'
      - '``restore_until`` no longer brings back events that were scavenged or redacted
        before the target. Where it has to use older chunks, the preview warns. It
        also warns about the schema registry and secondary indexes.'
      - '``start_empty`` and ``release_hold`` accept a list, and spaces after commas.'
      - '``start_empty`` now works whatever error the node exits with, and fails unless
        the node joins the cluster or is seen to catch up.'
      - '``start`` and ``status`` now diagnose a failing node from its files, and
        report ``data-damaged`` with the file''s name, also for a wrong checksum,
        a torn last record and a wrong checkpoint.'
      - '``status`` and ``es-manager.pyz check`` no longer report a healthy cluster
        when a projection is running but stalled. ``enable_projections`` restarts
        it.'
      - es-manager.pyz check - a total outage is CRITICAL again. ``--unreachable unknown``
        gives the result of 2.3.0.
      - es_config - accepts ``Dev`` for 20.6.0.
      - es_config - an option's other name, such as ``ExtIp`` for ``NodeIp``, no longer
        overrides the requested value silently. With ``exclusive=false`` both names
        get the value, and a task whose old name would override its new one is refused.
      - es_config - no longer makes a file that already contains a secret unreadable
        to the server. It warns instead.
      - es_distribution - accepts a package with a hard link to one of its own files.
      - es_distribution - removing a running version fails again, as documented. ``keep_shared``
        gives the warning of 2.3.0.
      - es_service - does not restart a node whose account cannot read its configuration
        file.
      - promote - the certificates that are signed for a fence keep all names and
        addresses of the certificates that they replace.
      - promote - waits for a returning node that receives a scavenged chunk over
        a slow link.
      - promote, recover - start the nodes with an intact log first, so that one corrupt
        node does not prolong an outage.
      - restore - ``--check`` no longer needs ``stop_cluster`` on a cluster of one
        node.
      - restore - a wrong clock on the controller no longer makes ``restore_until``
        choose the log of a replaced history or of the old site.
      - restore - the active chunk has its disk space allocated, as the server expects.
      - restore - with ``--limit``, a corrupt chunk was left in place if the node
        had not written since the backup.
      - rolling_restart - says when options in the inventory have not been deployed
        yet.
      - scavenge - a failure quotes the error in the node's log.
      - site - changes the roles of a stopped cluster again, if the logs show that
        no acknowledged event can be lost.
      - status - also warns if ``ops`` still has the default password, and names a
        full disk in the summary when its node is down.
      - users - an unquoted password of digits gets a warning instead of an error.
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
      - 'A planned stop resets the node''s client connections, so clients reconnect
        at once. ``eventstore_reset_connections: false`` turns this off.'
      - A refusal is printed once, as plain text. Suggested commands include the inventory
        and login arguments, and never a secret.
      - All time options share one grammar. ``inspect`` accepts durations such as
        ``90m``, dates, and times without a zone, which are in UTC. Positions can
        be written as ``C:73418/P:73418``. ``restore_until`` still needs a time zone.
      - An interrupted backup resumes, unchanged Bloom filters are linked, and copies
        wait for the disk once in 16 MiB instead of once in each MiB.
      - Internal plugins and their options are private if they were added after 2.3.0.
      - Large transfers over OpenSSH prefer AES-GCM if the SSH configuration allows
        it. Exports are streamed over OpenSSH in one pass over the log.
      - Long operations print their progress, rate and time left every 20 seconds.
        Read-only work on a host ends on Ctrl-C.
      - New alerts and dashboard panels cover stalled consumers, subscription lag,
        memory and garbage collection pauses. The dashboard also shows standby lag.
      - Playbooks validate their options before they connect to a host, and suggest
        the right name for a misspelt one. The playbook reference lists all options.
      - Previews and loss reports count the events of clients separately from those
        of projections, and list the deletions that a restore applies again.
      - The HTML report of a restore shows the target, the dropped events and what
        clients must do. A cluster that has quorum but is not healthy is shown as
        "Degraded", and one dead host is one problem.
      - The new playbook ``repair`` replaces only the corrupt files of a node, from
        another node or a backup. It also resets wrong checkpoints and cuts a torn
        log.
      - The new playbook ``replay_parked`` replays parked messages in batches, and
        parks a batch again after an election. From 26.1.1 on, it replays one message
        at a time.
      - The new variable ``eventstore_scavenge_backup`` requires or disables the backup
        before a scavenge, also for the timer.
      - '``eventstore_admin_password`` is stored on a host only for a scheduled scavenge.
        Without one, a scheduled backup writes its test event only if the nodes accept
        anonymous writes over HTTP.'
      - '``inspect`` shows progress, ends on Ctrl-C, lists single events with ``show=events``,
        and exports much faster. ``backups`` and ``restore_until`` read a chunk that
        several backups share only once.'
      - '``status`` reports out-of-memory kills, the memory leak of 26.2.0 and 26.2.1,
        and versions in which persistent subscriptions are known to stall.'
      - '``status`` warns about stalled persistent subscriptions, parked messages
        and aborted projections. Rolling restarts warn about consumers that did not
        reconnect.'
      - inspect playbook - ``before`` is a new name for ``until``, which Ansible warns
        about as reserved.
      - promote - returning nodes keep their log and index up to the promotion, and
        copy only what was written since.
      - promote - runs the ``before`` and ``after`` hooks of ``eventstore_turn``,
        except with ``lost``.
      - restore, clone - disk space and the open files limit are checked before anything
        is copied, also by ``--check``. The preview shows what each node keeps, reads
        and transfers. With ``restore_discard``, a backup that does not fit beside
        the old data replaces them.
      - restore, clone - missing files go straight to the data directory. A host no
        longer gets a copy of the backup in ``eventstore_backup_dir``.
      - restore, clone - the server's checksums are verified during the copy, and
        a corrupt file is taken from another copy of the backup.
      - site - sets ``eventstore_admin_password`` and ``eventstore_users`` on a cluster
        that it has just created, and prints when each scheduled job runs next.
      - site, status - use less processor time. Each runs one module fewer on every
        host, and ``status`` plans the cluster once instead of once per host.
      - status - shows the disk space that ``before-restore-TIME`` directories hold,
        and how to free it.
      release_summary: This release fixes several bugs that could lose data, which
        are listed first. It adds ``verify_data`` and ``repair`` for corruption, restores
        in place, detects stalled consumers, and validates playbook options. Programs
        that stopped working with 2.3.0 work again. Read the porting guide before
        you update.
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
      bugfixes:
      - A ``ServerAliveInterval`` in ``~/.ssh/config`` is no longer overridden.
      - A failure in the leader's turn no longer ends with ``'ansible_failed_task'
        is undefined``, or counts the other hosts as failed.
      - 'All modules and the built-in manager read configuration files in every encoding
        that the server reads: UTF-8, UTF-16 and UTF-32 with a byte order mark, and
        UTF-8 with invalid bytes. ``es_config`` keeps such bytes in the lines that
        it does not change.'
      - Extra variables that only resemble an option, such as ``upgrade_rollback=false``,
        ``recovery_time=4h`` or ``check=smoke``, get a warning instead of stopping
        the playbook.
      - Reading gossip needs any user, not a member of ``$ops`` or ``$admins`` as
        the documentation and an error said.
      - Subscriptions are checked before the first node of ``rolling_restart``, ``rolling_upgrade``,
        ``patch``, ``move_data`` and ``take_over`` is stopped, and before each resignation.
        ``restore`` warns of the groups that may skip restored events.
      - The manual lists the commit of each release. The ``git log`` command that
        it gave also listed commits that are not releases.
      - The timeline of a rolling restart shows the elections of a switchover.
      - adopt - keeps the values of sections as the server reads them. Before, ``no``
        became ``false`` and ``0123`` became ``83``, and settings such as ``Archive:Enabled``
        in one line were left out.
      - backup - a backup to the node's own disk delays its writes less.
      - backup - a bad sector anywhere in a needed file names the file, and the next
        node is backed up. If only the index is unreadable, the log is still backed
        up.
      - backup - a full or read-only data disk causes a warning instead of a failure,
        and old backups are still removed.
      - backup - a node in which ``verify_data`` has found corruption is the last
        choice, even if the files would be linked to an earlier backup.
      - backup - an unreadable ``backup.json`` causes a warning, and no longer stops
        all backups and restores.
      - backup - the notes about a backup, and the removal of old backups, survive
        a power cut. A cut during a removal no longer leaves part of a backup under
        its name.
      - backup, move_data - a chunk file with the header of an earlier chunk no longer
        makes the run read the same chunks endlessly. A backup reports that file.
      - backup, move_data - with an archive, a gap between local chunks is not taken
        for corruption, and does not make a move copy the whole log while the node
        is stopped.
      - backup, restore, move_data - the checksum of complete encrypted chunks is
        checked.
      - backups - a span of time includes its last event. Its end can have a fraction
        of a second.
      - clone - on a file system without hard links, a backup whose chunk fails its
        checksum is marked as failed, and is not chosen again.
      - es_backup - an old backup that another program reads, such as rsync, now stays
        until a later run. Before, it lost its name, and this and all further backups
        failed while the program had a file of it open.
      - es_config - a file that gets its first secret stays readable for the account
        that owns the data directory.
      - es_config - the backup of a file, and its new mode and owner, are on the disk
        when the task ends.
      - es_distribution - an I/O error names the archive or the source if it cannot
        be read, and the target if it cannot be written.
      - es_fence - no longer fails with a syntax error on hosts with Python 3.9.
      - es_projection - ``/*``, ``//`` or ``fromAll(`` in a string no longer changes
        whether a new query needs a reset.
      - es_projection - refuse ``max_write_batch_length`` 0, with which a projection
        never emits, and warn of a ``pending_events_threshold`` below 2.
      - es_restore_step - no data are deleted or replaced once a host has refused
        to stage its files, also if the playbook is a copy of ``restore`` from release
        2.4.0.
      - es_service - ``systemctl reload`` of a node no longer needs ``/bin/kill``.
        This change of the unit requires no restart either.
      - es_service - lets systemd read a unit that an interrupted run has written,
        instead of going on with the former one.
      - es_service - reads the newest lines of the journal on RHEL 8. Before, a failed
        start had no reason there, and an exit to truncate the log made the start
        fail.
      - es_service - says when a node was stopped by SIGTERM during its start.
      - es_service - when the kernel kills one node of 3.x to 5.x for lack of memory,
        systemd no longer stops its manager and the other nodes of the host. The next
        ``site`` changes the unit, which requires no restart.
      - inspect - an export is on the disk when the task ends.
      - inspect - the warning about a scavenge also appears if the whole time range
        was erased.
      - promote - a fence keeps a host name that was only the common name of a certificate,
        and warns if it changes the CA. Firewall chains with ``log`` or ``counter``
        in their names are read correctly.
      - promote - a returning node that has to copy the whole log is not started if
        that would fill its disk.
      - promote - the events that only the old site has are also counted after an
        interrupted failback, after ``start_empty``, and with a wrong clock.
      - repair - a power cut during the exchange could lose a new index table, and
        the next run then failed.
      - repair - it no longer exits with 0 if a repaired node has dropped out of the
        cluster again.
      - repair - on a running single node, it asks for ``stop_cluster`` before it
        transfers any file.
      - repair - up to 23.6, the first part of a batch was kept if its rest was in
        a missing active chunk.
      - repair playbook - a log can now be cut on a file system that cannot allocate
        space in advance.
      - repair playbook - fail with a clear message if the controller cannot store
        or read the state of the run, as on a full disk.
      - restore - a ``before-restore-TIME`` without data is removed, as after ``restore_discard``.
      - restore - a backup that only the controller had is copied to one host afterwards,
        where there is room, so that ``backup_verify`` works as in 2.3.0.
      - restore - a corrupt time in one backup or node no longer makes ``restore_until``
        refuse with ``time-ambiguous``, or cut one write too early, when another log
        is intact.
      - restore - a node with a corrupt chunk keeps its other scavenged chunks. Downloads
        and long index rewinds show their progress.
      - restore - a run fails if the controller cannot store a refusal or a decision
        between two tasks, instead of going on without it.
      - restore - a run is refused before it copies anything if the rebuilt index
        would fill a disk, or if relayed files do not fit on the controller.
      - restore - a run that finds corruption or too little space while it stages
        files removes them from all hosts.
      - restore - a write error of the data disk names that disk, and no longer marks
        intact backups as failed.
      - restore - an index directory behind a link is refused before the preview,
        and ``site`` and ``backup`` warn of it.
      - restore - an unreadable index is rebuilt, and files from another host keep
        their owner after a power cut.
      - restore - data with a bad sector in a checkpoint or in the first chunk can
        be replaced.
      - restore - if a scavenge replaces the chunks that a restore was about to use,
        the error says so, with the code ``restore-scavenged``. It was reported as
        ``restore-corrupt``, with the advice to check the disk.
      - restore - no task reports that it has stopped services when it has only checked
        that it could.
      - restore - the advice about passwords says when ``users`` needs the former
        password. The preview lists the deletions that are applied again whichever
        host has them, and no longer overstates the log that has to be indexed.
      - restore - the empty rest of the active chunk counts towards the reserve again,
        as in 2.3.0, so that a restore needs 256 MiB less.
      - restore - the preview warns if ``restore_until`` takes a log that an earlier
        restore had replaced by that time, as after ``restore_discard``.
      - restore and promote playbooks - a log in which no epoch can be found is reported
        as of unknown origin, and no longer as another database.
      - restore playbook - the backup of a host whose name contains ``-cut-`` is no
        longer described as cut at a point.
      - restore, clone - ``backup_name=latest`` is refused, with both names, if the
        newest backup is encrypted and may be that of a new, empty cluster.
      - restore, clone - a backup that lacks an index table is restored without its
        index instead of being refused.
      - scale - a removed read-only replica is not mistaken for a voter that may return.
      - scavenge - ``scavenge_stop=true`` also stops the scheduled jobs that wait
        for their turn, and reaches the other nodes if one is down. A run of the playbook
        whose scavenge is stopped fails instead of going on with the next node.
      - scavenge - the progress no longer presents the server's reads as a share of
        the log, and the result says why a log has grown.
      - scheduled jobs - a boot no longer restarts a job that an operator has stopped
        while it ran, or whose timer is stopped.
      - scheduled jobs - a run in the hour that daylight saving time skips is also
        made up with systemd 239, as on RHEL 8.
      - site - a changed schedule no longer starts its job at once.
      - site - removes the timers also if the last schedule was deleted from the inventory,
        and stops the jobs of removed schedules. Roles and other playbooks leave the
        timers of an inventory without any schedule, with a warning.
      - site - removing the schedule of a job that has failed ends its alert.
      - site - the first run warns instead of failing if ``eventstore_users`` uses
        an undefined variable, as in a run without the vault.
      - site - the timers, the program that they run and the exporter's configuration
        survive a power cut right after the run.
      - status - a frozen first host no longer delays the result by another 20 s.
      - status - find parked messages on 20.x, a subscription that delivers nothing
        although events arrive, and a projection that stays ``Paused`` or ``StateLoaded``
        with empty buffers.
      - status - known corruption is still reported after the data directory was copied,
        as with ``cp -a``. A node whose corrupt file was replaced by hand counts as
        not verified.
      - take_over, es_distribution - software copied with ``copy_of`` is on the disk
        before it counts as installed. A copy whose program a power cut has emptied
        is made again.
      - users - asks for ``site`` after a change of the password that scheduled scavenges
        use. A job whose password is refused says so too.
      - users, definitions - a run succeeds if the administrator already has the new
        password that ``eventstore_users`` lists, as after the first ``site``.
      - verify_data - a gap between the local chunks of a node with an archive is
        no longer called a missing chunk.
      - verify_data, repair - a file that the disk or its file system cannot read
        is reported or replaced, and no longer ends the run. This includes checkpoints.
        A full or failing disk during a repair is named as the cause.
      - verify_data, repair - the Bloom filter of a node that missed a scavenge, or
        of a table that a restore has trimmed, is no longer called corrupt. The next
        ``verify_data`` clears such findings. It also says how much it has compared.
      - verify_data, repair - the checksums of complete encrypted chunks are verified,
        and a corrupt one is replaced from a backup that has the same file.
      known_issues:
      - The backup repository, continuous backup, ``backup_import`` and most fixes
        of this release have run only against a stand-in for the server and recorded
        logs. Rehearse a restore before you rely on them.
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
      minor_changes:
      - Backups and segments in the repository expire after ``eventstore_backup_keep_days``.
        The last intact backup of a database always stays.
      - Checksums may be given as the whole line that ``sha256sum`` prints, or as
        the bare digits.
      - HTML report - the banner says whether the cluster is healthy or what is wrong,
        and whether it accepts writes. What was not checked stands next to it. Failures
        come before the nodes, and warnings after them.
      - KurrentDB 26.2.3 is the newest known release.
      - Messages, task names and tables use the words of the manual, host, restart
        lock and corrupt, instead of machine, lease and damaged. Problem codes, variables,
        return values and metrics keep their names. Adapt scripts that match the text
        of a message or the name of a task.
      - The controller keeps packed modules in the collection's ``__pycache__``, which
        makes every playbook faster from its second run on.
      - The manual is about 30 % shorter. Tasks start with their command and its output,
        rare cases are on one reference page, and the README links to the commands
        for an incident. Thirteen short guides became sections of other pages, and
        keep their labels.
      - The playbook ``backup_verify`` also checks the repository, and ``eventstore_backup_verify_schedule``
        does so on a timer.
      - The playbooks accept any letter case in variables with choices, such as ``eventstore_discovery``
        and ``eventstore_tls``.
      - With ``eventstore_continuous_backup``, the leader's host uploads the committed
        log to the backup repository every few seconds, so that losing every host
        loses only the events since the last upload. It needs version 24.10 or later.
      - With continuous backup, ``status``, a metric, an alert and the dashboard show
        how many seconds of events the loss of all hosts would cost.
      - backup, scavenge - with ``-v``, the playbooks say why a node was chosen or
        passed over, and which files were linked, copied or transferred. Scheduled
        jobs write the same to the journal, and also why they had nothing to do.
      - backup_import - new playbook that turns a disk snapshot or a plain copy of
        a data directory into an ordinary backup.
      - backup_import - the repository and ``eventstore_backup_send`` get the imported
        backup.
      - clean_logs, move_leader, renew_certificates, scavenge - always end by saying
        what they did. So do the dry runs of ``adopt``, ``backup``, ``backup_verify``,
        ``clone``, ``full_stop_upgrade``, ``promote``, ``repair``, ``replace``, ``restore``
        and ``scale``.
      - es_backup - add the options ``repository`` and ``local``.
      - es_preflight - the problem ``dns-missing`` has the key ``subject``, with the
        address that lacks a record.
      - es_projection - ``engine_version`` creates a projection on the second engine
        of 26.1. The module warns if such a projection would be created again on the
        first.
      - es_scavenge - ``state=stopped`` also stops the scheduled job of the machine
        (new option ``job``).
      - repair - downloads a corrupt chunk from the backup repository if no host has
        a usable copy.
      - repair - it ends by saying which files it replaced, from where, and where
        the originals are.
      - repair playbook - with ``-v``, say why each copy of a corrupt file was chosen
        or passed over, and why the log may be cut.
      - restore - ``restore_discard`` deletes only the old index if only the rebuilt
        one does not fit.
      - restore - ``restore_until`` and the failback of ``promote`` keep the scavenged
        chunks and the index of servers before 22.10, and need no backup, for points
        after a scavenge by this release.
      - restore - each run ends with the command that undoes it, or says why there
        is none. ``restore_until=before-restore-TIME`` restores the longest log that
        a restore has set aside.
      - restore - the preview says when the log that is cut goes on after the point.
      - restore - the preview warns if an earlier restore may have left out events
        from just before the time in ``restore_until``.
      - restore - with ``-v``, the playbook says why it begins or resumes a restore,
        why each log and host is or is not a source, and why each node keeps or copies
        each kind of file.
      - restore, clone - a restore of three hosts prints fewer than 80 lines instead
        of about 150, because the steps share a few tasks. With fewer forks than hosts,
        each step still has a task of its own. ``ANSIBLE_TASK_TIMEOUT`` now has to
        allow for the copying, the stop and the start together.
      - restore, clone, backups - ``repository_as_of`` reads a versioned bucket as
        it was at a given time.
      - restore, clone, backups - the backup repository is one more source. ``backup_name=latest``
        goes on to the last segment of a continuous backup, and each host downloads
        only the files that it lacks. ``restore_until`` uses the segments if no local
        log has the point.
      - scale - converts a single node to a cluster of three and back, from 20.6 on,
        with one restart and without losing an acknowledged write. ``upgrade_plan``
        mentions this as a way to run 26.2 without a licence.
      - 'site - ``eventstore_first_passwords: false`` leaves the passwords of a new
        cluster to the ``users`` playbook.'
      - site - a run that changes nothing is faster, and no longer waits a second
        for the cluster to settle.
      - site - for Linux hosts that are not deployed yet, ``--diff`` shows the configuration
        of the first host and a summary of the other new files. With ``-v`` or a JSON
        callback it shows the full diff, as before.
      - site - refuses hosts that do not share the backup repository. One that is
        gone or replaced is given up only with ``new_repository``.
      - site - starts timers that were stopped, and warns about a schedule whose time
        never comes.
      - site, scale, replace - a run that leaves hosts out begins no backup repository,
        a host remembers its repository when the storage's key changes, and a change
        of ``eventstore_backup_repository`` warns of the backups that stay behind.
      - status - a host that is off is shown as one problem, ``machine-unreachable``.
        The fact ``es_gossip`` still has its symptoms. The line "Last verification"
        is now "Last backup verification".
      - status - lists each scheduled job that will not run as the inventory says
        (``job-mismatch``), such as one with a stopped timer, another schedule or
        an outdated password. This does not change the exit code.
      - verify_data, backups - write an HTML report with ``-e eventstore_report=FILE.html``.
        That of ``backups`` has a timeline of what can be restored.
      release_summary: This release fixes bugs that could lose data, which are listed
        first. A cluster can now be rebuilt after the loss of every host, from an
        encrypted backup repository with continuous backup. It also imports snapshots,
        and converts between one node and three. Read the porting guide before you
        update.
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
      - A backup that was made just as the node completed a chunk could have too short
        an active chunk.
      - A backup that was marked ``FAILED`` could be replaced by an off-site backup
        of another database that had the same name.
      - A corrupt or incomplete backup on a host kept a restore from using the intact
        copy in the repository, so ``restore_until`` could take an earlier state from
        another backup. A restore now also names a newer backup that it passes over
        because it is marked ``FAILED``.
      - A corrupt segment was reported only by the verification that read it. It is
        now marked in the repository, so ``status`` and later verifications report
        it until continuous backup has uploaded its events again.
      - A host without the ICU library, such as a new Debian 13, is refused before
        the first change (``no-runtime``), with the command that installs the library.
        Before, the dry run passed and ``site`` left a service that aborted at each
        start.
      - A persistent subscription group on ``$all`` without a filter no longer prevents
        a restart. With ``EnableAtomPubOverHttp``, filters are read from the server.
        Otherwise, list such groups in ``eventstore_unfiltered_subscriptions``.
      - A playbook that is denied access because it does not run as root advises ``--become``.
        Before, ``site`` could fail with the bare message ``'problems'``.
      - A rehearsal, a staging cluster or a rebuilt cluster that shared the repository
        could become ``latest``. Competing logs are now refused until one is named
        or claimed with ``claim_repository``.
      - A restore accepted a segment of another log if it began exactly at the start
        of a chunk.
      - A restore to a time before a scavenge was refused if the two backups that
        it needs were on different hosts, although the repository had both.
      - A run without the variables of a scheduled job keeps that job and its settings,
        and warns, so that a forgotten file of variables does not end the backups.
        To remove a job, set its schedule to an empty string. Only the timer of the
        scavenge is still removed when its variable is not defined.
      - A timeout at sudo's password prompt names the setting that sudo-rs, the default
        on Ubuntu 26.04, needs.
      - Advice names ``eventstore_advertise_host`` or ``eventstore_nodes`` where a
        server option comes from there.
      - If systemd-resolved withholds a name under ``.local``, the error says so and
        gives the command that routes the domain.
      - On a busy server, a slow projection is watched for longer before it is restarted,
        and a command that times out is judged by the projection's state.
      - The dry run refuses an archive on the controller that was built for another
        processor or C library.
      - The plugins no longer need ``/proc`` or Python's Linux-only names on the controller.
        No playbook worked from macOS.
      - The scavenge timer no longer skips its backup if the first scheduled backup
        since the previous scavenge is still running or was killed. It took the backup
        from before the previous scavenge for a new one.
      - The time at risk no longer restarts at an election, and no longer looks safe
        after the repository has lost its files.
      - With the provider ``process``, a node is started again if it exits because
        an empty node has proposed its election with too low an epoch number.
      - Without a backup repository, a variable such as ``as_of`` that resembles an
        option of the repository causes only a warning. So does ``report`` in ``backups``
        and ``verify_data``.
      - adopt - a leading ``~`` in ``adopt_inventory`` now means the home directory.
      - backup - a follower is now given 60 seconds to catch up with the leader, after
        which another node is backed up.
      - backup - a new backup relied on objects that the storage had archived. Files
        that were archived, deleted or emptied are now stored again, with a warning.
      - backup - if ``/var/tmp`` was full, the error named another directory.
      - backup - if the node completed its active chunk during a backup to a directory,
        the copy of that chunk lacked its room for new events.
      - backup - the progress no longer counts the unused end of the active chunk,
        or chunks and tables that are already stored.
      - backup - with rclone 1.60, an upload to a versioned bucket no longer needs
        the right to read versions.
      - backup_import - given an archive, the error now says to unpack it.
      - backups, verify_data - Replace the HTML report of the cluster's status only
        if ``eventstore_report`` is on the command line.
      - certificates - ``new_ca`` overwrote ``ca/ca.key`` if there was no ``ca/ca.crt``,
        as when the CA's certificate is named ``ca.pem``. The key is now kept in the
        same directory, with the date and time as its name.
      - clone - temporary backups stayed on the controller if ``eventstore_backup_fetch``
        began with ``~``.
      - clone - with ``restore_until``, the trial start lacked licence and encryption
        settings from environment variables.
      - es_certificates - replacing the certificates of a host deleted a CA's private
        key in their ``ca`` directory. The module now asks you to move the key first,
        as it does for other files, and says so in a dry run too.
      - es_distribution - if ``config_dir`` was writable by another group and closed
        to other users, as with mode 0770, the service account could write to it until
        the next run. The first run now removes that permission.
      - es_plan - a directory given as ``/.`` is now refused, as ``/`` already was.
      - es_service - a leader that ``--limit`` excludes is now also checked for known
        corruption if ``start_empty`` is a string such as ``"true"``.
      - es_service - on Windows, the rollback of a failed upgrade now reads the restored
        configuration file by the rules of the previous version. If the new version
        refused that file, as 25.1 does with a small ``MaxAppendSize``, the node was
        left stopped and disabled. If the file had a former name such as ``ExtIp``,
        the node was asked at a wrong address.
      - es_service - with ``--limit``, the start of a node that has no data or is
        named in ``start_empty`` no longer fails with a ``TypeError`` if a number
        in ``cluster`` is a string. That is the case with ``-e stop_wait=60``, and
        for templates up to ansible-core 2.18.
      - preflight - a run that was started with ``python -m ansible playbook`` was
        taken for an interrupted one, so that a second run on the same controller
        could take over the nodes that it had stopped.
      - recover - a node that was about to truncate its log exactly at its last epoch
        was ranked ahead of longer logs.
      - recover - hosts outside of ``--limit`` were called unreachable, and the advice
        was to give up their data.
      - recover - if a majority of the hosts had lost only their data disks, ``site``
        refused the advised commands.
      - recover - if a node failed to start, the output did not say which hosts had
        been started before it.
      - recover - the advised ``--limit`` could leave out an empty node that was running,
        so that empty nodes became a majority. With several nodes on a host, a safe
        choice of hosts could be overlooked.
      - recover - with a pending truncation on the last voting node, the advice could
        be to promote a shorter replica.
      - restore - ``latest`` could be the backup of a lagging node, although an earlier
        backup had more of the same log.
      - restore - ``restore_until`` could use a host's log that lacked events before
        that time, with only a warning, although the repository's segments covered
        that time. It now restores from the repository in that case.
      - restore - ``restore_until`` could use the log or the backup of a lagging node,
        although a later off-site backup, or a log of the repository that ends before
        that time, had more events. It now takes the source with the most events.
      - restore - ``restore_until`` could use the repository, although a host had
        later events before that time that were never uploaded. It now refuses, and
        gives the command for each of the two logs.
      - restore - a chunk that ``verify_data`` had found corrupt could come back from
        an older ``before-restore-TIME`` directory after ``restore_discard``. Chunks
        that were set aside before the last restore are now verified.
      - restore - downloading or deleting a few files in a bucket no longer lists
        their whole directory.
      - restore - if ``restore_until`` fell at the end of a chunk, and an earlier
        restore had dropped a short record there, a node could keep its own chunk
        without that record.
      - restore - if its source had changed, a resumed restore to a time could give
        the nodes different events.
      - restore - the advice on erased events, clients, secondary indexes and old
        data is printed once, and only where it can apply.
      - restore - with rclone 1.60, ``repository_as_of`` no longer calls an intact
        backup corrupt.
      - restore, backup - one failed request to the repository could make an intact
        file count as corrupt.
      - restore, clone - Ansible's ``task_timeout`` applies to each step again, and
        not to the copy, the stop and the start together.
      - restore, clone - if the repository had two copies of a backup's last chunk,
        a corrupt chunk size in the header of one could be used to rebuild the log
        from segments. The size is now read from the copy with the right checksum,
        and a copy that cannot be decrypted is passed over.
      - restore, clone - no longer fail if the controller's home directory is on NFS.
      - rolling_upgrade - a rollback now removes the copy from which it has restored
        a configuration file, such as ``database.yaml.24.10.4``. If ``site`` then
        changed the file, and a second upgrade left it unchanged and failed too, the
        node was started with the outdated copy. The porting guide says what to do
        with existing copies.
      - scale - with managers, adding hosts that had been removed in the last 30 minutes
        could time out halfway. Their seeds were reported as ``unresolved-seed``;
        es_gossip_facts now gives the warning ``unreached-seed``.
      - scavenge - a lack of space or of a spare node, a wrong password and an unsupported
        ``ChunkSize`` are now refused before the backup, and so before any node is
        scavenged.
      - scavenge - the check for undone deletions misread stream metadata that were
        written in an explicit transaction. It could miss an undo, or refuse a scavenge
        without reason. It can still miss a transaction whose commit is more than
        4 MiB after its other records.
      - site - Warns that it starts a stopped timer also if the timer's file changes,
        as it does after an update of the collection.
      - site - a repository that can only be read causes a warning. It prevented the
        rebuilding of lost hosts.
      - site - if the admin password was undefined when the cluster was created, the
        next run that has it replaces ``changeit``.
      - site - no longer begins a repository inside another if ``eventstore_backup_repository``
        ends with the name of the cluster.
      - site - refuses a package of rclone that is too old before installing it, also
        in a dry run.
      - site, scale, replace, take_over, move_data - wrong or undefined settings of
        the repository and the timers are refused before the first change. So are
        invalid users and passwords of a new cluster.
      - site, start - with ``new_cluster`` and ``--limit``, nodes that ran on other
        hosts were not counted, so an empty node could be elected and erase the last
        copy of the database. That is now refused.
      - site, start - with several nodes on a host, ``new_cluster`` let a majority
        of empty nodes pass the preflight checks although another node had data, which
        it could lose in the election. That is now refused, as with one node per host.
      deprecated_features:
      - The internal filters ``es_restore_step`` and ``es_restore_tasks``, and the
        steps ``choose`` and ``advise`` of ``es_cut``, will be removed in 4.0.0. No
        playbook uses them.
      - The internal filters ``es_running_plan``, ``es_summary`` and ``es_table``
        will be removed in 4.0.0. No playbook uses them.
      known_issues:
      - No release has run on real Windows, or with a real cloud account.
      - backup - if it is denied access to the backup directory, it blames the disk
        instead of advising ``--become``.
      major_changes:
      - The playbook ``backup_export`` writes a verified data directory from a backup
        or a point in time. It needs no deployed node, and neither does ``backups``.
      - With ``eventstore_backup_drill_dir``, each verification of the repository
        starts an isolated node on the latest state. ``status`` and the metrics show
        the last drill and an estimate for a full restore.
      - With ``eventstore_managed`` set to ``false``, the collection backs up a single
        node that somebody else runs, such as a container, without changing it. ``adopt``
        writes such an inventory.
      minor_changes:
      - Every option and variable that is a duration or a rate accepts units, such
        as ``10 s``, ``1min``, ``2w``, ``512k`` or ``50MiB``. A number alone keeps
        its meaning. ``false`` turns off continuous backup or a schedule.
      - Every option that is a time accepts the output of ``date -u`` in the English
        locales, that of ``date -R``, and systemd's timestamps in UTC.
      - Segments are stored in directories by position and time, so that restores
        and new leaders list only what they need. Release 2.5.0 does not see these
        segments.
      - The controller no longer keeps packed modules in the collection's ``__pycache__``.
      - The manual has a walk through the backup repository, a checklist for production,
        sizing, and a way to change the passphrase. Its links work in a code host's
        preview.
      - The playbook ``status`` compares the repository with the log. With ``status_require_backups``,
        it fails if backups do not work.
      - backup - with a repository, the node of the last upload is backed up again
        even if it has become the leader, because another node would upload all scavenged
        chunks again.
      - es_backup - add the option ``skip_lagging``.
      - restore - says if it would change no event of a client, and names ``restore_until``.
      - restore, clone - each step is a task of its own, whatever the number of forks,
        so a failure names its step. Steps that a run does not need are left out.
      - restore, clone - the last lines name the database, its last event and that
        event's age, and say where later events are.
      - site - ``eventstore_backup_environment`` gives rclone a proxy or a private
        CA, in playbooks and jobs alike. Without it, ``site`` stores those of its
        login.
      - site - ``eventstore_backup_remotes`` accepts sections of ``rclone.conf``,
        JSON text and empty values. A byte order mark before the passphrase is ignored.
      - site - ``eventstore_rclone_archive`` and ``eventstore_rclone_archive_checksum``
        install rclone from a file on the controller.
      - site - ends by saying what the backup repository has, or that it began a new
        one. If the backups are of another database than the nodes have, it advises
        a restore before clients write.
      - site - warns if the current directory has ``group_vars`` for the cluster that
        Ansible does not read.
      - site - warns of a remote's options that rclone ignores, and refuses a new
        misspelling of one that protects the backups, such as ``server_side_encryption``.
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

        '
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
      - An ``after`` hook that the next run finishes fails if it needs a variable
        that the ``before`` hook has registered.
      - An ignored variable causes only a warning if ``promote`` deploys a new node,
        or if it concerns the account or environment of a deployed node.
      - KurrentDB 25.1 and 26.0 can skip events when a client reads a large secondary
        index, so read ``$all`` instead. This defect of the server was seen on 26.0.3,
        built from source, and was not checked on 26.0.4.
      - No release has run on real Windows, with Docker or Podman, or with a real
        cloud account.
      - Release 2.5.0 reads only the first 1,000 segments of an epoch that a later
        release has uploaded. It then restores fewer events, and reports success.
        Use 2.7.0 or later for restores, and update any controller that you keep for
        a disaster.
      - This release has run only with a stand-in for the server. Rehearse a restore
        and an upgrade before you rely on them.
      - restore - after an upgrade, the old version cannot restore to a time whose
        events only the new version has uploaded. Choose an earlier time.
      - restore - even a dry run marks a backup ``FAILED`` if it finds a corrupt file.
        The next run may then choose another source.
      - restore - if the off-site storage cannot be listed, a restore to a time takes
        the best source on the hosts, and only warns. That source may lack events.
      - restore - with ``restore_until``, a ``backup_name`` that contains ``-log-``
        limits the search only while logs compete, and so not after a claim. The run
        warns, and prefers the log on the hosts. Check the last event in a dry run.
      - restore - with both ``backup_name`` and ``restore_until``, an off-site backup
        is downloaded before the run asks for ``stop_cluster``. A dry run downloads
        nothing, but cannot check the time.
      - rolling_upgrade, full_stop_upgrade - only warn if they may not query the projections,
        as on 5.0, or with TLS but without ``eventstore_admin_password``. The check
        also misses a projection that keeps running but computes wrong results.
      - scavenge - stopping a scheduled scavenge also ends the failure of an earlier
        run that was killed, for example for lack of memory.
      - status - ``status_require_backups`` does not notice a failed job on a host
        that it can read neither over SSH nor through its metrics.
      - status - reports ``NO QUORUM`` for a running container that it cannot reach.
        Publish the node's port, at least on 127.0.0.1.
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


        These runs now do their work, or fail and say how to go on. The known issues
        list the cases that only warn. Read the porting guide before you update.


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
      - A start, restart or reload by a playbook or role keeps the installed service.
        Before, ``renew_certificates``, ``move_leader``, ``start`` and others wrote
        a pending version, account or environment into the unit, after which a node
        could fail at its next start, or be upgraded unnoticed. ``rolling_restart``
        still applies a pending environment.
      - Advice to delete old data or backups now says that they may hold the only
        copy of some events.
      - 'Backup commands, transfers between hosts and the lab''s TLS failed with a
        Python that lacks ``os.memfd_create``, such as that of conda-forge. PKCS #12
        certificates were not checked with it.'
      - Continuous backup uploads the end of the log when its host is shut down in
        order. If the storage hangs, this delays the shutdown by 25 seconds. Run ``site``
        to update the unit.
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
      - restore - with ``preflight_last_version``, a host that changes its version
        gets the configuration of that version, and the software if it lacks it. The
        dry run works while the other version still runs, and the printed way back
        from an upgrade begins with it.
      - rolling_upgrade - Unfinished ``after`` hooks now wait until the cluster is
        healthy, as they do in ``rolling_restart``.
      - rolling_upgrade - a failed check of projections is repeated by the next run
        also after a pause of more than a week.
      - rolling_upgrade - a node can go back from 26.1 to 26.0 or 25.1, with ``upgrade_abandon``
        and after a failed start. It renames ``kurrent.ddb``, which 26.1 has migrated,
        to ``kurrent.ddb~``, and rebuilds its secondary indexes. Its schema registry
        may be empty afterwards.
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
      - The manual has a new chapter on inventories, jump hosts and AWX. The porting
        steps for 2.5.0 and earlier are now in ``changelogs/older_porting_guide.rst``,
        and the porting guide states the version policy.
      - The manual has a new page on the server's licensed features.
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
