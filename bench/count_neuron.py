#!/usr/bin/env python3
"""count_neuron.py: instructions a sample, byte code against native code.

usage: count_neuron.py PROGRAM. Runs PROGRAM (count_neuron.c) under callgrind
with two counts of samples; the difference is exact. The gate: byte code of
the linear neuron takes at most 6 times what the native neuron takes.
"""
import re
import shutil
import subprocess
import sys

LIMIT = 6.0
COUNTS = (2000, 12000)


def collected(program, kind, count):
    done = subprocess.run(
        ["valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null",
         program, kind, str(count)], capture_output=True, text=True,
        check=True)
    return (int(re.search(r"Collected : (\d+)", done.stderr).group(1)),
            done.stdout)


def main():
    if not shutil.which("valgrind"):
        print("1..0 # SKIP valgrind is not installed")
        return 77
    each, said = {}, {}
    for kind in ("none", "native", "model", "code"):
        (few, _), (many, text) = (collected(sys.argv[1], kind, count)
                                  for count in COUNTS)
        each[kind] = (many - few) / (COUNTS[1] - COUNTS[0])
        said[kind] = text
    around = each.pop("none")
    for kind in each:
        each[kind] -= around
    ratio = each["code"] / each["native"]
    print("# instructions per sample: " + ", ".join(
        f"{kind} {count:.1f}" for kind, count in each.items()))
    same = said["native"] == said["code"]
    print(f"{'ok' if ratio <= LIMIT else 'not ok'} 1 - bytecode needs "
          f"{ratio:.2f} times the instructions of the native NLMS predictor "
          f"(limit {LIMIT:.0f})")
    print(f"{'ok' if same else 'not ok'} 2 - both give the same predictions")
    return 0 if ratio <= LIMIT and same else 1


if __name__ == "__main__":
    sys.exit(main())
