#!/usr/bin/env python3
"""run_ordinary_work.py: counts the ordinary changes to tables that need an option.

Usage: run_ordinary_work.py QRES DIRECTORY... Requires pandas and the package qres.
For each table with timestamps, it changes two rows in pandas and merges them back,
appends the second half, and deletes a day. pandas writes the new rows, with and
without its default index, and gives the expected result. A refused change is repeated
with the --time that its message names, or with --add-columns.
Exits with 1 if any result is wrong.
"""

import collections
import filecmp
import lzma
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import warnings
from collections.abc import Iterator

import numpy as np
import pandas as pd
import qres

SUFFIXES = (".csv", ".dat", ".txt", ".jsonl", ".epw", ".csv.xz")
Change = tuple[str, bytes, list[str], pd.DataFrame]  # name, file, command, result


def run(*arguments: str) -> str | None:
    """Returns the message of a failure."""
    done = subprocess.run([sys.argv[1], *arguments], capture_output=True, text=True,
                          errors="replace", check=False)
    return done.stderr.strip().splitlines()[-1] if done.returncode else None


def read(path: str) -> pd.DataFrame:
    frame: pd.DataFrame = qres.open(path).to_pandas()
    return frame.reset_index(drop=frame.index.name is None)


def compress(text: bytes) -> bytes:
    pathlib.Path("table.csv").write_bytes(text)
    problem = run("compress", "-qf", "table.csv", "-o", "table.qres")
    if problem:
        raise qres.QresError(problem)
    return pathlib.Path("table.qres").read_bytes()


def list_changes(text: bytes) -> Iterator[Change]:
    """Leaves the new rows of each change in new.csv."""
    whole = compress(text)
    frame = read("table.qres")
    times = pd.Series(np.ma.filled(qres.open("table.qres").timestamps(),
                                   np.datetime64("NaT")))
    if times.dtype.kind != "M" or len(frame) < 8:
        return
    middle = len(frame) // 2
    numbers = frame.select_dtypes("float").columns
    column = (numbers if len(numbers) else frame.select_dtypes("integer").columns)[-1]
    changed = frame.copy()
    changed.loc[[middle, middle + 1], column] = [7, 8]
    lines = text.splitlines(keepends=True)
    cut = len(lines) - (len(frame) - middle)
    half = compress(b"".join(lines[:cut]))
    stored = len(read("table.qres"))
    for index in (False, True):
        label = "with the index" if index else "index=False"
        changed.iloc[middle:middle + 2].to_csv("new.csv", index=index)
        for option in ("--update", "--replace"):
            yield f"{option}, {label}", whole, ["merge", "new.csv", option], changed
        frame.iloc[stored:].to_csv("new.csv", index=index)
        yield f"append, {label}", half, ["append", "new.csv"], frame
    pathlib.Path("new.csv").write_bytes(b"".join(lines[cut:]))
    yield "append, original lines", half, ["append", "new.csv"], frame
    pathlib.Path("new.csv").write_bytes(text)
    yield "append, grown log", half, ["append", "new.csv"], frame
    day = times.iloc[middle].floor("D")
    end = day + pd.Timedelta(days=1)
    zone = "Z" if any(getattr(one, "tz", None) for one in frame.dtypes) else ""
    yield ("delete a day", whole,
           ["merge", "--delete", "--from", day.isoformat() + zone,
            "--to", end.isoformat() + zone], frame[~((times >= day) & (times < end))])


def is_equal(got: pd.DataFrame, expected: pd.DataFrame) -> bool:
    if got.empty or expected.empty:
        return len(got) == len(expected)
    try:
        pd.testing.assert_frame_equal(got.reset_index(drop=True),
                                      expected.reset_index(drop=True),
                                      check_dtype=False, check_exact=True)
    except AssertionError:
        return False
    return True


def attempt(change: Change) -> tuple[str, str]:
    """Returns the outcome, and the message of a refusal."""
    name, stored, (command, *options), expected = change
    pathlib.Path("work.qres").write_bytes(stored)
    refusal = run(command, "work.qres", *options)
    if refusal:
        if pathlib.Path("work.qres").read_bytes() != stored:
            return "wrong", refusal
        named = re.search(r"(--time) '(.*)'", refusal)
        remedy = named.groups() if named else ("--add-columns",)
        if not (named or command == "append") or run(command, "work.qres", *options,
                                                     *remedy):
            return "refused", refusal
    if name == "append, grown log" and not refusal:
        run("decompress", "-qf", "work.qres", "-o", "work.csv")
        if not filecmp.cmp("work.csv", "new.csv", shallow=False):
            return "wrong", "the log is not restored byte for byte"
    got = read("work.qres")
    if "--replace" in options:  # in an unsorted table, the new rows may go elsewhere
        got, expected = (one.sort_values(list(one.columns)) for one in (got, expected))
    if not is_equal(got, expected):
        return "wrong", refusal or ""
    return ("option", refusal) if refusal else ("right", "")


def main() -> int:
    warnings.simplefilter("ignore")
    sys.argv[1] = str(pathlib.Path(sys.argv[1]).resolve())
    paths = sorted(path.resolve() for directory in sys.argv[2:]
                   for path in pathlib.Path(directory).rglob("*")
                   if path.name.endswith(SUFFIXES))
    counts: dict[str, collections.Counter[str]] = collections.defaultdict(
        collections.Counter)
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        for path in paths:
            text = path.read_bytes()
            try:
                for change in list_changes(
                        lzma.decompress(text) if path.suffix == ".xz" else text):
                    outcome, message = attempt(change)
                    counts[change[0]][outcome] += 1
                    if outcome != "right":
                        print(f"{path.name}: {change[0]}: {outcome}: {message}",
                              flush=True)
            except qres.QresError as error:
                if "no timestamp column" not in str(error):
                    print(f"{path.name}: not examined further: {error}")
    outcomes = ("right", "option", "refused", "wrong")
    print("\n| Change | Right | Right with an option | Refused | Wrong |")
    print("|---|--:|--:|--:|--:|")
    for name, found in counts.items():
        print(f"| {name} | " + " | ".join(str(found[one]) for one in outcomes) + " |")
    return int(any(found["wrong"] for found in counts.values()))


if __name__ == "__main__":
    sys.exit(main())
