# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - upgrade_plan - begins with a verdict and with what can lose data, and ends with the commands for the next hop. Its HTML report has the whole plan, for
    every version.
  - upgrade_plan - names the TCP clients of 20.6 to 23.10, the telemetry of 23.10, and subscription groups whose checkpoint is beyond their stream.
  - upgrade_plan - among routes of equal length, prefers one that can go back and serves TCP clients longest. From 21.10, it leads over 23.10.
  - rolling_upgrade - stops the projections for the hops to 4.1.3 and 5.0.1 or their later patches, and enables those that ran again, also after an
    interruption. It fails if one cannot be stopped or started, unless ``upgrade_ignore_projections`` names it. If it cannot list them, it only warns.
bugfixes:
  - upgrade_plan - works without the vault's password again, and says what it then leaves unchecked.
  - upgrade_plan, rolling_upgrade - no longer scan the log for a patch release from 5.0.1 on, and report a loss of data only at the hop that causes it.
