# SPDX-License-Identifier: GPL-3.0-or-later
"""A request replaces a whole ACL or all settings of a subscription, so it must repeat what the entry leaves out."""

from __future__ import annotations

import json
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import definitions
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.streams import DefaultAcl, Subscription
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError

PATH = "/subscriptions/orders/billing"
STORED = {"startFrom": 0, "maxRetryCount": 3, "maxSubscriberCount": 5}
OPEN = {right: ["$all"] for right in ("$r", "$w", "$d", "$mr", "$mw")}


def plan(wanted: definitions.Definition, answers: dict[str, t.Any], **facts: object) -> list[t.Any]:
    facts = {"version": "26.1.0", "has_users": True, "new_names": ["new"], **facts}
    leader: t.Any = SimpleNamespace(
        ask=lambda path: answers.get(path.partition("?")[0]), has=lambda _feature: True, **facts
    )
    return [change for step in definitions.prepare(leader, [wanted]) for change in step.changes]


def make_page(data: object) -> dict[str, object]:
    return {"entries": [{"data": data}, {"data": {"$userStreamAcl": {"$w": "outdated"}}}]}


def subscribe(**entry: object) -> Subscription:
    return Subscription({"stream": "orders", "group": "billing", **entry})


@pytest.mark.parametrize("encode", [json.dumps, dict])
def test_an_acl_keeps_the_rights_that_the_entry_leaves_out(encode: t.Callable[[t.Any], object]) -> None:
    answers = {"/streams/$settings": make_page(encode({"$userStreamAcl": {"$r": ["b", "a"], "$w": "c", "$mw": []}}))}
    assert plan(DefaultAcl({"user_streams": {"read": ["a", "b"]}}), answers) == []
    (change,) = plan(DefaultAcl({"user_streams": {"read": None, "write": ["c"], "delete": []}}), answers)
    assert change.text == "user_streams.delete"
    assert change.body[0]["data"] == {
        "$userStreamAcl": {**OPEN, "$r": ["a", "b"], "$w": ["c"], "$d": [], "$mw": []},
        "$systemStreamAcl": {right: ["$admins"] for right in OPEN},
    }


@pytest.mark.parametrize(
    ("stored", "rights", "expected"),
    [
        ({}, {"write": ["shop"]}, ["shop"]),
        ({}, {"write": ["shop"], "delete": []}, []),
        ({}, {"read": ["audit", "shop"], "write": ["billing", "shop"]}, ["shop"]),
        ({}, {"delete": [], "write_metadata": ["$all"]}, ["$all"]),
        ({}, {"read_metadata": []}, ["$all"]),
        ({"$d": []}, {"write": ["shop"]}, []),
        ({"$mw": ["billing"]}, {"write": ["shop"]}, []),
        ({"$mw": ["$admins", "shop"]}, {"write": ["shop"]}, ["$admins", "shop"]),
    ],
)
def test_metadata_are_left_to_those_who_have_all_other_rights(stored, rights, expected: list[str]) -> None:
    acl = DefaultAcl({"user_streams": rights})
    (change,) = plan(acl, {"/streams/$settings": make_page({"$userStreamAcl": stored})})
    assert change.body[0]["data"]["$userStreamAcl"]["$mw"] == expected
    assert plan(acl, {"/streams/$settings": make_page(change.body[0]["data"])}) == []


def test_an_unreadable_acl_is_the_default_one() -> None:
    for page in (None, {"entries": []}, make_page("{"), make_page("[]")):
        assert plan(DefaultAcl({"user_streams": {"write": ["$all"]}}), {"/streams/$settings": page}) == []


def test_insecure_nodes_get_no_acl() -> None:
    with pytest.raises(ConfigError, match="enforce no ACL"):
        plan(DefaultAcl({}), {}, has_users=False)


@pytest.mark.parametrize(
    ("rights", "version", "policy", "words"),
    [
        ({"read": ["ann", "staff", "new"], "write_metadata": ["ann"]}, "24.10.0", "acl", ""),
        ({"read": ["ann", "typo"], "write_metadata": []}, "24.10.0", "acl", "has typo,"),
        ({}, "24.10.0", "streampolicy", "enforce no ACL"),
        ({}, "23.10.0", "streampolicy", ""),
    ],
)
def test_an_acl_that_does_not_protect_is_warned_of(rights, version: str, policy: str, words: str) -> None:
    wanted = DefaultAcl({"user_streams": rights})
    answers = {
        "/users/": {"data": [{"loginName": "ann"}, {"loginName": "bob", "groups": ["staff"]}]},
        "/streams/$authorization-policy-settings": make_page({"streamAccessPolicyType": policy}),
    }
    plan(wanted, answers, version=version)
    assert [words in warning for warning in wanted.warnings] == [True] * bool(words)


@pytest.mark.parametrize(
    ("entry", "stored", "version", "sent"),
    [
        ({"state": "absent"}, STORED, "26.1.0", ("DELETE", PATH, None)),
        ({"state": "absent"}, None, "26.1.0", None),
        ({}, None, "26.1.0", ("PUT", PATH, {})),
        ({"max_retry_count": 3, "buffer_size": None, "resolve_linktos": False}, STORED, "26.1.0", None),
        ({"max_retry_count": None}, STORED, "26.1.0", None),
        ({"max_retry_count": 0}, STORED, "26.1.0", ("POST", PATH, {**STORED, "maxRetryCount": 0})),
        ({"buffer_size": 21}, STORED, "5.0.11", ("POST", PATH, {**STORED, "bufferSize": 21})),
        ({"message_timeout_milliseconds": 2**31 - 1}, {"messageTimeoutMilliseconds": -(2**31)}, "26.1.0", None),
        ({"named_consumer_strategy": "Pinned"}, {"namedConsumerStrategy": "Pinned"}, "26.1.0", None),
    ],
)
def test_a_subscription_is_deleted_only_on_request_and_keeps_its_other_settings(entry, stored, version, sent) -> None:
    wanted = subscribe(**entry)
    changes = plan(wanted, {f"{PATH}/info": stored and {"config": stored}}, version=version)
    assert [change[:3] for change in changes] == [sent] * bool(sent)
    assert bool(wanted.warnings) == (not entry)


def test_a_new_subscription_that_relies_on_no_surprising_default_has_no_warning() -> None:
    wanted = subscribe(start_from=-1, max_subscriber_count=0, message_timeout_milliseconds=1)
    assert (len(plan(wanted, {})), wanted.warnings) == (1, [])


@pytest.mark.parametrize(
    ("entry", "version", "words"),
    [
        ({"stream": "$all"}, "26.1.0", "gRPC only"),
        ({"group": "a%2Fb", "state": "absent"}, "26.1.0", "another name"),
        ({"max_retry_count": -1}, "26.1.0", "0 or more"),
        ({"buffer_size": 20}, "26.1.0", "has to be larger"),
        ({"max_retry_count": 0}, "5.0.11", "do not accept 0"),
        ({"max_retry_count": 1}, "3.4.0", "would set it to 10"),
    ],
)
def test_a_request_that_nodes_would_take_for_another_is_refused(entry, version: str, words: str) -> None:
    with pytest.raises(ConfigError, match=words):
        plan(subscribe(**entry), {f"{PATH}/info": {"config": STORED}}, version=version)
