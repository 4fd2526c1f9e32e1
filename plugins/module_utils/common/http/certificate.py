# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the fields of a certificate from its DER form, to tell why it is not trusted and when it expires.

Python gives the fields of a trusted certificate only, and managed hosts have no library that reads the others. Nothing
is verified here: that is OpenSSL's work. The layout is that of RFC 5280, section 4.1.
"""

from __future__ import annotations

import base64
import binascii
import contextlib
import ipaddress
import re
import typing as t
from datetime import datetime

from ..errors import FormatError
from ..times import format_iso
from ..untrusted_input import make_printable
from . import tls

# From 30 days on the servers warn, in their log alone; see CertificateExpiryMonitor of 20.10 to 26.1.
ENDS_SOON_S = 30 * 24 * 3600
ENDS_NOW_S = 7 * 24 * 3600
MAX_BYTES = 64 * 1024
MAX_NAMES = 100
MAX_TEXT = 253

_BLOCK = re.compile("-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----\n?")
_SEQUENCE, _BIT_STRING, _OCTETS, _UTC_TIME, _LONG_TIME = 0x30, 0x03, 0x04, 0x17, 0x18
_VERSION, _EXTENSIONS, _DNS_NAME, _IP_ADDRESS = 0xA0, 0xA3, 0x82, 0x87
_ALTERNATIVE_NAMES = b"\x55\x1d\x11"  # 2.5.29.17
_KEY_USAGE, _PURPOSES = b"\x55\x1d\x0f", b"\x55\x1d\x25"  # 2.5.29.15, 2.5.29.37
_ISSUER_KEY, _KEY_IDENTIFIER = b"\x55\x1d\x23", 0x80  # 2.5.29.35, and its first field
_RSA = b"\x2a\x86\x48\x86\xf7\x0d\x01\x01"  # 1.2.840.113549.1.1
_COMMON_NAME = b"\x55\x04\x03"
_ATTRIBUTES = {_COMMON_NAME: "CN", b"\x55\x04\x06": "C", b"\x55\x04\x0a": "O", b"\x55\x04\x0b": "OU"}
# What a certificate may be used for, in the words of RFC 5280: bits of the key usage, and extended key usages.
_BITS = {0x80: "digitalSignature", 0x20: "keyEncipherment", 0x08: "keyAgreement"}
_PURPOSE = b"\x2b\x06\x01\x05\x05\x07\x03"  # 1.3.6.1.5.5.7.3
_KNOWN_PURPOSES = {_PURPOSE + b"\x01": "serverAuth", _PURPOSE + b"\x02": "clientAuth"}
_ENCODINGS = {0x0C: "utf-8", 0x1E: "utf-16-be"}  # the other kinds of text are ASCII, or close to it


def ends_soon(left_s: float, lifetime_s: float) -> bool:
    """Tell whether a certificate is due for renewal. certbot and step renew when a third of its lifetime is left."""
    return left_s < min(ENDS_SOON_S, lifetime_s / 3)


def ends_now(left_s: float, lifetime_s: float) -> bool:
    """Tell whether the renewal of a certificate is overdue."""
    return left_s < min(ENDS_NOW_S, lifetime_s / 10)


def format_time_left(left_s: float) -> str:
    """Return whole days, or hours in the last two days: some certificates last only one."""
    hours = left_s / 3600
    return f"{int(hours // 24)} days" if hours >= 48 else f"{hours:.1f} hours"


class CertificateFacts(t.TypedDict):
    """A certificate as modules return it."""

    subject: str
    names: list[str]
    not_before: str
    not_after: str
    thumbprint: str
    usages: list[str]


class Certificate(t.NamedTuple):
    """A certificate. ``names``: its DNS names and addresses; ``begins``, ``ends``: validity, in seconds since 1970.

    ``thumbprint``: as the servers log it, the SHA-1 of the whole in capitals. ``usages``: those of a node that it is
    for; without extended key usages, it is for any. ``is_root``: its issuer is its subject, which is the servers' test.
    """

    subject: str
    names: tuple[str, ...]
    begins: int
    ends: int
    thumbprint: str = ""
    usages: tuple[str, ...] = ()
    common_names: tuple[str, ...] = ()
    is_root: bool = False
    has_rsa_key: bool = False
    issuer: str = ""
    issuer_key: bytes = b""  # the identifier of the key that has signed it, if it names one

    @property
    def lifetime_s(self) -> int:
        return self.ends - self.begins

    @property
    def common_name(self) -> str:
        """The common name; empty unless there is exactly one."""
        return self.common_names[0] if len(self.common_names) == 1 else ""

    def facts(self) -> CertificateFacts:
        return {
            "subject": self.subject,
            "names": list(self.names),
            "not_before": format_iso(self.begins),
            "not_after": format_iso(self.ends),
            "thumbprint": self.thumbprint,
            "usages": list(self.usages),
        }

    def __str__(self) -> str:
        names = f", for {', '.join(self.names[:10])}" if self.names else ", without alternative names"
        times = f"from {format_iso(self.begins)} to {format_iso(self.ends)}"
        return f"certificate {self.subject or 'without a subject'}{names}, {times}"


class _Element(t.NamedTuple):
    tag: int
    content: bytes


def parse(der: bytes) -> Certificate:
    """Read one certificate; FormatError if it is none."""
    if len(der) > MAX_BYTES:
        raise FormatError(f"a certificate of {len(der)} bytes, more than {MAX_BYTES}")
    whole = _read_first(der, _SEQUENCE)
    signed = _split_elements(_split_elements(whole)[0].content)
    fields = signed[1:] if signed and signed[0].tag == _VERSION else signed
    if len(fields) < 6:
        raise FormatError(f"a certificate of {len(fields)} fields")
    _serial, _algorithm, issuer, validity, subject, key, *rest = fields
    times = _split_elements(validity.content)
    if len(times) != 2:
        raise FormatError("a certificate without two times")
    begins, ends = map(_parse_time, times)
    extensions = dict(_read_extensions(rest))
    names = tuple(_read_names(extensions)) if _ALTERNATIVE_NAMES in extensions else ()
    attributes, of_issuer = _read_attributes(subject.content), _read_attributes(issuer.content)
    key_algorithm = _split_elements(_read_first(key.content, _SEQUENCE))[0]
    return Certificate(
        _format_subject(attributes),
        names,
        begins,
        ends,
        tls.compute_thumbprint(der),
        tuple(_read_usages(extensions)),
        common_names=tuple(text for kind, text in attributes if kind == _COMMON_NAME),
        is_root=attributes == of_issuer,
        issuer=_format_subject(of_issuer),
        issuer_key=_read_issuer_key(extensions),
        has_rsa_key=key_algorithm.content.startswith(_RSA),
    )


def read(der: bytes) -> Certificate | None:
    """Read the certificate that a server has presented; None if there is none, or it is malformed."""
    with contextlib.suppress(FormatError):
        return parse(der)
    return None


def describe_presented(der: bytes) -> str:
    """Describe the certificate that a server has presented, to be appended to a sentence; empty without one."""
    found = read(der)
    return f"; it shows the {found}" if found else ""


def parse_pem_blocks(text: str) -> dict[str, Certificate]:
    """Map each PEM block of a string to its certificate, in their order; everything else is ignored."""
    try:
        return {found[0]: parse(base64.b64decode(found[1])) for found in _BLOCK.finditer(text)}
    except binascii.Error as error:
        raise FormatError(f"a certificate that is not base64: {error}") from None


def _read_first(data: bytes, tag: int) -> bytes:
    """Return the content of the first element, which must have this tag."""
    found = _split_elements(data)
    if not found or found[0].tag != tag:
        raise FormatError(f"not DER: expected an element of kind {tag:#x}")
    return found[0].content


def _split_elements(data: bytes) -> list[_Element]:
    """Split ``data`` into its top-level DER elements; raise FormatError if they do not fill it."""
    found, position = [], 0
    while position < len(data):
        if position + 2 > len(data):
            raise FormatError("not DER: it is cut off")
        tag, length = data[position], data[position + 1]
        position += 2
        if length & 0x80:
            size = length & 0x7F
            if not 1 <= size <= 3:  # more would be longer than MAX_BYTES, none is BER
                raise FormatError("not DER: the length of an element")
            length = int.from_bytes(data[position : position + size], "big")
            position += size
        if position + length > len(data):
            raise FormatError("not DER: an element is longer than what is around it")
        found.append(_Element(tag, data[position : position + length]))
        position += length
    if not found:
        raise FormatError("not DER: expected an element, got nothing")
    return found


def _parse_time(time: _Element) -> int:
    text = time.content.decode("ascii", "replace")
    if time.tag == _UTC_TIME:
        text = ("20" if text[:2] < "50" else "19") + text
    elif time.tag != _LONG_TIME:
        raise FormatError("a certificate's time is not of a time type")
    try:
        return int(datetime.strptime(f"{text}+0000", "%Y%m%d%H%M%SZ%z").timestamp())
    except ValueError:
        raise FormatError(f"a certificate's time is {make_printable(text, 20)!r}") from None


def _read_attributes(name: bytes) -> list[tuple[bytes, str]]:
    """Return the OID and the text of each attribute of a subject or an issuer."""
    if not name:
        return []
    attributes = []
    for relative in _split_elements(name):
        for pair in _split_elements(relative.content):
            kind, value, *_rest = [*_split_elements(pair.content), _Element(0, b"")]
            text = value.content.decode(_ENCODINGS.get(value.tag, "latin-1"), "replace")
            attributes.append((kind.content, make_printable(text, MAX_TEXT)))
    return attributes


def _format_subject(attributes: t.Iterable[tuple[bytes, str]]) -> str:
    """Format the subject as ``CN=eventstoredb-node, O=…``; attributes of no interest are left out."""
    texts = [f"{_ATTRIBUTES[kind]}={text}" for kind, text in attributes if kind in _ATTRIBUTES]
    return ", ".join(texts[:MAX_NAMES])


def _read_extensions(rest: t.Iterable[_Element]) -> t.Iterator[tuple[bytes, bytes]]:
    """Yield the OID and the value of each extension."""
    for part in rest:
        if part.tag != _EXTENSIONS:
            continue
        for extension in _split_elements(_read_first(part.content, _SEQUENCE)):
            kind, *values = _split_elements(extension.content)
            if values and values[-1].tag == _OCTETS:
                yield kind.content, values[-1].content


def _read_issuer_key(extensions: t.Mapping[bytes, bytes]) -> bytes:
    with contextlib.suppress(KeyError, FormatError):
        return _read_first(_read_first(extensions[_ISSUER_KEY], _SEQUENCE), _KEY_IDENTIFIER)
    return b""


def _read_usages(extensions: t.Mapping[bytes, bytes]) -> t.Iterator[str]:
    if _KEY_USAGE in extensions:
        _unused, *octets = _read_first(extensions[_KEY_USAGE], _BIT_STRING) or b"\0"
        yield from (name for bit, name in _BITS.items() if octets and octets[0] & bit)
    if _PURPOSES not in extensions:
        yield from _KNOWN_PURPOSES.values()
        return
    found = {element.content for element in _split_elements(_read_first(extensions[_PURPOSES], _SEQUENCE))}
    yield from (name for purpose, name in _KNOWN_PURPOSES.items() if purpose in found)


def _read_names(extensions: t.Mapping[bytes, bytes]) -> t.Iterator[str]:
    """Yield the subject alternative names that are DNS names or IP addresses."""
    for name in _split_elements(_read_first(extensions[_ALTERNATIVE_NAMES], _SEQUENCE))[:MAX_NAMES]:
        if name.tag == _DNS_NAME:
            yield make_printable(name.content.decode("ascii", "replace"), MAX_TEXT)
        elif name.tag == _IP_ADDRESS and len(name.content) in (4, 16):
            yield str(ipaddress.ip_address(name.content))
