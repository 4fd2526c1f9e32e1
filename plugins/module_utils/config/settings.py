# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a setting of a node, such as ``Archive.Enabled``, in every place from which the server reads it.

From 24.6 on these are its file, ``config/*.json``, the environment and the command line. Case never counts; in all but
the file, dashes and underscores do not either (KurrentConfiguration.cs, KurrentConfigurationKeys.cs). Values are
strings here, and nothing is checked: ``layers`` has the types and the defaults of the options outside the sections.
"""

from __future__ import annotations

import os
import re
import typing as t
from dataclasses import dataclass, field

from ..common import server_traits
from ..common.errors import ConfigError, FormatError
from ..common.untrusted_input import parse_json
from . import document, file_text, keyed

Key = tuple[str, ...]  # in lower case


@dataclass(frozen=True)
class Found:
    """The value of a setting, which can be a secret, and the file or the variable that has it."""

    value: str = field(repr=False)
    where: str


@dataclass(frozen=True)
class Unknown:
    """A place that could have any setting; ``where`` names it, and says why it was not read."""

    where: str


Layer = t.Union[t.Mapping[Key, Found], Unknown]


@dataclass(frozen=True)
class Settings:
    """The settings of a node; a later layer overrides the earlier ones."""

    layers: tuple[Layer, ...]

    @property
    def unread(self) -> list[str]:
        """The places that were not read, each with the reason."""
        return [layer.where for layer in self.layers if isinstance(layer, Unknown)]

    def find(self, path: str) -> Found | Unknown | None:
        """Find the effective value of a path with dots; None if it is known that nothing sets it."""
        key = _split_path(path)
        for layer in reversed(self.layers):
            if isinstance(layer, Unknown):
                return layer
            if key in layer:
                return layer[key]
        return None

    def is_on(self, path: str, *, default: bool = False) -> bool | None:
        """Tell whether a switch is on; None if that is not known. The server takes true and false in any case."""
        found = self.find(path)
        if isinstance(found, Unknown):
            return None
        if found is None or not found.value.strip():
            return default
        return {"true": True, "false": False}.get(found.value.strip().lower())

    @property
    def has_licence_key(self) -> bool:
        """Whether the node has a key that is not blank."""
        key = self.find("Licensing.LicenseKey")
        return isinstance(key, Found) and bool(key.value.strip())

    def locate(self, path: str) -> str:
        """Name the place that decides a setting, for a message; empty if none has it."""
        found = self.find(path)
        return found.where if found else ""

    def read_section(self, name: str) -> dict[str, Found]:
        """Return the settings below a name, by their paths with dots in lower case, from the places that were read."""
        prefix = _split_path(name)
        section = {}
        for layer in self.layers:
            if not isinstance(layer, Unknown):
                section.update({".".join(key): found for key, found in layer.items() if key[: len(prefix)] == prefix})
        return section


def build_settings(
    version: str,
    options: t.Mapping[str, t.Any] | Unknown,
    environment: t.Mapping[str, str] | Unknown,
    *,
    where: str = "the options",
    arguments: t.Sequence[str] = (),
    json_files: t.Mapping[str, str | Unknown] | None = None,
) -> Settings:
    """Join the layers of a node without I/O, such as those of a planned one.

    ``options``: the content of its file, which ``where`` names. ``json_files``: path -> text, the weakest first.
    """
    traits = server_traits.traits(version)
    roots = [prefix.rstrip("_").lower() for prefix in reversed(traits.prefixes)]  # the weakest first
    file = options if isinstance(options, Unknown) else _read_mapping(options, where)
    in_json: list[Layer] = []
    if traits.reader == server_traits.SECTIONS:
        for root in roots:
            in_json += [_read_json(text, path, root, roots) for path, text in (json_files or {}).items()]
    layers = [*in_json, file] if traits.file_overrides_json else [file, *in_json]
    if isinstance(environment, Unknown):
        layers.append(environment)
    else:
        layers += [_read_environment(environment, root) for root in roots]
    return Settings((*layers, _read_command_line(arguments, roots)))


def read_settings(
    version: str,
    config: str | t.Mapping[str, t.Any],
    environment: t.Mapping[str, str] | None,
    *,
    home: str,
    arguments: t.Sequence[str] = (),
) -> Settings:
    """Read the settings of a node of this Linux machine; what cannot be read is ``Unknown``, and raises nothing.

    ``config``: the path of its file ("" if it has none), or the options that are planned for that file.
    ``environment``: None if it is not known. ``home``: the directory of its program.
    """
    json_files: dict[str, str | Unknown] = {}
    for folder in keyed.list_json_folders(server_traits.traits(version), home):
        json_files.update(_read_json_folder(folder))
    return build_settings(
        version,
        _load_file(config) if isinstance(config, str) else config,
        Unknown("the environment of the node, which cannot be read") if environment is None else environment,
        where=config if isinstance(config, str) else "the options",
        arguments=arguments,
        json_files=json_files,
    )


def _read_text(path: str) -> str | Unknown:
    try:
        return file_text.read(path)
    except OSError as error:
        return Unknown(f"{path}, which cannot be read ({error.strerror})")


def _load_file(path: str) -> t.Mapping[str, t.Any] | Unknown:
    text = _read_text(path) if path else ""
    if isinstance(text, Unknown):
        return text
    options = {} if document.is_blank(text) else document.load_first_mapping(text)
    return Unknown(f"{path}, which is not a YAML mapping") if options is None else options


def _read_json_folder(folder: str) -> dict[str, str | Unknown]:
    try:
        paths = sorted(os.path.join(folder, name) for name in os.listdir(folder) if name.endswith(".json"))
    except (FileNotFoundError, NotADirectoryError):
        return {}
    except OSError as error:
        return {folder: Unknown(f"{folder}, which cannot be read ({error.strerror})")}
    return {path: _read_text(path) for path in paths if os.path.isfile(path)}


def _split_path(path: str) -> Key:
    return tuple(path.lower().split("."))


def _normalize(name: str) -> Key:
    """Split the name of a variable or an argument as the server does: ``A_B__C-D`` is ``AB:CD``."""
    return tuple(re.sub("[-_]", "", part) for part in re.split("__|:", name.lower()) if part)


def _flatten(value: object, key: Key = ()) -> t.Iterator[tuple[Key, str]]:
    """Yield each plain value with its key; the entries of a list are numbered, and a colon divides a name."""
    if isinstance(value, t.Mapping):
        for name, inner in value.items():
            yield from _flatten(inner, (*key, *str(name).lower().split(":")))
    elif isinstance(value, (list, tuple)):
        for number, inner in enumerate(value):
            yield from _flatten(inner, (*key, str(number)))
    else:
        yield key, "" if value is None else str(value)


def _read_mapping(options: t.Mapping[str, t.Any], where: str) -> Layer:
    return {key: Found(value, where) for key, value in _flatten(options)}


def _read_json(text: str | Unknown, path: str, root: str, roots: t.Sequence[str]) -> Layer:
    """Read the settings below ``root``. KurrentDB normalizes those of the former root, and takes them without it."""
    if isinstance(text, Unknown):
        return text
    try:
        content = parse_json(keyed.to_strict_json(text))
    except FormatError:
        return Unknown(f"{path}, which is not valid JSON")
    is_former = root != roots[-1]
    layer = {}
    for key, value in _flatten(content):
        inner = key[1:] if key[:1] == (root,) else key if is_former else ()
        if inner:
            layer[_normalize(":".join(inner)) if is_former else inner] = Found(value, path)
    return layer


def _read_environment(environment: t.Mapping[str, str], root: str) -> Layer:
    return {
        _normalize(name[len(root) :].lstrip("_:")): Found(str(value), f"environment variable {name}")
        for name, value in environment.items()
        if name.lower().startswith((f"{root}_", f"{root}:"))
    }


def _read_command_line(arguments: t.Sequence[str], roots: t.Sequence[str]) -> Layer:
    try:
        given = list(keyed.split_arguments(arguments))
    except ConfigError as error:
        return Unknown(f"the command line, which has {error.problem}")
    layer = {}
    for name, value in given:
        key = _normalize(name)
        if value is not None:
            layer[key[1:] if key and key[0] in roots else key] = Found(value, f"command line, {name}")
    return layer
