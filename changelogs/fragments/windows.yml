# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - On Windows, a script ends at the first change that fails. An archive that was unpacked only in part was installed as complete, a half-written
    configuration file could replace the old one, and a directory whose permissions could not be set stayed.
  - On Windows, a node can replace a file while a playbook reads it.
  - A zip with backslashes in its names, as ``Compress-Archive`` of Windows PowerShell 5.1 writes it, is accepted as ``eventstore_archive``.
  - On Windows, ``status`` asks the machines for their services. It took a stopped cluster for one that cannot be reached, because the firewall does not
    answer for a port without a listener.
minor_changes:
  - On Windows, the first ``site`` names before any change a missing drive of any planned directory, a missing Visual C++ runtime, an archive without the
    manager, ports that the firewall blocks, and a missing ``pywinrm``. It also refuses an ``Index`` that a junction leads to other files.
