# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Holds and histories of the nodes on a Windows host, by the rules of ``service/admission.py``.

Windows runs no check before it starts a service. A stopped service is disabled, so that only es_service starts it.
"""

from __future__ import annotations

import contextlib
import dataclasses
import ntpath
import types
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import database, identity
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.paths import explain_bad_path
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data, history, holds, states
from ansible_collections.eventstore.cluster.plugins.module_utils.service.admission import Admission
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping import joining
from ansible_collections.eventstore.cluster.plugins.module_utils.windows import answers, script
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import LOG, Mirror, open_mirror
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.restore import put_aside

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import InspectedMachine, NodePlan
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.processes import Running
    from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.policy import StopPolicy
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.host import Host
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.servers import Files


class HostAdmission:
    """The nodes of one service. ``params``: the arguments of es_service."""

    def __init__(self, host: Host, params: t.Mapping[str, t.Any], cluster: StopPolicy | None) -> None:
        self._host, self._params, self._cluster = host, params, cluster
        self._comes_back = params["state"] == "stopped" and bool(cluster and cluster.hold)

    def admit(self, files: Files, steps: states.Steps, result: states.Outcome) -> None:
        """Raise ServiceError if the nodes are held, or have other data than the rest. Release them for a start."""
        cluster, is_to_run = self._cluster, self._params["state"] in ("started", "restarted")
        names_hold = bool(cluster and (cluster.hold or cluster.release_hold))
        is_new = cluster is not None and set(cluster.data.values()) == {False}  # preflight has just seen no data
        if not self._comes_back and not (is_to_run and (names_hold or (steps.starts and not is_new))):
            return
        joins = steps.starts and not steps.stops
        with self._open(files, with_data=joins) as (mirror, admission, places):
            admission.refuse_held()
            if joins:
                self._admit_data(mirror, admission, places, result)
            if is_to_run:
                admission.release(result)
                result.before = mirror.translate(result.before)

    def refuse_exchange(self, files: Files, *, is_stopped: bool) -> None:
        """Raise ServiceError if a node is held, or is stopped with unfit data: a foreign service checks neither."""
        with self._open(files, with_data=is_stopped) as (_mirror, admission, places):
            admission.refuse_held()
            for refusal in _find_refusals(admission, [place for place in places if not place.in_memory]).values():
                raise refusal

    def hold(self, files: Files) -> None:
        """Hold the nodes for the operation of the task, if it has one. Call it before the stop."""
        if self._comes_back and not self._host.check_mode:
            with self._open(files, with_data=False) as (_mirror, admission, _places):
                admission.hold()

    @contextlib.contextmanager
    def _open(self, files: Files, *, with_data: bool) -> t.Iterator[tuple[Mirror, Admission, list[data.Place]]]:
        with open_mirror(self._host) as mirror:
            places, notes = [], []
            for config, node in files.nodes.items():
                place = _mirror_place(mirror, data.make_place(node.effective, config), with_data=with_data)
                if not place.in_memory:
                    notes += [Path(place.db, database.MARK), history.note_path(place.config)]
                notes.append(holds.path_of(place.config))
                places.append(place)
            mirror.watch(*notes)
            running = types.SimpleNamespace(
                places=lambda: places,
                definition=types.SimpleNamespace(name=self._params["name"]),
                options=types.SimpleNamespace(version=self._params["version"]),
            )
            yield mirror, Admission(t.cast("Running", running), self._cluster, check_mode=self._host.check_mode), places
            mirror.push()

    def _admit_data(
        self, mirror: Mirror, admission: Admission, places: list[data.Place], result: states.Outcome
    ) -> None:
        on_disk = [place for place in places if not place.in_memory]
        for place, refusal in _find_refusals(admission, on_disk).items():
            if not self._params["start_empty"]:
                raise refusal
            joining.refuse_to_empty(self._cluster, admission.name_nodes(places))
            result.change(mirror.locate(Path(place.db)), f"the database of {place.name}\n", "")
            if not self._host.check_mode:
                result.warnings.append(
                    f"{place.name} gets all data from the other nodes. What was left of its own is in "
                    f"{put_aside(mirror, Path(place.db), Path(place.index))}; remove that directory when the node is "
                    "in sync"
                )
                mirror.watch(Path(place.db, database.MARK))
        unmarked = [
            place for place in on_disk if not history.read_mark(place.db) and not history.read_noted(place.config)
        ]
        admission.admit(on_disk)
        for place in unmarked:
            if history.read_history(place.config, place.db) == identity.ORIGINAL:  # as data without a mark are
                mirror.unwatch(Path(place.db, database.MARK), history.note_path(place.config))


def _mirror_place(mirror: Mirror, place: data.Place, *, with_data: bool) -> data.Place:
    """Return the place with the paths of the mirror. Data that are not looked at count as in memory."""
    config = str(mirror.mount_file(place.config))
    if (
        not with_data
        or place.in_memory
        or any(explain_bad_path(path, windows=True) for path in (place.db, place.index))
    ):
        return dataclasses.replace(place, config=config, in_memory=True)
    db = mirror.mount(place.db)
    mirror.look(db, LOG)
    return dataclasses.replace(place, config=config, db=str(db), index=str(mirror.mount(place.index)))


def _find_refusals(admission: Admission, places: list[data.Place]) -> dict[data.Place, ServiceError]:
    """Say why nodes must not start with their data: these are not the cluster's, or are half restored."""
    refusals = {place: ServiceError.of(problem) for place, problem in admission.find_strays(places)}
    return refusals | {place: _explain_half_restored(place) for place in places if _is_half_restored(Path(place.db))}


def _is_half_restored(db: Path) -> bool:
    """Tell whether a restore was interrupted after the old writer.chk had gone, and before the new one came."""
    tags = (path.name.removeprefix(database.COPY) for path in db.glob(f"{database.COPY}*"))
    return not (db / database.WRITER).exists() and any((db / f"{database.ASIDE}{tag}").exists() for tag in tags)


def _explain_half_restored(place: data.Place) -> ServiceError:
    hint = f"The service was not started. Run playbook eventstore.cluster.restore again. {data.EMPTY_HINT}"
    return ServiceError(
        "a restore was interrupted, and has replaced only a part of the data", where=place.db, hint=hint
    )


def list_note_parts(node: NodePlan) -> list[str]:
    """Return the parts that ``describe_nodes`` always runs, for a prefetch."""
    paths = (node["config"] + holds.SUFFIX, ntpath.join(node["options"]["Db"], database.MARK))
    return [script.read_file(path) for path in paths]


def describe_nodes(
    host: Host, machine: InspectedMachine, seen: t.Sequence[dict[str, t.Any]], *, is_operation: bool
) -> None:
    """Add hold, restore, database and history to what preflight has ``seen`` of each node, as it has them on Linux.

    The id of the database costs two more starts of PowerShell. It is read for nodes that were held or restored, and if
    the playbook ``is_operation``, one that holds nodes.
    """
    for node, facts in zip(machine["nodes"], seen):
        with open_mirror(host) as mirror:
            config, db = str(mirror.mount_file(node["config"])), mirror.mount(node["options"]["Db"])
            mirror.pull(holds.path_of(config), db / database.MARK)
            hold = holds.read(config)
            if is_operation or hold or history.read_mark(str(db)):
                mirror.pull(history.note_path(config), Path(config + history.RESTORE_SUFFIX))
                mirror.look(db, ["chunk-000000.*", database.MARK])
            if hold:
                facts["hold"] = hold._asdict()
            if history.read_unfinished(config):
                facts["restore"] = history.read_unfinished(config)
            if facts["has_data"] and not machine.get("start_empty"):  # with that, any database will do
                facts.update(_describe_data(config, db, facts["checkpoints"]))


def _describe_data(config: str, db: Path, checkpoints: t.Mapping[str, str | None]) -> dict[str, t.Any]:
    """Say which database the mirror has, with these checkpoints in base64."""
    db.mkdir(exist_ok=True)
    for name, content in checkpoints.items():
        if content is not None:
            (db / name).write_bytes(answers.decode_content(content))
    found = database.find(str(db))
    known: dict[str, t.Any] = {"database": found.identity, "log_end": found.log_end} if found else {}
    return {**known, "history": history.read_history(config, str(db))} if found and found.log_end else known


__all__ = ["HostAdmission", "describe_nodes", "list_note_parts"]
