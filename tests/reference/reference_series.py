#!/usr/bin/env python3
"""reference_series.py: a frozen state directory, by the reference reader and by qres.

Usage: reference_series.py QRES [QRESD]. Prints TAP. The directory is that of a
recorder that crashed: it has segments of two months, and rows in its log.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from datetime import datetime
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, "spec/reference")

from recorded_series import BOOLEAN, INTEGER, STRING, read_stream  # noqa: E402

GOLDEN = Path("tests/golden/1.2/recorder")
START_NS = 1798761480 * 10**9


def query(state, *words):
    command = [sys.argv[1], "query", "--state", state, *words]
    return subprocess.run(command, capture_output=True, check=True).stdout.decode()


def printed_rows(state):
    for line in query(state, "m", "--jsonl").splitlines():
        row = {k: v for k, v in json.loads(line).items() if v is not None}
        time_us = round(datetime.fromisoformat(row.pop("time")).timestamp() * 1e6)
        tags = [(name, row.pop(name)) for name in ("id", "room") if name in row]
        key = ",".join(name + "=" + value.replace(",", "\\,") for name, value in tags)
        yield time_us * 1000, key, row


def reference_rows(state):
    convert = {STRING: bytes.decode, BOOLEAN: bool}
    for row in read_stream(state, "m"):
        fields = {
            name.decode(): convert.get(kind, lambda same: same)(value)
            for name, (kind, value) in row.fields.items()
        }
        yield row.time_ns, row.key.decode(), fields


def rows_are_those_that_were_sent():
    rows = read_stream(GOLDEN, "m")
    found = {(row.key, row.time_ns): row for row in rows}
    assert len(rows) == 80 + 40 + 3 + 2
    assert found[b"id=a\\,0,room=K 0", START_NS].fields[b"t"] == (STRING, b"broken")
    updated = found[b"id=a\\,1,room=K 1", START_NS + 3 * 10**9]
    assert (updated.sequence, updated.fields[b"n"]) == (1, (INTEGER, -(2**63)))
    assert len(found[b"id=rare", START_NS].fields) == 5


def query_agrees():
    assert list(printed_rows(GOLDEN)) == list(reference_rows(GOLDEN))
    assert query(GOLDEN, "t").split()[1:] == [
        "2026-03-01T00:00:00Z,1.50",
        "2026-03-01T00:00:01Z,2.50",
    ]


def recovery_and_compaction_change_no_row():
    with tempfile.TemporaryDirectory() as directory:
        state = Path(directory) / "state"
        shutil.copytree(GOLDEN, state)
        command = [sys.argv[2], "--state", state, "--stdin", "t", "--tend"]
        for now in (1800000000, 1800086400):  # small segments merge on the next day
            env = os.environ | {"QRES_CLOCK": f"{int(time.time())},{now},1"}
            subprocess.run(command, capture_output=True, check=True, env=env)
        assert not list(state.glob("wal/[!9]*"))
        assert len(list(state.glob("archive/m/series/*.qres"))) == 2
        assert read_stream(state, "m") == read_stream(GOLDEN, "m")
        assert query(state, "m") == query(GOLDEN, "m")
        assert query(state, "t") == query(GOLDEN, "t")


def version_2_has_the_same_rows():
    """One segment has both months, and a numbered record has one more row."""
    state = Path("tests/golden/1.4/recorder")
    rows = list(reference_rows(state))
    assert rows[0] == (10**18, "id=old", {"t": 1.25, "n": -3})
    assert rows[1:] == list(reference_rows(GOLDEN))
    assert list(printed_rows(state)) == rows


CASES = [rows_are_those_that_were_sent, query_agrees, version_2_has_the_same_rows]
CASES += [recovery_and_compaction_change_no_row] * (len(sys.argv) > 2)
print(f"1..{len(CASES)}")
for number, case in enumerate(CASES, 1):
    case()
    print(f"ok {number} - {case.__name__}")
