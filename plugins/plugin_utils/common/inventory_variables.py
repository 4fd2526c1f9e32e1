# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the variables eventstore_* for actions, lookups and tasks, with the types that they have in the plan.

JSON text stands for a list or a dictionary, because INI and Terraform have only strings. ``omit`` means "not set".
"""

from __future__ import annotations

import functools
import typing as t

from ansible.errors import AnsibleError, AnsibleUndefinedVariable
from jinja2 import UndefinedError

from ...module_utils.common.errors import ConfigError
from ...module_utils.deploy.plan.variables import VARIABLES, convert
from . import ansible_internals
from .ansible_internals import Written
from .vaulted import decrypt

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]


class Resolver(t.Protocol):
    """What a reader needs of an action."""

    @property
    def variables(self) -> t.Mapping[str, t.Any]:
        """The variables of its host, as they are written."""

    def resolve(self, value: t.Any) -> t.Any:
        """Resolve the templates of a value."""


class Reader:
    """The variables of one host. ``resolve`` resolves their templates, if they have any."""

    def __init__(self, written: t.Mapping[str, t.Any], resolve: t.Callable[[t.Any], t.Any] = dict) -> None:
        self._written, self._resolve = written, resolve

    @classmethod
    def of(cls, action: Resolver) -> Reader:
        """Make the reader of an action's own host."""
        return cls(action.variables, action.resolve)

    @classmethod
    def with_templar(cls, written: t.Mapping[str, t.Any], templar: t.Any) -> Reader:
        return cls(written, functools.partial(ansible_internals.resolve, templar))

    @classmethod
    def of_host(cls, host: str, hostvars: HostVars, *, in_task: bool = True) -> Reader:
        """Make the reader of any host. ``in_task``: with the variables of the running play and its roles."""
        if not ansible_internals.is_inventory(hostvars):
            return cls(hostvars[host])
        written = Written.of_task(host, hostvars, ansible_internals.find_task() if in_task else None)
        return cls.with_templar(written.values, written.templar)

    def read(self, name: str) -> t.Any:
        """Return the value of a variable; None if it is not set. Raise AnsibleError if it cannot be resolved."""
        return self.read_all([name]).get(name)

    def read_if_defined(self, name: str) -> t.Any:
        """Do as ``read``, but take an undefined template for not set. One within a list or a dictionary is an error."""
        try:
            return self.read(name)
        except (AnsibleUndefinedVariable, UndefinedError):  # the second within a lookup, from ansible-core 2.19 on
            if not isinstance(self._written[name], str):
                raise
            return None

    def get_facts(self) -> t.Mapping[str, t.Any]:
        """Return the facts that were gathered on the host, which have no templates."""
        return self._written.get("ansible_facts") or {}

    def read_all(self, names: t.Iterable[str]) -> dict[str, t.Any]:
        """Return those of the variables that are set. An empty one is, because that can turn something off."""
        given = {name: self._written[name] for name in names if name in self._written}
        return {name: _convert(name, decrypt(value)) for name, value in self._resolve(given).items()} if given else {}


def _convert(name: str, value: object) -> object:
    spec = VARIABLES.get(name, {})
    value = convert(spec, value)
    if spec.get("type") == "dict" and value and not isinstance(value, dict):
        raise ConfigError("expected a dictionary, or one as JSON text", where=name, hint="Correct the variable")
    return value


def read_inventory(hostvars: HostVars, *, in_task: bool) -> t.Iterator[tuple[str, Reader]]:
    """Yield each host of the inventory with its reader, which is empty if the host's variables cannot be loaded.

    A shared inventory can have groups of other teams, whose vault passwords this run lacks.
    """
    for host in map(str, hostvars):
        try:
            reader = Reader.of_host(host, hostvars, in_task=in_task)
        except AnsibleError:
            reader = Reader({})
        yield host, reader
