# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the repair of one node from what its peers and the backups offer, or refuses it. Pure."""

from __future__ import annotations

import typing as t

from ...common import data_files
from ...common.errors import Again, Playbook, Problem, Remedy, ServiceError
from ...common.explanations import explain
from ...database import chunk_files, exchange
from ...database.chunk_files import UNKNOWN, Chunk
from ...database.file_key import FileKey
from ...database.findings import Finding, Kind
from ...database.integrity.structure import STREAM_FILTER, IndexFile, must_be_equal
from ...database.move_aside import DB, INDEX
from ...service.starting.conditions import advise_refill, report_corrupt_leader
from . import donors
from .types import Action, Copy, Plan, Safety, Step, Transfer

SCAVENGE_STATE = FileKey(INDEX, "scavenging")
# A repair takes whole chunks from backups. A later chunk is only in the segments, which latest includes and a name not.
_RESTORE = Remedy(
    "If no node has intact data, restore the latest backup, which includes any continuous backup. Stop the clients "
    "that write, and wait for the next upload. Then, to preview that restore and get its command",
    Playbook("restore", {"backup_name": "latest"}),
)
_WHY_SAFE = {
    Safety.QUORUM: "the other nodes have quorum, and their leader's log is intact from there on",
    Safety.PEER: "nothing that was written is cut off, or a running voter of the same epoch has all of it",
    Safety.CONFIRMED: "repair_discard accepts the loss",
}


class Request(t.NamedTuple):
    """``is_named``: the operator has named this host, and no other. ``may_discard``: and accepts a loss of events.

    ``leaders``: the nodes that may lead once this one has stopped; none if the others have no quorum.
    ``is_held``: an interrupted run has left the node stopped.
    ``needs_outage``: the cluster is too small to work without the node, and the operator has not accepted that yet.
    ``replicas``: the nodes that have no vote.
    """

    cluster: str
    is_named: bool = False
    may_discard: bool = False
    leaders: t.Sequence[str] = ()
    is_held: bool = False
    needs_outage: bool = False
    replicas: t.Sequence[str] = ()


class _PeerChunk(t.NamedTuple):
    """A verified chunk ``file`` of another node."""

    peer: Copy
    file: Chunk


class _IndexCopy(t.NamedTuple):
    """A verified index ``file`` of another node or a backup."""

    source: Copy
    file: IndexFile


def plan_repair(own: Copy, others: t.Sequence[Copy], request: Request) -> Plan:
    """Plan the repair of the node ``own`` from the ``others``: its peers and the backups. Changes nothing.

    Raise ServiceError if a corrupt file has no safe replacement, or if events would be lost without consent.
    """
    plan = Plan(written=own.files.tail.written)
    peers = [other for other in others if not other.backup and donors.has_same_log(own, other)]
    for file in own.files.chunks:
        if file.fault and file not in plan.replaced:
            _plan_corrupt_chunk(plan, own, file, file.fault, others)
    if request.is_named:
        _plan_differing_chunks(plan, own, peers, donors.list_distrusted([own, *others]))
    _plan_end_of_log(plan, own, peers, request)
    _require_unscavenged_cut(plan, own, others)
    for table in own.files.index_files:
        _plan_index_file(plan, own, table, others, is_named=request.is_named)
    if plan.rebuilds_index:
        plan.transfers = [transfer for transfer in plan.transfers if transfer.key.is_log]
    _report_unrepaired_findings(plan, own, request)
    return plan


def _report_unrepaired_findings(plan: Plan, own: Copy, request: Request) -> None:
    """Put the findings of verify_data that the plan does not fix into ``plan.left``, as the error to end with.

    Raise that error at once if there is nothing to repair and no stopped node to start.
    """
    fixed = set(plan.fixed)
    left = "; ".join(finding.sentence for name, finding in own.reported.items() if name not in fixed)
    if not left:
        return
    if request.is_named:
        text = f"verify_data has reported that {left}. The nodes that can be read now do not confirm that"
        remedies = [Remedy("To compare all nodes again", Playbook("verify_data")), advise_refill(own.host)]
    else:
        text = f"{left}. A file with a valid checksum is replaced only on a host that you name"
        remedies = [Remedy("To repair this one", Playbook("repair", limit=[own.host]))]
    error = ServiceError.of(Problem("cannot-repair", text, "", own.label, remedies))
    if not plan.steps and not request.is_held:
        raise error
    plan.left = str(error)


def require_stoppable(own: Copy, request: Request) -> None:
    """Refuse to repair a running node without which the cluster has no quorum, unless the outage is accepted.

    The stop would be refused anyway, but only after the transfer.
    """
    if request.needs_outage and own.runs:
        text = f"the repair has to stop the node, and without it {request.cluster} has no quorum and accepts no writes"
        accept = Remedy("To accept that outage", Again({"stop_cluster": request.cluster}))
        raise ServiceError.of(Problem("no-majority", text, "No file was replaced", own.label, [accept]))


def refuse(host: str, text: str) -> ServiceError:
    """Return the error for corruption that replacing files cannot fix. It advises a refill of the node or a restore."""
    remedies = [advise_refill(host), _RESTORE]
    return ServiceError.of(Problem("cannot-repair", text, "No file was replaced", host, remedies))


def _plan_corrupt_chunk(plan: Plan, own: Copy, file: Chunk, finding: Finding, others: t.Sequence[Copy]) -> None:
    """Add the replacement of a missing or corrupt chunk to the plan; raise ServiceError if no copy may be used."""
    try:
        donor = donors.choose(own, file, others)
    except donors.NoDonor as reasons:
        raise refuse(own.host, f"{finding.sentence}, and cannot be replaced: {reasons}") from None
    if any(replaced in plan.replaced for replaced in donor.replaced):
        raise refuse(own.host, f"{finding.sentence}, and the other nodes have merged their chunks differently")
    _add_replacement(plan, donor, finding)
    if donor.is_proven and file.digest not in (UNKNOWN, donor.files[0].digest):
        plan.repaired.append((file.first, file.digest))
        advice = f"To check all nodes afterwards: {Playbook('verify_data')}"
        for other in others:
            if any(copy.first == file.first and copy.digest == file.digest for copy in other.files.chunks):
                plan.notes.append(f"{other.label} has the same corrupt records. {advice}")
    if not donor.is_proven and donors.is_scavenge_unknown(own, donor.replaced):
        plan.leaving.append(SCAVENGE_STATE)  # else the next scavenge skips deletions that it has seen (measured)
        plan.notes.append(
            f"It is not known how far {file.name} was scavenged. The other chunks of {donor.copy.label} are scavenged "
            f"at least as far. To be sure that deleted events stay erased: {Playbook('scavenge', limit=[own.host])}"
        )


def _add_replacement(plan: Plan, donor: donors.Donor, finding: Finding) -> None:
    """Add to the plan the transfers and the step that replace chunks of the node with the donor's."""
    source = donor.copy
    for file in donor.files:
        name = donor.replaced[0].name if donor.is_proven else file.name
        plan.transfers.append(
            Transfer(FileKey(DB, name), source.host, str(source.files.db / file.name), file.size, file.digest)
        )
    plan.replaced += donor.replaced
    if not donor.is_proven:
        plan.unproven += [file.name for file in donor.replaced]
    action = Action.REPLACE if len(donor.replaced) == 1 else Action.REPLACE_RANGE
    size = sum(file.size for file in donor.files)
    plan.steps.append(Step(finding, action, source.label, size, donor.files[0].first, donor.files[-1].last))


def _is_outvoted(own: Copy, name: str, digest: int, theirs: t.Sequence[int]) -> bool:
    """Tell whether all peers, and at least two, agree on other content for a file than the node's ``digest``.

    ``theirs``: the peers' digests. Raise ServiceError if all differ from the node's, but are too few or disagree.
    """
    if digest == UNKNOWN or not theirs or digest in theirs:
        return False
    if len(theirs) < 2 or len(set(theirs)) > 1:
        raise refuse(own.host, f"{name} differs from that of another node, but no two other nodes agree on its content")
    return True


def _plan_differing_chunks(
    plan: Plan, own: Copy, peers: t.Sequence[Copy], distrusted: t.Container[tuple[int, int]]
) -> None:
    """Add the replacement of each chunk that has a valid checksum, but wrong records according to the peers.

    ``distrusted``: the number and the digest of each chunk known to have corrupt records.
    """
    witnesses: dict[object, list[_PeerChunk]] = {}
    for peer in peers:
        for file in filter(donors.is_comparable, peer.files.chunks):
            is_trusted = (file.first, file.digest) not in distrusted and not donors.is_reported(peer, file)
            if is_trusted and not donors.may_have_diverged(own, peer, file.end):
                witnesses.setdefault(donors.get_shape(file), []).append(_PeerChunk(peer, file))
    for file in own.files.chunks:
        alike = witnesses.get(donors.get_shape(file), [])
        digests = [witness.file.digest for witness in alike]
        if file in plan.replaced or file.is_encrypted or not digests:
            continue
        is_copy_of_corrupt = donors.is_verified(file) and (file.first, file.digest) in distrusted
        if is_copy_of_corrupt and len(set(digests)) == 1:
            kind = Kind.COPY_OF_CORRUPT
        elif _is_outvoted(own, file.name, file.digest, digests):
            kind = Kind.OUTVOTED
        else:
            continue
        _explain_agreement(file.name, [witness.peer for witness in alike])
        _add_replacement(plan, donors.Donor(alike[0].peer, [alike[0].file], [file]), Finding(file.name, kind))


def _explain_agreement(name: str, copies: t.Sequence[Copy]) -> None:
    """Say with -v that a file comes from the first of these copies, which all have the same intact content."""
    explain(f"{name}: chose {copies[0].label}, whose copy is intact, and from which no other trusted copy differs")
    for other in copies[1:]:
        explain(f"{name}: passed over {other.label}, whose copy is as good, but was found later")


def _plan_end_of_log(plan: Plan, own: Copy, peers: t.Sequence[Copy], request: Request) -> None:
    """Add the reset of corrupt checkpoints, and a cut of the log if its end is torn or differs from the peers'.

    The cut discards events on this node. Raise ServiceError unless they exist elsewhere or the loss is accepted.
    """
    tail, active = own.files.tail, own.files.active
    if active and active.is_encrypted and data_files.WRITER in tail.faults:
        raise refuse(own.host, f"{tail.faults[data_files.WRITER].sentence}, and the log is encrypted")
    torn = [fault for fault in tail.faults.values() if chunk_files.CHUNK.fullmatch(fault.file)]
    plan.steps += [Step(fault, Action.RESET) for fault in tail.faults.values() if fault not in torn]
    if (
        request.is_named
        and active
        and _is_outvoted(own, active.name, own.active_digest, _list_active_digests(own, peers))
    ):
        plan.cut, finding = min(tail.end, active.start), Finding(active.name, Kind.OUTVOTED)
    elif torn or tail.end < tail.written:
        plan.cut, finding = tail.end, torn[0] if torn else Finding("", Kind.INCOMPLETE_BATCH)
    else:
        return
    _require_intact_leader(peers, request, plan.cut)
    plan.safety = _find_safety(own, peers, request, plan.cut)
    loss = own.loss if plan.cut == tail.end else f"the log from position {plan.cut}"
    if not plan.safety:
        raise _refuse_loss(own, finding, loss, request)
    action = Action.DISCARD if plan.safety == Safety.CONFIRMED else Action.CUT
    explain(f"the log may be cut at position {plan.cut}: {_WHY_SAFE[plan.safety]}")
    plan.steps.append(Step(finding, action, position=plan.cut, loss=loss))


def _require_unscavenged_cut(plan: Plan, own: Copy, others: t.Iterable[Copy]) -> None:
    """Refuse a cut inside a replacement that is scavenged, to which the node could not append."""
    if plan.cut is None:
        return
    sources = {(transfer.host, transfer.path) for transfer in plan.transfers}
    for other in others:
        for file in other.files.chunks:
            is_replacement = (other.host, str(other.files.db / file.name)) in sources
            if is_replacement and file.is_scavenged and file.start < plan.cut < file.end:
                raise refuse(own.host, f"the log has to be cut inside {file.name} of {other.label}, which is scavenged")


def _require_intact_leader(peers: t.Iterable[Copy], request: Request, cut: int) -> None:
    """Refuse a cut after which the node would replicate corrupt records."""
    for peer in peers:
        if peer.label in request.leaders and not request.may_discard:
            files = filter(None, [*peer.files.chunks, peer.files.active])
            if any(file.end > cut and (file.fault or donors.is_reported(peer, file)) for file in files):
                raise ServiceError.of(report_corrupt_leader(peer.label))


def _list_active_digests(own: Copy, peers: t.Iterable[Copy]) -> list[int]:
    """List the peers' digests of the records that the node has in its active chunk, to compare them with its own.

    Peers whose log may have diverged are left out.
    """
    comparable = (peer for peer in peers if not donors.may_have_diverged(own, peer, own.files.tail.end))
    return [peer.active_digest for peer in comparable if peer.active_digest != UNKNOWN]


def _find_safety(own: Copy, peers: t.Sequence[Copy], request: Request, cut: int) -> Safety | None:
    """Return what makes it safe to cut the node's log at ``cut``: a quorum, a peer, or consent; else None."""
    tail, intact = own.files.tail, [peer for peer in peers if _is_intact_from(peer, cut)]
    if request.leaders and set(request.leaders) <= {peer.label for peer in intact}:
        return Safety.QUORUM
    voters = (peer for peer in intact if peer.label not in request.replicas)  # no election looks at the others
    same_epoch = (peer for peer in voters if tail.epoch_id and peer.files.tail.epoch_id == tail.epoch_id)
    if cut >= tail.written or any(peer.runs and peer.files.tail.end >= tail.written for peer in same_epoch):
        return Safety.PEER
    return Safety.CONFIRMED if request.may_discard else None


def _is_intact_from(peer: Copy, position: int) -> bool:
    """Tell whether no corruption was found in a peer's checkpoints, or in its log from a position on."""
    return not peer.files.tail.faults and not any(file.fault for file in peer.files.chunks if file.end > position)


def _refuse_loss(own: Copy, finding: Finding, loss: str, request: Request) -> ServiceError:
    """Return the error for a cut that may lose events, with the command that accepts the loss."""
    text = f"{finding.sentence}. A repair would discard {loss}. No running node is known to have an intact copy"
    purpose, variables = "To accept the loss", {"repair_discard": request.cluster}
    if request.needs_outage and own.runs:
        purpose, variables["stop_cluster"] = f"{purpose} and an outage", request.cluster
    accept = Remedy(
        purpose,
        Again(variables),
        discards="these events, even if they were acknowledged",
    )
    hint = "No file was replaced. If other nodes are down, start them first"
    return ServiceError.of(Problem("repair-loses-events", text, hint, own.label, [accept]))


def _plan_index_file(plan: Plan, own: Copy, file: IndexFile, others: t.Sequence[Copy], *, is_named: bool) -> None:
    """Add the step for one index file, if it is corrupt: replace it, remove it, or remove the index for a rebuild."""
    alike = []
    for other in others:
        alike += [_IndexCopy(other, copy) for copy in _list_intact_copies(other, file)]
    # Any filter of the same table can replace a corrupt one, but only some show that it is corrupt.
    witnesses = [copy for copy in alike if must_be_equal(file, copy.file)]
    alike = witnesses or alike
    digests = {copy.file.digest for copy in alike}
    differs = is_named and len(witnesses) > 1 and len(digests) == 1 and file.digest not in (UNKNOWN, *digests)
    # The server works without a filter, so one that is in doubt can always go.
    reported = own.reported.get(file.key) if file.is_filter else None
    fault = file.fault or (Finding(file.key, Kind.OUTVOTED) if differs else reported)
    if not fault:
        return
    key = FileKey(INDEX, file.name)
    if file.name == STREAM_FILTER:
        plan.leaving.append(exchange.STREAM_FILTER)
        plan.steps.append(Step(fault, Action.REBUILD_FILTER))
        return
    if len(digests) == 1 and (not file.is_filter or file.digest not in digests):
        source, copy = alike[0]
        _explain_agreement(file.key, [each.source for each in alike])
        plan.transfers.append(Transfer(key, source.host, str(source.files.index / copy.name), copy.size, copy.digest))
        plan.steps.append(Step(fault, Action.REPLACE, source.label, copy.size))
        return
    _explain_no_index_copy(file.key, alike)
    if file.is_filter:
        plan.leaving.append(key)
        plan.steps.append(Step(fault, Action.REMOVE_FILTER))
    else:
        plan.rebuilds_index = True
        plan.steps.append(Step(fault, Action.REBUILD_INDEX, size=own.files.tail.end))


def _explain_no_index_copy(name: str, copies: t.Sequence[_IndexCopy]) -> None:
    """Say with -v why none of these copies replaces an index file."""
    if not copies:
        explain(f"{name}: no other node or backup has an intact copy of the same file")
    disagree = len({copy.file.digest for copy in copies}) > 1
    reason = "differs from another copy" if disagree else "equals the one in doubt"
    for copy in copies:
        explain(f"{name}: passed over {copy.source.label}, whose copy {reason}")


def _list_intact_copies(other: Copy, file: IndexFile) -> list[IndexFile]:
    """List the verified copies of an index file that a peer or a backup has, except those reported by verify_data."""
    copies = []
    for copy in other.files.index_files:
        is_same = copy.name == file.name if other.backup else donors.is_same_index_file(file, copy)
        if is_same and donors.is_verified(copy) and copy.key not in other.reported:
            copies.append(copy)
    return copies
