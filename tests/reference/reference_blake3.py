#!/usr/bin/env python3
"""reference_blake3.py: compares the core's BLAKE3 with b3sum, from its authors.

Usage: reference_blake3.py LIBQRES. Prints TAP.
"""

import ctypes
import random
import shutil
import subprocess
import sys
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import tap

library = ctypes.CDLL(sys.argv[1])
KEY = bytes(range(100, 132))
CONTEXT = b"QRES test of key derivation"
OUTPUT_SIZE = 131  # more than two blocks
# Around the ends of blocks, chunks and subtrees.
ENDS = [64, 128, *(1024 * chunks for chunks in (*range(1, 9), 16, 31, 100, 1024))]
SIZES = [*range(9), *(end + offset for end in ENDS for offset in (-1, 0, 1))]
MODES = {
    "init": ([], []),
    "init_keyed": ([KEY], ["--keyed"]),
    "init_derive": ([CONTEXT, ctypes.c_size_t(len(CONTEXT))],
                    ["--derive-key", CONTEXT]),
}


def agrees(mode, directory):
    arguments, options = MODES[mode]
    state, output = (ctypes.c_uint64 * 1024)(), ctypes.create_string_buffer(OUTPUT_SIZE)
    for size in SIZES:
        data = random.Random(size).randbytes(size)
        (directory / "input").write_bytes(data)
        expected = subprocess.check_output(
            ["b3sum", "--raw", f"--length={OUTPUT_SIZE}", *options, "input"],
            input=KEY, cwd=directory)
        getattr(library, f"qres_blake3_{mode}")(state, *arguments)
        library.qres_blake3_push(state, data, ctypes.c_size_t(size))
        library.qres_blake3_pull(state, ctypes.c_uint64(0), output,
                                 ctypes.c_size_t(OUTPUT_SIZE))
        assert output.raw == expected, size


if shutil.which("b3sum") is None:
    print("1..0 # SKIP requires b3sum")
    sys.exit(77)
sys.exit(tap.run([(mode, partial(agrees, mode)) for mode in MODES],
                 fixture=tap.temporary_directory))
