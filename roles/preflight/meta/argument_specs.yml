# SPDX-License-Identifier: GPL-3.0-or-later
# The plan reads the variables eventstore_* from here. What this form cannot say is in plugins/module_utils/plan/variables.py.
# An option without a type is a text.
---
argument_specs:
  main:
    short_description: Plan the cluster and check every machine before anything is written
    description: Turns the inventory into a plan for all machines, and checks the plan. Then checks that each machine can run its part. Sets C(preflight_plan),
      the plan, for the other roles. The defaults give the example of the vendor's page "Setting up a Cluster with Manager Nodes".
    options:
      eventstore_inventory_group: &group
        description: Inventory group with the machines of the cluster. For playbooks, set it with -e only.
        default: eventstore
      preflight_group: &former_group
        description: Deprecated. Former name of O(eventstore_inventory_group), which takes precedence.
        default: eventstore
      eventstore_report:
        description: HTML file on the controller, to which status, site, rolls and upgrades write a page about the cluster.
      preflight_other_version:
        description: Whether nodes may run a version other than that of the inventory. Only upgrades set it.
        type: bool
        default: false
      start_empty:
        description: Names of machines, separated by commas, typed by the operator to start their nodes empty. These nodes copy everything from the others,
          which must have quorum, and do not use data in another directory. Without it, a node that had data is never started without them.
      preflight_last_version: &last_version
        description: The version of the inventory, typed by an operator who knows that the data of every machine have that version, although another one ran
          last.
        default: ""
      eventstore_version:
        description: Version of Event Store, 3.x to 5.x or 20.6 to 24.10, or of KurrentDB, 25.0 to 26.2, with all three numbers. Always set it. The
          default is for inventories of 3.4.0 that were written without it.
        default: 3.4.0
      eventstore_cluster_name:
        description: Name of the cluster, for messages and service names. You type it to confirm dangerous actions, so choose a unique one.
        default: cluster1
      eventstore_cluster_mode:
        description: With managers, a manager on each machine runs its nodes; with nodes, there are no managers. The default is V(managers) up to 5.x, and
          V(nodes) from 20.6 on, which has no managers.
        choices: [managers, nodes]
      eventstore_tls:
        description: Whether nodes from 20.6 on have certificates, or run without encryption and without users.
        choices: [certificates, insecure]
        default: certificates
      eventstore_certificates:
        description: Directory on the controller with C(ca/*.crt), and for each machine a directory with C(node.crt) and C(node.key); from 20.6 on.
        default: certificates
      eventstore_discovery:
        description: How servers find each other, by a DNS name with one A record for each machine, or by a list of addresses.
        choices: [dns, seeds]
        default: dns
      eventstore_cluster_dns:
        description: DNS name of the cluster.
        default: cluster1.eventstore.local
      eventstore_nameservers:
        description: Name servers to ask instead of the system's, as IP or IP:PORT; up to 5.x.
        type: list
        elements: str
        default: []
      eventstore_query_from:
        description: Who sends the playbooks' requests to the nodes. With C(auto) the controller does if it reaches them, and otherwise a machine of the
          cluster, over Ansible's connection. C(controller) and C(machines) force one way.
        choices: [auto, controller, machines]
        default: auto
        version_added: 2.1.0
      eventstore_int_ip:
        description: Address for traffic inside the cluster. By default ansible_host or the host's name; if that is not an IP address, the address that
          this name has on the machine, or else the machine's only one.
      eventstore_ext_ip:
        description: Address for clients; by default the internal address.
      eventstore_advertise_host:
        description: Name or address by which clients and other nodes reach this machine, if that is not its own address; from 20.6 on.
      eventstore_node_port:
        description: HTTP port of a node, from 20.6 on.
        type: int
        default: 2113
      eventstore_replication_port:
        description: Replication port of a node, from 20.6 on.
        type: int
        default: 1112
      eventstore_int_tcp_port:
        description: Internal TCP port of a node, up to 5.x.
        type: int
        default: 1112
      eventstore_int_http_port:
        description: Internal HTTP port of a node, up to 5.x.
        type: int
        default: 2112
      eventstore_ext_tcp_port:
        description: External TCP port of a node, up to 5.x.
        type: int
        default: 1113
      eventstore_ext_http_port:
        description: External HTTP port of a node, up to 5.x.
        type: int
        default: 2113
      eventstore_manager_int_http_port:
        description: Internal HTTP port of a manager.
        type: int
        default: 30777
      eventstore_manager_ext_http_port:
        description: External HTTP port of a manager, for clients.
        type: int
        default: 30778
      eventstore_exporter_port:
        description: Port on which each machine of a cluster without managers serves metrics for Prometheus; 0 removes this service. Managers serve metrics
          themselves.
        type: int
      eventstore_role:
        description: Whether the nodes of this machine vote, only copy the log (V(read_only)), or also upload it to an archive (V(archiver)); from 20.6 on.
        choices: [voting, read_only, archiver]
        default: voting
      eventstore_leaving:
        description: Whether this machine is leaving the cluster. The playbook C(scale) then stops its nodes for good, and no other playbook starts them.
        type: bool
        default: false
      eventstore_nodes:
        description: The nodes of this machine.
        type: list
        elements: dict
        default: [{name: database}]
        options:
          name:
            description: Name of the node and of its configuration file.
            required: true
          role:
            description: Overrides eventstore_role.
            choices: [voting, read_only, archiver]
          node_port: &port
            description: Overrides the port of the same name in the variables of the machine.
            type: int
          replication_port: *port
          int_tcp_port: *port
          int_http_port: *port
          ext_tcp_port: *port
          ext_http_port: *port
          data_dir:
            description: Data directory of the node. Overrides eventstore_data_dir, and gets no suffix.
          options:
            description: Options of this node. They override eventstore_database_options.
            type: dict
            default: {}
      eventstore_database_options:
        description: Options of the nodes. They override the options that the plan derives.
        type: dict
        default: {}
      eventstore_manager_options:
        description: Options of the managers. They override the options that the plan derives.
        type: dict
        default: {}
      eventstore_service_name:
        description: Name of the manager's service, and prefix of a node's service; by default es-<eventstore_cluster_name>.
      eventstore_service_provider:
        description: The program that runs the services. With auto, that is systemd if the machine was booted with it, otherwise process.
        choices: [auto, systemd, process, windows]
        default: auto
      eventstore_root:
        description: Directory of the software, with one directory for each version. On Windows V(c:\\EventStore).
        default: /opt/eventstore
      eventstore_config_dir:
        description: Directory of the configuration files. On Windows V(c:\\EventStore-Config).
        default: /etc/eventstore
      eventstore_data_dir:
        description: Data directory of the node named database; that of any other node is <eventstore_data_dir>-<name>. On Windows V(d:\\es-data).
        default: /var/lib/eventstore
      eventstore_log_dir:
        description: Directory of the nodes' logs; by default that of the server, and from 20.6 on V(/var/log/eventstore), on Windows V(d:\\es-log).
      eventstore_manager_log_dir:
        description: Directory of the manager's log. On Windows V(d:\\manager-log).
        default: /var/log/eventstore/manager
      eventstore_run_dir:
        description: Directory for pid and state files; not used on Windows.
        default: /run/eventstore
      eventstore_archive:
        description: The software, as a zip, tar.gz or deb file. Set a path on the controller, a URL from which each machine downloads it, or V(package) for
          the version in the repositories of each machine, which is unpacked and not installed. Without it, the software must already be installed.
      eventstore_archive_checksum:
        description: Checksum of the archive, sha256:HEX, as sha256sum prints it. Required with an archive, except for V(package), whose signature is checked.
      eventstore_executable:
        description: The node's program, in the directory of the version. The default is V(eventstored), from 25.0 on V(kurrentd), and on Windows
          V(EventStore.ClusterNode.exe) or V(KurrentDB.exe).
      eventstore_windows_wrapper:
        description: Path of C(nssm.exe) on the controller. On Windows, NSSM then runs each node that has no manager. Required for 3.x to 5.x with
          O(eventstore_cluster_mode=nodes), for 20.6 to 24.10.5, and for 25.0.
        version_added: 2.2.0
      eventstore_windows_wrapper_checksum:
        description: Checksum of O(eventstore_windows_wrapper), sha256:HEX, as sha256sum prints it. Required with it.
        version_added: 2.2.0
      eventstore_firewall_clients:
        description: On Windows, the addresses and networks of the clients and of the controller, such as V(10.1.0.0/16), or V(any). The ports for clients are
          opened to them, and all ports to the other machines. Without it, no firewall rule is changed.
        type: list
        elements: str
        version_added: 2.2.0
      eventstore_service_timeout:
        description: Seconds until a started node must answer, and until a stopping node is killed. A large database takes minutes to open.
        type: int
        default: 60
      eventstore_keep_versions:
        description: Number of software versions to keep. A version in use is never removed.
        type: int
        default: 2
      eventstore_user:
        description: Account of the services, created if it is missing; by default V(eventstore), or with O(eventstore_service_provider=process)
          the account of the connection. On Windows V(LocalService), the default, or V(LocalSystem).
      eventstore_group:
        description: Group of the services, created if it is missing; by default the group of the account.
      eventstore_environment:
        description: Environment variables of the services. Those of the servers (C(EVENTSTORE_*)) are checked like options.
        type: dict
        default: {}
      eventstore_admin_user:
        description: User of the database, in the group C($admins), for the playbooks that need one.
        default: admin
      eventstore_admin_password:
        description: Password of eventstore_admin_user.
        no_log: true
      eventstore_users:
        description: Users of the database for the playbook C(users) and the first C(site), as in O(eventstore.cluster.es_user#module:users).
        type: list
        elements: dict
        default: []
        no_log: true
      eventstore_projections:
        description: Projections for the playbook C(definitions), as in O(eventstore.cluster.es_projection#module:projections).
        type: list
        elements: dict
        default: []
      eventstore_subscriptions:
        description: Persistent subscriptions for the playbook C(definitions), as in O(eventstore.cluster.es_subscription#module:subscriptions).
        type: list
        elements: dict
        default: []
      eventstore_default_acl:
        description: The default ACL of streams for the playbook C(definitions), with the options O(eventstore.cluster.es_default_acl#module:user_streams) and
          O(eventstore.cluster.es_default_acl#module:system_streams).
        type: dict
        default: {}
      eventstore_backup_dir:
        description: Directory for backups on the machine, on another disk than the data.
        default: /var/backups/eventstore
      eventstore_backup_keep:
        description: Number of backups to keep on a machine. The last one of another database, or with a longer log, stays too.
        type: int
        default: 7
      eventstore_backup_fetch:
        description: Directory on the controller to which backups are copied too.
      eventstore_backup_schedule:
        description: When to back up the cluster without a controller, as in C(OnCalendar) of systemd.time(7), for example V(02:30 UTC). Of the machines
          with the same schedule, one makes the backup. If this is empty, the playbook C(site) removes the timers.
      eventstore_backup_send:
        description: Shell command that copies each backup of O(eventstore_backup_schedule) to another place. It runs as root on the machine of the backup, and
          again after a failure. E(BACKUP) is the directory of the backup, E(NAME) its name, and E(LAST) the name of the last backup that was copied. It
          runs with C(-e) and C(-o pipefail).
      eventstore_backup_receive:
        description: Shell command that brings a backup back from there. The playbook C(restore) runs it on one machine if no machine has the backup. E(BACKUP)
          is an empty directory for the files of the backup, and E(NAME) its name.
      eventstore_backup_list:
        version_added: 2.3.0
        description: Shell command that prints the names of the backups in other storage, in any text. The playbooks C(backups), C(restore) and C(clone) run it
          on one machine, also in check mode.
      eventstore_clone_of:
        description: Name of the cluster of which this one is a copy, for example for staging. The playbook C(clone) replaces the data of this cluster only if
          this is set. From 24.6 on, the nodes then run without connectors and scheduled scavenges, because both would be those of the other cluster.
      eventstore_scavenge_backup:
        description: Whether a scavenge, by playbook or timer, makes a backup first where backups are scheduled. With V(true), nothing is scavenged if that
          backup fails. By default the same applies, except that a full, unmounted or unwritable backup disk only causes a warning.
        type: bool
      eventstore_scavenge_schedule:
        description: When to scavenge the nodes without a controller, one after the other, as in C(OnCalendar) of systemd.time(7). If this is empty, the
          playbook C(site) removes the timers.
      eventstore_scavenge_verify:
        description: Whether a scavenge, by playbook or timer, first verifies the files that were not verified in the last 7 days, and skips a corrupt node.
          It does so by default, because a scavenge gives corrupt data a valid checksum.
        type: bool
      eventstore_verify_schedule:
        description: When each host verifies its data files without a controller, as in C(OnCalendar) of systemd.time(7). If this is empty, the playbook
          C(site) removes the timers.
      eventstore_verify_rate:
        description: The most MiB per second that a host reads to verify its data, in the playbook C(verify_data), its timer, and before a scavenge. By
          default, or with V(0), there is no limit.
        type: int
      eventstore_certificates_schedule:
        description: When the nodes load certificates that a program such as certbot has written on their machine, as in C(OnCalendar) of systemd.time(7), for
          example V(hourly). A certificate that the other nodes would refuse is not loaded. If this is empty, the playbook C(site) removes the timers.
      eventstore_reset_connections:
        description: Whether a planned stop resets the node's client connections, so that clients reconnect at once. From 20.6 on, on Linux.
        type: bool
        default: true
        version_added: 2.4.0
      eventstore_turn:
        description: What restarts and upgrades do before and after each machine. C(before) and C(after) are lists of task files, with paths relative to the
          inventory. C(patch) is a list of task files that the playbook C(patch) runs instead of the distribution's updates. With C(canary=true), an event is
          written and read before and after each machine. C(support) is a directory for a support bundle after a failure.
        type: dict
        default: {}
  plan:
    short_description: Plan the cluster without a check of the machines
    description: Checks the plan and sets C(preflight_plan). Connects to no machine.
    options:
      eventstore_inventory_group: *group
      preflight_group: *former_group
  last:
    short_description: Check that the nodes last ran the version of the inventory
    description: Checks each machine and asks the running nodes. Fails if a node runs or last ran another version.
    options:
      eventstore_inventory_group: *group
      preflight_group: *former_group
      preflight_last_version: *last_version
  version:
    short_description: Check that no node runs a version other than that of the inventory
    description: Deprecated. Use the entry point C(last), which checks the machines too. This one asks the nodes over HTTP only, and passes over those that do
      not answer.
    options:
      eventstore_inventory_group: *group
      preflight_group: *former_group
  look:
    short_description: Collect the machine's state
    description: Needs C(preflight_plan) and sets C(preflight_look), the state of the machine. Refuses nothing.
