"""frame_io.py: writes and reads pandas, polars and Arrow tables, beside Parquet."""

import hashlib
import shutil
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

import pandas
import polars as pl
import qres
from pyarrow import parquet

from .inputs import FIELDS, GROUP_ROWS, Inputs, digest
from .timing import Case, Job

# For each library: its conversion from polars, and its Parquet writer and reader.
LIBRARIES: dict[str, Any] = {
    "pandas": (pl.DataFrame.to_pandas,
               lambda frame, path: frame.to_parquet(path, compression="zstd"),
               lambda path: pandas.read_parquet(path, use_threads=False)),
    "polars": (pl.DataFrame.clone, pl.DataFrame.write_parquet, pl.read_parquet),
    "Arrow": (pl.DataFrame.to_arrow,
              lambda table, path: parquet.write_table(table, path, compression="zstd"),
              lambda path: parquet.ParquetFile(path).read(use_threads=False)),
}


def make_shapes(table: Any) -> dict[str, Any]:
    readings = pl.concat(table.sort("station", "time")[name] for name in FIELDS)
    height = min(len(readings) // 1000, 2000)
    log = table.head(len(table) // 3).select(
        "time", "station", message=pl.format("air at {} is {} C", "station", "ta"))
    keys = [hashlib.sha256(b"%d" % row).hexdigest()[:16] for row in range(len(log))]
    return {
        "the table": table,
        "2,000 rows": table.head(2000),
        "ten rows": table.head(10),
        "1,000 columns": pl.DataFrame(
            {f"v{i}": readings.slice(i * height, height) for i in range(1000)}),
        "messages and unique keys": log.with_columns(key=pl.Series(keys)),
    }


def round_trip(inputs: Inputs, library: str, shape: str, rows: Any) -> Iterator[Case]:
    convert, write, read = LIBRARIES[library]
    frame = convert(rows)
    own, peer = inputs.scratch / "frame.qres", inputs.scratch / "frame.parquet"
    loads = (Job(lambda: getattr(qres.open(own, threads=1), f"to_{library.lower()}")()),
             Job(lambda: read(peer)))
    saves = (Job(lambda: qres.write(own, frame, threads=1), lambda _: loads[0].run()),
             Job(lambda: write(frame, peer), lambda _: loads[1].run()))
    own.unlink(missing_ok=True)
    yield Case(f"{library}: write {shape}", saves[0], {"Parquet": saves[1]})

    def save_if_skipped() -> None:
        if not own.exists():
            for job in saves:
                job.run()

    yield Case(f"{library}: read {shape}", loads[0]._replace(prepare=save_if_skipped),
               {"Parquet": loads[1]})


def frames_cases(inputs: Inputs) -> Iterator[Case]:
    for shape, rows in make_shapes(inputs.table).items():
        for library in LIBRARIES:
            yield from round_trip(inputs, library, shape, rows)
    own, peer = inputs.file("table.qres"), inputs.file("table.parquet")
    start, stop = inputs.moment, inputs.moment + timedelta(seconds=1)
    yield Case(
        "Read the rows of one time",
        Job(lambda: qres.open(own, threads=1).read(start=start, stop=stop).to_arrow(),
            digest),
        {"Parquet": Job(lambda: parquet.read_table(
            peer, filters=[("time", "=", start)], use_threads=False), digest)})
    group, first = divmod(len(inputs.table) // 2, GROUP_ROWS)

    def step_through_qres() -> list[Any]:
        table, base = qres.open(own, threads=1), group * GROUP_ROWS + first
        return [table.read(rows=slice(row, row + 1)).to_arrow()
                for row in range(base, base + 20)]

    def step_through_parquet() -> list[Any]:
        table = parquet.ParquetFile(peer).read_row_group(group, use_threads=False)
        return [table.slice(row, 1) for row in range(first, first + 20)]

    def digest_each(rows: list[Any]) -> list[Any]:
        return list(map(digest, rows))

    yield Case(
        "Read 20 neighbouring rows, one call each", Job(step_through_qres, digest_each),
        {"Parquet, keeping the row group": Job(step_through_parquet, digest_each)})
    grown, added = inputs.scratch / "grown.qres", inputs.scratch / "added.parquet"
    row = inputs.table.tail(1).with_columns(pl.col("time") + timedelta(1)).to_pandas()
    yield Case(
        "Append one row",
        Job(lambda: qres.append(grown, row, threads=1),
            lambda _: digest(qres.open(grown).to_polars()),
            lambda: shutil.copy(own, grown)),
        {"Another Parquet file": Job(
            lambda: row.to_parquet(added, compression="zstd"),
            lambda _: digest(pl.read_parquet([peer, added])))})
