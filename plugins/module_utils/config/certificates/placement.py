# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs the certificate, the key and the trusted CAs of a node on its host, all of them or none.

The directory is a link to another one next to it, with node.crt, node.key and ca. A running node uses new files only
after a reload or a restart. No result has a key.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
import typing as t

from ...common.dry_runs import read_only
from ...common.errors import ConfigError, Playbook, Remedy
from ...common.http.certificate import CertificateFacts
from ...host import accounts
from . import installed, sets, trial
from .sets import Certificates


class Place(t.NamedTuple):
    """Where a node has its certificates. Only ``owner`` can read the key. They are tried on the ``peers``."""

    directory: str
    owner: str | None = None
    group: str | None = None
    key_password: str | None = None
    peers: t.Sequence[trial.Peer] = ()
    scratch: str | None = None  # the parent of temporary directories; by default that of the system


class Supply(t.NamedTuple):
    """What the controller has for a host. Without a bundle or a key, the host keeps its own.

    ``part``: ALL installs exactly these files. AUTHORITIES adds the CAs, and keeps the certificate and the other CAs.
    CERTIFICATE replaces the certificate, and keeps the other CAs. A host without a usable certificate gets everything.
    """

    certificates: Certificates
    key: str | None = None
    part: str = sets.ALL


class Examination(t.NamedTuple):
    """What a host has. ``fault``: why its node would not start. ``refused_by``: for each running peer, why, or ""."""

    certificate: CertificateFacts | None
    present: Certificates
    fault: str
    is_usable: bool
    refused_by: dict[str, str]


class Replacement(t.NamedTuple):
    """What a host has now, or would have. ``new_root``: the subject of a root CA that clients may not know yet."""

    is_changed: bool
    certificate: CertificateFacts | None
    refused_by: dict[str, str]
    before: str = ""
    after: str = ""
    new_root: str = ""


@read_only
def examine(place: Place) -> Examination:
    """Read the installed certificate, and try it on the peers."""
    directory = os.path.abspath(place.directory)
    present = Certificates.of(installed.mask_keys(installed.read(directory)))
    fault = installed.find_installed_fault(directory, place.key_password)
    return Examination(
        certificate=_describe(present),
        present=present,
        fault=fault if present.leaf else "",
        is_usable=not fault and installed.is_private(directory, _find_owner(place, check=True)),
        refused_by={} if fault else _try_on_peers(place, directory),
    )


def replace(place: Place, supply: Supply, *, check: bool) -> Replacement:
    """Install the files, unless the node would not start with them, or a peer accepts only the present ones."""
    directory = os.path.abspath(place.directory)
    there = installed.read(directory)
    present = Certificates.of(there)
    given = Certificates(supply.certificates.authorities, supply.certificates.bundle or present.bundle)
    is_usable = not installed.find_installed_fault(directory, place.key_password)
    wanted = sets.compute_next_set(present if is_usable else None, given, supply.part)
    is_kept = is_usable and wanted.leaf == present.leaf
    key = (None if is_kept else supply.key) or there.get(sets.KEY, "")
    if not key:
        raise ConfigError(
            f"there is no key for the {wanted.leaf or 'certificate'}: neither this host nor the controller has one",
            where=os.path.join(directory, sets.KEY),
            hint=f"Nothing was changed. Put {sets.KEY} next to {sets.BUNDLE} on the controller",
        )
    files = {**wanted.files(), sets.KEY: key}
    is_changed = files != there or not installed.is_private(directory, _find_owner(place, check=check))
    new_root = sets.find_new_root(present.bundle, wanted.bundle)
    # In a dry run, the step before this one has not given the other nodes the new root.
    keeps_trust = is_usable and not (new_root and check and supply.part == sets.CERTIFICATE)
    refused = _install(place, files, keeps_trust=keeps_trust, check=check) if is_changed else {}
    return Replacement(is_changed, _describe(wanted), refused, present.lines(), wanted.lines(), new_root)


def _install(place: Place, files: dict[str, str], *, keeps_trust: bool, check: bool) -> dict[str, str]:
    """Try the files and install them. Return the refusals of the other nodes.

    ``keeps_trust``: fail instead if one of these nodes accepts the present certificate.
    """
    directory = os.path.abspath(place.directory)
    parent, name = os.path.split(directory)
    if not check:
        installed.require_replaceable(directory)
    installed.refuse_removal(directory, files)
    owner = (-1, -1) if check else _find_owner(place, check=False)
    with contextlib.ExitStack() as stack:
        if check:
            parent = stack.enter_context(tempfile.TemporaryDirectory(dir=place.scratch))
        fresh = stack.enter_context(installed.stage_certificates(parent, name, files, owner))
        fault = installed.find_installed_fault(fresh, place.key_password).replace(fresh, directory)
        if fault:
            raise ConfigError(
                f"its node would not start: {fault}",
                where=directory,
                hint="Nothing was changed. Without a key on the controller, the host keeps its own key",
            )
        refused = _try_on_peers(place, fresh)
        if keeps_trust and any(refused.values()):
            _refuse_worse(_try_on_peers(place, directory), refused)
        if not check:
            installed.use(directory, fresh)
    return refused


def _try_on_peers(place: Place, directory: str) -> dict[str, str]:
    return trial.find_peer_refusals(directory, place.scratch or tempfile.gettempdir(), place.peers, place.key_password)


def _refuse_worse(before: dict[str, str], after: dict[str, str]) -> None:
    """Raise ConfigError if a node accepts the present certificate, but not the new one."""
    for name, why in after.items():
        if why and before.get(name) == "":
            raise ConfigError(
                f"{name} accepts the present certificate of this host, but not the new one: {name} {why}",
                hint="Nothing was changed. To keep the CA, get its key or certificates from whoever deployed the "
                "cluster. To replace it, keep the old root certificate in the folder ca, next to the new one",
                remedies=[Remedy("When all clients trust the new root", Playbook("renew_certificates"))],
            )


def _find_owner(place: Place, *, check: bool) -> tuple[int, int]:
    """With ``check``, the account need not exist yet."""
    return accounts.resolve_ids(place.owner, place.group, is_dry_run=check)


def _describe(certificates: Certificates) -> CertificateFacts | None:
    return certificates.leaf.facts() if certificates.leaf else None
