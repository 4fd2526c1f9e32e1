# SPDX-License-Identifier: GPL-3.0-or-later
"""How modules end."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.eventstore.cluster.plugins.module_utils.common.secret import MASK
from ansible_collections.eventstore.cluster.plugins.module_utils.host.module import finish, get_tmpdir


@pytest.mark.parametrize(("configured", "warns"), [("~/.ansible/tmp", False), ("$HOME/shared", True)])
def test_a_new_temporary_directory_in_the_home_causes_no_warning(configured, warns, tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    module = AnsibleModule.__new__(AnsibleModule)
    vars(module).update(_tmpdir=None, _remote_tmp=configured, _keep_remote_files=True, warn=MagicMock())
    assert get_tmpdir(module).startswith(f"{tmp_path}/")
    assert module.warn.called is warns


def test_warnings_are_no_part_of_the_result_and_have_no_secrets():
    module = MagicMock(no_log_values={"changeit"})
    finish(module, lambda: {"changed": True, "warnings": ["changeit was refused"]})
    module.warn.assert_called_once_with(f"{MASK} was refused")
    module.exit_json.assert_called_once_with(changed=True)


@pytest.mark.parametrize(("uid", "codes"), [(1000, ["not-root"]), (0, None)])
def test_a_denied_permission_points_to_become_unless_the_module_is_root(uid, codes, monkeypatch):
    monkeypatch.setattr("os.geteuid", lambda: uid)
    module = MagicMock(fail_json=MagicMock(side_effect=SystemExit))
    with pytest.raises(SystemExit):
        finish(module, MagicMock(side_effect=PermissionError(13, "Permission denied", "/etc/eventstore")))
    failure = module.fail_json.call_args.kwargs
    assert failure["msg"].startswith("/etc/eventstore: Permission denied")
    assert (failure.get("codes"), "--become" in failure["msg"]) == (codes, bool(codes))
