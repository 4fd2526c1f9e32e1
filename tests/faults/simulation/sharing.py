# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps in which other clusters use the repository, and its storage is slow, deletes, archives or refuses."""

from __future__ import annotations

import shutil

from tests.faults.simulation import activity, audits, disasters
from tests.faults.simulation.machines import list_files
from tests.faults.simulation.node import Node
from tests.faults.simulation.product import CONTESTED, NAME, Failure
from tests.faults.simulation.reader import require
from tests.faults.simulation.storage import DAY_S, StoredBackup
from tests.faults.simulation.world import World

_NOTICE_S = 300  # within which the continuous backup has to notice what others have done to a small repository


def back_up(world: World, node: Node | None = None, **options: object) -> str:
    """Run playbook backup, by default on any node. Return the name of the backup; empty after a rightful refusal."""
    node, storage = node or world.rng.choice(world.cluster.running), world.storage
    state = world.cluster.ledger.current.find_before(node.data.end)
    world.machines.now += 2
    try:
        name = world.product.upload(node, 0, **options)
    except Failure as failure:
        world.tell(f"the backup of {node.host} fails: {failure}")
        is_foreign = CONTESTED in failure.codes and options.get("is_scheduled")
        require(is_foreign or storage.refuses_writes, f"the backup has failed: {failure}")
        return ""
    world.tell(f"backup {name} {options or ''}")
    storage.backups[name] = StoredBackup(state, world.machines.now)
    return name


def run_services(world: World) -> None:
    """Let the continuous backup of each host do a round, and run the backup job if one starts it."""
    if world.layout.release.is_recent:
        for node in world.cluster.present:
            outcome = world.product.upload_log(node)
            if outcome and node is world.cluster.leader:
                world.tell(f"continuous backup of {node.host}: {outcome.text}")
        if world.product.take_backup_request():
            back_up(world, world.cluster.leader, is_scheduled=True)


def wait(world: World) -> None:
    """Give the continuous backup the time to notice what has happened to the repository."""
    for _round in range(3):
        world.machines.now += _NOTICE_S // 3
        run_services(world)
    if world.layout.release.is_recent and not world.storage.refuses_writes:
        world.storage.has_news = False


def pass_night(world: World) -> None:
    world.machines.now += DAY_S
    activity.write(world)
    run_services(world)
    back_up(world, is_scheduled=True)


def audit(world: World) -> None:
    if world.chance(0.4):
        wait(world)
    audits.audit(world)


# -- restores and failovers of the cluster itself, which must not look like a second one -------------------------------


def go_back(world: World) -> None:
    """Restore an older backup, often after elections, so that the abandoned log has the higher epoch number."""
    older = audits.list_own_backups(world)
    if world.chance(0.6):
        activity.elect(world)
        activity.elect(world)
        activity.write(world)
        back_up(world)
    older = [name for name in older if name in audits.list_own_backups(world)]
    if older:
        restored = audits.restore(world, {"backup_name": world.rng.choice(older)})
        require(restored.state or world.storage.has_lost_files, f"the restore is refused: {restored.outcome.message}")
        if restored.state:
            world.count("restore to an older backup")
            activity.write(world)


def rebuild(world: World) -> None:
    """Lose every host. A health check may write to the new cluster, and its timers may run, before the restore."""
    best = None if any(node.is_lost for node in world.cluster.nodes) else audits.audit(world)
    if best:
        disasters.replace_hosts(world)
        if world.chance(0.6):
            activity.write(world)
            _run_timers_of_new_database(world)
        restored = audits.restore(world, best.options)
        if restored.outcome.suggested:  # as the nodes have events of another database
            restored = audits.restore(world, restored.outcome.suggested)
        require(restored.state is best.state, f"new hosts get another log than a spare one: {restored.outcome.message}")
        world.count("rebuild")


def claim(world: World) -> None:
    """Tell the repository that this cluster is the one to keep."""
    if world.neighbours and back_up(world, world.cluster.leader, claim=NAME):
        world.may_compete = False
        world.count("claim")


# -- other clusters ----------------------------------------------------------------------------------------------------


def rehearse(world: World) -> None:
    """Restore on a spare host with a copy of the inventory, and leave its timers on."""
    other = world.make_neighbour(f"rehearsal{len(world.neighbours)}")
    with other.product.connect():
        other.product.set_up_repository()
        other.start_all()
        name = world.rng.choice(audits.list_own_backups(world) or ["latest"]) if world.chance(0.4) else "latest"
        restored = audits.restore(other, {"backup_name": name})
    if restored.state is None:
        shutil.rmtree(other.cluster.nodes[0].home)
        return
    world.neighbours.append(other)
    world.count("rehearsal")
    _work(world, other)


def add_staging(world: World) -> None:
    """Deploy another database with the same name and bucket. Someone may run playbook backup there."""
    other = world.make_neighbour(f"staging{len(world.neighbours)}")
    world.neighbours.append(other)
    with other.product.connect():
        other.product.set_up_repository()
        other.start_all()
        activity.write(other)
        _run_timers_of_new_database(other)
        if world.chance(0.7):
            world.count("backup of staging", bool(back_up(other)))
    _work(world, other)


def _run_timers_of_new_database(world: World) -> None:
    storage = world.storage
    if storage.read_manifests():
        before = list_files(storage.location)
        run_services(world)
        back_up(world, is_scheduled=True)
        require(list_files(storage.location) == before, "a timer has changed the repository of another database")
        world.count("timers kept out")


def let_neighbour_work(world: World) -> None:
    if world.neighbours:
        _work(world, world.rng.choice(world.neighbours))


def _work(world: World, other: World) -> None:
    before = list_files(world.storage.location)
    with other.product.connect():
        if world.chance(0.7):
            activity.write(other)
        run_services(other)
        if world.chance(0.5):
            back_up(other, is_scheduled=True)
    has_backup = any(other.cluster.nodes[0].host in name for name in world.storage.read_manifests())
    if has_backup or list_files(world.storage.location) != before:
        world.may_compete = world.storage.has_news = True


# -- the storage -------------------------------------------------------------------------------------------------------


def lose_files(world: World) -> None:
    """Let a lifecycle rule or an operator delete, empty or archive some files of one kind."""
    storage, rng = world.storage, world.rng
    kind = rng.choice(("objects", "objects", "segments", "segments", "backups"))
    paths = sorted(path for path in (storage.root / kind).rglob("*") if path.is_file())
    fault = rng.choice(("deleted", "deleted", "emptied", "archived", "archived"))
    for path in rng.sample(paths, min(len(paths), rng.choice((1, 1, 3, len(paths))))):
        if fault == "archived":
            storage.archived.add(str(path))
        elif fault == "emptied":
            path.write_bytes(b"")
        else:
            path.unlink()
        world.tell(f"{fault}: {path}")
        world.count(f"stored file {fault}")
        storage.has_lost_files = storage.has_news = True
    if world.chance(0.4) and (name := back_up(world, world.cluster.leader)):
        audits.require_restorable(world, name)


def empty_repository(world: World) -> None:
    """Delete all but the file that marks the repository."""
    for directory in filter(lambda path: path.is_dir(), list(world.storage.root.iterdir())):
        shutil.rmtree(directory)
    world.storage.has_lost_files = world.storage.has_news = True
    world.count("repository emptied")


def refuse_writes(world: World) -> None:
    """Let the bucket be full for a while. Neither an election nor a reboot may set the time at risk back."""
    world.storage.refuses_writes = True
    activity.write(world)
    wait(world)
    _change_leader(world)
    if world.chance(0.7):
        run_services(world)
    world.rng.choice((audit, audit, rebuild))(world)
    world.storage.refuses_writes = False
    world.count("writes refused")


def slow_down(world: World) -> None:
    """Let the leader change, and ask for the time at risk, while slow uploads are behind."""

    def change_leader() -> None:
        _change_leader(world)
        world.count("election during a slow upload")

    def look() -> None:
        audits.audit(world)
        world.count("audit during a slow upload")

    world.storage.request_s = world.rng.choice((3, 20))
    for happen in (change_leader, look):
        activity.write(world)
        activity.write(world)
        world.storage.before_next_segment = happen
        run_services(world)
    world.storage.request_s, world.storage.before_next_segment = 0, None


def _change_leader(world: World) -> None:
    activity.elect(world)
    if world.chance(0.5):
        world.tell("the services restart")
        world.product.forget_uploaders()
