# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - On Windows, a script ends at the first change that fails. An archive that was unpacked only in part was installed as complete, a half-written
    configuration file could replace the old one, and a directory whose permissions could not be set stayed.
  - On Windows, a node can replace a file while a playbook reads it.
