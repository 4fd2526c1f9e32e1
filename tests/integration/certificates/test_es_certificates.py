# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates on their host: all files or none, and tried before on the nodes that run.

Those are stand-ins which do what was measured on 23.10.6 and 24.10.4: they ask for a client certificate, cut the
connection of one whose CA they do not trust, and give /info/options to nodes only, told by the common name.
"""

from __future__ import annotations

import contextlib
import http.server
import os
import ssl
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.certificates import (
    fetch_served,
    refuse_second_authority,
)
from tests.doubles.certificates import CN, Pair, authority, leaf, rsa_key
from tests.doubles.placement import install

OLD, NEW = authority("old"), authority("new")
HERE, THERE = "127.0.54.1", "127.0.54.2"


class Handler(http.server.BaseHTTPRequestHandler):
    """Knows a node by its certificate."""

    def do_GET(self) -> None:
        shown = t.cast("ssl.SSLSocket", self.connection).getpeercert() or {}
        is_node = shown.get("subject") == ((("commonName", CN),),)
        body = b"{}"
        self.send_response(200 if is_node and self.path == "/info/options" else 401)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_args: object) -> None:
        pass


@contextlib.contextmanager
def running(folder: Path, pair: Pair, *trusted: Pair) -> t.Iterator[dict[str, t.Any]]:
    """A node at THERE with this certificate, as a peer of the module."""
    (folder / "served").write_bytes(pair.pem)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "served")
    context.verify_mode = ssl.CERT_OPTIONAL
    context.load_verify_locations(cadata="".join(each.certificate_pem.decode() for each in trusted))
    server = http.server.ThreadingHTTPServer((THERE, 0), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    try:
        yield {"name": "node2/database", "address": f"{THERE}:{server.server_port}", "server_name": THERE}
    finally:
        server.shutdown()
        thread.join()
        server.server_close()


def node(signer: Pair = OLD, number: int = 0, **given: t.Any) -> Pair:
    return leaf(HERE, signer=signer, key=rsa_key(number), **given)


@pytest.fixture
def lay(tmp_path: Path) -> t.Callable[..., dict[str, t.Any]]:
    """Install a certificate and CAs."""
    (tmp_path / "etc").mkdir()

    def run(pair: Pair, *trusted: Pair, **options: t.Any) -> dict[str, t.Any]:
        authorities = {f"{number}.crt": each.certificate_pem.decode() for number, each in enumerate(trusted)}
        key = options.pop("key", pair.key_pem().decode())
        return install(tmp_path / "etc/certs", authorities, pair.certificate_pem.decode(), key, **options)

    return run


def files(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


def test_a_machine_gets_all_files_once_and_the_key_is_private(tmp_path: Path, lay: t.Any) -> None:
    etc, pair = tmp_path / "etc", node()
    assert lay(pair, OLD, check=True)["changed"]
    assert os.listdir(etc) == []
    done = lay(pair, OLD)
    assert done["changed"]
    expected = {"ca/0.crt": OLD.certificate_pem, "node.crt": pair.certificate_pem, "node.key": pair.key_pem()}
    assert files(etc / "certs/") == expected
    assert [path.stat().st_mode & 0o777 for path in sorted((etc / "certs/").glob("node.*"))] == [0o644, 0o600]
    assert "PRIVATE" not in str(done)
    assert f"node.crt: certificate CN={CN}, for {HERE}" in done["diff"][0]["after"]
    before = os.readlink(etc / "certs")
    assert not lay(pair, OLD)["changed"]
    assert os.readlink(etc / "certs") == before
    (etc / "certs/node.key").chmod(0o644)
    assert lay(pair, OLD)["changed"]
    assert len(os.listdir(etc)) == 2  # the link and its directory
    assert (etc / "certs/node.key").stat().st_mode & 0o777 == 0o600


def test_a_new_authority_comes_in_three_steps_and_in_no_other_order(tmp_path: Path, lay: t.Any) -> None:
    """Each step is refused until the node that runs has loaded what the step before gave it."""
    etc, old, new = tmp_path / "etc/certs/", node(OLD), node(NEW, 1)
    its_old, its_new = (leaf(THERE, signer=signer, key=rsa_key(2)) for signer in (OLD, NEW))
    lay(old, OLD)
    before = files(etc)

    def refused(*args: t.Any, **options: t.Any) -> str:
        result = lay(*args, **options)
        assert result["failed"]
        return t.cast("str", result["msg"])

    with running(tmp_path, its_old, OLD) as peer:
        assert "node2/database does not trust the CA" in refused(new, NEW, OLD, peers=[peer])
        assert "eventstore.cluster.renew_certificates" in refused(new, NEW, peers=[peer], check=True)
        assert files(etc) == before
        assert lay(new, NEW, part="authorities", peers=[peer])["refused_by"] == {"node2/database": ""}
        assert files(etc)["node.crt"] == old.certificate_pem
        assert {NEW.certificate_pem, OLD.certificate_pem} < set(files(etc).values())
        assert not lay(new, NEW, part="authorities", peers=[peer])["changed"]
        assert "does not trust" in refused(new, NEW, part="certificate", peers=[peer])
    with running(tmp_path, its_old, OLD, NEW) as peer:
        assert "shows a certificate that is not trusted" in refused(new, NEW, peers=[peer])
        assert lay(new, NEW, part="certificate", peers=[peer])["changed"]
        assert (files(etc)["node.crt"], files(etc)["node.key"]) == (new.certificate_pem, new.key_pem())
        assert {NEW.certificate_pem, OLD.certificate_pem} < set(files(etc).values())
    with running(tmp_path, its_new, OLD, NEW) as peer:
        assert lay(new, NEW, peers=[peer])["changed"]
    assert set(files(etc).values()) == {NEW.certificate_pem, new.certificate_pem, new.key_pem()}


def test_a_certificate_that_others_take_for_a_clients_is_refused(tmp_path: Path, lay: t.Any) -> None:
    lay(node(), OLD)
    with running(tmp_path, leaf(THERE, signer=OLD), OLD) as peer:
        result = lay(node(common_name="other"), OLD, peers=[peer])
    assert "treats it as a client, not as a node" in result["msg"]


def test_where_the_present_certificate_is_of_no_use_nothing_is_lost(tmp_path: Path, lay: t.Any) -> None:
    """All have ended, or the machine is new: then a node that refuses the new one does not keep it away."""
    lay(node(ends_days=-0.5), OLD)
    with running(tmp_path, leaf(THERE, signer=OLD), OLD) as peer:
        result = lay(node(NEW), NEW, part="authorities", peers=[peer])
    assert result["changed"]
    assert "not trusted" in result["refused_by"]["node2/database"]
    assert files(tmp_path / "etc/certs/")["ca/0.crt"] == NEW.certificate_pem


def test_a_node_that_does_not_run_is_not_waited_for(tmp_path: Path, lay: t.Any) -> None:
    with running(tmp_path, leaf(THERE, signer=OLD), OLD) as peer:
        pass
    assert lay(node(), OLD, peers=[peer])["refused_by"] == {}


def test_a_key_of_another_certificate_changes_nothing(tmp_path: Path, lay: t.Any) -> None:
    lay(node(), OLD)
    before = files(tmp_path / "etc/certs/")
    result = lay(node(number=1), OLD, key=node().key_pem().decode())
    assert "its node would not start" in result["msg"]
    assert "key values mismatch" in result["msg"]
    assert files(tmp_path / "etc/certs/") == before
    assert len(os.listdir(tmp_path / "etc")) == 2


def test_a_run_that_fails_in_the_last_moment_leaves_the_old_files(
    tmp_path: Path, lay: t.Any, monkeypatch: t.Any
) -> None:
    etc, replace = tmp_path / "etc", os.replace
    lay(node(), OLD)
    before = files(etc / "certs/")

    def fail(source: str, target: str) -> None:
        if str(target) == str(etc / "certs"):
            raise OSError(28, "No space left on device", str(target))
        replace(source, target)

    monkeypatch.setattr(os, "replace", fail)
    assert "No space left" in lay(node(number=1), OLD)["msg"]
    assert files(etc / "certs/") == before
    monkeypatch.undo()
    assert lay(node(number=1), OLD)["changed"]
    assert len(os.listdir(etc)) == 2


def test_a_directory_of_the_operator_is_taken_over_if_it_has_no_other_files(tmp_path: Path, lay: t.Any) -> None:
    certs = tmp_path / "etc/certs"
    (certs / "ca").mkdir(parents=True)
    (certs / "node.crt").write_text("older")
    (certs / "users.txt").write_text("precious")
    assert "holds users.txt, which would be removed" in lay(node(), OLD)["msg"]
    assert (certs / "users.txt").read_text() == "precious"
    (certs / "users.txt").unlink()
    pair = node()
    assert lay(pair, OLD)["changed"]
    assert files(tmp_path / "etc/certs/")["node.crt"] == pair.certificate_pem


def test_nodes_that_run_keep_their_authority(tmp_path: Path) -> None:
    """The folder is in another directory than the play, or was lost."""
    with running(tmp_path, leaf(THERE), OLD) as node:
        plan: t.Any = {"endpoints": [{**node, "host": "node2", "kind": "database"}]}
        with pytest.raises(ConfigError, match="runs with the certificate CN=eventstoredb-node") as caught:
            refuse_second_authority(str(tmp_path / "ca"), plan)
        assert "No CA was made" in caught.value.hint
        (tmp_path / "ca").mkdir()
        (tmp_path / "ca/ca.crt").write_bytes(OLD.certificate_pem)
        refuse_second_authority(str(tmp_path / "ca"), plan)
        shown = fetch_served(plan, "node2")
        assert shown
        assert shown["names"] == [THERE]
    assert fetch_served(plan, "node2") is None
    refuse_second_authority(str(tmp_path / "none"), plan)
