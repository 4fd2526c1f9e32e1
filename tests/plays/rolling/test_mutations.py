# SPDX-License-Identifier: GPL-3.0-or-later
"""Each condition of the guard, of the lease and of the way to a stop is taken out, and a unit test has to turn red.

The mutations are made in the text of a copy, so what is tested is what an editor's slip would leave.
"""

from __future__ import annotations

import compileall
import os
import py_compile
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.slices import take_slice

ROOT = Path(__file__).parents[3]
UTILS = "plugins/module_utils"
GUARD, LEASE, PERMISSION = (
    f"{UTILS}/service/stopping/conditions.py",
    "es_manager/leases.py",
    f"{UTILS}/service/stopping/permission.py",
)
PEERS, COMEBACK = f"{UTILS}/service/stopping/peers.py", f"{UTILS}/service/stopping/rejoin.py"
EXCLUSION, START = f"{UTILS}/service/stopping/restart_lock.py", f"{UTILS}/service/starting/conditions.py"
PLACE = f"{UTILS}/service/starting/place.py"
FAMILY = f"{UTILS}/service/running/process_tree.py"
DATABASE, BOOT = f"{UTILS}/database/data_directory.py", f"{UTILS}/service/starting/boot.py"
DATA, JOURNAL, UPGRADE = (
    f"{UTILS}/service/running/data.py",
    f"{UTILS}/config/files/journal.py",
    f"{UTILS}/service/defining/upgrade.py",
)
RECOVERY = f"{UTILS}/deploy/reports/recovery.py"
TESTS = {
    GUARD: "tests/unit/module_utils/service/stopping/test_conditions.py",
    LEASE: "tests/unit/module_utils/service/stopping/test_lease.py",
    PERMISSION: "tests/unit/module_utils/service/stopping/test_permission.py",
    EXCLUSION: "tests/unit/module_utils/service/stopping/test_permission.py",
    START: "tests/unit/module_utils/service/starting/test_start_conditions.py",
    PEERS: "tests/unit/module_utils/service/stopping/test_permission.py",
    COMEBACK: "tests/unit/module_utils/service/stopping/test_permission.py",
    FAMILY: "tests/unit/module_utils/service/running/test_process_tree.py",
    RECOVERY: "tests/unit/module_utils/deploy/reports/test_recovery.py",
    PLACE: "tests/unit/module_utils/service/running/test_data.py",
    DATABASE: "tests/unit/module_utils/service/running/test_data.py",
    BOOT: "tests/unit/module_utils/service/running/test_data.py",
    DATA: "tests/unit/module_utils/service/running/test_data.py",
    JOURNAL: "tests/unit/modules/test_es_config_killed.py",
    UPGRADE: "tests/unit/module_utils/service/defining/test_upgrade.py",
}

MUTATIONS = [
    # Each condition as a whole,
    *(
        (GUARD, f"    {condition},\n", "")
        for condition in (
            "_its_nodes_are_known",
            "_its_nodes_belong_to_no_other_cluster",
            "_there_is_one_leader",
            "_all_views_agree",
            "_size_is_right",
            "_a_majority_is_left",
            "_those_left_are_caught_up",
            "_nothing_has_just_changed",
        )
    ),
    # and each part of them that decides.
    (GUARD, "if not any(addresses & node.addresses for node in case.stopped):", "if not case.stopped:"),
    (GUARD, "    if len(claimants) > 1:", "    if len(claimants) > 2:"),
    (GUARD, "    elif case.cluster.master is None:", "    elif False:"),
    (GUARD, "len(case.left) < case.needed:", "len(case.left) < case.needed - 1:"),
    (GUARD, "if node.key not in gone]", "]"),
    (GUARD, "if late and len(case.left) - len(late) < case.needed", "if late and len(case.left) < 0"),
    (GUARD, "{node.own.instance_id}", ""),
    (GUARD, "if node.own and node.own.is_in_sync", "if node.own"),
    (GUARD, "leader.own.epoch_number if leader and leader.own else None", "None"),
    (GUARD, "_is_replica(node)) or not _is_caught_up(cluster, node)", "_is_replica(node))"),
    (GUARD, "if not (node in cluster.in_sync or _is_replica(node)) or", "if"),
    (GUARD, "    if unseen:", "    if False:"),
    (GUARD, "for node in cluster.nodes if node.member and", "for node in cluster.in_sync if node.member and"),
    (LEASE, "if not (is_owner or (not holder.owner and not request.renew)):", "if False:"),
    (LEASE, " and (request.breaks or self._is_token(request.token))", ""),
    (LEASE, "request.breaks or ", ""),
    (LEASE, " and not request.renew", ""),
    (LEASE, "or now >= self._until", ""),
    (PEERS, "if typed != name:", "if False:"),
    (PERMISSION, "if not (waited.ok or is_repair):", "if False:"),
    (PERMISSION, "self._stop.may_repair and ", ""),
    (PERMISSION, "election.LONGEST_S if waits else 0.0", "0.0"),
    (PERMISSION, "return conditions.is_outside(cluster, self._stop)", "return True"),
    (PERMISSION, "del sweeps[:-1]", "pass"),
    (PERMISSION, "                rests_since = time.monotonic()\n", ""),
    (PERMISSION, "len(sweeps) == 1 or ", ""),
    (PERMISSION, " and time.monotonic() - rests_since >= self._rest_s", ""),
    (PERMISSION, "max(peers.settle_s, REST_S)", "peers.settle_s"),
    (PERMISSION, "max(peers.settle_s, REST_S)", "REST_S"),
    (PERMISSION, "max(peers.size, stop.cluster_size or 0, 1)", "max(peers.size, 1)"),
    (PERMISSION, "max(peers.size, stop.cluster_size or 0, 1)", "max(stop.cluster_size or 0, 1)"),
    (PERMISSION, "elif stop.cluster_size == 1:", "elif stop.cluster_size:"),
    (EXCLUSION, "if isinstance(waited.last, LeaseHeld):", "if False:"),
    (PERMISSION, "            self._exclusion.release()", "            pass"),
    (EXCLUSION, "            self._client.end(self._breaks)", "            pass"),
    (PERMISSION, "if is_held and now() - self._asked_at <= FRESH_S:", "if is_held:"),
    (PERMISSION, "if is_held and now() - self._asked_at <= FRESH_S:", "if now() - self._asked_at <= FRESH_S:"),
    (PERMISSION, "            self._reserve()\n            self.decide", "            self.decide"),
    (PERMISSION, "            self._reserve()\n            self.decide()\n", "            self._reserve()\n"),
    (PERMISSION, "= sweeps[-1], asked_at,", "= sweeps[-1], now(),"),
    (PERMISSION, "                raise\n        self.decide_again()\n", "                raise\n"),
    (PERMISSION, "peers.maintenance or (peers.whole and peers.operation)", "peers.whole and peers.operation"),
    (PERMISSION, "            self._logs.add(cluster, time.monotonic())", "            pass"),
    (PERMISSION, "        self._logs = replication.Replication()  # a log", "        # a log"),
    (PERMISSION, 'codes <= {"disagree"}', "True"),
    (GUARD, "if self.is_cure or node not in self.too_old]", "]"),
    (UPGRADE, "if isinstance(failure, OthersAway):", "if False:"),
    (COMEBACK, "not stuck and time.monotonic() - self._moved > self._stall_s", "False and stuck"),
    (COMEBACK, "                stuck = problem()", "                stuck = ''"),
    (COMEBACK, "            lacks = conditions.missing(cluster, self._stop)\n", "            lacks = []\n"),
    (COMEBACK, "return lacks or self._report_unstable()", "return lacks"),
    (FAMILY, '"python" in program and ', ""),
    (FAMILY, "return MANAGER_MODULE in archive.namelist()", "return True"),
    (FAMILY, "for word in words[:2]", "for word in words"),
    (FAMILY, "    if path and procfs.is_later(Path(path), started):", "    if False:"),
    (FAMILY, "if backup is None:\n            return None", "if backup is None:\n            backup = Path(path)"),
    (FAMILY, " or not procfs.is_visible(pid)", ""),
    (FAMILY, "if known & node.known_as]", "if False]"),
    (FAMILY, "if process.held:\n            return True", "if False:\n            return True"),
    (FAMILY, "if process.pid in wrappers:", "if False:"),
    (FAMILY, "bool(process.named) or ", ""),
    (FAMILY, " or (recognized | wrappers).isdisjoint(ancestors[process.pid])", ""),
    (UPGRADE, "if new != old:", "if True:"),
    (UPGRADE, "mode=like.st_mode & own.st_mode & 0o7777", "mode=own.st_mode & 0o7777"),
    (UPGRADE, "                    self.disk.copy(path, _add_suffix(path, self._kept))\n", ""),
    (UPGRADE, "self.disk.copy(kept, path)", "pass"),
    (RECOVERY, " or len(full) < needed:", " or not full:"),
    (RECOVERY, "        return self.writer > 0", "        return True"),
    (RECOVERY, "rates[position.name], reverse", "position.writer, reverse"),
    (RECOVERY, 'if gossip["has_quorum"]:', "if False:"),
    # A test removes each condition of a start by itself; these are their parts that decide.
    (START, " and not node.last.is_vouched_for", ""),
    (START, " and not node.hold.belongs_to(case.operation)", ""),
    (START, " or is_changed", ""),
    (START, "if new and case.survey:", "if False:"),
    (START, " if _list_joining(case) else 0", " * 0"),
    (START, "not is_refill or any(member.is_starting for member in full)", "True"),
    (START, "return not node.runs or case.start_empty", "return True"),
    # No node is started without the data that it had.
    (DATA, "if former.writer > 0 and not _is_kept", "if not _is_kept"),
    (DATA, " and not _is_kept(node, here, former)", ""),
    (DATA, "        return [_report_left_behind(node, here, former) for former in behind]", "        return []"),
    (DATA, "if was and not (here or there)", "if False"),
    (DATABASE, "self.header == other.header and ", ""),
    (DATABASE, "self.writer >= other.writer and ", ""),
    (DATABASE, " and self.epoch >= other.epoch", ""),
    (DATA, "None if node.in_memory else find(node.db, salvage=True)", "find(node.db, salvage=True)"),
    (DATABASE, "if is_database(names) else", "if WRITER in names else"),
    (DATABASE, "WRITER, otherwise=1)", "WRITER, otherwise=0)"),
    (DATA, "filter(None, [was, *used])", "filter(None, [was])"),
    (DATA, "filter(None, [was, *used])", "filter(None, used)"),
    (PLACE, '"EVENTSTORE_DB" if db.source == layers.ENVIRONMENT else "Db"', '"Db"'),
    (BOOT, '[ -e "$file" ] && found=yes', "found=yes"),
    (BOOT, ' "$dir"/chunk-*; do', "; do"),
    (BOOT, '[ -e "$1{_DIRECTORY}" ] || exit 0; ', ""),
    (DATA, " and not losses(node):", ":"),
    (DATA, "if recall_directory(node) and not", "if not"),
    # A set of files that a killed run left mixed is known.
    (JOURNAL, "return noted if path in noted else []", "return []"),
    (JOURNAL, "{*_read(directory), *paths}", "{*paths}"),
    (JOURNAL, "set(noted) - set(paths)", "set()"),
    (JOURNAL, "    if paths:\n        atomic.write", "    if False:\n        atomic.write"),
    # After an upgrade the version that runs is the one that was wanted.
    (UPGRADE, "                self.refuse_other_version(seen.answer)\n", "                pass\n"),
    (UPGRADE, "            self.verify()\n", ""),
    (UPGRADE, "            if seen.problem:\n", "            if False:\n"),
    (UPGRADE, "            self.stop()\n", ""),
    (UPGRADE, "            self.back(result)\n", ""),
    (UPGRADE, "permitted.keep()", "pass"),
    (UPGRADE, "        if self._may_revive:\n            super()", "        if True:\n            super()"),
    (RECOVERY, 'max(plan["cluster_size"], gossip["cluster_size"])', 'plan["cluster_size"]'),
]
CHOSEN = take_slice(MUTATIONS, 7)

LIMIT_S = 600  # of some seconds of work: a busy computer must not look like a red test


@pytest.fixture(scope="module")
def copy(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("mutated")
    for name in ("plugins", "es_manager", "lab", "tests", "roles", "meta", "playbooks", "collections"):
        shutil.copytree(ROOT / name, folder / name, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copy(ROOT / "pyproject.toml", folder)
    # By the text's hash, as a mutation can have the time and the size of what it replaces.
    compileall.compile_dir(folder, quiet=1, invalidation_mode=py_compile.PycInvalidationMode.CHECKED_HASH)
    return folder


def status(folder: Path, file: str) -> int:
    command = [sys.executable, "-m", "pytest", "-q", "-x", "-p", "no:xdist", TESTS[file]]
    environment = {**os.environ, "PYTHONDONTWRITEBYTECODE": "1"}
    try:
        done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, check=False, timeout=LIMIT_S)
    except subprocess.TimeoutExpired:
        return 1  # what would wait for ever is red too
    return done.returncode


@pytest.mark.parametrize("file", sorted({file for file, _text, _other in CHOSEN}))
def test_the_tests_are_green_without_a_mutation(copy: Path, file: str) -> None:
    assert status(copy, file) == 0


@pytest.mark.parametrize(("file", "text", "other"), CHOSEN)
def test_a_mutation_turns_a_test_red(copy: Path, file: str, text: str, other: str) -> None:
    path = copy / file
    whole = path.read_text()
    assert whole.count(text) >= 1, f"{file} does not have {text!r} any more"
    path.write_text(whole.replace(text, other, 1))
    try:
        assert status(copy, file) == 1
    finally:
        path.write_text(whole)
