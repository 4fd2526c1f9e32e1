# SPDX-License-Identifier: GPL-3.0-or-later
"""Recovery on the vendor's server: backups, a drill, repair, restore_until, an export, and the loss of every host.

    sudo .venv/bin/python scripts/real_recovery.py kurrentdb_26.1.0_amd64.deb

It needs a package or archive of 24.10 or later, rclone, and machines with systemd (tests/doubles/hosts) whose system
offers rclone 1.60. To rehearse with the stand-in, make the package with python -m tests.doubles.packages.
"""

from __future__ import annotations

import argparse
import re
import subprocess
import sys
import time
import typing as t
import uuid
from datetime import datetime, timezone
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until  # noqa: E402 -- needs the path
from scripts import real_server, vendor  # noqa: E402 -- needs the path
from tests.doubles import corruption  # noqa: E402 -- needs the path
from tests.doubles.hosts.company import DEPENDS, machine, serve_storage  # noqa: E402 -- needs the path
from tests.integration.hosts.first_day import OFFERED  # noqa: E402 -- needs the path
from tests.support.watcher import Writer, trusting  # noqa: E402 -- needs the path

CHUNK_BYTES = 128 * 1024  # so that the log soon has complete chunks
SMALL_CHUNKS = {"ChunkSize": CHUNK_BYTES, "MaxAppendSize": 100_000}
EVENTS = 1500  # more than a chunk holds
INTERVAL_S = 10
PATIENCE_S = 300.0
DRILL, EXPORT = "/srv/drill", "/srv/export"


class Recovery(real_server.OnMachines):
    """A new cluster with an encrypted repository."""

    certificates = "certificates/ca"

    def __init__(self, file: str, count: int) -> None:
        super().__init__(count)
        series = vendor.take(file, "", self.folder)
        self.software = yaml.safe_load((self.folder / series / vendor.INVENTORY).read_bytes())["eventstore"]["vars"]
        self.options = {"EnableAtomPubOverHttp": True, **SMALL_CHUNKS}
        if series != "24.10":
            self.options["MaxAppendEventSize"] = SMALL_CHUNKS["MaxAppendSize"]
        self.software["eventstore_environment"]["LAB_CHUNK_BYTES"] = str(CHUNK_BYTES)  # for the stand-in

    def start(self) -> None:
        self.create_machines()
        variables = {
            **real_server.REACHED,
            **self.software,
            "eventstore_cluster_name": self.cluster,
            "eventstore_discovery": "seeds",
            "eventstore_certificates": str(self.folder / "certificates"),
            "eventstore_data_dir": "/var/lib/eventstore",
            "eventstore_database_options": self.options,
            "eventstore_backup_schedule": "yearly",  # the last restore must depend on the continuous backup
            "eventstore_backup_repository": "store:backups",
            "eventstore_backup_remotes": {"store": serve_storage(self.folder / "bucket")},
            "eventstore_backup_passphrase": "the passphrase of a test",
            "eventstore_continuous_backup": f"{INTERVAL_S}s",
            "eventstore_backup_drill_dir": DRILL,
        }
        self._write(self.inventory, eventstore={"vars": variables, "hosts": self.hosts})
        self.play("playbooks/certificates.yml", new_ca=True)
        self.play("playbooks/site.yml")

    def write_events(self) -> Writer:
        with Writer(self.nodes, trusting(self.folder / self.certificates), pause_s=0) as writer:
            count = wait_until(
                lambda: len(writer.acknowledged), lambda count: count >= EVENTS, timeout_s=PATIENCE_S
            ).last
        if count < EVENTS:
            sys.exit(f"Only {count} of {EVENTS} events were acknowledged.")
        return writer

    def require_events(self, kept: t.Sequence[Writer], dropped: t.Sequence[Writer] = ()) -> None:
        """End the program unless each node has all events of the first writers, and none of the others."""

        def count_wrong() -> tuple[int, int]:
            lost = sum(len(each.lost(node)) for each in kept for node in self.nodes)
            return lost, sum(len(set(each.acknowledged) - each.lost(node)) for each in dropped for node in self.nodes)

        lost, extra = wait_until(count_wrong, lambda wrong: not any(wrong), timeout_s=real_server.CATCH_UP_S).last
        print(f"{sum(len(each.acknowledged) for each in kept)} events expected, {lost} lost, {extra} too many")
        if lost or extra:
            sys.exit("That must not happen.")

    def repair(self) -> None:
        (chunk,) = (real_server.BOX / max(self.hosts) / "data").glob("chunk-000000.*")
        corruption.flip(chunk, CHUNK_BYTES // 2)
        confirmed = {"stop_cluster": self.cluster} if len(self.nodes) == 1 else {}
        if f"repaired {chunk.name}" not in self.play("playbooks/repair.yml", **confirmed):
            sys.exit(f"repair has not replaced {chunk}.")
        self.play("playbooks/verify_data.yml")

    def drill(self) -> None:
        self.play("playbooks/backup_verify.yml")
        if not re.search(r"Last restore drill: \d", self.play("playbooks/status.yml")):
            sys.exit("status does not show a restore drill.")

    def export(self, kept: t.Sequence[Writer], dropped: Writer) -> None:
        """End the program unless the exported chunks have the ID of each kept event, and of no dropped one."""
        host = min(self.hosts)
        self.play("playbooks/backup_export.yml", "--limit", host, backup_name="latest", export_path=EXPORT)
        read = [str(real_server.HOSTS / "machine"), "exec", host, "sh", "-c", f"cat {EXPORT}/chunk-*"]
        log = subprocess.check_output(read)

        def count_exported(writer: Writer) -> int:
            return sum(uuid.UUID(event).bytes_le in log for event in writer.acknowledged)

        lost, extra = sum(len(each.acknowledged) - count_exported(each) for each in kept), count_exported(dropped)
        print(f"The export lacks {lost} events, and has {extra} too many")
        if lost or extra:
            sys.exit("That must not happen.")

    def recover(self) -> None:
        self.start()
        first = self.write_events()
        self.play("playbooks/backup.yml")
        self.drill()
        self.repair()
        self.require_events([first])

        second = self.write_events()
        point = datetime.now(timezone.utc).isoformat()
        mistake = self.write_events()
        self.play("playbooks/restore.yml", restore_until=point, stop_cluster=self.cluster)
        self.require_events([first, second], [mistake])

        last = self.write_events()
        time.sleep(3 * INTERVAL_S)  # the promise under test: events of this age are in the repository
        machine("destroy")
        self.create_machines()
        self.play("playbooks/site.yml")
        self.play("playbooks/restore.yml", backup_name="latest", stop_cluster=self.cluster)
        self.require_events([first, second, last], [mistake])
        self.play("playbooks/status.yml")
        self.export([first, second, last], mistake)


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python scripts/real_recovery.py",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=3)
    parser.add_argument("file")
    options = parser.parse_args()
    if not real_server.BOX.is_dir():
        sys.exit(real_server.in_box(LAB_HOSTS_DEPENDS=DEPENDS, LAB_HOSTS_OFFERED=OFFERED))
    run = Recovery(options.file, options.nodes)
    try:
        run.recover()
    except BaseException:
        run.explain()
        raise


if __name__ == "__main__":
    main()
