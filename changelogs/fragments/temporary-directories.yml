# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - >-
    Releases 2.1.0 to 2.8.0 left Ansible's temporary directories in the home of the login user on Linux hosts, after ``site``, ``restore``, upgrades, other
    playbooks and the roles. Without pipelining, which is off by default, they hold secrets in plain text. These can be the node's private key, its options and
    environment, the password of ``admin`` if a scavenge is scheduled, the passwords given to ``clone``, the commands of the jobs, and from 2.5.0 on the backup
    passphrase and the storage's credentials. Only that user and root can read them. Tasks now remove their directories, but not the old ones. To find those, run
    ``sudo find ~root /home -maxdepth 4 -name 'ansible-tmp-*'`` on each host, and delete them while no playbook runs.
    Replace the secrets if someone who must not know them could log in as that user, or read a backup of that home. The porting guide has the details.
bugfixes:
  - es_distribution - with ``package`` and ``become``, but without pipelining, the downloaded package stayed in the home of the login user.
