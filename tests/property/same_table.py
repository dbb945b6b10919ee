#!/usr/bin/env python3
"""same_table.py: every reader gets the same table from the same input.

Usage: same_table.py QRES TABLE_CLIENT [QRESD]

Each input of tests/support/reader_inputs.py goes to each reader as a file, as
a pipe, after `compress` and as a typed .qres file. With QRESD, only the recorder
is tested. Prints TAP.
"""

import csv
import io
import json
import math
import struct
import subprocess
import sys
import tempfile
from datetime import datetime, timedelta
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from reader_inputs import (  # noqa: E402
    all_cases,
    assert_same,
    delimited_cases,
    json_cases,
    run_tap,
)

QRES, CLIENT, *QRESD = (str(Path(word).resolve()) for word in sys.argv[1:])


def run(*words, data=b""):
    done = subprocess.run([str(word) for word in words], input=data,
                          capture_output=True, check=False)
    assert done.returncode == 0, (words[1:], done.stderr)
    return done.stdout


def parse_time(text):
    """A typed table prints timestamps without a zone as UTC."""
    return datetime.fromisoformat(text.removesuffix("Z"))


def parse_json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


def check_objects(case, text):
    objects = parse_json_lines(text)
    assert_same(list(objects[0]), list(case.names))
    assert_same([[parse_time(cell) if name == "time" else cell
                  for name, cell in row.items()] for row in objects], case.rows)


def check_cat(case, path, data):
    packed = (path.read_bytes() if str(path).endswith(".qres")
              else run(QRES, "compress", "-q", path, "-o", "-", data=data))
    check_objects(case, run(QRES, "cat", "--jsonl", "-", data=packed))


def check_library(case, path, data):
    parsers = {"-": lambda _: None, "n": float,
               "s": lambda text: bytes.fromhex(text).decode(),
               "t": lambda text: datetime(1970, 1, 1) + timedelta(
                   microseconds=int(text) // 1000)}
    text = run(CLIENT, "/dev/stdin" if data else path, data=data).decode()
    assert_same([[parsers[cell[0]](cell[1:]) for cell in line.split("\t")]
                 for line in text.splitlines()], [list(case.names), *case.rows])


def check_watch(case, path, data):
    """The filled table repeats the input, with a status after each number."""
    with tempfile.TemporaryDirectory() as scratch:
        filled = Path(scratch, "filled.csv")
        run(QRES, "watch", "-q", path, "--fill", filled, data=data)
        text = filled.read_bytes().decode()
    table = list(csv.DictReader(io.StringIO(text), delimiter=text[len("time")]))
    assert_same([name for name in table[0] if not name.endswith(".status")],
                list(case.names))
    assert_same([parse_time(row["time"]) for row in table],
                case.column("time"))
    assert_same([row[case.names[3]] for row in table], case.column(case.names[3]))
    for name in case.numeric_names:
        assert_same([float(row[name].replace(",", "."))
                     if row[name + ".status"] == "exact" else None for row in table],
                    case.column(name))


def check_bench(case, path, data):
    report, = json.loads(run(QRES, "bench", "--json", "--level", "fast", path,
                             data=data))["files"]
    assert_same([series["name"] for series in report["series"]], case.numeric_names)
    assert report["rows"] == len(case.rows), report["rows"]


def check_packets(case, path, data):
    packets = run(QRES, "packets", "-q", "encode", "--view", "f64", path, "-o", "-",
                  data=data)
    samples = run(QRES, "packets", "-q", "decode", "-", "-o", "-", data=packets)
    columns = [case.column(name) for name in case.numeric_names]
    expected = [cell for row in zip(*columns, strict=True) for cell in row]
    code = {2: "h", 4: "i", 8: "d"}[len(samples) // len(expected)]
    assert_same([None if math.isnan(cell) else cell
                 for cell, in struct.iter_unpack("<" + code, samples)], expected)


def check_neuron(case, path, data):
    name = case.numeric_names[-1]
    rows = parse_json_lines(run(QRES, "neuron", "--json", "--column", name, path,
                                data=data))
    assert_same([row["value"] for row in rows], case.column(name))


def check_stream(path, packed):
    one, other = (run(QRES, "stream", "send", each, "-o", "-")
                  for each in (path, packed))
    assert one == other, "the frames differ from those of the compressed file"


def check_train(path):
    """Priors are fitted to row groups, so `train` compresses at level edge."""
    packed = run(QRES, "compress", "-q", "--level", "edge", path, "-o", "-")
    assert (run(QRES, "train", "-q", path, "-o", "-")
            == run(QRES, "train", "-q", "-", "-o", "-", data=packed))


def check_recorder(case, state):
    run(*QRESD, "--state", state, "--stdin", "x", data=case.content)
    check_objects(case, run(QRES, "query", "--state", state, "--jsonl", "x"))


def list_checks(case, folder):
    path, packed = folder / case.name, folder / (case.name + ".qres")
    typed = folder / (case.name + ".typed.qres")
    path.write_bytes(case.content)
    run(QRES, "compress", "-q", path, "-o", packed)
    is_large = len(case.rows) > 10000
    forms = {"file": (path, b""), "pipe": ("-", case.content), "qres": (packed, b"")}
    if not case.is_array:
        run(CLIENT, path, typed)
        forms["typed"] = typed, b""
    for check in (check_cat, check_library, check_watch, check_bench, check_packets,
                  check_neuron):
        # These two load their input with the same function as `packets`.
        is_covered = check in (check_bench, check_neuron) and case.name != "comma.csv"
        for form in ["file"] if is_large or is_covered else forms:
            if not (check is check_watch and case.is_array):
                yield (f"{case.name}, {form}: {check.__name__[6:]}", check, case,
                       *forms[form])
    yield f"{case.name}: stream", check_stream, path, packed
    if case.name == "large.jsonl":  # training takes a second
        yield f"{case.name}, typed: train", run, QRES, "train", typed, "-o", "-"
        yield f"{case.name}: train", check_train, path


def list_recorder_checks(folder):
    for case in delimited_cases() + json_cases():
        if not case.name.endswith(".gz"):  # it reads lines
            yield f"{case.name}: qresd", check_recorder, case, folder / case.name


def main():
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        if QRESD:
            return run_tap(list_recorder_checks(folder))
        return run_tap(check for case in all_cases()
                       for check in list_checks(case, folder))


if __name__ == "__main__":
    sys.exit(main())
