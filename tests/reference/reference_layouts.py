#!/usr/bin/env python3
"""reference_layouts.py: row layouts, by the reference decoder and by qres.

Usage: reference_layouts.py QRES. Prints TAP.
"""
import io
import pathlib
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, "spec/reference")

from qres_reference import write_source  # noqa: E402
from row_layouts import RowLayouts  # noqa: E402

GOLDEN = pathlib.Path("tests/golden/1.2/layouts.qres")
TEXT = (b"time,temp,hum\r\n,degC,%\r\n"
        + b"".join(b"10:%02d,20.%d,5%d\r\n" % (i, i, i) for i in range(8))
        + b'10:08,20.8\r\n10:09,20.9,59,\r\n10:10,1,2,"3\r\n\r\n'
        + b"time,note,temp\r\n,,degC\r\n"
        + b'10:11,"a,\r\n""b""",21.0\r\ntime,hum\r\n')


def run(*command, given=None):
    return subprocess.run(command, input=given, stdout=subprocess.PIPE,
                          check=True).stdout


def check_both_restore(packed, text):
    assert run(sys.argv[1], "decompress", "-q", "-", given=packed) == text
    restored = io.BytesIO()
    write_source(packed, restored, None)
    assert restored.getvalue() == text


def example_of_the_specification():
    rewrite = RowLayouts(bytes.fromhex("04 2c 02 03 03 09 01"))
    stored = b"a,b,(layout)\n1,2,CAC\n4,3,CBBAB:b%cma%ak\n,5,BBBAB"
    assert rewrite.put(stored) + rewrite.finish() == b"a,b\n1,2\nb,a\n3,4\n5"


def golden_file():
    check_both_restore(GOLDEN.read_bytes(), TEXT)


def new_files():
    for text in (TEXT, TEXT[:-14], TEXT.replace(b"\r\n", b"\r"),
                 TEXT.decode().encode("utf-16"),
                 TEXT.replace(b"\r", b"").replace(b",", b"\t")):
        packed = run(sys.argv[1], "compress", "-q", "-", given=text)
        check_both_restore(packed, text)


print("1..3")
for number, case in enumerate(
        (example_of_the_specification, golden_file, new_files), 1):
    case()
    print(f"ok {number} - {case.__name__}")
