#!/usr/bin/env python3
"""count_codec.py: instructions of coding and decoding a shipped sample.

usage: count_codec.py PROGRAM [--write]. Runs PROGRAM (count_codec.c) under
callgrind: samples/jena.csv in columns of float32, at levels 0 and 1. A count
may be 2 % above that of bench/instructions.txt, which --write sets. They
hold for the compiler and the CPU named there; others are shown, not judged.
"""
import pathlib
import re
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
FILE = HERE / "instructions.txt"
SAMPLE = HERE.parent / "samples" / "jena.csv"
SLACK = 1.02


def count(program, function, *words):
    done = subprocess.run(
        ["valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null",
         f"--toggle-collect={function}", program, str(SAMPLE), *words],
        capture_output=True, text=True, check=True)
    found = re.search(r"Collected : (\d+)", done.stderr)
    return int(found.group(1)), done.stdout.strip()


def main():
    if not shutil.which("valgrind"):
        print("1..0 # SKIP valgrind is not installed")
        return 77
    found, build = {}, ""
    for level in "01":
        for way, function in (("encode", "qres_compress"),
                              ("decode", "qres_decompress")):
            found[f"{way} {level}"], build = count(sys.argv[1], function,
                                                   way, level)
    if "--write" in sys.argv:
        FILE.write_text(build + "\n" + "".join(
            f"{number} {key}\n" for key, number in found.items()))
    lines = FILE.read_text().splitlines()
    known = {key: int(number) for number, key in
             (line.split(" ", 1) for line in lines[1:])}
    wrong = 0
    for i, (key, number) in enumerate(found.items(), 1):
        judged = build == lines[0]
        good = not judged or number <= known[key] * SLACK
        wrong += not good
        print(f"{'ok' if good else 'not ok'} {i} - {key}: {number} "
              f"instructions, {100 * number / known[key] - 100:+.1f} %"
              + ("" if judged else f" # no baseline for {build}"))
    print(f"1..{len(found)}")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
