# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Without ``eventstore_version``, 3.4.0 is taken with a warning. New machines are refused then if they have no archive, or one that names another version.
  - The variable ``eventstore_version`` can be written as apt, rpm and tags write it, such as ``24.10.14-1`` and ``v26.1.0``. For anything that is no release, one line names the right form, and nothing else is said.
  - Clusters of a later series than any that is known are asked like those of the last one. Such a version is deployed only with ``-e upgrade_accept=<version>``.
  - upgrade_plan - names known defects of the version, and goes over 23.10.8 and 24.10.14.
bugfixes:
  - A version of a series that does not exist, such as 25.2.0, is refused.
