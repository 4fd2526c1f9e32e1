# SPDX-License-Identifier: GPL-3.0-or-later
---
# A pipeline for the repository that has your inventory. Save it there as .gitlab-ci.yml.
# The runner needs ansible-core, this collection, and SSH access to the hosts.
default:
  artifacts: {paths: [result.json], when: always}

review:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script: ansible-playbook eventstore.cluster.apply -i hosts.yml -e eventstore_report=result.json --check --diff

apply:
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  resource_group: eventstore # one run at a time
  timeout: 24h # a new node copies all data
  script: ansible-playbook eventstore.cluster.apply -i hosts.yml -e eventstore_report=result.json

status:
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  script: ansible-playbook eventstore.cluster.status -i hosts.yml -e eventstore_report=result.json
