# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_refuse, on the controller."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import read_remedy
from ...plugin_utils.common.action import Arguments, ControllerAction, Result, TaskFailure


class ActionModule(ControllerAction):
    """Fails with problems and their remedies."""

    spec: t.ClassVar = {
        "msg": {"type": "str", "default": ""},
        "problems": {"type": "list", "elements": "dict", "default": []},
        "remedies": {"type": "list", "elements": "dict", "default": []},
    }

    def work(self, params: Arguments) -> Result:
        raise TaskFailure.of(params["problems"], params["msg"].strip(), list(map(read_remedy, params["remedies"])))
