# SPDX-License-Identifier: GPL-3.0-or-later
"""Works out what the rules of iptables and nftables do to a new TCP connection between two nodes; no I/O.

Rules are followed in order, from the kernel's hooks. A condition that is not understood may or may not match, so it
can open a fence but never close one. Established connections do not matter, because a failover restarts the nodes.
"""

from __future__ import annotations

import ipaddress
import re
import typing as t

SOURCE, DESTINATION = "s", "d"
_HOOKS = {"prerouting": SOURCE, "input": SOURCE, "output": DESTINATION, "postrouting": DESTINATION}
_FENCED, _PASSED, _RETURNED = "fenced", "passed", "returned"
_DEEPEST = 32  # nftables allows 16 nested jumps

_QUOTED = re.compile(r'"(?:\\.|[^"\\])*"')
_NO_CONDITION = re.compile(
    r"(?<!\S)(?<!jump )(?<!goto )(?:(?:-m comment --)?comment \S+|counter(?: packets \d+ bytes \d+| name \S+)?"
    r"|log(?: (?:prefix|level|group|flags) \S+)*|(?<!! )-p tcp|(?:meta l4proto|ip protocol) tcp)(?!\S)"
)
# Loopback, other protocols, ssh, and packets that cannot open a connection.
_STATE = "(?:established|related|invalid)"
_OTHER_TRAFFIC = re.compile(
    r"(?<!\S)(?<!! )(?:(?:-[io]|[io]if(?:name)?) lo|(?:-p|l4proto|protocol|nexthdr) (?:udp|icmp|ipv6-icmp|icmpv6)"
    r"|udp [sd]port|icmp(?:v6)? type|(?:--|tcp )dport 22"
    rf"|(?:--(?:ct)?state|ct state) (?:{_STATE}(?:,{_STATE})*|(?:vmap )?\{{(?: {_STATE}(?: : \w+)?,?)+ \}}))(?!\S)",
    re.IGNORECASE,
)
_ADDRESS = re.compile(r"(?<!\S)(?<![!.] )(?<!original )(?<!reply )(?:-([sd])|ip6? ([sd])addr) (\{[^}]*\}|\S+)")
_NFT_VERDICT = re.compile(r"(?<!\S)(?:(accept|drop|return)|(reject)(?: with .*)?|(jump|goto) (\S+))$")
_UNKNOWN_VERDICT = re.compile(r"\b(?:vmap|queue|accept|jump|goto|return|synproxy|xt target)\b")
_HARMLESS_TARGETS = frozenset({"LOG", "NFLOG", "MARK", "CONNMARK", "TCPMSS", "AUDIT"})


class _Rule(t.NamedTuple):
    condition: str
    verdict: str
    target: str = ""


class _Table(t.NamedTuple):
    """``sides``: for each chain that has a hook, whether the other machine is the source or the destination."""

    chains: dict[str, list[_Rule]]
    sides: dict[str, str]


def count_directions(listing: str, address: str) -> int:
    """Return in how many of the two directions the rules block all connections with the node at an address."""
    blocked = set()
    for table in _parse(listing):
        for chain, side in table.sides.items():
            if _Walk(table, side, address).follow(chain) == {_FENCED}:
                blocked.add(side)
    return len(blocked)


class _Walk:
    """The possible paths of one packet through a table."""

    def __init__(self, table: _Table, side: str, address: str) -> None:
        self._chains, self._side, self._address = table.chains, side, address
        self._known: dict[tuple[str, bool], set[str]] = {}

    def follow(self, chain: str, *, is_named: bool = False, depth: int = 0) -> set[str]:
        """Return all that can become of the packet. ``is_named``: a rule for its address has led to this chain."""
        if chain not in self._chains or depth > _DEEPEST:
            return {_PASSED}
        if (chain, is_named) not in self._known:
            self._known[chain, is_named] = set(self._list_outcomes(chain, is_named, depth))
        return self._known[chain, is_named]

    def _list_outcomes(self, chain: str, is_named: bool, depth: int) -> t.Iterator[str]:
        for rule in self._chains[chain]:
            matches, names_it = self._match(rule.condition)
            if matches is False:
                continue
            is_for_it = bool(matches) and (is_named or names_it)
            if rule.target:
                outcomes = self.follow(rule.target, is_named=is_for_it, depth=depth + 1)
            elif rule.verdict in ("drop", "reject"):
                outcomes = {_FENCED} if is_for_it else set()
            else:
                outcomes = {_RETURNED if rule.verdict == "return" else _PASSED}
            continues = rule.verdict == "jump" and _RETURNED in outcomes
            yield from (outcomes - {_RETURNED} if continues else outcomes)
            if matches and not continues:
                return
        yield _RETURNED

    def _match(self, condition: str) -> tuple[bool | None, bool]:
        """Tell whether the packet matches (None: it may), and whether the condition is exactly its address."""
        if not condition:
            return True, False
        if _OTHER_TRAFFIC.search(condition):
            return False, False
        for found in _ADDRESS.finditer(condition):
            if self._side in (found[1], found[2]):
                covered = {_covers(each, self._address) for each in found[3].strip("{} ").split(", ")}
                if covered == {False}:
                    return False, False
                if True in covered and found[0] == condition:
                    return True, True
        return None, False


def _covers(network: str, address: str) -> bool | None:
    first, _dash, last = network.partition("-")
    try:
        own, low, high = (ipaddress.ip_network(each, strict=False) for each in (address, first, last or first))
    except ValueError:  # such as a named set
        return None
    return own.version == low.version and int(low[0]) <= int(own[0]) <= int(high[-1])


def _parse(listing: str) -> list[_Table]:
    """Read the output of iptables-save and of nft list ruleset."""
    tables, chain = [table := _Table({}, {})], ""
    for raw in listing.splitlines():
        line = _QUOTED.sub(lambda text: "lo" if text[0] == '"lo"' else "TEXT", raw).strip()
        if line.startswith(("*", "table ")):
            table, chain = _Table({}, {}), ""
            if re.match(r"\*(?:filter|raw|mangle)|table (?:ip6?|inet) ", line):
                tables.append(table)
        elif re.match(r"flags .*dormant", line):
            table = _Table({}, {})
        elif line.startswith((":", "-A ")):
            _add_iptables_line(table, line)
        elif line.startswith("chain "):
            chain = line.split()[1]
            table.chains[chain] = []
        elif raw == "\t}":
            chain = ""
        elif (hook := re.match(r"type (\w+) hook (\w+)", line)) is not None:
            if hook[1] != "nat" and hook[2] in _HOOKS:
                table.sides[chain] = _HOOKS[hook[2]]
        elif chain in table.chains:
            table.chains[chain].extend(_read_nft_rule(line, is_nested=raw.startswith("\t\t\t")))
    return tables


def _add_iptables_line(table: _Table, line: str) -> None:
    chain, _space, rule = line.removeprefix(":").removeprefix("-A ").partition(" ")
    rules = table.chains.setdefault(chain, [])
    if chain.isupper() and chain.lower() in _HOOKS:
        table.sides[chain] = _HOOKS[chain.lower()]
    found = re.fullmatch(r"(.* )?-([jg]) (\S+).*", rule)
    if not found or found[3] in _HARMLESS_TARGETS:
        return
    condition = _NO_CONDITION.sub("", found[1] or "").strip()
    if found[3] in ("ACCEPT", "DROP", "REJECT", "RETURN"):
        rules.append(_Rule(condition, found[3].lower()))
    else:
        rules.append(_Rule(condition, "jump" if found[2] == "j" else "goto", found[3]))


def _read_nft_rule(line: str, *, is_nested: bool) -> t.Iterator[_Rule]:
    line = " ".join(_NO_CONDITION.sub("", line).split())
    found = None if is_nested else _NFT_VERDICT.search(line)
    if found and not _UNKNOWN_VERDICT.search(line[: found.start()]):
        yield _Rule(line[: found.start()].strip(), found[1] or found[2] or found[3], found[4] or "")
    elif _UNKNOWN_VERDICT.search(line):
        yield _Rule(line, "accept")
