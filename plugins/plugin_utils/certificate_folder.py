# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The folder eventstore_certificates of the controller: what each machine of a plan gets from it.

It has the layout of the vendor's es-gencert-cli: ``ca/*.crt``, and for each machine ``NAME/node.crt`` and
``NAME/node.key``. With ``ca/ca.key``, that CA signs for the machines that have none.
"""

from __future__ import annotations

import functools
import os
import secrets
import time
import typing as t
from dataclasses import replace

from ansible_collections.eventstore.cluster.plugins.module_utils.certificates import checks
from ansible_collections.eventstore.cluster.plugins.module_utils.certificates.sets import (
    BUNDLE,
    FOLDER,
    KEY,
    Certificates,
    intermediates,
    joined,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ConfigError, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.files import atomic
from ansible_collections.eventstore.cluster.plugins.plugin_utils import certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.certificates import Given, Pair

if t.TYPE_CHECKING:
    from cryptography import x509

    from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import Plan

AUTHORITY, AUTHORITY_KEY = "ca.crt", "ca.key"


class Folder:
    """``read(path)``: the bytes of a file, decrypted."""

    def __init__(self, root: str, plan: Plan, read: t.Callable[[str], bytes]) -> None:
        self._root = root
        self._version = plan["version"]
        self._machines = {host: machine for host, machine in plan["hosts"].items() if machine["certificates"]}
        self._cluster_dns = {endpoint["host"]: endpoint.get("cluster_dns", "") for endpoint in plan["endpoints"]}
        self._read = read
        files = self._files(FOLDER)
        self._authority_key = files.pop(AUTHORITY_KEY, "")
        self._authorities = {path: read(path) for name, path in files.items() if name.endswith(certificates.ENDINGS)}
        self._nodes = {host: given for host in self._machines for given in self._given(host)}

    def _files(self, folder: str) -> dict[str, str]:
        path = os.path.join(self._root, folder)
        return {name: os.path.join(path, name) for name in sorted(os.listdir(path))} if os.path.isdir(path) else {}

    def _given(self, host: str) -> t.Iterator[Given]:
        files = self._files(host)
        if BUNDLE in files:
            key = self._read(files[KEY]) if KEY in files else None
            node = self._node(host, os.path.join(self._root, host))
            password = str(self._machines[host]["nodes"][0]["options"].get("CertificatePrivateKeyPassword") or "")
            yield Given(node, self._read(files[BUNDLE]), key, password)

    def _node(self, host: str, where: str) -> checks.Node:
        machine = self._machines[host]
        options, planned = machine["nodes"][0]["options"], machine["certificates"]
        client_names = (str(each["options"].get("AdvertiseHostToClientAs") or "") for each in machine["nodes"])
        return checks.Node(
            where=where,
            names=tuple(planned["names"]) if planned else (),
            client_names=tuple(dict.fromkeys(filter(None, client_names))),
            reserved_name=str(options.get("CertificateReservedNodeCommonName") or ""),
            server_only=bool(options.get("DisableClientAuthEkuValidation")),
            cluster_dns=self._cluster_dns.get(host, ""),
        )

    def problems(self) -> list[Problem]:
        """What is wrong with the folder, for all machines."""
        missing = sorted(self._machines.keys() - self._nodes.keys())
        if missing and not self._authority_key:
            text = f"there is no certificate for {', '.join(missing)}"
            hint = (
                f"Put {BUNDLE} and {KEY} into a directory for each machine there; or {FOLDER}/{AUTHORITY_KEY}, the key "
                "of your CA, to have them signed. The playbook eventstore.cluster.certificates can make an "
                "authority"
            )
            return [Problem("certificate-missing", text, hint, self._root)]
        return checks.problems(self._cluster())

    def certificates(self, host: str, own: str = "") -> Certificates:
        """What the machine gets. Its own certificate is that of the folder, or ``own``.

        The bundle has the intermediate CAs of all nodes: the others send none when they connect (measured).
        """
        roots = {
            os.path.basename(path): certificates.text_of(certificates.certificates(raw))
            for path, raw in self._authorities.items()
        }
        bundles = {
            each: certificates.text_of(certificates.certificates(given.certificate))
            for each, given in self._nodes.items()
        }
        return Certificates(roots, joined(bundles.get(host, own), *map(intermediates, bundles.values())))

    def key(self, host: str) -> str | None:
        """The key of the machine's certificate; None if the folder has none."""
        key = self._nodes[host].key if host in self._nodes else None
        return None if key is None else key.decode("ascii", "replace")

    @property
    def keyless(self) -> list[str]:
        """The machines whose certificate is here without its key, which they must have."""
        return [host for host, given in self._nodes.items() if given.key is None]

    def signs_for(self, host: str) -> bool:
        """Whether the machine has no certificate here, and gets one that the CA signs."""
        return host not in self._nodes

    def is_current(self, host: str, present: Certificates, days: int) -> bool:
        """Whether the certificate of a machine is still what the CA would sign for it."""
        leaf = present.leaf
        if leaf is None:
            return False
        cluster = self._cluster(host, present.bundle)
        authority = certificates.parsed(self._signer)
        is_long = leaf.ends - time.time() > days * 86400 or leaf.ends >= authority.ends
        found = {each.code for each in checks.problems(cluster) if each.where in ("", host)}
        return is_long and authority.thumbprint in cluster.nodes[-1].leaf.signers and found <= {checks.ENDS_SOON}

    def sign(self, host: str) -> Pair:
        """A new certificate for a machine; ConfigError if it would not do."""
        key = certificates.private_key(self._read(self._authority_key), self._authority_key)
        if key.public_key() != self._signer.public_key():
            raise ConfigError(
                f"is not the key of {AUTHORITY} next to it",
                where=self._authority_key,
                hint="Put the certificate of this CA there, or remove the key",
            )
        node = self._node(host, host)
        shared = next((certificates.common_name(each.certificate) for each in self._nodes.values()), checks.COMMON_NAME)
        names = [*dict.fromkeys([*node.names, *node.client_names])]
        pair = certificates.sign(self._signer, key, names, node.reserved_name or shared)
        for problem in checks.problems(self._cluster(host, pair.certificate)):
            if problem.code not in checks.ADVICE:
                raise ConfigError.of(problem)
        return pair

    def _cluster(self, host: str = "", bundle: str = "") -> checks.Cluster:
        """All nodes of the folder, and one more, whose certificate the CA has signed."""
        signed = [Given(self._node(host, host), bundle.encode(), None)] if host else []
        found = certificates.cluster(self._version, self._authorities, [*self._nodes.values(), *signed])
        signer = certificates.parsed(self._signer).thumbprint if self._authority_key else ""
        return replace(found, signer=signer)

    @functools.cached_property
    def _signer(self) -> x509.Certificate:
        """The CA whose key is here. The key itself, which may be vaulted, is read only to sign."""
        path = os.path.join(os.path.dirname(self._authority_key), AUTHORITY)
        found = certificates.certificates(self._authorities.get(path, b""))
        if found:
            return found[0]
        raise ConfigError(
            f"there is no certificate {AUTHORITY} next to the key of the CA",
            where=self._authority_key,
            hint="Put it there, or remove the key",
        )


def make_authority(root: str, cluster: str, *, check_mode: bool) -> dict[str, t.Any]:
    """Make a CA in the folder if it has the key of none; the result of the task."""
    folder = os.path.join(os.path.abspath(root), FOLDER)
    key, certificate = (os.path.join(folder, name) for name in (AUTHORITY_KEY, AUTHORITY))
    if os.path.exists(key) and os.path.exists(certificate):
        return {"changed": False, "msg": f"{folder} has a CA"}
    # Of two CAs with one name, OpenSSL can take the wrong one. A common name has 64 characters at most.
    mark = f" CA {secrets.token_hex(4)}"
    made = certificates.new_authority(f"{cluster[: 64 - len(mark)]}{mark}")
    if not check_mode:
        os.makedirs(folder, mode=0o700, exist_ok=True)
        if os.path.exists(certificate):  # that of another CA, which the nodes go on trusting
            os.rename(certificate, os.path.join(folder, f"{time.strftime('%Y-%m-%d-%H%M%S')}.crt"))
        # A run that is killed before the last step is repeated.
        atomic.write(key, made.key.encode(), mode=0o600)
        atomic.write(certificate, made.certificate.encode(), mode=0o644)
    return {
        "changed": True,
        "msg": f"{folder} has a new CA. Encrypt its key:\nansible-vault encrypt {key}",
    }


__all__ = ["Folder", "make_authority"]
