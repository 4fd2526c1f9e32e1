# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the explanations that -v prints:
  - "steps/coordinator.RestoreCoordinator.describe: never `run.is_first_host` (2)"
  - "steps/coordinator.RestoreCoordinator.describe: always `run.is_first_host` (2)"
  - "steps/coordinator.RestoreCoordinator._describe_source: never `host == CONTROLLER` (2)"
  - "steps/coordinator.RestoreCoordinator._describe_source: always `host == CONTROLLER` (2)"
  - "steps/coordinator.RestoreCoordinator._describe_source: never `found.blueprint`"
  - "steps/coordinator.RestoreCoordinator._describe_source: always `found.blueprint`"
  - "steps/coordinator.RestoreCoordinator.measure: never `sources and run.nodes`"
  - "steps/coordinator.RestoreCoordinator.measure: always `sources and run.nodes`"
  - "steps/coordinator.RestoreCoordinator.measure: without `sources`"
  - "steps/coordinator.RestoreCoordinator.measure: without `run.nodes`"
  - "steps/coordinator.RestoreCoordinator.measure: without `host`"
  - "steps/coordinator.RestoreCoordinator.measure: without `'the controller'`"
With a point, a source is chosen exactly if this host and the controller have surveyed their logs:
  - "steps/coordinator.RestoreCoordinator._describe_source: without `source`"
  - "steps/coordinator.RestoreCoordinator._describe_source: without `logs`"
A host without costs has no full disk, so this only adds the advice to delete before-restore-TIME:
  - "steps/coordinator.RestoreCoordinator.approve: always `report.costs`"
It changes only whether a refusal suggests the playbook repair:
  - "steps/coordinator.RestoreCoordinator._require_usable_source: never `not self._run.plan.backup`"
  - "steps/coordinator.RestoreCoordinator._require_usable_source: always `not self._run.plan.backup`"
  - "steps/coordinator.RestoreCoordinator._require_usable_source: skips `remedies.append(Remedy('To repair the nodes first', Playbook('repai...`"
