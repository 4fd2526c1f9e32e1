# SPDX-License-Identifier: GPL-3.0-or-later
"""A record has no checksum, so every field that can be checked is checked before a log is cut or trusted."""

from __future__ import annotations

import struct

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import records

POSITION = 5000
END_OF_9999 = 3_652_059 * 86400 * 10**7 - 1


def frame(body: bytes) -> bytes:
    return struct.pack("<i", len(body)) + body + struct.pack("<i", len(body))


def encode_name(name: bytes) -> bytes:
    return bytes([len(name)] if len(name) < 128 else [len(name) % 128 + 128, len(name) // 128]) + name


def encode_prepare(
    stream: bytes = b"s",
    data: bytes = b"{}",
    metadata: bytes = b"",
    *,
    kind: bytes = b"Noted",
    flags: int = 0x27,
    time: int = 1,
    transaction: int = POSITION,
) -> bytes:
    """Encode the event at offset 3 of a write, which expects version 6 of its stream."""
    body = struct.pack("<BBqHqiq", 0, 1, POSITION, flags, transaction, 3, 6) + encode_name(stream)
    body += struct.pack("<32xq", time) + encode_name(kind)
    return frame(body + struct.pack("<i", len(data)) + data + struct.pack("<i", len(metadata)) + metadata)


def encode_commit(*, time: int = 1, transaction: int = POSITION) -> bytes:
    return frame(struct.pack("<BBqqq24xq", 1, 1, POSITION, transaction, 7, time))


def encode_epoch(data: bytes = b'{"epochId": "a"}') -> bytes:
    return frame(struct.pack("<BBqqBB8xi", 2, 0, POSITION, 1, 1, 2, len(data)) + data)


def overwrite(record: bytes, at: int, form: str, *values: int) -> bytes:
    changed = bytearray(record)
    struct.pack_into(form, changed, at, *values)
    return bytes(changed)


def parse(record: bytes) -> records.Record:
    return records.parse_record(record, 0, len(record))


@pytest.mark.parametrize("length", [127, 128, 16383])
def test_names_of_any_length_are_read_with_what_follows_them(length: int) -> None:
    fields = b"s" * length, b"data", b"metadata", b"t" * length
    event = parse(encode_prepare(*fields[:3], kind=fields[3]))
    assert (event.stream, event.data, event.metadata, event.type) == fields


def test_an_event_has_its_number_only_once_it_is_committed() -> None:
    assert [parse(each).number for each in (encode_prepare(), encode_prepare(flags=1), encode_commit())] == [7, 3, 7]


def test_a_length_must_be_one_that_a_server_writes() -> None:
    assert [records.read_length(struct.pack("<i", body), 0) for body in (10, 2**24)] == [18, 2**24 + 8]
    for block in (struct.pack("<i", 9), struct.pack("<i", 2**24 + 1), b"\x40\0\0"):
        with pytest.raises(FormatError):
            records.read_length(block, 0)


def test_a_time_must_be_a_date_and_a_transaction_cannot_begin_after_its_record() -> None:
    for encode in (encode_prepare, encode_commit):
        for time, transaction in ((0, 0), (END_OF_9999, POSITION)):
            record = parse(encode(time=time, transaction=transaction))
            assert (record.time, record.transaction) == (time, transaction)
        for time, transaction in ((-1, 0), (END_OF_9999 + 1, 0), (0, -1), (0, POSITION + 1)):
            with pytest.raises(FormatError, match="impossible"):
                parse(encode(time=time, transaction=transaction))


WRONG_LENGTHS = {
    "end of a prepare": overwrite(encode_prepare(), -4, "<i", 0),
    "metadata": overwrite(encode_prepare(), -8, "<i", 1),
    "data beyond the record": overwrite(encode_prepare(), -14, "<i", 999),
    # The sum of the lengths is right in these three.
    "negative data": overwrite(encode_prepare(data=b""), -16, "<ii", 8, -8),
    "negative metadata": overwrite(encode_prepare(data=b""), -12, "<i", 8) + struct.pack("<ii", -8, 0),
    "negative data of an epoch": frame(encode_epoch()[4:28]) + struct.pack("<i", -8),
    "end of a commit": overwrite(encode_commit(), -4, "<i", 0),
    "short commit": frame(encode_commit()[4:20]),
    "short epoch": frame(encode_epoch()[4:20]),
    "data of an epoch": overwrite(encode_epoch(bytes(8)), 32, "<ii", 0, 40),
}


@pytest.mark.parametrize("damage", WRONG_LENGTHS)
def test_lengths_that_disagree_are_corruption(damage: str) -> None:
    block = WRONG_LENGTHS[damage]
    with pytest.raises(FormatError, match="lengths"):
        records.parse_record(block, 0, records.read_length(block, 0))


@pytest.mark.parametrize(("at", "said"), [(4, "kind 3"), (5, "version 3"), (22, "type 3"), (23, "form 3")])
def test_a_record_of_an_unknown_format_is_not_taken_for_an_epoch(at: int, said: str) -> None:
    with pytest.raises(FormatError, match=said):
        parse(overwrite(encode_epoch(), at, "B", 3))


def test_an_epoch_needs_its_own_kind_of_record_an_id_and_numbers() -> None:
    assert records.parse_epoch(parse(encode_epoch())) == (POSITION, 0, "a", 1, 0)
    texts = b"[]", b"{}", b'{"epochId": "a", "epochNumber": "1"}', b'{"epochId": "a", "prevEpochPosition": null}'
    for record in map(parse, (encode_prepare(data=b'{"epochId": "a"}'), *map(encode_epoch, texts))):
        with pytest.raises(FormatError):
            records.parse_epoch(record)


def test_the_metadata_of_a_clients_stream_count_as_written_by_a_client() -> None:
    names = b"order", b"$$order", b"$ce-order", b"$$$ce-order"
    assert [records.is_generated(parse(encode_prepare(name))) for name in names] == [False, False, True, True]
