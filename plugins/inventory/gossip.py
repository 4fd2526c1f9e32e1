# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The live cluster as inventory: the Ansible half of module_utils/cluster/gossip/machines."""

from __future__ import annotations

DOCUMENTATION = r"""
name: gossip
short_description: Inventory from a running Event Store cluster
version_added: 2.0.0
description:
  - Discovers the members of a cluster from one or more of its servers, then queries all of them. The requests come from
    the controller, over HTTP, or over HTTPS with O(tls).
  - The controller must reach the HTTP port of the servers, because Ansible has no connection to a host while it
    reads an inventory. If only SSH is allowed, list the hosts in a file; the playbooks need no other port.
  - Servers with the same internal IP address are one host. The host is named after that address, unless an earlier
    inventory source has a host with this C(eventstore_int_ip), C(ansible_host) or name, which then gets the variables.
  - Each host is in the group O(group) and in a group for each role that its servers have now, such as C(leader),
    C(follower), C(manager) or C(clone). C(master) and C(slave) have the same hosts as C(leader) and C(follower). A
    host with a server that does not answer is in C(unreachable).
  - The hosts get the variables C(es_internal_ip), C(es_roles) (the groups of roles), C(es_state), C(es_version) and
    C(es_lag_bytes) of the first database node, and C(es_nodes) and C(es_manager) (entries of C(members) and C(managers)
    as M(eventstore.cluster.es_gossip_facts) returns them). New hosts also get C(ansible_host). The group O(group) gets
    C(es_gossip), the complete facts of that module.
  - The name of the configuration file has to end in C(gossip.yml), C(gossip.yaml), C(eventstore.yml) or
    C(eventstore.yaml).
notes:
  - Ansible reads an inventory once, before the first play, and the leader may have changed since then. If a task must
    run on the leader, or must not, query the cluster again with M(eventstore.cluster.es_gossip_facts).
extends_documentation_fragment:
  - constructed
  - inventory_cache
options:
  plugin:
    description: The name of this plugin.
    type: str
    required: true
    choices: [eventstore.cluster.gossip]
  endpoints:
    description: HTTP addresses of servers, as V(IP:PORT) or V(NAME:PORT), with the external HTTP port. By default that
      is 30778 for managers and 2113 for database nodes. All addresses of a name are queried. One reachable server is
      enough.
    type: list
    elements: str
    required: true
  nameservers:
    description: Name servers to use instead of the system's, as IP or IP:PORT. Needs C(dnspython).
    type: list
    elements: str
    default: []
  tls:
    description: Required if the nodes use TLS, as they do from 20.6 on unless C(Insecure) is V(true).
    type: dict
    version_added: 2.1.0
    suboptions:
      ca:
        description: The certificate of the CA that signed the certificates of the nodes, in PEM form, or a directory of
          such files. Each node has it in its C(TrustedRootCertificatesPath). A relative path starts at the directory of
          this file.
        type: str
        required: true
  user:
    description: A database user, for nodes that show their gossip only to authenticated users
      (C(OverrideAnonymousEndpointAccessForGossip) is V(false)). Only with O(tls).
    type: str
    version_added: 2.1.0
  password:
    description: The password of O(user). It can be a vaulted string or a lookup.
    type: str
    version_added: 2.1.0
  timeout:
    description: Timeout in seconds for one poll of all servers, which are queried in parallel.
    type: float
    default: 2.0
  group:
    description: The group of all hosts. The playbooks of this collection work on C(eventstore).
    type: str
    default: eventstore
"""

EXAMPLES = r"""
# orders.gossip.yml, to be tried with: ansible-inventory -i orders.gossip.yml --graph
plugin: eventstore.cluster.gossip
endpoints:
  - orders.example.net:30778
# This is enough. You can add groups, variables and a cache, as for other inventory plugins:
strict: true
compose:
  ansible_user: "'admin'"
groups:
  behind: (es_lag_bytes or 0) > 16777216
keyed_groups:
  - key: es_version
    prefix: version
cache: true
cache_plugin: ansible.builtin.jsonfile
cache_connection: ~/.cache/eventstore
cache_timeout: 60

# A cluster from 20.6 on has no managers. Name a node, and its CA:
# endpoints:
#   - 192.168.1.11:2113
# tls:
#   ca: certificates/ca/ca.crt
"""

import contextlib
import copy
import difflib
import os
import typing as t

from ansible.errors import AnsibleError, AnsibleParserError
from ansible.plugins.inventory import BaseInventoryPlugin, Cacheable, Constructable
from ansible.vars.plugins import get_vars_from_inventory_sources

from ..module_utils.cluster.gossip.machines import Machine, gather, group_by_machine
from ..module_utils.cluster.gossip.report import name_hosts
from ..module_utils.cluster.gossip.types import GossipFacts, ServerFacts
from ..module_utils.common.errors import EventStoreError

SUFFIXES = tuple(f"{stem}.{end}" for stem in ("gossip", "eventstore") for end in ("yml", "yaml"))

# What an earlier inventory source may call a machine's address, in the order in which the plan reads it.
_ADDRESSES = ("eventstore_int_ip", "ansible_host")

NEWER_NAMES = {"master": "leader", "slave": "follower"}


class InventoryModule(BaseInventoryPlugin, Constructable, Cacheable):
    """The plugin eventstore.cluster.gossip."""

    NAME = "eventstore.cluster.gossip"
    inventory: t.Any

    def verify_file(self, path: str) -> bool:
        return bool(super().verify_file(path)) and path.endswith(SUFFIXES)

    def parse(self, inventory: t.Any, loader: t.Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path, cache=cache)
        self._warn_of_unknown_options(self._read_config_data(path), path)
        gossip = self._load_gossip(path, cache)
        group = inventory.add_group(self._sanitize_group_name(self.get_option("group")))
        names = self._map_known_hosts()
        named = copy.deepcopy(gossip)  # the cache keeps the addresses
        servers: list[ServerFacts] = [*gossip["members"], *gossip["managers"]]
        name_hosts(named, {server["name"]: names[server["host"]] for server in servers if server["host"] in names})
        inventory.set_variable(group, "es_gossip", named)
        for machine in group_by_machine(named):
            self._add(machine, group, names.get(machine.host))

    def _warn_of_unknown_options(self, given: t.Iterable[str], path: str) -> None:
        """Warn of names that are not options, which Ansible would ignore in silence."""
        known = self.get_options()
        for name in (str(name) for name in given if name not in known):
            close = difflib.get_close_matches(name, known, 1)
            meant = f"Did you mean {close[0]}?" if close else "It is ignored."
            self.display.warning(f"{path}: {name} is not an option of {self.NAME}. {meant}")

    def _load_gossip(self, path: str, may_read: bool) -> GossipFacts:
        """Return the fact ``es_gossip``. ``may_read`` is false with ``--flush-cache``, which fills the cache again."""
        key, is_cached = self.get_cache_key(path), bool(self.get_option("cache"))
        if may_read and is_cached and key in self._cache:
            return t.cast("GossipFacts", self._cache[key])
        try:
            gossip = gather(
                self.get_option("endpoints"),
                nameservers=self.get_option("nameservers"),
                timeout_s=self.get_option("timeout"),
                access=self._read_access(path),
            )
        except EventStoreError as error:
            raise AnsibleParserError(str(error)) from error
        if is_cached:
            self._cache[key] = gossip
        return gossip

    def _read_access(self, path: str) -> dict[str, t.Any]:
        """Return the options tls, user and password. ``path``: this file, where a relative path of the CA begins."""
        trust = self.get_option("tls")
        if trust is not None and not (isinstance(trust, dict) and set(trust) == {"ca"} and trust["ca"]):
            raise AnsibleParserError("tls: expected ca with the path of the CA certificate")
        authority = os.path.join(os.path.dirname(path), os.path.expanduser(str(trust["ca"]))) if trust else ""
        user, password = (str(self.get_option(name) or "") for name in ("user", "password"))
        return {"tls": {"ca": authority} if trust else None, "user": user, "password": password}

    def _map_known_hosts(self) -> dict[str, str]:
        """Map each address to its host in an earlier inventory source."""
        names: dict[str, str] = {}
        for name, host in self.inventory.hosts.items():
            known = self._read_variables(host)
            address = next((known[variable] for variable in _ADDRESSES if variable in known), name)
            names.setdefault(str(address), name)
        return names

    def _read_variables(self, host: t.Any) -> dict[str, t.Any]:
        """Return a host's variables from earlier sources, with their host_vars, which Ansible itself reads later."""
        sources = getattr(self.inventory, "processed_sources", [])
        beside = get_vars_from_inventory_sources(self.loader, sources, [host], "all")
        known = {**host.vars, **beside}
        self.templar.available_variables = {**known, "inventory_hostname": host.name}
        for name in _ADDRESSES:
            with contextlib.suppress(AnsibleError):  # a template that needs what only a play knows
                known |= {name: self.templar.template(known[name])} if name in known else {}
        return known

    def _add(self, machine: Machine, group: str, known: str | None) -> None:
        host = known or self.inventory.add_host(machine.host)
        roles = [*machine.groups, *(NEWER_NAMES[role] for role in machine.groups if role in NEWER_NAMES)]
        for name in (group, *map(self.inventory.add_group, map(self._sanitize_group_name, roles))):
            self.inventory.add_child(name, host)
        variables = machine.variables()
        if not known:
            variables["ansible_host"] = machine.host
        for name, value in variables.items():
            self.inventory.set_variable(host, name, value)
        variables = self.inventory.hosts[host].get_vars()  # with inventory_hostname, and what earlier sources say
        strict = self.get_option("strict")
        self._set_composite_vars(self.get_option("compose"), variables, host, strict=strict)
        self._add_host_to_composed_groups(self.get_option("groups"), variables, host, strict=strict)
        self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, host, strict=strict)
