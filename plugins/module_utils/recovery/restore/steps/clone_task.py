# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the backup of one cluster fit for another, on one host of that cluster.

It starts the installed node with the backup, as a cluster of one that only this host can reach, changes the users, and
backs up the result. No password of the first cluster works in that copy, unless the inventory has it too.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ....cluster.admin import users
from ....cluster.gossip import query
from ....common import server_traits
from ....common.errors import ConfigError
from ....common.http import tls
from ...backup import source_node, store
from ...backup.compatibility import leave_out_misread_index, require_readable
from ..staging import clone

if t.TYPE_CHECKING:
    from ....config.plan_types import Cluster
    from ...backup.trial_start import Software
    from ..choice.sources import LogQuery


@dataclass(frozen=True)
class Logins:
    """``admin``: a user of the group $admins in the backup, with its new password. ``users``: who else can log in.

    All users without a password here are disabled. ``backup_password``: that of ``admin``, if it is another there.
    """

    admin: users.Wanted
    users: t.Sequence[users.Wanted] = ()
    backup_password: str = field(default="", repr=False)


class Order(t.NamedTuple):
    """``node``: a name in the endpoints of ``cluster``, whose certificate is used. ``source``: names the backup.

    ``draft``: describes the files of that backup, if the node has staged them from a repository.
    ``must_stay_closed``: as in ``clone.Access``.
    """

    node: str
    cluster: Cluster
    source: LogQuery
    software: Software
    logins: Logins
    timeout_s: float
    draft: str = ""
    must_stay_closed: bool = False


class Copy(t.NamedTuple):
    """The new ``backup``, and what was changed for which user. ``blueprint``: packed, if it is made of a draft."""

    backup: str = ""
    changes: t.Sequence[str] = ()
    blueprint: str = ""
    warnings: t.Sequence[str] = ()


def make_copy(order: Order, *, check: bool = False) -> Copy:
    """Make the copy. A dry run only checks that the backup exists, and that the node can read it."""
    access, software, name = read_access(order), order.software, order.cluster["name"]
    if order.draft:  # the plan has checked the version and the keys
        if check:
            return Copy()
        staged, changes = clone.make_from_draft(order.draft, name, software, access, order.timeout_s)
        return Copy(staged.name, changes, staged.pack())
    with store.leave_unmarked(is_dry_run=check):
        backup = source_node.require_backup(order.source.open_store(), order.source.backup)
    require_readable(backup, software.version)
    leave_out_misread_index(backup, software.version)
    warnings = clone.require_keys(backup, software)
    if check:
        return Copy(warnings=warnings)
    made, changes = clone.make(backup, order.source.open_store(name), software, access, order.timeout_s)
    return Copy(made.name, changes)


def read_access(order: Order) -> clone.Access | None:
    """Return the logins for changing the users; None for nodes without users (from 20.6 on, without TLS)."""
    trust, logins, version = order.cluster["tls"], order.logins, order.software.version
    if server_traits.traits(version).tls and not trust:
        return None
    if not logins.admin.password:
        raise ConfigError(
            f"the new password of {logins.admin.name} is missing",
            where="password",
            hint="Nothing was cloned. Set eventstore_admin_password in the inventory of the cluster that gets the data",
        )
    users.require_readable([logins.admin, *logins.users], [version])
    targets = query.read_endpoints(order.cluster["endpoints"], names=True)
    node = next(target for target in targets if target.name == order.node)
    return clone.Access(
        admin=logins.admin,
        password=logins.backup_password or logins.admin.password,
        users=logins.users,
        tls=tls.build_context_from_pem(trust["ca"]) if trust else None,
        server_name=node.server_name or node.address.host,
        must_stay_closed=order.must_stay_closed,
    )
