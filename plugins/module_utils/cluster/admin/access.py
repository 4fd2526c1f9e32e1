# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides who may use a cluster: the default ACL of a new one, and what later runs change of its users and its ACL.

No role of an ACL means "every user who has logged in", so before 23.6 a group stands for that.
"""

from __future__ import annotations

import typing as t
import uuid
from dataclasses import dataclass, replace

from ...common import server_traits
from ...common.errors import Playbook, Problem, Remedy
from . import canary, definitions, streams
from .client import Admin, Change, fetch_versions
from .streams import CLIENTS, EVERYONE, DefaultAcl
from .users import PRESENT, Users, Wanted

if t.TYPE_CHECKING:
    import ssl

    from ..gossip.view import Target

ACL, USERS = "eventstore_default_acl", "eventstore_users"
ATOMPUB = "EnableAtomPubOverHttp"
OPEN_PROJECTIONS, OPEN_METADATA = "open-projections", "open-metadata"
ACCEPT_PROJECTIONS = "eventstore_accept_open_projections"
DIFFERS = "access-differs"
_USER_STREAMS = "user_streams"

Acl = t.Mapping[str, t.Any]  # as the options of es_default_acl


def choose_first_acl(version: str, given: Acl) -> Acl:
    """Return the default ACL of a new cluster. Before 23.6, the rights that ``given`` leaves out go to the group."""
    if not server_traits.traits(version).anonymous_streams:
        return given
    rights = dict(given.get(_USER_STREAMS) or {})
    with_all_rights = streams.narrow([EVERYONE], DefaultAcl(given).given, _USER_STREAMS)
    if rights.get("write_metadata") is None and EVERYONE not in with_all_rights:
        rights["write_metadata"] = with_all_rights
    for right in streams.RIGHTS:
        if rights.get(right) is None:
            rights[right] = [CLIENTS]
    return {**given, _USER_STREAMS: rights}


def are_all_users_clients(version: str, given: Acl) -> bool:
    """Tell whether a new cluster puts every listed user in the group. An operator who names it chooses its members."""
    return _names_clients(choose_first_acl(version, given)) and not _names_clients(given)


def _names_clients(acl: Acl) -> bool:
    return any(CLIENTS in names for names in DefaultAcl(acl).given.values())


def has_first_acl(version: str, given: Acl) -> bool:
    """Tell whether a new cluster gets another default ACL than the server's own."""
    return not DefaultAcl(choose_first_acl(version, given)).is_builtin


def needs_atompub(version: str, given: Acl) -> bool:
    """Tell whether a new cluster with TLS needs AtomPub, which is the only way to write an ACL over HTTP."""
    return server_traits.traits(version).tls and has_first_acl(version, given)


def has_open_projections(version: str) -> bool:
    traits = server_traits.traits(version)
    return traits.anonymous_streams and not traits.checks_link_targets


def lets_anyone_read(given: Acl) -> bool:
    """Tell whether the default ACL of an inventory says that anyone may read the events."""
    rights = given.get(_USER_STREAMS)
    return isinstance(rights, dict) and EVERYONE in (rights.get("read") or ())


def serves_strangers(leader: Target, trust: ssl.SSLContext | None) -> bool:
    """Tell whether a running cluster is known to serve clients without a user, by its ACL or despite it."""
    stranger, version = Admin(trust), fetch_versions([leader], trust)[0]
    if server_traits.traits(version).managers:  # no stream has this name, so the default ACL decides
        return stranger.get([leader], f"/streams/{uuid.uuid4()}", as_user=False)[0].status == 404
    return has_open_projections(version) and definitions.Leader(leader, stranger, version).has("projections")


def shows_links_to_strangers(leader: Target, trust: ssl.SSLContext | None) -> bool:
    """Tell whether the standard projections have ever run. Their streams stay readable for all (measured)."""
    return _ask_for_links(leader, trust) == 200


def may_show_links_to_strangers(leader: Target, trust: ssl.SSLContext | None) -> bool:
    """Do as ``shows_links_to_strangers``, but count a timeout or a busy node as yes."""
    return _ask_for_links(leader, trust) not in (401, 404)


def _ask_for_links(leader: Target, trust: ssl.SSLContext | None) -> int | None:
    return Admin(trust).get([leader], "/streams/%24streams", as_user=False)[0].status


def report_open_projections(version: str, *, is_planned: bool) -> Problem:
    """Return the problem of a cluster with TLS whose projections show its events to all, or would."""
    other_way = "Use 23.10 or later, or a cluster that has never run projections" if is_planned else "Upgrade to 23.10"
    return Problem(
        OPEN_PROJECTIONS,
        f"on {version}, the streams of projections show all events to clients without a user, despite any ACL",
        f"{other_way}. To accept that anyone can read all events, set {ACCEPT_PROJECTIONS}: true",
    )


@dataclass(frozen=True)
class Access:
    """The users and the default ACL of the inventory, and a cluster in which ``accounts`` has logged in."""

    leader: Target
    version: str
    accounts: Users
    users: t.Sequence[Wanted]
    acl: Acl

    def close(self) -> list[str]:
        """Give a new cluster its default ACL, and return the changes. Users come afterwards, to join the group."""
        acl = DefaultAcl(choose_first_acl(self.version, self.acl))
        if acl.is_builtin or streams.is_acl_written(self._connect()):  # by an interrupted run, or by the operator since
            return []
        if are_all_users_clients(self.version, self.acl):
            self.accounts.mark_clients()
        if server_traits.traits(self.version).managers:
            # The node that verifies a backup has no password. This stream has nothing but random IDs.
            event = {"eventId": str(uuid.uuid4()), "eventType": "$metadata", "data": {"$acl": {"$r": EVERYONE}}}
            self._connect().send(Change("POST", f"{canary.STREAM}/metadata", [event], ""))
        return self._set_acl(acl)

    def check_closed(self) -> list[Problem]:
        """Return a problem if a cluster lacks the ACL of ``close``, and the inventory has none to compare."""
        if DefaultAcl(self.acl).given or not has_first_acl(self.version, self.acl):
            return []
        leader = self._connect()
        if not leader.has("atomPub") or streams.is_acl_written(leader):
            return []
        rights = ", ".join(f"{right}: [{CLIENTS}]" for right in streams.RIGHTS)
        problem = Problem(
            DIFFERS,
            "the run that created the cluster did not write its default ACL, so clients need no user",
            f"Give each application's user the group {CLIENTS}, and set {ACL}: {{{_USER_STREAMS}: {{{rights}}}}}. To "
            f"keep the cluster open, write {EVERYONE} in place of {CLIENTS}",
            remedies=[Remedy("Then", Playbook("definitions"))],
        )
        return [problem]

    def apply_all(self) -> list[str]:
        """Apply the ACL and the users with their passwords, as a restored database needs. Return the changes."""
        try:
            changes = self._set_acl(DefaultAcl(self.acl))
        finally:  # a removed user stays out, even if the nodes take no ACL
            of_users = self.accounts.bring(self.users, check=False)["changes"]
        return [*changes, *of_users]

    def update(self, *, check: bool) -> tuple[list[str], list[Problem]]:
        """Apply the users, but change no existing password and no ACL, on which applications may depend.

        Return the changes, and a problem for what still differs.
        """
        harmless = self.accounts.drop_other_passwords(self.users)
        done = self.accounts.bring(harmless, check=check)
        others = []
        for user, applied in zip(self.users, harmless):
            if user.password == applied.password:
                continue
            # The password of a disabled user can be tried only once it is enabled.
            was_disabled = done["diff"]["before"].get(user.name, {}).get("state", PRESENT) != PRESENT
            if not (was_disabled and (check or self.accounts.accepts(user))):
                others.append(user.name)
        differing = [problem for problem in self._compare_acl() if problem.code == DIFFERS]
        return done["changes"], [*_report_other_passwords(others), *differing]

    def compare(self) -> list[Problem]:
        """Return a problem for the users that differ from the inventory, and one for the ACL."""
        problems = []
        if changes := self.accounts.bring(self.users, check=True)["changes"]:
            text = f"the users differ from {USERS}, which needs these changes: {'; '.join(changes)}"
            problems.append(Problem("drift", text, "", remedies=[Remedy("To apply them", Playbook("users"))]))
        problems += (replace(each, code="drift") if each.code == DIFFERS else each for each in self._compare_acl())
        return problems

    def _compare_acl(self) -> t.Iterator[Problem]:
        acl = DefaultAcl(self.acl)
        for step in self._prepare(acl):
            found, wanted = step.found or {}, acl.wanted(step.found)
            if given := [name for name in acl.given if wanted[name] != found.get(name)]:
                yield Problem(
                    DIFFERS,
                    f"the default ACL differs from {ACL} in {', '.join(given)}, and was left as it is",
                    "Check that applications keep the rights that they need, or correct the inventory",
                    remedies=[Remedy("To apply it", Playbook("definitions"))],
                )
            for name in acl.list_open_metadata(found):  # an earlier release has applied it
                yield Problem(
                    OPEN_METADATA,
                    f"{name} has {', '.join(found[name])}, who can truncate any stream or change its ACL, "
                    "although the ACL does not give them all other permissions",
                    "If applications need that permission, set write_metadata in the inventory",
                    remedies=[Remedy("To take it away", Playbook("definitions"))],
                )

    def _set_acl(self, acl: DefaultAcl) -> list[str]:
        steps = self._prepare(acl)
        definitions.carry_out(self._connect(), steps)
        return ["default ACL: set"] if steps else []

    def _prepare(self, acl: DefaultAcl) -> list[definitions.Step]:
        leader = self._connect()
        if not acl.given or (acl.is_builtin and not leader.has("atomPub")):  # an open ACL is no reason to turn that on
            return []
        return definitions.prepare(leader, [acl])

    def _connect(self) -> definitions.Leader:
        return definitions.Leader(self.leader, self.accounts.admin, self.version)


def _report_other_passwords(names: t.Sequence[str]) -> t.Iterator[Problem]:
    if names:
        yield Problem(
            DIFFERS,
            f"the password of {', '.join(names)} is not that of the inventory, and was left as it is",
            "Applications may still use the present one. If a user manages its own password, list it without one",
            remedies=[Remedy("To set the passwords of the inventory", Playbook("users"))],
        )
