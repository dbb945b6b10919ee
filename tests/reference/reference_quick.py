#!/usr/bin/env python3
"""reference_quick.py: quick pages, by the reference decoder and by the C code.

Usage: reference_quick.py QRES LIBQRES. Prints TAP. The golden files are frozen. Each
has one column per shape of drawn_quick.h and is named quick_TYPE_DIGEST.qres, where
DIGEST begins the SHA-256 of its source.
"""
import ctypes as c
import random
import subprocess
import sys
from functools import partial
from hashlib import sha256
from pathlib import Path

sys.path.insert(0, "spec/reference")
sys.path.insert(0, "tests/support")
import tap
from entropy import Bytes, Refused
from qres_reference import read_file, restore
from quick import quick_cells

QRES, LIBRARY = sys.argv[1], c.CDLL(sys.argv[2])
WORK = (c.c_uint64 * (1 << 17))()


class Page(c.Structure):
    _fields_ = (("work", c.c_void_p), ("count", c.c_size_t), ("type", c.c_uint8),
                ("is_scalar", c.c_uint8))


class Reader(c.Structure):
    _fields_ = (("data", c.c_char_p), ("size", c.c_size_t), ("position", c.c_size_t),
                ("error", c.c_int))


def by_library(kind, rows, page):
    cells = (c.c_int64 * rows)()
    result = LIBRARY.qres_quick_decode(c.byref(Page(c.addressof(WORK), rows, kind)),
                                       c.byref(Reader(page, len(page))), cells, None,
                                       c.c_size_t(0))
    return None if result else list(cells)


def by_reference(kind, rows, page):
    try:
        return quick_cells(kind, rows, Bytes(page))
    except Refused:
        return None


def golden_file(kind):
    path, = Path("tests/golden/1.4").glob(f"quick_{kind}_*.qres")
    source = subprocess.check_output([QRES, "decompress", "-q", path, "-o", "-"])
    assert sha256(source).hexdigest()[:12] in path.name
    assert b"".join(restore(read_file(path.read_bytes()))) == source


def weather_table():
    path = Path("samples/jena.csv")
    file = subprocess.check_output(
        [QRES, "compress", "-q", "--level", "quick", path, "-o", "-"])
    assert b"".join(restore(read_file(file))) == path.read_bytes()


def changed_pages():
    """Both decoders accept the same pages, and return the same cells."""
    draw = random.Random(61)
    verdicts = []
    for path in sorted(Path("tests/fuzz/corpus/quick").glob("shape_*")):
        seed = path.read_bytes()
        rows = int.from_bytes(seed[1:3], "little") + 1
        for _ in range(20000 // rows):
            page = bytearray(seed[3:])
            page[int(len(page) * draw.random() ** 3)] ^= 1 << draw.randrange(8)
            cells = by_library(seed[0], rows, bytes(page))
            assert cells == by_reference(seed[0], rows, bytes(page)), page.hex()
            verdicts.append(cells is None)
    assert min(verdicts.count(True), verdicts.count(False)) > 100


if __name__ == "__main__":
    sys.exit(tap.run([*((f"golden file of {kind}", partial(golden_file, kind))
                        for kind in ("i16", "u64", "f32", "f64")),
                      weather_table, changed_pages], sys.argv[3:]))
