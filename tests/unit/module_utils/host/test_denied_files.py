# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the account of a service can read its configuration."""

from __future__ import annotations

import os
import pwd
import tempfile

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.accounts import is_denied


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another account")
def test_a_private_file_is_denied_until_it_has_the_group_of_the_account() -> None:
    with tempfile.NamedTemporaryFile(dir="/tmp") as file:
        os.chmod(file.name, 0o640)
        assert is_denied(file.name, "nobody", None)
        assert not is_denied(file.name, "nobody", "root")
        os.chown(file.name, 0, pwd.getpwnam("nobody").pw_gid)
        assert not is_denied(file.name, "nobody", None)
