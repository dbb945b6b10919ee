#!/usr/bin/env python3
"""spark_jobs.py: the Spark data source on a local cluster, compared with Parquet.

Usage: spark_jobs.py TREE QRES PACKAGES, where PACKAGES contains PySpark. Prints TAP.
"""

import json
import os
import re
import sys
import tempfile
from pathlib import Path
from unittest import TestCase

sys.path.insert(0, sys.argv[3])

import numpy as np
import pyarrow.parquet as pq
import qres
from frame_checks import run_module
from pyspark import TaskContext
from pyspark.sql import SparkSession
from qres.spark_source import QresSource, Writer
from scan_samples import every_type
from test_sinks import contents, s3_options

raises = TestCase().assertRaisesRegex
SETTINGS = {
    "spark.master": "local[2,2]",  # a failed task is tried again
    "spark.driver.bindAddress": "127.0.0.1", "spark.driver.host": "127.0.0.1",
    "spark.ui.enabled": "false", "spark.ui.showConsoleProgress": "false",
    "spark.log.level": "OFF", "spark.sql.session.timeZone": "UTC",
    "spark.sql.shuffle.partitions": "2",
    "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}


def load(path, **options):
    return spark.read.format("qres").options(**options).load(str(path))


def save(frame, path, mode="append", source="qres", **options):
    frame.write.format(source).mode(mode).options(**options).save(str(path))


def numbers(first, end):
    return spark.range(first, end, numPartitions=2).selectExpr(
        "id", "element_at(array('a', 'b/c d', NULL), int(id % 3) + 1) AS site",
        "timestamp_seconds(1735689600 + id * 3600) AS time")


def stored_ids(path, **options):
    return sorted(qres.open(path, **options)["id"].tolist())


def check_same(found, expected):
    """NaN is unequal to itself, but not its text."""
    assert found.dtypes == expected.dtypes, (found.dtypes, expected.dtypes)
    rows = [sorted(map(repr, one.toArrow().to_pylist())) for one in (found, expected)]
    assert rows[0] == rows[1]


def test_types_are_those_of_parquet(directory):
    table = every_type(np.random.default_rng(0), 3000).drop("local", "span").to_arrow()
    qres.write(directory / "a.qres", table)
    pq.write_table(table, directory / "a.parquet")
    expected = spark.read.parquet(str(directory / "a.parquet"))
    check_same(load(directory / "a.qres"), expected)
    save(expected := expected.drop("u64"), directory / "copy")
    check_same(load(directory / "copy"), expected)


def test_values_are_never_rounded(directory):
    qres.write(directory / "1.qres", {"v": [2 ** 60 + 1], "t": np.array([1], "M8[ns]")})
    qres.write(directory / "2.qres", {"v": [0.5], "t": np.array([2], "M8[ns]")})
    for schema, words in ("v double", "does not fit"), ("t timestamp", "lose data"):
        with raises(Exception, words):
            spark.read.load(str(directory), "qres", schema, partition_rows=9).collect()


def test_keys_and_time_filters(directory):
    save(table := numbers(0, 96), directory, partition_on="site")
    assert len(list(directory.glob("site=*/*.qres"))) == 6
    whole = load(directory)
    assert whole.filter("id < 3").count() == 3
    check_same(whole.select(*table.columns), table)  # an earlier filter leaves no trace
    part = load(directory, start="2025-01-01 06:00", stop="2025-01-02",
                filters=json.dumps([["site", "==", "b/c d"], ["id", "!=", 10]]))
    assert part.rdd.getNumPartitions() == 2
    assert [row.id for row in part.collect()] == [7, 13, 16, 19, 22]
    assert load(directory, start="2030-01-01").count() == 0
    with raises(Exception, "unknown option from"):
        load(directory, **{"from": "2025-01-01"})


def test_save_modes(directory):
    save(numbers(0, 5), directory, if_exists="error")
    with raises(Exception, "already contains a table"):
        save(numbers(5, 9), directory, if_exists="error")
    save(numbers(20, 29), directory, if_exists="ignore")
    save(numbers(5, 9), directory)
    assert stored_ids(directory) == [*range(9)]
    save(load(directory).filter("id > 6"), directory, "overwrite")
    assert stored_ids(directory) == [7, 8]
    save(numbers(0, 5).filter("id < 0"), directory, "overwrite")
    assert qres.open(directory).shape == (0, 3) and len(os.listdir(directory)) == 1


def test_failed_and_repeated_tasks(directory):
    class FailingWriter(Writer):
        def write(self, iterator):
            written, task = super().write(iterator), TaskContext.get()
            assert task.partitionId() == 0 or task.attemptNumber() >= self.failures, (
                "executor lost")
            return written

    class Failing(QresSource):
        @classmethod
        def name(cls):
            return "failing"

        def writer(self, schema, overwrite):
            failures = int(self.options.pop("failures"))
            writer = FailingWriter(**vars(super().writer(schema, overwrite)))
            writer.failures = failures
            return writer

    spark.dataSource.register(Failing)
    save(numbers(0, 50), directory, source="failing", failures=1, partition_on="site")
    assert stored_ids(directory) == [*range(50)] and not list(directory.glob(".*"))
    before = contents(directory)
    with raises(Exception, "executor lost"):
        save(numbers(50, 99), directory, "overwrite", "failing", failures=2)
    assert contents(directory) == before and stored_ids(directory) == [*range(50)]


def test_manual(directory):
    tree = Path(sys.argv[1])
    page = (tree / "docs/guides/dataframes.md").read_text("utf-8")
    block = page.partition("```py\n")[2].partition("```")[0]
    qres.write(directory / "jena.qres", qres.open(tree / "samples/jena.csv"))
    # Spark's workers keep the directory in which it was started.
    exec(re.sub(r'(load|save)\("', rf"\g<0>{directory}/", block),
         {"qres": qres, "spark": spark})
    assert (directory / "days/day=3").is_dir()


def test_s3(_):
    url, options = "s3://logs/spark", json.dumps(s3_options()["storage_options"])
    save(table := numbers(0, 96), url, storage_options=options, partition_on="site")
    found = load(url, storage_options=options, start="2025-01-04")
    check_same(found.select(*table.columns), table.filter("id >= 72"))


if __name__ == "__main__":
    os.environ.update(
        SPARK_LOCAL_IP="127.0.0.1", SPARK_LOCAL_HOSTNAME="localhost",
        AWS_EC2_METADATA_DISABLED="true", PYSPARK_PYTHON=sys.executable,
        PYTHONPATH=os.pathsep.join(sys.path))
    with (tempfile.TemporaryDirectory() as scratch,
          SparkSession.builder.config(map={
              **SETTINGS, "spark.local.dir": scratch,
              "spark.sql.warehouse.dir": scratch}).getOrCreate() as spark):
        qres.register_spark(spark)
        sys.exit(run_module(globals()))
