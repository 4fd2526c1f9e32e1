# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - restore - ``restore_until`` and the failback of ``promote`` keep the scavenged chunks and the index of servers before 22.10, and need no backup,
    for points after a scavenge by this release.
  - restore - ``restore_discard`` deletes only the old index if only the rebuilt one does not fit.
bugfixes:
  - scavenge - undone deletions are also protected if the undo set ``$maxCount`` or ``$maxAge`` to 0, and in streams such as parked messages and
    projection results. These events could be lost.
  - backup - a backup to the node's own disk delays its writes less.
  - inspect - the warning about a scavenge also appears if the whole time range was erased.
  - promote - a fence keeps a host name that was only the common name of a certificate, and warns if it changes the CA. Firewall chains with ``log``
    or ``counter`` in their names are read correctly.
  - es_config - a file that gets its first secret stays readable for the account that owns the data directory.
  - promote - the events that only the old site has are also counted after an interrupted failback, after ``start_empty``, and with a wrong clock.
  - restore - after a clock jump, neither ``restore_until`` nor ``backup_name=latest`` selects a discarded history.
  - restore - a run is refused before it copies anything if the rebuilt index would fill a disk, or if relayed files do not fit on the controller.
  - restore - a run that finds corruption or too little space while it stages files removes them from all hosts.
  - restore, clone - a backup that lacks an index table is restored without its index instead of being refused.
  - promote - a returning node that has to copy the whole log is not started if that would fill its disk.
  - restore - a node with a corrupt chunk keeps its other scavenged chunks. Downloads and long index rewinds show their progress.
  - scale - a removed read-only replica is not mistaken for a voter that may return.
  - status - a frozen first host no longer delays the result by another 20 s.
