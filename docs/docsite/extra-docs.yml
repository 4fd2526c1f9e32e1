# SPDX-License-Identifier: GPL-3.0-or-later
---
sections:
  - title: Manual
    toctree:
      - guide_safety
      - guide_requirements
      - guide_deploy
      - guide_options
      - guide_repository
      - guide_migrate
  - title: Tasks
    toctree:
      - guide_production
      - guide_inventories
      - guide_take_over
      - guide_certificates
      - guide_licence
      - guide_own_playbooks
      - guide_handler
      - guide_upgrade
      - guide_scale
      - guide_operations
      - guide_monitoring
      - guide_scavenge
      - guide_backup
      - guide_container
      - guide_import
      - guide_restore
      - guide_undo
      - guide_corruption
      - guide_recovery
      - guide_symptoms
      - guide_second_site
      - guide_windows
      - guide_legacy
  - title: Reference
    toctree:
      - playbooks
      - problems
      - details
      - repository_reference
      - migration_reference
      - metrics
      - modules
      - porting_guide
      - testing
      - benchmarks
      - glossary
