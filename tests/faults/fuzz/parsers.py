# SPDX-License-Identifier: GPL-3.0-or-later
"""Every parser of foreign text, with texts that it reads, and a mutator: EventStoreError is all that may come out."""

from __future__ import annotations

import contextlib
import functools
import io
import json
import pathlib
import random
import tarfile
import tempfile
import typing as t
import zipfile
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.groups import parse_group
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members
from ansible_collections.eventstore.cluster.plugins.module_utils.common import (
    quantities,
    secret,
    transport,
    untrusted_input,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import certificate, client, server
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import Version
from ansible_collections.eventstore.cluster.plugins.module_utils.config import (
    checks,
    document,
    layers,
    values,
    watchdog,
    whatif,
    writing,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.database import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Finding, Kind
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import (
    last_verification as verification,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.verifier import parse_progress
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import (
    json_export,
    messages,
    points,
    reader,
    search,
    summary,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import package
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.archive import open_archive
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import note
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import (
    acl,
    answers,
    network,
    services,
    urlacl,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import settings
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.competition import Claim
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import exit_reasons
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import node_queries
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import unit_start
from es_manager import leases
from lab.node import former_layout
from tests.doubles import certificates, logs
from tests.doubles.gossip.received import Received

FIXTURES = pathlib.Path(__file__).parents[2] / "unit/fixtures/gossip"
OPTIONS = option_set("database", "5.0.11")
TIME = "2026-11-22T22:46:08.7874Z"
NETSTAT = (
    "  TCP    0.0.0.0:2113    0.0.0.0:0    ABH\u00d6REN    4\r\n  TCP    [::]:1113    [::]:0    LISTENING    812\r\n"
)
QUEUES = "Request queue name: x\n    Processes:\n        ID: 4796, image: C:\\x.exe\n    URLs:\n        HTTP://127.0.0.1:2113/\n"
ROUTES = "     127.0.0.1  255.255.255.255   On-link   127.0.0.1    331\n"
ACL = "    Reserved URL : http://+:2113/ \n        User: NT AUTHORITY\\LOCAL SERVICE\n            Listen: Yes\n"
ACL += "            Delegate: No\n            SDDL: D:(A;;GX;;;LS)\n"
DUMP = "MODIFIED OPTIONS:\n\n\tCLUSTER SIZE:             3 (Config File)\n\nDEFAULT OPTIONS:\n\n\tDB: x (<DEFAULT>)\n"
SDDL = "O:BAG:SYD:PAI(A;OICI;FA;;;SY)(A;;0x1200a9;;;LS)"
QC = "\nHKEY_LOCAL_MACHINE\\x\n    ImagePath    REG_EXPAND_SZ    C:\\x.exe\n    Start    REG_DWORD    0x2\n"
QC += "    FailureActions    REG_BINARY    80510100000000000000000003000000140000000100000060EA0000\n"
YAML = "---\nDb: /srv/es\nClusterSize: 3\nGossipSeed: ['10.0.0.1:2112', '10.0.0.2:2112']\n# x\nMemDb: true\n"
HTTP = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n"
FIRST_EPOCH = former_layout.pack_first_epoch(
    b'{"epochId": "1d1ebd7c-12dc-412a-a5b2-aa387e00598c", "prevEpochPosition": -1}'
)
SIZED = b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabc"


ENDED = (
    "[  812, 1,12:00:29.275,FTL] EventStore                     Host terminated unexpectedly.\nSystem.Exception: x.\n"
    "[  812, 1,12:00:29.275,INF] Offline truncation will happen\nMain process exited, code=exited, status=143/n/a\n"
)


class Parser(t.NamedTuple):
    """``read`` takes what ``seeds`` are: text or bytes."""

    read: t.Callable[[t.Any], object]
    seeds: t.Sequence[str | bytes]


def _answer(raw: bytes) -> None:
    with contextlib.suppress(*client.NO_ANSWER):
        client.read(Received(raw))


def _option(raw: str) -> None:
    for name in ("ClusterSize", "IntIp", "GossipSeed", "MemDb", "Db", "Log", "StatsPeriodSec"):
        option = OPTIONS.find(name)
        if option:
            with contextlib.suppress(untrusted_input.FormatError):
                values.parse(option, raw, OPTIONS.traits)
    with contextlib.suppress(EventStoreError):
        checks.check(OPTIONS, {"ClusterSize": raw, "IntIp": raw, "GossipSeed": [raw], raw: raw}, refuse_unknown=False)


def _layers(raw: str) -> None:
    words = raw.split()
    environment = {f"EVENTSTORE_{word[:40].upper()}": word for word in words}
    layers.effective(OPTIONS, file=None, file_name="x", environment=environment, arguments=words)


def _edit(raw: str) -> None:
    writing.edit(raw, {}, options=OPTIONS, where="x")


def _archive(raw: bytes) -> None:
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "archive")
        path.write_bytes(raw)
        with open_archive(str(path)) as opened:
            opened.require("eventstored")
            opened.unpack(pathlib.Path(folder, "out"))


def _zip() -> bytes:
    stream = io.BytesIO()
    with zipfile.ZipFile(stream, "w") as file:
        for name in ("top/eventstored", "top/web/index.html", "top/a"):
            file.writestr(name, "content")
    return stream.getvalue()


def _tar(content: bytes = b"content", *names: str) -> bytes:
    stream = io.BytesIO()
    with tarfile.open(fileobj=stream, mode="w:gz") as file:
        for name in names or ("top/eventstored", "top/web/index.html"):
            info = tarfile.TarInfo(name)
            info.size = len(content)
            file.addfile(info, io.BytesIO(content))
    return stream.getvalue()


def _deb() -> bytes:
    control, data = _tar(b"Package: x\nVersion: 1.2.3", "./control"), _tar(b"x", "./usr/share/es/eventstored")
    parts = (("debian-binary", b"2.0\n"), ("control.tar.gz", control), ("data.tar.gz", data))
    heads = (f"{name:16}{0:<12}{0:<6}{0:<6}{100644:<8}{len(part):<10}`\n".encode() for name, part in parts)
    return package.MAGIC + b"".join(head + part + b"\n" * (len(part) % 2) for head, (_name, part) in zip(heads, parts))


def _log(raw: bytes) -> None:
    """Read a log of one file in all ways. Its end and its last epoch are the first 16 bytes."""
    with tempfile.TemporaryDirectory() as folder:
        for name, content in (("writer.chk", raw[:8]), ("epoch.chk", raw[8:16]), ("chunk-000000.000000", raw[16:])):
            pathlib.Path(folder, name).write_bytes(content)
        log = reader.Log(pathlib.Path(folder))
        for record in log.walk_back(log.end):
            if record.position % 16 == 0:
                search.find_cut(log, points.Point(record.time, is_time=True))
        for event in log.read_events():
            "".join(json_export.format_pieces(event, with_data=True))
        messages.format_summary(summary.summarize(log, log.start, log.end))


def _log_seeds() -> list[bytes]:
    """An active chunk, a complete one, and one that a scavenge has merged."""
    seeds = []
    for copy, name, end, kept in (
        ("3.4.0/before", "chunk-000000.000000", 2102, 2400),
        ("26.1.0/before", "chunk-000000.000000", 4096, None),
        ("3.4.0/scavenged", "chunk-000000.000002", 6 * 65536, None),
    ):
        server, _slash, state = copy.partition("/")
        seeds.append(end.to_bytes(16, "little") + (logs.unpack(server) / state / "db" / name).read_bytes()[:kept])
    return seeds


def _windows(read: t.Callable[..., object]) -> t.Callable[[str], object]:
    return lambda text: read(answers.Ran(0, text))


def parsers() -> dict[str, Parser]:
    gossip = [path.read_bytes() for path in sorted(FIXTURES.glob("*.json"))[:4]]
    one = json.loads((FIXTURES / "3.4-managers.json").read_text())
    one["members"] = one["members"][:2]
    gossip.append(json.dumps(one).encode())
    return {
        "access": Parser(lambda text: (acl.is_for_local_service(text), acl.may_local_service_change(text)), [SDDL]),
        "archive": Parser(_archive, [_zip(), _tar(), _deb()]),
        "call": Parser(
            functools.partial(transport.decode, records=transport.find_records(Finding)),
            [transport.encode({1: (Finding("chunk", Kind.MISSING), Path("/db"))})],
        ),
        "claim": Parser(Claim.parse, [Claim("a", 1, {("b", 2, "c"): 3}, frozenset({("b", 2, "*")})).to_bytes()]),
        "first chunk": Parser(
            lambda raw: identity.read_database_id(raw, 5000), [bytes(identity.HEADER_BYTES) + FIRST_EPOCH]
        ),
        "certificate": Parser(certificate.parse, [certificates.leaf("10.0.0.1", "node1.example.org").der]),
        "document": Parser(lambda text: document.read(text, where="x"), [YAML]),
        "document edit": Parser(_edit, [YAML]),
        "document mask": Parser(document.mask, [f"{YAML}CertificatePassword: x\n"]),
        "endpoint": Parser(Endpoint.parse, ["192.168.1.11:2113", "[::1]:2113"]),
        "endpoint by name": Parser(lambda text: Endpoint.parse(text, names=True), ["node1.example.org:2113"]),
        "ends": Parser(exit_reasons.read, [ENDED]),
        "last exit": Parser(exit_reasons.read_last_exit, [ENDED]),
        "gossip": Parser(lambda raw: members.parse(raw, where="x"), gossip),
        "group": Parser(parse_group, [b'{"readBufferCount": 5, "config": {}, "lastKnownEventPosition": "C:1/P:1"}']),
        "http": Parser(_answer, [HTTP, SIZED]),
        "http request": Parser(server.parse_head, [b"POST /gossip?x=1 HTTP/1.1\r\nHost: x\r\nContent-Length: 3"]),
        "json": Parser(untrusted_input.parse_json, ['{"a": [1, -2.5e3, "\\u00fc\\ud834\\udd1e", null]}']),
        "upgrade note": Parser(note.parse_note, [note.format_note(note.Note("24.10.14", "26.0.4", ["p"], 7, "now"))]),
        "layers": Parser(_layers, ["--cluster-size 3 --int-ip=10.0.0.1 -MemDb"]),
        "lease": Parser(leases.parse, [b'{"owner": "someone", "seconds": 30}']),
        "log": Parser(_log, _log_seeds()),
        "log point": Parser(
            lambda text: str(points.parse_point(text, where="x")),
            [TIME, "2026-12-18 15:05+01", "548", "Fri Dec 18 01:00:00 PM UTC 2026"],
        ),
        "number": Parser(lambda text: untrusted_input.parse_number(text, -(2**63), 2**63), ["4711", "-1"]),
        "options": Parser(_option, ["3", "10.0.0.1", "10.0.0.1:2112,10.0.0.2:2112", "true", "/srv/es"]),
        "duration": Parser(quantities.read_duration, ["10", "1h 30.5min"]),
        "remotes": Parser(
            lambda text: settings.read_variables(
                {settings.LOCATION: "/a", settings.PASSPHRASE: "p", settings.REMOTES: text}
            ),
            ["[store]\ntype = s3\nregion =\n", '{"store": {"type": "s3", "v2_auth": true}}'],
        ),
        "size": Parser(quantities.read_size, ["512k", "1.5 MiB/s"]),
        "time": Parser(members.parse_time_stamp, [TIME, "2026-11-22T22:46:08Z"]),
        "unit start": Parser(
            lambda text: unit_start.read({"ExecStart": [text], "Environment": [text]}, "es@a.service"),
            ["/bin/sh -c 'A=${B:-c}; cd /x && exec ./eventstored --db=\"$A\" 2>&1 >log'", "-/usr/bin/kurrentd $X %i"],
        ),
        "url": Parser(
            lambda text: (secret.strip_credentials(text), secret.has_credentials(text)), ["https://u:p@h/a?b"]
        ),
        "versions": Parser(Version.parse, ["3.4.0", "5.0.11"]),
        "watchdog": Parser(watchdog.parse, ["# --config /etc/a.yaml\n# --config /etc/b.yaml --mem-db\n"]),
        "sizes": Parser(
            node_queries.parse_cluster_size, [b'[{"name": "Db", "value": "/x"}, {"name": "ClusterSize", "value": "3"}]']
        ),
        "whatif": Parser(whatif.parse, [DUMP]),
        "windows acl": Parser(urlacl.parse_show, [ACL]),
        "windows addresses": Parser(network.read_addresses, [ROUTES]),
        "windows answer": Parser(
            lambda text: (answers.parse_answer(text), answers.parse_run(text), answers.split_outputs(text, 1)),
            ["ES1:QUFB\r\nES1:RC:0\r\n", "ES1:FREE:1234\r\n"],
        ),
        "windows file": Parser(answers.decode_content, ["QUFB"]),
        "windows number": Parser(answers.parse_error, ["-2147024891 QUFB"]),
        "windows listeners": Parser(lambda text: network.read_listeners(text, text), [NETSTAT, QUEUES]),
        "windows processes": Parser(network.read_processes, ["NDcxMSA0IEM6XHguZXhl"]),
        "windows rows": Parser(lambda text: answers.parse_rows(text, 2), ["YQliAGMJZA=="]),
        "windows sddl": Parser(
            lambda text: (urlacl.parse_sddl(text), urlacl.check_sddl(text)),
            ["D:(A;;GX;;;LS)", "D:(A;;0x20000000;;;S-1-5-19)"],
        ),
        "verification": Parser(verification.parse, [b'{"time": 1.5, "faults": {"a": ["is missing", "a", 0, false]}}']),
        "verified files": Parser(parse_progress, [b'{"began": 1.5, "files": {"a": ["1:2:3", 2.5, 7]}}']),
        "windows settings": Parser(_windows(services.read_settings), [QC]),
        "windows state": Parser(
            _windows(lambda ran: services.read_state(ran, name="x")), ["        STATE              : 4  RUNNING\n"]
        ),
        "windows table": Parser(
            lambda text: (answers.parse_table(text), answers.split_strings(text)), ["QUFB", "NDcxMSA0IEM6XHguZXhl"]
        ),
        "windows url": Parser(urlacl.parse_url, ["http://192.168.1.11:2113/", "https://+:443/a/"]),
    }


TOKENS = [
    *(
        "\u00b2",
        "\u0663",
        "\u2167",
        "\x00",
        "\n",
        "\r\n",
        "\t",
        " " * 300,
        "\n" * 300,
        "-",
        "+",
        "..",
        "/",
        "\\",
        "%",
        ":",
    ),
    *(
        "9" * 5000,
        "0" * 400 + "1",
        "-1",
        "1e999",
        "NaN",
        "0x",
        "0X" + "F" * 300,
        "1_0",
        "65536",
        "99999999999999999999",
    ),
    *(
        "[" * 500,
        "{" * 500,
        '{"a":' * 1500,
        "(" * 300,
        ")" * 300,
        "<" * 99,
        '"',
        "'",
        "&a [*a,*a]",
        "!!python/x",
        "? ",
        "- " * 200,
    ),
    *(
        "\\ud800",
        "\ud800",
        "[::1%eth0]",
        "[",
        "]",
        "(A;;;;;)",
        "A B " * 100,
        "a=b",
        "=",
        ";" * 50,
        "\u3000",
        "\ufeff",
        "e" * 300,
    ),
]


def mutated(seed: str | bytes, chance: random.Random) -> str | bytes:
    """The seed with up to six changes: cut, doubled, moved, replaced by what parsers stumble over."""
    found = seed
    for _change in range(chance.randint(1, 6)):
        low, high = sorted(chance.randrange(len(found) + 1) for _end in "12")
        kind = chance.randrange(5)
        if kind == 0:
            piece = found[:0]
        elif kind == 1:
            piece = found[low:high] * chance.choice((2, 2, 3, 50))
        elif kind == 2:
            piece = found[low:high][::-1]
        else:
            token = chance.choice(TOKENS)
            piece = token.encode("utf-8", "surrogatepass") if isinstance(found, bytes) else token
            if kind == 3:
                high = low
            elif isinstance(found, bytes) and chance.random() < 0.5:
                piece = bytes([chance.randrange(256)])
                high = low + 1
        found = (found[:low] + piece + found[high:])[:20_000]  # type: ignore[operator]
    return found
