# SPDX-License-Identifier: GPL-3.0-or-later
"""A reload in place of a restart: the lab's node of 24.10 over TLS, and what a handshake with it shows."""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess

import pytest

from tests.doubles.certificates import authority, leaf, rsa_key
from tests.integration.lab.modern_nodes import ModernNodes, build
from tests.integration.service.test_modern_node import served


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    return build("24.10.4", tmp_path_factory.mktemp("software"))


@pytest.fixture
def node(place, program):
    """A running node of its own, and the arguments of es_service for it."""
    made = ModernNodes(program, place.path, [place.ip])
    made.secure()
    config = place.path / "database.yaml"

    def write(**more):
        own = {"NodeIp": place.ip, "ReplicationIp": place.ip, "Db": f"{place.path}/db", "Log": f"{place.path}/log"}
        config.write_text(json.dumps({**own, **made.files(1), **more}))

    made.write = write
    write()
    made.args = place.database(version="24.10.4", executable=str(program))
    assert place.run(made.args)["changed"]
    return made


def test_a_new_certificate_is_served_after_a_reload_by_the_same_process(place, node):
    before, pid = served(place.ip), place.run(node.args)["pid"]
    assert place.run(node.args)["reload_needed"] == []
    new = node.lay(1, leaf(place.ip, key=rsa_key(2)))
    reason, *_others = place.run(node.args)["reload_needed"]
    assert before in reason
    assert place.run(node.args, "reloaded", check=True)["changed"]
    assert served(place.ip) == before
    done = place.run(node.args, "reloaded")
    assert (done["changed"], done["pid"], done["reload_needed"], done["restart_needed"]) == (True, pid, [], [])
    assert served(place.ip) == done["answer"]["certificate"] != before
    fingerprint = ["openssl", "x509", "-noout", "-fingerprint", "-sha1"]
    said = subprocess.run(fingerprint, input=new.certificate_pem, capture_output=True, check=True).stdout.decode()
    assert said.strip().partition("=")[2].replace(":", "") == served(place.ip)


def test_a_certificate_that_the_node_refuses_is_told_and_the_old_one_stays(place, node):
    before = served(place.ip)
    node.lay(1, leaf(place.ip, key=rsa_key(2), signer=authority("somebody else")))
    refused = place.run(node.args, "reloaded")
    assert refused["failed"]
    assert "not reloaded: " in refused["msg"]
    assert "certificate" in refused["msg"].partition("not reloaded: ")[2][:200].lower()
    assert served(place.ip) == before


def test_another_log_level_takes_a_reload_and_no_restart(place, node):
    config = place.path / "database.yaml"
    shutil.copy2(config, f"{config}.1.2026-11-28@14:00:00~")  # as es_config keeps it
    node.write(LogLevel="Verbose")
    waiting = place.run(node.args)
    assert "LogLevel" in str(waiting["reload_needed"]), waiting
    assert waiting["restart_needed"] == []
    assert place.run(node.args, "reloaded")["reload_needed"] == []
    assert place.run(node.args)["reload_needed"] == []


@pytest.mark.parametrize("set_by", ["start", "reload", "signal"])
@pytest.mark.slow
def test_a_removed_log_level_takes_a_restart(place, node, set_by):
    config = place.path / "database.yaml"

    def logs_information() -> bool:
        (log,) = place.path.glob("log/*/log2*.json")
        before = log.stat().st_size
        assert place.run(node.args, "reloaded")["changed"]
        return log.stat().st_size > before

    shutil.copy2(config, f"{config}.1.2026-11-28@14:00:00~")  # as es_config keeps it
    node.write(LogLevel="Error")
    if set_by == "signal":
        os.kill(place.run(node.args)["pid"], signal.SIGHUP)
    else:
        place.run(node.args, "restarted" if set_by == "start" else "reloaded")
    if set_by != "reload":  # which is found even if the line is removed by hand
        shutil.copy2(config, f"{config}.2.2026-11-28@15:00:00~")
    node.write()
    waiting = place.run(node.args)
    assert ("LogLevel changed" in str(waiting["restart_needed"]), waiting["reload_needed"]) == (True, [])
    if set_by == "reload":
        assert not logs_information()
        assert place.run(node.args)["restart_needed"]
    assert place.run(node.args, "restarted")["restart_needed"] == []
    assert logs_information()


def test_what_the_next_start_would_refuse_is_refused_before(place, node):
    node.write(ClusterSize=0)
    refused = place.run(node.args, "reloaded")
    assert "ClusterSize" in refused["msg"]


def test_who_cannot_reload_is_told_what_to_do(place, node):
    place.run(node.args, "stopped")
    assert "not reloaded: it does not run. Use state: started" in place.run(node.args, "reloaded")["msg"]
