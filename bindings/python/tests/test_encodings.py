#!/usr/bin/env python3
"""test_encodings.py: UTF-16, Windows-1252 and Shift-JIS through every reader.

Usage: test_encodings.py TREE QRES. One TAP row a test.
"""

import sys
from unittest import TestCase

import qres
from frame_checks import noticed, run_module
from test_reading import check_columns, plain_and_compressed

raises = TestCase().assertRaisesRegex
WESTERN = "n;Temp °C;Ort\r\n1;21,5 °C;Küche\r\n2;22,25 °C;Büro\r\n"
JAPANESE = "n,温度,場所\r\n1,21.5℃,ポンプ室\r\n2,22.25℃,表\r\n"


def test_detected_encodings(directory):
    western = {"n": [1, 2], "Temp °C": [21.5, 22.25], "Ort": ["Küche", "Büro"]}
    japanese = {"n": [1, 2], "温度": [21.5, 22.25], "場所": ["ポンプ室", "表"]}
    for text, name, columns, unit in ((WESTERN, "UTF-8", western, "°C"),
                                      (WESTERN, "Windows-1252", western, "°C"),
                                      ("\ufeff" + WESTERN, "UTF-16LE", western, "°C"),
                                      (JAPANESE, "UTF-16BE", japanese, "℃"),
                                      (JAPANESE, "Shift-JIS", japanese, "℃")):
        for path in plain_and_compressed(directory, text.encode(name)):
            table = qres.open(path)
            assert (table.encoding, table.fields[1].unit) == (name, unit)
            check_columns(table, columns)


def test_doubtful_encoding_and_override(directory):
    data = "n,Цех\n1,Насос\n".encode("cp1251")
    for path in plain_and_compressed(directory, data):
        with noticed("specify encoding"):
            table = qres.open(path)
            assert table.names[0] == "n"
        assert table["n"].tolist() == [1] and len(table) == 1
        with raises(qres.DataError, "specify encoding"):
            table.to_pandas()
        table = qres.open(path, encoding="cp1251")
        assert table.encoding == "CP1251"
        check_columns(table, {"n": [1], "Цех": ["Насос"]})


def test_only_invalid_text_is_refused(directory):
    data = "n,t,Ort\n1,2 °C,Küche\n2,3 °C,温室\n".encode() + b"3,4 \xb0C,B\xfcro\n"
    for path in plain_and_compressed(directory, data):
        for source in (path, [path]):
            table = qres.open(source)
            assert table["t"].tolist() == [2, 3, 4]
            with raises(qres.DataError, "column 2 is not valid UTF-8"):
                table["Ort"]


def test_files_in_different_encodings(directory):
    paths = [directory / f"{name}.csv" for name in ("cp1252", "utf-16", "utf-8")]
    for path in paths:
        path.write_bytes(WESTERN.encode(path.stem))
    table = qres.open(paths)
    assert table["Ort"].tolist() == ["Küche", "Büro"] * 3
    assert table.encoding.startswith("Windows-1252, UTF-16")


def test_append_converts_rows(directory):
    for name in ("cp932", "utf-16-le"):
        _, path = plain_and_compressed(directory, "n,場所\n1,表\n".encode(name))
        qres.append(path, {"場所": ["温室"], "n": [2]})
        check_columns(qres.open(path), {"n": [1, 2], "場所": ["表", "温室"]})


if __name__ == "__main__":
    sys.exit(run_module(globals()))
