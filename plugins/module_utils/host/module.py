# SPDX-License-Identifier: GPL-3.0-or-later
"""The edge that modules share."""

from __future__ import annotations

import contextlib
import importlib.util
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule, missing_required_lib

from ..common import explanations, secret
from ..common.errors import EventStoreError
from .payload import skip_last_collection

try:
    from ansible.module_utils.secrets import register_secrets
except ImportError:  # ansible-core up to 2.21; later ones ignore no_log_values, and mask what is registered
    register_secrets = None  # type: ignore[assignment]


class DiscreetModule(AnsibleModule):
    """A module that neither logs nor returns the secrets among its arguments.

    Values that are too common to be masked everywhere, as no_log does, are masked where the arguments are shown.
    """

    written: t.Collection[str] = ()  # the options that the task itself has

    def _load_params(self) -> None:
        super()._load_params()
        self.written = {name for name, value in self.params.items() if value is not None}

    def secrets(self) -> set[str]:
        """Return the values that are masked wherever they turn up."""
        return secret.collect_task_secrets(self.params)

    def hide(self, values: t.Iterable[str]) -> None:
        """Mask these values in the log and in the result."""
        found = set(values)
        self.no_log_values.update(found)
        if register_secrets is not None:
            register_secrets(found)

    def _log_invocation(self) -> None:
        self.hide(self.secrets())
        given, self.params = self.params, secret.mask_task_arguments(self.params)
        try:
            super()._log_invocation()
        finally:
            self.params = given

    def _return_formatted(self, kwargs: dict[str, t.Any]) -> None:
        # ansible-core 2.22 would print the secrets for the controller to mask, where sudo can record them.
        if tracker := getattr(self, "_new_secrets", None):
            tracker.flush()
        kwargs.setdefault("invocation", {"module_args": secret.mask_task_arguments(self.params)})
        super()._return_formatted(secret.redact_secrets(kwargs, self.no_log_values))


def get_tmpdir(module: AnsibleModule) -> str:
    """Return the module's temporary directory, without a warning on a new host.

    With pipelining, nothing has created ~/.ansible/tmp yet. Ansible would create it, and warn that other accounts
    cannot use it, which does not matter in an account's own home.
    """
    configured = getattr(module, "_remote_tmp", None)  # Ansible has no public name for it
    if isinstance(configured, str) and configured.startswith("~/") and not getattr(module, "_tmpdir", None):
        with contextlib.suppress(OSError):  # Ansible then falls back on the system's directory
            os.makedirs(os.path.expanduser(os.path.expandvars(configured)), mode=0o700, exist_ok=True)
    return str(module.tmpdir)


def finish(module: AnsibleModule, work: t.Callable[[], dict[str, t.Any]], **progress: t.Any) -> None:
    """End the module with the result of ``work``, or with its error. The result may have a list ``warnings``.

    ``progress``: containers that ``work`` fills, which are returned with an error. With -v, the explanations of
    ``work`` are returned in both cases.
    """
    skip_last_collection()
    lines: list[str] = []

    def keep_if_verbose(line: str) -> None:
        if getattr(module, "_verbosity", 0):
            lines.append(line)

    try:
        with explanations.report_to(keep_if_verbose):
            result = work()
    except EventStoreError as error:
        module.fail_json(**error.facts(), **progress, **explanations.build_result(lines))
    except OSError as error:
        text = ": ".join(filter(None, (str(error.filename or ""), error.strerror or str(error))))
        failure: dict[str, t.Any] = {"msg": text}
        if isinstance(error, PermissionError) and os.geteuid() != 0:
            hint = "The task does not run as root. Run the playbook with --become, or set ansible_become: true"
            failure = EventStoreError(text, hint=hint, codes=["not-root"]).facts()
        module.fail_json(**failure, **progress, **explanations.build_result(lines))
    for warning in result.pop("warnings", ()):  # as a part of the result they are deprecated
        module.warn(secret.redact_secrets(warning, module.no_log_values))
    module.exit_json(**result, **explanations.build_result(lines))


def require_yaml(module: AnsibleModule) -> None:
    """End the module where Python has no PyYAML."""
    if importlib.util.find_spec("yaml") is None:
        module.fail_json(msg=missing_required_lib("PyYAML"))
