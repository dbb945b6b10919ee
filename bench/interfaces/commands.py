"""commands.py: start-up, the qres command and conversions, beside zstd and DuckDB."""

import shutil
import sys
import zlib
from collections.abc import Iterator
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Any

import duckdb
import polars as pl
import qres
from pyarrow import csv, parquet

from .inputs import SCHEMA, Inputs, digest
from .timing import Case, Job, program

ZSTD = ("zstd", "-q", "--single-thread", "--no-asyncio")
ONE_THREAD = ("--threads", "1")
PIPE = ("-q", *ONE_THREAD, "-", "-o", "-")
PEER = "DuckDB on Parquet"


def digest_text(text: bytes) -> Any:
    if text.startswith(b"{"):
        rows = pl.read_ndjson(text, schema=SCHEMA | {"time": pl.String})
        return digest(rows.with_columns(pl.col("time").str.to_datetime()))
    names = text[:text.index(b"\n")].decode().split(",")
    return digest(pl.read_csv(text, schema={name: SCHEMA[name] for name in names}))


def digest_file(path: Path) -> Any:
    if path.suffix == ".qres":
        return digest(qres.open(path).to_polars())
    if path.suffix == ".parquet":
        return digest(pl.read_parquet(path))
    return digest_text(path.read_bytes())


def copy_to(database: Any, path: Path, query: str) -> Job:
    codec = "(COMPRESSION zstd)" if path.suffix == ".parquet" else ""
    return Job(partial(database.execute, f"COPY ({query}) TO '{path}' {codec}"),
               lambda _: digest_file(path))


def restore(inputs: Inputs, packed: bytes) -> int:
    """The checksum of the text in a .qres or .zst file."""
    is_zstd = packed.startswith(b"\x28\xb5\x2f\xfd")
    words = (*ZSTD, "-dc") if is_zstd else (inputs.qres, "decompress", *PIPE)
    return zlib.crc32(program(*words, piped=packed).run())


def compress_pipe(inputs: Inputs, name: str, text: bytes) -> Case:
    pipe = partial(program, piped=text, answer=partial(restore, inputs))
    return Case(name, pipe(inputs.qres, "compress", *PIPE),
                {"zstd": pipe(*ZSTD, "-c")})


def start_cases(inputs: Inputs) -> Iterator[Case]:
    python = partial(program, sys.executable, "-c")
    yield Case("Import the Python package", python("from qres import open, write"),
               {"NumPy": python("import numpy")})
    yield Case("`--version`", program(inputs.qres, "--version"),
               {"zstd": program("zstd", "--version")})
    yield compress_pipe(inputs, "Compress 100 rows",
                        inputs.table.head(100).write_csv().encode())


def stream_cases(inputs: Inputs) -> Iterator[Case]:
    text, own, peer = (inputs.file(f"table.csv{end}") for end in ("", ".qres", ".zst"))
    run = partial(program, inputs.qres)
    yield Case("`cat`", run("cat", own, answer=zlib.crc32),
               {"zstd": program(*ZSTD, "-dc", peer, answer=zlib.crc32)})
    yield Case("`cat` ten rows", run("cat", own, "--rows", ":10", answer=bytes),
               {"zstd and head": program("sh", "-c", 'zstd -dc "$0" | head -n 11', peer,
                                         answer=bytes)})
    yield Case("`info`", run("info", own), {"zstd": program("zstd", "-l", peer)})
    yield Case("`verify`", run("verify", "-q", *ONE_THREAD, own),
               {"zstd": program(*ZSTD, "-t", peer)})
    yield compress_pipe(inputs, "`compress` a pipe", text.read_bytes())
    yield Case("`decompress` a pipe",
               run("decompress", *PIPE, piped=own.read_bytes(), answer=zlib.crc32),
               {"zstd": program(*ZSTD, "-dc", piped=peer.read_bytes(),
                                answer=zlib.crc32)})

    row, line, grown = (inputs.scratch / name for name in ("row.csv", "line", "g.qres"))
    inputs.write(inputs.table.tail(1).with_columns(pl.col("time") + timedelta(1)), row)
    line.write_bytes(row.read_bytes().partition(b"\n")[2])
    grow = partial(program, answer=lambda _: restore(inputs, grown.read_bytes()))
    yield Case("`append` one row",
               grow(inputs.qres, "append", "-q", grown, row,
                    prepare=partial(shutil.copy, own, grown)),
               {"zstd": grow("sh", "-c", 'exec zstd -qc "$0" >> "$1"', line, grown,
                             prepare=partial(shutil.copy, peer, grown))})

    days, tree = inputs.directory("csv"), inputs.scratch / "tree"

    def empty_tree() -> None:
        shutil.rmtree(tree, ignore_errors=True)
        tree.mkdir()

    fill = partial(program, prepare=empty_tree, answer=lambda _: [
        restore(inputs, path.read_bytes()) for path in sorted(tree.iterdir())])
    yield Case("`compress -r`, 200 files",
               fill(inputs.qres, "compress", "-qr", *ONE_THREAD, days, "-o", tree),
               {"zstd": fill(*ZSTD, "-r", days, "--output-dir-flat", tree)})


def table_cases(inputs: Inputs) -> Iterator[Case]:
    """Printing and rewriting, for which zstd has no counterpart."""
    own, scratch = inputs.file("table.csv.qres"), inputs.scratch
    copy = partial(copy_to, duckdb.connect(config={"threads": 1}))
    table = f"FROM '{inputs.file('table.parquet')}'"
    files = f"FROM '{inputs.directory('parquet')}/*.parquet'"
    day = ["--from", str(inputs.day), "--to", str(inputs.next_day)]
    in_day = f"time >= '{inputs.day}' AND time < '{inputs.next_day}'"
    words: Any
    for name, words, query in (
        ("a written frame", [inputs.file("table.qres")], table),
        ("two columns", [own, "--columns", "time,ta"], f"{table} SELECT time, ta"),
        ("as JSON Lines", [own, "--jsonl"], table),
        ("one day", [own, *day], f"{table} WHERE {in_day}"),
        ("200 files", [inputs.directory("qres")], files),
    ):
        printed = scratch / ("out.json" if "--jsonl" in words else "out.csv")
        yield Case(f"`cat` {name}",
                   program(inputs.qres, "cat", *words, answer=digest_text),
                   {PEER: copy(printed, query)})

    target, fix = scratch / "target.qres", scratch / "fix.csv"
    inputs.write(inputs.table[len(inputs.table) // 2].with_columns(ta=0.25), fix)
    is_fixed = f"time = '{inputs.moment}' AND station = '{inputs.station}'"
    texts = inputs.directory("csv")
    for name, words, query in (
        ("`merge` to repack", ["merge", target], table),
        ("`merge --sort --unique`", ["merge", target, "--sort", "--unique"],
         f"{table} SELECT DISTINCT * ORDER BY time"),
        ("`merge --delete` one day", ["merge", target, "--delete", *day],
         f"{table} WHERE NOT ({in_day})"),
        ("`merge` one correction",
         ["merge", target, fix, "--update", "--key", "station"],
         f"{table} SELECT * REPLACE (if({is_fixed}, 0.25, ta) AS ta)"),
        ("`merge` 200 files", ["merge", inputs.directory("qres"), "-fo", target],
         files),
        ("`compress --join`, 200 files",
         ["compress", "--join", *sorted(texts.iterdir()), "-fo", target],
         f"FROM '{texts}/*.csv'"),
    ):
        yield Case(name, program(inputs.qres, *words, "-q", *ONE_THREAD,
                                 prepare=partial(shutil.copy, own, target),
                                 answer=lambda _: digest_file(target)),
                   {PEER: copy(scratch / "out.parquet", query)})


def conversion_cases(inputs: Inputs) -> Iterator[Case]:
    text, peer = inputs.file("table.csv"), inputs.file("table.parquet")
    copy = inputs.scratch / "out.parquet"

    def read_peer() -> Any:
        return parquet.ParquetFile(peer).read(use_threads=False)

    def convert(source: Path, target: Path) -> Job:
        return Job(partial(qres.convert, source, target, threads=1),
                   lambda _: digest_file(target),
                   partial(target.unlink, missing_ok=True))

    def load(path: Path) -> Job:
        return Job(lambda: qres.open(path, threads=1).to_arrow(), digest)

    rewrite = {"pyarrow, Parquet to Parquet": Job(
        lambda: parquet.write_table(read_peer(), copy, compression="zstd"),
        lambda _: digest_file(copy))}
    yield Case("Convert from Parquet", convert(peer, copy.with_suffix(".qres")),
               rewrite)
    yield Case("Convert to Parquet", convert(inputs.file("table.qres"), copy), rewrite)
    yield Case("Open a CSV file in Python", load(text), {"pyarrow": Job(
        partial(csv.read_csv, text, csv.ReadOptions(use_threads=False)), digest)})
    yield Case("Open a compressed CSV file in Python",
               load(inputs.file("table.csv.qres")), {"Parquet": Job(read_peer, digest)})


def command_cases(inputs: Inputs) -> Iterator[Case]:
    yield from stream_cases(inputs)
    yield from table_cases(inputs)
    yield from conversion_cases(inputs)
