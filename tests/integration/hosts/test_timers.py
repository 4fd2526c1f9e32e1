# SPDX-License-Identifier: GPL-3.0-or-later
"""What real systemd makes of the timers, when they are changed, stopped and removed, and when the machine reboots."""

from __future__ import annotations

import json
import shlex
import time
import typing as t

import pytest

from tests.integration.hosts import test_hosts
from tests.integration.hosts.test_hosts import MACHINE, ROOT, Box, until
from tests.support.lab_site import OPEN

pytestmark = test_hosts.pytestmark
JOB, DATA, VERSION = "es-cluster1-job-scavenge", "/var/lib/eventstore", "24.10.14"
FAR = {"eventstore_scavenge_schedule": "2099-01-01 04:00", "eventstore_backup_schedule": "2099-01-01 02:30"}
VARIABLES = {
    "ansible_connection": "lab_machine",
    "ansible_lab_machine_directory": "/run/lab-hosts/one",
    "ansible_python_interpreter": "/usr/bin/python3",
    "eventstore_int_ip": "192.168.1.11",
    "eventstore_version": VERSION,
    **OPEN,
    "eventstore_archive": f"/run/lab-hosts/archive/EventStore-Lab-v{VERSION}.zip",
    "eventstore_archive_checksum": "sha256:{{ lookup('ansible.builtin.file', eventstore_archive ~ '.sha256') }}",
    "eventstore_discovery": "seeds",
    "eventstore_tls": "insecure",
    "eventstore_environment": {"LAB_SCAVENGE_S": "600"},
    "eventstore_scavenge_backup": False,
}


class Host:
    """One machine with one node."""

    def __init__(self, box: Box) -> None:
        self.box = box

    def run(self, command: str) -> str:
        return self.box(f"{MACHINE} exec one sh -c {shlex.quote(command)}")

    def play(self, name: str, variables: t.Mapping[str, str]) -> str:
        """Run a playbook, which must succeed, and return its output as one line."""
        inventory = json.dumps({"eventstore": {"hosts": {"one": {**VARIABLES, **variables}}}})
        output = self.box(
            f"cd /run && echo {shlex.quote(inventory)} >hosts.json && ANSIBLE_PIPELINING=1 NO_COLOR=1 "
            f"ANSIBLE_COLLECTIONS_PATH={ROOT}/collections "
            f"ANSIBLE_CONNECTION_PLUGINS={ROOT}/tests/doubles/hosts/connection_plugins "
            f"ansible-playbook -i hosts.json {ROOT}/playbooks/{name}.yml"
        )
        return " ".join(output.split())

    def show(self, unit: str, name: str) -> str:
        return self.run(f"systemctl show --value --property={name} {unit}")

    def read_last_run(self) -> dict[str, t.Any]:
        return dict(json.loads(self.run(f"cat {DATA}/last-run-scavenge || true").partition("cat: ")[0] or "{}"))

    def await_job(self) -> None:
        until("the job runs", lambda: bool(self.read_last_run().get("running")))

    def reboot(self) -> None:
        """Reboot, and wait until the timer resume has done its work."""
        self.box(f"{MACHINE} stop one && {MACHINE} start one")
        resume = "es-cluster1-job-resume.service"
        until("resume has run", lambda: self.show(resume, "ExecMainExitTimestampMonotonic") != "0")


@pytest.fixture(scope="module")
def host() -> t.Iterator[Host]:
    box = Box()
    try:
        box(f"{MACHINE} create one=192.168.1.11")
        box(f"python3 {ROOT}/lab/build --version={VERSION} --output=/run/lab-hosts/archive --python=/usr/bin/python3")
        yield Host(box)
    finally:
        box.end()


def test_site_starts_no_job_for_a_time_that_has_passed(host: Host) -> None:
    host.play("site", FAR)
    passed = {**FAR, "eventstore_scavenge_schedule": time.strftime("%a %T UTC", time.gmtime())}
    host.play("site", passed)
    assert "job-mismatch" not in host.play("status", passed)
    host.run(f"systemctl stop {JOB}.timer && touch -d '8 days ago' /var/lib/systemd/timers/stamp-{JOB}.timer")
    told = host.play("status", {**passed, "eventstore_backup_schedule": "03:00"})
    assert "the job scavenge will not run: its timer is stopped" in told
    assert "the job backup runs at 2099-01-01 02:30:00, but" in told
    assert "was stopped, and is started again" in host.play("site", passed)
    assert host.show(f"{JOB}.timer", "SubState") == "waiting"
    assert host.read_last_run() == {}
    assert "changed=0" in host.play("site", passed)


def test_a_boot_resumes_only_a_job_that_the_shutdown_has_stopped(host: Host) -> None:
    host.play("site", FAR)
    host.run(f"systemctl start {JOB}")
    host.await_job()
    host.run(f"systemctl stop {JOB}")
    host.reboot()
    assert host.show(JOB, "ActiveState") == "inactive"
    host.play("start", FAR)
    host.run(f"systemctl start {JOB}")
    host.await_job()
    host.reboot()
    assert host.show(JOB, "ActiveState") in ("active", "activating")


def test_deleted_schedules_take_their_timers_and_jobs_along(host: Host) -> None:
    never = {**FAR, "eventstore_backup_schedule": "*-02-30 03:00"}
    assert "no time in the future" in host.play("site", never)
    assert "no time in the future" in host.play("status", {**never, "status_require_backups": "false"})
    host.run(f"systemctl start {JOB}")
    assert "the job scavenge still has a timer" in host.play("status", {})
    assert "so its timer is removed" in host.play("site", {})
    assert host.show("es-cluster1-job-backup.timer", "ActiveState") == "active"
    host.play("site", {"eventstore_backup_schedule": ""})
    assert host.run("systemctl list-units --no-legend --state=active,activating 'es-cluster1-job-*'") == ""
    assert host.run("find /etc /var/lib/systemd -name '*-job-*' -o -name jobs.json") == ""
