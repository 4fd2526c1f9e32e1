# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Problems and errors of the collection, all with a place and a remedy.

A ``Problem`` is reported, an ``EventStoreError`` is raised; an error that stands for problems has their codes.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

_Error = t.TypeVar("_Error", bound="EventStoreError")


class ProblemFacts(t.TypedDict):
    """A problem as modules return it and filters read it."""

    code: str
    text: str
    hint: str
    where: str


@dataclass(frozen=True)
class Problem:
    """A reported problem. ``code`` is for conditions, ``text`` says what is wrong, ``hint`` what to do.

    ``where``: the host or server that has it, "" where the sentence names it or the whole cluster has it.
    """

    code: str
    text: str
    hint: str
    where: str = ""

    def facts(self) -> ProblemFacts:
        return {"code": self.code, "text": self.text, "hint": self.hint, "where": self.where}


def end_sentence(text: str) -> str:
    """Add a full stop, unless the text is empty or already ends with one or with a question mark."""
    return text if not text or text.endswith((".", "?")) else f"{text}."


def group_problem_places(problems: t.Iterable[ProblemFacts]) -> dict[tuple[str, str, str], list[str]]:
    """Map each distinct problem, as its code and two sentences, to all places that have it."""
    places: dict[tuple[str, str, str], list[str]] = {}
    for problem in problems:
        where = places.setdefault((problem["code"], end_sentence(problem["text"]), end_sentence(problem["hint"])), [])
        if problem.get("where") and problem["where"] not in where:
            where.append(problem["where"])
    return places


def format_problem_lines(problems: t.Iterable[ProblemFacts]) -> list[str]:
    """Format one line for each problem: its code, where, what is wrong, what to do."""
    return [
        f"- {code}: {', '.join(where)}{': ' if where else ''}{text} {hint}".rstrip()
        for (code, text, hint), where in group_problem_places(problems).items()
    ]


class EventStoreError(Exception):
    """The base of the collection's errors.

    ``problem``: what was expected and what came; ``where``: file, line, option or address; ``hint``: what to do.

    ``codes``: of the problems that it stands for; a message ends with them.
    """

    def __init__(self, problem: str, *, where: str = "", hint: str = "", codes: t.Sequence[str] = ()) -> None:
        super().__init__(problem)
        self.problem = problem
        self.where = where
        self.hint = hint
        self.codes = tuple(codes)

    @classmethod
    def of(cls: type[_Error], problem: Problem) -> _Error:
        return cls(problem.text, where=problem.where, hint=problem.hint, codes=[problem.code])

    def as_problem(self, code: str) -> Problem:
        return Problem(code, self.problem, self.hint, self.where)

    def __str__(self) -> str:
        text = f"{self.where}: {self.problem}" if self.where else self.problem
        text = f"{end_sentence(text)} {self.hint}" if self.hint else text
        return f"{text} [{', '.join(self.codes)}]" if self.codes else text


class ConfigError(EventStoreError):
    """A configuration file, an option, an environment variable or a command line."""


class WatchdogError(EventStoreError):
    """A watchdog file."""


class TopologyError(EventStoreError):
    """The plan of a cluster."""


class GossipError(EventStoreError):
    """An endpoint, or what it answered."""


class ServiceError(EventStoreError):
    """A process or a service."""


class DistributionError(EventStoreError):
    """An archive of the software."""


class HostError(EventStoreError):
    """A Windows host: what is sent to it, or what it answered."""


class UpgradeError(EventStoreError):
    """A route from one version to another."""


class FormatError(EventStoreError, ValueError):
    """Malformed output of another program."""


__all__ = [
    "ConfigError",
    "DistributionError",
    "EventStoreError",
    "FormatError",
    "GossipError",
    "HostError",
    "Problem",
    "ProblemFacts",
    "ServiceError",
    "TopologyError",
    "UpgradeError",
    "WatchdogError",
    "end_sentence",
    "format_problem_lines",
    "group_problem_places",
]
