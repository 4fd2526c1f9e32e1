# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  vars:
    eventstore_version: 3.4.0
    eventstore_cluster_dns: cluster1.eventstore.local
    eventstore_archive: /run/lab-windows/EventStore-Lab-Windows-v3.4.0.zip
    eventstore_firewall_clients: [192.168.1.0/24]
    ansible_user: deployer
    # The stand-in notes accounts down with colons between.
    ansible_password: "{{ lookup('ansible.builtin.password', '/run/lab-windows/password', chars=['ascii_letters', 'digits']) }}"
    ansible_host: "{{ eventstore_int_ip }}"
    ansible_port: 5985
  hosts:
    node1:
      eventstore_int_ip: 192.168.1.11
      ansible_connection: winrm
      ansible_winrm_scheme: http
      ansible_winrm_transport: ntlm
    node2:
      eventstore_int_ip: 192.168.1.12
      ansible_connection: psrp
      ansible_psrp_protocol: http
      ansible_psrp_auth: negotiate
    node3:
      eventstore_int_ip: 192.168.1.13
      ansible_connection: ssh
      ansible_shell_type: powershell
      ansible_password: null
      ansible_ssh_args: ""
      ansible_ssh_executable: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/windows/ssh"
      ansible_sftp_executable: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/windows/sftp"
      ansible_scp_executable: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/windows/scp"
