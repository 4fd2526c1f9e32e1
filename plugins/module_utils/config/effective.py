# SPDX-License-Identifier: GPL-3.0-or-later
"""The options that a server works with, and where each value comes from: what its layers say, joined."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from ..common.errors import ConfigError, FormatError
from . import values

if t.TYPE_CHECKING:
    from .options import Option, OptionSet, Value

DEFAULT = "<DEFAULT>"


class Refused(ConfigError):
    """The server exits because of ``option``. ``unknown``: the names that are not options, if that is the reason."""

    def __init__(self, problem: str, *, where: str, hint: str, option: str, unknown: tuple[str, ...] = ()) -> None:
        super().__init__(problem, where=where, hint=hint)
        self.option, self.unknown = option, unknown


LOG_LEVEL = "LogLevel"


@dataclass(frozen=True)
class Setting:
    """The winner of one option. ``raw`` is the text as the server's dump shows it, ``hides`` what weaker layers say."""

    option: Option
    value: Value
    raw: str
    source: str
    hides: tuple[tuple[str, str], ...] = ()

    @property
    def is_ignored_by_reload(self) -> bool:
        """Tell whether a reload keeps the former value, as it does for the log level Default (20.10.6 to 26.0.3)."""
        return self.option.name == LOG_LEVEL and str(self.value).lower() == "default"

    @property
    def change(self) -> str:
        """What it takes to give a running node this value; one of ``options.CHANGES``."""
        return "restart" if self.is_ignored_by_reload else self.option.change


class Effective(t.Mapping[str, Setting]):
    """Option name -> Setting, in the order of the dump; ``ignored``: what the server skips or misreads in silence."""

    def __init__(self, options: OptionSet, settings: t.Mapping[str, Setting], ignored: t.Iterable[str]) -> None:
        self.options = options
        self._settings = dict(settings)
        self.ignored = tuple(ignored)

    def __getitem__(self, name: str) -> Setting:
        return self._settings[name]

    def __iter__(self) -> t.Iterator[str]:
        return iter(self._settings)

    def __len__(self) -> int:
        return len(self._settings)

    def value(self, name: str) -> t.Any:
        """Return the option's value; None for an option that this version does not have."""
        return self._settings[name].value if name in self else None

    @property
    def by_name(self) -> dict[str, t.Any]:
        """All values, as ``addresses`` takes them."""
        return {name: setting.value for name, setting in self.items()}


class Given(t.NamedTuple):
    """One option in one layer. ``text`` is what the server converts, ``raw`` what its dump shows."""

    option: Option
    text: str
    raw: str
    source: str
    where: str


class Layers:
    """The options that a server gets from its layers; each layer overrides those before it.

    ``unknown``: names that no option has, and where they stand; ``ignored`` as in ``Effective``.
    """

    def __init__(self, options: OptionSet) -> None:
        self.options = options
        self.given: list[Given] = []
        self.unknown: list[tuple[str, str]] = []
        self.ignored: list[str] = []

    def effective(self) -> Effective:
        groups: dict[str, list[Given]] = {}
        for given in self.given:
            groups.setdefault(given.option.name, []).append(given)
        settings = {option.name: self._choose_setting(option, groups.get(option.name, [])) for option in self.options}
        for old in list(settings.values()):
            new = settings.get(old.option.renamed)
            # An old name counts while the new one has its default, in any layer (measured on 23.10.6 and 24.10.4).
            if (
                new
                and not self.options.doubt(new.option)
                and new.option.type == old.option.type
                and new.value == new.option.default
                and old.value != old.option.default
            ):
                settings[new.option.name] = replace(old, option=new.option, hides=new.hides)
        return Effective(self.options, settings, self.ignored)

    def _choose_setting(self, option: Option, given: list[Given]) -> Setting:
        if not given:
            raw = "" if option.default in (None, ()) else str(option.default)
            return Setting(option, t.cast("Value", option.default), raw, DEFAULT)
        *hidden, winner = given
        hidden.reverse()
        self.ignored += [
            f"{loser.where}: ignored, as {winner.where} sets {option.name}, too"
            for loser in hidden
            if loser.source == winner.source
        ]
        try:
            value = values.parse(option, winner.text, self.options.traits)
        except FormatError as error:
            raise Refused(error.problem, where=winner.where, hint=error.hint, option=option.name) from None
        if option.type == "bool" and not self.options.keyed and winner.text.lower() not in ("true", "false", "1", "0"):
            self.ignored.append(f"{winner.where}: {winner.text!r} is true for the server; only false and 0 are false")
        return Setting(option, value, winner.raw, winner.source, tuple((loser.source, loser.raw) for loser in hidden))
