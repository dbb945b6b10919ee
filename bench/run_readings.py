#!/usr/bin/env python3
"""run_readings.py: measures compression of floats scaled from integer readings.

Usage: run_readings.py QRES [--print]

Converts a random walk of 16,384 12-bit readings to float32 and float64 with formulas
that are common in firmware. Measures cold 256-row packets and level 1 files, verifies
the round trips, and compares the sizes with those of the int32 readings. Writes
bench/results/readings.md, or standard output with --print.
"""

import array
import json
import pathlib
import random
import subprocess
import sys
import tempfile

import figures

ROWS = 16384


def single(value):
    return array.array("f", [value])[0]


# A product of two binary32 is exact in binary64: it is rounded once.
RULES = {
    "r * 0.1": lambda r, cut: cut(r * cut(0.1)),
    "r * 0.01": lambda r, cut: cut(r * cut(0.01)),
    "r / 100": lambda r, cut: cut(r / 100),
    "r * 0.0625": lambda r, cut: cut(r * 0.0625),
    "r / 131": lambda r, cut: cut(r / 131),
    "r * (3.3 / 4096)": lambda r, cut: cut(r * cut(cut(3.3) / 4096)),
    "r * (3.3 / 4095)": lambda r, cut: cut(r * cut(cut(3.3) / 4095)),
    "r * 3.3 / 4095": lambda r, cut: cut(cut(r * cut(3.3)) / 4095),
    "r * 0.01 - 40": lambda r, cut: cut(cut(r * cut(0.01)) - 40),
}


def walk():
    """Within 0..4095, steps of up to 8."""
    draw = random.Random(5)
    reading = 2000
    out = []
    for _ in range(ROWS):
        reading = min(max(reading + draw.randint(-8, 8), 0), 4095)
        out.append(reading)
    return out


def run(qres, folder, content, kind):
    """Bytes of packets, of their schema and of a file."""
    raw, packed, back = (folder / n for n in ("raw", "packed", "back"))
    raw.write_bytes(content)
    words = ["--type", kind, "--channels", "1"]
    done = subprocess.run([qres, "packets", "encode", raw, "-o", packed, "-f",
                           "--json", "--cold", "--rows", "256", *words],
                          capture_output=True, text=True, check=True)
    subprocess.run([qres, "packets", "decode", packed, "-o", back, "-fq"],
                   check=True)
    if back.read_bytes() != content:
        raise SystemExit(f"{kind}: decoded packets differ from the input")
    subprocess.run([qres, "compress", raw, "-o", packed, "-fq", "--level", "1",
                    *words], check=True)
    size = packed.stat().st_size
    subprocess.run([qres, "decompress", packed, "-o", back, "-fq"], check=True)
    if back.read_bytes() != content:
        raise SystemExit(f"{kind}: decompressed file differs from the input")
    report = json.loads(done.stdout)
    return report["packet_bytes"], report["schema_bytes"], size


INTRODUCTION = """\
# Floats scaled from integer readings

Written by `bench/run_readings.py build/release/qres`. All round trips were verified.

Firmware often converts an integer reading to a float with a simple formula. This
benchmark shows how much that conversion increases the compressed size. The input is
a random walk of {rows:,} readings `r` from a 12-bit converter. Each operation in a
formula rounds to the float type. All values are sizes in bytes.

- **packets**: all cold packets of 256 rows. A cold packet can be decoded alone.
- **link**: the configuration that both ends hold in advance to decode the packets.
- **file**: a compressed file at level `edge`.

For comparison, the unconverted int32 readings need {0:,} bytes as packets, {1:,}
for the link and {2:,} as a file.

| formula | float32: packets | link | file | float64: packets | link | file |"""


def write_table(qres, out):
    readings = walk()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        whole = run(qres, folder, array.array("i", readings).tobytes(),
                    "i32le")
        print(INTRODUCTION.format(*whole, rows=ROWS), file=out)
        print("|---|" + "---:|" * 6, file=out)
        for rule, apply in RULES.items():
            small = array.array("f", [apply(r, single) for r in readings])
            wide = array.array("d", [apply(r, float) for r in readings])
            sizes = (*run(qres, folder, small.tobytes(), "f32le"),
                     *run(qres, folder, wide.tobytes(), "f64le"))
            print(f"| `{rule}` | " + " | ".join(f"{s:,}" for s in sizes) +
                  " |", file=out)


def main():
    words = [a for a in sys.argv[1:] if a != "--print"]
    if len(words) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    if "--print" in sys.argv:
        write_table(words[0], sys.stdout)
        return 0
    with open(figures.results("readings.md"), "w") as out:
        write_table(words[0], out)
    return 0


if __name__ == "__main__":
    sys.exit(main())
