# SPDX-License-Identifier: GPL-3.0-or-later
"""Each reader takes JSON text for its type and omit for "not set". A real run is needed: omit exists only there."""

from __future__ import annotations

import json
import os
import sys
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.inventory_variables import Reader
from tests.support.ansible_runs import WITHOUT_CONFIG, run_playbook

OMIT = "{{ missing | default(omit) }}"
INVENTORY = {
    "ansible_connection": "local",
    "eventstore_version": "26.0.4",
    "eventstore_cluster_name": "orders",
    "eventstore_tls": "insecure",
    "eventstore_discovery": "seeds",
    "eventstore_turn": '{"before": ["before.yml"], "canary": false}',
    "eventstore_users": '[{"name": "ops", "password": "a, b"}]',
    "eventstore_scavenge_verify": "false",
    "eventstore_node_port": OMIT,
    "eventstore_advertise_host": OMIT,
    "eventstore_backup_repository": OMIT,
    "eventstore_default_acl": OMIT,
    "eventstore_admin_password": "{{ vault_that_is_missing }}",
    "eventstore_database_options": {"StatsPeriodSec": OMIT, "WorkerThreads": 4},
}
PLAY_VARIABLES = {
    "eventstore_int_ip": "127.0.0.{{ number }}",
    "eventstore_data_dir": "/data{{ number }}",
    "eventstore_config_dir": "/config{{ number }}",
    "eventstore_log_dir": "/log{{ number }}",
    "eventstore_service_name": "es{{ number }}",
    "eventstore_backup_schedule": "{{ 'daily' if number > 1 else omit }}",
    "eventstore_backup_drill_dir": "/drill{{ number }}",
}
EXPECTED = {
    "eventstore_turn": {"before": ["before.yml"], "canary": False},
    "eventstore_users": [{"name": "ops", "password": "a, b"}],
    "eventstore_scavenge_verify": False,
    "eventstore_backup_repository": None,
    "eventstore_default_acl": None,
    "eventstore_admin_password": None,
    "eventstore_database_options": {"WorkerThreads": 4},
}
PROBE = """
from ansible.plugins.lookup import LookupBase
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.inventory_variables import Reader
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.host_variables import read_cluster

class LookupModule(LookupBase):
    def run(self, terms, variables=None):
        own = Reader.with_templar(variables, self._templar)
        readers = read_cluster(["es1", "es2", "es3"], variables["hostvars"]).values()
        schedules = [reader.read_if_defined("eventstore_backup_schedule") for reader in readers]
        return [{"own": {name: own.read_if_defined(name) for name in terms[0]}, "schedules": schedules}]
"""
CLUSTER = '{"name": "orders", "endpoints": ["127.0.0.2:1", "127.0.0.3:1"]}'
SEEN = {
    "read": f"{{{{ lookup('probe', {list(EXPECTED)}) }}}}",
    "plan": "{{ groups.eventstore | eventstore.cluster.es_plan(hostvars) }}",
    "hooks": "{{ hooks.before }}",
    "hosts": "{{ ansible_facts.es_gossip.members | map(attribute='host') | list }}",
}
TASKS = [
    {"eventstore.cluster.es_step": {"run": "hooks.check", "has_turn": True}, "register": "hooks"},
    # The space keeps ansible-core up to 2.18 from converting the text itself.
    {"eventstore.cluster.es_gossip_facts": {"cluster": f" {CLUSTER}", "from": "controller"}},
    {"copy": {"dest": "{{ playbook_dir }}/seen.json", "content": "{{ seen | to_json }}"}, "vars": {"seen": SEEN}},
]


@pytest.fixture(scope="module")
def seen(tmp_path_factory: pytest.TempPathFactory) -> dict[str, t.Any]:
    """What a run that is limited to the first of three hosts reads."""
    project = tmp_path_factory.mktemp("project")
    hosts = {f"es{number}": {"number": number} for number in (1, 2, 3)}
    variables = {**INVENTORY, "ansible_python_interpreter": sys.executable}
    (project / "hosts.json").write_text(json.dumps({"eventstore": {"hosts": hosts, "vars": variables}}))
    play = {"hosts": "eventstore", "gather_facts": False, "vars": PLAY_VARIABLES, "tasks": TASKS}
    (project / "before.yml").write_text(json.dumps([{"ansible.builtin.debug": {"msg": "before"}}]))
    (project / "lookup_plugins").mkdir()
    (project / "lookup_plugins/probe.py").write_text(PROBE)
    (project / "play.yml").write_text(json.dumps([play]))
    done = run_playbook("-i", "hosts.json", "--limit", "es1", "play.yml", cwd=project, environment=WITHOUT_CONFIG)
    assert done.returncode == 0, done.stdout + done.stderr
    return dict(json.loads((project / "seen.json").read_text()))


def test_each_variable_is_read_with_its_type(seen: dict[str, t.Any]) -> None:
    assert seen["read"]["own"] == EXPECTED


def test_a_variable_of_the_play_is_resolved_for_each_host(seen: dict[str, t.Any]) -> None:
    assert seen["read"]["schedules"] == [None, "daily", "daily"]


def test_the_plan_leaves_out_what_gives_omit(seen: dict[str, t.Any]) -> None:
    assert seen["plan"]["problems"] == []
    options = seen["plan"]["hosts"]["es2"]["nodes"][0]["options"]
    assert (options["WorkerThreads"], options["NodePort"]) == (4, 2113)
    assert "StatsPeriodSec" not in options
    assert "omit" not in json.dumps(seen["plan"]).lower()
    assert "is empty" not in json.dumps(seen["plan"])


def test_an_action_reads_json_text(seen: dict[str, t.Any]) -> None:
    assert [os.path.basename(path) for path in seen["hooks"]] == ["before.yml"]


def test_the_addresses_of_a_play_name_the_hosts_of_endpoints(seen: dict[str, t.Any]) -> None:
    assert seen["hosts"] == ["es2", "es3"]


def test_an_empty_variable_is_set() -> None:
    written = {"eventstore_backup_schedule": None, "eventstore_backup_keep": "30"}
    names = [*written, "eventstore_verify_schedule"]
    assert Reader(written).read_all(names) == {"eventstore_backup_schedule": None, "eventstore_backup_keep": 30}


@pytest.mark.parametrize("value", ['{"canary": secret', "secret", ["secret"]])
def test_what_is_no_dictionary_is_refused_without_quoting_it(value: object) -> None:
    with pytest.raises(ConfigError, match="eventstore_turn: expected a dictionary") as raised:
        Reader({"eventstore_turn": value}).read("eventstore_turn")
    assert "secret" not in str(raised.value)
