# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: See what would happen, in a limited number of lines beside the diffs
  ansible.builtin.command: "{{ owner_play }}/take_over.yml --check --diff"
  changed_when: false
  register: owner_checked
  failed_when: >-
    owner_checked.rc != 0 or '+ExecStart=' not in owner_checked.stdout
    or owner_checked.stdout_lines | reject('match', '[-+]|@@') | list | length > 130

- name: Break the new service of a follower
  ansible.builtin.shell: |
    directory=/etc/systemd/system/es-orders-database.service.d
    for name in {{ groups.packaged | join(' ') }}; do
      machine exec $name sh -c "mkdir -p $directory && printf '[Service]\nUser=absent\n' >$directory/broken.conf && systemctl daemon-reload"
    done
  changed_when: true

- name: The node goes back by itself, and no other one is stopped
  ansible.builtin.command: "{{ owner_play }}/take_over.yml"
  changed_when: true
  register: owner_failed
  failed_when: owner_failed.rc == 0 or (owner_failed.stdout ~ owner_failed.stderr) is not search('eventstore runs again')

- name: The package runs all nodes
  ansible.builtin.shell: "{{ owner_units }}"
  changed_when: false
  register: owner_after_failure
  failed_when: owner_after_failure.stdout_lines != owner_given

- name: Repair the service
  ansible.builtin.shell: |
    for name in {{ groups.packaged | join(' ') }}; do machine exec $name rm -r /etc/systemd/system/es-orders-database.service.d; done
  changed_when: true

- name: Kill runs at each step of a turn, each of which goes on where the last one ended
  ansible.builtin.shell: |
    set -e
    # Ends a run, and what it has begun on the machines, as soon as this exists on so many of them.
    killed_when() {
      setsid {{ owner_play }}/take_over.yml >/dev/null 2>&1 &
      until [ "$(eval "ls -d $2" 2>/dev/null | wc -l)" = "$1" ]; do kill -0 $!; sleep 0.02; done
      kill -9 -- -$!
      for name in {{ groups.packaged | join(' ') }}; do machine exec $name pkill -9 -fx /usr/bin/python3 || true; done
    }
    killed_when 2 '/sys/fs/cgroup/n?/system.slice/{{ owner_unit }}.service' # the first node has stopped
    killed_when 2 '/run/lab-hosts/n?/upper/etc/systemd/system/{{ owner_unit }}.service.d/es_taken_over.conf' # the second is between the services
    killed_when 3 '/sys/fs/cgroup/n?/system.slice/es-orders-database.service' # the last one has just started
  args:
    executable: /bin/bash
  changed_when: true
