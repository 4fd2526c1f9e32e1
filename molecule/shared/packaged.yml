# SPDX-License-Identifier: GPL-3.0-or-later
# A cluster as its operator has made it by hand: the vendor's package, the files that its documentation asks for, and no inventory of this collection.
# packaged_version; packaged_options: of all nodes; packaged_node: options of one machine; packaged_tls; packaged_environment: of a drop-in.
---
- name: Build the packages, and make the CA and the certificates of the nodes
  hosts: localhost
  gather_facts: false
  vars:
    packaged_first: "{{ hostvars[groups.packaged | first] }}"
  tasks:
    - name: Build the packages
      ansible.builtin.command:
        chdir: "{{ lookup('ansible.builtin.env', 'LAB') | dirname }}"
        argv: "{{ [ansible_playbook_python, '-m', 'tests.doubles.packages', '--output', '/run/lab-hosts/packages']
          + ['--version'] | product([packaged_first.packaged_version] + packaged_first.packaged_next | default([])) | flatten }}"
      changed_when: true

    - name: Make a CA, and a certificate for each machine
      ansible.builtin.shell: |
        set -e
        mkdir -p /run/lab-hosts/authority && cd /run/lab-hosts/authority
        test -e ca.crt || openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=lab -keyout ca.key -out ca.crt
        for ip in {{ groups.packaged | map('extract', hostvars, 'ansible_host') | join(' ') }}; do
          openssl req -newkey rsa:2048 -nodes -subj /CN=eventstoredb-node -keyout $ip.key -out $ip.csr
          printf '%s\n' "subjectAltName=IP:$ip" extendedKeyUsage=serverAuth,clientAuth keyUsage=digitalSignature,keyEncipherment >$ip.ext
          openssl x509 -req -in $ip.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 365 -extfile $ip.ext -out $ip.crt
        done
      args:
        creates: /run/lab-hosts/authority/{{ packaged_first.ansible_host }}.crt
      when: packaged_first.packaged_tls

- name: Install the package, configure the node and start it
  hosts: packaged
  gather_facts: false
  vars:
    packaged_is_kurrent: "{{ packaged_version is version('25', '>=') }}"
    packaged_name: "{{ 'kurrentdb' if packaged_is_kurrent else 'eventstore' }}"
    packaged_user: "{{ 'kurrent' if packaged_is_kurrent else 'eventstore' }}"
    packaged_others: "{{ groups.packaged | difference([inventory_hostname]) | map('extract', hostvars, 'ansible_host') }}"
    packaged_is_old: "{{ packaged_version is version('20', '<') }}"
    packaged_addresses: "{{ {'IntIp': ansible_host, 'ExtIp': ansible_host, 'GossipSeed': packaged_others | product([':2112']) | map('join') | list}
      if packaged_is_old else {'ReplicationIp': ansible_host, 'NodeIp': ansible_host,
      'GossipSeed': packaged_others | product([':2113']) | map('join') | join(',')} }}"
    packaged_security: "{{ packaged_certificates if packaged_tls else {} if packaged_is_old else {'Insecure': true} }}"
    packaged_certificates:
      CertificateFile: "/etc/{{ packaged_name }}/certs/node.crt"
      CertificatePrivateKeyFile: "/etc/{{ packaged_name }}/certs/node.key"
      TrustedRootCertificatesPath: "/etc/{{ packaged_name }}/certs/ca"
  tasks:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ lookup('ansible.builtin.fileglob', '/run/lab-hosts/packages/*_' ~ packaged_version ~ '*.deb') }}"
        dest: /root/node.deb
        mode: "0644"

    - name: Copy the package of the next version
      ansible.builtin.copy:
        src: "{{ lookup('ansible.builtin.fileglob', '/run/lab-hosts/packages/*_' ~ packaged_next[0] ~ '*.deb') }}"
        dest: /root/next.deb
        mode: "0644"
      when: packaged_next is defined

    - name: Install the package
      ansible.builtin.command: dpkg -i /root/node.deb
      changed_when: true

    - name: Make the directories of the certificates
      ansible.builtin.file:
        path: "/etc/{{ packaged_name }}/certs/ca"
        state: directory
        mode: "0755"
      when: packaged_tls

    - name: Copy the certificates
      ansible.builtin.copy:
        src: /run/lab-hosts/authority/{{ item.0 }}
        dest: "/etc/{{ packaged_name }}/certs/{{ item.1 }}"
        owner: "{{ packaged_user }}"
        mode: "0600"
      loop:
        - ["{{ ansible_host }}.crt", node.crt]
        - ["{{ ansible_host }}.key", node.key]
        - [ca.crt, ca/ca.crt]
      when: packaged_tls

    - name: Write the configuration
      ansible.builtin.copy:
        content: "{{ {'ClusterSize': groups.packaged | length, 'DiscoverViaDns': false} | combine(packaged_addresses, packaged_options,
          packaged_security, packaged_node | default({})) | to_nice_yaml }}"
        dest: "/etc/{{ packaged_name }}/{{ packaged_name }}.conf"
        mode: "0644"

    - name: Make the directory of a drop-in
      ansible.builtin.file:
        path: "/etc/systemd/system/{{ packaged_name }}.service.d"
        state: directory
        mode: "0755"

    - name: Set variables of the service in a drop-in
      ansible.builtin.copy:
        content: |
          [Service]
          {% for name, value in (packaged_environment | default({})).items() %}
          Environment={{ name }}={{ value }}
          {% endfor %}
          {{ packaged_drop_in | default('') }}
        dest: "/etc/systemd/system/{{ packaged_name }}.service.d/override.conf"
        mode: "0644"

    - name: Make the directory of data on another disk
      ansible.builtin.file:
        path: "{{ packaged_node.Db }}"
        state: directory
        owner: "{{ packaged_user }}"
        mode: "0755"
      when: packaged_node.Db is defined

    - name: Start the service, now and with the machine
      ansible.builtin.systemd_service:
        name: "{{ packaged_name }}"
        daemon_reload: true
        enabled: true
        state: started

    - name: Wait until the cluster has a leader and followers
      ansible.builtin.command: >-
        curl --silent --fail --insecure --max-time 5 http{{ 's' if packaged_tls else '' }}://{{ ansible_host }}:2113/gossip?format=json
      register: packaged_gossip
      changed_when: false
      until: packaged_gossip.rc == 0 and (packaged_gossip.stdout | from_json).members | selectattr('isAlive')
        | selectattr('state', 'in', ['Leader', 'Follower', 'Master', 'Slave']) | length == groups.packaged | length
      retries: 60
      delay: 1
