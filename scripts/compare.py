# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks the stand-in and a real server the same, and prints what differs.

    python scripts/compare.py kurrentdb_26.1.0_amd64.deb    # - only the stand-in, + only the real server

Each runs alone on 127.0.0.1 with the ports of its version, one after the other, from 20.6 on once without and once with
TLS. Compared are the answers about the node, its options, gossip, statistics, events, users and scavenges, the exit
codes, and the files. It prints one screen, of what the collection depends on; --all prints every difference.
Exit code 1: something that it prints differs.
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import http.client
import json
import os
import re
import signal
import ssl
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError, EventStoreError  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.archive import open_archive  # noqa: E402 -- needs the path
from lab import archive as stand_in  # noqa: E402 -- needs the path
from scripts import vendor  # noqa: E402 -- needs the path
from tests.doubles import certificates  # noqa: E402 -- needs the path

ADDRESS = ("127.0.0.1", 2113)
ADMIN = "admin:changeit"
START_S, STOP_S, ANSWER_S = 120.0, 60.0, 15.0
NEW_USER = {"loginName": "probe", "fullName": "Probe", "groups": ["probes"], "password": "probe-1-Probe"}
EVENT = [{"eventId": "6f7b8c1e-0000-4000-8000-000000000001", "eventType": "probe", "data": {"a": 1}}]
# Method, path, body; each is sent without a user, then as admin.
QUESTIONS: tuple[tuple[str, str, t.Any], ...] = (
    *(("GET", path, None) for path in ("/", "/ping", "/info", "/info/options", "/health/live", "/nowhere")),
    *(
        ("GET", path, None)
        for path in ("/gossip", "/gossip?format=json", "/stats", "/subscriptions", "/sys/subsystems")
    ),
    ("POST", "/streams/probe", EVENT),
    *(("GET", path, None) for path in ("/streams/probe", "/streams/probe/0", "/streams/absent")),
    ("POST", "/users", NEW_USER),
    *(("GET", path, None) for path in ("/users", "/users/probe", "/users/$current", "/users/absent")),
    ("POST", "/users/probe/command/reset-password", {"newPassword": "probe-2-Probe"}),
    ("POST", "/users/probe/command/disable", {}),
    ("DELETE", "/users/probe", None),
    *(("GET", path, None) for path in ("/admin/scavenge/current", "/admin/scavenge/last")),
    ("POST", "/admin/scavenge", {}),
    *((method, "/admin/scavenge/absent", None) for method in ("GET", "DELETE")),
    ("POST", "/admin/reloadconfig", {}),
    ("POST", "/admin/node/priority/1", {}),
    ("POST", "/admin/mergeindexes", {}),
)
SCAVENGED = ("GET", "/admin/scavenge/last", None)
# Command lines with which a node does not start; {} is an empty folder.
ENDS = (
    ("--version",),
    ("--no-such-option", "1"),
    ("--cluster-size", "many"),
    ("--config", "{}/absent.yaml"),
    ("--config", "{}/text.yaml"),
    ("--config", "{}/unknown.yaml"),
    ("--db", "/proc/nowhere"),
)
# What differs from one run to the next.
_VARIES = re.compile(
    r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}|\d{4}-\d\d-\d\d[T ][\d:.]+(Z|\+[\d:]+)?|/tmp/[^\s\"]*|\d{3,}"
)
_NAMES = ("name", "optionName", "loginName", "eventId")
# What the collection never reads: texts about options, statistics but the free space, the shape of a feed, and logs.
_UNREAD = re.compile(
    r"GET /info/options[^:]*: (?!status).*\.(description|group|possibleValues|schema|deprecationMessage)\b"
    r"|GET /stats[^:]*: (?!status|.*availableBytes)|GET /streams/[^:]*: (?!status)|file log/"
)
SCREEN = 40  # lines


def facts(value: t.Any, path: str = "") -> t.Iterator[str]:
    """Each value of a document with its place, as a line; what varies is left out of it."""
    if isinstance(value, dict):
        for name, below in value.items():
            yield from facts(below, f"{path}.{_VARIES.sub('…', name)}")
    elif isinstance(value, list):
        for item in value:
            names = [item[name] for name in _NAMES if name in item] if isinstance(item, dict) else []
            yield from facts(item, f"{path}[{_VARIES.sub('…', str(names[0])) if names else ''}]")
    elif isinstance(value, (int, float)) and not isinstance(value, bool):
        yield f"{path} is a number"
    else:
        yield f"{path} = {_VARIES.sub('…', json.dumps(value))}"


def observe(home: Path, version: str) -> set[str]:
    """What a server says and does, a fact a line."""
    traits = server_traits.traits(version)
    program = str(home / traits.executable)
    environment = {"PATH": os.environ["PATH"], "HOME": str(home), "LD_LIBRARY_PATH": str(home)}
    environment |= vendor.without_telemetry(version)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "text.yaml").write_text("no: [yaml", encoding="utf-8")
        Path(folder, "unknown.yaml").write_text("NoSuchOption: 1\n", encoding="utf-8")
        found = set()
        for arguments in ENDS:
            command = [program, *(each.format(folder) for each in arguments)]
            found.add(f"started with {' '.join(arguments)}: {_end(command, environment, folder)}")
    if not traits.tls:
        return found | set(_run([program], environment, traits.master, None))
    serving = [program, "--enable-atom-pub-over-http=true"]
    with tempfile.TemporaryDirectory() as folder:
        secured = _run([*serving, *_certificates(Path(folder))], environment, traits.master, _trusting())
        found |= {f"over TLS: {fact}" for fact in secured}
    return found | set(_run([*serving, "--insecure"], environment, traits.master, None))


def _run(
    command: t.Sequence[str], environment: dict[str, str], master: str, tls: ssl.SSLContext | None
) -> t.Iterator[str]:
    """Start a node, ask it everything, and end it."""
    with tempfile.TemporaryDirectory() as folder:
        output = Path(folder, "output")
        with output.open("wb") as stream:
            options = ["--db", f"{folder}/db", "--log", f"{folder}/log"]
            node = subprocess.Popen([*command, *options], env=environment, cwd=folder, stdout=stream, stderr=stream)
        try:
            waited = wait_until(
                lambda: master in _ask(tls, "GET", "/info", None, None)[1].lower(),
                lambda leads: leads or node.poll() is not None,
                timeout_s=START_S,
            )
            if not waited.last:
                said = output.read_text("utf-8", "replace").strip()
                raise DistributionError(f"does not start: {said[-500:]}", where=command[0])
            wait_until(
                lambda: _ask(tls, "GET", "/health/live", None, None)[0], lambda status: status != 503, timeout_s=START_S
            )
            if tls:  # users are made after the election
                wait_until(
                    lambda: _ask(tls, "GET", "/users", None, ADMIN)[0], lambda status: status == 200, timeout_s=START_S
                )
            for question in QUESTIONS:
                yield from _answers(tls, *question)
            wait_until(
                lambda: _ask(tls, *SCAVENGED, ADMIN)[1], lambda text: "InProgress" not in text, timeout_s=START_S
            )
            yield from (f"after a scavenge: {fact}" for fact in _answers(tls, *SCAVENGED))
            node.send_signal(signal.SIGTERM)
            yield f"ends with {node.wait(STOP_S)} on SIGTERM"
        finally:
            node.kill()
            node.wait()
        files = (path.relative_to(folder) for path in Path(folder).rglob("*") if path.is_file())
        yield from (f"file {_VARIES.sub('…', str(path))}" for path in files)


def _certificates(folder: Path) -> t.Iterator[str]:
    """The options for a certificate of 127.0.0.1, whose files it writes."""
    (folder / "ca").mkdir()
    (folder / "ca/ca.crt").write_bytes(certificates.authority().certificate_pem)
    yield f"--trusted-root-certificates-path={folder}/ca"
    pair = certificates.leaf(ADDRESS[0], key=certificates.rsa_key())
    for option, content in (("file", pair.certificate_pem), ("private-key-file", pair.key_pem())):
        (folder / option).write_bytes(content)
        yield f"--certificate-{option}={folder / option}"


def _trusting() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=certificates.authority().certificate_pem.decode())
    return context


def _answers(tls: ssl.SSLContext | None, method: str, path: str, body: t.Any) -> t.Iterator[str]:
    for user in (None, ADMIN):
        status, text = _ask(tls, method, path, body, user)
        question = f"{method} {path}{' as admin' if user else ''}"
        yield f"{question}: status {status}"
        with contextlib.suppress(ValueError):  # no document
            yield from (f"{question}: {fact}" for fact in facts(json.loads(text)))


def _end(command: t.Sequence[str], environment: dict[str, str], folder: str) -> str:
    try:
        done = subprocess.run(
            [*command, "--log", f"{folder}/ends"], env=environment, capture_output=True, timeout=START_S, check=False
        )
    except subprocess.TimeoutExpired:
        return "it runs"
    streams = [name for name, text in (("stdout", done.stdout), ("stderr", done.stderr)) if text.strip()]
    return f"exit code {done.returncode}, text on {' and '.join(streams) or 'nothing'}"


def _ask(tls: ssl.SSLContext | None, method: str, path: str, body: t.Any, user: str | None) -> tuple[int, str]:
    """Status, 0 without an answer, and text."""
    kind = "vnd.eventstore.events+json" if path.startswith("/streams") and body else "json"
    headers = {"Accept": "application/json", "Content-Type": f"application/{kind}", "Content-Length": "0"}
    sent = None if body is None else json.dumps(body).encode()
    if user:
        headers["Authorization"] = f"Basic {base64.b64encode(user.encode()).decode()}"
    connection = (
        http.client.HTTPSConnection(*ADDRESS, timeout=ANSWER_S, context=tls)
        if tls
        else http.client.HTTPConnection(*ADDRESS, timeout=ANSWER_S)
    )
    try:
        connection.request(method, path, sent, {**headers, "Content-Length": str(len(sent or b""))})
        answer = connection.getresponse()
        return answer.status, answer.read().decode("utf-8", "replace")
    except (OSError, http.client.HTTPException):
        return 0, ""
    finally:
        connection.close()


def compare(archive: str, folder: Path) -> list[str]:
    """The differences, sorted; those of the stand-in begin with -, those of the real server with +."""
    series = vendor.take(archive, "", folder)
    inventory = (folder / series / vendor.INVENTORY).read_text("utf-8")
    version, path = (re.findall(rf"{name}: (\S+)", inventory)[0] for name in ("version", "archive"))
    built = stand_in.build(folder, version=version, python=sys.executable).path
    homes = {"stand-in": built, "real": path}
    for name, source in homes.items():
        (folder / name).mkdir()
        with open_archive(str(source)) as opened:
            opened.unpack(folder / name)
    ours, theirs = (observe(folder / name, version) for name in homes)
    found = [*(("-", fact) for fact in ours - theirs), *(("+", fact) for fact in theirs - ours)]
    return [f"{sign} {fact}" for sign, fact in sorted(found, key=lambda each: each[::-1])]


def essential(differences: t.Sequence[str]) -> list[str]:
    """The differences in what the collection reads, each once, whoever asks and whether over TLS or not."""
    read = (line for line in differences if not _UNREAD.search(line))
    return list(dict.fromkeys(line.replace("over TLS: ", "").replace(" as admin", "") for line in read))


def main() -> int:
    parser = argparse.ArgumentParser(prog="python scripts/compare.py")
    parser.add_argument("archive", help="a .deb, .rpm, .tar.gz or .zip of the vendor")
    parser.add_argument("--all", action="store_true", help="print every difference")
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder:
            found = compare(options.archive, Path(folder))
    except (EventStoreError, OSError) as error:
        print(f"compare: {error}", file=sys.stderr)
        return 2
    shown = found if options.all else essential(found)[:SCREEN]
    more = "" if len(shown) == len(found) else f" of {len(found)}; --all prints the others"
    print(*shown, f"{len(shown)} differences{more}", sep="\n")
    return bool(shown)


if __name__ == "__main__":
    sys.exit(main())
