# SPDX-License-Identifier: GPL-3.0-or-later
"""The modules that steps run, with the types of the options that they give and of the results that they read.

To use another option or result, add it here. A test compares these types with each module's documentation.
"""

from __future__ import annotations

import typing as t

from ...module_utils.deploy.plan.services import ServiceCall
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.service.result_types import AnyResult, ServiceResult

if t.TYPE_CHECKING:
    from .action import Action

OptionsT = t.TypeVar("OptionsT", bound=t.Mapping[str, object])
ResultT = t.TypeVar("ResultT", bound=t.Mapping[str, object])


class Call(t.Generic[ResultT]):
    """A module with its options. Those that are None are left out, so that their defaults apply."""

    def __init__(self, module: str, options: t.Mapping[str, object]) -> None:
        self.module = module
        self.options: dict[str, t.Any] = {option: value for option, value in options.items() if value is not None}

    def run(self, action: Action, **how: t.Any) -> ResultT:
        """Run the module as a part of the action's task. ``how``: as for ``Action.run_step``."""
        return t.cast("ResultT", action.run_step(self.module, self.options, **how))


class Module(t.Generic[OptionsT, ResultT]):
    """A module with its types, as in ``CANARY({"cluster": cluster}).run(task)``. A short name is one of ours."""

    def __init__(self, name: str) -> None:
        self.name = name

    def __call__(self, options: OptionsT) -> Call[ResultT]:
        return Call(self.name, options)


def require_success(result: ResultT) -> ResultT:
    """Return the result of a module, or raise ModuleFailed."""
    if result.get("failed") or result.get("unreachable"):
        raise ModuleFailed(dict(result))
    return result


class _InCluster(t.TypedDict, total=False):
    cluster: t.Mapping[str, object]


class _OnNode(_InCluster, total=False):
    name: str
    data: str
    index: str | None


class GossipOptions(_InCluster, total=False):
    until: str
    wait_timeout: float
    settle: float
    await_election: bool
    await_logs: bool
    copying: bool
    fail: bool
    try_default_password: bool


class GossipResult(AnyResult, total=False):
    """``get_gossip`` returns its fact."""

    not_met: str
    excused: list[str]  # operation_wait.wait adds the hosts that are left as they are until their turn


class MasterOptions(_InCluster, total=False):
    machine: str | None
    wait: float | None


class MasterResult(AnyResult):
    before: str
    after: str
    restart: str


class BackupOptions(_OnNode, total=False):
    path: str | None
    keep: int | None
    fetch: str | None
    repository: str | None
    local: bool
    claim: str | None
    event: str
    current: bool
    skip_corrupt: bool
    skip_lagging: bool


class BackupResult(AnyResult, total=False):
    directory: str
    corrupt_file: str
    is_lagging: bool


class ScavengeOptions(_OnNode, total=False):
    state: str
    log: str | None
    every: float | None
    sync_only: bool
    discard_undeleted: bool
    accept_misnumbered: int | None
    filter_was_used: bool
    verify: bool
    verify_rate: int


class ScavengeResult(AnyResult, total=False):
    outcome: str


class ConfigOptions(t.TypedDict, total=False):
    path: str
    state: str
    version: str
    files: t.Sequence[t.Mapping[str, object]]
    exclusive: bool
    backup: bool


class WatchdogOptions(t.TypedDict, total=False):
    path: str
    nodes: t.Sequence[object]


class UrlaclOptions(t.TypedDict, total=False):
    urls: list[str]
    user: str


class DistributionOptions(t.TypedDict, total=False):
    home: str
    src: str | None
    url: str | None
    package: str | None
    copy_of: str | None
    checksum: str | None
    executable: str
    keep_versions: int
    programs: t.Sequence[t.Mapping[str, object]]
    config_dir: str
    directories: list[str]
    owner: str | None
    group: str | None


class FileOptions(t.TypedDict, total=False):
    path: str
    state: str
    mode: str | None


class CopyOptions(t.TypedDict):
    src: str
    dest: str
    mode: str


class StatOptions(t.TypedDict):
    path: str
    get_checksum: bool


class _Status(t.TypedDict, total=False):
    exists: bool


class StatResult(AnyResult, total=False):
    stat: _Status


class GroupOptions(t.TypedDict):
    name: str
    system: bool


class UserOptions(GroupOptions):
    group: str
    home: str | None
    create_home: bool
    shell: str


class PackageOptions(t.TypedDict, total=False):
    name: str
    update_cache: bool


class RebootOptions(t.TypedDict):
    reboot_timeout: int


BACKUP = Module[BackupOptions, BackupResult]("es_backup")
CANARY = Module[_InCluster, AnyResult]("es_canary")
CONFIG = Module[ConfigOptions, AnyResult]("es_config")
DISTRIBUTION = Module[DistributionOptions, AnyResult]("es_distribution")
GOSSIP_FACTS = Module[GossipOptions, GossipResult]("es_gossip_facts")
MASTER = Module[MasterOptions, MasterResult]("es_master")
SCAVENGE = Module[ScavengeOptions, ScavengeResult]("es_scavenge")
SERVICE = Module[ServiceCall, ServiceResult]("es_service")
URLACL = Module[UrlaclOptions, AnyResult]("es_urlacl")
WATCHDOG = Module[WatchdogOptions, AnyResult]("es_watchdog")

COPY = Module[CopyOptions, AnyResult]("ansible.builtin.copy")
FILE = Module[FileOptions, AnyResult]("ansible.builtin.file")
GROUP = Module[GroupOptions, AnyResult]("ansible.builtin.group")
PACKAGE = Module[PackageOptions, AnyResult]("ansible.builtin.package")
REBOOT = Module[RebootOptions, AnyResult]("ansible.builtin.reboot")
STAT = Module[StatOptions, StatResult]("ansible.builtin.stat")
USER = Module[UserOptions, AnyResult]("ansible.builtin.user")
