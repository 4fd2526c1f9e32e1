# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the definitions of an inventory with those in the database, and sends the requests that change them.

All nodes show a definition and let it be changed; the leader is asked, as it knows first. Each change is looked up
afterwards, because servers answer 200 to some values that they do not take (read in the source of 3.4.0 to 26.1).
"""

from __future__ import annotations

import functools
import json
import textwrap
import time
import typing as t

from ...common.errors import Again, ConfigError, GossipError, Playbook, Remedy
from ...common.wait import wait_until
from .client import Admin, Change

if t.TYPE_CHECKING:
    from ..gossip.view import Target

PRESENT, DISABLED, ABSENT = "present", "disabled", "absent"
# Real nodes give no answer about projections, and 503 about subscriptions, for up to 4 s after an election.
AGREE_S = 15.0
# Nodes answer before they have stored the settings of a projection. If it is started meanwhile, it runs, but is stored
# as disabled, and stands still after the next election (read in ManagedProjection.cs of 4.0.3 to 26.1).
STORED_S = 2.0
DEPLOY_OPTION = Remedy("Then", Playbook("site"), Playbook("rolling_restart"), Again())
AGAIN = "Earlier changes stay, and a projection may be left stopped. Correct the entry if needed, and run it again"
UNCHANGED = "Nothing was changed. "
MOST_ROUNDS = 4

State = dict[str, t.Any]


class VersionRefusal(ConfigError):
    """An entry that a later version of the nodes would take."""


class Leader:
    """The leader, queried and changed as one administrator.

    ``version``: of the nodes. ``new_names``: users and groups that the same run creates.
    """

    def __init__(self, target: Target, admin: Admin, version: str, new_names: t.Collection[str] = ()) -> None:
        self._target, self._admin = target, admin
        self.label, self.version, self.new_names = target.label, version, new_names
        self.has_users = bool(admin.user)

    def ask(self, path: str) -> t.Any:
        """The answer to GET ``path``; None if there is no such thing."""
        return self._admin.ask(self._target, path, patience_s=AGREE_S)

    def send(self, change: Change) -> None:
        self._admin.change(self._target, change, AGAIN)
        if change.path.endswith("/config"):
            time.sleep(STORED_S)  # nothing that a node answers shows that they are stored

    @functools.cached_property
    def _info(self) -> dict[str, t.Any]:
        return self.ask("/info") or {}

    def has(self, feature: str) -> bool:
        """Tell whether a feature is on, which it is unless ``/info`` shows it as off."""
        features = self._info.get("features") or {"projections": self._info.get("projectionsMode") != "None"}
        return bool(features.get(feature, True))

    @functools.cached_property
    def projections_mode(self) -> str:
        """The value of RunProjections: ``all``, ``system`` or ``none``; empty if the node does not say."""
        mode = self._info.get("projectionsMode")
        if not mode:
            for option in self.ask("/info/options") or ():
                if option["name"] == "RunProjections":
                    mode = option["value"]
        return str(mode or "").lower()


class Definition:
    """One thing that an inventory defines in the database, such as a projection.

    ``given``: the settings of its entry; the others keep their current or default values. ``warnings``: notes for the
    operator, filled when the definition is checked or changed.
    """

    kind: t.ClassVar[str]
    # What has to be on in /info, what it means if it is off, and how to turn it on.
    needs: t.ClassVar[tuple[str, str, str]] = ("", "", "")

    def __init__(self, name: str, entry: t.Mapping[str, t.Any]) -> None:
        self.label = f"{self.kind} {name}"
        self.state = entry.get("state", PRESENT)
        self.given = {key: value for key, value in {**entry, "state": self.state}.items() if value is not None}
        self.warnings: list[str] = []

    def look(self, leader: Leader) -> State | None:
        """The definition as the node has it; None if it has none of this name."""
        raise NotImplementedError

    def check(self, leader: Leader, found: State | None) -> None:
        """Raise ConfigError if the cluster would not do what the entry says. Runs before the first change."""

    def changes(self, found: State | None) -> list[Change]:
        """Return the requests that turn ``found`` into the wanted state; ConfigError if that is impossible."""
        raise NotImplementedError

    def finish(self, leader: Leader) -> None:
        """Do the work that remains after the changes were sent."""

    def failure(self, found: State | None) -> GossipError:
        """Return the error for a definition that is still ``found`` after all changes."""
        is_so, shall = found or {}, self.wanted(found) or {}
        names = [name for name in shall if is_so.get(name) != shall[name]]
        return GossipError(
            "this was changed, and the node still has "
            + (", ".join(f"{name} {is_so.get(name)} and not {shall[name]}" for name in names) or "it"),
            where=self.label,
            hint="Correct the entry, or leave out what this version does not accept, and run it again",
        )

    def refusal(self, problem: str, hint: str, *remedies: Remedy, kind: type[ConfigError] = ConfigError) -> ConfigError:
        return kind(problem, where=self.label, hint=f"{UNCHANGED}{hint}", remedies=remedies)

    def wanted(self, found: State | None) -> State | None:
        return None if self.state == ABSENT else {**(found or {}), **self.given}

    def differs(self, found: State, *names: str) -> bool:
        """Tell whether a given setting among ``names`` differs from ``found``. Some answers omit 0 and false."""
        return any((found.get(name) or 0) != (self.given[name] or 0) for name in names if name in self.given)


def to_camel_case(name: str) -> str:
    """An option as the servers call it: ``max_retry_count`` is ``maxRetryCount``."""
    first, *others = name.split("_")
    return first + "".join(map(str.capitalize, others))


class Step(t.NamedTuple):
    """A definition that differs: how the node has it, and the first requests to change that."""

    definition: Definition
    found: State | None
    changes: list[Change]


def apply_definitions(master: Target, admin: Admin, wanted: t.Sequence[Definition], *, check: bool) -> dict[str, t.Any]:
    """Check all definitions, then change those that differ, unless ``check``. Return the module's result."""
    leader = Leader(master, admin, admin.version)
    steps = prepare(leader, wanted)
    if not check:
        carry_out(leader, steps)
    return build_result(wanted, steps)


def prepare(leader: Leader, wanted: t.Sequence[Definition]) -> list[Step]:
    """Return the steps to the wanted state, and change nothing; ConfigError if a step is impossible."""
    labels = [definition.label for definition in wanted]
    steps = []
    for definition in wanted:
        if labels.count(definition.label) > 1:
            raise definition.refusal("this is listed twice", "Remove one of the entries")
        feature, problem, hint = definition.needs
        if not leader.has(feature):
            raise ConfigError(problem, where=leader.label, hint=hint, remedies=[DEPLOY_OPTION])
        found = definition.look(leader)
        definition.warnings = []
        definition.check(leader, found)
        changes = definition.changes(found)
        if changes:
            steps.append(Step(definition, found, changes))
    return steps


def carry_out(leader: Leader, steps: t.Iterable[Step]) -> None:
    """Take the steps in their order. An error has the warnings of those that were begun, as no result follows."""
    begun = []
    for definition, _found, changes in steps:
        begun.append(definition)
        try:
            _apply_changes(definition, changes, leader)
            definition.finish(leader)
        except GossipError as error:
            hint = ". ".join(filter(None, [error.hint, *_collect_warnings(begun)]))
            raise GossipError(error.problem, where=error.where, hint=hint) from None


def build_result(wanted: t.Iterable[Definition], steps: t.Sequence[Step]) -> dict[str, t.Any]:
    """Return the result of a module that has taken these steps, or would."""
    lines, diff = [], []
    for definition, found, changes in steps:
        lines.append(f"{definition.label}: {', '.join(change.text for change in changes)}")
        headers = dict.fromkeys(("before_header", "after_header"), definition.label)
        diff.append(
            {**headers, "before": format_definition(found), "after": format_definition(definition.wanted(found))}
        )
    return {"changed": bool(steps), "changes": lines, "diff": diff, "warnings": list(_collect_warnings(wanted))}


def _collect_warnings(wanted: t.Iterable[Definition]) -> t.Iterator[str]:
    for definition in wanted:
        yield from (f"{definition.label}: {warning}" for warning in definition.warnings)


def _apply_changes(definition: Definition, made: list[Change], leader: Leader) -> None:
    """Send the changes, and those that become necessary after them; GossipError if the node still differs."""
    found: State | None = None

    def find_remaining() -> list[Change]:
        nonlocal found
        found = definition.look(leader)
        return definition.changes(found)

    def has_moved_on(changes: list[Change]) -> bool:
        # Nodes answer DELETE before a projection is gone, and a second one would fail.
        return not changes if definition.state == ABSENT else _list_requests(changes) != _list_requests(made)

    for _round in range(MOST_ROUNDS):
        for change in made:
            leader.send(change)
        try:
            waited = wait_until(find_remaining, has_moved_on, timeout_s=AGREE_S)
        except ConfigError as error:  # its hint says that nothing was changed
            raise GossipError(error.problem, where=error.where, hint=error.hint.removeprefix(UNCHANGED)) from None
        made = waited.last
        if not made:
            return
        if not waited.ok:
            break
    raise definition.failure(found)


def _list_requests(made: list[Change]) -> list[tuple[str, str]]:
    return [(change.method, change.path) for change in made]


def format_definition(state: State | None) -> str:
    """Format a definition for a diff; a query comes last, line by line."""
    settings = {name: value for name, value in (state or {}).items() if name != "query" and value is not None}
    text = "".join(f"{name}: {json.dumps(value, ensure_ascii=False)}\n" for name, value in sorted(settings.items()))
    return text + (f"query: |\n{textwrap.indent(state['query'], '  ')}\n" if state and "query" in state else "")
