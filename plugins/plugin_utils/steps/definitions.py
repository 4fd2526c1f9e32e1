# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook definitions: users, the default ACL, projections and subscriptions, in this order.

All entries are checked against the cluster before the first one is written. With users, the default password of the
administrator is replaced, and no other default password may stay. A dry run logs in with the default password while
that is still set.
"""

from __future__ import annotations

import re
import typing as t

from ansible.utils.display import Display

from ...module_utils.cluster.admin import all_definitions, nodes, projection_definitions, streams, users
from ...module_utils.cluster.admin.definitions import Definition
from ...module_utils.common import keys
from ...module_utils.host.coordination import Note
from ..cluster.query_files import read_projections
from ..common import kept_users
from ..common.action import Arguments, Spec
from ..common.inventory_variables import Reader
from ..common.passwords import require_typed_passwords, warn_of_undefined
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..deploy import agenda, job_logins
from ..deploy.lasting_secrets import require_logins
from . import report

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

# The variables, without the prefix eventstore_.
DEFINED: Spec = {
    "users": {"type": "list", "elements": "dict", "default": [], "options": users.SPEC},
    "default_acl": {"type": "dict", "options": streams.ACL},
    "projections": {"type": "list", "elements": "dict", "default": [], "options": projection_definitions.SPEC},
    "subscriptions": {"type": "list", "elements": "dict", "default": [], "options": streams.SUBSCRIPTION},
}
_RESET: Spec = {"reset": {"type": "list", "elements": "str", "default": []}}
CHANGES = Note[list[str]]("changed definitions")


def apply(task: Task, *, keeps_acl: bool = False) -> StepResult:
    """Change what differs from the inventory. With ``keeps_acl``, or in playbook apply, refuse another default ACL."""
    login, cluster = task.read_login(), task.plan["cluster"]
    given = _read_variables(task, login.password)
    wanted_users = users.read(given["users"], login.user)
    has_acl = any((given["default_acl"] or {}).values())
    make_acl = streams.KeptAcl if keeps_acl or agenda.find_part(task.variables) else streams.DefaultAcl
    wanted: list[Definition] = [make_acl(given["default_acl"])] if has_acl else []
    wanted += _read_entries(task, given)
    if not wanted_users and not wanted:
        return {"changes": []}
    context = task.load_trust(cluster["tls"])
    living = nodes.find_living_nodes(cluster["endpoints"], context)
    admin, wanted_users = users.Wanted(login.user, login.password), kept_users.provide(task, wanted_users)
    done = all_definitions.apply_users_and_definitions(
        living, context, admin, wanted_users, wanted, check=task.is_dry_run, cluster=cluster
    )
    notes.keep(CHANGES, done["changes"])
    return done


def has_entries(task: Task) -> bool:
    """Tell whether the inventory has projections or subscriptions, or refuse wrong ones. It asks no node."""
    if not any(Reader.of(task).read_if_defined(f"eventstore_{name}") for name in ("projections", "subscriptions")):
        return False
    return bool(_read_entries(task, _read_variables(task, task.login.password)))


def _read_entries(task: Task, given: Arguments) -> list[Definition]:
    projections = read_projections(task, given["projections"], given["reset"])
    return [*projections, *map(streams.Subscription, given["subscriptions"])]


def show(task: Task) -> StepResult:
    """Print a line for each entry that was changed. It is a task of its own, so that the lines follow the diff."""
    lines, changes = [], notes.recall(CHANGES) or []
    of_jobs = job_logins.update_after_users(task, changes)
    for change in changes:
        line = re.sub(" password$", " password set", change)
        lines.append(line.replace(": ", " would be changed: ", 1) if task.is_dry_run else line)
    report.tell(task, lines=[*(lines or ["The database has everything that the inventory defines"]), *of_jobs])
    return {"changed": bool(of_jobs)}


def _read_variables(task: Task, password: str) -> Arguments:
    """Return the definitions with their defaults; raise for an unknown key, and for a password that would not last."""
    reader = Reader.of(task)
    given = {name: value for name in DEFINED if (value := reader.read_if_defined(f"eventstore_{name}"))}
    for warning in warn_of_undefined([name for name in DEFINED if name not in given], task.variables, task._templar):
        Display().warning(warning)  # not in the result: it explains the error that may follow
    keys.require_known(
        unknown
        for name, option in DEFINED.items()
        for unknown in keys.describe_unknown_keys(given.get(name), option["options"], name, streams.SERVER_NAMES)
    )
    reset = read_given(task.variables, task._templar).read("reset_projections") or []
    valid = task.validate_arguments({**given, "reset": reset}, DEFINED | _RESET)
    require_typed_passwords({**given, "password": password}, task.variables, task._templar)
    require_logins(task)
    return valid
