#!/usr/bin/env python3
"""long_stream.py: a stream longer than memory, and a few rows of its middle.

Usage: long_stream.py QRES ROWS MEGABYTES [--results FILE]. ROWS is the
program of rows.c. So many MB of float32 go through compress and decompress by
pipes, under a limit of the address space that does not depend on their
number; every byte is compared. Then 100 rows of the middle are printed, and
what that reads is counted: it must be below 1 MB, whatever the file's size.
Prints TAP rows; a build with a sanitizer is not measured.
"""

import resource
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))

import figures

ROW_SIZE = 16
LIMIT = 128 << 20  # of the address space
READ_MAX = 1000000
SHAPE = ["--type", "f32le", "--channels", "4"]


def limit():
    resource.setrlimit(resource.RLIMIT_AS, (LIMIT, LIMIT))


class Test:
    def __init__(self, qres, rows, size):
        self.qres, self.rows = qres, rows
        self.count = size * 1000000 // ROW_SIZE
        program = Path(qres).read_bytes()
        self.measured = b"__asan_init" not in program and \
            b"__gcov" not in program
        self.reads_counts = b"__gcov" in program  # its own, at exit
        self.done = self.bad = 0

    def row(self, good, name):
        self.done += 1
        self.bad += not good
        print(f"{'ok' if good else 'not ok'} {self.done} - {name}")

    def pipe(self, first, second, limited):
        """first | second; `limited` is the one under the limit."""
        start = time.monotonic()
        a = subprocess.Popen(first, stdout=subprocess.PIPE,
                             preexec_fn=limit if self.measured and
                             limited is first else None)
        b = subprocess.Popen(second, stdin=a.stdout,
                             preexec_fn=limit if self.measured and
                             limited is second else None)
        a.stdout.close()
        good = (b.wait() == 0) & (a.wait() == 0)
        return good, time.monotonic() - start

    def compress(self, group, path):
        ours = [self.qres, "compress", "-q", "-f", *SHAPE, *group, "-", "-o",
                path]
        made = [self.rows, "write", "0", str(self.count)]
        return self.pipe(made, ours, ours)

    def decompress(self, path):
        ours = [self.qres, "decompress", "-q", path, "-o", "-"]
        return self.pipe(ours, [self.rows, "compare", "0", str(self.count)],
                         ours)

    def wanted(self, first, count):
        done = subprocess.run([self.rows, "write", str(first), str(count)],
                              capture_output=True, check=True)
        return [[round(each, 2) for each in cells]
                for cells in struct.iter_unpack("<4f", done.stdout)]

    def cat(self, path):
        """Whether 100 rows of the middle are right, and the bytes read."""
        first = self.count // 2
        before = read_so_far()
        done = subprocess.run([self.qres, "cat", path, "--rows",
                               f"{first}:{first + 100}"],
                              capture_output=True, text=True)
        read = read_so_far() - before
        rows = [[float(cell) for cell in line.split(",")]
                for line in done.stdout.splitlines()[1:]]
        return rows == self.wanted(first, 100), read


def read_so_far():
    """Bytes read by this process and those it has waited for."""
    for line in Path("/proc/self/io").read_text().splitlines():
        if line.startswith("rchar:"):
            return int(line.split()[1])
    raise SystemExit("/proc/self/io: no rchar line found")


INTRODUCTION = f"""\
# Compressing a stream larger than memory

Written by `tests/property/long_stream.py` on {figures.processor()}.

Four columns of float32 are piped through `qres compress` and `qres decompress`, each
limited to {LIMIT >> 20} MB of address space, and every byte is verified. `qres cat`
then reads 100 rows from the middle of the file. Times are elapsed times.

| rows per row group | raw bytes | compressed bytes | compress, s | decompress, s | \
bytes read by `qres cat` |
|---|---:|---:|---:|---:|---:|
"""


def main():
    words = sys.argv[1:]
    test = Test(words[0], words[1], int(words[2]))
    lines = []
    for name, group in (("default", []), ("256", ["--group", "256"])):
        with tempfile.TemporaryDirectory() as folder:
            path = str(Path(folder) / "long.qres")
            coded, encode_s = test.compress(group, path)
            size = Path(path).stat().st_size if coded else 0
            back, decode_s = test.decompress(path)
            good, read = test.cat(path)
            lines.append(f"| {name} | {test.count * ROW_SIZE} | {size} | "
                         f"{encode_s:.0f} | {decode_s:.0f} | {read} |\n")
            case = f"row group size {name}"
            test.row(coded, f"{case}: compresses {words[2]} MB within "
                     f"{LIMIT >> 20} MB of memory")
            test.row(back, f"{case}: decompressed data matches the input")
            test.row(good, f"{case}: cat returns 100 rows from the middle")
            if not test.reads_counts:
                test.row(read < READ_MAX and read < max(size // 4, 200000),
                         f"{case}: cat reads {read} of {size} bytes")
    if "--results" in words:
        with open(words[words.index("--results") + 1], "w") as out:
            out.write(INTRODUCTION)
            out.writelines(lines)
    print(f"1..{test.done}")
    return test.bad != 0


sys.exit(main())
