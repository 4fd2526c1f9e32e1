# SPDX-License-Identifier: GPL-3.0-or-later
"""Check how the planned servers would start, with their files and their environment.

From 20.6 on, an unknown option or variable makes them exit, and a misspelt section is silently ignored. Servers up to
5.x ignore most mistakes in their environment; ``options`` checks these.
"""

from __future__ import annotations

import re
import typing as t

from ...common.errors import ConfigError, Problem
from ...common.sentences import group_by_statement
from ...config import addresses, isolated, layers, writing
from ...config.effective import Effective
from ...config.options import option_set
from ...config.settings import Found, build_settings
from ...config.suspicious_values import check_client_prefixes, describe_suspicious_values
from ...service.starting import kontrol_plane
from . import licence
from .server import PlannedServer, list_planned_servers

if t.TYPE_CHECKING:
    from ...config.plan_types import Plan, ServicePlan
    from .variables import HostVariables

ENVIRONMENT, OPTIONS = "eventstore_environment", "eventstore_database_options"
# The options from which a plan computes addresses, directories and endpoints, even if it does not set them.
PLANNED = addresses.OPTIONS | {"GossipOnExt", "Index", "Log"}
# Section -> the settings without which it does nothing. The servers silently ignore a misspelt one.
_SWITCHES = {
    **dict.fromkeys(("Archive", "AutoScavenge", "EncryptionAtRest", "UserCertificates"), ("Enabled",)),
    "Licensing": ("LicenseKey",),
    "OpenTelemetry": ("Otlp.Endpoint", "Logs.Enabled"),
    "TcpPlugin": ("EnableExternalTcp",),
}
# The others need a licence. Without one the node exits after its start, with code 0 (measured on 26.1.0); of
# AutoScavenge it only says in its log that it stays off.
_WITHOUT_LICENCE = ("AutoScavenge", "Licensing")


def check(plan: Plan, known: t.Sequence[Problem], inventory: t.Sequence[HostVariables]) -> list[Problem]:
    """Return the reasons why servers would not start as planned, and add notes to the plan.

    ``known``: the problems that were found before. A server that has one is not checked, and none is if the whole
    cluster has one.
    """
    places = {problem.where for problem in known}
    if "" in places:
        return []
    unread = {host for problem in known if problem.code == "environment-value" for host in problem.where.split(", ")}
    scavenged = {variables.host for variables in inventory if variables["scavenge_schedule"]}
    problems: list[Problem] = []
    for server, service in list_planned_servers(plan["hosts"]):
        if server.label in places or server.host in unread:
            continue
        try:
            effective = compute_effective_options(plan["version"], service, server.kind)
        except ConfigError as error:
            variable = ENVIRONMENT if error.where.startswith("environment") else server.variable
            text = f"{error.where}: {error.problem}"
            problems.append(Problem("no-start", text, f"{error.hint}, in {variable}", server.label))
            continue
        problems += _check_overrides(effective, server, service["environment"])
        notes = describe_suspicious_values(effective)
        if effective.options.traits.managers:
            notes += filter(None, [check_client_prefixes(server.options) if server.kind == "database" else ""])
        else:
            problems += _check_plugins(
                plan["version"], service, server.label, notes, is_scavenged=server.host in scavenged
            )
            if len(plan["endpoints"]) > 1:
                problems += _check_dev_mode(effective, server.label)
            problems += _check_licence(plan["version"], service, server.label)
            problems += _check_disable_tls(effective, server.label)
            problems += _check_kontrol_plane(effective, server.label)
            notes += _note_options(effective)
        plan["hosts"][server.host]["notes"] += [f"{server.name}: {told}" for told in notes]
    if not places and not problems:  # all addresses can be read
        _note_shared_client_addresses(plan)
    return problems


def _note_options(effective: Effective) -> t.Iterator[str]:
    """Yield notes about options that a node from 20.6 on ignores, or that keep playbooks from working."""
    yield from effective.ignored
    if effective.value("DisableAdminUi"):
        yield "DisableAdminUi disables the HTTP endpoints that playbooks scavenge, move_leader and scale need"


def _note_shared_client_addresses(plan: Plan) -> None:
    """Note nodes that advertise one address: a client that is redirected to the leader may reach a follower again."""
    nodes = [server for server, _service in list_planned_servers(plan["hosts"]) if server.kind == "database"]
    for address, sharing in group_by_statement(
        (addresses.find_client_address(node.options), node) for node in nodes
    ).items():
        if len(sharing) == 1:
            continue
        for node in sharing:
            plan["hosts"][node.host]["notes"].append(
                f"{node.name}: {len(sharing)} nodes advertise the same address to clients, {address}, so a client "
                "that is redirected to the leader can reach a follower again. Set a separate client name or port for "
                "each node"
            )


def compute_effective_options(version: str, service: ServicePlan, kind: str = "database") -> Effective:
    """Return the effective options of a planned server of any version; raise ConfigError if it would not start."""
    options = option_set(kind, version)
    return layers.effective(
        options,
        file=writing.render(options, service["options"]),
        file_name=service["config"],
        environment=service["environment"],
        arguments=["--config", service["config"]],
    )


def _check_overrides(effective: Effective, server: PlannedServer, environment: t.Iterable[str]) -> t.Iterator[Problem]:
    """Refuse environment variables that set an option which the plan must know."""
    variables = {re.sub("^[^_]+|_", "", name).lower(): name for name in environment}
    for name, setting in effective.items():
        if "Environment" in setting.source and (name in server.options or name in PLANNED):
            variable = variables.get(name.lower(), "a variable")
            yield Problem(
                "environment-wins",
                f"{variable} in {ENVIRONMENT} {'overrides' if name in server.options else 'sets'} {name}, which the "
                "plan must know",
                f"Remove the variable; to change {name}, set it in {server.variable}",
                server.label,
            )


def _find_enabling_variable(effective: Effective, option: str) -> str:
    """Return the variable of the inventory that enables an option; empty if it is off, or the node is insecure."""
    if option not in effective or not effective.value(option) or effective.value("Insecure"):
        return ""
    return ENVIRONMENT if "Environment" in effective[option].source else OPTIONS


def _check_dev_mode(effective: Effective, label: str) -> t.Iterator[Problem]:
    """Refuse Dev in a cluster: with it, a node makes a certificate for localhost, and trusts no other node."""
    if variable := _find_enabling_variable(effective, "Dev"):
        text = "Dev is true, which makes a node ignore its certificate and disables discovery"
        hint = f"Remove Dev from {variable}. To run without certificates, set eventstore_tls: insecure"
        yield Problem("dev-mode", text, hint, label)


def _check_licence(version: str, service: ServicePlan, label: str) -> t.Iterator[Problem]:
    if licence.shuts_down(version, service):
        text = f"a cluster of {version} needs a licence, and none is set: the node would start, and shut down"
        hint = f"{licence.SET_KEY}, or set an earlier eventstore_version: {licence.LAST_WITHOUT}"
        yield Problem("no-licence", text, hint, label)


def _check_disable_tls(effective: Effective, label: str) -> t.Iterator[Problem]:
    """Refuse DisableTls: from 20.6 on the collection sends passwords over TLS only, so it cannot operate the node."""
    if variable := _find_enabling_variable(effective, "DisableTls"):
        text = (
            "DisableTls is true, which requires passwords over plain HTTP; this collection never sends them unencrypted"
        )
        hint = f"Remove DisableTls from {variable}. To run without certificates and users, set eventstore_tls: insecure"
        yield Problem("wrong-option", text, hint, label)


def _check_kontrol_plane(effective: Effective, label: str) -> t.Iterator[Problem]:
    """Refuse the Kontrol Plane, which has its own members and majority. No stop was ever measured with it."""
    for switch in kontrol_plane.SWITCHES:
        if effective.value(switch):
            variable = ENVIRONMENT if "Environment" in effective[switch].source else OPTIONS
            yield kontrol_plane.report(f"{switch} in {variable} turns on", label)
            return


def check_clone_isolation(variables: HostVariables, node: PlannedServer) -> t.Iterator[Problem]:
    """Refuse plugins that are enabled in a clone, where they would act on the source cluster's systems."""
    if not variables["clone_of"]:
        return
    copy = f"eventstore_clone_of says that the data are a copy of {variables['clone_of']}"
    if node.role == "archiver":
        text = f"it is an archiver, and {copy}: a copy has no archive"
        yield Problem("copy-acts", text, "Set eventstore_role: read_only", node.label)
    settings = build_settings(variables["version"], node.options, variables["environment"])
    turned_off = isolated.build_quiet_options(variables["version"])
    for section, harm in isolated.OUTWARD_SECTIONS.items():
        # A section that replaces the plan's has to say so itself: else a default or a JSON file decides.
        if settings.is_on(f"{section}.Enabled", default=section in turned_off) is not False:
            text = f"{section} is not turned off, and {copy}: {harm}"
            yield Problem("copy-acts", text, f"Remove {section} from {OPTIONS} and {ENVIRONMENT}", node.label)


def _check_plugins(
    version: str, service: ServicePlan, label: str, notes: list[str], *, is_scavenged: bool
) -> t.Iterator[Problem]:
    """Refuse plugins that make the node exit without a licence; note those that do nothing, or duplicate a job."""
    settings = licence.read_planned_settings(version, service)
    is_licensed = licence.has_plugins(version, service)
    if not is_licensed:
        for name, value, harm in licence.list_licensed_values(version, settings):
            text = f"{name}: {value} needs a licence, and none is set: {harm}"
            yield Problem("no-licence", text, f"{licence.SET_KEY}, or remove {name}", label)
    written = {str(name).lower(): value for name, value in service["options"].items()}
    for section, names in _SWITCHES.items():
        given = written.get(section.lower())
        found = (settings.find(f"{section}.{name}") for name in names)
        values = [setting.value.strip().lower() for setting in found if isinstance(setting, Found)]
        is_on = any(value not in ("", "false") for value in values)
        if is_on and not is_licensed and section not in _WITHOUT_LICENCE:
            text = f"{section} needs a licence, and none is set: {licence.EXITS}"
            hint = f"{licence.SET_KEY}, or remove {section}"
            yield Problem("no-licence", text, hint, label)
        if is_on and is_licensed and is_scavenged and section == "AutoScavenge":
            notes.append(
                "both AutoScavenge and eventstore_scavenge_schedule would scavenge it: remove "
                "eventstore_scavenge_schedule, once AutoScavenge has a schedule of its own"
            )
        if isinstance(given, dict) and not values:
            others = ", ".join(map(str, given)) or "no setting"
            notes.append(f"{section} does nothing without {' or '.join(names)}; it has {others}")
