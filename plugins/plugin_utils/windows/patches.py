# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Windows Update and the reboot, through the collection ansible.windows, which nothing else needs.

Windows refuses to install updates in a network session; win_updates gets around that with a scheduled task.
"""

from __future__ import annotations

import importlib.util
import typing as t

from ...module_utils.common.errors import DistributionError, HostError, Problem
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


def install_updates(host: WindowsHost, params: t.Mapping[str, t.Any], step: Step) -> Result:
    """Do the work of es_patch. ``step`` runs an action on the same host."""
    missing = check_collection([host.name]) if params["update"] or params["reboot_timeout"] else None
    if missing:
        raise HostError.of(missing)
    if params["reboot_timeout"] and not host.check_mode:
        _run(step, "win_reboot", host, reboot_timeout=params["reboot_timeout"])
        _require_installed(host, step, params["installed"] or ())
    found, is_postponed = _update(host, step) if params["update"] else ({}, False)
    reasons = _find_reboot_reasons(host) or (["Windows Update asks for it"] if found.get("reboot_required") else [])
    if params["verify"] and reasons:
        raise DistributionError(f"the host still has to reboot: {'; '.join(reasons)}", hint="Run it again")
    titles = sorted(update["title"] for update in (found.get("updates") or {}).values())
    updates = [] if is_postponed and not host.check_mode else titles
    return {
        "changed": bool(updates or params["reboot_timeout"]),
        "updates": updates,
        "after_reboot": titles if is_postponed else [],
        "reboot": reasons,
        "held": [],
        "kept_back": [],
        **dict.fromkeys(("pinned_release", "unattended_reboot", "not_booted"), ""),
        "diff": {"before": "", "after": "".join(f"{title}\n" for title in updates)},
    }


def _update(host: WindowsHost, step: Step) -> tuple[Result, bool]:
    """Install the updates. Return the result of win_updates, and whether they have to wait for a pending reboot."""
    found = _run(step, "win_updates", host, state="searched")
    is_postponed = bool(found.get("updates") and found.get("reboot_required"))  # win_updates would refuse
    if found.get("updates") and not is_postponed and not host.check_mode:
        found = _run(step, "win_updates", host, state="installed", reboot=False)
    return found, is_postponed


def _require_installed(host: WindowsHost, step: Step, titles: t.Collection[str]) -> None:
    """Raise DistributionError if Windows offers one of these updates again: it undoes one that fails in the boot."""
    found = _run(step, "win_updates", host, state="searched") if titles else {}
    pending = sorted(update["title"] for update in (found.get("updates") or {}).values() if update["title"] in titles)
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
    failed = [
        f"{update['title']}: {update.get('failure_msg')}" for update in updates if "failure_hresult_code" in update
    ]
    if result.get("failed") or result.get("unreachable") or failed:
        why = "; ".join(filter(None, [result.get("msg"), *failed]))
        raise DistributionError(f"{name} has failed: {why}", where=host.name, hint="Fix the cause, and run it again")
    return result


def _find_reboot_reasons(host: WindowsHost) -> list[str]:
    host.prefetch(*map(data_script.query_key, _PENDING))
    return [why for key, why in _PENDING.items() if host.answer(data_script.query_key(key), where=key).kind == "KEY"]
