# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the URL reservations of http.sys with the wanted ones, and builds the commands that change them.

This works in any language of Windows: only ``anything: URL`` and ``SDDL:`` of ``netsh http show urlacl`` are read.
Descriptors are compared as sets of permissions and SIDs, never as text.
"""

from __future__ import annotations

import ipaddress
import re
import typing as t

from ...common.errors import HostError
from . import acl

SHOW = ("netsh.exe", "http", "show", "urlacl")
# The descriptor of a reservation that shows none.
UNKNOWN = "?"
_ALIAS_OF = {sid: alias for alias, sid in acl.ALIASES.items()}
# English names are known here, because a Windows of another language does not know them.
_ACCOUNTS = {
    "anonymous logon": "AN",
    "authenticated users": "AU",
    "administrators": "BA",
    "users": "BU",
    "everyone": "WD",
    "interactive": "IU",
    "local service": "LS",
    "localservice": "LS",
    "network service": "NS",
    "networkservice": "NS",
    "service": "SU",
    "system": "SY",
    "localsystem": "SY",
}
_SID = re.compile(r"S-1-[0-9]{1,15}(-[0-9]{1,10}){1,15}", re.IGNORECASE)
_NAME = r"[a-z0-9](?:[a-z0-9_-]*[a-z0-9])?"
_URL = re.compile(rf"(https?)://([+*]|\[[0-9a-f:.]+\]|{_NAME}(?:\.{_NAME})*):([1-9][0-9]{{0,4}})(/.*)?", re.I | re.A)
_PATH = re.compile(r"/((?!\.\.?/)[A-Za-z0-9._~!$&()*+,;=:@%-]+/)*")
_DACL = re.compile(r"D:(\([^()]*\))+")

# The second colon is that of Chinese and Japanese.
_LABELLED_URL = re.compile("\\s*\\S.*?[:\uff1a]\\s*(https?://\\S+)\\s*", re.IGNORECASE)
_LABELLED_SDDL = re.compile("\\s*SDDL\\s*[:\uff1a]\\s*(\\S.*?)\\s*")


class Url(t.NamedTuple):
    """A prefix as http.sys knows it. ``+`` and ``*``, an address and a name are different hosts to it."""

    scheme: str
    host: str
    port: int
    path: str

    def __str__(self) -> str:
        return f"{self.scheme}://{self.host}:{self.port}{self.path}"

    @property
    def key(self) -> tuple[str, str, int, str]:
        """The key by which prefixes are compared; it ignores case."""
        return self.scheme, self.host, self.port, self.path.lower()


class Reservation(t.NamedTuple):
    """A reservation on the host.

    ``spelling``: the URL exactly as Windows stores it, which a deletion needs. ``url``: None if it cannot be parsed.
    """

    spelling: str
    url: Url | None
    sddl: str


class Step(t.NamedTuple):
    """One prefix to change. ``before`` and ``after``: its SDDL, "" where there is none. ``stored``: its spelling."""

    url: Url
    stored: str
    before: str
    after: str

    @property
    def commands(self) -> list[list[str]]:
        """The programs to run, in order: Windows cannot change a reservation, only delete and add it."""
        delete = ["netsh.exe", "http", "delete", "urlacl", f"url={self.stored}"]
        return [*([delete] if self.before else []), *([add_command(str(self.url), self.after)] if self.after else [])]

    @property
    def dropped(self) -> list[str]:
        """The SIDs of the accounts that lose the prefix to another one."""
        return sorted(_list_allowed(self.before) - _list_allowed(self.after)) if self.after else []


def add_command(url: str, sddl: str) -> list[str]:
    return ["netsh.exe", "http", "add", "urlacl", f"url={url}", f"sddl={sddl}"]


# -- URLs --------------------------------------------------------------------------------------------------------------


def parse_url(text: str) -> Url:
    """A prefix to reserve, in its normal form; HostError if http.sys would not take it, or if no one means it."""
    url = _parse_any_url(text)
    path = f"{url.path.rstrip('/')}/" if url else ""
    if not url or url.path.endswith("//") or not _PATH.fullmatch(path):
        raise HostError(
            f"{text!r} is not a prefix to reserve: expected http or https, then a name, an address, '+' or '*', a port "
            "from 1 to 65535, and a path without query, space and '..'",
            where="url",
            hint="Nothing was changed. Write the URL as http://192.168.1.11:2112/",
        )
    return url._replace(path=path)


def _parse_any_url(text: str) -> Url | None:
    """Parse any prefix that Windows can have, also with a path that this collection would not write."""
    found = _URL.fullmatch(text)
    if not found or int(found[3]) > 65535:
        return None
    host = found[2].lower()
    try:
        if host.startswith("["):
            host = f"[{ipaddress.IPv6Address(host[1:-1])}]"
        elif re.fullmatch("[0-9.]+", host):
            ipaddress.IPv4Address(host)
    except ValueError:
        return None
    return Url(found[1].lower(), host, int(found[3]), found[4] or "/")


# -- accounts and permissions -----------------------------------------------------------------------------------------


def find_known_sid(account: str) -> str | None:
    """The SID of an account that every Windows has, in any language; None: the host has to be asked."""
    if _SID.fullmatch(account):
        return account.upper()
    authority, _backslash, name = account.lower().rpartition("\\")
    return acl.ALIASES.get(_ACCOUNTS.get(name, "")) if authority in ("", "nt authority", "builtin") else None


def to_sddl(sid: str, *, listen: bool, delegate: bool) -> str:
    """Return the descriptor that grants these permissions to one account; HostError if it would grant none."""
    rights = {(True, False): "GX", (False, True): "GW", (True, True): "GA"}.get((listen, delegate))
    if not _SID.fullmatch(sid):
        raise HostError(f"expected a SID such as S-1-5-19, got {sid!r}", where="user")
    if rights is None:
        raise HostError(
            "listen and delegate are both false, so the reservation would have no effect",
            where="listen, delegate",
            hint="Nothing was changed. Use state: absent to remove the reservation",
        )
    return f"D:(A;;{rights};;;{_ALIAS_OF.get(sid, sid)})"


def parse_sddl(text: str) -> frozenset[acl.Entry] | None:
    """Return the entries of a descriptor, independent of their order and spelling; None if it cannot be read."""
    entries = acl.parse_entries(text)
    return (
        None
        if entries is None
        else frozenset(entry._replace(flags=(), rights=_expand_rights(entry)) for entry in entries)
    )


def _expand_rights(entry: acl.Entry) -> int:
    """Return the permissions of an entry, with GENERIC_ALL expanded to listen and delegate."""
    return entry.rights & ~acl.ALL | acl.EXECUTE | acl.WRITE if entry.rights & acl.ALL else entry.rights


def check_sddl(text: str) -> str:
    """Return a descriptor that is to be written; raise HostError unless it only says who may listen."""
    entries = parse_sddl(text)
    is_whole = all(entry.kind in ("A", "D") and entry.rights and entry.sid for entry in entries or ())
    if not _DACL.fullmatch(text) or not entries or not is_whole:
        raise HostError(
            f"{text!r} is not the descriptor of a reservation",
            where="sddl",
            hint="Nothing was changed. Write the descriptor as D:(A;;GX;;;S-1-5-19), GX to listen, GW to delegate, GA "
            "for both",
        )
    return text


def is_equal(one: str, other: str) -> bool:
    """Tell whether two descriptors grant the same permissions to the same accounts."""
    entries = parse_sddl(one)
    return entries is not None and entries == parse_sddl(other)


# -- what is there, and the steps --------------------------------------------------------------------------------------


def parse_show(output: str) -> list[Reservation]:
    """The reservations that ``netsh http show urlacl`` lists. A descriptor that was wrapped is put together again."""
    found: list[tuple[str, str]] = []
    for line in output.splitlines():
        url, sddl = _LABELLED_URL.fullmatch(line), _LABELLED_SDDL.fullmatch(line)
        spelling, before = found[-1] if found else ("", "")
        if url:
            found.append((url[1], ""))
        elif sddl and found:
            found[-1] = (spelling, sddl[1])
        elif before.count("(") > before.count(")"):
            found[-1] = (spelling, before + line.strip())
    return [Reservation(spelling, _parse_any_url(spelling), sddl) for spelling, sddl in found]


def plan(
    wanted: t.Sequence[Url], sddl: str | None, existing: t.Sequence[Reservation], *, shares: bool = False
) -> list[Step]:
    """Return the steps that give the prefixes this descriptor, or remove them if it is None.

    ``shares``: the descriptor is that of one account, and others that share a prefix with it keep their permissions.
    """
    stored = {entry.url.key: entry for entry in existing if entry.url}
    steps = []
    for url in wanted:
        entry = stored.get(url.key)
        after = _keep_partners(entry.sddl, sddl) if shares and entry and sddl else sddl
        is_right = entry is None if after is None else entry is not None and is_equal(entry.sddl, after)
        if not is_right:
            before = (entry.spelling, entry.sddl or UNKNOWN) if entry else ("", "")
            steps.append(Step(url, *before, after or ""))
    return steps


def find_shared(wanted: t.Sequence[Url], sddl: str, existing: t.Sequence[Reservation]) -> dict[Url, str]:
    """Return the descriptors that ``plan`` with ``shares`` gives to the prefixes that other accounts keep."""
    stored = {entry.url.key: entry.sddl for entry in existing if entry.url}
    descriptors = {url: _keep_partners(stored.get(url.key, ""), sddl) for url in wanted}
    return {url: descriptor for url, descriptor in descriptors.items() if descriptor != sddl}


def _list_allowed(sddl: str) -> set[str]:
    return {entry.sid for entry in parse_sddl(sddl) or () if entry.kind == "A"}


def _keep_partners(before: str, sddl: str) -> str:
    """Add the other accounts of a reservation that the account of ``sddl`` has too, unless it denies something."""
    own = _list_allowed(sddl)
    entries = {text: _list_allowed(f"D:{text}") for text in re.findall(r"\([^()]*\)", before)}
    if not own <= _list_allowed(before) or not all(entries.values()):
        return sddl
    return sddl + "".join(text for text, accounts in entries.items() if accounts != own)


def find_conflicts(
    wanted: t.Sequence[Url], sddl: str | None, existing: t.Sequence[Reservation]
) -> list[dict[str, str]]:
    """Reservations of other prefixes on the same ports, with which http.sys may refuse the service or serve another.

    An address that the machine had before leaves one behind; so does a trial with ``http://+:2112/``.
    """
    keys = {url.key for url in wanted}
    ports = {url.port: url for url in wanted}
    clashes = []
    for entry in existing:
        if entry.url is None or entry.url.key in keys or entry.url.port not in ports:
            continue
        url = ports[entry.url.port]
        if entry.url.scheme != url.scheme:
            reason = f"{entry.url.scheme} on the port of {url}"
        elif sddl is not None and is_equal(entry.sddl, sddl):
            reason = f"stale: the same account, another prefix on the port of {url}"
        else:
            reason = f"other accounts on the port of {url}"
        clashes.append({"url": entry.spelling, "sddl": entry.sddl, "reason": reason})
    return clashes
