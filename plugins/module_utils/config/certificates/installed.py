# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificates on a machine: one directory with all of them, which is replaced in one step.

The directory is a link to another one next to it. A node that starts at any moment, also after a run was killed or the
machine lost its power, finds a certificate and a key that fit, and the CAs of the same set.
"""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import stat
import tempfile
import typing as t
from pathlib import Path

from ...common.errors import ConfigError, EventStoreError
from ...host.files import atomic
from ...host.files.links import refuse_planted_links
from . import loading, pkcs12
from .sets import BUNDLE, FOLDER, KEY, read_leaf_name

_PRIVATE_KEY = re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:PRIVATE KEY-----|\Z)", re.DOTALL)
_KEY_SUFFIXES = (".key", ".pfx", ".p12")
# In DER, a key or a PKCS #12 file begins with its version, and an encrypted key with its cipher. No certificate does.
_SEQUENCE = rb"\x30(?:[\x00-\x80]|\x81.|\x82..|\x83...)"
_PASSWORD_CIPHER = rb"\x06.\x2a\x86\x48\x86\xf7\x0d\x01[\x05\x0c]"  # an identifier of PKCS #5 or #12
_BINARY_KEY = re.compile(rb"%s(?:\x02\x01|%s%s)" % (_SEQUENCE, _SEQUENCE, _PASSWORD_CIPHER), re.DOTALL)


def read(directory: str) -> dict[str, str]:
    """The texts of the files that are there, by path below the directory."""
    root = Path(directory)
    found = [*sorted((root / FOLDER).glob("*")), root / BUNDLE, root / KEY]
    return {str(path.relative_to(root)): path.read_text("ascii", "replace") for path in found if path.is_file()}


def mask_keys(files: t.Mapping[str, str]) -> dict[str, str]:
    """Return the texts of files without their private keys, which can be in the same file as a certificate."""
    return {path: _PRIVATE_KEY.sub("(private key)", text) for path, text in files.items()}


def read_common_name(path: str, password: str | None = None) -> str:
    """Return the common name of a node's certificate in PEM form, or with a password in PKCS #12; empty if unknown."""
    opened = contextlib.nullcontext(path) if password is None else pkcs12.open_as_pem(path, password)
    with contextlib.suppress(OSError, EventStoreError), opened as pem:
        return read_leaf_name(Path(pem).read_text("ascii", "replace"))
    return ""


def find_installed_fault(directory: str, password: str | None) -> str:
    """Return why a node would not start with the certificates in this directory; "" if it would."""
    certificate, key, authorities = (os.path.join(directory, name) for name in (BUNDLE, KEY, FOLDER))
    return loading.find_load_fault(certificate, key, authorities, password)


def is_private(directory: str, owner: tuple[int, int]) -> bool:
    """Tell whether the key belongs to its owner, and no one else can read it."""
    with contextlib.suppress(OSError):
        status = os.stat(os.path.join(directory, KEY))
        return not stat.S_IMODE(status.st_mode) & 0o077 and owner[0] in (-1, status.st_uid)
    return False


@contextlib.contextmanager
def stage_certificates(parent: str, name: str, files: t.Mapping[str, str], owner: tuple[int, int]) -> t.Iterator[str]:
    """Yield a new directory with these files below ``parent``; remove it at the end unless it is in use then."""
    fresh = tempfile.mkdtemp(prefix=f".{name}-", dir=parent)
    try:
        os.mkdir(os.path.join(fresh, FOLDER))
        for path, text in files.items():
            mode, whose = (0o600, owner) if path == KEY else (0o644, (-1, -1))
            atomic.write(os.path.join(fresh, path), text.encode(), mode=mode, owner=whose, durable=False)
        for directory in (os.path.join(fresh, FOLDER), fresh):
            os.chmod(directory, 0o755)  # noqa: S103  # each file says who reads it
        yield fresh
    finally:
        if os.path.realpath(os.path.join(parent, name)) != os.path.realpath(fresh):
            shutil.rmtree(fresh, ignore_errors=True)


def use(directory: str, fresh: str) -> None:
    """Replace the directory by ``fresh``, which is staged next to it; OSError if that fails."""
    atomic.sync_tree(fresh)
    atomic.sync_parent(fresh)
    link = f"{fresh}.link"
    os.symlink(os.path.basename(fresh), link)
    if os.path.isdir(directory) and not os.path.islink(directory):
        # An operator has made it. Only this once there is a moment without any certificate.
        os.rename(directory, f"{fresh}.before")
    atomic.rename(link, directory)
    clear(directory)
    atomic.sync_parent(directory)  # or a crash brings the old key back


def clear(directory: str) -> None:
    """Remove what was in the place of the directory before, and what killed runs have left next to it."""
    parent, name = os.path.split(directory)
    ours = re.compile(rf"\.{re.escape(name)}-[a-z0-9_]{{8}}(?:\.link|\.before)?")  # as mkdtemp and ``use`` name them
    for found in filter(ours.fullmatch, os.listdir(parent)):
        path = os.path.join(os.path.realpath(parent), found)
        if path != os.path.realpath(directory):
            os.unlink(path) if os.path.islink(path) else shutil.rmtree(path, ignore_errors=True)


def require_replaceable(directory: str) -> None:
    """Raise ConfigError if the directory cannot be replaced: its parent is missing, or is an unsafe link."""
    refuse_planted_links(os.path.dirname(directory))
    if not os.path.isdir(os.path.dirname(directory)):
        raise ConfigError("its parent directory is missing", where=directory, hint="Create it first")


def refuse_removal(directory: str, files: t.Mapping[str, str]) -> None:
    """Raise ConfigError if replacing the directory by ``files`` would remove unrelated files, or the key of a CA."""
    known = {FOLDER, BUNDLE, KEY}
    others = sorted(set(os.listdir(directory)) - known) if os.path.isdir(directory) else []
    # The vendor's generator writes a CA's key next to its certificate, and that may be the only copy.
    for path in sorted(filter(Path.is_file, Path(directory, FOLDER).rglob("*"))):
        text = path.read_text("ascii", "replace")
        if may_have_key(path, text) and text not in files.values():
            others.append(f"a private key in {path.relative_to(directory)}")
    if others:
        raise ConfigError(
            f"holds {', '.join(others[:5])}, which would be removed",
            where=directory,
            hint="Nothing was changed. Move these files away: the directory is for certificates of this cluster only. "
            "If a key is in the same file as a CA's certificate, save a copy elsewhere and remove only the key",
        )


def may_have_key(path: Path, text: str) -> bool:
    """Tell whether a file has a key in PEM form, even as UTF-16, or may have one that is binary or encrypted."""
    is_opaque = path.suffix.lower() in _KEY_SUFFIXES or text.startswith("$ANSIBLE_VAULT;")
    return is_opaque or bool(_PRIVATE_KEY.search(text.replace("\0", "")) or _BINARY_KEY.match(path.read_bytes()))
