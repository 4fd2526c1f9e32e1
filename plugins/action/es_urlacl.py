# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_urlacl, which does all of its work: netsh on the host, everything else here."""

from __future__ import annotations

import typing as t

from ..module_utils.common.errors import HostError
from ..module_utils.host.windows import script, urlacl
from ..modules.es_urlacl import ARGUMENTS, RULES
from ..plugin_utils.common.action import Arguments, Result
from ..plugin_utils.steps.named_tasks import DeployingAction

if t.TYPE_CHECKING:
    from ..plugin_utils.common.windows_host import WindowsHost


class ActionModule(DeployingAction):
    """Brings the reservations to their state and verifies it; on POSIX the module says that there are none."""

    def on_windows(self, host: WindowsHost) -> Result:
        params = self.read_arguments(ARGUMENTS, **RULES)
        given = params["urls"] if params["url"] is None else [params["url"]]
        wanted = list({url.key: url for url in (urlacl.parse_url(text) for text in given)}.values())
        sddl = None if params["state"] == "absent" else _make_sddl(host, params)
        existing = _read(host)
        shares = params["sddl"] is None
        steps = urlacl.plan(wanted, sddl, existing, shares=shares)
        if steps:
            _apply(host, steps)
        conflicts = urlacl.find_conflicts(wanted, sddl, existing)
        warnings = [
            f"{conflict['url']} is reserved as well ({conflict['reason']}): {conflict['sddl']}. If nothing "
            f"needs it, remove it: es_urlacl with url: {conflict['url']} and state: absent"
            for conflict in conflicts
            if sddl
        ]
        shared = urlacl.find_shared(wanted, sddl, existing) if sddl and shares else {}
        warnings += _warn_of_other_accounts(steps, shared)
        descriptors = {shared.get(url, sddl) for url in wanted}
        return {
            "changed": bool(steps),
            "urls": [str(url) for url in wanted],
            "sddl": (descriptors.pop() if len(descriptors) == 1 else sddl) or "",
            "conflicts": conflicts,
            "diff": {
                "before": "".join(f"{step.stored} {step.before}\n" for step in steps if step.before),
                "after": "".join(f"{step.url} {step.after}\n" for step in steps if step.after),
            },
            "warnings": warnings,
        }


def _warn_of_other_accounts(steps: list[urlacl.Step], shared: dict[urlacl.Url, str]) -> list[str]:
    """Name the accounts that lose a URL, and the URLs that other accounts keep."""
    losses = [
        f"This task takes {step.url} away from {', '.join(step.dropped)}; its descriptor was {step.before}. To "
        "share a URL, name all its accounts in the option sddl"
        for step in steps
        if step.dropped
    ]
    return losses + [
        f"{url} stays reserved for other accounts too: {descriptor}. To remove them, use the option sddl"
        for url, descriptor in shared.items()
    ]


def _make_sddl(host: WindowsHost, params: Arguments) -> str:
    if params["sddl"] is not None:
        return urlacl.check_sddl(params["sddl"])
    user = params["user"]
    sid = urlacl.find_known_sid(user) or host.ask(script.query_sid(user), expected="SID", where=f"user {user}")
    return urlacl.to_sddl(sid, listen=params["listen"], delegate=params["delegate"])


def _read(host: WindowsHost) -> list[urlacl.Reservation]:
    ran = host.run(*urlacl.SHOW)
    if ran.code:
        raise HostError(
            f"exited with {ran.code} and printed {ran.output!r}",
            where=f"{host.name}, {' '.join(urlacl.SHOW)}",
            hint="Connect as an administrator",
        )
    return urlacl.parse_show(ran.output)


def _apply(host: WindowsHost, steps: list[urlacl.Step]) -> None:
    """Change the reservations and read them back; roll back each one that is not as wanted, and then fail."""
    commands = [command for step in steps for command in step.commands]
    rans = host.change_all(commands, then=[script.run(*urlacl.SHOW)])
    if host.is_dry_run:
        return
    existing = _read(host)
    failed = [step for step in steps if urlacl.plan([step.url], step.after or None, existing)]
    if not failed:
        return
    printed = "; ".join(f"exit code {ran.code}: {ran.output}" for ran in rans if ran.code)
    left = " ".join(f"{step.url}: {_roll_back(host, step)}." for step in failed)
    raise HostError(
        f"the reservation is wrong after netsh exited ({printed or 'with 0'}). {left}",
        where=f"{host.name}, {', '.join(str(step.url) for step in failed)}",
        hint="Connect as an administrator, with an elevated session",
    )


def _roll_back(host: WindowsHost, step: urlacl.Step) -> str:
    """Restore the old reservation of a prefix, and return a sentence about its state."""
    if step.before in ("", urlacl.UNKNOWN):
        return f"Check it: {' '.join(urlacl.SHOW)}"
    old = urlacl.parse_url(step.stored)
    for undo in urlacl.plan([old], step.before, _read(host)):
        host.change_all(undo.commands)
    if urlacl.plan([old], step.before, _read(host)):
        return f"The old one is lost. Restore it: {' '.join(urlacl.add_command(step.stored, step.before))}"
    return "It is unchanged"
