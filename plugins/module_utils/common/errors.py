# SPDX-License-Identifier: GPL-3.0-or-later
"""Problems and errors of the collection, all with a place and a remedy.

A ``Problem`` is reported, an ``EventStoreError`` is raised; an error that stands for problems has their codes.
"""

from __future__ import annotations

import contextlib
import contextvars
import errno
import json
import re
import shlex
import typing as t
from dataclasses import dataclass, field

_Error = t.TypeVar("_Error", bound="EventStoreError")
# In name=value, Ansible splits at blanks, pairs quotes and decodes backslashes. A backtick ends a printed command.
_NEEDS_JSON = re.compile(r"""[\s'"\\`]""")
_TEMPLATE = re.compile(r"\{[{%#]")


class CommandFacts(t.TypedDict, total=False):
    """A command as modules return it: ``playbook``, ``variables`` and ``limit``, or ``machine`` and ``shell``.

    With ``again``, it is the refused command with more ``variables``, and perhaps ``without_limit``.
    With ``check``, the playbook makes a dry run.
    """

    again: bool
    without_limit: bool
    without: str
    playbook: str
    variables: dict[str, str]
    limit: list[str]
    check: bool
    machine: str
    shell: str


class RemedyFacts(t.TypedDict):
    """A remedy as modules return it."""

    purpose: str
    commands: list[CommandFacts]
    discards: str


class _OptionalFacts(t.TypedDict, total=False):
    remedies: list[RemedyFacts]
    subject: str


class ProblemFacts(_OptionalFacts):
    """A problem as modules return it and filters read it. It has ``remedies`` and ``subject`` only if there are any."""

    code: str
    text: str
    hint: str
    where: str


@dataclass(frozen=True)
class Playbook:
    """A run of a playbook of this collection, with the operator's inventory. ``name``: such as start."""

    name: str
    variables: t.Mapping[str, str] = field(default_factory=dict, hash=False)
    limit: t.Sequence[str] = field(default=(), hash=False)
    check: bool = False

    def facts(self) -> CommandFacts:
        facts: CommandFacts = {"playbook": self.name, "variables": dict(self.variables), "limit": list(self.limit)}
        return {**facts, "check": True} if self.check else facts

    def __str__(self) -> str:
        words = ["ansible-playbook", f"eventstore.cluster.{self.name}", *list_arguments(self.variables)]
        if self.limit:
            words += ["--limit", ",".join(self.limit)]
        if self.check:
            words.append("--check")
        return f"`{shlex.join(words)}`"


@dataclass(frozen=True)
class Again:
    """The refused command once more, with more variables. A module does not know that command, nor whose play it is."""

    variables: t.Mapping[str, str] = field(default_factory=dict, hash=False)
    without_limit: bool = False
    without: str = ""  # a variable to leave out
    check: bool = False
    limit: t.Sequence[str] = field(default=(), hash=False)  # Ansible takes the last --limit of a command

    def facts(self) -> CommandFacts:
        facts: CommandFacts = {"again": True, "variables": dict(self.variables), "without_limit": self.without_limit}
        if self.check:
            facts["check"] = True
        if self.limit:
            facts["limit"] = list(self.limit)
        return {**facts, "without": self.without} if self.without else facts

    def __str__(self) -> str:
        left_out = "--limit" if self.without_limit else self.without
        changes = [f"without `{left_out}`"] if left_out else []
        added = list_arguments(self.variables)
        if self.limit:
            added += ["--limit", ",".join(self.limit)]
        if self.check:
            added.append("--check")
        if added:
            changes.append(f"with `{shlex.join(added)}`")
        return f"the same command {' and '.join(changes) or 'again'}"


def list_arguments(variables: t.Mapping[str, str]) -> list[str]:
    """Return the arguments from which Ansible reads these values unchanged. ``join_list`` makes that of a list."""
    words = []
    for name, value in variables.items():
        argument = f"{name}={value}"
        if _NEEDS_JSON.search(value) or _TEMPLATE.search(value):
            items = _read_json_list(value)
            given = list(map(_keep_as_text, items)) if items else _keep_as_text(value)
            argument = json.dumps({name: given}).replace("`", "\\u0060")
        words += ["-e", argument]
    return words


def join_module_arguments(arguments: t.Mapping[str, str]) -> str:
    """Return the value of the option -a of ansible, from which a module reads these arguments unchanged."""
    if any(map(_NEEDS_JSON.search, arguments.values())):
        return json.dumps(dict(arguments)).replace("`", "\\u0060")
    return " ".join(f"{name}={value}" for name, value in arguments.items())


def _keep_as_text(text: str) -> object:
    return {"__ansible_unsafe": text} if _TEMPLATE.search(text) else text


def join_list(items: t.Sequence[str]) -> str:
    """Return a list as the value of a command's variable: with commas, or as JSON if these would be ambiguous."""
    text = ",".join(items)
    return text if split_list(text) == list(items) else json.dumps(list(items))


def split_list(text: str) -> list[str]:
    """Read a list as an operator types it, or as ``join_list`` returns it."""
    return _read_json_list(text) or [item.strip() for item in text.split(",") if item.strip()]


def _read_json_list(text: str) -> list[str]:
    """Return the strings of a JSON list; nothing if the text is anything else."""
    with contextlib.suppress(ValueError):
        if text.startswith('["'):
            return list(map(str, json.loads(text)))
    return []


@dataclass(frozen=True)
class Shell:
    """A command line that root, or an administrator, runs on a machine. ``machine``: "" for the message's own."""

    machine: str
    line: str

    def facts(self) -> CommandFacts:
        return {"machine": self.machine, "shell": self.line}

    def __str__(self) -> str:
        return f"on {self.machine or 'this host'} `{self.line}`"


@dataclass(frozen=True, init=False)
class Remedy:
    """A way out of a problem: commands, in their order.

    ``purpose`` begins the sentence, as "To abandon the restore". ``discards``: the events or files that are lost by it.
    """

    purpose: str
    commands: tuple[Playbook | Again | Shell, ...]
    discards: str

    def __init__(self, purpose: str, *commands: Playbook | Again | Shell, discards: str = "") -> None:
        object.__setattr__(self, "purpose", purpose)
        object.__setattr__(self, "commands", commands)
        object.__setattr__(self, "discards", discards)

    def facts(self) -> RemedyFacts:
        commands = [command.facts() for command in self.commands]
        return {"purpose": self.purpose, "commands": commands, "discards": self.discards}

    def introduce(self, action: str) -> str:
        """Return a sentence with the purpose and the cost of this remedy, which ends with ``action``."""
        cost = f" (discards {self.discards})" if self.discards else ""
        return f"{self.purpose}{cost}: {action}"

    def __str__(self) -> str:
        return self.introduce(", then ".join(map(str, self.commands)))


SEE_STATUS = Remedy("To see the cluster and its problems", Playbook("status"))


def read_remedy(facts: t.Mapping[str, t.Any]) -> Remedy:
    """Make a remedy of its facts, as a module has returned them or a task has written them."""
    return Remedy(facts["purpose"], *map(_read_command, facts["commands"]), discards=facts.get("discards") or "")


def _read_command(facts: t.Mapping[str, t.Any]) -> Playbook | Again | Shell:
    variables = {str(name): str(value) for name, value in (facts.get("variables") or {}).items()}
    check, limit = bool(facts.get("check")), tuple(facts.get("limit") or ())
    if facts.get("again"):
        return Again(variables, bool(facts.get("without_limit")), str(facts.get("without", "")), check, limit)
    if facts.get("playbook"):
        return Playbook(facts["playbook"], variables, list(limit), check)
    return Shell(facts.get("machine") or "", facts["shell"])


def order_remedies(remedies: t.Iterable[Remedy]) -> tuple[Remedy, ...]:
    """Put the remedies that discard nothing first, and name each once."""
    return tuple(sorted(dict.fromkeys(remedies), key=lambda remedy: bool(remedy.discards)))


def append_remedies(hint: str, remedies: t.Iterable[Remedy]) -> str:
    """Add a sentence to a hint for each remedy that the hint does not name yet."""
    return _append_sentences(hint, order_remedies(remedies))


def _append_sentences(hint: str, sentences: t.Iterable[Remedy | str]) -> str:
    for sentence in map(str, sentences):
        if sentence not in hint:
            hint = f"{end_sentence(hint)} {sentence}".lstrip()
    return hint


# Returns a remedy that works for the reader of a message, or a sentence if no command does.
Adapt = t.Callable[[Remedy], t.Union[Remedy, str]]
_adapt: contextvars.ContextVar[Adapt] = contextvars.ContextVar("adapt", default=lambda remedy: remedy)


@contextlib.contextmanager
def adapt_remedies(adapt: Adapt) -> t.Iterator[None]:
    """Pass the remedies of all problems and errors that are made meanwhile through ``adapt``."""
    token = _adapt.set(adapt)
    try:
        yield
    finally:
        _adapt.reset(token)


def _advise(hint: str, remedies: t.Iterable[Remedy]) -> tuple[str, tuple[Remedy, ...]]:
    """Return the whole hint of a problem or an error, and the remedies that it names."""
    adapted = list(map(_adapt.get(), order_remedies(remedies)))
    return _append_sentences(hint, adapted), tuple(each for each in adapted if isinstance(each, Remedy))


@dataclass(frozen=True)
class Problem:
    """A reported problem. ``code`` is for conditions, ``text`` says what is wrong, ``hint`` what to do.

    ``where``: the host or server that has it, "" where the sentence names it or the whole cluster has it.
    ``remedies`` are appended to ``hint``, so that every message has them.
    ``subject``: what it is about, such as an address, for a program that must tell problems of one code apart.
    """

    code: str
    text: str
    hint: str
    where: str = ""
    remedies: t.Sequence[Remedy] = ()
    subject: str = ""

    def __post_init__(self) -> None:
        hint, remedies = _advise(self.hint, self.remedies)
        object.__setattr__(self, "remedies", remedies)
        object.__setattr__(self, "hint", hint)

    def facts(self) -> ProblemFacts:
        facts: ProblemFacts = {"code": self.code, "text": self.text, "hint": self.hint, "where": self.where}
        if self.remedies:
            facts["remedies"] = [remedy.facts() for remedy in self.remedies]
        if self.subject:
            facts["subject"] = self.subject
        return facts


def read_problem(facts: ProblemFacts) -> Problem:
    """Make a problem of its facts."""
    remedies = [read_remedy(remedy) for remedy in facts.get("remedies", ())]
    return Problem(
        facts["code"], facts["text"], facts["hint"], facts.get("where", ""), remedies, facts.get("subject", "")
    )


def describe_codes(codes: t.Iterable[str], text: str, where: str) -> list[ProblemFacts]:
    """Return a problem for each code of a failure that has only one text."""
    return [Problem(code, text, "", where).facts() for code in codes]


def name_machine(facts: ProblemFacts, host: str) -> ProblemFacts:
    """Return a problem of a machine with its name in the commands for "this machine"."""
    if not any(command.get("machine") == "" for remedy in facts.get("remedies", ()) for command in remedy["commands"]):
        return facts
    problem = read_problem(facts)
    hint, remedies = problem.hint, []
    for remedy in problem.remedies:
        commands = (
            Shell(each.machine or host, each.line) if isinstance(each, Shell) else each for each in remedy.commands
        )
        remedies.append(Remedy(remedy.purpose, *commands, discards=remedy.discards))
        hint = hint.replace(str(remedy), str(remedies[-1]))
    return Problem(problem.code, problem.text, hint, problem.where, remedies, problem.subject).facts()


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

    ``codes``: of the problems that it stands for; a message ends with them. ``remedies`` are appended to ``hint``.
    """

    has_changed = False  # it is no refusal: a service has been stopped or started

    def __init__(
        self,
        problem: str,
        *,
        where: str = "",
        hint: str = "",
        codes: t.Sequence[str] = (),
        remedies: t.Iterable[Remedy] = (),
    ) -> None:
        super().__init__(problem)
        self.problem = problem
        self.where = where
        self.hint, self.remedies = _advise(hint, remedies)
        self.codes = tuple(dict.fromkeys(codes))

    @classmethod
    def of(cls: type[_Error], problem: Problem) -> _Error:
        return cls(
            problem.text, where=problem.where, hint=problem.hint, codes=[problem.code], remedies=problem.remedies
        )

    def as_problem(self, code: str) -> Problem:
        return Problem(code, self.problem, self.hint, self.where, self.remedies)

    def facts(self) -> dict[str, t.Any]:
        """Return the result of a task that fails with this error. It has the key ``remedies`` only if there are any."""
        remedies = {"remedies": [remedy.facts() for remedy in self.remedies]} if self.remedies else {}
        changed = {"changed": True} if self.has_changed else {}
        return {"msg": str(self), "codes": list(self.codes), **remedies, **changed}

    def __str__(self) -> str:
        text = f"{self.where}: {self.problem}" if self.where else self.problem
        text = f"{end_sentence(text)} {self.hint}" if self.hint else text
        return f"{text} [{', '.join(self.codes)}]" if self.codes else text


# A bad sector is EIO, or with direct I/O ENODATA or EILSEQ. ext4 and XFS report corrupt metadata as EUCLEAN, and a
# wrong checksum as EBADMSG; ZFS has EBADE for that. A controller with macOS lacks some of these names.
_DAMAGE_NAMES = ("EIO", "ENODATA", "EILSEQ", "EUCLEAN", "EBADMSG", "EBADE")
_DAMAGE = frozenset(getattr(errno, name) for name in _DAMAGE_NAMES if hasattr(errno, name))


def is_damage(error: OSError) -> bool:
    """Tell whether an error of opening, examining or reading a file means that the file is damaged.

    Do not ask this about a write or a sync, whose errors say nothing about the file that is being copied.
    """
    return error.errno in _DAMAGE


@contextlib.contextmanager
def blame_file(path: object) -> t.Iterator[None]:
    """Give this path to an OSError that has none, as that of a read or a write. It shows which disk has failed."""
    try:
        yield
    except OSError as error:
        if error.errno and error.filename is None:
            error.filename = str(path)
        raise


class ConfigError(EventStoreError):
    """A configuration file, an option, an environment variable or a command line."""


class WatchdogError(EventStoreError):
    """A watchdog file."""


class TopologyError(EventStoreError):
    """The plan of a cluster."""


class GossipError(EventStoreError):
    """An endpoint, or what it answered."""


class ServiceError(EventStoreError):
    """A process or a service, or work on a node that cannot go on. Its subclasses blame the data or the disk."""

    # If the message says that the service was left running: the error to report by a caller that stops it after all.
    if_stopped: ServiceError | None = None


class CorruptionError(ServiceError):
    """A file of a database or a backup is corrupt, unreadable or lost. Only another copy of it helps."""


class StorageError(ServiceError):
    """A disk is full, read-only or failing, or denies access. The data may be intact, so the work can be repeated."""


class DistributionError(EventStoreError):
    """An archive of the software."""


class HostError(EventStoreError):
    """A Windows host: what is sent to it, or what it answered."""


class UpgradeError(EventStoreError):
    """A route from one version to another."""


class FormatError(EventStoreError, ValueError):
    """Malformed output of another program."""
