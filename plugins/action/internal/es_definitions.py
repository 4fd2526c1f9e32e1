# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_definitions, on the controller."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.admin import all_definitions, nodes, projection_definitions, streams, users
from ...module_utils.cluster.admin.definitions import Definition
from ...module_utils.cluster.gossip import query
from ...module_utils.common import keys
from ...plugin_utils.cluster.definitions import NODES
from ...plugin_utils.cluster.query_files import read_projections
from ...plugin_utils.common.action import Arguments, ControllerAction, Result, Spec
from ...plugin_utils.common.passwords import require_typed_passwords

DEFINED: Spec = {
    "users": {"type": "list", "elements": "dict", "default": [], "options": users.SPEC},
    "default_acl": {"type": "dict", "options": streams.ACL},
    "projections": {"type": "list", "elements": "dict", "default": [], "options": projection_definitions.SPEC},
    "subscriptions": {"type": "list", "elements": "dict", "default": [], "options": streams.SUBSCRIPTION},
}


class ActionModule(ControllerAction):
    """Brings users, the default ACL, projections and subscriptions to the wanted state, after a check of all."""

    spec = NODES | DEFINED | {"reset": {"type": "list", "elements": "str", "default": []}}
    rules = query.RULES

    def act(self) -> Result:
        keys.require_known(self._find_unknown_keys())
        return super().act()

    def _find_unknown_keys(self) -> t.Iterator[str]:
        for name, option in DEFINED.items():
            yield from keys.describe_unknown_keys(
                self._task.args.get(name), option["options"], name, streams.SERVER_NAMES
            )

    def work(self, params: Arguments) -> Result:
        require_typed_passwords(self._task.args, self.variables, self._templar)
        wanted_users = users.read(params["users"], params["user"])
        has_acl = any((params["default_acl"] or {}).values())
        wanted: list[Definition] = [streams.DefaultAcl(params["default_acl"])] if has_acl else []
        wanted += read_projections(self, params["projections"], params["reset"])
        wanted += map(streams.Subscription, params["subscriptions"])
        if not wanted_users and not wanted:
            return {"changed": False, "changes": []}
        context = self.load_trust(params["tls"])
        login = users.Wanted(params["user"], params["password"] or "")
        living = nodes.find_living_nodes(params["endpoints"], context)
        return all_definitions.apply_users_and_definitions(
            living, context, login, wanted_users, wanted, check=self._task.check_mode, cluster=params["cluster"]
        )
