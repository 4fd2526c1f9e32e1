# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    An ``Index`` that is the directory of the data, also through a link or a bind mount, that is or contains another planned directory, or that has other
    files, is refused with ``unsafe-index``. At each start a node deletes every file there that is not a part of its index, so ``move_data`` could end
    with success and leave no log on any machine.
  - >-
    take_over - no longer stops and bars cron, sshd, a supervisor or a boot script below which the node runs, and ``take_over_back`` starts none
    (``shared-service``). ``adopt``, ``site`` and ``take_over`` name a node in a container and its data, and the guide shows the way out of both.
  - >-
    A cluster with ``eventstore_clone_of`` gets ``Archive`` turned off, and is refused with that section or an archiver. It would have fetched the log
    of the original, and written into its bucket.
  - >-
    remove, es_distribution - a version of the software that another systemd service names stays, also if that service is stopped.
  - >-
    take_over - the copy of the program gets the SELinux label of its new place. Where SELinux is enforcing, the check of the machines refuses a program
    that systemd may not execute, and names the commands that label it.
  - >-
    The plan finds a licence key, ``Archive`` and the switches of plugins in each spelling that the server reads from the environment. A single node of 26.2
    needs no key for its plugins.
  - >-
    remove - also removes the temporary chunks, archive copies, sockets and directories that servers up to 26.2 leave among their data.
  - move_data - copies full chunks while the node runs also if the first ones are in an archive only.
  - move_data - fails if someone has started a node that it had stopped, and names no directory for removal in which a node runs.
minor_changes:
  - >-
    The options of the Kontrol Plane of 26.2 and the section ``Kontext`` are known. ``IsKontrolPlaneNode`` and ``IsDataPlaneNode`` are refused
    (``kontrol-plane``).
