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
      - Windows - an old version is not removed if it holds a database, and a junction in it is removed without its target.
      - es_service - the provider ``process`` restarts a node that exits to truncate
        its log.
      - playbook backup - keeps an operator's own files in a backup whose removal was
        interrupted, and refuses to store backups directly in the data directory.
      - jump hosts - with ansible-core 2.22, a task on the controller found no machine
        to send its requests.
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
      - playbooks - the summary of a failed turn no longer repeats its error.
      - playbooks - the recap of a refused plan no longer says ``changed=1``.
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
      release_summary: Most playbooks now work on simulated Windows hosts;
        none has run on real Windows. An inventory that has the machines
        of another cluster is refused. Rolling restarts, upgrades and patches print
        at most 100 lines.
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
