# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore from its first plan to the exchange of the files: its steps in order, and when each is needed.

Each step is one task of the playbook, so none begins before the last has ended on all hosts. A step is the method of
that name in coordinator.py (data), or a function in plugin_utils/steps/restore.py (hosts, services). The playbook
itself has the steps that every restore needs before and after these. For the repository, see offsite.py.
"""

from __future__ import annotations

import enum
import typing as t

if t.TYPE_CHECKING:
    from .run import RestoreRun


class Where(enum.Enum):
    EACH = "each host of the play does its part"
    FIRST = "the first host does it for all"


class Step(t.NamedTuple):
    """``is_needed`` is asked when the first step of its phase begins."""

    name: str
    title: str
    is_needed: t.Callable[[RestoreRun], object] = lambda _run: True
    where: Where = Where.EACH


PREPARE = (
    Step(
        "describe_outside",
        "List the files of the backup on the hosts outside of --limit",
        lambda run: run.outside_sources,
        Where.FIRST,
    ),
    Step("survey", "Read the logs", lambda run: run.plan.reads_sources and not run.request.other_hosts),
    Step(
        "download",
        "Look for a better source in off-site storage",
        lambda run: run.may_search_offsite or run.may_replace_backup,
        Where.FIRST,
    ),
    Step("describe", "Choose the files to restore", lambda run: run.plan.reads_sources),
    Step("measure", "Compare the data of each node with the new files"),
    Step(
        "warn",
        "Warn of subscriptions that may skip restored events",
        lambda run: run.plan.must_replace and not (run.request.other_hosts or run.request.clone_of),
        Where.FIRST,
    ),
    Step("approve", "Check and show the plan", where=Where.FIRST),
    Step(
        "try_stop",
        "Check that the services could be stopped",
        lambda run: run.plan.must_replace and not run.request.prepares_clone,
    ),
    Step(
        "stage",
        "Stage the new files while the nodes run",
        lambda run: run.plan.must_stage and not (run.request.is_dry_run or run.request.prepares_clone),
    ),
)
# A dry run and the first half of a clone end before this phase.
EXCHANGE = (
    Step("relay", "Copy missing files to the controller", lambda run: run.waiting_hosts),
    Step(
        "relay_outside",
        "Copy missing files from the hosts outside of --limit",
        lambda run: run.waiting_hosts and run.outside_sources,
        Where.FIRST,
    ),
    Step("receive", "Copy missing files from the controller", lambda run: run.waiting_hosts),
    Step("abandon", "Check that all hosts have staged their files", lambda run: run.waiting_hosts),
    # All hosts stop at the same time, so one that refuses would leave the others down. Staging can take hours.
    Step(
        "retry_stop",
        "Check again that the services could be stopped",
        lambda run: run.plan.must_replace and not run.request.other_hosts,
    ),
    Step("stop", "Stop the services", lambda run: run.plan.must_replace),
    Step("discard", "Delete the old data where the new files do not fit", lambda run: run.plan.delete_data_on),
    Step("replace", "Exchange the files", lambda run: run.plan.must_replace),
)
