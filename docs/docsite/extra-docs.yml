# SPDX-License-Identifier: GPL-3.0-or-later
---
sections:
  - title: Guides
    toctree:
      - guide_deploy
      - guide_jump_host
      - guide_modern
      - guide_certificates
      - guide_restart_and_upgrade
      - guide_year
      - guide_operations
      - guide_monitoring
      - guide_backup
      - guide_recovery
      - guide_several_clusters
      - guide_running_cluster
      - guide_windows
      - guide_awx
  - title: Reference
    toctree:
      - metrics
      - problems
      - glossary
