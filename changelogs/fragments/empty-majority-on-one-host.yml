# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - site, start - with several nodes on a host, ``new_cluster`` let a majority of empty nodes pass the preflight checks
    although another node had data, which it could lose in the election. That is now refused, as with one node per host.
  - recover - a node that was about to truncate its log exactly at its last epoch was ranked ahead of longer logs.
  - recover - with a pending truncation on the last voting node, the advice could be to promote a shorter replica.
  - recover - the advised ``--limit`` could leave out an empty node that was running, so that empty nodes became a
    majority. With several nodes on a host, a safe choice of hosts could be overlooked.
  - site, start - with ``new_cluster`` and ``--limit``, nodes that ran on other hosts were not counted, so an empty
    node could be elected and erase the last copy of the database. That is now refused.
  - recover - hosts outside of ``--limit`` were called unreachable, and the advice was to give up their data.
  - recover - if a majority of the hosts had lost only their data disks, ``site`` refused the advised commands.
