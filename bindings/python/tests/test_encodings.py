#!/usr/bin/env python3
"""test_encodings.py: UTF-16, Windows-1252 and Shift-JIS through every reader.

Usage: test_encodings.py TREE QRES. One TAP row a test.
"""

import sys

import qres
from frame_checks import noticed, run_module
from test_reading import check_columns, plain_and_compressed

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
            assert qres.open(path).names == ["n", "Öåõ"]
        table = qres.open(path, encoding="cp1251")
        assert table.encoding == "CP1251"
        check_columns(table, {"n": [1], "Цех": ["Насос"]})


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
