# SPDX-License-Identifier: GPL-3.0-or-later
"""The text of a server's configuration file, decoded as the server decodes it.

The servers use the StreamReader of .NET. A byte order mark chooses UTF-8, UTF-16 or UTF-32. Any other file is UTF-8, in
which an invalid byte, such as a letter of Windows-1252, stands for U+FFFD. So decoding never fails.
"""

from __future__ import annotations

import codecs
import os
import re
from pathlib import Path

from ..common.errors import ConfigError

# The mark of UTF-32 comes first, as it begins with that of UTF-16.
_WIDE_MARKS = {
    codecs.BOM_UTF32_LE: "utf-32",
    codecs.BOM_UTF32_BE: "utf-32",
    codecs.BOM_UTF16_LE: "utf-16",
    codecs.BOM_UTF16_BE: "utf-16",
}
_KEPT_BYTE = re.compile("[\udc80-\udcff]")


def decode(content: bytes, errors: str = "replace") -> str:
    """Return the text that the server reads, without a byte order mark and with its line ends as they are."""
    for mark, encoding in _WIDE_MARKS.items():
        if content.startswith(mark):
            return content.decode(encoding, "strict" if errors == "strict" else "replace")
    return content.decode("utf-8-sig", errors)


def decode_for_edit(content: bytes) -> str:
    """Decode like ``decode``, but keep the bytes that are not UTF-8, so that ``encode`` writes them back."""
    return decode(content, "surrogateescape")


def encode(text: str) -> bytes:
    """Return the content of a file in UTF-8, with the bytes that ``decode_for_edit`` has kept."""
    return text.encode("utf-8", "surrogateescape")


def replace_kept_bytes(text: str) -> str:
    """Turn a text of ``decode_for_edit`` into one of the same length that can be parsed and shown."""
    return _KEPT_BYTE.sub("\ufffd", text)


def read(path: str | os.PathLike[str]) -> str:
    """Return the text of a file of this machine; OSError if it cannot be read."""
    return decode(Path(path).read_bytes())


def read_if_exists(path: str | os.PathLike[str]) -> str | None:
    """Return the text of a file of this machine, or None if it is missing; ConfigError if it cannot be read."""
    try:
        return read(path)
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError as error:
        hint = "Run as root, a playbook with --become" if isinstance(error, PermissionError) else ""
        raise ConfigError(f"cannot be read: {error.strerror}", where=str(path), hint=hint) from None
