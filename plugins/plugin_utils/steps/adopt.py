# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook adopt, which makes an inventory for a cluster that runs already."""

from __future__ import annotations

import os
import re
import shlex
import typing as t

import yaml

from ...module_utils.common.errors import list_arguments
from ...module_utils.deploy.find_servers import HostServers, survey_host
from ...module_utils.deploy.plan.group import DEFAULT_GROUP, VARIABLE
from ...module_utils.host.coordination import Notes
from ..common.action import TaskFailure
from ..common.passwords import VARIABLE as PASSWORD
from ..common.plan_problems import detach_problems
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..deploy.adopted_inventory import CERTIFICATES, format_inventory
from ..deploy.inventory_plan import make_plan
from . import drift

if t.TYPE_CHECKING:
    from ...module_utils.common.errors import ProblemFacts
    from ..common.step import StepResult, Task

FOUND: Notes[HostServers] = Notes("running servers")


class _Output(t.NamedTuple):
    """The inventory's file on the controller, and the names of the cluster and its group."""

    path: str
    name: str
    group: str

    @classmethod
    def read(cls, task: Task) -> _Output:
        given = read_given(task.variables, task._templar)
        typed, group = given.resolve("adopt_inventory"), str(given.resolve(VARIABLE) or DEFAULT_GROUP)
        path = os.path.realpath(os.path.expanduser(str(typed or "adopted.yml")))
        stem = os.path.splitext(os.path.basename(path))[0]
        return cls(path, re.sub("[^A-Za-z0-9-]+", "-", stem) if typed else "cluster1", group)

    @property
    def certificates(self) -> str:
        return f"{os.path.dirname(self.path)}/{self.name}-certificates"


def check_file(task: Task) -> None:
    path = _Output.read(task).path
    if os.path.exists(path):
        raise TaskFailure(f"{path} exists already. Name another file in the extra variable adopt_inventory.")


def find_servers(task: Task) -> None:
    given = read_given(task.variables, task._templar)
    ip = given.resolve("es_internal_ip") or given.resolve("eventstore_int_ip")
    search_host(task, str(ip or given.resolve("ansible_host") or task.host), anywhere=not ip)


def search_host(task: Task, ip: str, *, anywhere: bool) -> None:
    """Note the servers that run at an address. ``anywhere``: or else those at the one address that the host's have."""
    if task.is_on_windows:
        from ..windows import search  # a play without Windows hosts does not load it

        with task.open_windows() as host:
            found = search.find_servers(host, ip, anywhere=anywhere)
    else:
        found = task.call(survey_host, ip, anywhere=anywhere)
    notes.keep(FOUND.of(task.host), found)


def check_servers(task: Task) -> StepResult:
    """Fail unless this host can be adopted. Return the ``authorities`` that are to be saved in ``directory``."""
    found = _recall(task)
    own = found[task.host]
    is_missing = own["stopped"] or own["elsewhere"] or not any(each["servers"] for each in found.values())
    if is_missing and not _is_unmanaged(task, found):
        raise TaskFailure(own["without_systemd"] or _explain_missing_node(task.host, found))
    authorities = "" if task.is_dry_run else _collect_authorities(task, found)
    return {"authorities": authorities, "directory": f"{_Output.read(task).certificates}/ca"}


def compose(task: Task) -> StepResult:
    """Return the ``text`` of the inventory and its ``path``. With a password, it names the options that differ."""
    output, found = _Output.read(task), _recall(task)
    can_compare = read_given(task.variables, task._templar).is_set(PASSWORD) and not _is_unmanaged(task, found)
    differing = _compare_with_nodes(task, output, found) if can_compare else []
    text = format_inventory(found, task.variables["hostvars"], differing, output.name, output.group)
    return {"text": text, "path": output.path}


def report(task: Task) -> None:
    output, found = _Output.read(task), _recall(task)
    if not task.is_dry_run:
        is_foreign = any("service" in server for each in found.values() for server in each["servers"])
        group = {} if output.group in (DEFAULT_GROUP, "all", "ungrouped") else {VARIABLE: output.group}
        what = "what" if _is_unmanaged(task, found) else "that nothing"
        show(f"The inventory is in {output.path}. Read its first lines, then check {what} would change:")
        playbook = "take_over" if is_foreign else "site"
        command = ["ansible-playbook", f"eventstore.cluster.{playbook}", "-i", str(output.path), "--check", "--diff"]
        show(shlex.join([*command, *list_arguments(group)]))
    for host, each in found.items():
        if each["without_systemd"]:
            show(f"{host}: {each['without_systemd']}.")
    if task.is_dry_run:
        show(f"The inventory would be written to {output.path} (check mode). With --diff, its content is shown.")


def _recall(task: Task) -> dict[str, HostServers]:
    return {str(host): notes.need(FOUND.of(host)) for host in task.variables["ansible_play_hosts"]}


def _is_unmanaged(task: Task, found: t.Mapping[str, HostServers]) -> bool:
    return len(task.variables["ansible_play_hosts_all"]) == 1 and bool(found[task.host]["volume"])


def _explain_missing_node(host: str, found: t.Mapping[str, HostServers]) -> str:
    own = found[host]
    if own["stopped"]:
        return (
            f"{'. '.join(own['stopped'])}. Start it with systemctl or net start, then run this again: a stopped node "
            "shows no options."
        )
    if own["containers"]:
        return (
            f"No inventory was written. {'. '.join(own['containers'])}. To back up a single node in its container, "
            "write an inventory with its directory, as the guide 'Backing up a container' shows. To let the "
            "collection run a node, give it a systemd service of its own first, as the guide 'Taking over an existing "
            "cluster' shows, then run this again."
        )
    if addresses := ", ".join(filter(None, own["elsewhere"])):
        return (
            f"No inventory was written. The servers of {host} have the addresses {addresses}. Set eventstore_int_ip "
            "of this host to the one that belongs to this cluster."
        )
    if own["elsewhere"]:
        return (
            f"No inventory was written. The node of {host} has no address in its options, so it listens on 127.0.0.1 "
            "only. Set NodeIp and ReplicationIp (before 23.10 ExtIp and IntIp) in its configuration, restart it, then "
            "run this again."
        )
    return (
        f"No inventory was written. No server was found on {', '.join(found)}. Check that the servers run on these "
        "hosts, and that Ansible is root there (ansible_become). A new cluster is deployed with "
        "`ansible-playbook eventstore.cluster.site`."
    )


def _collect_authorities(task: Task, found: t.Mapping[str, HostServers]) -> str:
    """Return the CAs that the nodes trust, unless the inventory has them. No playbook works without them."""
    if read_given(task.variables, task._templar).is_set(CERTIFICATES):
        return ""
    servers: list[t.Mapping[str, object]] = [server for each in found.values() for server in each["servers"]]
    return "".join(dict.fromkeys(str(server.get("authorities", "")) for server in servers))


def _compare_with_nodes(task: Task, output: _Output, found: t.Mapping[str, HostServers]) -> list[ProblemFacts]:
    group = yaml.safe_load(format_inventory(found, task.variables["hostvars"], name=output.name))[DEFAULT_GROUP]
    trust = {CERTIFICATES: output.certificates} if _collect_authorities(task, found) else {}
    hostvars = {host: {**own, **group["vars"], **trust} for host, own in group["hosts"].items()}
    task.plan = detach_problems(make_plan(list(hostvars), hostvars))[0]
    return drift.compare(task).problems
