# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the page of playbooks from the table of playbooks. With --check, compare the page with it instead."""

from __future__ import annotations

import sys
import textwrap
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "collections"))

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks import options, table  # noqa: E402

PAGE = ROOT / "docs/docsite/rst/playbooks.rst"
HEAD = """\
..
  SPDX-License-Identifier: GPL-3.0-or-later

  Written by scripts/playbooks.py: change plugins/module_utils/common/playbooks.

.. _ansible_collections.eventstore.cluster.docsite.playbooks:

Playbooks
=========

Run a playbook by its full name, and pass its options with ``-e``. Add ``--check --diff`` for a dry run.

.. code-block:: console

    $ ansible-playbook eventstore.cluster.stop -i hosts.yml -e stop_cluster=orders

Every playbook takes ``-e eventstore_inventory_group=GROUP``, for a cluster that is not in the group ``eventstore``.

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

Shared options
--------------

Many playbooks take these options. The section of each playbook says which of them it takes.

{shared}"""
# An option that more playbooks take is described once, and only named in their sections.
MOST_REPETITIONS = 2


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


def render_page() -> str:
    """Return the page in reStructuredText."""
    names = sorted(table.PLAYBOOKS, key=lambda name: name != "site")  # everyone begins with it
    overview = ((f"`{name}`_", table.PLAYBOOKS[name].summary) for name in names)
    uses = Counter(option for rules in table.PLAYBOOKS.values() for option in rules.options)
    shared = sorted(option for option, count in uses.items() if count > MOST_REPETITIONS)
    contents = render_table("25 75", ("Playbook", "Purpose"), *overview)
    parts = [HEAD.format(overview=contents, shared=render_options(shared))]
    for name, rules in table.PLAYBOOKS.items():
        sentences = [
            rules.summary,
            rules.requires and f"Requires {rules.requires}.",
            rules.on_windows and "Linux only.",
            "Also for unmanaged nodes." * rules.takes_unmanaged,
        ]
        sentences += [f"Former name: ``{former}``." for former, now in table.FORMER_NAMES.items() if now == name]
        parts.append(f"{name}\n{'-' * len(name)}\n\n{textwrap.fill(' '.join(filter(None, sentences)), 160)}\n")
        own = [option for option in rules.options if option not in shared]
        if own:
            parts.append(render_options(own))
        taken = ", ".join(f"``{option}``" for option in shared if option in rules.options)
        if taken:
            parts.append(f"`Shared options`_: {taken}.\n")
    return "\n".join(parts)


def main() -> int:
    page = render_page()
    if "--check" not in sys.argv:
        PAGE.write_text(page, "utf-8")
    elif PAGE.read_text("utf-8") != page:
        print(f"{PAGE.name} differs from the table of playbooks. Run python scripts/playbooks.py", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
