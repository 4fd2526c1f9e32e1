# SPDX-License-Identifier: GPL-3.0-or-later
"""How modules end."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.secret import MASK
from ansible_collections.eventstore.cluster.plugins.module_utils.host.module import finish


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
