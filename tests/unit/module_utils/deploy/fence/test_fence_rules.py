# SPDX-License-Identifier: GPL-3.0-or-later
"""Firewall rules count as a fence only if no way through them lets the old node connect."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.rules import count_directions

OLD = "10.0.0.1"
DROP, DENY = f"ip saddr {OLD} drop", f"-A INPUT -s {OLD}/32 -j DROP"


def nft(*rules: str, family: str = "inet", hook: str = "filter hook input", head: str = "", **chains: str) -> str:
    """Return a table as nft lists it. Each of the other ``chains`` has one rule."""
    chains = {"in": "\n\t\t".join([f"type {hook} priority 0; policy accept;", *rules]), **chains}
    listed = "".join(f"\tchain {name} {{\n\t\t{body}\n\t}}\n" for name, body in chains.items())
    return f"table {family} t {{\n\t{head}\n{listed}}}\n"


def iptables(*rules: str, table: str = "filter") -> str:
    return "\n".join([f"*{table}", ":INPUT ACCEPT [0:0]", ":user - [0:0]", *rules, "COMMIT\n"])


def nest(depth: int) -> str:
    jumps = [f"-A c{number} -j c{number + 1}" for number in range(1, depth)]
    return iptables("-A INPUT -j c1", *jumps, DENY.replace("INPUT", f"c{depth}"))


CLOSED = [
    nft(DROP, "accept"),
    nft(f'ip saddr {{ {OLD}, 10.0.0.9 }} log prefix "accept " drop comment "old site"'),
    nft('iif "lo" accept', "tcp dport 22 accept", "ip saddr 10.9.0.0/16 accept", "ip6 saddr ::/0 accept", DROP),
    nft("ct state vmap { established : accept, invalid : drop }", "ip saddr 10.0.0.0-10.0.0.6 reject"),
    nft("tcp dport 80 drop", "meta mark set 1", f"ip saddr {OLD} goto old", old="drop"),
    nft("jump other", DROP, other="return"),
    nft("jump other", DROP, other="counter")[:-2] + "\tmap ports {\n\t\telements = { 80 : accept }\n\t}\n}",
    nft("accept") + nft(DROP),
    iptables("-A INPUT -j LOG", "-A INPUT -j user", "-A INPUT -i eth0", DENY),
    iptables("-A INPUT -j user", DENY.replace("INPUT", "user"), "-A INPUT -j ACCEPT", table="raw"),
    iptables(DENY.replace("/32", "/24")),
    nest(32),
]
OPEN = [
    nft("drop"),  # this separates all nodes, and is not what an operator has set up against the old site
    nft("tcp dport 2113 accept", DROP),
    nft('iif "eth0" accept', DROP),
    nft("ct state established,new accept", DROP),
    nft("tcp dport vmap { 2113 : accept } drop", DROP),
    nft("ip saddr != 10.9.0.1 return", DROP),
    nft("ip saddr @known accept", DROP),
    nft("ip saddr @known drop"),
    nft("ip daddr 10.0.0.4 accept", DROP),
    nft("ip saddr { 10.0.0.0, 10.0.0.2 } drop"),
    nft(f"ip saddr {OLD} tcp dport 80 drop"),
    nft("goto other", DROP, other="counter"),
    nft("jump other", DROP, other="accept"),
    nft("udp dport 53 jump {", f"\t{DROP}", "}"),
    nft("tcp dport 80 jump old", old=DROP),
    nft(DROP, head="flags dormant"),
    nft(DROP, family="bridge"),
    nft(DROP, hook="nat hook input"),
    nft(DROP, hook="filter hook forward"),
    iptables("-A INPUT ! -i lo -j ACCEPT", DENY),
    iptables("-A INPUT -g user", DENY),
    iptables("-A INPUT -j NFQUEUE", DENY),
    iptables(f"-A INPUT -s {OLD} -j user", "-A user -i eth1 -j DROP", "-A INPUT -j DROP"),
    iptables(DENY.replace("INPUT", "input"), DENY.replace("INPUT", "FORWARD")),
    iptables(DENY, table="nat"),
    nest(33),
]


def test_rules_that_drop_every_new_connection_of_the_old_node_count() -> None:
    assert [listing for listing in CLOSED if count_directions(listing, OLD) != 1] == []


def test_rules_that_may_let_it_in_or_do_not_name_it_do_not_count() -> None:
    assert [listing for listing in OPEN if count_directions(listing, OLD)] == []


def test_each_direction_counts_once() -> None:
    assert count_directions(iptables(DENY) + nft(DROP), OLD) == 1
    assert count_directions(iptables(DENY) + nft(f"ip daddr {OLD} drop", hook="filter hook output"), OLD) == 2
