# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides from the peers' verdict on a node's certificate files whether the node may restart or reload.

A rejection alone proves no mistake: the peers also reject a sound new CA or common name until they have reloaded too.
"""

from __future__ import annotations

import typing as t

from ...common.errors import ServiceError
from ...config.certificates import checks

ANY_HOSTS = "ansible -i INVENTORY GROUP --become"
_TOGETHER = "To change the CA or the common name, or to repair the certificates, give all hosts their files"
# The files are already in place, so that a second run of the play changes nothing and notifies no handler.
_STILL_THERE = "Nothing was changed, but the node loads these files at its next start: correct or undo them now"
_RULES = (
    "Every node must trust the CAs of all others. All certificates need the same common name, or names that match "
    "CertificateReservedNodeCommonName"
)


class Conflict(t.TypedDict):
    """A peer that would not work with the node. ``keys``: its address, and its thumbprint if no other node has that.

    ``is_old``: the two are already at odds with what they have loaded. ``is_dead``: the node's gossip says so.
    """

    address: str
    keys: list[str]
    reason: str
    is_old: bool
    is_dead: bool


class Files(t.TypedDict):
    """What is compared of two nodes' files. ``issuers``, ``roots``: the subjects of its chain's CAs and trusted CAs."""

    version: str
    common_name: str
    reserved_name: str
    issuers: list[str]
    roots: list[str]


class Verdict(t.TypedDict):
    """What a host has found out. ``keys``: the addresses and thumbprints by which the peers may know its node.

    ``fault``: a mistake that no reload of the peers cures. ``asked``: how many peers have answered.
    """

    service: str
    keys: list[str]
    files: Files
    fault: str
    conflicts: list[Conflict]
    asked: int
    is_outside: bool


def describe(conflicts: t.Iterable[Conflict]) -> str:
    return "; ".join(f"{each['address']} {each['reason']}" for each in conflicts)


def advise_to_reload(service: str, ansible: str = ANY_HOSTS) -> str:
    """Return the sentence with the command that reloads all nodes. ``ansible``: its start, which selects the hosts."""
    command = f"{ansible} -m eventstore.cluster.es_service -a 'name={service} state=reloaded'"
    return f"Then reload all nodes, because Ansible does not notify a handler again: `{command}`"


def check_restart(verdict: Verdict | None, *, only_warns: bool) -> list[str]:
    """Raise ServiceError if a restart would take the node out of its cluster. Return warnings."""
    if not verdict or not (verdict["fault"] or verdict["conflicts"]):
        return []
    conflicts = verdict["conflicts"]
    cause = verdict["fault"] or describe(conflicts)
    has_other_peers = len(conflicts) < verdict["asked"]
    would_rejoin = not verdict["fault"] and has_other_peers and all(each["is_dead"] for each in conflicts)
    if only_warns or verdict["is_outside"] or would_rejoin:
        return [f"{verdict['service']}: with the present certificate files, {cause}"]
    hint = _STILL_THERE if verdict["fault"] else f"{_STILL_THERE}. {_RULES}. {_TOGETHER}"
    hint += f". {advise_to_reload(verdict['service'])}"
    raise _fail(verdict, f"not restarted, because it would not rejoin its cluster: {cause}", hint)


def list_new_conflicts(verdict: Verdict) -> list[Conflict]:
    """List the conflicts that a reload would cause. The others must not prevent a repair of one host after another."""
    return [each for each in verdict["conflicts"] if not each["is_old"]]


def find_peer(conflict: Conflict, others: t.Iterable[Verdict]) -> Verdict | None:
    """Return the verdict that the peer's own host has found."""
    return next((other for other in others if set(conflict["keys"]) & set(other["keys"])), None)


def check_reload(verdict: Verdict, willing: t.Sequence[Verdict], failed: t.Sequence[Verdict]) -> None:
    """Raise ServiceError unless every peer that the reload would lose is reloaded too, with files that fit.

    ``willing``, ``failed``: of the task's other hosts. One that has not begun the task may never run it.
    """
    if verdict["fault"]:
        raise _fail(verdict, f"not reloaded: {verdict['fault']}", _STILL_THERE)
    left = []
    for conflict in list_new_conflicts(verdict):
        peer = find_peer(conflict, [*willing, *failed])
        if peer:
            _require_fit(verdict, peer, conflict)
        if not peer or peer["fault"] or peer in failed:
            left.append(conflict)
    if left:
        lost = "peers that this task does not reload at the same time"
        problem = f"not reloaded, because it would lose {lost}: {describe(left)}"
        forced = f"To reload it anyway, add cluster: {{override: {verdict['service']}}} to the task"
        raise _fail(verdict, problem, f"{_STILL_THERE}. {forced}. {_TOGETHER}")


def check_earlier(verdict: Verdict, earlier: t.Sequence[Verdict]) -> None:
    """Raise ServiceError if the files do not fit those of an earlier batch, so that a mistake costs only one node."""
    for conflict in verdict["conflicts"]:
        if peer := find_peer(conflict, earlier):
            _require_fit(verdict, peer, conflict)


def _require_fit(verdict: Verdict, peer: Verdict, conflict: Conflict) -> None:
    if mismatch := _compare(verdict["files"], peer["files"], conflict["address"]):
        raise _fail(verdict, f"not reloaded: with the new files, {mismatch}", f"{_STILL_THERE}. {_RULES}")


def _compare(own: Files, other: Files, address: str) -> str:
    """Say why two nodes with these files would certainly reject each other; empty if they may not."""
    for judge, judged, who, whom in ((other, own, address, "this node"), (own, other, "this node", address)):
        trusted = {name.lower() for name in judge["roots"]}
        if not any(name.lower() in trusted for name in judged["issuers"]):
            return f"{who} would not trust the CA of {whom}, {judged['issuers'][-1]}"
        if rejects_name(judge, judged["common_name"]):
            expected = judge["reserved_name"] or judge["common_name"]
            return f"{who} would expect the common name {expected}, but {whom} would have {judged['common_name']}"
    return ""


def rejects_name(judge: Files, common_name: str) -> bool:
    """Tell whether a node with these files is known to reject that common name."""
    peer = checks.Peer("", judge["common_name"], judge["reserved_name"])
    return bool(common_name and peer.common_name and checks.check_peer_name(judge["version"], common_name, peer))


def check_result(verdict: Verdict, reloaded: t.Sequence[Verdict]) -> list[str]:
    """Raise ServiceError if the reloaded node is at odds with a peer that has ``reloaded`` too. Return warnings."""
    lasting = [each for each in verdict["conflicts"] if find_peer(each, reloaded)]
    if lasting:
        hint = (
            "The nodes lose contact within ten minutes, and a node that restarts cannot rejoin. Correct the files or "
            f"put the former ones back, and run this task with state: reloaded on all hosts. {_RULES}"
        )
        raise _fail(verdict, f"it was reloaded, but {verdict['fault'] or describe(lasting)}", hint)
    prefix = f"{verdict['service']} was reloaded, but"
    if verdict["conflicts"]:
        return [f"{prefix} {describe(verdict['conflicts'])}. Restart no node until all have reloaded files that fit"]
    if verdict["is_outside"]:
        return [f"{prefix} is not in its cluster. After a repair of the certificates, rejoining can take ten minutes"]
    return []


def _fail(verdict: Verdict, problem: str, hint: str) -> ServiceError:
    return ServiceError(problem, where=verdict["service"], hint=hint, codes=[checks.DENIED])
