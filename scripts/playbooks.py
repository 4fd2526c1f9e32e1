# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the page of playbooks from the table in README.md. With --check, compare the page with it instead."""

from __future__ import annotations

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PAGE = ROOT / "docs/docsite/rst/playbooks.rst"
HEAD = """\
..
  SPDX-License-Identifier: GPL-3.0-or-later

  Written by scripts/playbooks.py: change the table in README.md.

.. _ansible_collections.eventstore.cluster.docsite.playbooks:

Playbooks
=========

Install the collection from its repository. Then run a playbook by its full name, and pass what it requires with ``-e``:

.. code-block:: console

    $ ansible-galaxy collection install git+URL
    $ ansible-playbook eventstore.cluster.stop -i hosts.yml -e stop_cluster=orders

Each supports ``--check --diff``.

.. list-table::
   :header-rows: 1
   :widths: 25 45 30

"""


def render_page(readme: str) -> str:
    """Return the page in reStructuredText."""
    section = readme.partition("\n## Playbooks\n")[2].partition("\n## ")[0]
    lines = []
    for row in re.findall(r"^\| (.*)\|$", section, re.MULTILINE):
        for column, cell in enumerate(row.replace("`", "``").split("|")):
            lines.append(f"   {' ' if column else '*'} - {cell.strip()}".rstrip())
    return HEAD + "\n".join(lines) + "\n"


def main() -> int:
    page = render_page((ROOT / "README.md").read_text("utf-8"))
    if "--check" not in sys.argv:
        PAGE.write_text(page, "utf-8")
    elif PAGE.read_text("utf-8") != page:
        print(f"{PAGE.name} differs from README's table. Run python scripts/playbooks.py", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
