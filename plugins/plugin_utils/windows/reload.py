# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a node of a Windows host read its certificates again. Windows has no SIGHUP, so it gets a request.

The request carries the node's own certificate, which needs no password. Its answer comes before the work, so the
reload is verified by the certificate that the node serves. ``CONFIG.loaded`` says which files a process has reloaded.
"""

from __future__ import annotations

import contextlib
import dataclasses
import datetime
import hashlib
import ssl
import typing as t
from pathlib import Path

from ...module_utils.common.endpoint import Endpoint, is_any
from ...module_utils.common.errors import GossipError, Playbook, Remedy, ServiceError
from ...module_utils.common.http import client, tls
from ...module_utils.common.http.certificate import parse_pem_blocks
from ...module_utils.common.paths import explain_bad_path
from ...module_utils.common.wait import wait_until
from ...module_utils.config.certificates import loading
from ...module_utils.service.running import readiness
from ..common.windows_host import WindowsHost
from . import servers
from .certificates import open_private_mirror
from .mirror import Mirror

PATH = "/admin/reloadconfig"
SUFFIX = ".loaded"
ANSWER_S = 5.0
# A reload takes up to 3 s, and one that comes during another is dropped (measured on 26.1.0).
RELOAD_S, ATTEMPTS = 5.0, 3

Params = t.Mapping[str, t.Any]


def add_reasons(host: WindowsHost, params: Params, result: dict[str, t.Any]) -> dict[str, t.Any]:
    """Add to the result of es_service why a node with TLS needs a reload; a restart, if its key is no PEM file."""
    served = (result.get("answer") or {}).get("certificate")
    if not served:
        return result
    with open_private_mirror(host) as mirror:
        node = _Node(mirror, params)
        needed = "reload_needed" if node.identity else "restart_needed"
        return {**result, needed: [*result.get(needed, ()), *node.find_reasons(served)]}


def reload(host: WindowsHost, params: Params) -> dict[str, t.Any]:
    """Bring a node to the state ``reloaded``, and return the result of es_service."""
    with open_private_mirror(host) as mirror:
        node = _Node(mirror, params)
        answer = node.reload()
    result: dict[str, t.Any] = {"status": node.found.state, "pid": node.found.pid, "reload_needed": []}
    return {**result, "changed": True, **({"answer": answer} if answer else {})}


class _Node:
    """A running node, with its certificate and its CAs in the mirror."""

    def __init__(self, mirror: Mirror, params: Params) -> None:
        self._mirror, self._name = mirror, params["name"]
        self._cluster = str((params["cluster"] or {}).get("name") or "")
        server = servers.Server(mirror.host, params)
        server.prefetch("installed", "")
        self.found = server.again()
        self._effective = server.files(required=True).effective
        self.identity = readiness.get_tls_identity(self._effective) if self._effective and server.is_node else None
        self._note = mirror.mount_file(params["config"] + SUFFIX)
        self._certificate = self._mount("CertificateFile", mirror.mount_file)
        self._authorities = self._mount("TrustedRootCertificatesPath", mirror.mount)
        self._files = [self._certificate] if self._certificate else []
        if self._authorities:
            names = sorted(entry.name for entry in mirror.look(self._authorities) if not entry.is_directory)
            self._files += [self._authorities / name for name in names if name.endswith(tls.ENDINGS)]
        mirror.pull(self._note, *self._files)
        self._files = [path for path in self._files if path.exists()]

    def _mount(self, option: str, mount: t.Callable[[str], Path]) -> Path | None:
        """Return the place of an option's path; None if it has none, as with the certificate store of Windows."""
        path = str(self._effective.value(option) or "") if self._effective and option in self._effective else ""
        return None if explain_bad_path(path, windows=True) else mount(path)

    def _describe_files(self) -> bytes:
        digest = hashlib.sha256(b"".join(path.read_bytes() for path in self._files)).hexdigest()
        return f"{self.found.pid} {self.found.started} {digest}\n".encode()

    def _read_thumbprint(self) -> str:
        """Return the thumbprint of the certificate in the file; empty if that is not PEM."""
        path = self._certificate
        text = path.read_text("ascii", "replace") if path and path.exists() else ""
        return next((certificate.thumbprint for certificate in parse_pem_blocks(text).values()), "")

    def find_reasons(self, served: str) -> list[str]:
        wanted = self._read_thumbprint()
        if self._certificate and wanted and served != wanted:
            return [
                f"it serves the certificate {served}, and {self._mirror.spell(self._certificate)} contains {wanted}"
            ]
        if not self.found.started or (self._note.exists() and self._note.read_bytes() == self._describe_files()):
            return []
        started = datetime.datetime.fromisoformat(f"{self.found.started}+00:00").timestamp()
        newer = [path for path in self._files if path.stat().st_mtime > started]
        return [f"{self._mirror.spell(path)} was written after pid {self.found.pid} was started" for path in newer]

    def reload(self) -> dict[str, t.Any]:
        """Reload, and return what the node answers then; ServiceError if it keeps its certificate."""
        if not self.found.runs:
            raise ServiceError("not reloaded: it does not run", where=self._name, hint="Use state: started")
        if not (self.identity and self._effective and self._certificate and self._authorities):
            problem = "not reloaded: on Windows that needs a node with TLS whose certificate, key and CAs are PEM files"
            raise ServiceError(problem, where=self._name, hint="Use state: restarted")
        key, password = self._mirror.mount_file(self.identity[1]), self.identity[2]
        self._mirror.pull(key)
        fault = loading.find_load_fault(str(self._certificate), str(key), str(self._authorities), password)
        if fault:
            hint = "It keeps running with its former configuration. Correct its files, and reload it again"
            raise ServiceError(f"not reloaded: {fault}", where=self._name, hint=hint)
        if self._mirror.host.is_dry_run:
            return {}
        # Not verified: the certificate that it still serves may have expired, and the request has no secret.
        context = tls.build_unverified_context()
        context.load_cert_chain(self._certificate, key, password)
        contact = readiness.make_contact(self._effective)
        if is_any(contact.endpoint.host):
            contact = dataclasses.replace(contact, endpoint=Endpoint(self._mirror.host.address, contact.endpoint.port))
        wanted = self._read_thumbprint()
        for _attempt in range(ATTEMPTS):
            self._send(contact.endpoint, context)
            waited = wait_until(
                lambda: _ask(contact), lambda seen: seen.get("certificate") == wanted, timeout_s=RELOAD_S
            )
            if waited.ok:
                self._mirror.write(self._note, self._describe_files())
                return waited.last
        raise ServiceError(
            f"not reloaded: it serves the certificate {waited.last.get('certificate', 'unknown')}, and "
            f"{self._certificate} contains {wanted}",
            where=self._name,
            hint="It keeps running with its former configuration. Read its log, and check that it can read its files",
        )

    def _send(self, endpoint: Endpoint, context: ssl.SSLContext) -> None:
        try:
            status = client.send("POST", endpoint, PATH, body=b"", headers={}, timeout_s=ANSWER_S, tls=context).status
            why = "" if status == 200 else f"HTTP status {status}"
        except GossipError as error:
            why = error.problem
        if why:
            hint = "It may not trust the CA of its new certificate yet"
            everything = Playbook("rolling_restart", {"rolling_all": self._cluster})
            restart = [Remedy("To restart all nodes, one at a time", everything)] if self._cluster else []
            raise ServiceError(f"not reloaded: POST {PATH}: {why}", where=self._name, hint=hint, remedies=restart)


def _ask(contact: readiness.Contact) -> dict[str, t.Any]:
    with contextlib.suppress(GossipError):
        return readiness.ask(contact)
    return {}
