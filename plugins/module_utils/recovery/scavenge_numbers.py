# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a scavenge that could erase misnumbered events, unless the operator has accepted them."""

from __future__ import annotations

import contextlib
import typing as t

from ..cluster.admin import nodes
from ..common import explanations
from ..common.errors import SEE_STATUS, Again, FormatError, GossipError, Playbook, Remedy, ServiceError
from ..common.untrusted_input import make_printable, parse_json
from ..config import filter_state
from ..database.data_directory import STREAM_FILTER_DIRECTORY
from ..database.integrity import checked_numbers, event_numbers
from ..database.integrity.event_numbers import ACCEPT, CODE
from ..database.log.reader import Log
from .repository.download import locate_temporary_files
from .server_scavenge import CHUNK_BYTES

if t.TYPE_CHECKING:
    from ..cluster.admin.client import Admin
    from ..service.stopping.job_lock import Exclusive
    from .server_scavenge import NodeFiles

_NAMED_STREAMS = 10


class _Filters(t.NamedTuple):
    """The nodes that run with the filter ``on``, and those that are ``silent``."""

    on: list[str]
    silent: list[str]

    @property
    def doubt(self) -> str:
        """Why the filter is not known to be off everywhere; empty if it is."""
        if self.on:
            return f"the stream existence filter is on for {', '.join(self.on)}"
        return f"it is not known whether the filter is off for {', '.join(self.silent)}" if self.silent else ""


class Guard:
    """The check of one node. ``params``: the arguments of es_scavenge. ``notes``: for the operator."""

    def __init__(self, params: t.Mapping[str, t.Any], admin: Admin, files: NodeFiles, stops: Exclusive) -> None:
        """Read and ask nothing yet."""
        self._params, self._admin, self._files, self._stops = params, admin, files, stops
        self._accepted = -1 if params.get(ACCEPT) is None else int(params[ACCEPT])
        self._is_needed = filter_state.exists(admin.version)
        self.notes: list[str] = []

    def refuse_known(self) -> None:
        """Raise ServiceError for what is known without reading the log. A dry run ends with this."""
        if not self._is_needed:
            return
        if not self._files.can_read_log:
            self._require_covered("on Windows", self._ask_for_filters().doubt)
            return
        stored = checked_numbers.read(self._files.data)
        if stored and stored.last > self._accepted and (stream := self._read_stream(stored.last)) is not None:
            raise self._report_events([stream], stored.last)

    @contextlib.contextmanager
    def protect(self, keep_alive: t.Callable[[], None]) -> t.Iterator[None]:
        """Check the log, and then let the block scavenge it. The caller keeps the nodes from being restarted."""
        if self._is_needed and self._files.can_read_log:
            self._check(keep_alive)
            with checked_numbers.keep_note(self._files.data):
                yield
        else:
            yield

    def _check(self, keep_alive: t.Callable[[], None]) -> None:
        """Read the whole log, unless the stored result still holds."""
        db, name = self._files.data, self._params["name"]
        filters, stored = self._ask_for_filters(), checked_numbers.read(db)
        # A silent node keeps a check from becoming lasting, but does not undo one that it has passed.
        are_off = not filters.on if stored and stored.is_lasting else not filters.doubt
        if not (are_off and stored and stored.is_lasting):
            self._require_current()
        now = checked_numbers.describe(db, self._files.index)
        if are_off and stored and now and stored.covers(now) and stored.last <= self._accepted:
            explanations.explain(f"not reading the event numbers of {name}: they were checked, and the filter is off")
            checked_numbers.write(db, stored._replace(is_lasting=True))
            return
        if stored and stored.is_lasting:  # also if the reading is interrupted
            checked_numbers.write(db, stored._replace(is_lasting=False))
        rate = self._params.get("verify_rate") or 0
        found = event_numbers.check(db, locate_temporary_files(), accepted=self._accepted, rate=rate, follow=keep_alive)
        checked_numbers.store(db, now, found, is_lasting=not filters.doubt)
        if found.count:
            raise self._report_events([event.stream for event in found.events], found.last)
        if found.failure:
            self._require_covered("to the end", found.failure)
        elif not found.is_whole:
            self._require_covered("in encrypted or unreadable chunks", filters.doubt)

    def _ask_for_filters(self) -> _Filters:
        """Ask every node of the cluster whether it runs with the filter."""
        cluster = self._params["cluster"]
        targets, found = nodes.list_database_nodes(cluster["endpoints"]), _Filters([], [])
        if len(targets) < (cluster.get("cluster_size") or 0):
            found.silent.append("the nodes that cluster.endpoints lacks")
        for target, answer in zip(targets, self._admin.get(targets, "/info/options")):
            if answer.status == 401:
                raise self._admin.refusal(target, "read the options of nodes")
            if answer.error:
                found.silent.append(target.name)
            elif filter_state.is_running(parse_json(answer.body)):
                found.on.append(target.name)
        if found.doubt:
            explanations.explain(found.doubt)
        return found

    def _require_current(self) -> None:
        """Refuse a node that has not yet received all events that were written with the filter."""
        node = self._stops.target(self._params["name"])
        if missing := self._stops.require_current(node):
            raise GossipError(
                f"not scavenged: it lacks {missing} bytes of the leader's log, whose event numbers must be checked",
                where=node.name,
                hint="Run this again when it has caught up",
                remedies=[SEE_STATUS],
            )

    def _read_stream(self, position: int) -> str | None:
        """Return the stream of the event at a position; None if a scavenge has erased that event."""
        with contextlib.suppress(FormatError, OSError):  # the reading of the whole log decides
            record = Log(self._files.data).find_next(position)
            if record and record.position == position:
                return record.stream.decode(errors="replace")
        return None

    def _report_events(self, streams: t.Sequence[str], last: int) -> ServiceError:
        """Return the refusal for misnumbered events in these streams, and possibly others."""
        names = ", ".join(map(make_printable, list(dict.fromkeys(streams))[:_NAMED_STREAMS]))
        return ServiceError(
            f"not scavenged, because that can erase misnumbered events up to position {last}, such as those of {names}",
            where=self._params["name"],
            hint="Save them and the later events of their streams from $all, and then accept them",
            codes=[CODE],
            remedies=[
                Remedy("To list all", Playbook("verify_data")),
                Remedy("When they are saved", Again({ACCEPT: str(last)}), discards="these events"),
                Remedy(f"For scheduled scavenges, after you have put {ACCEPT} into the inventory", Playbook("site")),
            ],
        )

    def _require_covered(self, place: str, doubt: str) -> None:
        """Let a log pass that cannot be read if nothing shows that the filter was used, or all of it is accepted."""
        text = f"the event numbers cannot be checked {place}"
        was_used = self._params.get("filter_was_used") or self._files.has_stream_filter()
        if (doubt or was_used) and self._accepted < (end := self._files.read_log_end()):
            reason = doubt or "a node has had the stream existence filter, or its host could not be asked"
            margin = end + CHUNK_BYTES  # the log grows until the next run
            raise ServiceError(
                f"not scavenged, because that can erase misnumbered events: {text}, and {reason}",
                where=self._params["name"],
                hint=f"Such a log needs {ACCEPT} until every node runs without the stream existence filter, and you "
                f"have deleted {STREAM_FILTER_DIRECTORY} in each index directory",
                codes=[CODE],
                remedies=[Remedy("To scavenge anyway", Again({ACCEPT: str(margin)}), discards="any such events")],
            )
        self.notes.append(text)
