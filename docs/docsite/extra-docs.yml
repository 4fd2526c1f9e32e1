# SPDX-License-Identifier: GPL-3.0-or-later
---
sections:
  - title: Setting up
    toctree:
      - guide_safety
      - guide_deploy
      - guide_requirements
      - guide_inventories
      - guide_take_over
      - guide_certificates
      - guide_licence
      - guide_production
      - guide_own_playbooks
      - guide_handler
  - title: Operating
    toctree:
      - guide_options
      - guide_upgrade
      - guide_operations
      - guide_monitoring
      - guide_scavenge
      - guide_symptoms
  - title: Backup and recovery
    toctree:
      - guide_backup
      - guide_repository
      - guide_container
      - guide_import
      - guide_restore
      - guide_undo
      - guide_corruption
      - guide_recovery
      - guide_second_site
  - title: Other platforms and versions
    toctree:
      - guide_windows
      - guide_legacy
      - guide_migrate
  - title: Reference
    toctree:
      - playbooks
      - problems
      - details
      - repository_reference
      - metrics
      - modules
      - porting_guide
      - testing
      - benchmarks
      - glossary
