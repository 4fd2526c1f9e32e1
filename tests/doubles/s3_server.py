# SPDX-License-Identifier: GPL-3.0-or-later
"""A real S3 server on loopback: SeaweedFS, which ``scripts/seaweedfs`` installs. A relay records its requests."""

from __future__ import annotations

import contextlib
import datetime as dt
import hashlib
import hmac
import http.client
import http.server
import json
import re
import shutil
import socket
import subprocess
import threading
import time
import typing as t
from pathlib import Path

import pytest

# The second key can use the buckets, but not create one.
KEY, LIMITED_KEY, SECRET = "key", "limited", "secret"
WEED = shutil.which("weed") or shutil.which(Path(__file__).parents[2] / ".cache/seaweedfs/bin/weed")
_IP, _REGION = "127.0.0.1", "us-east-1"
_START_S = 90.0
needs_seaweedfs = pytest.mark.skipif(not WEED, reason="SeaweedFS is not installed: run scripts/seaweedfs")


class Request(t.NamedTuple):
    """A request that has passed the relay."""

    method: str
    path: str
    has_md5: bool


class Server(t.NamedTuple):
    """The port of a running server, or of a relay to it."""

    port: int

    @property
    def remote(self) -> dict[str, str]:
        """The options by which rclone reaches the server."""
        address = {"type": "s3", "provider": "SeaweedFS", "endpoint": f"http://{_IP}:{self.port}"}
        return {**address, "access_key_id": LIMITED_KEY, "secret_access_key": SECRET}

    def ask(self, method: str, path: str, body: str = "", **headers: str) -> tuple[int, str]:
        """Send a signed request without rclone, and return the status and the body. ``path`` needs no escaping."""
        stamp = dt.datetime.now(dt.timezone.utc).strftime("%Y%m%dT%H%M%SZ")
        digest = hashlib.sha256(body.encode()).hexdigest()
        signed = {name.replace("_", "-"): value for name, value in headers.items()}
        signed |= {"host": f"{_IP}:{self.port}", "x-amz-date": stamp, "x-amz-content-sha256": digest}
        names, scope = ";".join(sorted(signed)), f"{stamp[:8]}/{_REGION}/s3/aws4_request"
        lines = "".join(f"{name}:{signed[name]}\n" for name in sorted(signed))
        canonical = "\n".join((method, *path.partition("?")[::2], lines, names, digest))
        text = "\n".join(("AWS4-HMAC-SHA256", stamp, scope, hashlib.sha256(canonical.encode()).hexdigest()))
        key = f"AWS4{SECRET}".encode()
        for part in (*scope.split("/"), text):
            key = hmac.digest(key, part.encode(), "sha256")
        authorization = f"AWS4-HMAC-SHA256 Credential={KEY}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
        with contextlib.closing(http.client.HTTPConnection(_IP, self.port, timeout=_START_S)) as connection:
            connection.request(method, path, body.encode(), {**signed, "authorization": authorization})
            answer = connection.getresponse()
            return answer.status, answer.read().decode("utf-8", "replace")

    def make_bucket(self, name: str, *, is_locked: bool = False) -> None:
        """Create a bucket. A locked one keeps each version of an object for a day, in compliance mode."""
        lock = {"x_amz_bucket_object_lock_enabled": "true"} if is_locked else {}
        assert self.ask("PUT", f"/{name}", **lock)[0] == 200
        if is_locked:
            rule = "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>"
            enabled = "<ObjectLockEnabled>Enabled</ObjectLockEnabled>"
            body = f"<ObjectLockConfiguration>{enabled}{rule}</ObjectLockConfiguration>"
            assert self.ask("PUT", f"/{name}?object-lock=", body)[0] == 200
        # SeaweedFS 4.18 can fail simultaneous writes while it makes the first volumes of a bucket.
        assert self.ask("PUT", f"/{name}/first", "first")[0] == 200


def pass_second() -> str:
    """Return a time after all earlier requests and before all later ones. S3 dates versions by the second."""
    second = int(time.time()) + 1
    time.sleep(second + 1 - time.time())
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(second))


def delete_everything(server: Server, prefix: str) -> None:
    """Delete each object of the locked bucket, as a thief of the key can. The lock keeps the old versions."""
    listed = server.ask("GET", f"/locked?list-type=2&prefix={prefix}")[1]
    for key in re.findall("<Key>(.*?)</Key>", listed):
        assert server.ask("DELETE", f"/locked/{key}")[0] == 204
    versions = server.ask("GET", f"/locked?prefix={prefix}&versions=")[1]
    key, version = re.findall("<Version><Key>(.*?)</Key><VersionId>(.*?)<", versions)[0]
    assert server.ask("DELETE", f"/locked/{key}?versionId={version}")[0] == 403


def find_free_ports(count: int) -> list[int]:
    """Return different ports on which nothing listens now."""
    with contextlib.ExitStack() as held:
        return [held.enter_context(socket.create_server((_IP, 0))).getsockname()[1] for _number in range(count)]


@contextlib.contextmanager
def serve(folder: Path) -> t.Iterator[Server]:
    """Run SeaweedFS with its files in an empty directory."""
    users = [
        {"name": key, "credentials": [{"accessKey": key, "secretKey": SECRET}], "actions": actions}
        for key, actions in {KEY: ["Admin"], LIMITED_KEY: ["Read", "Write", "List"]}.items()
    ]
    (folder / "s3.json").write_text(json.dumps({"identities": users}))
    names = [f"{part}.{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("port", "port.grpc")]
    ports = dict(zip(names, find_free_ports(len(names))))
    command = [str(WEED), "server", f"-dir={folder}", f"-ip={_IP}", f"-ip.bind={_IP}", "-master.telemetry=false", "-s3"]
    command += ["-s3.config=s3.json", "-s3.port.iceberg=0", "-volume.max=100", "-master.volumeSizeLimitMB=256"]
    command += [f"-{name}={port}" for name, port in ports.items()]
    server = Server(ports["s3.port"])
    with (folder / "log").open("wb") as log, subprocess.Popen(command, cwd=folder, stdout=log, stderr=log) as process:
        try:
            deadline = time.monotonic() + _START_S
            while not _answers(server):
                assert process.poll() is None, (folder / "log").read_text()
                assert time.monotonic() < deadline, (folder / "log").read_text()
                time.sleep(0.1)
            yield server
        finally:
            process.kill()  # an orderly stop takes 10 s
            for port in ports.values():
                for left in Path("/tmp").glob(f"seaweedfs-*-{port}.sock"):  # noqa: S108 -- SeaweedFS puts them there
                    left.unlink()


@contextlib.contextmanager
def serve_webdav(folder: Path) -> t.Iterator[dict[str, str]]:
    """Run ``rclone serve`` in place of SeaweedFS, and yield its remote. rclone 1.60 cannot serve S3."""
    (folder / "files").mkdir()
    command = [
        "rclone",
        "serve",
        "webdav",
        "--config=/dev/null",
        f"--addr={_IP}:0",
        f"--user={KEY}",
        f"--pass={SECRET}",
    ]
    with (folder / "log").open("wb") as log, subprocess.Popen([*command, f"{folder}/files"], stderr=log) as process:
        try:
            deadline = time.monotonic() + _START_S
            while not (found := re.search(rf"http://{_IP}:\d+/", (folder / "log").read_text())):
                assert process.poll() is None, (folder / "log").read_text()
                assert time.monotonic() < deadline, (folder / "log").read_text()
                time.sleep(0.05)
            obscured = subprocess.check_output([command[0], "obscure", SECRET], text=True).strip()
            yield {"type": "webdav", "url": found[0], "user": KEY, "pass": obscured}
        finally:
            process.kill()


def _answers(server: Server) -> bool:
    try:
        return server.ask("GET", "/")[0] == 200
    except ConnectionError:
        return False


@contextlib.contextmanager
def relay(server: Server, requests: list[Request]) -> t.Iterator[Server]:
    """Yield another way to a server, which adds each request to a list."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def pass_on(self) -> None:
            requests.append(Request(self.command, self.path, "Content-MD5" in self.headers))
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with contextlib.closing(http.client.HTTPConnection(_IP, server.port)) as connection:
                connection.request(self.command, self.path, body, dict(self.headers))
                answer = connection.getresponse()
                content = answer.read()
            self.send_response_only(answer.status)
            if "Content-Length" not in answer.headers:
                self.send_header("Content-Length", str(len(content)))
            for name, value in answer.getheaders():
                if name != "Transfer-Encoding":
                    self.send_header(name, value)
            self.end_headers()
            self.wfile.write(content)

        do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = pass_on

    with http.server.ThreadingHTTPServer((_IP, 0), Handler) as listener:
        threading.Thread(target=listener.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield Server(listener.server_port)
        finally:
            listener.shutdown()
