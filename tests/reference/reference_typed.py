#!/usr/bin/env python3
"""reference_typed.py: golden typed tables, by the reference decoder and by qres.

Usage: reference_typed.py QRES. Prints TAP.
"""
import datetime
import json
import re
import struct
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, "spec/reference")

from page_checksums import directory_chunk  # noqa: E402
from typed import read_typed  # noqa: E402

GOLDEN = "tests/golden/1.2/"
TIME = re.compile(r"([+-]?\d+)-(\d+)-(\d+)T(\d+):(\d+):(\d+)\.?(\d*)")


def read(name):
    with open(GOLDEN + name, "rb") as file:
        return read_typed(file.read())


def count_since_1970(text, digits):
    *parts, fraction = TIME.fullmatch(text).groups()
    year, month, day, hour, minute, second = map(int, parts)
    cycles, year = divmod(year - 1970, 400)
    days = (datetime.date(1970 + year, month, day) - datetime.date(1970, 1, 1)).days
    seconds = (((days + cycles * 146097) * 24 + hour) * 60 + minute) * 60 + second
    return seconds * 10**digits + int(fraction.ljust(digits, "0"))


def comparable(kind, value):
    if value is None or 2 <= kind <= 9:
        return value
    if kind <= 1:
        return struct.pack("df"[kind], float(value))
    if kind == 10:
        return value.decode(errors="replace") if isinstance(value, bytes) else value
    return count_since_1970(value, 9 if kind == 11 else 6) if isinstance(
        value, str) else value


def every_kind_matches_the_command():
    fields, columns = read("kinds.qres")
    lines = subprocess.run([sys.argv[1], "cat", "--jsonl", GOLDEN + "kinds.qres"],
                           capture_output=True, check=True).stdout.splitlines()
    rows = [json.loads(line, parse_int=lambda text: -0.0 if text == "-0" else int(text))
            for line in lines]
    assert [field.kind for field in fields] == list(range(13))
    assert len(rows) == 300
    for field, column in zip(fields, columns):
        printed = [row[field.strings["name"].decode()] for row in rows]
        assert [comparable(field.kind, value) for value in column] == [
            comparable(field.kind, value) for value in printed], field


def logical_types_are_as_specified():
    fields, columns = read("logical.qres")
    assert [(field.logical, field.time_unit, field.scale) for field in fields] == [
        (0, 2, 0), (2, 0, 0), (1, 0, 0), (3, 2, 0), (5, 0, 2), (0, 0, 0)]
    assert fields[0].strings == {"name": b"at", "zone": b"+05:30", "origin": b"tsm:"}
    assert fields[0].phase != 0
    assert columns == [[1748736000 * 10**9, 1748739600005 * 10**6], [0, -86400 * 10**6],
                       [1, 0], [-5, 3723004], [-5, 3723004], [b"low", b"high"]]


def strings_are_spelled_by_a_shape():
    assert read("strings.qres")[1] == [[b"2025-06-01 10:%02d" % i for i in range(40)]]


print("1..4")
def page_directories_are_as_specified():
    """With side data, which the words and the escapes fill, and without."""
    rows = "".join(f"{i * i * i % 99991 if i % 999 else 'ERR'},w{i * i % 7}\n"
                   for i in range(30000)).encode()
    for options in ([], ["--type", "u8", "--channels", "3"]):
        made = subprocess.check_output(
            [sys.argv[1], "compress", "-q", "--group", "9000", *options,
             "-", "-o", "-"], input=rows[:len(rows) // 3 * 3])
        record = 0 if options else int.from_bytes(made[-24:-20], "little")  # the schema
        assert made[:-16 - record].endswith(directory_chunk(made))


for number, case in enumerate((every_kind_matches_the_command,
                               logical_types_are_as_specified,
                               strings_are_spelled_by_a_shape,
                               page_directories_are_as_specified), 1):
    case()
    print(f"ok {number} - {case.__name__}")
