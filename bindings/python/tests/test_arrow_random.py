"""test_arrow_random.py: random pyarrow tables and polars frames come back equal.

Usage: test_arrow_random.py [--frames COUNT] [--first SEED]. Prints TAP.
"""

import argparse
import sys

import pyarrow as pa
import qres
from arrow_samples import bits_of, random_frame, random_table
from frame_checks import run
from polars.testing import assert_frame_equal


def without_nan(table):
    """The same schema, with floats as their bits."""
    columns = [pa.chunked_array([bits_of(chunk) for chunk in column.chunks])
               if len(column) else pa.nulls(0) for column in table.columns]
    return pa.Table.from_arrays(columns, table.column_names)


def check_table(path, seed):
    table, level = random_table(seed)
    qres.write(path, table, level=level, threads=1)
    opened = qres.open(path, threads=1)
    tables = [opened.to_arrow()]
    if len(table) <= 1000:
        tables.append(pa.RecordBatchReader.from_stream(opened).read_all())
        assert opened.to_polars().shape == table.shape
    for found in tables:
        found.validate(full=True)
        assert found.schema.equals(table.schema, check_metadata=True), found.schema
        if any("float" in str(kind) or "double" in str(kind)
               for kind in table.schema.types):
            assert without_nan(found).equals(without_nan(table))
        else:
            assert found.equals(table, check_metadata=True)


def check_frame(path, seed):
    frame, level = random_frame(seed)
    qres.write(path, frame, level=level, threads=1)
    assert_frame_equal(qres.open(path, threads=1).to_polars(), frame, check_exact=True)


def sweep(check, seeds):
    def case(directory):
        for seed in seeds:
            try:
                check(directory / "a.qres", seed)
            except Exception as error:
                raise AssertionError(f"seed {seed}") from error
    return case


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--frames", type=int, default=80)
    parser.add_argument("--first", type=int, default=0)
    options = parser.parse_known_args()[0]
    seeds = range(options.first, options.first + options.frames)
    return run([(f"{len(seeds)} pyarrow tables", sweep(check_table, seeds)),
                (f"{len(seeds)} polars frames", sweep(check_frame, seeds))])


if __name__ == "__main__":
    sys.exit(main())
