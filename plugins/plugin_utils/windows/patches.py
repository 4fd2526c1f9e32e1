# SPDX-License-Identifier: GPL-3.0-or-later
"""Windows Update and the reboot, through the collection ansible.windows, which nothing else needs.

Windows refuses to install updates in a network session; win_updates gets around that with a scheduled task.
"""

from __future__ import annotations

import importlib.util
import typing as t

from ...module_utils.common.errors import DistributionError, HostError, Problem
from ...module_utils.deploy.software.host_updates import HostUpdates
from ...module_utils.host.windows import data_script

if t.TYPE_CHECKING:
    from ..common.windows_host import WindowsHost

Result = dict[str, t.Any]
Step = t.Callable[[str, Result], Result]

_CURRENT = r"HKLM:\SOFTWARE\Microsoft\Windows\CurrentVersion"
# These exist until the next boot. PendingFileRenameOperations is left out: virus scanners set it again and again.
_PENDING = {
    rf"{_CURRENT}\WindowsUpdate\Auto Update\RebootRequired": "Windows Update asks for it",
    rf"{_CURRENT}\Component Based Servicing\RebootPending": "a component of Windows was changed",
}


def check_collection(machines: t.Sequence[str]) -> Problem | None:
    """Return the problem if these Windows machines are to be patched, and ansible.windows is not installed."""
    try:
        is_there = not machines or importlib.util.find_spec("ansible_collections.ansible.windows") is not None
    except ImportError:
        is_there = False
    if is_there:
        return None
    text = "playbook patch does not run on Windows without the collection ansible.windows, so nothing was changed"
    hint = "Install it on the controller: ansible-galaxy collection install ansible.windows"
    return Problem("not-for-windows", text, hint, ", ".join(machines))


def update(host: WindowsHost, step: Step, *, installs: bool, check: bool) -> HostUpdates:
    """Do as ``host_updates.update`` with the critical updates, security updates and update rollups.

    ``step`` runs an action on the same host.
    """
    found = _search(host, step) if installs else {}
    is_postponed = bool(found.get("updates") and found.get("reboot_required"))  # win_updates would refuse
    if found.get("updates") and not is_postponed and not check:
        found = _run(step, "win_updates", host, state="installed", reboot=False)
    reasons = _find_reboot_reasons(host) or (["Windows Update asks for it"] if found.get("reboot_required") else [])
    titles = sorted(each["title"] for each in (found.get("updates") or {}).values())
    return HostUpdates([] if is_postponed and not check else titles, reasons, titles if is_postponed else [])


def reboot(host: WindowsHost, step: Step, timeout_s: int, installed: t.Collection[str]) -> None:
    """Reboot the host, and check that the updates with these titles have survived that."""
    _require_collection(host)
    if not host.is_dry_run:
        _run(step, "win_reboot", host, reboot_timeout=timeout_s)
        _require_installed(host, step, installed)


def _require_collection(host: WindowsHost) -> None:
    if missing := check_collection([host.name]):
        raise HostError.of(missing)


def _search(host: WindowsHost, step: Step) -> Result:
    _require_collection(host)
    return _run(step, "win_updates", host, state="searched")


def _require_installed(host: WindowsHost, step: Step, titles: t.Collection[str]) -> None:
    """Raise DistributionError if Windows offers one of these updates again: it undoes one that fails in the boot."""
    found = _search(host, step) if titles else {}
    pending = sorted(each["title"] for each in (found.get("updates") or {}).values() if each["title"] in titles)
    if pending:
        raise DistributionError(
            f"installed updates are still pending after the reboot: {', '.join(pending)}",
            where=host.name,
            hint="Windows may have rolled them back. Check the Windows Update history, fix the cause, and run it again",
        )


def _run(step: Step, name: str, host: WindowsHost, **arguments: object) -> Result:
    """Run an action of ansible.windows; raise DistributionError if it, or one of its updates, fails."""
    result = step(f"ansible.windows.{name}", arguments)
    updates = (result.get("updates") or {}).values()
    failed = [f"{each['title']}: {each.get('failure_msg')}" for each in updates if "failure_hresult_code" in each]
    if result.get("failed") or result.get("unreachable") or failed:
        why = "; ".join(filter(None, [result.get("msg"), *failed]))
        raise DistributionError(f"{name} has failed: {why}", where=host.name, hint="Fix the cause, and run it again")
    return result


def _find_reboot_reasons(host: WindowsHost) -> list[str]:
    host.prefetch(*map(data_script.query_key, _PENDING))
    return [why for key, why in _PENDING.items() if host.answer(data_script.query_key(key), where=key).kind == "KEY"]
