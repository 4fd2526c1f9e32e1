# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests new certificates against the running nodes, from the machine that is to get them, before they are installed.

What a file says of trust, a running node may not have loaded yet; only an answer shows it. The window is short: a node
that others do not trust is dead to them as soon as their connections are 10 minutes old, and some are (measured).
"""

from __future__ import annotations

import os
import tempfile
import typing as t
from pathlib import Path

from ...common.endpoint import Endpoint
from ...common.http import sweep, tls
from ...common.http.certificate import parse_pem_blocks
from . import sets

# Open to a node, and closed to a client without a user, regardless of the options of the server.
PATH = "/info/options"
TIMEOUT_S = 10.0

_NOT_THERE = frozenset({sweep.REFUSED, sweep.UNREACHABLE, sweep.UNRESOLVED, sweep.TIMEOUT, tls.PLAIN_HTTP})


class Peer(t.TypedDict):
    """Another node of the cluster; ``server_name``: the name or address that its certificate must carry."""

    name: str
    address: str
    server_name: str


def find_peer_refusals(
    directory: str, scratch: str, peers: t.Sequence[Peer], password: str | None = None
) -> dict[str, str]:
    """Map each peer to the reason why it and a node with these certificates would reject each other, or to "".

    Nodes that do not run are left out. ``scratch``: a directory for temporary files.
    """
    if not peers:
        return {}
    context = tls.build_context_from_path(os.path.join(directory, sets.FOLDER))
    with tempfile.NamedTemporaryFile("w", dir=scratch) as alone:
        # A node sends its intermediates to clients, and none to other nodes (measured): they have to have them.
        alone.write(next(iter(parse_pem_blocks(Path(directory, sets.BUNDLE).read_text("ascii"))), ""))
        alone.flush()
        context.load_cert_chain(alone.name, os.path.join(directory, sets.KEY), password)
    asked = [sweep.Request(Endpoint.parse(peer["address"], names=True), PATH, peer["server_name"]) for peer in peers]
    with sweep.Sweeper(sweep.Access(context)) as sweeper:
        answers = sweeper.sweep(asked, timeout_s=TIMEOUT_S)
    return {
        peer["name"]: _explain_refusal(answer) for peer, answer in zip(peers, answers) if answer.error not in _NOT_THERE
    }


def _explain_refusal(answer: sweep.Result) -> str:
    if answer.status == 401:
        return "treats it as a client, not as a node: its common name, names or key usages do not fit"
    if answer.status or not answer.error:
        return ""
    if answer.error in (sweep.CLOSED, tls.HANDSHAKE):
        return "does not trust the CA that signed it, or cannot use it"
    return f"shows a certificate that is not trusted with these CAs: {answer.text}"
