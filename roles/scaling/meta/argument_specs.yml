# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Change the size of a running cluster
    description:
      - Restarts one running node after the other with the new C(ClusterSize). In between, starts the new nodes, and stops those of machines with
        C(eventstore_leaving) for good. Two leaders are never possible.
      - Run the role on all machines of the cluster. In check mode it shows the steps.
    options:
      scaling_lost:
        description: The addresses of dead nodes that will never return, separated by commas. Without it, no other node takes the place of one that may return.
        default: ""
      stop_cluster:
        description: The name of the cluster, typed by the operator if writes may stop until a node is back. Up to 5.x, a cluster cannot shrink without this.
      eventstore_admin_user:
        description: A user of the group C($ops) or C($admins), for the switchover to another node.
      eventstore_admin_password:
        description: The password of O(eventstore_admin_user). Not needed for nodes without certificates.
