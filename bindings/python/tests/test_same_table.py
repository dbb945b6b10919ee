#!/usr/bin/env python3
"""test_same_table.py: qres.open gets the same tables as the command's readers.

Usage: test_same_table.py TREE QRES. The inputs and the expected cells are those
of tests/property/same_table.py. Prints TAP.
"""

import io
import subprocess
import sys
import tempfile
from datetime import datetime
from pathlib import Path

import numpy as np
import pandas as pd
import pyarrow as pa
import qres

TREE, QRES = sys.argv[1:3]
sys.path.insert(0, str(Path(TREE, "tests", "support")))
from reader_inputs import all_cases, assert_same, run_tap  # noqa: E402


def plain_cell(cell):
    if pd.isna(cell):
        return None
    return cell.replace(tzinfo=None) if isinstance(cell, datetime) else cell


def check_columns(case, columns):
    assert_same(list(columns), list(case.names))
    for name, cells in columns.items():
        assert_same([plain_cell(cell) for cell in cells], case.column(name))


def check_pandas(case, source):
    check_columns(case, qres.open(source).to_pandas().to_dict("list"))


def check_arrow(case, source):
    check_columns(case, pa.table(qres.open(source)).to_pydict())


def check_decompress(case, packed):
    found, saved = qres.decompress(packed), np.load(io.BytesIO(case.content))
    assert found.dtype == saved.dtype and np.array_equal(found, saved)


def list_checks(case, folder):
    path = folder / case.name
    path.write_bytes(case.content)
    packed = subprocess.run([QRES, "compress", "-q", path, "-o", "-"], check=True,
                            capture_output=True).stdout
    for form, source in ("file", path), ("bytes", case.content), ("qres", packed):
        yield f"{case.name}, {form}: pandas", check_pandas, case, source
        yield f"{case.name}, {form}: Arrow", check_arrow, case, source
    if case.name.endswith(".npy"):
        yield f"{case.name}: decompress", check_decompress, case, packed


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        sys.exit(run_tap(check for case in all_cases()
                         for check in list_checks(case, Path(scratch))))
