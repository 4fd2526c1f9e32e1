# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests of modules share."""

from __future__ import annotations

import contextlib
import io
import json
import os
import resource
import shutil
import signal
import sys
import typing as t

import pytest
from ansible.module_utils import basic
from ansible.module_utils.common import warnings as ansible_warnings
from hypothesis import HealthCheck, settings

from tests.support.plugin_files import import_plugin

try:
    from ansible.module_utils import _internal
except ImportError:  # before ansible-core 2.19
    _internal = None

# Some computers forbid compiled files to all programs. Without them a third of the time of a play is compilation.
sys.dont_write_bytecode = False
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
# With it, Python reads a module from a pipe one byte at a time.
os.environ.pop("PYTHONUNBUFFERED", None)
# For each play of a test, unless it drops Ansible's variables.
os.environ["ANSIBLE_CALLBACK_PLUGINS"] = os.path.join(os.path.dirname(__file__), "doubles", "callback_plugins")
# Under nohup, the programs that tests start would ignore SIGHUP too. They do not inherit a handler.
if signal.getsignal(signal.SIGHUP) == signal.SIG_IGN:
    signal.signal(signal.SIGHUP, lambda _number, _frame: None)
# A login usually has 1024, about which the playbooks print a note.
_open_files, _most_open_files = resource.getrlimit(resource.RLIMIT_NOFILE)
resource.setrlimit(resource.RLIMIT_NOFILE, (min(max(_open_files, 4096), _most_open_files), _most_open_files))

# A computer that does other things meanwhile is no defect of the code.
settings.register_profile(
    "patient", derandomize=True, deadline=None, max_examples=50, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("patient")

pytest.register_assert_rewrite("tests.support.lab_site")  # so that its failures show what differs


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session: pytest.Session, exitstatus: int) -> None:
    """Remove the files of a run that has passed.

    pytest's own tmp_path_retention_policy would remove them while a test's patches of ``os`` are still in place, and
    would give the same path to the next test.
    """
    if exitstatus == pytest.ExitCode.OK and not session.config.option.basetemp:
        shutil.rmtree(session.config._tmp_path_factory.getbasetemp(), ignore_errors=True)


def pytest_make_parametrize_id(val: object, argname: str) -> str | None:
    """Keep long values out of the names of tests. Some are random, and all workers must collect the same names."""
    return argname if isinstance(val, (str, bytes)) and len(val) > 100 else None


@pytest.fixture(autouse=os.stat("/").st_uid != 0, scope="session")
def _recognize_root() -> t.Iterator[None]:
    """In the user namespace of scripts/apart, root's directories seem to be nobody's, so no link would be followed."""
    from ansible_collections.eventstore.cluster.plugins.module_utils.host.files.directories import Others

    root, may_have_made = os.stat("/").st_uid, Others.may_have_made
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Others, "may_have_made", lambda others, file: file.st_uid != root and may_have_made(others, file))
        yield


@pytest.fixture(autouse=os.geteuid() != 0, scope="session")
def _share_network() -> t.Iterator[None]:
    """Only root can give a temporary node a private network. The tests of that are skipped for others."""
    from ansible_collections.eventstore.cluster.plugins.module_utils.host import confinement

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(confinement, "enter_private_network", contextlib.nullcontext)
        yield


class RunModule(t.Protocol):
    def __call__(
        self, name: str, args: dict[str, t.Any], *, check: bool = False, diff: bool = False
    ) -> dict[str, t.Any]:
        """Run a module."""


@contextlib.contextmanager
def _module_args(args: dict[str, t.Any]) -> t.Iterator[None]:
    try:
        from ansible.module_utils.testing import patch_module_args
    except ImportError:  # older ansible-core
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(basic, "_ANSIBLE_ARGS", json.dumps({"ANSIBLE_MODULE_ARGS": args}).encode())
            yield
    else:
        with patch_module_args(args):
            yield


@pytest.fixture
def module_args() -> t.Callable[[dict[str, t.Any]], t.ContextManager[None]]:
    """``with module_args({...}):`` an AnsibleModule that is made here has these arguments."""
    return _module_args


@pytest.fixture
def run_module(tmp_path, monkeypatch) -> RunModule:
    """Run the real ``main()`` of a module of the collection in this process and return the JSON that it prints.

    ``run_module("es_config", {...}, check=True, diff=True)``; what failed has ``failed`` and ``msg``.
    """

    def run(name: str, args: dict[str, t.Any], *, check: bool = False, diff: bool = False) -> dict[str, t.Any]:
        internal = {"_ansible_check_mode": check, "_ansible_diff": diff, "_ansible_remote_tmp": str(tmp_path)}
        # Warnings belong to a process, which is one module run everywhere but here.
        ansible_warnings._global_warnings.clear()
        ansible_warnings._global_deprecations.clear()
        output = io.StringIO()
        # Once a test has imported the controller's half, ansible-core 2.19 takes this process for the controller
        # and shows the warnings of modules itself.
        if hasattr(_internal, "is_controller"):
            monkeypatch.setattr(_internal, "is_controller", False)
        with _module_args({**args, **internal}), contextlib.redirect_stdout(output), pytest.raises(SystemExit) as end:
            import_plugin("modules", name).main()
        result = json.loads(output.getvalue())
        result.pop("_ansible_new_secrets", None)  # for the controller alone, which masks them (ansible-core 2.22)
        if end.value.code:
            result["failed"] = True
        if "warnings" in result:  # texts before ansible-core 2.19
            warnings = result["warnings"]
            result["warnings"] = [each if isinstance(each, str) else each["event"]["msg"] for each in warnings]
        return result

    return run
