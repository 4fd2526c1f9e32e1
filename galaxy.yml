# SPDX-License-Identifier: GPL-3.0-or-later
---
namespace: eventstore
name: cluster
version: 4.0.0
readme: README.md
authors:
  - The eventstore.cluster founders
description: >-
  Deploy and operate clusters of Event Store, EventStoreDB and KurrentDB, with playbooks and the modules es_config,
  es_watchdog, es_urlacl, es_service and es_gossip_facts.
license:
  - GPL-3.0-or-later
tags:
  - database
  - infrastructure
  - eventstore
  - cluster
  - linux
  - windows
dependencies: {}
repository: not published # Galaxy's importer requires a value
# The collection consists of meta, plugins, roles, playbooks and es_manager with the manual and the examples; lab and tests are in the repository only.
build_ignore:
  - ".[!a]*" # all but .ansible-lint, which Galaxy's importer reads
  - .ansible
  - __pycache__
  - "*.tar.gz"
  - Makefile
  - ansible.cfg
  - collections
  - dist
  - inventory
  - lab
  - molecule
  - pyproject.toml
  - requirements
  - LICENSES
  - REUSE.toml
  - scripts
  - site.yml
  - tests
