# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - A run without the variables of a scheduled job keeps that job and its settings, and warns, so that a forgotten file of variables does not end the backups.
    To remove a job, set its schedule to an empty string. Only the timer of the scavenge is still removed when its variable is not defined.
  - site - Warns that it starts a stopped timer also if the timer's file changes, as it does after an update of the collection.
  - A persistent subscription group on ``$all`` without a filter no longer prevents a restart. With ``EnableAtomPubOverHttp``, filters are read from the
    server. Otherwise, list such groups in ``eventstore_unfiltered_subscriptions``.
  - Without a backup repository, a variable such as ``as_of`` that resembles an option of the repository causes only a warning. So does ``report`` in
    ``backups`` and ``verify_data``.
  - backups, verify_data - Replace the HTML report of the cluster's status only if ``eventstore_report`` is on the command line.
  - On a busy server, a slow projection is watched for longer before it is restarted, and a command that times out is judged by the projection's state.
  - With the provider ``process``, a node is started again if it exits because an empty node has proposed its election with too low an epoch number.
