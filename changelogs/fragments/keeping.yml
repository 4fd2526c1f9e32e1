# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - site - refuses a cluster with generated secrets whose hosts have none of its former addresses, because it may be a copy that could administer the
    original. If you have given all hosts other addresses, run ``site -e keep_secrets=NAME`` once. For a copy, run ``rotate_secrets``.
  - site - refuses to give new hosts certificates from a directory ``certificates`` whose CA it has used for other addresses. To rebuild a cluster on
    other addresses, run ``site -e keep_secrets=NAME`` once. Commit the new file ``certificates/ca/addresses``.
minor_changes:
  - Up to 5.x, the hosts also keep ``cluster.secrets`` in the data directory. Run ``site`` once to write it.
security_fixes:
  - The generated password and the key of the CA no longer reach sudo's log of output. If your hosts have ``log_output``, run ``rotate_secrets``.
  - scale - a host that leaves loses ``cluster.secrets`` and its node's key.
  - After a change of ``eventstore_config_dir``, the former directory keeps only a link to ``cluster.secrets``.
bugfixes:
  - site - after the loss of all root disks, it generates new secrets and regains the login.
  - site - of two first runs that overlap, the slower one is refused, and no longer replaces the password and the CA.
  - A ``cluster.secrets`` without the name of its cluster no longer counts as corrupt.
  - status - with a generated CA, it shows its table and each host's reason also if no host answers.
  - A host gets a wrong password of sudo or SSH only once in a run, so a typing mistake no longer locks the account.
