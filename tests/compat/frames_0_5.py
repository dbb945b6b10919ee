"""frames_0_5.py: reads the data that the Python package of release 0.5 stored.

Usage: python frames_0_5.py. Prints TAP. Requires pandas, pyarrow, polars,
duckdb and zarr. 0.5 wrote the values below, and the frames of frames_0_4.py,
to released/0.5/stored/python.
"""

import shutil
import sys
import warnings
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import numpy as np
import polars as pl
import qres
import tap
import zarr
from frames_0_4 import FRAMES, ROW, WALK, WORDS, check_polars

STORED = Path(__file__).resolve().parent / "released/0.5/stored/python"
CUBE = (WALK / 10).reshape(10, 20, 3)
PLAIN = pl.DataFrame({"n": ROW, "v": WALK / 10})
WIDER = PLAIN.with_columns(on=pl.col("v") > 0, count=pl.col("n").cast(pl.Int16),
                           word=pl.Series(list(WORDS)))
SITES = PLAIN.with_columns(site=pl.Series(["north", "a/b=c", "Küche 1"] * 200),
                           year=2025 + pl.col("n") // 300)


def quick_frame(name, work):
    make, check, concatenate = FRAMES[name]
    frame = make()
    path = shutil.copyfile(STORED / f"{name}-quick.qres", work / "frame.qres")
    with qres.open(path) as table:
        check(table, frame)
    qres.append(path, frame, force=True)
    with qres.open(path) as table:
        check(table, concatenate([frame, frame]))


def merged_frame(name, _):
    make, check, concatenate = FRAMES[name]
    with qres.open(STORED / f"{name}-merged.qres") as table:
        check(table, concatenate([make()] * 2))


def added_columns(_):
    with qres.open(STORED / "added.qres") as table:
        check_polars(table, pl.concat([PLAIN, WIDER], how="diagonal"))


def streamed_frames(_):
    with qres.open(STORED / "streamed.qres") as table:
        check_polars(table, pl.concat([WIDER, WIDER]))


def partitions(_):
    with qres.open(STORED / "sites") as table:
        assert sorted(table.to_polars().rows()) == SITES.rows()
    assert sorted(qres.scan_polars(STORED / "sites").collect().rows()) == SITES.rows()


def partitions_in_duckdb(_):
    with qres.connect_duckdb() as connection:
        connection.execute("SELECT * FROM read_qres(?)", [str(STORED / "sites")])
        assert sorted(connection.fetchall()) == SITES.rows()


def stored_column_types(_):
    with qres.open(STORED.parent / "files/typed.csv.qres") as table:
        types = table.to_polars().select("id", "count", "level").dtypes
    assert types == [pl.String, pl.Int64, pl.Float64], types


def quick_array(_):
    found = qres.decompress((STORED / "cube.qres").read_bytes())
    np.testing.assert_array_equal(found, CUBE, strict=True)


def quick_zarr_arrays(_):
    for name in "zarr2", "zarr3":
        found = zarr.open_array(STORED / name, mode="r")[:]
        np.testing.assert_array_equal(found, CUBE, name, strict=True)


def saved_weights(_):
    np.testing.assert_equal(
        dict(qres.load_weights(STORED / "weights.npz")),
        {"layer.weight": CUBE.astype("f4"), "layer.bias": np.arange(3) / 4})


def main():
    warnings.simplefilter("ignore", qres.Notice)  # appended rows repeat stored ones
    frames = [(f"{case.__name__} {name}", partial(case, name))
              for case in (quick_frame, merged_frame) for name in FRAMES]
    return tap.run([*frames, added_columns, streamed_frames, partitions,
                    partitions_in_duckdb, stored_column_types, quick_array,
                    quick_zarr_arrays, saved_weights], fixture=tap.temporary_directory)


if __name__ == "__main__":
    sys.exit(main())
