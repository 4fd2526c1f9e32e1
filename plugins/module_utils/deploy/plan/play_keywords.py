# SPDX-License-Identifier: GPL-3.0-or-later
"""The keywords of an operator's play with which the roles cannot check all hosts before they change one."""

from __future__ import annotations

import typing as t

from ...common.errors import Problem

CODE = "play-keyword"
_UNCHANGED = "Nothing was changed"
# The ends of the names of the strategies in which no host waits for another, also those of Mitogen.
_UNSYNCHRONISED = ("free", "host_pinned")


class Play(t.NamedTuple):
    """``left_out``: the hosts of the ``batch`` that do not run the role. ``cluster``: those of the cluster's group.

    ``is_group_guessed``: only the keyword hosts names that group. ``deploys_all``: the role is deploy.
    """

    strategy: str
    hosts: t.Sequence[str]
    batch: t.Sequence[str]
    left_out: t.Sequence[str]
    cluster: t.Sequence[str]
    is_group_guessed: bool
    is_delegated: bool
    deploys_all: bool


def check_keywords(play: Play) -> t.Iterator[Problem]:
    """Yield a problem for each keyword that cannot work."""
    if play.strategy.endswith(_UNSYNCHRONISED) and len(play.batch) > 1:
        text = f"the play has the strategy {play.strategy}, but all hosts must be checked before one is changed"
        yield Problem(CODE, text, f"{_UNCHANGED}. Set `strategy: linear` for this play")
        return  # the other hosts may only be late
    if play.deploys_all and len(play.batch) < len(play.hosts):
        text = "the play has serial, but the role deploy starts a new cluster on all its hosts together"
        yield Problem(CODE, text, f"{_UNCHANGED}. Remove serial. The role restarts no node, so it is safe without")
    if play.is_delegated:
        text = "the role has delegate_to, but each host must get its own files"
        yield Problem(CODE, text, f"{_UNCHANGED}. Remove delegate_to, and name the cluster's group in hosts")
    # For the other roles a condition works like --limit, if it is certain which hosts the cluster has.
    is_in_doubt = play.is_group_guessed or not set(play.left_out).issubset(play.cluster)
    if play.left_out and (play.deploys_all or is_in_doubt):
        text = f"when or run_once keeps the role from running on {', '.join(play.left_out)}"
        hint = f"{_UNCHANGED}. Give the role a play whose hosts are the cluster's group, and select hosts with --limit"
        yield Problem(CODE, text, hint)
