# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - >-
    A playbook that is imported by a wrapper now gets the variables of every enabled vars plugin. In 3.0.0, a file of SOPS beside the wrapper was read as plain
    YAML, so its encrypted text, ``ENC[...]``, became the passwords and the backup passphrase. Anyone who has that file knows them. If you deployed that way,
    follow the upgrade step about SOPS.
breaking_changes:
  - >-
    If a wrapper of 3.0.0 deployed secrets from a file of SOPS, the cluster has their encrypted text, and now gets the decrypted one. Take the ``ENC[...]``
    values from the file as it was at that deployment, and put them into ``old.yml`` as ``eventstore_admin_password`` and ``eventstore_backup_passphrase``.
    With ``-e @old.yml``, the playbooks still log in and open the backups. To change the passwords, list ``admin`` with its real password in
    ``eventstore_users``, run ``users -e @old.yml``, and give the applications their real passwords. To change the passphrase, follow "Changing the passphrase"
    in the manual, with the encrypted text as the old one, and delete the old copy.
  - >-
    A password or a backup passphrase of the form ``ENC[...]`` can no longer be set. Enable the vars plugin that decrypts it.
minor_changes:
  - The releases 24.10.17 and 26.1.3 are known. 24.10.16 and 26.1.2 get a warning, because they cannot scavenge on RHEL 8 and Ubuntu 20.04.
  - >-
    If apt lacks the key with which the vendor signs its packages since 15 December 2026, ``patch`` and the playbooks that fetch a package print its fingerprint
    and the command that adds it.
  - >-
    From 25.0 on, the variables with the first passwords begin with ``KURRENTDB_``. An existing node keeps the old names until its next upgrade, so no restart
    is needed.
bugfixes:
  - The roles and the modules es_config, es_distribution, es_service and es_watchdog work under Mitogen again.
  - verify_data - it no longer crashes on a host in FIPS mode if the database has many streams.
  - A single node of 26.2 that has no licence key and cannot reach the vendor is no longer reported as ``licence-invalid``.
  - The advice for getting the server for Windows names Chocolatey, because the vendor's NuGet feed is gone.
  - An upgrade says before its first stop, and in its dry run, if the new version is out of support.
  - move_data - without a quorum, it says to run ``stop`` first if only some nodes of a host are down. It refuses a node that has joined the cluster within
    seconds, and that refusal is no longer followed by the error of another host that stays down.
  - restore - it no longer reports a wrong password just before it sets that password.
  - site - it no longer warns of a defect of the server that no release fixes. ``upgrade_plan`` and the upgrades still do.
  - renew_certificates - a run that changes only the trusted CAs says so, instead of "nothing to renew".
