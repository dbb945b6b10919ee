#!/usr/bin/env python3
"""test_compaction_transforms.py: compaction exploits the structure of a stream.

Usage: test_compaction_transforms.py BUILD [CASE...]. Prints TAP.
"""

import json
import random
import subprocess
import sys
from datetime import datetime, timedelta, timezone
from pathlib import Path

from harness import DAY_S, NOON, clock, main
from influx_recorder import column, run_at, segments

# Each batch is too short for a transformed page, so only compaction writes one.
BATCH_ROWS, BATCH_COUNT = 200, 4


def batches():
    """Rows of a second, two factors and their product."""
    rng = random.Random(1)
    for first in range(0, BATCH_COUNT * BATCH_ROWS, BATCH_ROWS):
        pairs = (rng.sample(range(1000, 9000), 2) for _ in range(BATCH_ROWS))
        yield [(first + i, u, v, u * v) for i, (u, v) in enumerate(pairs)]


def has_formula(path):
    info = subprocess.check_output([Path(sys.argv[1], "qres"), "info", "--json", path])
    return any("formula" in one["coded_as"] for one in json.loads(info)[0]["columns"])


def day_of_a_table(node):
    day = (datetime.now(timezone.utc) - timedelta(days=3)).date()
    sent = []
    for batch in batches():
        rows = [f"{day}T10:{s // 60:02}:{s % 60:02}Z,{u},{v},{p}"
                for s, u, v, p in batch]
        sent += rows
        assert node.record("t,u,v,p\n" + "\n".join(rows) + "\n") == 0
    node.tend("x")
    (path,) = (node.state / "archive/x").glob("*.qres")
    assert has_formula(path)
    assert node.query("x")[1:] == sent


def segments_of_series(node):
    sent = []
    for batch in batches():
        lines = (f"m u={u},v={v},p={p}i {NOON + s}\n" for s, u, v, p in batch)
        run_at(node, NOON + 3600, "".join(lines))
        sent += [str(row[3]) for row in batch]
    later = clock(NOON + 7 * DAY_S)
    assert node.end(node.start("--tend", "--stdin", "x", QRES_CLOCK=later)) == 0
    (path,) = segments(node, "m")
    assert has_formula(path)
    assert column(node, "m", "p") == sent


if __name__ == "__main__":
    sys.exit(main((day_of_a_table, segments_of_series)))
