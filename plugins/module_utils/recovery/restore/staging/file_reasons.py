# SPDX-License-Identifier: GPL-3.0-or-later
"""Says with -v why a node keeps or copies each kind of file, in a few lines for any number of files."""

from __future__ import annotations

import enum
import typing as t

from ....common.explanations import explain, explain_files
from ....database.file_key import FileKey

if t.TYPE_CHECKING:
    from .file_reuse import Delta


class _Fate(enum.Enum):
    """What happens to a file of the restored database, and why."""

    STAGED = "already has", "an earlier run has staged the same content"
    KEPT = "keeps without reading", "the node's own file has the same records"
    KEPT_IF_INTACT = "keeps after reading", "the node has a file that looks the same, but may be corrupt or differ"
    ACTIVE = "copies", "the node will write to it, so it must not be linked to the old data"
    INDEX = "copies", "the node has no index file with the same content"
    CHUNK = "copies", "the node has no chunk with the same records, or only one that is known to be corrupt"

    def __init__(self, decision: str, reason: str) -> None:
        """Store the words with which -v says what a restore does with a kind of file, and why."""
        self.decision, self.reason = decision, reason


def explain_choices(delta: Delta, missing: t.Container[str], *, is_backup_named: bool) -> None:
    """Explain what a node does about each kind of file, and about its index. ``missing``: the keys not staged yet."""
    keys: dict[_Fate, list[str]] = {fate: [] for fate in _Fate}
    for key in delta.pieces:
        keys[_classify(key, delta) if key in missing else _Fate.STAGED].append(key)
    for fate, alike in keys.items():
        explain_files(fate.decision, alike, fate.reason)
    if delta.rewind:
        explain(f"keeps the index in {delta.rewind.directory} up to position {delta.indexed}: it fits the restored log")
    elif delta.indexed:
        reason = "it has checksums of all its files" if is_backup_named else "no usable one of the node goes as far"
        explain(f"takes the index of the backup, which ends at position {delta.indexed}: {reason}")
    else:
        explain("rebuilds the index: neither the source nor the node has an intact one that fits the restored log")


def _classify(key: str, delta: Delta) -> _Fate:
    """Return what happens to a file that is not staged yet."""
    if key in delta.matches:
        return _Fate.KEPT_IF_INTACT if delta.matches[key].needs_check else _Fate.KEPT
    if FileKey.parse(key).is_index:
        return _Fate.INDEX
    return _Fate.CHUNK if delta.pieces[key].is_final else _Fate.ACTIVE
