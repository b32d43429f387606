# SPDX-License-Identifier: Apache-2.0
"""The packets of dev/interop/mqtt-packets.

A packet is written as text: pairs of hexadecimal digits, 'strings' with their length, and [parts] with their variable
length. ID stands for a client id that no other case has. What follows THEN is sent when a PUBLISH has arrived.
"""

import random
import re
from collections.abc import Iterator

from wire import with_length

PROTOCOLS = {"3.1": "'MQIsdp' 03", "3.1.1": "'MQTT' 04", "5.0": "'MQTT' 05"}
TOKEN = re.compile(r"'[^']*'|[0-9A-F]{2}|ID|[\[\]]")
# PROTOCOL is the name and level. Only MQTT 5.0 has the parts in angle brackets.
VALID = {
    "CONNECT": "10[PROTOCOL 02 003C <[]> ID]",
    "CONNECT with a will": (
        "10[PROTOCOL EE 003C <[11 00000010 21 0005 17 01 19 01]> ID <[18 00000001 01 01]> 'w' 'x' 'u' 'p']"
    ),
    "PUBLISH 0": "30['a/b' <[]> 0102]",
    "PUBLISH 1": "32['a/é' 0001 <[01 01 02 00000005 03 't' 08 'r' 09 'c' 23 0001 26 'k' 'v']> 61]",
    "PUBLISH 2": "34['a' 0002 <[]>]",
    "PUBACK": "40[0001 <10 [1F 'x']>]",
    "PUBREC": "50[0002]",
    "PUBREL": "62[0002 <92>]",
    "PUBCOMP": "70[0002]",
    "SUBSCRIBE": "82[0003 <[0B 8001]> 's/+/#' 02 '$share/g/s' 01]",
    "UNSUBSCRIBE": "A2[0004 <[26 '' '']> 's' 't']",
    "PINGREQ": "C0[]",
    "DISCONNECT": "E0[<00 [1F 'x']>]",
}
# In each of these, VALUE is replaced by every string below.
STRING_PLACES = {
    "client id": "10[PROTOCOL 02 0000 <[]> VALUE]",
    "persistent client id": "10[PROTOCOL 00 0000 <[]> VALUE]",
    "will topic": "10[PROTOCOL 06 0000 <[]> ID <[]> VALUE 'x']",
    "will payload": "10[PROTOCOL 06 0000 <[]> ID <[]> 'w' VALUE]",
    "will response topic": "10[PROTOCOL 06 0000 <[]> ID <[08 VALUE]> 'w' 'x']",
    "user name": "10[PROTOCOL 82 0000 <[]> ID VALUE]",
    "password": "10[PROTOCOL C2 0000 <[]> ID 'u' VALUE]",
    "CONNECT user property": "10[PROTOCOL 02 0000 <[26 'k' VALUE]> ID]",
    "topic name": "32[VALUE 0001 <[]>]",
    "content type": "32['a' 0001 <[03 VALUE]>]",
    "response topic": "32['a' 0001 <[08 VALUE]>]",
    "user property": "32['a' 0001 <[26 VALUE VALUE]>]",
    "filter": "82[0001 <[]> VALUE 00]",
    "unsubscribed filter": "A2[0001 <[]> VALUE]",
}
SHORT = ("", "+", "#", "a+", "#/a", "/", " ", "$SYS/a", "$a", "$share", "$share/", "$share/g", "$share/g/", "$share//a")
STRINGS = {
    **{f'"{text}"': f"'{text}'" for text in (*SHORT, "$share/+/a", "$share/g/a")},
    **{f"of {size} bytes": f"'{'x' * size}'" for size in (24, 256, 257, 4096, 4097, 20_000, 32_768, 65_535)},
    **{f"of {levels} levels": f"'{'/' * (levels - 1)}'" for levels in (64, 65, 201, 202)},
    **{
        f"0x{text}": f"{len(text) // 2:04X} {text}"
        for text in ("00", "09", "0A", "7F", "C280", "C0AF", "FF", "EDA080", "EFBBBF", "EFB790", "EFBFBF", "F09F9880")
    },
}
PROPERTY_PLACES = {
    "CONNECT": "10[PROTOCOL 02 0000 [VALUE] ID]",
    "will": "10[PROTOCOL 06 0000 [] ID [VALUE] 'w' 'x']",
    "PUBLISH": "32['a' 0001 [VALUE]]",
    "PUBACK": "40[0001 00 [VALUE]]",
    "PUBREL": "62[0001 00 [VALUE]]",
    "SUBSCRIBE": "82[0001 [VALUE] 's' 00]",
    "UNSUBSCRIBE": "A2[0001 [VALUE] 's']",
    "DISCONNECT": "E0[00 [VALUE]]",
}
PROPERTY_VALUES = {
    "01 17 19 24 25 28 29 2A": ("01", "00", "02"),
    "13 21 22 23": ("0001", "0000", "FFFF"),
    "02 11 18 27": ("00010000", "00000000", "FFFFFFFF"),
    "0B": ("01", "00", "8100", "FFFFFF7F"),
    "03 08 09 12 15 16 1A 1C 1F": ("'a'", "''"),
    "26": ("'k' 'v'",),
    "00 04 7F 8100": ("00",),
}


def encode(text: str, client_id: str = "") -> bytes:
    parts = [bytearray()]
    for token in TOKEN.findall(text):
        if token == "[":
            parts.append(bytearray())
        elif token == "]":
            inner = with_length(bytes(parts.pop()))
            parts[-1] += inner
        elif token == "ID" or token[0] == "'":
            string = (client_id if token == "ID" else token[1:-1]).encode()
            parts[-1] += len(string).to_bytes(2) + string
        else:
            parts[-1] += bytes.fromhex(token)
    return bytes(parts[0])


def in_version(text: str, version: str) -> str:
    return re.sub("<(.*?)>", r"\1" if version == "5.0" else "", text).replace("PROTOCOL", PROTOCOLS[version])


def listed(version: str) -> Iterator[tuple[str, str]]:
    """Yields the name and the text of a packet for each check that a server may have."""
    for name, text in VALID.items():
        for flags in range(16):
            yield f"{name} with the flags {flags}", f"{text[0]}{flags:X}{text[2:]}"
        for extra in ("00", "0000", "FF", "'x'"):
            yield f"{name} followed by {extra}", f"{text[:-1]} {extra}]"
        yield f"{name} with the packet id 0", re.sub(r"\b000[1-4]\b", "0000", text, count=1)
        body = encode(in_version(text, version), f"padded {name}")[2:]
        yield f"{name} with a padded length", f"{text[:2]} {len(body) | 128:02X}00 {body.hex().upper()}"
    for kind in range(16):
        for body in ("", "0001", "0000 <[]>", "0001 <[]>", "0001 <[]> 00"):
            yield f"type {kind} with the body {body}", f"{kind:X}{2 if kind in (6, 8, 10) else 0}[{body}]"
    for byte in (f"{value:02X}" for value in range(256)):
        flags = int(byte, 16)
        fields = " <[]> 'w' 'x'" * (flags >> 2 & 1) + " 'u'" * (flags >> 7) + " 'p'" * (flags >> 6 & 1)
        yield f"connect flags {byte}", f"10[PROTOCOL {byte} 0000 <[]> ID{fields}]"
        if flags & 0x3D == 0:
            yield f"connect flags {byte} without credentials", f"10[PROTOCOL {byte} 0000 <[]> ID]"
            yield f"connect flags {byte} with one credential", f"10[PROTOCOL {byte} 0000 <[]> ID 'u']"
        if flags & 0x78 == 0:
            yield f"protocol level {byte}", f"10[{PROTOCOLS[version][:-2]} {byte} 02 0000 {'[]' * (flags & 7 == 5)} ID]"
        yield f"subscription options {byte}", f"82[0001 <[]> 's' {byte}]"
        if flags < 8:
            yield f"shared subscription options {byte}", f"82[0001 <[]> '$share/g/s' {byte}]"
        if version == "5.0" and flags & 0x60 == 0:
            for kind in ("40", "50", "62", "70"):
                yield f"acknowledgement {kind} with the reason {byte}", f"{kind}[0001 {byte}]"
            yield f"DISCONNECT with the reason {byte}", f"E0[{byte}]"
    for place, text in STRING_PLACES.items():
        if "VALUE" in in_version(text, version):
            for name, string in STRINGS.items():
                yield f"{place} {name}", text.replace("VALUE", string)
    for count in (20_000, 20_001):
        yield f"{count} filters", "A2[0001 <[]>" + " 's'" * count + "]"
    for size in (1_999_000, 2_001_000):
        yield f"payload of {size} bytes", "32['a' 0001 <[]>" + f" '{'x' * 998}'" * (size // 1000) + "]"
    for qos, publish in ((1, "32"), (2, "34")):
        for kind in ("40", "50", "62", "70"):
            delivery = f"82[0001 <[]> ID 02] {publish}[ID 0009 <[]>]" + " 62[0009]" * (qos - 1)
            yield f"acknowledgement {kind} of a delivery with QoS {qos}", f"{delivery} THEN {kind}[0001] {kind}[0001]"
    yield "200 unsolicited PUBRECs", " ".join(f"50[{number:04X}]" for number in range(1, 201))
    yield "200 unreleased publishes", " ".join(f"34['a' {number:04X} <[]>]" for number in range(1, 201))
    yield "second CONNECT", f"C0[] {VALID['CONNECT']}"
    if version == "5.0":
        yield from properties()


def properties() -> Iterator[tuple[str, str]]:
    for place, text in PROPERTY_PLACES.items():
        yield f"{place} with a padded property length", text.replace("[VALUE]", "8000")
        yield f"{place} without a property length", text.replace("[VALUE]", "")
        for count in (1000, 1001):
            yield f"{place} with {count} properties", text.replace("VALUE", "26 'k' 'v' " * count)
        for identifiers, values in PROPERTY_VALUES.items():
            for identifier in identifiers.split():
                for value in (*values, f"{values[0]} {identifier} {values[0]}"):
                    yield (
                        f"{place} with the property {identifier} {value}",
                        text.replace("VALUE", f"{identifier} {value}"),
                    )


def mutated(version: str, seed: int) -> tuple[str, str]:
    """Changes a valid packet up to three times. Its remaining length stays right, or a server would wait for more."""
    generator = random.Random(seed)
    name, text = generator.choice(list(VALID.items()))
    packet = encode(in_version(text, version), f"{version}-{seed}")
    first, body = packet[0], bytearray(packet[2:])
    for _ in range(generator.choice((1, 1, 2, 3))):
        at = generator.randrange(len(body) + 1)
        change = generator.randrange(7)
        if change == 0:
            first ^= 1 << generator.randrange(4)
        elif change == 1:
            del body[at:]
        elif change == 2:
            del body[at : at + 1]
        elif change == 3 or at == len(body):
            body[at:at] = generator.randbytes(generator.randint(1, 3))
        elif change == 4:
            body[at] = generator.randrange(0x2C)  # lengths, property ids and wildcards
        else:
            body[at] ^= 1 << generator.randrange(8)
    return f"{name}, seed {seed}", f"{first:02X}[{body.hex().upper()}]"
