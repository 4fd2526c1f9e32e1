# SPDX-License-Identifier: GPL-3.0-or-later
"""This plugin lets Ansible's loader of collections use __pycache__, which halves the time of a play in a test.

Without it, each worker compiles the files of the collection that it imports.
"""

from __future__ import annotations

import importlib.machinery
import os
import sys
import typing as t

from ansible.plugins.callback import CallbackBase
from ansible.utils.collection_loader._collection_finder import _AnsibleCollectionPkgLoaderBase


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "compiled"

    def v2_playbook_on_start(self, _playbook: object) -> None:
        sys.dont_write_bytecode = False
        compile_source = _AnsibleCollectionPkgLoaderBase.get_code

        def get_code(loader: t.Any, name: str) -> t.Any:
            path = loader.get_filename(name)
            if path and path.endswith(".py") and os.path.isfile(path):
                return importlib.machinery.SourceFileLoader(name, path).get_code(name)
            return compile_source(loader, name)

        loader_class = _AnsibleCollectionPkgLoaderBase
        loader_class.get_code = get_code  # type: ignore[method-assign,assignment]  # Ansible has no hook for this
