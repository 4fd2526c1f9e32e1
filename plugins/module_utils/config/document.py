# SPDX-License-Identifier: GPL-3.0-or-later
"""A configuration file: read as the server reads it, and written in the simplest form that it reads."""

from __future__ import annotations

import functools
import json
import re
import sys
import typing as t
from dataclasses import dataclass

from ..common.errors import ConfigError, HostError
from ..common.secret import MASK, collect_secrets, split_secrets, tells_of_secret
from . import file_text
from .options import LDAP_SECTION, Value

try:
    import yaml
except ImportError:  # require_yaml tells the user
    HAS_YAML = False
else:
    HAS_YAML = True


NO_BREAK_SPACE = "\u00a0"  # comes with text that is copied from a web page
# The indentation of a line that is not empty: the only place where the server does not take a TAB for a space.
_INDENTATION_OR_TAB = re.compile(r"(?m)(^[ \t]+(?=[^ \t\r\n]))|\t")
_INTEGER = re.compile("0|-?[1-9][0-9]{0,19}")
_DECIMAL = re.compile(r"-?[0-9]+\.[0-9]+")
_NULL = "tag:yaml.org,2002:null"
_PLAIN = re.compile(r"[A-Za-z0-9/\\._](?:[A-Za-z0-9/\\._,@+=%()$-]|:(?=[^ ])|(?<=[^ ]) (?=[^ ]))*")
_COMMENT = re.compile("#.*")
_NOT_SHOWN = "# Not shown, as it contains a secret whose end is unknown.\n"
MAX_BRACKETS = 50  # within each other


@dataclass(frozen=True)
class Item:
    """One option in a file. ``raw``: a string, or a tuple of them for a list. Lines count from 1."""

    key: str
    raw: str | tuple[str, ...]
    line: int
    last_line: int
    end_column: int


@dataclass(frozen=True)
class Document:
    """A parsed configuration file.

    ``items`` are in the order of the file, two spellings of one option included; ``ignored``: what the server skips.

    ``sections``: names of keys with settings below them, and their lines.
    """

    where: str
    items: tuple[Item, ...]
    ignored: tuple[str, ...]
    sections: tuple[tuple[str, int], ...] = ()


@functools.lru_cache(maxsize=8)  # each look at a running service reads the same files again
def read(text: str, *, where: str, keyed: bool = False) -> Document:
    """Read ``text`` as the server does; ConfigError where the server refuses or crashes.

    ``keyed``: as servers from 21.6 on do. An empty file, entries with a colon in a list and a value of nothing are fine
    then, and the same key in another case is not.
    """
    try:
        return _read(text, where, keyed=keyed)
    except ConfigError as error:
        if NO_BREAK_SPACE not in text or error.hint:
            raise
        line = text.count("\n", 0, text.index(NO_BREAK_SPACE)) + 1
        hint = f"Line {line} has a no-break space (U+00A0), which is no space in YAML: type a plain one"
        raise ConfigError(error.problem, where=error.where, hint=hint) from None


def _read(text: str, where: str, *, keyed: bool) -> Document:
    roots = compose(text, where)
    if not roots and keyed:
        return Document(where, (), ())
    if not roots:
        raise ConfigError("the file holds nothing but comments, with which the server crashes", where=where)
    root = roots[0]
    _refuse_other_than_mapping(root, where)
    _refuse_unread(root, where, keyed=keyed)
    if not keyed:
        for later_root in roots[1:]:
            _refuse_unread(later_root, where, keyed=keyed)
    items = []
    ignored = []
    sections = []
    for key, value in root.value:
        if not _is_section(value, keyed=keyed):
            items.append(_read_item(key, value, where, keyed=keyed))
            continue
        line = key.start_mark.line + 1
        sections.append((str(key.value), line))
        if not keyed and key.value != LDAP_SECTION:
            ignored.append(f"{where}, line {line}: {key.value} has nested settings, which the server skips")
    if len(roots) > 1:
        line = roots[1].start_mark.line + 1
        ignored.append(f"{where}, line {line}: a second document begins, and the server reads only the first")
    return Document(where, tuple(items), tuple(ignored), tuple(sections))


def _refuse_other_than_mapping(root: t.Any, where: str) -> None:
    if not isinstance(root, yaml.MappingNode):
        raise ConfigError(
            "expected lines of the form 'Option: value'; the server crashes on a list, a single value or nothing",
            where=f"{where}, line {root.start_mark.line + 1}",
        )


def _is_section(value: t.Any, *, keyed: bool) -> bool:
    """Tell whether a YAML node holds nested settings: a mapping, or from 21.6 on a list of more than scalars."""
    if keyed and isinstance(value, yaml.SequenceNode):
        return any(not isinstance(child, yaml.ScalarNode) for child in value.value)
    return isinstance(value, yaml.MappingNode)


def _read_item(key: t.Any, value: t.Any, where: str, *, keyed: bool) -> Item:
    """Read one option from its YAML nodes, with the place at which its value ends."""
    line = key.start_mark.line + 1
    is_block_list = isinstance(value, yaml.SequenceNode) and value.value and not value.flow_style
    end = value.value[-1].end_mark if is_block_list else value.end_mark
    # A block scalar ends where the next line begins.
    last_line = end.line if end.column == 0 and end.line >= line else end.line + 1
    return Item(key.value, _read_raw(key, value, where, keyed=keyed), line, last_line, end.column)


@functools.cache
def _define_loader() -> type[yaml.SafeLoader]:
    """Define the class of the parser, which needs PyYAML."""

    class Loader(yaml.SafeLoader):
        """Takes a TAB for a space wherever the server's YamlDotNet does. A TAB within a value stays a TAB."""

        def __init__(self, text: str) -> None:
            super().__init__(text)
            self._in_brackets = text.replace("\t", " ") + "\0"
            self._in_block = _INDENTATION_OR_TAB.sub(lambda match: match[1] or " ", text) + "\0"

        def peek(self, index: int = 0) -> str:
            # The scanner decides by peek(), and takes values from prefix().
            return (self._in_brackets if self.flow_level else self._in_block)[self.index + index]

        def fetch_flow_collection_start(self, TokenClass: t.Any) -> None:
            if self.flow_level >= MAX_BRACKETS:  # PyYAML takes their square in time
                raise RecursionError
            super().fetch_flow_collection_start(TokenClass)  # type: ignore[no-untyped-call]

    return Loader


def require_yaml() -> None:
    if not HAS_YAML:
        hint = "Install it with the host's package manager, as python3-yaml or python3-pyyaml"
        raise HostError(f"PyYAML is needed to read the configuration, but {sys.executable} lacks it", hint=hint)


def compose(text: str, where: str) -> list[t.Any]:
    """Return the YAML node of each document, with its place in the text; ConfigError if it is not YAML."""
    require_yaml()
    try:
        return list(yaml.compose_all(file_text.replace_kept_bytes(text), Loader=_define_loader()))
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        place = f"{where}, line {mark.line + 1}, column {mark.column + 1}" if mark else where
        raise ConfigError(f"not valid YAML: {error.problem or error.context}", where=place) from None
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, error.position) + 1
        raise ConfigError("a character that YAML does not allow", where=f"{where}, line {line}") from None
    except RecursionError:
        raise ConfigError("not valid YAML: it is nested too deeply", where=where) from None
    except (yaml.YAMLError, ValueError, OverflowError) as error:
        raise ConfigError(f"not valid YAML: {type(error).__name__}", where=where) from None


def _refuse_unread(root: t.Any, where: str, *, keyed: bool) -> None:
    """Refuse what PyYAML accepts and the server's YamlDotNet does not, or what has no form as text."""
    seen: set[int] = set()
    nodes = [(root, False)]
    while nodes:
        node, in_flow = nodes.pop()
        if id(node) in seen:
            continue
        seen.add(id(node))
        place = f"{where}, line {node.start_mark.line + 1}"
        if isinstance(node, yaml.ScalarNode):
            if in_flow and not keyed and node.style is None and re.search("[:?]", node.value):
                raise ConfigError(
                    "an entry with ':' or '?' in a list in brackets has no quotes; the server finds an unexpected ':'",
                    where=place,
                    hint="Write ['192.168.1.11:30777']",
                )
            if re.search("[\ud800-\udfff]", node.value):
                raise ConfigError("an escape stands for half a character", where=place)
            continue
        flow = in_flow or bool(node.flow_style)
        if isinstance(node, yaml.SequenceNode):
            nodes.extend((child, flow) for child in node.value)
            continue
        first_lines: dict[str, int] = {}
        for key, value in node.value:
            line = key.start_mark.line + 1
            if not isinstance(key, yaml.ScalarNode):
                raise ConfigError("a key is not a plain name", where=f"{where}, line {line}")
            name = key.value.lower() if keyed else key.value
            if name in first_lines:
                raise ConfigError(
                    f"{key.value} is set a second time; the server refuses a duplicate key",
                    where=f"{where}, line {line}",
                    hint=f"The first one is in line {first_lines[name]}: remove one of them",
                )
            first_lines[name] = line
            nodes += [(key, flow), (value, flow)]


def _read_raw(key: t.Any, value: t.Any, where: str, *, keyed: bool) -> str | tuple[str, ...]:
    if isinstance(value, yaml.ScalarNode):
        return "" if keyed and value.tag == _NULL else str(value.value)
    for entry in value.value:
        if not isinstance(entry, yaml.ScalarNode):
            raise ConfigError(
                f"{key.value} has a list or a mapping within its list; the server takes only plain values there",
                # An alias has the place of what it stands for, which is above.
                where=f"{where}, line {max(key.start_mark.line, entry.start_mark.line) + 1}",
            )
    return tuple(str(entry.value) for entry in value.value)


def join_raw_list(raw: str | tuple[str, ...]) -> str:
    """Join a list with commas, as the server does before it converts the value."""
    return raw if isinstance(raw, str) else ",".join(raw)


def is_blank(text: str) -> bool:
    """Tell whether ``text`` is empty, or only comments and document marks."""
    return all(line.strip() in ("", "---", "...") or line.lstrip().startswith("#") for line in text.splitlines())


def read_written(text: str, *, where: str, keyed: bool) -> Document:
    """Read a file like ``read``, but accept one that holds nothing yet."""
    return Document(where, (), ()) if is_blank(text) else read(text, where=where, keyed=keyed)


def _load_strings(text: str, *, is_only_document: bool = True) -> dict[t.Any, t.Any] | None:
    """Load a file with each value as the string that is written there; None if it is not a YAML mapping."""
    require_yaml()
    try:
        roots = compose(text, "")
        data = yaml.BaseLoader("").construct_document(roots[0]) if roots else None
    except (ConfigError, yaml.YAMLError, RecursionError):
        return None
    return data if isinstance(data, dict) and not (is_only_document and roots[1:]) else None


def load_first_mapping(text: str) -> dict[t.Any, t.Any] | None:
    """Load the document that a server reads, with sections, and values as strings; None if it is no YAML mapping."""
    return _load_strings(text, is_only_document=False)


def load_options(text: str, *, where: str) -> dict[str, t.Any]:
    """Load the options and sections of a file for an inventory; ConfigError if no server reads the file.

    The server reads each value as a string. So a value becomes a boolean or a number only if that loses nothing:
    ``no``, ``0123``, ``1.10`` and ``12:30`` stay strings.
    """
    if is_blank(text):
        return {}

    class Constructor(yaml.constructor.BaseConstructor):
        def construct_scalar(self, node: t.Any) -> t.Any:
            return _convert_scalar(node)

    root = compose(text, where)[0]
    _refuse_other_than_mapping(root, where)
    try:
        loaded = Constructor().construct_document(root)  # type: ignore[no-untyped-call]
    except (yaml.YAMLError, RecursionError):
        raise ConfigError("a key is not a plain name, or an alias contains itself", where=where) from None
    return {str(name): value for name, value in loaded.items()}


def _convert_scalar(node: t.Any) -> str | bool | int | float | None:
    text = str(node.value)
    if node.style:  # in quotes, or a block
        return text
    if node.tag == _NULL:
        return None
    if text.lower() in ("true", "false"):
        return text.lower() == "true"
    if _INTEGER.fullmatch(text):
        return int(text)
    return float(text) if _DECIMAL.fullmatch(text) and str(float(text)) == text else text


def find_file_secrets(text: str) -> set[str]:
    """Return the secrets in a file, to be masked in all output; none if the file is not YAML."""
    return collect_secrets(options=load_first_mapping(text) or {})


def has_secret(text: str) -> bool:
    """Tell whether a file holds a secret outside its comments."""
    data = _load_strings(text)
    return tells_of_secret(text) if data is None else bool(split_secrets(data)[1])


def mask(text: str) -> str:
    """Mask a file's secrets. If it has any, its options are rewritten as by ``to_text``, below the comments."""
    text = file_text.replace_kept_bytes(text)
    data = _load_strings(text)
    if data is None:
        return _NOT_SHOWN if tells_of_secret(text) else text
    shown, hidden = split_secrets(data)
    if not hidden and not tells_of_secret(" ".join(_COMMENT.findall(text))):
        return text
    comments = [line for line in text.splitlines() if line.lstrip().startswith("#")]
    comments = [f"# {MASK}" if tells_of_secret(line) else line for line in comments]
    masked = "\n".join([*comments, "---", *(format_option_line(name, value) for name, value in shown.items())]) + "\n"
    for secret in sorted(collect_secrets(options=data), key=len, reverse=True):  # an alias can repeat it under any name
        masked = masked.replace(secret, MASK)
    return masked


def to_text(checked: t.Mapping[str, Value], *, header: str = "") -> str:
    """Format a file from the values that ``checks.check`` returned; ``header`` is a comment above them."""
    comments = [f"# {line}".rstrip() for line in header.splitlines()]
    return "\n".join([*comments, "---", *(format_option_line(name, value) for name, value in checked.items())]) + "\n"


def format_option_line(name: str, value: t.Any) -> str:
    """Format one option as a line of a file."""
    text = str(value).lower() if isinstance(value, bool) else str(value)
    if isinstance(value, dict) or (isinstance(value, list) and any(isinstance(element, dict) for element in value)):
        text = json.dumps(value)  # a section in one line, which is YAML too
    elif isinstance(value, (tuple, list)):
        text = f"[{', '.join(_quote(str(element)) for element in value)}]"
    elif not _PLAIN.fullmatch(text):
        text = _quote(text)
    return f"{name}: {text}"


def _quote(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"
