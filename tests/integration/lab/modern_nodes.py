# SPDX-License-Identifier: GPL-3.0-or-later
"""Real processes of stand-in nodes from 20.6 on, watched with the standard library and nothing of the nodes' own."""

from __future__ import annotations

import base64
import http.client
import json
import os
import signal
import ssl
import subprocess
import sys
import typing as t
import uuid
import zipfile
from pathlib import Path

from cryptography.hazmat.primitives.serialization import PrivateFormat

from tests.doubles.certificates import Pair, authority, leaf, rsa_key
from tests.integration.lab.nodes import EVENTS, Reply, until

ROOT = Path(__file__).resolve().parents[3]
ADMIN, OPS = ("admin", "changeit"), ("ops", "changeit")


def build(version: str, directory: Path) -> Path:
    """The program as it is delivered: built, unpacked."""
    subprocess.run(
        [sys.executable, str(ROOT / "lab/build"), "--version", version, "--output", str(directory)],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    with zipfile.ZipFile(directory / f"EventStore-Lab-v{version}.zip") as archive:
        archive.extractall(directory)
    (program,) = [each for each in (directory / f"EventStore-Lab-v{version}").iterdir() if not each.suffix]
    program.chmod(0o755)
    return program


def ask(
    ip: str,
    path: str,
    method: str = "GET",
    *,
    port: int = 2113,
    user: tuple[str, str] | None = None,
    body: bytes | None = None,
    headers: t.Mapping[str, str] | None = None,
    tls: ssl.SSLContext | None = None,
    timeout_s: float = 5.0,
) -> Reply:
    connection = connect(ip, port, tls, timeout_s)
    try:
        return ask_over(connection, path, method, user=user, body=body, headers=headers)
    finally:
        connection.close()


def connect(
    ip: str, port: int = 2113, tls: ssl.SSLContext | None = None, timeout_s: float = 5.0
) -> http.client.HTTPConnection:
    if tls:
        return http.client.HTTPSConnection(ip, port, timeout=timeout_s, context=tls)
    return http.client.HTTPConnection(ip, port, timeout=timeout_s)


def ask_over(
    connection: http.client.HTTPConnection,
    path: str,
    method: str = "GET",
    *,
    user: tuple[str, str] | None = None,
    body: bytes | None = None,
    headers: t.Mapping[str, str] | None = None,
) -> Reply:
    """Ask over a connection that stays open."""
    sent = dict(headers or {})
    if user:
        sent["Authorization"] = "Basic " + base64.b64encode(":".join(user).encode()).decode()
    connection.request(method, path, body=body, headers=sent)
    response = connection.getresponse()
    return Reply(response.status, {k.lower(): v for k, v in response.getheaders()}, response.read())


def hear_hangups() -> None:
    """In the child: a node that was started by nohup does not read its certificates again."""
    signal.signal(signal.SIGHUP, signal.SIG_DFL)


def trusting(signer: Pair) -> ssl.SSLContext:
    """Not create_default_context, which from Python 3.13 on asks more of a certificate than the servers do."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=signer.certificate_pem.decode())
    return context


class ModernNodes:
    """Nodes by number, number 1 at the first address. ``options`` of all may be changed between starts."""

    def __init__(self, program: Path, directory: Path, ips: t.Sequence[str], **options: object) -> None:
        self.program, self.directory = program, directory
        self.ips = dict(enumerate(ips, 1))
        self.tls: ssl.SSLContext | None = None
        self.options: dict[str, object] = {
            "Insecure": True,
            "EnableAtomPubOverHttp": True,
            "ClusterSize": len(ips),
            "DiscoverViaDns": False,
            "GossipSeed": ",".join(f"{ip}:2113" for ip in ips),
            "GossipIntervalMs": 500,
            **options,
        }
        if len(ips) == 1:
            del self.options["GossipSeed"]
        self.environment: dict[str, str] = {}
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, *numbers: int, **options: object) -> None:
        for number in numbers or self.ips:
            ip, home = self.ips[number], self.directory / str(number)
            own: dict[str, object] = {
                "NodeIp": ip,
                "ReplicationIp": ip,
                "Db": str(home / "db"),
                "Log": str(home / "log"),
            }
            if self.tls:
                own |= self.files(number)
            path = self.directory / f"{number}.yaml"
            path.write_text(json.dumps({**self.options, **own, **options}), encoding="utf-8")  # JSON is YAML
            with self.output(number).open("ab") as output:
                self.processes[number] = subprocess.Popen(
                    [str(self.program), "--config", str(path)],
                    stdout=output,
                    stderr=output,
                    env={**os.environ, **self.environment},
                    preexec_fn=hear_hangups,
                )

    def secure(self) -> None:
        """Certificates for all, of one authority, and TLS from the next start on."""
        self.tls = trusting(authority())
        self.options.pop("Insecure", None)
        for number in self.ips:
            self.lay(number)

    def files(self, number: int) -> dict[str, object]:
        certs = self.directory / str(number) / "certs"
        return {
            "CertificateFile": str(certs / "node.crt"),
            "CertificatePrivateKeyFile": str(certs / "node.key"),
            "TrustedRootCertificatesPath": str(certs / "ca"),
        }

    def lay(self, number: int, pair: Pair | None = None, *authorities: Pair) -> Pair:
        """Write the files of one node; ``authorities``: whom it trusts."""
        pair = pair or leaf(self.ips[number], key=rsa_key(number))
        certs = self.directory / str(number) / "certs"
        (certs / "ca").mkdir(parents=True, exist_ok=True)
        (certs / "node.crt").write_bytes(pair.certificate_pem)
        (certs / "node.key").write_bytes(pair.key_pem(PrivateFormat.TraditionalOpenSSL))
        for old in (certs / "ca").iterdir():
            old.unlink()
        for count, each in enumerate(authorities or [authority()]):
            (certs / "ca" / f"{count}.crt").write_bytes(each.certificate_pem)
        return pair

    def output(self, number: int) -> Path:
        return self.directory / f"{number}.out"

    def said(self, number: int) -> str:
        return self.output(number).read_text(encoding="utf-8")

    def end(self, number: int, sign: signal.Signals = signal.SIGTERM) -> int:
        """Send a signal; the exit code."""
        self.processes[number].send_signal(sign)
        return self.wait(number)

    def wait(self, number: int, timeout_s: float = 30) -> int:
        """The exit code of a node that ends."""
        code = self.processes[number].wait(timeout_s)
        del self.processes[number]
        return code

    def close(self) -> None:
        for number in list(self.processes):
            self.end(number, signal.SIGKILL)

    def ask(self, number: int, path: str, method: str = "GET", **more: t.Any) -> Reply:
        return ask(self.ips[number], path, method, tls=self.tls, **more)

    def state(self, number: int) -> str:
        return t.cast("str", self.ask(number, "/info").json()["state"])

    def gossip(self, number: int) -> dict[str, str]:
        """Members as a node lists them: their address, and their state, with ``dead`` and ``ghost``."""
        listed = {}
        for member in self.ask(number, "/gossip").json()["members"]:
            words = [member["state"]]
            words += [] if member["isAlive"] else ["dead"]
            words += ["ghost"] if member["instanceId"] == str(uuid.UUID(int=0)) else []
            listed[f"{member['httpEndPointIp']}:{member['httpEndPointPort']}"] = " ".join(words)
        return listed

    def leader(self) -> int:
        (number,) = [number for number in self.processes if self.state(number) == "leader"]
        return number

    def others(self) -> list[int]:
        return sorted(set(self.processes) - {self.leader()})

    def wait_healthy(self, *states: str, timeout_s: float = 60.0) -> float:
        """Every running node lists exactly these states alive."""
        wanted = sorted(states or ["Leader", *["Follower"] * (len(self.ips) - 1)])

        def is_so() -> bool:
            listed = [self.gossip(number).values() for number in self.processes]
            return all(sorted(each for each in every if " " not in each) == wanted for every in listed)

        return until(f"all list {wanted}", is_so, timeout_s=timeout_s)

    def write(self, number: int, event_id: str = "", stream: str = "test", **more: t.Any) -> Reply:
        event_id = event_id or str(uuid.uuid4())
        events = [{"eventId": event_id, "eventType": "tested", "data": {"id": event_id}}]
        headers = {"Content-Type": EVENTS, **more.pop("headers", {})}
        path = f"/streams/{stream}"
        return self.ask(number, path, "POST", body=json.dumps(events).encode(), headers=headers, timeout_s=12, **more)

    def read(self, number: int, stream: str = "test", **more: t.Any) -> list[str]:
        """The eventIds of a stream, 1000 at most."""
        reply = self.ask(number, f"/streams/{stream}?from=0&count=1000", **more)
        return [event["eventId"] for event in reply.json()["events"]] if reply.status == 200 else []


__all__ = ["ADMIN", "OPS", "ModernNodes", "ask", "ask_over", "build", "connect", "until"]
