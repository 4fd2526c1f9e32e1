# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_user, on the controller."""

from __future__ import annotations

import typing as t

from ..module_utils.cluster.admin import nodes, users
from ..module_utils.cluster.admin.client import PLAIN, fetch_versions
from ..module_utils.cluster.gossip import query
from ..plugin_utils.common.action import Arguments, ControllerAction, Result
from ..plugin_utils.common.passwords import require_typed_passwords


class ActionModule(ControllerAction):
    """Brings the users of a cluster to the wanted state."""

    spec: t.ClassVar = {
        **query.PARTS,
        "user": {"type": "str", "default": "admin"},
        "password": {"type": "str", "required": True, "no_log": True},
        "users": {"type": "list", "elements": "dict", "default": [], "options": users.SPEC},
    }
    rules = query.RULES

    def work(self, params: Arguments) -> Result:
        require_typed_passwords(self._task.args, self.variables, self._templar)
        wanted = users.read(params["users"], params["user"])
        context = self.load_trust(params["tls"])
        living = nodes.find_living_nodes(params["endpoints"], context)
        own = users.Wanted(params["user"], params["password"])
        versions = fetch_versions(living, context)
        users.require_readable([own, *wanted], versions)
        there = users.Users(living, context, params["user"], params["password"], versions, params["cluster"])
        if not there.log_in(wanted):
            wanted.insert(0, own)
        done = there.bring(wanted, check=self._task.check_mode)
        warnings = there.warn_of_old_logins(done.get("restart_required", ()), wanted)
        return {**done, "warnings": warnings if context else [PLAIN, *warnings]}
