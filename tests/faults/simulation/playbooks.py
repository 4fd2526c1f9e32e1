# SPDX-License-Identifier: GPL-3.0-or-later
"""Walks through the real playbooks without Ansible, so that they decide which steps run, in which order, and where."""

from __future__ import annotations

import functools
import operator
import typing as t
from pathlib import Path

import jinja2
import yaml

DIRECTORY = Path(__file__).parents[3] / "playbooks"
OMIT = "__omit__"
Values = dict[str, t.Any]


class Task(t.NamedTuple):
    """A module or a role for one host. ``arguments`` are not rendered yet; those of a role are its variables."""

    name: str
    arguments: Values
    host: str
    variables: Values
    is_dry_run: bool


class _Undefined(jinja2.ChainableUndefined, jinja2.StrictUndefined):
    """As in Ansible: it has any attribute, and fails when it is used."""


_JINJA = jinja2.Environment(undefined=_Undefined)  # noqa: S701 -- no HTML
_JINJA.filters["extract"] = lambda key, values, more=(): functools.reduce(operator.getitem, [key, *more], values)
_JINJA.tests.update(any=any, all=all)


@functools.cache
def load(name: str) -> t.Any:
    return yaml.safe_load((DIRECTORY / name).read_text())


@functools.cache
def _compile(expression: str) -> t.Callable[[Values], t.Any]:
    return _JINJA.compile_expression(expression, undefined_to_none=False)


def render(value: t.Any, variables: Values) -> t.Any:
    """Evaluate the strings that are one expression, also in a dictionary."""
    if isinstance(value, dict):
        rendered = {name: render(item, variables) for name, item in value.items()}
        return {name: item for name, item in rendered.items() if item != OMIT}
    if isinstance(value, str) and value.startswith("{{") and value.count("{{") == 1:
        return _compile(value.strip()[2:-2])(variables)
    return value


class Play:
    """``perform`` does one task on one host, and raises an exception to end the play."""

    def __init__(
        self, hosts: list[str], hostvars: dict[str, Values], variables: Values, perform: t.Callable[[Task], Values]
    ) -> None:
        self.hosts, self.hostvars, self._perform = hosts, hostvars, perform
        self._variables = {"ansible_play_hosts": hosts, "ansible_play_hosts_all": hosts, "omit": OMIT, **variables}
        self._has_ended = False

    def collect_variables(self, host: str) -> Values:
        return {**self.hostvars[host], **self._variables, "hostvars": self.hostvars, "inventory_hostname": host}

    def run(self, tasks: t.Iterable[Values], hosts: t.Sequence[str]) -> None:
        for task in tasks:
            for _item in self._loop(task, hosts[0]):
                chosen = [host for host in hosts if not self._has_ended and self._applies(task, host)]
                if "register" in task:
                    self._register(task, set(hosts) - set(chosen), {"skipped": True})
                if chosen:
                    self._run_task(task, chosen)

    def _loop(self, task: Values, host: str) -> t.Iterator[object]:
        """Yield once for each item, which is the same on all hosts."""
        for item in render(task["loop"], self.collect_variables(host)) if "loop" in task else [None]:
            if "loop" in task:
                self._variables[task.get("loop_control", {}).get("loop_var", "item")] = item
            yield item

    def _applies(self, task: Values, host: str) -> bool:
        conditions = task.get("when", [])
        listed = conditions if isinstance(conditions, list) else [conditions]
        return all(_compile(condition)(self.collect_variables(host)) for condition in listed)

    def _run_task(self, task: Values, hosts: t.Sequence[str]) -> None:
        if "block" in task:
            self.run(task["block"], hosts)
            return
        action = next(key for key in task if "." in key)
        name, arguments = action.rpartition(".")[2], task[action] or {}
        if name in ("import_tasks", "include_tasks"):
            file = render(arguments, self.collect_variables(hosts[0]))
            for host in hosts:
                self.hostvars[host].update(render(task.get("vars", {}), self.collect_variables(host)))
            self.run(load(f"tasks/{file.removeprefix('tasks/')}"), hosts)
            return
        if name == "meta":
            self._has_ended = arguments == "end_play"
            return
        if name in ("import_role", "include_role"):
            if arguments.get("tasks_from", "").endswith("_hooks.yml"):  # the simulated inventory has none
                return
            name, arguments = arguments["name"].rpartition(".")[2], task.get("vars", {})
        for host in hosts[:1] if task.get("run_once") else hosts:
            variables = self.collect_variables(host)
            is_dry_run = bool(task.get("check_mode", variables["ansible_check_mode"]))
            result = self._perform(Task(name, arguments, host, variables, is_dry_run))
            self._register(task, hosts if task.get("run_once") else [host], result)

    def _register(self, task: Values, hosts: t.Iterable[str], result: Values) -> None:
        for host in hosts if "register" in task else ():
            self.hostvars[host][task["register"]] = result
