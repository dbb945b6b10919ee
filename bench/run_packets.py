#!/usr/bin/env python3
"""run_packets.py: measures the compression ratio of 256-row packets.

Usage: run_packets.py QRES [--check]

Converts each file to interleaved float32 (empty and NA cells become NaN), encodes it
as cold and warm packets at levels 0 and 1, and verifies the round trip. Writes
bench/results/packets.md. --check fails if a target is missed.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""

import array
import csv
import json
import math
import pathlib
import subprocess
import sys
import tempfile

import figures

# Ratios to reach, cold and warm; None: none is set.
TARGETS = {
    "smoothsine_proxy": (12, 20), "jena_2016h1": (4.2, 5.5),
    "italypower": (3.0, 3.1), "wafer": (5.8, 6.2), "ecg5000": (1.27, 1.30),
    "motestrain": (1.27, 1.32), "etth1": (4.9, 5.4), "household": (7.5, 8.0),
    "beijing_pm25": (9.8, 10.8), "beijing_nan": (3.9, 4.5),
    "airquality_uci": (4.2, 4.5), "wsn_tmote": (11.8, 11.9),
    "daphnet_acc": (5.3, 5.45), "mitbih_100": (7.9, 8.5),
    "nab_known": (1.98, None), "nab_aws": (3.15, None),
}
HIDDEN = ("smoothsine_proxy", "italypower", "wafer")
ALL, OTHERS = 1.25, 1.18
NAN = b"\x00\x00\xc0\x7f"


def samples(path):
    """The cells as float32, and the number of columns."""
    with open(path, newline="") as file:
        rows = list(csv.reader(file))[1:]
    out = bytearray()
    for row in rows:
        for cell in row:
            out += NAN if cell in ("", "NA") else array.array(
                "f", [float(cell)]).tobytes()
    return bytes(out), len(rows[0])


def code(qres, folder, content, columns, words):
    """The report of one file, after it was decoded and compared."""
    raw, packed, back = (folder / n for n in ("raw", "packed", "back"))
    raw.write_bytes(content)
    done = subprocess.run(
        [qres, "packets", "encode", raw, "-o", packed, "-f", "--json",
         "--type", "f32le", "--channels", str(columns), "--rows", "256",
         *words], capture_output=True, text=True, check=True)
    subprocess.run([qres, "packets", "decode", packed, "-o", back, "-fq"],
                   check=True)
    if back.read_bytes() != content:
        raise SystemExit(f"{words}: decoded data differs from the input")
    return json.loads(done.stdout)


RUNS = {"cold": ["--cold"], "warm": [], "quarter": ["--cold"],
        "cold 0": ["--cold", "--level", "0"], "warm 0": ["--level", "0"]}


def measure(qres, data):
    results = {}
    with tempfile.TemporaryDirectory() as name:
        for each in figures.SETS:
            parts = [samples(path) for path in figures.files_of(data, each)]
            for run, words in RUNS.items():
                sums = {"raw_bytes": 0, "packet_bytes": 0, "schema_bytes": 0}
                for content, columns in parts:
                    rows = len(content) // 4 // columns
                    more = ["--learn", str(max(rows // 4, 1))] \
                        if run == "quarter" else []
                    report = code(qres, pathlib.Path(name), content, columns,
                                  words + more)
                    for key in sums:
                        sums[key] += report[key]
                results[each, run] = sums
            print(f"{each:18} " + " ".join(f"{ratio(results, each, run):7.3f}"
                                           for run in RUNS), file=sys.stderr)
    return results


def ratio(results, name, run):
    sums = results[name, run]
    return sums["raw_bytes"] / sums["packet_bytes"]


def best_peers():
    best = {}
    with open(figures.HERE / "peers.csv", newline="") as file:
        for row in csv.DictReader(file):
            if row["table"] == "rows256_f32":
                name, value = row["set"], float(row["ratio"])
                if value > best.get(name, (0, ""))[0]:
                    best[name] = value, row["peer"]
    return best


def against_peers(results, peers, names):
    return math.exp(sum(math.log(ratio(results, name, "cold") /
                                 peers[name][0]) for name in names)
                    / len(names))


INTRODUCTION = """\
# Compression of 256-row packets

Written by `bench/run_packets.py build/release/qres`. All round trips were verified.

Each packet holds 256 rows of all columns of a dataset. Values are compression
ratios: float32 bytes divided by packet bytes, including the header and CRC-16.
Packets use level `edge` unless stated.

- **cold**: packets that can each be decoded alone.
- **warm**: packets that can be decoded only after the previous one.
- **cold, trained on 25%**: the initial predictor state is trained on only the first
  quarter of the rows.
- **link, bytes**: the size of the configuration that both ends hold in advance (the
  schema, transforms and initial predictor state). The ratios exclude it.
- **best other codec**: the best stored result for blocks of 256 samples, from
  `bench/peers.csv`.

| dataset | cold | warm | cold, trained on 25% | cold, level fast | \
warm, level fast | link, bytes | best other codec |"""


def write_table(results, peers, means, out):
    print(INTRODUCTION, file=out)
    print("|---|" + "---:|" * 7, file=out)
    for name in figures.SETS:
        print(f"| {name} | {ratio(results, name, 'cold'):.2f} | "
              f"{ratio(results, name, 'warm'):.2f} | "
              f"{ratio(results, name, 'quarter'):.2f} | "
              f"{ratio(results, name, 'cold 0'):.2f} | "
              f"{ratio(results, name, 'warm 0'):.2f} | "
              f"{results[name, 'cold']['schema_bytes']:,} | "
              f"{peers[name][0]:.2f} {peers[name][1]} |", file=out)
    print("\nThe geometric mean of the cold ratio divided by the best other "
          f"codec's ratio is\n{means[0]:.3f} without published_proxies and "
          f"alp_samples. It is {means[1]:.3f}\nalso excluding "
          f"{', '.join(HIDDEN)}.", file=out)


def missed(results, means):
    for name, wanted in TARGETS.items():
        for run, target in zip(("cold", "warm"), wanted):
            if target is not None and ratio(results, name, run) < target:
                yield f"{name}, {run}"
    if means[0] < ALL or means[1] < OTHERS:
        yield "geometric means"


def main():
    qres, data = figures.arguments(__doc__)
    peers = best_peers()
    results = measure(qres, data)
    means = [against_peers(results, peers, [n for n in TARGETS
                                            if n not in left_out])
             for left_out in ((), HIDDEN)]
    with open(figures.results("packets.md"), "w") as out:
        write_table(results, peers, means, out)
    faults = list(missed(results, means))
    print("missed targets: " + ("; ".join(faults) or "none"), file=sys.stderr)
    return 1 if faults and "--check" in sys.argv else 0


if __name__ == "__main__":
    sys.exit(main())
