# SPDX-License-Identifier: GPL-3.0-or-later
---
sections:
  - title: Setting up
    toctree:
      - guide_requirements
      - guide_deploy
      - guide_modern
      - guide_take_over
      - guide_jump_host
      - guide_certificates
      - guide_several_clusters
      - guide_windows
      - guide_windows_data
      - guide_awx
      - guide_uninstall
  - title: Operating
    toctree:
      - guide_safety
      - guide_options
      - guide_restart
      - guide_upgrade
      - guide_patch
      - guide_hooks
      - guide_operations
      - guide_scale
      - guide_move_data
      - guide_scavenge
      - guide_inventory
  - title: Monitoring and recovery
    toctree:
      - guide_monitoring
      - guide_logs
      - guide_backup
      - guide_restore
      - guide_undo
      - guide_corruption
      - guide_recovery
      - guide_second_site
  - title: Reference
    toctree:
      - playbooks
      - porting_guide
      - modules
      - problems
      - metrics
      - testing
      - glossary
