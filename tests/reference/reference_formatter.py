#!/usr/bin/env python3
"""reference_formatter.py: `qres uplink formatter` against the reference decoder.

Usage: reference_formatter.py QRES ENGINE...

An engine is `quickjs` (the Python package) or a program that runs a script and
prints with `print` or `console.log`, such as `duk` or `node`.
"""

import json
import random
import shutil
import subprocess
import sys
import tempfile
from datetime import UTC, datetime, timedelta
from pathlib import Path

from reference_uplink import LIMIT, damage, draw_row, draw_schema, uplink

GOLDEN = Path(__file__).resolve().parents[1] / "golden/1.2/uplink.txt"
NOON = datetime(2026, 3, 1, 12, tzinfo=UTC)
NOON_MS = int(NOON.timestamp()) * 1000
CLOCK_MS = NOON_MS + 777000

# The consoles promise ECMAScript 5.1 only, and ChirpStack uses strict mode.
HARNESS = """
["imul", "clz32", "trunc", "log2", "sign", "fround"].forEach(function (name) {
  delete Math[name];
});
Date.now = function () { return %d; };
var results = [];
function suite(decodeUplink, cases) {
  results.push(cases.map(function (item) {
    var time = typeof item[1] === "number" ? new Date(item[1]) : item[1];
    var input = {bytes: item[0], fPort: 1};
    if (time !== null) input.recvTime = time;
    return decodeUplink(Object.freeze(input));
  }));
}
"""
SUITE = """
suite((function (Uint8Array, Int32Array, Uint32Array, ArrayBuffer, DataView) {
"use strict";
%s
return decodeUplink; })(), %s);
"""


def run_formatter(*texts):
    return subprocess.run(
        [sys.argv[1], "uplink", "formatter", *texts],
        capture_output=True,
        text=True,
        check=False,
    )


def expected_data(schemas, frame, arrival_ms):
    """Returns the formatter's `data`, or None if it must report an error."""
    if not frame:
        return {"rows": []}
    if uplink.is_schema_frame(frame):
        return {"rows": []} if any(s.frame() == frame for s in schemas) else None
    schema = next((s for s in schemas if s.check == frame[0]), None)
    if schema is None or not 3 <= len(frame) <= 255:
        return None
    if schema.is_parity(frame):
        cycle = 8 * (schema.group + 1)
        return {"rows": []} if frame[1] < 256 // cycle * cycle else None
    try:
        content = uplink.decode(schema, frame)
    except uplink.Invalid:
        return None
    rows = []
    for age, values in enumerate(reversed(content.rows), content.age):
        ms = (arrival_ms * 1000 - age * round(schema.period * 1e6) + 500) // 1000
        time = NOON + timedelta(milliseconds=ms - NOON_MS)
        row = {"time": time.isoformat(timespec="milliseconds")[:-6] + "Z"}
        for column, value in zip(schema.columns, values, strict=True):
            if column.name == "time":
                clock_s = (value or 0) % 2**32 * column.multiplier
                if 10**9 <= clock_s <= arrival_ms / 1000 + 86400:
                    time = NOON + timedelta(milliseconds=1000 * clock_s - NOON_MS)
                    row["time"] = time.isoformat(timespec="milliseconds")[:-6] + "Z"
                continue
            if value is not None:
                value = float(value * column.multiplier) / column.divisor
            row[column.name] = value
        rows.insert(0, row)
    return rows[-1] | {"rows": rows}


class Suite:
    """One formatter, with its inputs and the expected results."""

    def __init__(self, name, *texts):
        done = run_formatter(*texts)
        assert (done.returncode, done.stderr) == (0, ""), done.stderr
        self.name, self.script = name, done.stdout
        self.schemas = [uplink.Schema(text) for text in texts]
        self.inputs, self.expected = [], []

    def add(self, frame, time=NOON_MS, arrival_ms=NOON_MS, warnings=0):
        """Returns whether the frame is valid."""
        data = expected_data(self.schemas, frame, arrival_ms)
        is_piece = frame[:1] == b"\0" and len(frame) in (3, 4, *range(6, 256))
        self.inputs.append([list(frame), time])
        self.expected.append(({"rows": []}, 1) if is_piece else (data, warnings))
        return data is not None

    def first_mismatch(self, results):
        for item, (data, warnings), result in zip(
            self.inputs, self.expected, results, strict=True
        ):
            got = result.get("data"), len(result.get("warnings", []))
            if got != (data, warnings) or bool(result.get("errors")) == bool(data):
                return f"{bytes(item[0]).hex()} at {item[1]}: {result}, not {data}"
        return None


def send(text, rows, room=255):
    sender = uplink.Sender(text, 1000, room=255, ring=30000)
    for row in rows:
        sender.add(row)
    return sender.finish(room)


def craft(schema, rows, age=0, high=None, code=None):
    """Encodes what no sender would: `high` marks the frame, `code` is the last."""
    coder, models = uplink.Coder(), [uplink.Model(c) for c in schema.columns]
    for count, row in enumerate(rows, 1):
        try:
            if code is None or count < len(rows):
                uplink.code_row(coder, models, row)
            elif count == 1:
                coder.bit(False, 8)
                coder.number(code, 7, 23)
            else:
                coder.bit(False, 8)
                coder.decide(False, uplink.REPEATS, 0)
                coder.number(code, 7, 3)
        except uplink.Invalid:
            pass  # raised after the last bit was written
        coder.stop(count == len(rows), count)
    coder.number(age, uplink.PLAIN)
    header = bytes([schema.check, 0])
    if high is None:
        coder.bits(0, len(rows).bit_length() - 1)
        return header + coder.end()
    coder.number(high, uplink.PLAIN)
    return header + b"\xff" + uplink.checksum(schema, header, coder.end()) + coder.end()


def golden_suites():
    suites = []
    for line in GOLDEN.read_text().splitlines():
        kind, *words = line.split(" ", 2)
        if kind == "boot":
            suites.append(Suite(f"golden {words[1]}", words[1]))
        elif kind in ("data", "parity"):
            assert suites[-1].add(bytes.fromhex(words[0]))
    assert suites
    return suites


def limits_suite():
    suite = Suite("each limit, from both sides", "1s a=0,56,16", "1s+2 a")
    plain, grouped = suite.schemas
    for valid, invalid in [
        (craft(plain, [[0]] * 255), craft(plain, [[0]] * 256)),
        (craft(plain, [[0]], age=2**16 - 1), craft(plain, [[0]], age=2**16)),
        (craft(plain, [[0]], high=2**24 - 1), craft(plain, [[0]], high=2**24)),
        (craft(plain, [[-LIMIT]]), craft(plain, [[-LIMIT - 1]])),
        (craft(plain, [[0]], code=2**32 - 2), craft(plain, [[0]], code=2**32)),
        (craft(plain, [[0]] * 2, code=1), craft(plain, [[0]] * 2, code=0)),
        (bytes([grouped.check, 239, 1]), bytes([grouped.check, 242, 1])),
        (bytes([grouped.check, 2, 1]), bytes([grouped.check, 2])),
        (bytes([grouped.check, 2] + [1] * 253), bytes([grouped.check, 2] + [1] * 254)),
        (b"", bytes([0, 0, 1])),
    ]:
        assert suite.add(valid) and not suite.add(invalid)
    frames = send(grouped.text, [[7 * i] for i in range(40)], 11)
    for frame in frames:
        assert suite.add(frame) and not suite.add(frame[:1] + b"\xf0" + frame[2:])
        suite.add(frame + b"\0")
        for size in range(1, len(frame)):
            suite.add(frame[:size])
    for bit in range(8 * len(frames[0])):
        suite.add((int.from_bytes(frames[0]) ^ 1 << bit).to_bytes(len(frames[0])))
    return suite


def clock_suite():
    suite = Suite("clock columns and schema frames", "60s a time", "1h time*60 a")
    now_s = NOON_MS // 1000
    clocks = [now_s - 7, None, 5, now_s + 86400, now_s + 86401, -1]
    for frame in send("60s a time", [[1, clock] for clock in clocks]):
        assert suite.add(frame)
    assert suite.add(send("1h time*60 a", [[now_s // 60 - 90, 2]])[0])
    assert suite.add(suite.schemas[1].frame())
    assert not suite.add(uplink.Schema("60s b").frame())
    return suite


def split_suite():
    text = "60s:split a b"
    suite = Suite("pieces and both forms of a mark", text, "60s c")
    schema, plain = suite.schemas

    def add(packet, frame, warnings):
        suite.add(frame, warnings=warnings)
        suite.inputs[-1][0] = list(packet)

    sender = uplink.SplittingSender(text, 0, ring=20)
    pieces = sender.send([LIMIT, -LIMIT], 11)
    assert len(pieces) > 1
    for piece in pieces:
        add(piece, b"", 1)
    [marked] = sender.send([1, 2])
    assert suite.add(marked) and suite.add(send(text, [[1, 2]])[0])
    for _ in range(9):
        sender.add([1, 2])
    [report] = sender.finish()
    add(report, uplink.Joiner().put(report, 0).frame, 1)
    add(report[:-1], b"", 1)
    add(schema.frame(splits=True), b"", 0)
    assert suite.add(schema.frame())
    assert not suite.add(plain.frame(splits=True))
    [frame] = send(plain.text, [[1]])
    assert not suite.add(frame[:3] + bytes([frame[3] ^ 1]) + frame[4:])
    return suite


def values_suite():
    texts = [
        "31d a*1000000000 b/1000000000 c*999999937/7",
        "1ms a=2147483647,0,0,1000000,-1000000 b=-2147483647,56,56,-1000000,1000000"
        + ",0,1000000 c=0,56,0,999999,999999,1,-999999",
        "90s rows __proto__ constructor",
    ]
    suite = Suite("extreme values and column names", *texts, texts[0])
    rng = random.Random(0)
    extremes = [LIMIT, -LIMIT, 0, 1, -1, None, 2**30, 1234567891]
    for text in texts:
        for rows in (
            [rng.choices(extremes, k=3) for _ in range(40)],
            [[None] * 3] * 300,
            [[5, 6, 7]] * 300,
        ):
            assert all(suite.add(frame) for frame in send(text, rows))
    return suite


def times_suite():
    suite = Suite("forms of recvTime", "60s temp/100")
    [frame] = send("60s temp/100", [[2150], [2160]])
    assert expected_data(suite.schemas, frame, NOON_MS) == {
        "time": "2026-03-01T12:00:00.000Z",
        "temp": 21.6,
        "rows": [
            {"time": "2026-03-01T11:59:00.000Z", "temp": 21.5},
            {"time": "2026-03-01T12:00:00.000Z", "temp": 21.6},
        ],
    }
    suite.add(frame, NOON_MS + 5, NOON_MS + 5)
    suite.add(frame, "2026-03-01T12:00:00Z")
    suite.add(frame, "2026-03-01T12:00:00.5Z", NOON_MS + 500)
    suite.add(frame, "2026-03-01T06:30:00.123999999-05:30", NOON_MS + 123)
    suite.add(frame, None, CLOCK_MS)
    for invalid in ("yesterday", "2026-03-01T12:00:00", float("nan"), {}):
        suite.add(frame, invalid, CLOCK_MS, warnings=1)
    return suite


def random_suite(seed):
    rng = random.Random(seed)
    text = draw_schema(rng)
    suite = Suite(f"seed {seed}", text)
    [schema] = suite.schemas
    row, noise = [0] * len(schema.columns), rng.choice([0, 0.4, 5, 300, 1e9])
    held = seed % 3 * 0.4
    rows = [row := draw_row(rng, row, noise, held) for _ in range(600 // len(row))]
    for frame in send(text, rows, rng.choice([11, 51, 255]))[:20]:
        assert suite.add(frame)
        suite.add(damage(rng, frame))
    for _ in range(60):
        suite.add(bytes([schema.check]) + rng.randbytes(rng.choice([2, 3, 6, 10, 50])))
    return suite


def check_refusals():
    texts = {}
    for index in range(257):
        text = f"{index + 1}s a"
        other = texts.setdefault(uplink.Schema(text).check, text)
        if other != text:
            break
    columns = "".join(f" {'x' * 60}{i}" for i in range(32))
    large = [text + columns for text in (f"{i}s" for i in range(1, 99))]
    large = list({uplink.Schema(text).check: text for text in large}.values())
    for arguments, reason in [
        ([other, text], "same check byte"),
        (["temp/100"], "sampling period"),
        (large[:8], "accepts 40960"),
        ([], "SCHEMA"),
    ]:
        done = run_formatter(*arguments)
        assert (done.returncode, done.stdout) == (2, ""), done
        assert reason in done.stderr, done.stderr
    sizes = [len(run_formatter(*large[:count]).stdout) for count in range(1, 8)]
    assert sizes[0] > 0 and 0 <= 40960 - max(sizes) < sizes[1] - sizes[0]


def evaluate(engine, suites):
    script = HARNESS % CLOCK_MS
    script += "".join(SUITE % (s.script, json.dumps(s.inputs)) for s in suites)
    if engine == "quickjs":
        import quickjs

        output = quickjs.Context().eval(script + "JSON.stringify(results);")
    else:
        with tempfile.TemporaryDirectory() as directory:
            path = Path(directory) / "formatter.js"
            printer = "(typeof print === 'function' ? print : console.log)"
            path.write_text(f"{script}{printer}(JSON.stringify(results));")
            output = subprocess.check_output([engine, path])
    return json.loads(output, parse_int=float)


def main():
    check_refusals()
    suites = [*golden_suites(), limits_suite(), values_suite(), times_suite()]
    suites += [clock_suite(), split_suite()]
    suites += [random_suite(seed) for seed in range(24)]
    failures = 0
    for number, engine in enumerate(sys.argv[2:], 1):
        if engine != "quickjs" and not shutil.which(engine):
            print(f"ok {number} - {engine} # SKIP not installed")
            continue
        problems = [
            f"# {suite.name}: {problem[:2000]}"
            for suite, results in zip(suites, evaluate(engine, suites), strict=True)
            if (problem := suite.first_mismatch(results))
        ]
        status = "not ok" if problems else "ok"
        print(f"{status} {number} - {Path(engine).name}", *problems, sep="\n")
        failures += len(problems)
    valid = [data is not None for suite in suites for data, _ in suite.expected]
    print(f"# {len(valid)} frames, of which {sum(valid)} are valid")
    return failures != 0


if __name__ == "__main__":
    sys.exit(main())
