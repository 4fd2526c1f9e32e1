---
ancestor: null
releases:
  1.0.0:
    changes:
      release_summary: Commit ``6a90b64b``. The first release.
    release_date: '2026-11-23'
  2.0.0:
    changes:
      release_summary: Commit ``ddf2cb33``. EventStoreDB, KurrentDB and Windows hosts;
        certificates, backups, users, scavenges and scaling.
    release_date: '2026-12-24'
  2.1.0:
    changes:
      release_summary: Commit ``7e990bf9``. Taking over a running cluster, patching,
        clones, definitions and scheduled jobs.
    release_date: '2026-12-26'
  2.10.0:
    changes:
      release_summary: Commit ``876b5989``. Migration of a cluster of 3.4 to 5.0 in
        one step.
    release_date: '2027-01-03'
  2.11.0:
    changes:
      release_summary: Commit ``d4c8bd11``. Checks of clients and a rollback for migrations,
        which can hide a stream in this release.
    release_date: '2027-01-04'
  2.12.0:
    changes:
      release_summary: Commit ``2965c02c``. Everyday playbooks that work after a reboot,
        and beside a hung node or a full disk.
    release_date: '2027-01-05'
  2.2.0:
    changes:
      release_summary: Commit ``323a8cc6``. Most playbooks on Windows hosts.
    release_date: '2026-12-26'
  2.3.0:
    changes:
      release_summary: Commit ``82760d5f``. Point-in-time restore, and failover to
        a second site.
    release_date: '2026-12-27'
  2.4.0:
    changes:
      release_summary: Commit ``d3839ff5``. Finding and repairing corruption, and
        fixes of bugs that could lose data.
    release_date: '2026-12-27'
  2.5.0:
    changes:
      release_summary: Commit ``8080ea8c``. An encrypted backup repository with continuous
        backup.
    release_date: '2026-12-29'
  2.6.0:
    changes:
      release_summary: Commit ``57f2f48e``. Fixes of restores that returned the wrong
        data.
    release_date: '2026-12-31'
  2.7.0:
    changes:
      release_summary: Commit ``38655968``. Fixes of runs that succeeded without doing
        what was asked.
    release_date: '2026-12-31'
  2.8.0:
    changes:
      release_summary: Commit ``c9d26eb4``. Fixes of runs that left a node unable
        to start.
    release_date: '2027-01-01'
  2.9.0:
    changes:
      release_summary: Commit ``b0934dbd``. Security fixes, and restarts of a manager
        by its name.
    release_date: '2027-01-02'
  3.0.0:
    changes:
      breaking_changes:
        - 'A new cluster does not keep the password ``changeit``, and ``ops`` gets
          a random one unless ``eventstore_users`` lists it. ``eventstore_first_passwords``
          of the role ``preflight`` is gone, so delete it. To keep the default passwords, set ``eventstore_admin_password:
          changeit``.'
        - A new cluster does not use a folder ``certificates`` whose CA was created
          for another cluster. To share that CA, set ``eventstore_certificates``.
        - A new cluster gets ``eventstore_default_acl`` at once, and before server
          23.6 it serves only the users of ``eventstore_users``. Give each client
          a user, or set each permission of ``user_streams`` to ``[$all]``.
        - A new cluster needs ``eventstore_admin_password`` if all its hosts run Windows,
          or if it runs 5.x or earlier and its backups leave the hosts. It is refused
          if that variable or ``eventstore_users`` uses an undefined one, so give
          the run its vault.
        - 'A new cluster of 20.6 to 22.10 with TLS and projections is refused, because
          these show all events to anyone. Use 23.10 or later, or set ``read: [$all]``
          in ``eventstore_default_acl``.'
        - A password or passphrase that differs between two reads or two hosts is
          refused. So is a password, passphrase or CA that is stored inside the installed
          collection. Move it to the vault, or below ``inventory_dir``.
        - A password that YAML reads as a number or a date is refused. Put it in quotes.
          If it is in use, quote what YAML made of it, such as ``342391`` for ``01234567``.
        - A unit does not start a node whose ``Db`` or ``MemDb`` has changed. If you
          have copied the data yourself, start the node once with the playbook ``start``.
        - An HTML report has the mode 0600, because it can name streams. To publish
          one, change its mode.
        - 'Discovery is by seeds unless ``eventstore_cluster_dns`` is set. If you
          have relied on the default name, as an inventory from an earlier ``adopt``
          can, add ``eventstore_cluster_dns: cluster1.eventstore.local``.
          Until then, even ``restore`` refuses that inventory.'
        - For managers under systemd, an ``eventstore_run_dir`` below ``/tmp``, ``/var/tmp``
          or ``/dev``, or in memory outside ``/run``, is refused, because the manager
          would not start at boot. Remove the variable.
        - From server 20.6 on, a Linux host that lacks the version fetches the vendor's
          package. To use other software, set ``eventstore_archive``.
        - 'From server 21.10 on, the server''s stream existence filter is turned off
          (``StreamExistenceFilterSize: 0``), unless the inventory sets a size. The
          filter hides streams and their ACLs on a node that has received a scavenged
          log. Follow the checklist above; the playbook ``drift`` fails until its
          restart. Without the filter, new streams may be created at half the rate
          while the index is not in memory. If you write the configuration with your
          own task of ``es_config``, add that option yourself.'
        - If you deploy with variables that only your playbook sets, a run that lacks
          them is refused (``missing-variables``), from the next deployment on. Move
          them to the inventory.
        - In a clone, ``make lab`` and the tests need Python 3.15. If you lack it,
          run ``pipx run uv python install 3.15``. The collection itself needs no
          newer Python than before.
        - Task names have changed. Check any use of ``--start-at-task``, and scripts
          that read the output.
        - The roles ``distribution``, ``certificates`` and ``services`` make the checks
          of ``preflight``, and all four refuse the strategy ``free``. Use the strategy
          ``linear``. To install another version beside a running one, set ``preflight_other_version``.
        - The variables of your own playbook now apply, with Ansible's usual precedence.
          That includes those of a play, a role and an ``import_playbook``, and ``group_vars``
          next to the playbook. Delete those that got the warning ``ignored-variable``,
          and any copy of ``examples/awx/vars_plugins``.
        - 'Without TLS, a request with a password goes through a Linux host of the
          cluster. If your connection plugin cannot relay it, set ``eventstore_query_from:
          controller``.'
        - '``es_user``, ``users`` and ``definitions`` fail if a node has not applied
          a change, and ``es_user`` no longer returns ``restart_required``. Run the
          ``rolling_restart`` that they print.'
        - '``eventstore_version`` is required. If you have relied on the default,
          add ``eventstore_version: 3.4.0``.'
        - '``restore`` also applies the default ACL and, with TLS, gives ``admin``
          the inventory''s password. Give applications users of their own.'
        - '``site`` and ``restore`` apply the inventory''s users, so give them the
          vault. ``site`` changes neither an existing password nor the default ACL,
          but fails if they differ from the inventory, and so does ``drift``. Run
          ``users`` or ``definitions``, or correct the inventory.'
        - '``status`` fails while ``admin`` or ``ops`` accepts ``changeit``. Set the
          passwords and run ``users``, or set ``eventstore_admin_password: changeit``.'
        - backups - the printed ``restore`` commands have ``stop_cluster`` only while
          the cluster is down. A script that runs them must add it.
        - 'es_config - a task without ``exclusive`` fails if it would remove an option
          from the file. Set ``exclusive: false`` to keep the other options, or ``exclusive:
          true`` to remove them.'
        - es_config, es_service - a ``version`` of a series that was never released
          is refused. Put ``23.10`` in quotes, because YAML reads it as ``23.1``.
        - es_service - an empty voter is started or enabled only if the other nodes
          have quorum or no other host has data. Keep all hosts reachable during a
          first deployment, or confirm with ``cluster.new``. To prepare an image,
          set ``enabled`` to false.
        - es_service - no voter is stopped, and no new one started, while a voter
          runs that the inventory lacks, or one more than ``ClusterSize``. That includes
          the clones of servers up to 5.x. Switch off such a host, or stop and disable
          its service.
        - es_service - with ``serial``, ``throttle``, a loop or few forks, ``reloaded``
          refuses a certificate that other nodes reject. To change the CA or the common
          name, reload all hosts at once with the printed command.
        - migrate - the way back is refused unless the old logs provably have every
          acknowledged event. After a switch by an earlier release, you may need the
          printed ``accept_loss=migration-has-events``.
        - replace, scale - under systemd, the nodes deny all traffic with the addresses
          in ``lost`` until the inventory has them again. Do not give such an address
          to a client. For a host that an earlier release has replaced, run ``replace``
          with its address once more.
        - restore, backup_export - a time is refused if the local logs may lack events
          and off-site storage cannot be listed. Use the earlier ``restore_until``
          that the error prints.
        - 'scavenge - nothing is scavenged if the backup before it fails, also on
          a full or unmounted disk. To do without that backup, set ``eventstore_scavenge_backup:
          false``.'
        - status - fails while scheduled backups fail, and ``status_require_backups=true``
          also demands a schedule. To judge only the cluster's health, pass ``status_require_backups=false``.
        - verify_data - fails with ``events-misnumbered`` if the event numbers of
          a stream go backwards. Save those events, and then set ``accept_misnumbered``
          to the position in the error.
      bugfixes:
        - A play that skipped the role ``preflight``, as with ``--tags``, could deploy
          another data directory, so that a reboot started an empty cluster.
        - A value of ``omit`` counts as not set, and JSON text works for each variable
          that is a list or a dictionary.
        - The role ``quorum`` failed in the first batch of a new cluster that was
          deployed with ``serial``.
        - With ``BatchMode`` and Debian's ssh, a host without power is noticed after
          70 seconds, and not after 20 minutes.
        - es_gossip_facts - a DNS name that only the hosts can resolve gave a cluster
          without quorum. Up to server 5.x, ``address`` could be the internal address.
        - es_service - a node that was stopped because it had opened another database
          started again when its host booted.
        - es_service - a read-only replica that the voters could not reach blocked
          the stop of a voter.
        - es_service - a voter could be refused as one too many if a read-only replica
          started at the same moment.
        - es_service - if the task was paused, a node that kept exiting could rejoin
          and then be stopped, although the quorum needed it.
        - es_service - old messages of a manager could make a running node count as
          failed, which blocked ``move_data``.
        - es_user - before server 5.0, a change of groups did not apply to a user
          who had already logged in.
        - full_stop_upgrade - if one host failed just before the stop, as with a full
          disk, the others stopped and stayed down.
        - migrate - the way back accepted old logs that were up to 16 MiB too short,
          or that had grown again after a snapshot was restored.
        - move_data - with full disks and no quorum, it failed if a node had just
          been started again.
        - move_leader - could succeed while gossip still listed a former leader whose
          disk hung.
        - recover - after the loss of two of three hosts, its commands were refused
          if the new hosts had other addresses.
        - restore, repair - a node kept its stream existence filter when events were
          discarded, which could hide streams.
        - rolling_restart - a hung manager is now restarted together with its nodes.
        - rolling_restart, patch - the run succeeded if a hook had ended a host's
          turn with ``end_host``.
        - rolling_restart, rolling_upgrade - after a failure, the summary could say
          "NOT restarted" or "NOT upgraded" of a node that was.
        - scavenge - failed instead of beginning again if the node exited between
          two of the requests for its progress.
        - site - on Windows, the repeat of an interrupted first run succeeded without
          setting the passwords.
        - site - the first run failed if the leader kept the default password, as
          some server versions do. It now restarts that node.
        - site - with managers, it could start a new voter beside a running one that
          the inventory lacks.
        - site, replace - a new voter could start beside a lost one that gossip had
          forgotten, although that one could return.
        - status - with a password, it showed only an error about ``ClusterSize``
          after a dead host had been removed from the inventory.
      major_changes:
        - The new role ``deploy`` does what the playbook ``site`` does, for the group
          that its play names. ``examples/wrapper_role`` wraps it.
        - The run that creates a cluster generates the password of ``admin`` and the
          CA if the inventory has none. The Linux hosts keep them in ``cluster.secrets``,
          where later runs from any controller find them. Existing clusters stay as
          they are.
      minor_changes:
        - es_config, es_service - a ``version`` of two numbers, such as ``"26.0"``,
          means any release of that series.
        - es_gossip_facts - ``es_gossip.leader`` is the inventory name of the leader's
          host, and ``es_gossip.followers`` lists the other hosts that are in sync.
        - status - prints one problem for each node that is down, which is the cause.
          The symptoms keep their codes in ``es_gossip.problems``.
      release_summary: "Commit ``98b6bb1c``. In this release, the shortest way is the safe one. A new cluster\
        \ gets its own passwords and, from server 20.6 on, its own CA. Many\nruns\
        \ that could lose or expose events are refused. Backups and the files on the\
        \ hosts stay readable. `Limits <docs/docsite/rst/limits.rst>`__\nhas the known\
        \ issues.\n\n**From 2.x or earlier**\n\n1. Finish any upgrade, migration or\
        \ restore with the release that began it. Then `install this release <docs/docsite/rst/install.rst>`__\
        \ on every\n   controller, including CI, AWX and any that you keep for a disaster.\
        \ Do not use an earlier release on the cluster again: 2.5.0, for example,\n\
        \   restores too few events without an error.\n2. Change your inventory and\
        \ your own playbooks as the breaking changes below say.\n3. With server 21.10\
        \ or later, run the playbook ``verify_data`` before any restart, and before\
        \ the next scavenge is due. It finds streams whose event\n   numbers go backwards.\
        \ If it names any, `save their events <docs/docsite/rst/troubleshooting.rst#misnumbered-events>`__\
        \ now, because the restart\n   in step 5 hides them, and a scavenge can erase\
        \ them.\n4. Run ``users --check`` and ``site --check --diff``, and correct\
        \ the inventory if they show a change that you do not want. If ``users`` has\
        \ changes\n   that you want, run it. Skip ``users`` if you keep ``changeit``, because\
        \ it fails for that password. Then run ``site`` on all hosts.\n   It updates\
        \ the units and the timers, and restarts no node.\n5. Run ``rolling_restart``,\
        \ and then ``status``.\n6. If you use the alert rules and the dashboard in\
        \ ``examples``, copy them again.\n\n**If you have ever used one of these releases**,\
        \ also repair what it has left behind:\n\n- **2.1.0 to 2.8.0** left temporary\
        \ directories on Linux hosts. Unless Ansible's pipelining was on, they can\
        \ hold private keys, passwords, the\n  backup passphrase and the storage's\
        \ credentials. List them with ``sudo find ~root /home -maxdepth 4 -name 'ansible-tmp-*'``,\
        \ and delete them\n  while no playbook runs, also on hosts that have left\
        \ the cluster. Look in ``remote_tmp`` if you have set it, and in ``/var/tmp``\
        \ and ``/tmp`` if\n  ``become_user`` is not root. Replace the secrets if someone\
        \ who must not know them could read those directories or a backup of them.\n\
        - ``remove`` **before 2.10.0** left the node's private key, and copies of\
        \ configuration files with their secrets. On those hosts, delete\n  ``.certs-*``\
        \ and ``*~`` in the configuration directory, by default ``/etc/eventstore``.\n\
        - The examples **before 2.10.0** had a condition for followers that could\
        \ also hold on the leader. Replace\n  ``master.host != inventory_hostname``\
        \ with ``inventory_hostname in ansible_facts.es_gossip.followers``.\n- An\
        \ upgrade from server 3.x **before 2.10.0** kept the old index. `Rebuild the\
        \ indexes <docs/docsite/rst/upgrade.rst>`__.\n- ``migrate`` of **2.11.0**\
        \ to server 21.10 or later can hide a stream that was written in an explicit\
        \ transaction. The restart above cures that,\n  unless your inventory sets\
        \ ``StreamExistenceFilterSize``. In that case, stop one node at a time, delete\
        \ ``stream-existence`` in its index directory,\n  and start it.\n- ``adopt``\
        \ **before 2.11.0** put the old program's directory into ``LD_LIBRARY_PATH``.\
        \ Remove it from the inventory.\n- ``take_over`` **before 2.5.0** dropped\
        \ sections such as ``Authorization`` if the file had a TAB before a comment\
        \ or was not UTF-8, and changed\n  values such as ``no`` or ``0123`` in them.\
        \ Compare the package's configuration file with the inventory.\n- Playbooks\
        \ such as ``start`` **before 2.8.0** wrote a pending version into a node's\
        \ unit. Check the units with ``systemctl cat`` before the next\n  reboot.\
        \ If one names a version that its node has never run, set ``eventstore_version``\
        \ to the running version, and give ``site`` that version in\n  ``-e preflight_last_version=VERSION``.\n\
        - A rollback **before 2.6.0** may have left a configuration file that is named\
        \ after the running version, such as ``database.yaml.24.10.4``.\n  Delete\
        \ it before the next upgrade.\n- **2.5.0** made large directories in a backup\
        \ repository, which are slow to list. Run ``backup`` once.\n\nIn a clone,\
        \ ``git show 2965c02c:CHANGELOG.md`` prints the full notes of the older releases,\
        \ and ``git show 2965c02c:changelogs/older_porting_guide.rst``\ntheir changes\
        \ in behaviour. To pin a release, install the commit that is given below;\
        \ other commits are not releases.\n"
      removed_features:
        - The modules, filters, lookups and roles that were marked as internal are
          gone, such as the roles ``rolling``, ``scaling`` and ``upgrade``. Import
          the playbook that used them, or use the modules and roles in the manual.
        - The options ``new_authority`` of ``certificates``, ``move_master_to`` of
          ``move_leader``, ``replace_lost`` of ``replace`` and ``until`` of ``inspect``
          are refused. Write ``new_ca``, ``move_leader_to``, ``lost`` and ``before``.
        - The playbooks ``backup_prove`` and ``move_master`` are gone. Run ``backup_verify``
          and ``move_leader``.
        - The role ``preflight`` no longer has the entry point ``version``; use ``last``.
          It refuses ``preflight_group``; set ``eventstore_inventory_group``.
        - The roles ``manager`` and ``database`` no longer have the entry points ``start``,
          ``stop``, ``restart``, ``write``, ``upgrade`` and ``remove``. Use ``state``,
          ``write``, ``remove`` and ``data`` of the role ``services``, or the playbook
          ``rolling_upgrade``. Read ``services_results`` in place of ``manager_service``
          and ``database_services``.
        - es_service - ``cluster.data`` and ``cluster.hold_arguments`` are internal.
          The playbooks set them, so leave them out of your own tasks.
      security_fixes:
        - Up to server 5.x, the replication port gave every event to anyone. Under
          systemd, ``site``, ``scale`` and ``replace`` now install nftables and admit
          only the cluster's hosts, without a restart. Behind NAT, list the arriving
          addresses in ``eventstore_firewall_peers``; ``[any]`` turns the firewall
          off.
        - certificates - git ignores the key of a new CA. To commit an encrypted key,
          use ``git add --force``.
        - es_watchdog, es_config - a password in a node's line is masked in the output,
          and other accounts cannot read such a watchdog file.
    fragments:
      - 3.0.0.yml
    release_date: '2027-01-09'
