#!/usr/bin/env python3
"""random_tables.py: random tables through the command, every byte compared.

Usage: random_tables.py QRES COUNT [--seed N] [--jobs N] [--keep FOLDER]
       random_tables.py QRES --only SEED.BATCH[.TABLE]

Tables and arrays of table_source.py are compressed, appended to, verified,
decompressed with one and two threads and printed, as a user would. Tables of
a batch share their options and most processes. A loss names its batch and
table for --only, and leaves the input with the commands that show it in
FOLDER (the folder for temporary files). Prints TAP.
"""

import argparse
import itertools
import os
import shlex
import subprocess
import sys
import tempfile
from array import array
from codecs import BOM_UTF8
from collections import Counter
from concurrent.futures import Future, ProcessPoolExecutor
from dataclasses import dataclass, field, replace
from functools import partial
from math import isnan
from pathlib import Path
from random import Random

from table_source import TYPES, Table, draw_array, draw_table

SECONDS = 1200  # of a process; a build with a sanitizer is slow
REFUSED = (2, 4)  # exit codes of input that does not fit
HEAD_LINES = 20  # odd rows on top may be taken for titles
KINDS = ("csv", "npy", "raw")


class Loss(Exception):
    """What came out is not what went in."""


@dataclass
class Batch:
    """Options and tables that go through the same processes."""

    name: str
    suffix: str
    options: list[str] = field(default_factory=list)
    append: list[str] = field(default_factory=list)
    shape: list[str] = field(default_factory=list)
    bound: float = 0
    trains: bool = False
    tables: list[Table] = field(default_factory=list)


# ---- what to try ------------------------------------------------------------


def draw_ends(rng: Random, most: int) -> list[int]:
    """Rows of the file, and after each append."""
    ends = [rng.randrange(1, most + 1)]
    for _ in range(rng.choice((0, 0, 0, 1, 1, 2))):
        ends.append(ends[-1] + rng.randrange(1, most + 1))
    return ends


def draw_batch(name: str) -> Batch:
    rng = Random(name)
    batch = Batch(name, rng.choices(KINDS, (6, 2, 2))[0])
    level = rng.choices((0, 1, 4, 2, 3), (4, 6, 4, 1, 5))[0]
    count, most = ((20, 40), (20, 300), (8, 1500), (1, 20000))[
        rng.choices(range(4), (5, 8, 4, 1))[0]]
    if level == 2:
        count, most = min(count, 10), min(most, 300)
    group = rng.choice((0, 0, 0, 64, 100, 256, 1000, 4096))
    batch.append = ["--level", str(level)]
    if group != 0:
        batch.append += ["--group", str(group)]
    if rng.random() < 0.1:
        batch.append += ["--no-cross"]
    type_name = rng.choice(list(TYPES))
    channels = rng.choice((1, 1, 2, 3, 5, 12))
    if batch.suffix == "raw":
        batch.shape = ["--type", type_name, "--channels", str(channels)]
    batch.options = batch.append + ["--threads", rng.choice("1112")]
    batch.trains = level != 0 and rng.random() < 0.05 and level != 4
    if rng.random() < 0.08:
        batch.bound = rng.choice((0.5, 0.1, 0.01, 2, 100, 1 / 3))
        batch.options += ["--max-error", repr(batch.bound)]
    for index in range(count):
        own = Random(f"{name}.{index}")
        ends = draw_ends(own, most)
        if batch.suffix == "csv":
            wide = max(1, min(60, 9000 // most))
            columns = own.choice((1, 2, 2, 3, 3, 4, 6, 9, wide))
            table = draw_table(own, columns, ends, batch.bound != 0)
        else:
            if batch.suffix == "npy":
                type_name = own.choice(list(TYPES))
                channels = own.choice((1, 1, 2, 3, 5, 12))
            table = draw_array(own, batch.suffix, type_name, channels, ends)
        batch.tables.append(table)
    return batch


# ---- what must come back ----------------------------------------------------


def near(a: str, b: str, bound: float) -> bool:
    if a == b:
        return True
    try:
        first, second = (float(cell.replace(",", ".")) for cell in (a, b))
    except ValueError:
        return False
    return near_value(first, second, bound)


def near_value(a: float, b: float, bound: float) -> bool:
    """The test that a user applies, without any tolerance."""
    return a == b or (isnan(a) and isnan(b)) or abs(a - b) <= bound


def near_text(came: bytes, wanted: bytes, table: Table, bound: float) -> bool:
    rows = came.decode().split("\n"), wanted.decode().split("\n")
    if len(rows[0]) != len(rows[1]):
        return False
    for row, other in zip(*rows):
        cells = (row.rstrip("\r").split(table.separator),
                 other.rstrip("\r").split(table.separator))
        if row != other and (len(cells[0]) != len(cells[1]) or not all(
                near(a, b, bound) for a, b in zip(*cells))):
            return False
    return True


def near_samples(came: bytes, wanted: bytes, table: Table,
                 bound: float) -> bool:
    if len(came) != len(wanted) or not came.startswith(table.head):
        return False
    values, others = (array(table.code, data[len(table.head):])
                      for data in (came, wanted))
    return all(near_value(a, b, bound) for a, b in zip(values, others))


def same(came: bytes, wholes: list[bytes], table: Table,
         bound: float) -> bool:
    is_near = near_text if table.suffix == "csv" else near_samples
    return came in wholes or (bound != 0 and any(
        is_near(came, wanted, table, bound) for wanted in wholes))


# ---- the command ------------------------------------------------------------


def omits_only_long_rows(printed: list[bytes], rows: list[bytes],
                         separator: bytes) -> bool:
    """Short rows are padded, and those with too many cells may be skipped."""
    padding = separator + b"\r\n"
    found = [row.rstrip(padding) for row in printed]
    shortest = min((row.count(separator) for row in rows), default=0)
    return bool(rows) and found == [
        row.rstrip(padding) for row in rows
        if row.rstrip(padding) in found or row.count(separator) == shortest]


class Trial:
    """Some tables of a batch in a folder, and what was done to them."""

    def __init__(self, qres: str, folder: Path, batch: Batch) -> None:
        self.qres, self.folder, self.batch = qres, folder, batch
        self.script: list[str] = []
        self.taken = [[0] for _ in batch.tables]
        self.refused = 0

    def run(self, *words: str, is_ragged: bool = False) -> tuple[int, bytes]:
        self.script.append(shlex.join(["qres", *words]) +
                           (" >printed" if words[0] == "cat" else ""))
        done = subprocess.run([self.qres, *words], cwd=self.folder,
                              stdin=subprocess.DEVNULL, capture_output=True,
                              timeout=SECONDS, check=False)
        if is_ragged and done.returncode == 4 and b" is malformed" in done.stderr:
            return 1, self.need(*words, "--partial")
        # What the command mended by itself is a fault of its coder.
        if done.returncode not in (0, *REFUSED) or b"report" in done.stderr:
            raise Loss(f"{self.script[-1]}: exit code {done.returncode}: "
                       f"{done.stderr.decode(errors='replace')[:300]}")
        return done.returncode, done.stdout

    def need(self, *words: str) -> bytes:
        code, out = self.run(*words)
        if code != 0:
            raise Loss(f"{self.script[-1]}: exit code {code}")
        return out

    def compare(self, came: bytes, wholes: list[bytes], table: Table) -> None:
        if not same(came, wholes, table, self.batch.bound):
            at = len(os.path.commonprefix([came, wholes[0]]))
            raise Loss(f"{self.script[-1]}: {len(came)} bytes of "
                       f"{len(wholes[0])}, byte {at} differs")

    def names(self, suffix: str) -> list[str]:
        return [f"{index}.{suffix}" for index in range(len(self.taken))]

    def write(self) -> None:
        for index, table in enumerate(self.batch.tables):
            for part, data in enumerate(table.parts):
                more = f"-{part}" if part else ""
                path = self.folder / f"{index}{more}.{table.suffix}"
                path.write_bytes(data)

    def code(self) -> None:
        """Files of all tables; the originals are deleted, as users do."""
        batch = self.batch
        prior: list[str] = []
        files = self.names(batch.suffix)
        if batch.trains:
            code, _ = self.run("train", "-q", "-f", *batch.shape, "-o",
                               "prior", *files)
            prior = ["--prior", "prior"] if code == 0 else []
        self.need("compress", "-q", "-f", *batch.options, *batch.shape, *prior,
                  *files)
        for name in files:
            (self.folder / name).unlink()
        for index, table in enumerate(batch.tables):
            for part in range(1, len(table.parts)):
                code, _ = self.run("append", "-qf", *batch.append, *batch.shape,
                                   *prior, f"{index}.qres",
                                   f"{index}-{part}.{table.suffix}")
                if code == 0:
                    self.taken[index].append(part)
                elif table.suffix != "csv":
                    raise Loss(f"{self.script[-1]}: exit code {code}")
                self.refused += code != 0

    def check(self) -> None:
        """All of what was written must come back, by every way."""
        files = self.names("qres")
        self.need("verify", "-q", *files)
        wholes = [table.wholes(taken)
                  for table, taken in zip(self.batch.tables, self.taken)]
        for threads in "12":
            self.need("decompress", "-q", "-f", "--threads", threads, *files)
            for index, table in enumerate(self.batch.tables):
                path = self.folder / f"{index}.{table.suffix}"
                self.compare(path.read_bytes(), wholes[index], table)
                path.unlink()
        for index in range(0, len(files), 3):
            table = self.batch.tables[index]
            if table.suffix == "csv":
                self.print_text(files[index], wholes[index], table)
            else:
                self.print_samples(files[index], wholes[index][0], table)

    def print_text(self, name: str, wholes: list[bytes], table: Table) -> None:
        """All, and some rows, which count from behind what is the head."""
        came = self.need("cat", "-q", name)
        # Each row has one, also the last.
        ends = (b"", b"\n", b"\r\n", b"\r")
        self.compare(came, [whole + end for end in ends for whole in wholes],
                     table)
        lines = came.removeprefix(BOM_UTF8).splitlines(keepends=True)
        first, last = self.draw_rows(name, len(lines))
        code, some = self.run("cat", "--rows", f"{first}:{last}", name,
                              is_ragged=table.is_ragged or table.is_odd)
        if code == 1:
            if not table.is_odd and not any(
                    omits_only_long_rows(some.splitlines()[head:],
                                         lines[first + head:last + head],
                                         table.separator.encode())
                    for head in range(HEAD_LINES)):
                raise Loss(f"{self.script[-1]}: other rows")
            return
        if code != 0:
            raise Loss(f"{self.script[-1]}: exit code {code}")
        wanted = (lines[:head] + lines[first + head:last + head]
                  for head in range(HEAD_LINES))
        if not table.is_odd and \
                some.removeprefix(BOM_UTF8) not in map(b"".join, wanted):
            raise Loss(f"{self.script[-1]}: other rows")

    def print_samples(self, name: str, whole: bytes, table: Table) -> None:
        """Some rows of some channels."""
        samples = array(table.code, whole[len(table.head):])
        count = len(samples) // table.channels
        first, last = self.draw_rows(name, count)
        rng = Random(name)
        chosen = rng.sample(range(table.channels),
                            rng.randrange(1, table.channels + 1))
        came = self.need("cat", "-q", "--npy", "--rows", f"{first}:{last}",
                         "--columns", ",".join(map(str, chosen)), name)
        wanted = array(table.code, bytes(samples.itemsize * len(chosen) *
                                         (last - first)))
        for index, channel in enumerate(chosen):
            wanted[index::len(chosen)] = samples[
                channel::table.channels][first:last]
        size = len(wanted) * samples.itemsize
        self.compare(table.head + came[len(came) - size:],
                     [table.head + wanted.tobytes()], table)

    def draw_rows(self, name: str, count: int) -> tuple[int, int]:
        """Of a few groups, mostly: the others need not be read."""
        rng = Random(f"{self.batch.name} {name}")
        first = rng.randrange(count)
        return first, min(count, first + rng.randrange(1, 200))


# ---- batches ----------------------------------------------------------------


def keep(trial: Trial, name: str, reason: str, folder: Path) -> str:
    """The input, and a script that does what was done to it."""
    place = folder / f"qres-loss-{name}"
    place.mkdir(parents=True, exist_ok=True)
    Trial("", place, trial.batch).write()
    lines = ['cd "$(dirname "$0")" && mkdir -p again && cp [0-9]* again',
             "cd again && set -x", *trial.script, "set +x"]
    for index, table in enumerate(trial.batch.tables):
        whole = table.wholes(trial.taken[index])[0]
        (place / f"whole-{index}").write_bytes(whole)
        lines.append(f"cmp {index}.{table.suffix} ../whole-{index}")
    (place / "again.sh").write_text("\n".join([*lines, ""]))
    return f"{name}: {reason} (see {place})"


def try_tables(qres: str, batch: Batch, folder: Path) -> tuple[int, list[str]]:
    """How many appends were refused, and the loss if there is one."""
    with tempfile.TemporaryDirectory() as place:
        trial = Trial(qres, Path(place), batch)
        trial.write()
        try:
            trial.code()
            trial.check()
        except Loss as loss:
            return 0, [keep(trial, batch.name, str(loss), folder)]
    return trial.refused, []


def try_batch(qres: str, folder: Path, name: str) -> tuple[Counter[str],
                                                           list[str]]:
    """Counts, and a line for each loss: a table alone where that shows it."""
    batch = draw_batch(name)
    refused, losses = try_tables(qres, batch, folder)
    counts = Counter({batch.suffix: len(batch.tables),
                      "appends": sum(len(table.parts) - 1
                                     for table in batch.tables),
                      "refused": refused})
    if losses:
        alone = [loss for index, table in enumerate(batch.tables)
                 for loss in try_tables(qres, replace(
                     batch, name=f"{name}.{index}", tables=[table]),
                     folder)[1]]
        losses = alone or losses
    return counts, losses


def try_only(qres: str, folder: Path, name: str) -> tuple[Counter[str],
                                                          list[str]]:
    """SEED.BATCH or SEED.BATCH.TABLE"""
    seed, number, *index = name.split(".")
    batch = draw_batch(f"{seed}.{number}")
    if index:
        batch = replace(batch, name=name,
                        tables=[batch.tables[int(index[0])]])
    _, losses = try_tables(qres, batch, folder)
    return Counter({batch.suffix: len(batch.tables)}), losses


def run_all(options: argparse.Namespace) -> Counter[str]:
    total: Counter[str] = Counter()
    names = (f"{options.seed}.{number}" for number in itertools.count())
    work = partial(try_batch, options.qres, options.keep)
    with ProcessPoolExecutor(options.jobs) as pool:
        waiting: list[Future[tuple[Counter[str], list[str]]]] = []
        while sum(total[kind] for kind in KINDS) < options.count:
            while len(waiting) < 2 * options.jobs:
                waiting.append(pool.submit(work, next(names)))
            counts, losses = waiting.pop(0).result()
            total += counts
            tell(losses, total)
        pool.shutdown(cancel_futures=True)  # Future.cancel can hang it in 3.11
    return total


def tell(losses: list[str], total: Counter[str]) -> None:
    tables = sum(total[kind] for kind in KINDS)
    for loss in losses:
        total["losses"] += 1
        print(f"# {loss}\n# after {tables} tables", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("qres", type=os.path.abspath)
    parser.add_argument("count", type=int, nargs="?", default=2000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--keep", type=Path, default=tempfile.gettempdir())
    parser.add_argument("--only")
    options = parser.parse_args()
    if options.only:
        total, losses = try_only(options.qres, options.keep, options.only)
        tell(losses, total)
    else:
        total = run_all(options)
    print(f"{'not ok' if total['losses'] else 'ok'} 1 - seed {options.seed}: "
          + ", ".join(f"{total[kind]} {kind}" for kind in KINDS) +
          f"; {total['appends']} appends, {total['refused']} refused")
    print("1..1")
    return total["losses"] != 0


if __name__ == "__main__":
    sys.exit(main())
