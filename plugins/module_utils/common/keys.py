# SPDX-License-Identifier: GPL-3.0-or-later
"""Keys of a dictionary that the collection does not define, each with the key that was probably meant."""

from __future__ import annotations

import difflib
import re
import typing as t

from .errors import ConfigError

Spec = t.Mapping[str, t.Mapping[str, t.Any]]


def find_nearest_key(key: str, known: t.Iterable[str]) -> str:
    """Find the known key that is most like this one, whatever its case and punctuation; "" if none is near."""
    by_letters = {_normalize(name): name for name in known}
    close = difflib.get_close_matches(_normalize(key), by_letters, n=1, cutoff=0.6)
    return by_letters[close[0]] if close else ""


def describe_unknown_keys(
    given: object, spec: Spec, place: str, meant: t.Mapping[str, str] | None = None
) -> t.Iterator[str]:
    """Yield one sentence for each unknown key of a dictionary or a list of dictionaries, at any depth.

    ``meant``: other programs' names for keys, which are too far from the right ones to be guessed.
    """
    if isinstance(given, (list, tuple)):
        for index, item in enumerate(given):
            yield from describe_unknown_keys(item, spec, f"{place}[{index}]", meant)
    if not isinstance(given, t.Mapping):
        return
    for key, value in given.items():
        if key not in spec:
            yield _describe_unknown(str(key), spec, place, meant or {})
        elif "options" in spec[key]:
            yield from describe_unknown_keys(value, spec[key]["options"], f"{place}.{key}", meant)


def require_known(sentences: t.Iterable[str]) -> None:
    """Raise ConfigError with all of these sentences, if there are any."""
    found = "; ".join(sentences)
    if found:
        raise ConfigError(found, hint="Nothing was changed")


def _describe_unknown(key: str, spec: Spec, place: str, meant: t.Mapping[str, str]) -> str:
    # In {password:abc} and {password: ab,c}, YAML reads the password or a part of it as a key.
    has_secret = any(option.get("no_log") for option in spec.values())
    word = re.split("[:=]", key)[0] if has_secret else key
    right = meant[key] if meant.get(key) in spec else find_nearest_key(word, spec)
    if right:
        return f"{place} has the unknown key {word if word == key else word + '...'}: write {right}"
    return f"{place} has {'an unknown key' if has_secret else 'the unknown key ' + key}: there are {', '.join(spec)}"


def _normalize(key: str) -> str:
    return re.sub("[^a-z0-9]", "", key.lower())
