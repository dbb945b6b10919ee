#!/usr/bin/env python3
"""reference_json.py: the golden JSON array, by the reference decoder and by qres.

Usage: reference_json.py QRES. Prints TAP.
"""
import json
import subprocess
import sys

GOLDEN = "tests/golden/1.2/json_array.qres"
FEEDS = [{"at": f"2025-06-01T10:{i:02d}:00Z",
          "air": {"t": 20 + i / 4, "raw": [i, {"ok": True}, []]}} for i in range(8)]
# One object has other spacing, so it is a verbatim line.
SOURCE = json.dumps({"station": "north", "feeds": FEEDS, "count": 8},
                    indent=2).replace('"t": 21.0', '"t":21.0').encode() + b"\n"


def run(*words):
    return subprocess.run(words, stdout=subprocess.PIPE, check=True).stdout


def reference_restores_the_text():
    assert run(sys.executable, "-B", "spec/reference/qres_reference.py", GOLDEN,
               "--source", "/dev/stdout") == SOURCE


def command_restores_the_text():
    assert run(sys.argv[1], "decompress", "-q", GOLDEN, "-o", "-") == SOURCE


def every_object_is_a_row():
    lines = run(sys.argv[1], "cat", "--jsonl", GOLDEN).splitlines()
    assert [json.loads(line) for line in lines] == [
        {"at": feed["at"], "air.t": feed["air"]["t"], "air.raw": feed["air"]["raw"]}
        for feed in FEEDS]


print("1..3")
for number, case in enumerate((reference_restores_the_text, command_restores_the_text,
                               every_object_is_a_row), 1):
    case()
    print(f"ok {number} - {case.__name__}")
