# SPDX-License-Identifier: GPL-3.0-or-later
"""The shell command that reads a host's file cluster.secrets, and the meaning of its output.

sudo can record a command with its input and its output, and such logs often leave the host. So the host masks the file
with a key on which both ends agree by Diffie-Hellman. The connection, not this key, authenticates the two.
"""

from __future__ import annotations

import hashlib
import posixpath
import secrets
import shlex
import typing as t

from ...module_utils.common.errors import FormatError
from ...module_utils.common.http.certificate import parse_pem_blocks
from ...module_utils.config import cluster_secrets
from .remote.relays import find_last_reason

# What a host says of its file. A login or sudo can print other lines before that.
FOUND, ABSENT, DENIED, CLOSED = "secrets-found", "secrets-absent", "secrets-denied", "secrets-closed"
DAMAGED, SILENT = "damaged", "silent"
_SPARE, _UNSPARED, _MASKED = "secrets-spare", "secrets-unspared", "secrets-masked"
_QUERY = (
    f"if test -r {{file}}; then echo {FOUND}; show {{file}}; "
    f"if test -d {{disk}} && ! cmp -s {{file}} {{spare}}; then echo {_UNSPARED}; fi; "
    f"elif test -e {{file}}; then echo {DENIED}; "
    f"elif test -d {{directory}} && ! test -x {{directory}}; then echo {CLOSED}; "
    f"elif test -r {{spare}}; then echo {FOUND}; echo {_SPARE}; show {{spare}}; "
    f"elif test -e {{spare}}; then echo {DENIED}; else echo {ABSENT}; fi; "
    "cat {certificate} 2>/dev/null; true"
)
# Group 14 of RFC 3526, whose generator is 2.
_PRIME = int(
    "FFFFFFFFFFFFFFFFC90FDAA22168C234C4C6628B80DC1CD129024E088A67CC74020BBEA63B139B22514A08798E3404DD"
    "EF9519B3CD3A431B302B0A6DF25F14374FE1356D6D51C245E485B576625E7EC6F44C42E9A637ED6B0BFF5CB6F406B7ED"
    "EE386BFB5A899FA5AE9F24117C4B1FE649286651ECE45B3DC2007CB8A163BF0598DA48361C55D39A69163FA8FD24CF5F"
    "83655D23DCA3AD961C62F356208552BB9ED529077096966D670C354E4ABC9804F1746C08CA18217C32905E462E36CE3B"
    "E39E772C180E86039B2783A2EC07A28FB5C55DF06F4C52C9DE2BCBF6955817183995497CEA956AE515D2261898FA0510"
    "15728E5A8AACAA68FFFFFFFFFFFFFFFF",
    16,
)
_MASK = (
    "import hashlib, os, sys",
    "prime, theirs = int(sys.argv[1], 16), int(sys.argv[2], 16)",
    'own, text = int(os.urandom(32).hex(), 16), open(sys.argv[3], "rb").read()',
    'mask = hashlib.shake_256(b"%x" % pow(theirs, own, prime)).digest(len(text))',
    f'print("{_MASKED} %x" % pow(2, own, prime), bytes(a ^ b for a, b in zip(text, mask)).hex())',
)
_PYTHONS = ("python3", *(f"python3.{minor}" for minor in range(15, 8, -1)))


class Places(t.NamedTuple):
    """The paths of a host's file, of its ``spare`` on the data disk, and of its node's certificate; empty for none."""

    file: str
    spare: str = ""
    certificate: str = ""


class Answer(t.NamedTuple):
    """What a host has. ``text``: that of its file, if ``kind`` is FOUND. ``reason``: why it is SILENT.

    ``is_spare``: only the data disk has the file. ``lacks_spare``: it has no equal one. ``names``: of the certificate.
    """

    kind: str
    text: str = ""
    reason: str = ""
    is_spare: bool = False
    lacks_spare: bool = False
    names: t.Sequence[str] = ()


class Query:
    """A question for the hosts, whose answers only this object can read."""

    def __init__(self) -> None:
        self._own = secrets.randbits(256)
        self._public = pow(2, self._own, _PRIME)

    def build(self, places: Places, python: str = "") -> str:
        """Return the shell command. ``python``: the command of the host's Python, if the inventory has one."""
        attempts = " || ".join(f'{each} -I -S -c "$mask" "$@"' for each in filter(None, (python, *_PYTHONS)))
        show = f'show() {{ set -- {_PRIME:x} {self._public:x} "$1"; {attempts}; }} 2>/dev/null'
        paths = {
            **places._asdict(),
            "directory": posixpath.dirname(places.file),
            "disk": posixpath.dirname(places.spare),
        }
        query = _QUERY.format(**{name: shlex.quote(path) for name, path in paths.items()})
        return f"mask={shlex.quote('; '.join(_MASK))}; {show}; {query}"

    def parse(self, output: str, errors: str = "") -> Answer:
        """Read what the command has printed."""
        lines = output.replace("\r", "").split("\n")
        kind = next((line for line in lines if line in (FOUND, ABSENT, DENIED, CLOSED)), SILENT)
        if kind == SILENT:
            return Answer(SILENT, reason=find_last_reason(f"{output}\n{errors}"))
        names = _read_names("\n".join(lines))
        if kind != FOUND:
            return Answer(kind, names=names)
        masked = next((line for line in lines if line.startswith(_MASKED)), None)
        if masked is None:
            return Answer(SILENT, reason="it has no Python 3", names=names)
        try:
            text = cluster_secrets.parse(self._unmask(masked)).format()
        except (FormatError, ValueError):
            return Answer(DAMAGED, names=names)
        return Answer(FOUND, text, is_spare=_SPARE in lines, lacks_spare=_UNSPARED in lines, names=names)

    def _unmask(self, line: str) -> str:
        _mark, theirs, digits = line.split(" ")
        masked = bytes.fromhex(digits)
        mask = hashlib.shake_256(b"%x" % pow(int(theirs, 16), self._own, _PRIME)).digest(len(masked))
        text = bytes(a ^ b for a, b in zip(masked, mask)).decode()
        return "\n".join(text.replace("\r", "").split("\n")[:2])


def _read_names(output: str) -> t.Sequence[str]:
    try:
        return next((each.names for each in parse_pem_blocks(output).values()), ())
    except FormatError:  # the checks of the certificates say so
        return ()
