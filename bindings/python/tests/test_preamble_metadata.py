#!/usr/bin/env python3
"""test_preamble_metadata.py: the preamble, its settings and units in Python.

Usage: test_preamble_metadata.py TREE QRES. One TAP row a test.
"""

import sys

import qres
from frame_checks import run_module
from test_reading import check_columns, plain_and_compressed

TOP = "Model,Demo\n# note: first\n# note: second\nRate = 10 Hz\n"
ROWS = "0.1,20.5\n0.2,20.75\n0.3,21.5\n" * 4


def test_settings_and_units(directory):
    for separator in ",", "  ":
        text = TOP + ("x,temp\n[s],[K]\n" + ROWS).replace(",", separator)
        for path in plain_and_compressed(directory, text.encode()):
            with qres.open(path) as table:
                assert table.preamble == f"{TOP}[s]{separator}[K]\n"
                assert table.metadata == {"Model": "Demo", "note": "first\nsecond",
                                          "Rate": "10 Hz"}
                assert [field.unit for field in table.fields] == ["s", "K"]
                check_columns(table, {"x": [0.1, 0.2, 0.3] * 4,
                                      "temp": [20.5, 20.75, 21.5] * 4})


def test_no_preamble(directory):
    for path in plain_and_compressed(directory, ("x,temp\n" + ROWS).encode()):
        with qres.open(path) as table:
            assert (table.preamble, table.metadata) == ("", {})


if __name__ == "__main__":
    sys.exit(run_module(globals()))
