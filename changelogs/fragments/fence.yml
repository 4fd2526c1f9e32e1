# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - A promotion after the loss of a site sets a fence against the old nodes, which is another common name, another port or a firewall. Later runs and the
    certificate timer keep it, also with an older inventory or older certificates, and refuse while a machine of the lost site has its old node.
