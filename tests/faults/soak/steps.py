# SPDX-License-Identifier: GPL-3.0-or-later
"""A step is one thing that an operator does or that happens to the machines. A seed gives a sequence of them."""

from __future__ import annotations

import random
import shlex
import typing as t

MACHINES = ("node1", "node2", "node3")
SETUPS = ("tls", "managers", "tls", "nodes")
# These happen while a playbook is paused before a task. The last five are a second operator and the timers.
TROUBLES = ("kill", "fail", "power-cut", "reboot", "cut", "full-disk", "site", "start", "stop", "restart", "night")
# In these steps, another host can lose its power when the next node goes down.
SECOND_LOSS, ROLLS = "second-loss", ("rolling_restart", "patch", "move_data", "upgrade")


class Step(t.NamedTuple):
    """A step. ``at`` is the number or a part of the name of the task before which the ``troubles`` happen."""

    name: str
    how: str = ""
    on: str = ""
    at: str = ""
    troubles: tuple[str, ...] = ()

    def __str__(self) -> str:
        values = {"how": self.how, "on": self.on, "at": self.at, "troubles": ",".join(self.troubles)}
        return " ".join([self.name, *(f"{key}={shlex.quote(value)}" for key, value in values.items() if value)])


class Kind(t.NamedTuple):
    """A kind of step. ``tasks`` is about how many its playbook runs on machines; with 0 it gets no troubles."""

    weight: int
    tasks: int = 0
    hows: tuple[str, ...] = ("",)
    slips: tuple[str, ...] = ()


KINDS = {
    "site": Kind(2, 7),
    "apply": Kind(3, 40),
    "rolling_restart": Kind(3, 21),
    "stop": Kind(3, 6, ("", "all", "recover")),
    "patch": Kind(5, 45),
    "move_data": Kind(8, 43, ("", "other-disk"), ("alias", "link", "nested", "foreign", "cluttered", "back")),
    "backup": Kind(2, 3),
    "restore": Kind(6, 80, ("", "twice", "one", "from-store", "until")),
    "clone": Kind(1, 150),
    "remove": Kind(2, 40, ("",), ("elsewhere",)),
    "replace": Kind(1, 22),
    "scale": Kind(1, 70),
    "convert": Kind(1, 70),
    "promote": Kind(1, 90, ("planned", "lost", "return")),
    "upgrade": Kind(2, 13, ("", "full-stop")),
    "abandon": Kind(1, 0, ("", "stopped")),
    "scavenge": Kind(1, 12),
    "move_leader": Kind(1, 3),
    "credentials": Kind(1, 6),
    "rotate": Kind(1, 50),
    "look": Kind(1),
    "night": Kind(7, 0, ("", "clock", "cut", "store-down", "unmounted", "one-timer", "damage", "scavenge")),
    "wrong-disk": Kind(2, 0, ("", "forked")),
    "corrupt": Kind(3, 8, ("", "torn")),
    "power-cut": Kind(2, 0, ("", "all")),
    "reboot": Kind(1),
    "full-disk": Kind(1),
    "cut": Kind(1),
    "lose": Kind(
        8, 0, ("data", "root-disk", "root-disks", "for-now", "in-upgrade", "majority", "all", "leaving", "returns")
    ),
    "hamper": Kind(2, 0, ("full", "read-only", "no-python")),
    "colleague": Kind(3, 0, ("site", "start", "rolling_restart")),
    "pending": Kind(3, 0, ("data", "log", "recover")),
}


def choose_setup(seed: int) -> str:
    return SETUPS[seed % len(SETUPS)]


def draw(seed: int, count: int) -> list[Step]:
    """Return the steps of a seed. A longer sequence begins with the shorter one."""
    return [_draw_step(f"{seed}/{number}") for number in range(count)]


def _draw_step(place: str) -> Step:
    """Let the kinds race for a place, each with its own dice: a new kind changes only the steps that it wins."""
    name = min(KINDS, key=lambda name: random.Random(f"{place}/{name}").expovariate(KINDS[name].weight))
    dice = random.Random(place)
    kind, machine = KINDS[name], dice.choice((*MACHINES, "leader"))
    if kind.slips and dice.random() < 0.5:
        return Step(name, dice.choice(kind.slips), machine)
    step = Step(name, dice.choice(kind.hows), machine)
    if not kind.tasks or dice.random() < 0.3:
        return step
    troubles: tuple[str, ...] = (dice.choice(TROUBLES),)
    if troubles[0] not in ("kill", "fail") and dice.random() < 0.4:
        troubles = ("kill", *troubles)
    at = str(dice.randint(1, kind.tasks))
    return step._replace(at=at, troubles=(SECOND_LOSS,) if name in ROLLS and dice.random() < 0.25 else troubles)


def show(steps: t.Iterable[Step]) -> str:
    return "; ".join(map(str, steps))


def parse(text: str) -> list[Step]:
    """Read what ``show`` writes. ValueError says what is wrong."""
    words = shlex.shlex(text, posix=True, punctuation_chars=";")
    words.whitespace_split = True
    groups: list[list[str]] = [[]]
    for word in words:
        if word == ";":
            groups.append([])
        else:
            groups[-1].append(word)
    return [_parse_step(group[0], group[1:]) for group in groups if group]


def _parse_step(name: str, words: t.Sequence[str]) -> Step:
    _expect("step", name, KINDS)
    values = {}
    for word in words:
        key, _, values[key] = word.partition("=")
        _expect(f"key of {name}", key, Step._fields[1:])
    troubles = tuple(filter(None, values.get("troubles", "").split(",")))
    step = Step(name, values.get("how", ""), values.get("on", ""), values.get("at", ""), troubles)
    _expect(f"how of {name}", step.how, (*KINDS[name].hows, *KINDS[name].slips))
    _expect("machine", step.on, ("", *MACHINES, "leader"))
    for trouble in () if troubles == (SECOND_LOSS,) and name in ROLLS else troubles:
        _expect("trouble", trouble, TROUBLES if KINDS[name].tasks else ())
    if bool(step.at) != bool(troubles):
        raise ValueError(f"{name}: expected both at= and troubles=, or neither")
    return step


def _expect(what: str, word: str, known: t.Collection[str]) -> None:
    if word not in known:
        raise ValueError(f"{word!r} is no {what}; expected one of: {', '.join(filter(None, known)) or 'none'}")
