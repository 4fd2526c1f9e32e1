# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: |
  This release keeps a cluster with the default settings safe for its whole life. ``apply`` brings it to what the inventory says, ``rotate_secrets`` replaces
  its secrets, and its certificates need no renewal for ten years. Backups and the files on the hosts stay readable.
  `Limits <docs/docsite/rst/limits.rst>`__ has the known issues.

  **From 3.0.0**

  1. Finish any upgrade, migration or restore with the release that began it. Then `install this release <docs/docsite/rst/install.rst>`__ with ``--force`` on
     every controller, including CI, AWX and any that you keep for a disaster. Do not use 3.0.0 on the cluster again: after a rotation, its ``site`` locks out
     clients.
  2. Change your inventory and your own playbooks as the breaking changes below say. Begin with those about SOPS and Apple's keychain, if they concern you.
  3. With server 21.10 or later, run ``verify_data`` before any restart, and before the next scavenge is due. If it finds misnumbered events,
     `save and accept them <docs/docsite/rst/troubleshooting.rst#misnumbered-events>`__.
  4. If ``eventstore_default_acl`` limits ``read``, ``write`` or ``delete``, list the applications that write metadata under ``write_metadata``, and run
     ``definitions``. The ACL that a new cluster has got without that variable needs no change.
  5. Run ``site --check --diff``, and then ``site`` on all hosts. It updates the units, the certificates of a generated CA, the bans, the firewall and the
     scheduled jobs, and restarts no node. If it creates ``certificates/ca/addresses``, commit that file.
  6. Run ``rolling_restart``, which restarts only the servers that need it. That includes every built-in manager, with its nodes. Then run ``status``. It has
     new checks, and prints the cure for each that fails.
  7. Add ``&keepAliveInterval=10000&keepAliveTimeout=10000`` to the connection strings of your gRPC clients.
  8. Read the security fixes below. Most of them say how to repair what an earlier release has left behind.
  9. Run ``apply``, which should find nothing to do. From now on, it runs the playbooks that a change of your inventory needs.

  **From 2.x or earlier**, install this release, and follow the checklist of 3.0.0 below together with this one. Make the changes that both releases ask for
  before you run any playbook, and run each playbook only once.
security_fixes:
  - An environment variable that begins with ``DOTNET_``, ``COMPlus_`` or ``MONO_`` is masked if its name suggests a secret, and so is a licence.
  - >-
    A playbook that a wrapper imports gets the variables of every enabled vars plugin. In 3.0.0, a file of SOPS beside the wrapper was read as plain YAML, so
    its encrypted text, ``ENC[...]``, became the passwords and the backup passphrase. Anyone who has that file knows them. If you deployed that way, follow the
    breaking change about SOPS.
  - The generated password and the key of the CA no longer reach sudo's log of output. If your hosts have ``log_output``, run ``rotate_secrets``.
  - >-
    ``scale`` deletes ``cluster.secrets`` and the node's key on a host that leaves. If a host has left with 3.0.0, it still has them, so wipe it or run
    ``rotate_secrets``.
  - >-
    After a change of ``eventstore_config_dir``, the former directory keeps only a link to ``cluster.secrets``.
  - >-
    ``restore`` no longer brings production's passwords back into a clone. It refuses a time before the cloning, a backup of another cluster and an import of
    unknown origin (``clone-passwords``), and prints the ``clone`` command instead. If an earlier release has made such a restore, clone again, and delete the
    old data and the backups that the clone has had since.
  - Only its owner can read the HTML report of ``inspect``. Run ``chmod 600`` on earlier ones.
  - >-
    git ignores the backups that ``backup`` fetches, and the exports of ``backup_export`` and ``inspect``. Check with ``git ls-files`` that you have not
    committed earlier ones, because a backup has all events and the hashes of the passwords.
  - >-
    The example plays ``deploy_on_linux.yml`` and ``deploy_on_windows.yml`` replace the default passwords, shut out anonymous clients, and close the
    replication port. A cluster from an earlier copy of these plays is open to everyone who reaches it. To close it, give your applications users, add these to
    the last two tasks, and run the new play. It restarts no node.
  - Starting or stopping the service ``nftables`` opened the replication port of 5.x and earlier. ``site`` installs a drop-in that prevents this.
major_changes:
  - >-
    The new playbook ``apply`` brings the cluster to what the inventory says. It runs ``rolling_upgrade``, ``scale``, ``site``, ``rolling_restart`` and
    ``definitions`` as needed, and refuses before any change what needs a person. ``examples/pipeline`` has a pipeline for it.
  - >-
    The new playbook ``rotate_secrets`` replaces the generated passwords of the administrators, the generated CA and the nodes' keys. Clients go on working
    with the former CA.
  - >-
    The certificates of a generated CA last ten years, as that CA does. An existing cluster gets them at its next ``site``, without a restart, and ``status``
    warns until then.
minor_changes:
  - >-
    A user in ``eventstore_users`` can have ``generate_password: true``. The new module ``es_connection_info`` returns that password, the connection string and
    the CA to a play on the application's servers.
  - "``eventstore_report=FILE.json`` writes the verdict, the problems and the playbooks that are due as JSON. ``drift`` takes that option too."
  - A dry run of ``site`` names the restarts that a change will need, and shows a new file on a deployed host as one line.
  - The diffs of the settings of jobs and of the repository, and of a service's variables, mask only what can be a secret or a command.
  - The summary is the last output of ``restore``, ``clone``, the upgrades, an idle ``rolling_restart`` and a dry run of ``patch``.
  - A line of progress is printed only if it has news, or after half a minute without one.
  - "``replace`` and ``status`` list each banned address, and ``site -e destroyed_hosts=ADDRESS`` lifts its ban."
  - >-
    ``replace`` and ``scale`` print the new connection string, and write the new gossip seeds on the other Linux hosts. The old seeds of a running node are no
    drift, and on Linux need no restart.
  - A printed connection string with addresses and TLS comes with the note that the client on Node.js 26 needs ``eventstore_advertise_host``.
  - "``status`` warns a year before the CA expires."
  - >-
    ``users`` and ``definitions`` give a scheduled scavenge the administrator's new password, so ``site`` is no longer needed for that. They fail if they have
    changed that password and cannot log in to a host with this job.
  - Up to server 5.x, the hosts also keep ``cluster.secrets`` in the data directory, where it survives the loss of the root disks.
  - The variable ``eventstore_accept_open_projections`` permits projections on 20.6 to 22.10, and an upgrade through these versions, without opening the ACL.
  - The releases 24.10.17 and 26.1.3 are known. 24.10.16 and 26.1.2 get a warning, because they cannot scavenge on RHEL 8 and Ubuntu 20.04.
  - >-
    If apt lacks the key with which the vendor has signed its packages since 15 December 2026, ``patch`` and the playbooks that fetch a package print its
    fingerprint and the command that adds it.
  - >-
    From server 25.0 on, the variables with the first passwords begin with ``KURRENTDB_``. An existing node keeps the old names until its next upgrade, so it
    needs no restart.
  - >-
    Repeated runs are faster, because the controller keeps the collection's packed modules in ``~/.ansible/eventstore-modules``. They contain only code, and
    you can delete them at any time.
  - "``es_service`` has the option ``firewall_peers``, which closes the replication port as ``site`` does, and on Windows ``firewall_clients``."
  - "``es_config`` returns ``restart_options``, the changed options that need a restart. ``es_distribution`` returns the ``programs`` that it has written."
  - The filter ``es_problems``, which formats problems as text, is public.
  - The manual has a chapter on `security <docs/docsite/rst/security.rst>`__, and lists the alerts, and the services, files and logs of a host.
breaking_changes:
  - >-
    If a wrapper of 3.0.0 deployed secrets from a file of SOPS, the cluster has their encrypted text, and the playbooks now use the decrypted one. Take the
    ``ENC[...]`` values from the file as it was at that deployment, and put them into ``old.yml`` as ``eventstore_admin_password`` and
    ``eventstore_backup_passphrase``. With ``-e @old.yml``, the playbooks still log in and open the backups. To change the passwords, list ``admin`` with its
    real password in ``eventstore_users``, run ``users -e @old.yml``, and give the applications their real passwords. Then
    `change the passphrase <docs/docsite/rst/storage.rst#changing-the-passphrase>`__, with the encrypted text as the old one, and delete the old copy.
  - A password or a backup passphrase of the form ``ENC[...]`` can no longer be set. Enable the vars plugin that decrypts it.
  - >-
    Safari, and programs that trust the CA through Apple's keychain, reject certificates of ten years. If you have such clients and a generated CA,
    `move to a CA on the controller <docs/docsite/rst/certificates.rst#rotating-the-ca>`__ before you run ``site``.
  - >-
    An ACL that limits ``read``, ``write`` or ``delete`` takes ``write_metadata`` from everyone who is not in those lists, because that permission lets a user
    truncate any stream. This also applies to ``es_default_acl``. List the applications that write metadata under ``write_metadata``, and run ``definitions``.
    Until then, ``status`` fails with ``open-metadata``.
  - >-
    A scavenge of server 21.10 or later, also by ``es_scavenge``, is refused while the log has misnumbered events that ``accept_misnumbered`` does not cover.
    The first scavenge of each node reads its whole log for that. If ``verify_data`` lists such events, save them, put ``accept_misnumbered`` into the
    inventory, and run ``site``. A log on Windows or with encryption cannot be checked. If it has had the stream existence filter, pass the value that the error
    gives, or turn the filter off and delete ``stream-existence`` in the index directory.
  - >-
    ``status`` fails with ``stream-filter-on`` while a node runs with the stream existence filter and the inventory does not ask for it. Steps 3, 5 and 6 of the
    checklist end that.
  - >-
    ``status`` fails with ``open-projections`` for a cluster of 20.6 to 22.10 with TLS and projections, whose events anyone can read. No deployment or upgrade
    brings a closed cluster into that state, and ``clone`` refuses a log in which the standard projections have run. Upgrade to 23.10, or set
    ``eventstore_accept_open_projections: true``.
  - >-
    ``status`` fails with ``replication-port-open`` while the replication port of 5.x or earlier admits anyone. Run ``site``, or set
    ``eventstore_firewall_peers: [any]`` if another firewall closes the port.
  - "``status`` fails while the ban of a replaced host is not in force. If you have replaced a host with 3.0.0, run ``site``."
  - >-
    ``status`` fails with ``former-host-runs`` while a replaced or leaving host runs a node apart from the cluster, because that node turns clients away. It
    fails with ``old-site-runs`` also if the hosts of the old site have ``eventstore_leaving``, or are not in the inventory. Switch such hosts off, or disable
    their services.
  - >-
    ``site`` and the roles start no node if none has data but the cluster has backups. They install everything, and print the ``restore`` command. They refuse
    if a place for backups cannot be read, or if ``eventstore_backup_receive`` is set without ``eventstore_backup_list``. To start such a cluster empty, as
    after ``remove`` with its data, add ``-e new_cluster=NAME`` to ``site``. Remove that option from a script that rebuilds on two hosts, and do not wait for
    the nodes between ``site`` and ``restore``.
  - >-
    ``site`` refuses a cluster with generated secrets whose hosts have none of its former addresses, because it may be a copy that could administer the
    original. If you have given all hosts other addresses, run ``site -e keep_secrets=NAME`` once. For a copy, run ``rotate_secrets``.
  - >-
    ``site`` refuses to give new hosts certificates from a directory ``certificates`` whose CA it has used for other addresses. To rebuild a cluster on other
    addresses, run ``site -e keep_secrets=NAME`` once.
  - >-
    ``site`` refuses new hosts in place of a lost majority if it knows fewer lost addresses than voters have new ones. With DNS discovery it usually knows none.
    Pass them in ``lost``, or add ``-e destroyed_hosts=lost``.
  - >-
    ``replace`` and ``scale`` refuse to replace or remove a lost host if a host cannot ban its address, as on Windows or without systemd, or if ``lost`` has
    only a DNS name. Destroy or wipe the old host, and add ``-e destroyed_hosts=lost``.
  - "``start`` no longer starts a cluster that has never run, because that would keep the default password and have no ACL. Run ``site`` instead."
  - >-
    Once the inventory has a password in place of the generated login, ``users`` gives the others of ``admin``, ``ops`` and ``ansible`` a password that nobody
    keeps, if theirs was generated. If someone logs in with such a password, first list that user in ``eventstore_users`` with a new one.
  - "``renew_certificates`` fails if the certificates are due but the CA expires as soon. Replace the CA, with ``rotate_secrets`` if it is a generated one."
  - >-
    ``backup_verify``, ``clone`` and ``migrate`` run their temporary node in a private network, and never as root. Where no such network can be created, as
    without root, a node that needs no login is refused. So is that of ``migrate`` to server 26.2 or later. Run as root, or set ``expose_test_node=true``.
  - >-
    ``backup_export`` with ``backup_name=latest`` takes the newest backup of all hosts, as ``restore`` does. If a host that keeps backups does not answer, name
    the backup.
  - >-
    ``upgrade_accept`` in the inventory no longer confirms the risks of ``upgrade_abandon``, because a reverted merge can bring it back. Pass it with ``-e``.
  - >-
    After a host of the cluster has failed or was unreachable, a later playbook of the same run that stops nodes fails with ``host-failed``. If your wrapper is
    meant to go on, name the host in ``lost``, leave it out with ``--limit``, or run ``meta: clear_host_errors`` before the import.
  - A file in ``eventstore_report`` whose name ends in ``.json`` gets JSON. For an HTML report, use another ending.
  - >-
    ``es_config`` gives a node's new file ``StreamExistenceFilterSize: 0`` from server 21.10 on, because that filter can hide streams. To keep the filter in new
    files, give the size 256000000. Existing files stay as they are. To turn it off there, run ``verify_data``, then give the size 0 and restart the nodes.
  - >-
    ``es_service`` and the role ``services`` no longer start the nodes that a playbook holds if the task's ``hold`` has the name of that playbook. Run the
    playbook again, or use ``release_hold``.
  - The example plays ``deploy_on_linux.yml`` and ``deploy_on_windows.yml`` need ``admin_password``, and the latter also ``clients``.
bugfixes:
  - >-
    With the printed connection string, the vendor's Python client hung for as long as the leader's host was off. The string now has two options for keepalive.
  - "``site`` failed after the loss of all root disks. It now generates new secrets and regains the login."
  - Of two first runs of ``site`` that overlapped, the slower one replaced the password and the CA. It is now refused.
  - A ``cluster.secrets`` without the name of its cluster counted as corrupt.
  - >-
    A ``restore`` or ``clone`` that stood still while a second one finished replaced the data again, and discarded the events written in between. It now fails
    with ``overtaken`` before it stops a node. So do ``repair``, ``promote``, ``migrate`` and ``move_data``.
  - An interrupted rebuild could leave a cluster to which no playbook could log in. The same ``restore`` command now finishes it.
  - >-
    ``backup_name=latest`` selected the old backup of a restore that was interrupted after its nodes had started. If the latest backup is another one,
    ``restore`` and ``clone`` now refuse, and print the commands for both.
  - "``restore`` reported a wrong password just before it set that password."
  - >-
    The ban of a replaced host had no effect where systemd ignores ``IPAddressDeny``, as on RHEL 8, or where ``IPAddressAllow`` outranks it. The playbooks now
    test its effect, and otherwise close the cluster's ports to that address with nftables.
  - A lost host that ``replace`` had once brought in was not banned, and could vote again.
  - >-
    With ``--limit``, ``site`` could start an empty voter in place of a lost one that was not banned, if the new host already had a configuration file. It
    now refuses with ``may-return``.
  - "``replace`` and ``scale`` banned an address in ``lost`` whose host had ``eventstore_leaving`` and still ran, although its vote was needed."
  - "``replace`` and ``scale`` created a backup repository that was missing. They now refuse before they copy any data."
  - "``replace`` and ``scale`` could remove a password from a node's configuration if the inventory lacked it. They now refuse with ``secret-missing``."
  - A host that ``replace`` or ``scale`` added lacked the record of the variables with which your own playbook had deployed the other hosts.
  - The unit of the replication port's firewall did not load before systemd 239, so ``site`` failed on Ubuntu 18.04 and CentOS 7.
  - Before systemd 235, as on CentOS 7 and Ubuntu 16.04, a manager did not start after a reboot, because its directory below ``/run`` was missing.
  - On systemd 232 to 237, as on Ubuntu 18.04, ``/tmp`` was read-only for a manager and its nodes. The fix needs a ``rolling_restart`` there.
  - Before systemd 230, a server that had failed to start five times in ten seconds stayed down.
  - On ansible-core 2.16, a turn with hooks ended the playbook with "Error when evaluating variable in dynamic parent include path".
  - A wrong password for sudo or SSH was tried so often in one run that it could lock the account.
  - >-
    If a host became unreachable during its turn, the run ended without its summary. That now names the hosts that are done, and says whether a hook may have
    left this one drained. The exit code is then 2 instead of 4.
  - "``rolling_restart`` did not mention the options that the inventory has changed and ``site`` has not yet deployed."
  - "``status`` showed neither its table nor each host's reason if no host of a cluster with a generated CA answered."
  - "``status`` went on reporting a failed job ``backup`` after another host had made a good backup."
  - "``status`` of a clone failed from the first night if the clone could not write to the repository. ``site`` now gives it no jobs that would."
  - "``scavenge`` failed if the host that made the backup became unreachable, or if the log's first scavenge point reached the server late."
  - After ``migrate`` with generated secrets, the scheduled scavenge of the new cluster failed with a wrong password.
  - "``migrate`` told clients to trust the CA in ``certificates/ca``, although a generated CA is not there."
  - "``site`` refused the new cluster of a migration to 21.10 for its projections. ``migrate`` now judges by the ACL of the old cluster."
  - "``site`` warned of a defect of the server that no release fixes. Only ``upgrade_plan`` and the upgrades still do."
  - An upgrade said only at its end that the new version is out of support. It now says so before its first stop, and in its dry run.
  - >-
    ``move_data`` without a quorum now says to run ``stop`` first if only some nodes of a host are down. It refuses a node that has joined the cluster within
    seconds, and no longer follows that with the error of another host.
  - >-
    ``move_data`` advised deleting the whole former directory, although it could have the only copy of the old data of a restore, or of the schemas in a
    ``kurrent.ddb~``. It now names these.
  - If the return to an older series failed on a host, its node ran the newer one again without its secondary indexes and schemas. It now gets them back.
  - A play of your own that removed a cluster with its data, and then deployed it again, did not store the generated secrets on the hosts.
  - If the hosts of a new cluster lacked PyYAML, ``site`` reported missing certificates instead.
  - "``renew_certificates`` said \"nothing to renew\" when it had changed the trusted CAs."
  - "``verify_data`` crashed on a host in FIPS mode if the database had many streams."
  - A single node of 26.2 that has no licence key and cannot reach the vendor was reported as ``licence-invalid``.
  - >-
    ``es_service`` and the role ``services`` took a hold of your own for the playbook of the same name. With the name ``migrate`` or ``scale`` it could not be
    released, and with ``restore`` a forced stop skipped the check of the subscriptions.
  - After a refusal, the entry of a service in ``services_results`` lacked ``codes``.
  - The roles, and the modules ``es_config``, ``es_distribution``, ``es_service`` and ``es_watchdog``, failed under Mitogen.
  - "``windows_live_check`` failed with ``--check``."
  - The advice for getting the server for Windows named the vendor's NuGet feed, which is gone. It now names Chocolatey.
  - Printed commands did not work with a space or a quote in a path.
  - A task that was killed on its host said only "Module result deserialization failed".
