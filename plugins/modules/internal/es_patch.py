#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_patch
short_description: Internal - Install the updates of the operating system, and report whether to reboot
version_added: 2.1.0
description:
  - Updates a host with C(apt-get) or C(dnf), but not the database. With apt, puts the vendor's packages on hold,
    because their scripts stop the node at each upgrade.
  - Fails if a package repository does not answer, if another process holds the lock of apt for two minutes, or if an
    update is still pending after the installation.
  - On Windows, installs the critical updates, security updates and update rollups with C(ansible.windows.win_updates).
  - Neither stops services, nor asks the cluster. The playbook C(eventstore.cluster.patch) runs this module
    while the services of the host are stopped.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  platform: {platforms: "linux, windows"}
  check_mode: {details: Also fetches the lists of packages in check mode.}
  diff_mode: {details: Shows the packages with their versions.}
options:
  update:
    description: Whether to install updates. Otherwise the module only says why the host must reboot.
    type: bool
    default: true
  services:
    description: Services of systemd that C(needrestart) must leave alone, if it is installed. Otherwise it would
      restart the nodes of all hosts after an update of a library, without asking the cluster.
    type: list
    elements: str
    default: []
  verify:
    description: Whether to fail if the host still has to reboot, or has booted an older kernel than its newest one.
    type: bool
    default: false
  reboot_timeout:
    description: On Windows, first reboot the host, and wait this many seconds for it. Not for Linux.
    type: int
    version_added: 2.2.0
  installed:
    description: With O(reboot_timeout), the titles of the updates that were installed before the reboot. The module
      fails if one of them is still pending after it.
    type: list
    elements: str
    version_added: 2.2.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
updates:
  description: The packages that were updated, with their versions.
  returned: success
  type: list
  elements: str
  sample: [libc6 2.36-9 to 2.36-10]
after_reboot:
  description: The updates that Windows installs only after a reboot that is pending already.
  returned: on Windows
  type: list
  elements: str
  version_added: 2.2.0
held:
  description: The packages of the database that were put on hold.
  returned: success
  type: list
  elements: str
kept_back:
  description: The packages that have an update which apt does not install, as they are on hold or would remove others.
  returned: success
  type: list
  elements: str
pinned_release:
  description: Why the host sees no updates of later releases, as on Amazon Linux, or an empty string.
  returned: success
  type: str
not_booted:
  description: A newer kernel that was installed before the last boot and does not run, or an empty string. It is not
    listed in RV(reboot), as another reboot would not change that.
  returned: success
  type: str
unattended_reboot:
  description: The time at which C(unattended-upgrades) or C(dnf-automatic) reboots the host after an update, V(now)
    if at once, or an empty string.
  returned: success
  type: str
  sample: "02:00"
reboot:
  description: Why the host must reboot. Empty if it need not.
  returned: success
  type: list
  elements: str
  sample: ["/run/reboot-required is there, for linux-image-6.1.0-30-amd64"]
"""

import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.common.errors import DistributionError
from ...module_utils.deploy.software import patches, reboots
from ...module_utils.host import vendor
from ...module_utils.host.files import atomic
from ...module_utils.host.module import finish
from ...module_utils.host.programs import ENGLISH

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "update": {"type": "bool", "default": True},
    "services": {"type": "list", "elements": "str", "default": []},
    "verify": {"type": "bool", "default": False},
    "reboot_timeout": {"type": "int"},
    "installed": {"type": "list", "elements": "str"},
}


def run(module: AnsibleModule) -> dict[str, t.Any]:
    """Install the updates, and report why the machine must reboot."""
    if module.params["reboot_timeout"]:
        raise DistributionError("is for Windows only", where="reboot_timeout", hint="Use ansible.builtin.reboot")
    ask = module.run_command
    held, files = vendor.list_database_packages(ask), patches.find_unprotected(module.params["services"])
    found = patches.find_updates(ask) if module.params["update"] else patches.Updates([])
    updates = [update for update in found.pending if update.split()[0] not in held]
    if not module.check_mode:
        patches.hold(held, ask)
        for path, text in files.items():
            atomic.write(path, text.encode(), mode=0o644)
        if updates:
            patches.install(ask)
            patches.sync(ask)
    reasons, not_booted = reboots.find_reboot_reasons(ask), reboots.find_skipped_kernel()
    if module.params["verify"]:
        _refuse_unfinished(reasons, not_booted)
    lines = [
        *(f"{name} on hold" for name in held),
        *(f"{path}: {text.strip()}" for path, text in files.items()),
        *updates,
    ]
    return {
        "changed": bool(lines),
        "updates": updates,
        "held": held,
        "kept_back": found.kept_back,
        "pinned_release": patches.explain_pinned_release() if module.params["update"] else "",
        "unattended_reboot": reboots.read_unattended_reboot(ask),
        "reboot": reasons,
        "not_booted": not_booted,
        **({"diff": {"before": "", "after": "".join(f"{line}\n" for line in lines)}} if module._diff else {}),
    }


def _refuse_unfinished(reasons: t.Sequence[str], not_booted: str) -> None:
    """Raise DistributionError if installed updates are not in use yet."""
    if not_booted:
        raise DistributionError(
            f"the host has booted kernel {os.uname().release}, although {not_booted} is installed",
            hint="Make that kernel the default of the boot loader, run touch /run/reboot-required, and run it again. "
            "To stay with the older kernel, remove the newer one",
        )
    if reasons:
        raise DistributionError(f"the host still has to reboot: {'; '.join(reasons)}", hint="Run it again")


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    module.run_command_environ_update = {**ENGLISH, "DEBIAN_FRONTEND": "noninteractive"}
    finish(module, lambda: run(module))


if __name__ == "__main__":
    main()
