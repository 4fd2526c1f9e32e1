# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_fence: decides on the fence, and tells the module what to check or write."""

from __future__ import annotations

import json
import shlex
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ...module_utils.common.errors import Again, Problem, Remedy, Shell
from ...module_utils.common.http import names
from ...module_utils.config.certificates.sets import is_accepted
from ...module_utils.config.state_types import Fence, HostStates, get_host_state
from ...module_utils.deploy.fence import choosing, firewall, keeping, record, report
from ...module_utils.recovery.jobs.settings import find_certificate_files
from ...modules.internal.es_fence import ARGUMENTS
from ...plugin_utils.common.action import Arguments, HostAction, Result
from ...plugin_utils.common.runs import find_hold_owner
from ...plugin_utils.config.certificate_folder import find_folder, has_authority_key
from ...plugin_utils.deploy import fence as fences

RESOLVE_S = 5.0


class ActionModule(HostAction):
    """Does the work of one state. The module reads and writes the machine's record, and reads its rules and files."""

    _supports_async = False

    def run_on_posix(self) -> Result:
        params = self.read_arguments(ARGUMENTS)
        states: dict[str, t.Callable[[], Result]] = {
            "decided": lambda: self._decide(params),
            "checked": self._check,
            "present": self._write,
            "reported": self._report,
            "read": self._ask,
            "absent": lambda: self._ask(fence=None),
        }
        return {"changed": False, **states[params["state"]]()}

    def _ask(self, **work: object) -> Result:
        given = json.dumps({"directory": self.plan["hosts"][self.host]["config_dir"], **work})
        return {**self.run_module({"work": given}), "invocation": {"module_args": self._task.args}}

    def _decide(self, params: Arguments) -> Result:
        plan = self.plan
        looks = {host: look for host, look in fences.collect_looks(self).items() if host not in params["lost"]}
        request = choosing.Request(
            lost=params["lost"],
            time=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
            kind=params["kind"] or "",
            can_sign=bool(plan["tls"]) and has_authority_key(find_folder(plan, self._find_needle)),
            valid=params["valid"],
            other_addresses={host: self._list_other_addresses(host) for host in plan["hosts"]},
        )
        chosen = choosing.choose_fence(plan, looks, request)
        fences.refuse(chosen if isinstance(chosen, list) else ())
        fence = t.cast("Fence | None", chosen)
        owners = [look for look in looks.values() if record.list_own_nodes(look) and not record.is_outside(look, fence)]
        return {
            "fence": fence,
            "is_new": bool(fence) and not owners,
            "outside": record.list_outside(looks, fence),
            "msg": report.summarize_fence(fence) if fence else "",
            "warnings": report.warn_of_other_addresses(fence) if params["lost"] else [],
        }

    def _list_other_addresses(self, host: str) -> list[str]:
        """List the address that Ansible connects to, and that of the default route if facts are cached."""
        own = self.variables["hostvars"].get(host) or {}
        route = own.get("ansible_facts", {}).get("default_ipv4", {})
        return [str(own.get("ansible_host", host)), str(route.get("address", ""))]

    def _check(self) -> Result:
        """Fail unless this machine can get the fence: nothing must be found wanting after its nodes have stopped."""
        fence, machine = fences.find_fence(self), self.plan["hosts"][self.host]
        is_outside = record.is_outside(get_host_state(self.variables), fence)
        warnings = []
        if machine["certificates"] and is_outside:
            fences.require_success(self.run_step("es_certificates", {}, check=True))
            warnings = self.run_step("es_certificates", {"state": "checked"}).get("warnings", [])
        elif fence and fence["name"] and self.plan["tls"] and not machine["certificates"]:
            for node in machine["nodes"]:
                self._require_name(node["options"], fence["name"])
        self._require_rules(fence)
        return {"fence": fence, "warnings": warnings}

    def _require_name(self, options: Result, name: str) -> None:
        """Fail unless the certificate that the operator has put on the machine has the name of the fence."""
        files = find_certificate_files(options)
        path = files["certificate"] if files else ""
        password = None if not files or files["key"] else files["password"] or ""
        found = fences.require_success(self._ask(certificate=path, password=password))["common_name"]
        if not is_accepted(found, name):
            text = f"expected the common name {name} in {path or 'CertificateFile'}, found {found or 'none'}"
            hint = "Nothing was changed. Put such a certificate of the same CA on the host, and name it in the options"
            fences.refuse([Problem(keeping.LOST, text, hint, self.host)])

    def _count_rules(self, addresses: list[str]) -> dict[str, int]:
        """Map each address to the number of directions in which this machine drops its packets."""
        return fences.require_success(self._ask(addresses=addresses))["blocked"] if addresses else {}

    def _require_rules(self, fence: Fence | None) -> None:
        if not fence or fence["kind"] != record.FIREWALL:
            return
        missing = [address for address, count in self._count_rules(record.list_blocked(fence)).items() if count < 2]
        if not missing:
            return
        remedies = [Remedy("To add them", Shell(self.host, firewall.build_commands(missing, add=True)), Again())]
        if (fences.get_decision(self) or {}).get("is_new"):
            remedies.append(Remedy("If another firewall drops these packets", Again({"fence": record.NETWORK})))
        text = f"iptables and nft show no rules that drop all packets from and to {', '.join(missing)}"
        hint = (
            "A rule counts only if its chain is reached and no earlier rule can accept the connection, so insert it "
            "at the top. Reading the rules requires root"
        )
        fences.refuse([Problem(choosing.NO_FENCE, text, hint, self.host, remedies)])

    def _write(self) -> Result:
        fence = fences.require_fence(self, check_mode=bool(self._task.check_mode))
        look = get_host_state(self.variables)
        if not fence and not record.get_own_fence(look):
            return {"fence": None}
        if not record.list_own_nodes(look):  # a new machine needs the rules of the others
            self._require_rules(fence)
        if fences.get_decision(self):
            self._require_opened(fence)
        return self._ask(fence=fence)

    def _require_opened(self, fence: Fence | None) -> None:
        """Fail if rules separate this machine from one that returns; but only when all old nodes are kept stopped."""
        looks = fences.collect_looks(self)
        if not all(map(find_hold_owner, record.list_outside(looks, fence))) or self._task.check_mode:
            return
        others = [choosing.list_machine_addresses(self.plan, host) for host in looks if host != self.host]
        former = record.get_own_fence(looks.get(self.host, {}))
        others += [found for host, found in former["against"].items() if host in looks] if former else []
        counts = self._count_rules([address for addresses in others for address in addresses])
        blocked = [address for address, count in counts.items() if count]
        if blocked:
            remove = Shell(self.host, firewall.build_commands(blocked, add=False))
            remedy = Remedy("To remove the rules, which must also go from the saved ones", remove, Again())
            text = f"its firewall drops the packets of {', '.join(blocked)}, which are to be in the cluster"
            hint = "The old nodes are kept stopped, so the fence can be opened for these addresses now"
            fences.refuse([Problem(keeping.CLOSED, text, hint, self.host, [remedy])])
        own = looks.get(self.host, {})
        kinds = [each["kind"] for each in (fence, record.get_own_fence(own)) if each]
        if record.NETWORK in kinds and record.is_outside(own, fence):
            self._require_reached(fence, looks)

    def _require_reached(self, fence: Fence | None, looks: HostStates) -> None:
        """Fail if this machine, which returns, cannot connect to the nodes that run inside the fence."""
        running = {
            f"{host}/{node['name']}"
            for host, look in looks.items()
            for node in record.list_own_nodes(look)
            if node["running"] and not record.is_outside(look, fence)
        }
        peers = [endpoint["address"] for endpoint in self.plan["endpoints"] if endpoint["name"] in running]
        closed = fences.require_success(self._ask(peers=peers))["closed"] if peers else []
        if closed:
            returning = ", ".join(record.list_outside(looks, fence))
            remedy = Remedy(f"Open the firewall of the network for {returning}, and for no other lost host", Again())
            text = f"cannot connect to {', '.join(closed)}"
            fences.refuse([Problem(keeping.CLOSED, text, "The old nodes are kept stopped now", self.host, [remedy])])

    def _report(self) -> Result:
        fence = fences.find_fence(self)
        if not fence or not fence["against"]:
            return {"fence": fence, "lines": []}
        wanted = report.list_dns_names(self.plan, fence)
        with ThreadPoolExecutor(names.MAX_THREADS) as pool:
            resolved = dict(zip(wanted, pool.map(_resolve, wanted)))
        resolved = {name: found or self._resolve_on_machine(name) for name, found in resolved.items()}
        return {"fence": fence, "lines": [report.advise_on_fence(fence), *report.report_old_records(fence, resolved)]}

    def _resolve_on_machine(self, name: str) -> list[str] | None:
        """Ask this machine's name server: a controller outside of the sites often has another."""
        answer = self.run_command(f"getent ahosts {shlex.quote(name)}")
        return [line.split()[0] for line in answer["stdout"].splitlines() if line.strip()] if not answer["rc"] else None


def _resolve(name: str) -> t.Sequence[str] | None:
    try:
        return names.lookup(name, RESOLVE_S)
    except OSError:
        return None
