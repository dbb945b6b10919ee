#!/usr/bin/env python3
"""count_codec.py: instructions of coding and decoding a shipped sample.

usage: count_codec.py PROGRAM [--write]. Runs PROGRAM (count_codec.c) under
callgrind: samples/jena.csv in columns of float32, at levels 0 and 1. A count
may be 2 % above that of bench/instructions.txt, which --write sets. They
hold for the compiler and the CPU named there; others are shown, not judged.

count_codec.py PROGRAM --arm64 runs a static ARM64 build under QEMU instead, and
prints the instructions per value at the levels of ARM64_LEVELS.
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
WAYS = (("encode", "qres_compress"), ("decode", "qres_decompress"))
ARM64_LEVELS = {"quick": "4", "standard": "5", "archive": "3"}


def count(program, function, *words):
    done = subprocess.run(
        ["valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null",
         f"--toggle-collect={function}", program, str(SAMPLE), *words],
        capture_output=True, text=True, check=True)
    found = re.search(r"Collected : (\d+)", done.stderr)
    return int(found.group(1)), done.stdout.strip()


def count_emulated(program: str, level: str) -> dict[str, int]:
    """Instructions within each function of WAYS, from QEMU's log, which lists
    a block's instructions once and then has a line for each execution."""
    counts = {function: 0 for _, function in WAYS}
    blocks: dict[str, tuple[str, int]] = {}
    size, inside, caller = 0, "", ""
    with subprocess.Popen(
            ["qemu-aarch64-static", "-cpu", "cortex-a72", "-d",
             "in_asm,exec,nochain", program, str(SAMPLE), "decode", level],
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
            text=True) as qemu:
        for line in qemu.stderr or ():
            if line.startswith("0x"):
                size += 1
            elif line.startswith("Trace"):
                if size:
                    blocks[line], size = (line.split()[-1], size), 0
                function, instructions = blocks[line]
                if function in counts:
                    inside = function
                elif not inside or function == caller:
                    inside, caller = "", function
                if inside:
                    counts[inside] += instructions
    if qemu.returncode != 0:
        sys.exit(f"{program}: exit status {qemu.returncode}")
    return counts


def report_arm64(program: str) -> None:
    rows = SAMPLE.read_text().splitlines()[1:]
    values = sum(row.count(",") for row in rows)
    for name, level in ARM64_LEVELS.items():
        counts = count_emulated(program, level)
        for way, function in WAYS:
            print(f"{name} {way}: {counts[function] / values:.1f} "
                  "instructions per value")


def main():
    if "--arm64" in sys.argv:
        report_arm64(sys.argv[1])
        return 0
    if not shutil.which("valgrind"):
        print("1..0 # SKIP valgrind is not installed")
        return 77
    found, build = {}, ""
    for level in "01":
        for way, function in WAYS:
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
