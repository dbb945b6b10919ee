#!/usr/bin/env python3
"""array_layouts.py: big-endian and Fortran-order NumPy files.

Usage: array_layouts.py QRES. Prints TAP.
"""

import gzip
import subprocess
import sys
import tempfile
from itertools import accumulate, product
from pathlib import Path
from random import Random

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from reader_inputs import npy_bytes, run_tap  # noqa: E402

QRES = str(Path(sys.argv[1]).resolve())
LAYOUTS = list(product("<>", (False, True)))


def qres(*words, data=b"", status=0):
    done = subprocess.run([QRES, *map(str, words)], input=data, capture_output=True,
                          check=False)
    assert done.returncode == status, (words, done.returncode, done.stderr)
    return done.stderr.decode() if status else done.stdout


def compress(source, *options, data=b"", status=0):
    return qres("compress", "-q", source, "-o", "-", *options, data=data, status=status)


def restore(packed):
    return qres("decompress", "-q", "-", "-o", "-", data=packed)


def make_rows(count, channels):
    rng = Random(count)
    columns = [accumulate(rng.randrange(-9, 10) for _ in range(count))
               for _ in range(channels)]
    return [[cell + 9000 for cell in row] for row in zip(*columns, strict=True)]


def check_round_trip(path, descr, is_fortran, rows):
    content = npy_bytes(descr, rows, is_fortran)
    plain = npy_bytes("<" + descr[1:], rows)
    options = "--group", 64, "--level", "archive"
    expected = compress("-", *options, data=plain)
    for stored in content, gzip.compress(content):
        path.write_bytes(stored)
        packed = compress(path, *options)
        assert packed == compress("-", *options, data=stored), "from a pipe"
        assert len(packed) == len(expected) and packed[6:8] == b"\1\2"
    assert restore(packed) == content
    assert qres("cat", "-", data=packed) == qres("cat", "-", data=expected)


def check_error_bound(path, descr, is_fortran, option, bound):
    rows, values = make_rows(500, 3), []
    for content in npy_bytes(descr, rows, is_fortran), npy_bytes("<f4", rows):
        path.write_bytes(content)
        values.append(qres("cat", "-", data=compress(path, option, bound)))
    assert values[0] == values[1] != qres("cat", "-", data=compress(path))


def check_append(path, first, second):
    rows = make_rows(300, 3)
    path.write_bytes(compress("-", data=npy_bytes(first[0] + "i4", rows[:100],
                                                  first[1])))
    qres("append", "-q", path, "-", data=npy_bytes(second[0] + "i4", rows[100:],
                                                   second[1]))
    assert qres("decompress", "-q", path, "-o", "-") == npy_bytes(
        first[0] + "i4", rows, first[1])


def check_temporary_file(path):
    """Exceeds the conversion block and what is restored in memory."""
    rows, channels = 70001, 32
    head = f"{{'descr': '>u8', 'fortran_order': True, 'shape': ({rows}, {channels})}}\n"
    content = b"\x93NUMPY\1\0" + bytes([len(head), 0]) + head.encode()
    for i in range(channels):
        period = b"".join((i * 1000 + k).to_bytes(8, "big") for k in range(997))
        content += (period * 71)[:8 * rows]
    path.write_bytes(content)
    packed = compress(path, "--level", "fast")
    assert restore(packed) == content
    last = qres("cat", "-", "--rows", rows - 1, data=packed).split()[-1]
    assert last.decode() == ",".join(str(i * 1000 + (rows - 1) % 997)
                                     for i in range(channels))


def check_errors(order, is_fortran):
    content = npy_bytes(order + "i2", make_rows(20, 2), is_fortran)
    assert "truncated NumPy" in compress("-", data=content[:-1], status=4)
    assert "data after" in compress("-", data=content + b"1", status=4)
    assert "truncated file" in qres("decompress", "-", "-o", "-", status=4,
                            data=compress("-", data=content)[:-3])


def list_checks(path):
    for order, is_fortran in LAYOUTS[1:]:
        name = f"{order}, {'Fortran' if is_fortran else 'C'} order"
        for kind, count, channels in (("i2", 1, 5), ("f4", 65, 1), ("u8", 128, 3),
                                      ("f8", 200, 7)):
            yield (f"{name}, {count} x {channels} {kind}", check_round_trip, path,
                   order + kind, is_fortran, make_rows(count, channels))
        for bound in ("--max-error", 4), ("--max-error-rel", 0.05):
            yield (f"{name}, {bound[0]}", check_error_bound, path, order + "f4",
                   is_fortran, *bound)
        yield f"{name}, errors", check_errors, order, is_fortran
    for first, second in product(LAYOUTS, LAYOUTS):
        yield f"append {second} to {first}", check_append, path, first, second
    yield "larger than the buffers", check_temporary_file, path


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        sys.exit(run_tap(list_checks(Path(scratch, "array"))))
