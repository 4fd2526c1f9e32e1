# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the function of ``plugin_utils/steps`` that a task names."""

from __future__ import annotations

import importlib
import inspect
import typing as t

from ..module_utils.host.coordination import ModuleFailed
from ..plugin_utils import steps
from ..plugin_utils.common import unreachable, used_files
from ..plugin_utils.common.action import Result, Spec
from ..plugin_utils.common.step import StepResult, Task

# Nearly all playbooks need what these two import. Workers inherit it, which saves each of them about 0.1 s.
from ..plugin_utils.steps import deploy_services, preflight  # noqa: F401  # pylint: disable=unused-import

Step = t.Callable[..., t.Optional[StepResult]]

# The annotation of a step's keyword, and its type in Ansible. All other values reach a step through notes.
_TYPES: Spec = {
    "str": {"type": "str"},
    "int": {"type": "int"},
    "float": {"type": "float"},
    "bool": {"type": "bool"},
    "list[str]": {"type": "list", "elements": "str"},
}

used_files.import_before_each_fork()


class ActionModule(Task):
    """Checks the task's other options against the step's signature."""

    def act(self) -> Result:
        return unreachable.run_step(self, self._call_step)

    def _call_step(self) -> Result:
        given = dict(self._task.args)
        step = find_step(given.pop("run"))
        used_files.note(step.__module__)
        try:
            result = step(self, **self.validate_arguments(given, derive_spec(step)))
        except ModuleFailed as failure:
            result = failure.result
        return {"changed": False, **(result or {})}


def find_step(name: str) -> Step:
    file, _dot, function = name.partition(".")
    step: Step = getattr(importlib.import_module(f"{steps.__name__}.{file}"), function)
    return step


def derive_spec(step: Step) -> Spec:
    """Return the argument spec for the keyword-only parameters of a step."""
    spec = {}
    for name, parameter in inspect.signature(step).parameters.items():
        if parameter.kind is parameter.KEYWORD_ONLY:
            rule = {"required": True} if parameter.default is parameter.empty else {"default": parameter.default}
            spec[name] = {**_TYPES[parameter.annotation.removesuffix(" | None")], **rule}
    return spec
