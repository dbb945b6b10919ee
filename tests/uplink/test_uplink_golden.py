#!/usr/bin/env python3
"""test_uplink_golden.py: every CPU sends the golden frames, and they decode.

Usage: test_uplink_golden.py DRIVER [--require-all]. Prints TAP. DRIVER is
reference_uplink_driver, which contains the host's decoder.
"""

import subprocess
import sys
import tempfile
from collections import defaultdict
from functools import partial
from pathlib import Path

from uplink_cases import DEVICE, require, run_cases
from uplink_targets import TOP, Avr, CortexM, Target

sys.path.insert(0, str(TOP / "spec/reference"))

from uplink import Schema, Sender, SplittingSender

TARGETS = {
    "host as C99": Target("cc", ["-std=c99", "-O1"]),
    "host as C++": Target("c++", ["-std=c++98", "-O1"]),
    "Cortex-M0": CortexM("cortex-m0"),
    "ATmega328P": Avr(),
}
GOLDEN = (TOP / "tests/golden/1.2/uplink.txt").read_text("ascii")
LINES = [line for line in GOLDEN.splitlines() if line and line[0] != "#"]


def scripts():
    """Maps the limits of a sender to its input and its expected output."""
    found = defaultdict(lambda: ([], []))
    for line in LINES:
        kind, *words = line.split()
        if kind == "limits":
            commands, results = found[tuple(words)]
        elif kind in ("data", "parity"):
            results.append(f"frame {words[0]}")
        elif kind in ("datagram", "line", "dropped"):
            results.append(line)
        else:
            commands.append(f"{line}\n")
    return found


def sends_golden_frames(target, limits, commands, results):
    names = ("COLUMNS", "RING", "ROOM", "PARITY")
    defines = [f"QRES_UPLINK_{n}={v}" for n, v in zip(names, limits, strict=True)]
    defines.append("QRES_UPLINK_SPLIT=0")
    with tempfile.TemporaryDirectory() as directory:
        program = target.build(DEVICE, Path(directory, "device"), *defines)
        lines = target.run(program, "".join(commands).encode()).splitlines()
    # The frozen file has no schema frames; they leave the others unchanged.
    announced = {line.split()[1] for line in lines if line.startswith("frame 00")}
    boots = [line.split(" ", 2)[2] for line in commands if line.startswith("boot")]
    assert announced <= {Schema(text.rstrip()).frame().hex() for text in boots}
    lines = [line for line in lines if not line.startswith("frame 00")]
    for line, expected in zip(lines, results, strict=True):
        found = line.rsplit(" ", 1)[0] if line.startswith("frame") else line
        assert found == expected, f"expected {expected}, found {found}"


def sends_schema_frames(target):
    """No row fits beside a mark here, so the frames are those of the reference."""
    text, row = "60s a/10 b/10 c/10 d/100", [215, 450, 10132, 330]
    sender = Sender(text, 0)
    frames = [frame for _ in range(70) for frame in sender.send(row, 11)]
    assert frames.count(sender.schema.frame()) == 5
    script = f"boot 0 {text}\nroom 11\nrow {' '.join(map(str, row))}\nrepeat 69\n"
    with tempfile.TemporaryDirectory() as directory:
        program = target.build(DEVICE, Path(directory, "device"))
        lines = target.run(program, script.encode()).splitlines()
    assert [line.split()[1] for line in lines] == [frame.hex() for frame in frames]


def run_with_defaults(target, script, *defines):
    with tempfile.TemporaryDirectory() as directory:
        program = target.build(DEVICE, Path(directory, "device"), *defines)
        lines = target.run(program, script.encode()).splitlines()
    return [line.split()[1] for line in lines]


def splits_by_default(target):
    text, row = "60s temp/100 hum/100 pressure battery", [2150, 4800, 101325, 3300]
    sender = SplittingSender(text, 0)
    packets = [packet for _ in range(100) for packet in sender.send(row, 11)]
    assert len(packets) >= 200 and sender.dropped == 0
    script = f"boot 0 {text}\nroom 11\nrow {' '.join(map(str, row))}\nrepeat 99\n"
    assert run_with_defaults(target, script) == [packet.hex() for packet in packets]


def reports_too_many_columns(target):
    text = "60s a b c d e f g h i"
    report = b"\0" + (Schema(text).hash ^ 2).to_bytes(4, "little")
    script = f"boot 15 {text}\nrow 1 2 3 4 5 6 7 8\nrepeat 32\n"
    for defines in [], ["QRES_UPLINK_SPLIT=0"]:
        assert run_with_defaults(target, script, *defines) == [report.hex()] * 3


def sends_golden_pieces(target):
    text = (TOP / "tests/golden/1.4/uplink_split.txt").read_text("ascii")
    lines = [line.split() for line in text.splitlines() if line and line[0] != "#"]
    [limits] = {tuple(words[1:]) for words in lines if words[0] == "limits"}
    names = ("COLUMNS", "RING", "ROOM", "PARITY", "SPLIT")
    defines = [f"QRES_UPLINK_{n}={v}" for n, v in zip(names, [*limits, 1], strict=True)]
    inputs = ("boot", "room", "row", "repeat", "hurry", "count")
    script = "".join(" ".join(words) + "\n" for words in lines if words[0] in inputs)
    with tempfile.TemporaryDirectory() as directory:
        program = target.build(DEVICE, Path(directory, "device"), *defines)
        found = target.run(program, script.encode()).splitlines()
    expected = [words[1] for words in lines if words[0] in ("packet", "dropped")]
    assert [line.split()[1] for line in found] == expected


def keeps_bounds(target):
    """The distances exceed 16 and 31 bits. The last three values are missing."""
    top = 2**31 - 1
    values = [0] * 5 + [70000, -70000, -70001, top, -top, 1 - top] + [-top - 1] * 3
    script = "boot 99 60s a\nbounds 70000\n" + "".join(f"row {v}\n" for v in values)
    with tempfile.TemporaryDirectory() as directory:
        program = target.build(DEVICE, Path(directory, "device"))
        lines = target.run(program, script.encode()).splitlines()
    assert [int(line.split()[2]) for line in lines] == [1, 2, 3, 4, 8, 9, 10, 12], lines


def host_decodes_golden_frames():
    commands, expected = [], []
    for line in LINES:
        kind, *words = line.split()
        if kind == "boot":
            rows = []
            commands.append(f"s {' '.join(words)}\n")
        elif kind == "row":
            rows.append(words)
        elif kind == "repeat":
            rows += rows[-1:] * int(words[0])
        elif kind == "data":
            first, count, age = map(int, words[1:])
            values = [value for row in rows[first : first + count] for value in row]
            commands.append(f"d {words[0]}\n")
            expected.append((first, [str(age), *values]))
    output = subprocess.check_output(sys.argv[1], input="".join(commands), text=True)
    assert expected
    for line, (first, content) in zip(output.splitlines(), expected, strict=True):
        number, bits, *found = line.split()
        assert (int(number), found) == (first % 2 ** int(bits), content), line


if __name__ == "__main__":
    require(*TARGETS.values())
    cases = {
        f"{name}, limits {' '.join(limits)}": partial(
            sends_golden_frames, target, limits, *script
        )
        for name, target in TARGETS.items()
        for limits, script in scripts().items()
    }
    for name, target in TARGETS.items():
        cases[f"{name}, schema frames"] = partial(sends_schema_frames, target)
        cases[f"{name}, pieces"] = partial(sends_golden_pieces, target)
        cases[f"{name}, bounds"] = partial(keeps_bounds, target)
    for name in "host as C99", "ATmega328P":
        target = TARGETS[name]
        cases[f"{name}, default pieces"] = partial(splits_by_default, target)
        cases[f"{name}, nine columns"] = partial(reports_too_many_columns, target)
    sys.exit(run_cases({**cases, "host decoder": host_decodes_golden_frames}))
