# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the pages of playbooks and variables, and the table of contents. With --check, only compare them."""

from __future__ import annotations

import re
import sys
import textwrap
import typing as t
from collections import Counter
from pathlib import Path

import yaml
from antsibull_docs_parser import dom, parser

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "collections"))

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks import options, table  # noqa: E402

PAGES = ROOT / "docs/docsite/rst"
HEAD = """\
..
  SPDX-License-Identifier: GPL-3.0-or-later

  Written by scripts/generate/playbooks.py: change plugins/module_utils/common/playbooks.

.. _ansible_collections.eventstore.cluster.docsite.playbooks:

Playbooks
=========

Run a playbook by its full name, and pass its options with ``-e``. Add ``--check --diff`` for a dry run.

.. code-block:: console

    $ ansible-playbook eventstore.cluster.stop -i hosts.yml -e stop_cluster=orders

Every playbook takes ``-e eventstore_inventory_group=GROUP``, for a cluster that is not in the group ``eventstore``.
The settings of a cluster are `variables <variables.rst>`__ of the inventory. Some playbooks do less on Windows hosts:
see `Windows <windows.rst>`__.

{overview}
How to write values
-------------------

boolean
  ``true``, ``yes``, ``y``, ``on`` or ``1``; ``false``, ``no``, ``n``, ``off`` or ``0``.

host list
  Inventory names separated by commas, such as ``es1,es2``, or a YAML list.

cluster name
  The value of ``eventstore_cluster_name``. You type it to confirm something that causes downtime or discards data.

time
  ``2026-12-18T14:05Z``, ``2026-12-18T15:05+01:00``, a date, Unix time as ``@1797602700``, or how long ago: ``90m``,
  ``24h``, ``2d``. Without a time zone, it is UTC.

exact time
  A time with a time zone, or Unix time. Durations are rejected, because the dry run and the real run would differ.

position
  A log position: ``73418`` or ``C:73418/P:73418``.

Ansible ends a ``NAME=VALUE`` argument at the first space, even inside shell quotes. Pass such a value as JSON:
``-e '{{"since": "2026-12-18 14:05"}}'``.

Validation
----------

Before it connects to a host, a playbook rejects invalid values, and values that were cut at a space. It also looks
for misspellings and synonyms of its options, such as ``scavange_stop`` or ``restore_target_time``:

* On the command line of one of these playbooks, such a name is an error. It is only a warning if the value does not
  suit the option, as in ``report=weekly``.
* In ``-e @FILE``, in AWX, or when your playbook imports one of these, it may be your own variable. It is an error
  only where ignoring it would do harm, as for ``restore_until`` and ``scavenge_stop``.
* A value that cannot ask for the option's effect, as in ``upgrade_rollback=false`` or ``recovery_time=4h``, only gets a
  warning.
* Inventory variables, facts and registered results are never taken for misspellings. Neither is a variable from which
  your inventory sets the option.

Errors
------

These playbooks print an error once, as plain text, also when your playbook imports them. Ansible's ``fatal:`` line then
only points to it. That line keeps the whole message in your own plays and hooks, with another stdout callback such
as AWX's or ``json``, and with a callback that records failures, such as ``junit``.

Commands in messages
--------------------

Suggested commands include your inventory, login and vault arguments. A command that repeats your run also keeps its
options and ``--limit``. If your command line has a password or a variable of your own, the message says "the same
command with ..." instead of printing it. Add such variables yourself to any other suggested command.

Options for waiting and recovery
--------------------------------

The playbooks that wait for the cluster take the first two options. The third is for those that deploy or start nodes.

``quorum_timeout`` (default ``60``)
  Seconds without progress after which a `wait for the cluster <concepts.rst#timeouts>`__ fails.

``quorum_until``
  What the playbook waits for at its end. ``quorum`` needs a leader and a majority in sync, which suits a cluster that
  lacks a host. ``healthy`` also needs every server to answer without a problem. ``steady`` also needs a time without
  an election or a restart. Each playbook has its own default.

``preflight_last_version``
  Confirms that the data on every host belong to the inventory's version, although another version ran last. Set it to
  that version. It is needed to `go back to an older version <upgrade.rst#rolling-back-a-finished-upgrade>`__.

Shared options
--------------

Many playbooks take these options. The section of each playbook says which of them it takes.

{shared}"""
# An option that more playbooks take is described once, and only named in their sections.
MOST_REPETITIONS = 2

VARIABLES_HEAD = """\
..
  SPDX-License-Identifier: GPL-3.0-or-later

  Written by scripts/generate/playbooks.py: change roles/preflight/meta/argument_specs.yml.

.. _ansible_collections.eventstore.cluster.docsite.variables:

Variables
=========

These variables describe a cluster to the playbooks and the roles. Only ``eventstore_version`` is required.
`The inventory <inventory.rst>`__ explains where to set them, and `Playbooks <playbooks.rst>`__ lists the options of a
single run.

.. contents::
   :local:
   :depth: 1
"""
# A variable belongs to the first topic whose pattern is found in its name, without the prefix eventstore_.
TOPICS = {
    "The cluster": "^(version|cluster_(name|mode)|managed|role|leaving|nodes|inventory_group|clone|migrate)|_options$",
    "Network": "_(ip|port|host)$|^(discovery|cluster_dns|nameservers|query_from|firewall_)",
    "Certificates and passwords": "^(tls|certificates|admin_)",
    "Users, projections and subscriptions": "^(users|default_acl)$|(projections|subscriptions)$",
    "Backups": "^(backup_|continuous_backup|rclone_)",
    "Maintenance": "^(scavenge_|verify_|turn|reset_connections|report)",
    "Software": "^(archive|root|program_dirs|executable|keep_versions|windows_wrapper)",
    "Services and directories": "^(service_|start_at_boot|user$|group|environment)|_(dir|config)$",
}
TYPES = {"bool": "boolean", "int": "integer", "list": "list", "dict": "dictionary"}

CONTENTS_HEAD = """\
<!-- SPDX-License-Identifier: GPL-3.0-or-later -->
<!-- Written by scripts/generate/playbooks.py: change docs/docsite/extra-docs.yml, or the title of a page. -->
# The manual

The [README](../README.md) has the first steps. Each module has its own page, such as
`ansible-doc eventstore.cluster.es_service`.
"""


def render_table(widths: str, *rows: tuple[str, ...]) -> str:
    lines = [f".. list-table::\n   :header-rows: 1\n   :widths: {widths}\n"]
    for row in rows:
        for column, cell in enumerate(row):
            lines += textwrap.wrap(f"   {' ' if column else '*'} - {cell}", 160, subsequent_indent=" " * 7)
    return "\n".join(lines) + "\n"


def describe_option(name: str) -> tuple[str, ...]:
    option = options.OPTIONS[name]
    default = "" if option.default is None else f"``{str(option.default).lower()}``"
    kind = ", ".join(f"``{choice}``" for choice in option.choices) or option.type
    return f"``{name}``", kind, default, option.description + "".join(f" Alias: ``{each}``." for each in option.aliases)


def render_options(names: list[str]) -> str:
    return render_table("22 15 10 53", ("Option", "Type", "Default", "Description"), *map(describe_option, names))


def render_playbooks() -> str:
    names = sorted(table.PLAYBOOKS, key=lambda name: name != "site")  # everyone begins with it
    on_windows = {name: "no" if rules.is_linux_only else "yes" for name, rules in table.PLAYBOOKS.items()}
    overview = ((f"`{name}`_", table.PLAYBOOKS[name].summary, on_windows[name]) for name in names)
    uses = Counter(option for rules in table.PLAYBOOKS.values() for option in rules.options)
    shared = sorted(option for option, count in uses.items() if count > MOST_REPETITIONS)
    contents = render_table("22 66 12", ("Playbook", "Purpose", "On Windows"), *overview)
    parts = [HEAD.format(overview=contents, shared=render_options(shared))]
    for name, rules in table.PLAYBOOKS.items():
        sentences = [
            rules.summary,
            rules.requires and f"Requires {rules.requires}.",
            "Linux only." * rules.is_linux_only,
            "Also for unmanaged nodes." * rules.takes_unmanaged,
        ]
        parts.append(f"{name}\n{'-' * len(name)}\n\n{textwrap.fill(' '.join(filter(None, sentences)), 160)}\n")
        own = [option for option in rules.options if option not in shared]
        if own:
            parts.append(render_options(own))
        taken = ", ".join(f"``{option}``" for option in shared if option in rules.options)
        if taken:
            parts.append(f"`Shared options`_: {taken}.\n")
    return "\n".join(parts)


def convert_part(part: dom.AnyPart) -> str:
    """Convert a piece of Ansible's markup. The parser's to_rst_plain would use roles, which only Sphinx knows."""
    if isinstance(part, dom.TextPart):
        return re.sub(r"([\\*`])", r"\\\1", part.text)
    if isinstance(part, dom.CodePart):
        return f"``{part.text}``"
    if isinstance(part, dom.OptionValuePart):
        return f"``{part.value}``"
    if isinstance(part, dom.EnvVariablePart):
        return f"``{part.name}``"
    if isinstance(part, dom.OptionNamePart):
        option = f"``{part.name}``" if part.value is None else f"``{part.name}: {part.value}``"
        module = part.plugin.fqcn.rpartition(".")[2] if part.plugin else ""
        return f"{option} of `{module} <../../../plugins/modules/{module}.py>`__" if module else option
    raise ValueError(f"convert_part does not know this markup: {part}")


def describe_variable(name: str, spec: t.Mapping[str, t.Any], indent: str = "") -> str:
    """Return an entry of a definition list, with the entries of the variable's keys below it."""
    facts = [TYPES.get(spec.get("type", ""), ""), "required" * spec.get("required", False)]
    if spec.get("choices"):
        facts.append(" or ".join(f"``{choice}``" for choice in spec["choices"]))
    if spec.get("default") not in (None, [], {}):
        default = yaml.safe_dump([spec["default"]], default_flow_style=True).strip()[1:-1]
        facts.append(f"default ``{default}``")
    note = ", ".join(filter(None, facts))
    (paragraph,) = parser.parse(spec["description"], parser.Context())
    text = re.sub(r"(?<![\w`<])eventstore_\w+", r"``\g<0>``", "".join(map(convert_part, paragraph)))
    inner = indent + "  "
    body = textwrap.fill(text, 160, initial_indent=inner, subsequent_indent=inner, break_on_hyphens=False)
    keys = [describe_variable(key, each, inner) for key, each in spec.get("options", {}).items()]
    return "\n".join([f"{indent}``{name}``{f' ({note})' if note else ''}\n{body}\n", *keys])


def find_topic(variable: str) -> str:
    for topic, pattern in TOPICS.items():
        if re.search(pattern, variable.removeprefix("eventstore_")):
            return topic
    raise ValueError(f"{variable} belongs to no topic: add it to TOPICS")


def render_variables() -> str:
    specs = yaml.safe_load((ROOT / "roles/preflight/meta/argument_specs.yml").read_text("utf-8"))
    entries: dict[str, list[str]] = {topic: [] for topic in TOPICS}
    for name, spec in specs["argument_specs"]["main"]["options"].items():
        if name.startswith("eventstore_"):  # the others are options of the role
            entries[find_topic(name)].append(describe_variable(name, spec))
    parts = [VARIABLES_HEAD]
    for topic, variables in entries.items():
        parts += [f"{topic}\n{'-' * len(topic)}\n", *variables]
    return "\n".join(parts)


def render_contents() -> str:
    lines = [CONTENTS_HEAD]
    for section in yaml.safe_load((PAGES.parent / "extra-docs.yml").read_text("utf-8"))["sections"]:
        lines.append(f"\n## {section['title']}\n\n")
        for name in section["toctree"]:
            title = re.findall(r"^(\S.*)\n=+$", (PAGES / f"{name}.rst").read_text("utf-8"), re.MULTILINE)[0]
            lines.append(f"- [{title}](docsite/rst/{name}.rst)\n")
    return "".join(lines)


def main() -> int:
    renderers = {
        PAGES / "playbooks.rst": render_playbooks,
        PAGES / "variables.rst": render_variables,
        ROOT / "docs/README.md": render_contents,  # last, because it has the titles of the others
    }
    for path, render in renderers.items():
        if "--check" not in sys.argv:
            path.write_text(render(), "utf-8")
        elif path.read_text("utf-8") != render():
            print(f"{path.relative_to(ROOT)} is out of date. Run python scripts/generate/playbooks.py", file=sys.stderr)
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
