# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows of test_yaml_conditions.py for secrets, users, the ban, the record of variables and the long jobs."""

from __future__ import annotations

import typing as t

Variables = dict[str, t.Any]


def scaling(platform: str = "linux", **step: object) -> Variables:
    plan = {"hosts": {"a": {"platform": platform}}}
    return {"preflight_plan": plan, "scale_step": {"left": [], "joining": ["b"], "is_done": False, **step}}


def state(name: str, **more: object) -> Variables:
    return {"services_state": name, **more}


def certified(certificates: object) -> Variables:
    return {"preflight_plan": {"hosts": {"a": {"certificates": certificates}}}}


DRY: Variables = {"ansible_check_mode": True}
IN_SITE, IN_HOOK = {"preflight_playbook": "site"}, {"preflight_playbook": ""}
USERS = [{"name": "shop"}]
USERS_SET = {"users_set": {"changes": ["shop: created"], "default_passwords": ["ops"]}}
PASSED = {"__preflight_passed": {"at": {"a": "noon"}}}

TABLES: dict[tuple[str, ...], tuple[list[Variables], list[Variables]]] = {
    # Secrets
    ("services/remove", "certificates.find_secrets"): ([{}], [{"services_kept": ["config"]}]),
    ("services/remove_secrets", "es_config", "loop", "== ['key']"): (
        [{"__services_secrets": {"removable": ["key"], "kept": ["other"]}}],
        [{"__services_secrets": {"removable": [], "kept": ["key"]}}],
    ),
    **{
        row: ([certified({"directory": "/etc"})], [certified(None)])
        for row in (("site", "deploy.install_certificates"), ("certificates/main", "certificates.install"))
    },
    ("site", "deploy.prepare_files"): ([{}, DRY], []),
    ("site", "deploy.prepare_files", "starts"): ([{}], []),
    ("services/write", "deploy.prepare_files", "starts"): ([], [{}]),
    **{(name, "certificates.check"): ([scaling()], []) for name in ("scale", "replace", "renew_certificates")},
    **{(name, "requirements.check", "preflight_certificates"): ([{}], []) for name in ("site", "rolling_upgrade")},
    # The ban. Also a run with no step left must set it: the one before may have lacked the address.
    **{
        (name, "bans.shut_out"): (
            [
                scaling(),
                scaling(joining=["a"]),
                scaling(joining=[], is_done=True),
                scaling(left=["b"]),
                scaling() | DRY,
                scaling("windows"),  # which refuses
            ],
            [scaling(left=["a"])],
        )
        for name in ("scale", "replace")
    },
    # Users
    ("users", "es_user", "users", f"== {USERS}"): ([{"eventstore_users": USERS}], [{}]),
    ("users", "users.conclude", "default_passwords", "== ['ops']"): ([USERS_SET], []),
    ("users", "users.conclude", "changes", "== ['shop: created']"): ([USERS_SET], []),
    ("services/main", "access.finish_deployment"): ([{}, IN_HOOK], [IN_SITE]),
    ("services/main", "access.finish_deployment", "only_first"): ([], [{}]),
    **{
        (f"services/{entry}", "access.finish_deployment", *argument): (
            [state("started"), state("restarted")],
            [] if argument else [state("stopped")],
        )
        for entry in ("state", "turn")
        for argument in ((), ("only_first",))
    },
    **{("restore", step): ([{}], []) for step in ("access.finish_restore", "access.store_login")},
    ("site", "deploy_services.conclude"): ([{}, DRY], []),
    ("site", "Wait until the cluster is healthy", "try_default_password"): ([{}], []),
    # The record of variables, which the inspection of a host compares with the run.
    ("services/state", "preflight.inspect"): (
        [state("started"), state("restarted"), state("restarted", preflight_look={})],
        [state("stopped"), state("started", preflight_look={})],
    ),
    ("services/state", "preflight.inspect", "preflight_restarts"): ([state("restarted")], [state("started")]),
    ("preflight/require", "include_tasks own_play"): (
        [{}, IN_HOOK, PASSED | {"preflight_plan": {"made_at": "later"}}],
        [IN_SITE, PASSED | {"preflight_plan": {"made_at": "noon"}}],
    ),
    # Long jobs
    ("migrate", "Take the steps of the rollback"): (
        [{"__migrate_review": {"needs_rollback": True}}],
        [{"__migrate_review": {"needs_rollback": False}}],
    ),
    ("tasks/scale_step", "include_tasks job"): ([scaling(converts=True)], [scaling(converts=False)]),
    ("tasks/promote_run", "include_tasks promote_prepare"): (
        [{"promotion": {"prepares": True}}],
        [{"promotion": {"prepares": False}}],
    ),
}
