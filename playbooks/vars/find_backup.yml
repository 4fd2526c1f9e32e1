# SPDX-License-Identifier: GPL-3.0-or-later
---
restore_having: "{{ ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, ['restore_own', 'exists'])) | selectattr(1) | map('first')
  + restore_files.results | selectattr('exists', 'defined') | selectattr('exists') | map(attribute='item')
  + ([ansible_play_hosts_all | first] if restore_received is changed and not ansible_check_mode else []) }}"
restore_from: "{{ restore_having | first | default(inventory_hostname) }}"
restore_received: {changed: false}
restore_receives: "{{ eventstore_backup_receive | default('') != '' and restore_backup != '' }}"
