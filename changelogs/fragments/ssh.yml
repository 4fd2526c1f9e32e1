# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Over OpenSSH a backup is streamed, also with sudo and through a jump host. Files that the receiver has, in a backup or in its log, are not sent. The
    transfer shows its rate and the time left, and goes on after an interruption.
bugfixes:
  - Variables of the connection and of the plan may use ``hostvars``, such as a jump host that is a host of the inventory.
  - Requests through a machine use the login from ``vars_files`` and from roles, wait as long as Ansible's ``timeout`` allows, and work under Mitogen, where they use Ansible's own plugin for ssh.
  - A machine with ``ansible_ssh_host`` gets the address to which Ansible connects.
