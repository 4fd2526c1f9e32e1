# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan has the variables that Ansible gives a task, and the roles know the keywords of their play.

That needs names which Ansible does not document, so CI also runs this file on the oldest and the newest ansible-core.
No play connects to a host.
"""

from __future__ import annotations

import base64
import json
import re
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.support.ansible_runs import ROOT, run_playbook

COMMON = {
    "ansible_connection": "ssh",
    "ansible_ssh_executable": "/bin/false",
    "eventstore_version": "24.10.4",
    "eventstore_tls": "insecure",
    "eventstore_discovery": "seeds",
}
PLAN = {"include_role": {"name": "eventstore.cluster.preflight", "tasks_from": "plan"}}
SAVE = {"debug": {"msg": "PLAN {{ preflight_plan | to_json | b64encode }}"}, "run_once": True}
DEPLOY = "eventstore.cluster.deploy"


class Project:
    """Playbooks beside an inventory with the groups db and billing, of three hosts each, and the host web."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        groups: dict[str, t.Any] = {"all": {"hosts": {"web": {}}, "vars": COMMON}}
        for net, group in enumerate(("db", "billing")):
            hosts = {f"{group}{number}": {"eventstore_int_ip": f"127.0.19{net}.{number}"} for number in (1, 2, 3)}
            groups[group] = {"hosts": hosts, "vars": {"eventstore_log_dir": "/log/inventory"}}
        self.write("inventory/hosts.yml", groups)

    def write(self, name: str, content: object) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(yaml.safe_dump(content))

    def run(self, status: int, plays: list[t.Any], *arguments: str) -> str:
        self.write("own.yml", [{"gather_facts": False, **play} if "hosts" in play else play for play in plays])
        given = ("own.yml", *arguments, "-i", "inventory/hosts.yml")
        done = run_playbook(*given, cwd=self.folder, home=self.folder / "home")
        said = done.stdout + done.stderr
        assert done.returncode == status, said
        return " ".join(said.split())

    def plan(self, plays: list[t.Any], *arguments: str) -> list[t.Any]:
        """Return the plans that the task SAVE has shown."""
        return [
            json.loads(base64.b64decode(text))
            for text in re.findall(r"PLAN ([\w+/=]+)", self.run(0, plays, *arguments))
        ]


@pytest.fixture
def project(tmp_path: Path) -> Project:
    return Project(tmp_path)


def test_a_host_outside_the_limit_has_the_variables_of_the_play_and_its_roles(project: Project) -> None:
    defaults = {
        "eventstore_cluster_name": "orders",
        "eventstore_data_dir": "/srv/{{ store_disk }}/{{ inventory_hostname }}",
        "eventstore_log_dir": "/log/defaults",
        "eventstore_node_port": 2114,
        "eventstore_run_dir": "{{ nothing | default(omit) }}",
        "eventstore_backup_passphrase": "{{ vault_passphrase }}",
        "eventstore_wrapper_packages": "{{ never_defined }}",
    }
    project.write("roles/store/defaults/main.yml", defaults)
    project.write("roles/store/vars/main.yml", {"store_disk": "big"})
    project.write("roles/store/vars/tuning.yml", {"eventstore_database_options": {"StatsPeriodSec": 77}})
    fact = {"set_fact": {"eventstore_config_dir": "/etc/orders"}}
    project.write("roles/store/tasks/main.yml", [{"include_vars": "tuning.yml"}, fact, PLAN, SAVE])
    project.write("ports.yml", {"eventstore_replication_port": 1500})
    store = {"hosts": "db", "vars_files": ["ports.yml"], "roles": [{"role": "store", "eventstore_node_port": 2200}]}
    billing = {"hosts": "billing", "vars": {"eventstore_cluster_name": "billing"}, "tasks": [PLAN, SAVE]}

    first, second = project.plan([store, billing], "--limit", "db1,billing1", "-e", "eventstore_root=/opt/extra")

    (node,) = first["hosts"]["db3"]["nodes"]
    options = [node["options"][name] for name in ("Db", "Log", "NodePort", "ReplicationPort", "StatsPeriodSec")]
    assert options == ["/srv/big/db3", "/log/inventory", 2200, 1500, 77]
    assert (node["config"], first["hosts"]["db3"]["software"]["root"]) == ("/etc/orders/database.yaml", "/opt/extra")
    own = {"cluster_name", "config_dir", "data_dir", "database_options", "node_port", "replication_port"}
    assert first["own_variables"]["db3"].pop("eventstore_backup_passphrase") == ["set", "set"]
    assert set(first["own_variables"]["db3"]) == {f"eventstore_{name}" for name in own}
    assert (second["cluster_name"], list(second["hosts"])) == ("billing", ["billing1", "billing2", "billing3"])
    assert second["hosts"]["billing2"]["nodes"][0]["options"]["NodePort"] == 2113


def test_an_imported_playbook_has_the_variables_of_the_import_and_those_beside_the_wrapper(project: Project) -> None:
    project.write("group_vars/db.yml", {"eventstore_data_dir": "/srv/big", "eventstore_int_ip": "127.0.190.99"})
    given = {"eventstore_inventory_group": "db", "eventstore_cluster_name": "orders", "eventstore_node_port": 2200}
    wrapper = [{"import_playbook": "eventstore.cluster.render", "vars": given}]
    project.run(0, wrapper)
    options = yaml.safe_load((project.folder / "eventstore-rendered/db2/database.yaml").read_text())
    assert (options["Db"], options["NodePort"], options["ReplicationIp"]) == ("/srv/big", 2200, "127.0.190.2")

    project.write("staging/group_vars/db.yml", {"eventstore_data_dir": "/srv/small"})
    project.write("staging/site.yml", wrapper)
    assert "Run them in separate commands" in project.run(1, wrapper, "staging/site.yml")


VARS_PLUGIN = """
from pathlib import Path
from ansible.plugins.vars import BaseVarsPlugin

class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader, path, entities):
        file = Path(path, "data_dir.txt")
        return {"eventstore_data_dir": file.read_text()} if file.exists() else {}
"""


@pytest.mark.parametrize("has_group_vars", [True, False])
def test_every_vars_plugin_reads_beside_the_wrapper(project: Project, has_group_vars: bool) -> None:
    """As SOPS does, the plugin outranks what Ansible's own reads."""
    (project.folder / "vars_plugins").mkdir()
    (project.folder / "vars_plugins/second.py").write_text(VARS_PLUGIN)
    (project.folder / "data_dir.txt").write_text("/srv/decrypted")
    if has_group_vars:
        project.write("group_vars/db.yml", {"eventstore_data_dir": "/srv/encrypted"})
    project.run(0, [{"import_playbook": "eventstore.cluster.render", "vars": {"eventstore_inventory_group": "db"}}])
    options = yaml.safe_load((project.folder / "eventstore-rendered/db2/database.yaml").read_text())
    assert options["Db"] == "/srv/decrypted"


def test_one_host_does_not_lend_its_address_to_another(project: Project) -> None:
    tasks = [{"set_fact": {"eventstore_int_ip": "127.0.190.7"}}, PLAN]
    said = project.run(2, [{"hosts": "db", "tasks": tasks}], "--limit", "db1")
    assert "eventstore_int_ip: a task has set it on db1, and has not run on this host" in said


REFUSED = {
    "the strategy free": {"hosts": "db", "strategy": "free", "roles": ["eventstore.cluster.preflight"]},
    "the play has serial": {"hosts": "db", "serial": 1, "ignore_errors": True, "roles": [DEPLOY]},
    "has delegate_to": {"hosts": "db", "roles": [{"role": DEPLOY, "delegate_to": "web"}]},
    "from running on db2, db3": {"hosts": "db", "roles": [{"role": DEPLOY, "run_once": True}]},
    "from running on web": {
        "hosts": "all:!billing",
        "vars": {"eventstore_inventory_group": "db"},
        "roles": [{"role": "eventstore.cluster.services", "when": "'db' in group_names"}],
    },
}


@pytest.mark.parametrize("text", REFUSED)
def test_a_keyword_that_cannot_work_is_refused_by_name(project: Project, text: str) -> None:
    said = project.run(2, [REFUSED[text]], "--check")
    assert text in said
    assert "play-keyword" in said
    assert "Collect the state" not in said


def test_a_playbook_of_the_collection_is_no_wrapper_by_any_path(project: Project) -> None:
    (project.folder / "linked").symlink_to(ROOT)
    given = ("linked/playbooks/render.yml", "-i", "inventory/hosts.yml", "-e", "eventstore_inventory_group=db")
    done = run_playbook(*given, cwd=project.folder, home=project.folder / "home")
    assert done.returncode == 0, done.stdout + done.stderr
