# SPDX-License-Identifier: GPL-3.0-or-later
---
sections:
  - title: Getting started
    toctree:
      - concepts
      - install
      - deploy
      - security
      - inventory
      - manager-nodes
      - windows
      - take-over
      - licence
  - title: Operation
    toctree:
      - daily-operation
      - scale
      - certificates
      - definitions
      - monitoring
      - scavenge
      - upgrade
      - migrate
      - own-playbooks
  - title: Backup and recovery
    toctree:
      - backup
      - containers
      - restore
      - failover
      - troubleshooting
  - title: Reference
    toctree:
      - playbooks
      - variables
      - problems
      - metrics
      - storage
      - limits
