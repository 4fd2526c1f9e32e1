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
          of the role ``preflight`` is gone, so delete it. To keep the default passwords,
          set ``eventstore_admin_password: changeit``.'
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
          can, add ``eventstore_cluster_dns: cluster1.eventstore.local``. Until then,
          even ``restore`` refuses that inventory.'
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
      release_summary: "Commit ``98b6bb1c``. In this release, the shortest way is\
        \ the safe one. A new cluster gets its own passwords and, from server 20.6\
        \ on, its own CA. Many\nruns that could lose or expose events are refused.\
        \ Backups and the files on the hosts stay readable. `Limits <docs/docsite/rst/limits.rst>`__\n\
        has the known issues.\n\n**From 2.x or earlier**\n\n1. Finish any upgrade,\
        \ migration or restore with the release that began it. Then `install this\
        \ release <docs/docsite/rst/install.rst>`__ on every\n   controller, including\
        \ CI, AWX and any that you keep for a disaster. Do not use an earlier release\
        \ on the cluster again: 2.5.0, for example,\n   restores too few events without\
        \ an error.\n2. Change your inventory and your own playbooks as the breaking\
        \ changes below say.\n3. With server 21.10 or later, run the playbook ``verify_data``\
        \ before any restart, and before the next scavenge is due. It finds streams\
        \ whose event\n   numbers go backwards. If it names any, `save their events\
        \ <docs/docsite/rst/troubleshooting.rst#misnumbered-events>`__ now, because\
        \ the restart\n   in step 5 hides them, and a scavenge can erase them.\n4.\
        \ Run ``users --check`` and ``site --check --diff``, and correct the inventory\
        \ if they show a change that you do not want. If ``users`` has changes\n \
        \  that you want, run it. Skip ``users`` if you keep ``changeit``, because\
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
  4.0.0:
    changes:
      breaking_changes:
        - A file in ``eventstore_report`` whose name ends in ``.json`` gets JSON.
          For an HTML report, use another ending.
        - A password or a backup passphrase of the form ``ENC[...]`` can no longer
          be set. Enable the vars plugin that decrypts it.
        - A scavenge of server 21.10 or later, also by ``es_scavenge``, is refused
          while the log has misnumbered events that ``accept_misnumbered`` does not
          cover. The first scavenge of each node reads its whole log for that. If
          ``verify_data`` lists such events, save them, put ``accept_misnumbered``
          into the inventory, and run ``site``. A log on Windows or with encryption
          cannot be checked. If it has had the stream existence filter, pass the value
          that the error gives, or turn the filter off and delete ``stream-existence``
          in the index directory.
        - 'After a host of the cluster has failed or was unreachable, a later playbook
          of the same run that stops nodes fails with ``host-failed``. If your wrapper
          is meant to go on, name the host in ``lost``, leave it out with ``--limit``,
          or run ``meta: clear_host_errors`` before the import.'
        - An ACL that limits ``read``, ``write`` or ``delete`` takes ``write_metadata``
          from everyone who is not in those lists, because that permission lets a
          user truncate any stream. This also applies to ``es_default_acl``. List
          the applications that write metadata under ``write_metadata``, and run ``definitions``.
          Until then, ``status`` fails with ``open-metadata``.
        - If a wrapper of 3.0.0 deployed secrets from a file of SOPS, the cluster
          has their encrypted text, and the playbooks now use the decrypted one. Take
          the ``ENC[...]`` values from the file as it was at that deployment, and
          put them into ``old.yml`` as ``eventstore_admin_password`` and ``eventstore_backup_passphrase``.
          With ``-e @old.yml``, the playbooks still log in and open the backups. To
          change the passwords, list ``admin`` with its real password in ``eventstore_users``,
          run ``users -e @old.yml``, and give the applications their real passwords.
          Then `change the passphrase <docs/docsite/rst/storage.rst#changing-the-passphrase>`__,
          with the encrypted text as the old one, and delete the old copy.
        - Once the inventory has a password in place of the generated login, ``users``
          gives the others of ``admin``, ``ops`` and ``ansible`` a password that nobody
          keeps, if theirs was generated. If someone logs in with such a password,
          first list that user in ``eventstore_users`` with a new one.
        - Safari, and programs that trust the CA through Apple's keychain, reject
          certificates of ten years. If you have such clients and a generated CA,
          `move to a CA on the controller <docs/docsite/rst/certificates.rst#rotating-the-ca>`__
          before you run ``site``.
        - The example plays ``deploy_on_linux.yml`` and ``deploy_on_windows.yml``
          need ``admin_password``, and the latter also ``clients``.
        - '``backup_export`` with ``backup_name=latest`` takes the newest backup of
          all hosts, as ``restore`` does. If a host that keeps backups does not answer,
          name the backup.'
        - '``backup_verify``, ``clone`` and ``migrate`` run their temporary node in
          a private network, and never as root. Where no such network can be created,
          as without root, a node that needs no login is refused. So is that of ``migrate``
          to server 26.2 or later. Run as root, or set ``expose_test_node=true``.'
        - '``es_config`` gives a node''s new file ``StreamExistenceFilterSize: 0``
          from server 21.10 on, because that filter can hide streams. To keep the
          filter in new files, give the size 256000000. Existing files stay as they
          are. To turn it off there, run ``verify_data``, then give the size 0 and
          restart the nodes.'
        - '``es_service`` and the role ``services`` no longer start the nodes that
          a playbook holds if the task''s ``hold`` has the name of that playbook.
          Run the playbook again, or use ``release_hold``.'
        - '``renew_certificates`` fails if the certificates are due but the CA expires
          as soon. Replace the CA, with ``rotate_secrets`` if it is a generated one.'
        - '``replace`` and ``scale`` refuse to replace or remove a lost host if a
          host cannot ban its address, as on Windows or without systemd, or if ``lost``
          has only a DNS name. Destroy or wipe the old host, and add ``-e destroyed_hosts=lost``.'
        - '``site`` and the roles start no node if none has data but the cluster has
          backups. They install everything, and print the ``restore`` command. They
          refuse if a place for backups cannot be read, or if ``eventstore_backup_receive``
          is set without ``eventstore_backup_list``. To start such a cluster empty,
          as after ``remove`` with its data, add ``-e new_cluster=NAME`` to ``site``.
          Remove that option from a script that rebuilds on two hosts, and do not
          wait for the nodes between ``site`` and ``restore``.'
        - '``site`` refuses a cluster with generated secrets whose hosts have none
          of its former addresses, because it may be a copy that could administer
          the original. If you have given all hosts other addresses, run ``site -e
          keep_secrets=NAME`` once. For a copy, run ``rotate_secrets``.'
        - '``site`` refuses new hosts in place of a lost majority if it knows fewer
          lost addresses than voters have new ones. With DNS discovery it usually
          knows none. Pass them in ``lost``, or add ``-e destroyed_hosts=lost``.'
        - '``site`` refuses to give new hosts certificates from a directory ``certificates``
          whose CA it has used for other addresses. To rebuild a cluster on other
          addresses, run ``site -e keep_secrets=NAME`` once.'
        - '``start`` no longer starts a cluster that has never run, because that would
          keep the default password and have no ACL. Run ``site`` instead.'
        - '``status`` fails while the ban of a replaced host is not in force. If you
          have replaced a host with 3.0.0, run ``site``.'
        - '``status`` fails with ``former-host-runs`` while a replaced or leaving
          host runs a node apart from the cluster, because that node turns clients
          away. It fails with ``old-site-runs`` also if the hosts of the old site
          have ``eventstore_leaving``, or are not in the inventory. Switch such hosts
          off, or disable their services.'
        - '``status`` fails with ``open-projections`` for a cluster of 20.6 to 22.10
          with TLS and projections, whose events anyone can read. No deployment or
          upgrade brings a closed cluster into that state, and ``clone`` refuses a
          log in which the standard projections have run. Upgrade to 23.10, or set
          ``eventstore_accept_open_projections: true``.'
        - '``status`` fails with ``replication-port-open`` while the replication port
          of 5.x or earlier admits anyone. Run ``site``, or set ``eventstore_firewall_peers:
          [any]`` if another firewall closes the port.'
        - '``status`` fails with ``stream-filter-on`` while a node runs with the stream
          existence filter and the inventory does not ask for it. Steps 3, 5 and 6
          of the checklist end that.'
        - '``upgrade_accept`` in the inventory no longer confirms the risks of ``upgrade_abandon``,
          because a reverted merge can bring it back. Pass it with ``-e``.'
      bugfixes:
        - A ``cluster.secrets`` without the name of its cluster counted as corrupt.
        - A ``restore`` or ``clone`` that stood still while a second one finished
          replaced the data again, and discarded the events written in between. It
          now fails with ``overtaken`` before it stops a node. So do ``repair``, ``promote``,
          ``migrate`` and ``move_data``.
        - A host that ``replace`` or ``scale`` added lacked the record of the variables
          with which your own playbook had deployed the other hosts.
        - A lost host that ``replace`` had once brought in was not banned, and could
          vote again.
        - A play of your own that removed a cluster with its data, and then deployed
          it again, did not store the generated secrets on the hosts.
        - A single node of 26.2 that has no licence key and cannot reach the vendor
          was reported as ``licence-invalid``.
        - A task that was killed on its host said only "Module result deserialization
          failed".
        - A wrong password for sudo or SSH was tried so often in one run that it could
          lock the account.
        - After ``migrate`` with generated secrets, the scheduled scavenge of the
          new cluster failed with a wrong password.
        - After a refusal, the entry of a service in ``services_results`` lacked ``codes``.
        - An interrupted rebuild could leave a cluster to which no playbook could
          log in. The same ``restore`` command now finishes it.
        - An upgrade said only at its end that the new version is out of support.
          It now says so before its first stop, and in its dry run.
        - Before systemd 230, a server that had failed to start five times in ten
          seconds stayed down.
        - Before systemd 235, as on CentOS 7 and Ubuntu 16.04, a manager did not start
          after a reboot, because its directory below ``/run`` was missing.
        - If a host became unreachable during its turn, the run ended without its
          summary. That now names the hosts that are done, and says whether a hook
          may have left this one drained. The exit code is then 2 instead of 4.
        - If several hosts had the same problem, the command that fixes it could name
          a host that did not have the problem.
        - If the hosts of a new cluster lacked PyYAML, ``site`` reported missing certificates
          instead.
        - If the return to an older series failed on a host, its node ran the newer
          one again without its secondary indexes and schemas. It now gets them back.
        - Of two first runs of ``site`` that overlapped, the slower one replaced the
          password and the CA. It is now refused.
        - On ansible-core 2.16, a turn with hooks ended the playbook with "Error when
          evaluating variable in dynamic parent include path".
        - On systemd 232 to 237, as on Ubuntu 18.04, ``/tmp`` was read-only for a
          manager and its nodes. The fix needs a ``rolling_restart`` there.
        - Printed commands did not work with a space or a quote in a path.
        - The advice for getting the server for Windows named the vendor's NuGet feed,
          which is gone. It now names Chocolatey.
        - The ban of a replaced host had no effect where systemd ignores ``IPAddressDeny``,
          as on RHEL 8, or where ``IPAddressAllow`` outranks it. The playbooks now
          test its effect, and otherwise close the cluster's ports to that address
          with nftables.
        - The roles, and the modules ``es_config``, ``es_distribution``, ``es_service``
          and ``es_watchdog``, failed under Mitogen.
        - The unit of the replication port's firewall did not load before systemd
          239, so ``site`` failed on Ubuntu 18.04 and CentOS 7.
        - With ``--limit``, ``site`` could start an empty voter in place of a lost
          one that was not banned, if the new host already had a configuration file.
          It now refuses with ``may-return``.
        - With the printed connection string, the vendor's Python client hung for
          as long as the leader's host was off. The string now has two options for
          keepalive.
        - '``backup_name=latest`` selected the old backup of a restore that was interrupted
          after its nodes had started. If the latest backup is another one, ``restore``
          and ``clone`` now refuse, and print the commands for both.'
        - '``es_service`` and the role ``services`` took a hold of your own for the
          playbook of the same name. With the name ``migrate`` or ``scale`` it could
          not be released, and with ``restore`` a forced stop skipped the check of
          the subscriptions.'
        - '``migrate`` did not say that the generated password had passed from ``admin``
          to the user ``ansible``. It now does, and prints the commands that show
          the login and fetch the CA.'
        - '``migrate`` told clients to trust the CA in ``certificates/ca``, although
          a generated CA is not there.'
        - '``move_data`` advised deleting the whole former directory, although it
          could have the only copy of the old data of a restore, or of the schemas
          in a ``kurrent.ddb~``. It now names these.'
        - '``move_data`` without a quorum now says to run ``stop`` first if only some
          nodes of a host are down. It refuses a node that has joined the cluster
          within seconds, and no longer follows that with the error of another host.'
        - '``renew_certificates`` said "nothing to renew" when it had changed the
          trusted CAs.'
        - '``replace`` and ``scale`` banned an address in ``lost`` whose host had
          ``eventstore_leaving`` and still ran, although its vote was needed.'
        - '``replace`` and ``scale`` could remove a password from a node''s configuration
          if the inventory lacked it. They now refuse with ``secret-missing``.'
        - '``replace`` and ``scale`` created a backup repository that was missing.
          They now refuse before they copy any data.'
        - '``restore`` reported a wrong password just before it set that password.'
        - '``rolling_restart`` did not mention the options that the inventory has
          changed and ``site`` has not yet deployed.'
        - '``scavenge`` failed if the host that made the backup became unreachable,
          or if the log''s first scavenge point reached the server late.'
        - '``site`` failed after the loss of all root disks. It now generates new
          secrets and regains the login.'
        - '``site`` refused the new cluster of a migration to 21.10 for its projections.
          ``migrate`` now judges by the ACL of the old cluster.'
        - '``site`` warned of a defect of the server that no release fixes. Only ``upgrade_plan``
          and the upgrades still do.'
        - '``status`` of a clone failed from the first night if the clone could not
          write to the repository. ``site`` now gives it no jobs that would.'
        - '``status`` showed neither its table nor each host''s reason if no host
          of a cluster with a generated CA answered.'
        - '``status`` went on reporting a failed job ``backup`` after another host
          had made a good backup.'
        - '``verify_data`` crashed on a host in FIPS mode if the database had many
          streams.'
        - '``windows_live_check`` failed with ``--check``.'
      major_changes:
        - The certificates of a generated CA last ten years, as that CA does. An existing
          cluster gets them at its next ``site``, without a restart, and ``status``
          warns until then.
        - The new playbook ``apply`` brings the cluster to what the inventory says.
          It runs ``rolling_upgrade``, ``scale``, ``site``, ``rolling_restart`` and
          ``definitions`` as needed, and refuses before any change what needs a person.
          ``examples/pipeline`` has a pipeline for it.
        - The new playbook ``rotate_secrets`` replaces the generated passwords of
          the administrators, the generated CA and the nodes' keys. Clients go on
          working with the former CA.
      minor_changes:
        - A dry run of ``site`` names the restarts that a change will need, and shows
          a new file on a deployed host as one line.
        - A line of progress is printed only if it has news, or after half a minute
          without one.
        - A printed connection string with addresses and TLS comes with the note that
          the client on Node.js 26 needs ``eventstore_advertise_host``.
        - 'A user in ``eventstore_users`` can have ``generate_password: true``. The
          new module ``es_connection_info`` returns that password, the connection
          string and the CA to a play on the application''s servers.'
        - From server 25.0 on, the variables with the first passwords begin with ``KURRENTDB_``.
          An existing node keeps the old names until its next upgrade, so it needs
          no restart.
        - If apt lacks the key with which the vendor has signed its packages since
          15 December 2026, ``patch`` and the playbooks that fetch a package print
          its fingerprint and the command that adds it.
        - Repeated runs are faster, because the controller keeps the collection's
          packed modules in ``~/.ansible/eventstore-modules``. They contain only code,
          and you can delete them at any time.
        - The diffs of the settings of jobs and of the repository, and of a service's
          variables, mask only what can be a secret or a command.
        - The filter ``es_problems``, which formats problems as text, is public.
        - The manual has a chapter on `security <docs/docsite/rst/security.rst>`__,
          and lists the alerts, and the services, files and logs of a host.
        - The releases 24.10.17 and 26.1.3 are known. 24.10.16 and 26.1.2 get a warning,
          because they cannot scavenge on RHEL 8 and Ubuntu 20.04.
        - The summary is the last output of ``restore``, ``clone``, the upgrades,
          an idle ``rolling_restart`` and a dry run of ``patch``.
        - The variable ``eventstore_accept_open_projections`` permits projections
          on 20.6 to 22.10, and an upgrade through these versions, without opening
          the ACL.
        - Up to server 5.x, the hosts also keep ``cluster.secrets`` in the data directory,
          where it survives the loss of the root disks.
        - '``backups``, ``drift``, ``repair``, ``scale``, ``replace``, ``promote``,
          ``remove``, ``rotate_secrets`` and the dry runs of ``move_data``, ``restore``
          and ``clone`` print their result in their last task. The output of ``take_over``
          is shorter.'
        - '``es_config`` returns ``restart_options``, the changed options that need
          a restart. ``es_distribution`` returns the ``programs`` that it has written.'
        - '``es_service`` has the option ``firewall_peers``, which closes the replication
          port as ``site`` does, and on Windows ``firewall_clients``.'
        - '``eventstore_report=FILE.json`` writes the verdict, the problems and the
          playbooks that are due as JSON. ``drift`` takes that option too.'
        - '``replace`` and ``scale`` print the new connection string, and write the
          new gossip seeds on the other Linux hosts. The old seeds of a running node
          are no drift, and on Linux need no restart.'
        - '``replace`` and ``status`` list each banned address, and ``site -e destroyed_hosts=ADDRESS``
          lifts its ban.'
        - '``status`` and ``site`` are faster over a slow network, because most queries
          of a task share one TLS connection to each node.'
        - '``status`` warns a year before the CA expires.'
        - '``users`` and ``definitions`` give a scheduled scavenge the administrator''s
          new password, so ``site`` is no longer needed for that. They fail if they
          have changed that password and cannot log in to a host with this job.'
      release_summary: "Commit ``32dc2262``. This release keeps a cluster with the default settings safe\
        \ for its whole life. ``apply`` brings it to what the inventory says, ``rotate_secrets``\
        \ replaces\nits secrets, and its certificates need no renewal for ten years.\
        \ Backups and the files on the hosts stay readable.\n`Limits <docs/docsite/rst/limits.rst>`__\
        \ has the known issues.\n\n**From 3.0.0**\n\n1. Finish any upgrade, migration\
        \ or restore with the release that began it. Then `install this release <docs/docsite/rst/install.rst>`__\
        \ with ``--force`` on\n   every controller, including CI, AWX and any that\
        \ you keep for a disaster. Do not use 3.0.0 on the cluster again: after a\
        \ rotation, its ``site`` locks out\n   clients.\n2. Change your inventory\
        \ and your own playbooks as the breaking changes below say. Begin with those\
        \ about SOPS and Apple's keychain, if they concern you.\n3. With server 21.10\
        \ or later, run ``verify_data`` before any restart, and before the next scavenge\
        \ is due. If it finds misnumbered events,\n   `save and accept them <docs/docsite/rst/troubleshooting.rst#misnumbered-events>`__.\n\
        4. If ``eventstore_default_acl`` limits ``read``, ``write`` or ``delete``,\
        \ list the applications that write metadata under ``write_metadata``, and\
        \ run\n   ``definitions``. The ACL that a new cluster has got without that\
        \ variable needs no change.\n5. Run ``site --check --diff``, and then ``site``\
        \ on all hosts. It updates the units, the certificates of a generated CA,\
        \ the bans, the firewall and the\n   scheduled jobs, and restarts no node.\
        \ If it creates ``certificates/ca/addresses``, commit that file.\n6. Run ``rolling_restart``,\
        \ which restarts only the servers that need it. That includes every built-in\
        \ manager, with its nodes. A single node is down during its\n   restart, so\
        \ confirm that with ``-e stop_cluster=NAME``. Then run ``status``. It has new\
        \ checks, and prints the cure for each that fails.\n7. Add ``&keepAliveInterval=10000&keepAliveTimeout=10000``\
        \ to the connection strings of your gRPC clients.\n8. Read the security fixes\
        \ below. Most of them say how to repair what an earlier release has left behind.\n\
        9. Run ``apply``, which should find nothing to do. From now on, it runs the\
        \ playbooks that a change of your inventory needs.\n\n**From 2.x or earlier**,\
        \ install this release, and follow the checklist of 3.0.0 below together with\
        \ this one. Make the changes that both releases ask for\nbefore you run any\
        \ playbook, and run each playbook only once.\n"
      security_fixes:
        - A playbook that a wrapper imports gets the variables of every enabled vars
          plugin. In 3.0.0, a file of SOPS beside the wrapper was read as plain YAML,
          so its encrypted text, ``ENC[...]``, became the passwords and the backup
          passphrase. Anyone who has that file knows them. If you deployed that way,
          follow the breaking change about SOPS.
        - After a change of ``eventstore_config_dir``, the former directory keeps
          only a link to ``cluster.secrets``.
        - An environment variable that begins with ``DOTNET_``, ``COMPlus_`` or ``MONO_``
          is masked if its name suggests a secret, and so is a licence.
        - Only its owner can read the HTML report of ``inspect``. Run ``chmod 600``
          on earlier ones.
        - Starting or stopping the service ``nftables`` opened the replication port
          of 5.x and earlier. ``site`` installs a drop-in that prevents this.
        - The example plays ``deploy_on_linux.yml`` and ``deploy_on_windows.yml``
          replace the default passwords, shut out anonymous clients, and close the
          replication port. A cluster from an earlier copy of these plays is open
          to everyone who reaches it. To close it, give your applications users, add
          these to the last two tasks, and run the new play. It restarts no node.
        - The generated password and the key of the CA no longer reach sudo's log
          of output. If your hosts have ``log_output``, run ``rotate_secrets``.
        - '``restore`` no longer brings production''s passwords back into a clone.
          It refuses a time before the cloning, a backup of another cluster and an
          import of unknown origin (``clone-passwords``), and prints the ``clone``
          command instead. If an earlier release has made such a restore, clone again,
          and delete the old data and the backups that the clone has had since.'
        - '``scale`` deletes ``cluster.secrets`` and the node''s key on a host that
          leaves. If a host has left with 3.0.0, it still has them, so wipe it or
          run ``rotate_secrets``.'
        - git ignores the backups that ``backup`` fetches, and the exports of ``backup_export``
          and ``inspect``. Check with ``git ls-files`` that you have not committed
          earlier ones, because a backup has all events and the hashes of the passwords.
    fragments:
      - 4.0.0.yml
      - migrate-login.yml
      - shared-connections.yml
      - summary-last.yml
    release_date: '2027-01-10'
