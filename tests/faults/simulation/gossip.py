# SPDX-License-Identifier: GPL-3.0-or-later
"""What the simulated servers answer over HTTP. No request leaves the process."""

from __future__ import annotations

import json
import time

from tests.faults.simulation.cluster import Cluster
from tests.faults.simulation.node import Node

PORT = 2113


def find_address(cluster: Cluster, node: Node) -> str:
    return f"127.0.0.{cluster.nodes.index(node) + 1}"


def find_state(cluster: Cluster, node: Node) -> str:
    if not node.is_voter:
        return "ReadOnlyReplica" if cluster.leader else "ReadOnlyLeaderless"
    return "Leader" if node is cluster.leader else "Follower" if cluster.leader else "Unknown"


def answer(cluster: Cluster, address: str, path: str, now: int) -> bytes:
    """Answer /info or /gossip; with nothing if no node runs at this address."""
    node = next((node for node in cluster.running if find_address(cluster, node) == address), None)
    if node is None:
        return b""
    if path == "/info":
        return json.dumps({"esVersion": node.release.version, "state": find_state(cluster, node).lower()}).encode()
    members = [_describe(cluster, member, now) for member in cluster.running]
    return json.dumps({"members": members, "serverIp": address, "serverPort": PORT}).encode()


def _describe(cluster: Cluster, node: Node, now: int) -> dict[str, object]:
    address = find_address(cluster, node)
    return {
        "instanceId": node.host,
        "timeStamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now)),
        "state": find_state(cluster, node),
        "isAlive": True,
        "isReadOnlyReplica": not node.is_voter,
        "httpEndPointIp": address,
        "httpEndPointPort": PORT,
        "internalTcpIp": address,
        "internalTcpPort": 1112,
        "internalSecureTcpPort": 0,
        "externalTcpIp": None,
        "externalTcpPort": 0,
        "externalSecureTcpPort": 0,
        "lastCommitPosition": node.data.end,
        "writerCheckpoint": node.data.end,
        "chaserCheckpoint": node.data.end,
        "epochPosition": 0,
        "epochNumber": 0,
        "epochId": "epoch",
        "nodePriority": 0,
    }
