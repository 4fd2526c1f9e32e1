# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds and makes the calls of es_service for the planned services of a host.

A call has three sources: the plan, the ``Intent`` of the playbook, and the ``Consent`` of the operator.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace

from ...module_utils.common.errors import ConfigError
from ...module_utils.deploy.plan.services import build_service_arguments, build_service_entries
from ...module_utils.deploy.upgrade.turns import REGISTERED
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.service.context import TaskContext
from ...module_utils.service.providers import keep_installed
from ...module_utils.service.states import Part
from ..common import current_playbook
from ..common.action import TaskFailure
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan
    from ...module_utils.deploy.plan.services import ServiceCall
    from ...module_utils.service.result_types import ServicesResult
    from ..common.action import Action, Arguments, Result

State = t.Literal["started", "stopped", "restarted", "reloaded", "installed", "absent"]
# Ansible prints the whole result of a failure. It has the error once, and of each service only what the summary of the
# play or a rescue block needs.
_AFTER_FAILURE = ("item", "changed", "failed", "codes", "restart_needed", "watched")


@dataclass(frozen=True)
class Intent:
    """What a playbook wants of the services of a host. With the defaults, every guard applies and no unit changes."""

    state: State
    only: t.Sequence[str] | None = None  # the names of the services; None: all
    redefine: t.Sequence[str] = ()  # the parts of an installed unit that may change; see Part
    hold: str = ""  # the operation for which stopped nodes stay down, and which may start them
    is_users_hold: bool = False  # ``hold`` is a name that a user has chosen, not a playbook
    hold_arguments: t.Mapping[str, object] = field(default_factory=dict)  # the options that finish that operation
    override: str | None = None  # in place of the operator's stop_cluster; with "", the quorum is protected in any case
    is_maintenance: bool = False  # the host will be away for a while, so all other nodes must be in sync
    has_next_turn: bool = False  # the next host's stop waits until the cluster is calm, so this start waits less
    writable: t.Sequence[str] = ()  # directories in addition to the planned ones
    unmoved: t.Mapping[str, str] = field(default_factory=dict)  # planned directory -> the one that still has the data
    replaces: t.Mapping[str, str] = field(default_factory=dict)  # service -> the one whose place it takes
    previous: Plan | None = None  # for an upgrade, the plan of the running version
    revives: bool = True  # if the new version fails, the previous one is started again


@dataclass(frozen=True)
class Consent:
    """What the operator has allowed for one host. Each field is the option or variable of that name."""

    stop_cluster: str = ""
    new_cluster: str = ""
    break_lease: str = ""
    release_hold: bool = False
    start_empty: bool = False
    stop_wait: float | None = None
    reset_connections: bool | None = None
    last_version: str = ""  # the version to which the data belong


def add_hold(intent: Intent, name: str) -> Intent:
    """Return the intent for the operation that a value of services_hold names."""
    is_users = bool(name) and not current_playbook.find_operation(name).is_playbook
    return replace(intent, hold=name, is_users_hold=is_users)


def read_consent(variables: t.Mapping[str, t.Any], templar: t.Any) -> Consent:
    """Read the operator's options from the variables of a task."""
    given, host = read_given(variables, templar), variables["inventory_hostname"]
    return Consent(
        stop_cluster=given.read("stop_cluster") or "",
        new_cluster=given.read("new_cluster") or "",
        break_lease=given.read("break_lease") or "",
        release_hold=host in given.read("release_hold"),
        start_empty=host in given.read("start_empty"),
        stop_wait=given.read("stop_wait"),
        reset_connections=Reader.with_templar(variables, templar).read("eventstore_reset_connections"),
        last_version=str(given.resolve("preflight_last_version") or ""),
    )


def build_calls(plan: Plan, host: str, intent: Intent, consent: Consent) -> list[ServiceCall]:
    """Return the arguments of es_service for each service that the intent is about. They can hold secrets."""
    common = {
        "state": intent.state,
        "internal": build_context(plan, intent, consent).to_option(),
        "cluster": build_cluster(plan, intent, consent),
        "start_empty": consent.start_empty,
        "reset_connections": consent.reset_connections,
    }
    planned = {call["name"]: call for call in build_service_arguments(plan, plan["hosts"][host], **common)}
    if unknown := [name for name in intent.only or () if name not in planned]:
        text = f"{host} has no service {', '.join(unknown)}"
        raise ConfigError(text, where="services_only", hint=f"Its services are: {', '.join(planned)}")
    calls = [planned[name] for name in (planned if intent.only is None else intent.only)]
    for call in calls:
        call["writable"] = _choose_writable(call["writable"], intent)
        if call["name"] in intent.replaces:
            call["replaces"] = intent.replaces[call["name"]]
        if intent.previous:
            call["upgrade"] = {**_describe_upgrade(intent.previous, plan, host, call["name"]), "revive": intent.revives}
    return calls


def build_cluster(plan: Plan, intent: Intent, consent: Consent) -> Arguments:
    """Return the option ``cluster`` of es_service, which says under which conditions a node may stop or start."""
    return {
        **plan["cluster"],
        "override": consent.stop_cluster if intent.override is None else intent.override,
        "new": consent.new_cluster,
        "break_lease": consent.break_lease,
        "hold": intent.hold,
        "release_hold": consent.release_hold,
        **({} if consent.stop_wait is None else {"wait": consent.stop_wait}),
        **({"calm": 1} if intent.has_next_turn else {}),
    }


def build_context(plan: Plan, intent: Intent, consent: Consent) -> TaskContext:
    """Return what the playbook tells es_service beyond its options."""
    return TaskContext(
        redefine=_choose_redefined(plan, intent, consent),
        is_maintenance=intent.is_maintenance,
        is_playbooks_hold=bool(intent.hold) and not intent.is_users_hold,
        hold_arguments={name: str(value) for name, value in intent.hold_arguments.items() if value not in ("", None)},
    )


def _choose_redefined(plan: Plan, intent: Intent, consent: Consent) -> list[Part]:
    parts = list(map(Part, intent.redefine))
    if intent.writable:
        parts.append(keep_installed.DIRECTORIES)
    if consent.last_version == plan["version"]:
        parts.append(keep_installed.VERSION)
    return parts


def _choose_writable(planned: t.Sequence[str], intent: Intent) -> list[str]:
    """Until its data have moved, a unit names their old directories: a boot without the new disk must start it."""
    old = [source for target, source in intent.unmoved.items() if target in planned]
    return [*old, *(path for path in planned if path not in intent.unmoved), *intent.writable]


def _describe_upgrade(previous: Plan, plan: Plan, host: str, name: str) -> Arguments:
    """Name the command of the service in the previous version; for a node that a manager ran, its own."""
    new = next(entry for entry in build_service_entries(plan["hosts"][host]) if entry["name"] == name)
    old = next((entry for entry in build_service_entries(previous["hosts"][host]) if entry["name"] == name), new)
    return {
        "from": previous["version"],
        "executable": old["executable"],
        "arguments": old["arguments"],
        "files": new["files"],
    }


def bring(action: Action, intent: Intent, *, plan: Plan | None = None, is_trial: bool = False) -> ServicesResult:
    """Bring the services of the action's host to a state, as ``make_calls`` describes."""
    consent = read_consent(action.variables, action._templar)
    return make_calls(action, build_calls(plan or action.plan, action.host, intent, consent), is_trial=is_trial)


def make_calls(action: Action, calls: t.Sequence[ServiceCall], *, is_trial: bool = False) -> ServicesResult:
    """Run es_service for each service, also after one has failed. Raise ModuleFailed at the end if any has.

    The result has the form of ``services_results``: in ``results``, that of each service, with its name as ``item``.
    A trial only learns whether the calls would be refused, and reports no change.
    """
    results = [{**_make_call(action, call, is_trial=is_trial), "item": call["name"]} for call in calls]
    combined = combine(results)
    if is_trial:
        combined.update(changed=False, diff=[])
    failures = [result for result in results if result.get("failed") or result.get("unreachable")]
    if failures:
        brief = [{key: result[key] for key in _AFTER_FAILURE if key in result} for result in results]
        raise ModuleFailed({**_combine_failures(failures), **combined, "results": brief})
    return t.cast("ServicesResult", {**combined, "results": results})


def get_registered(variables: t.Mapping[str, t.Any]) -> ServicesResult:
    """Return ``services_results`` from the variables of a host; empty if no task has registered it."""
    return t.cast("ServicesResult", variables.get(REGISTERED) or {})


def combine(results: t.Sequence[t.Mapping[str, t.Any]]) -> Result:
    """Return what Ansible reads of the results of several modules, as the result of one task."""
    combined: Result = {"changed": any(result.get("changed") for result in results)}
    for result in results:
        for key in ("diff", "warnings", "commands"):
            if value := result.get(key):
                combined.setdefault(key, []).extend(value if isinstance(value, list) else [value])
        if "ansible_facts" in result:
            combined["ansible_facts"] = {**combined.get("ansible_facts", {}), **result["ansible_facts"]}
    return combined


def _make_call(action: Action, call: ServiceCall, *, is_trial: bool) -> Result:
    try:
        result = action.run_step("es_service", call, check=is_trial)
    except TaskFailure as failure:  # a refusal on the controller
        return {**failure.result, "failed": True, "msg": failure.text}
    result.pop("invocation", None)  # Ansible hides it only at the top of a result
    return result


def _combine_failures(failures: t.Sequence[Result]) -> Result:
    first = {key: value for key, value in failures[0].items() if key != "item"}
    messages = dict.fromkeys(str(failure.get("msg", "")) for failure in failures)
    codes = dict.fromkeys(code for failure in failures for code in failure.get("codes", ()))
    return {**first, "msg": "\n".join(messages), **({"codes": list(codes)} if codes else {})}
