"""spark_session.py: adds the data source to Spark, which is an optional dependency."""

from typing import Any


def register_spark(session: Any) -> None:
    """Lets a Spark session read and write the format `"qres"`.

    [Query with Spark](../guides/dataframes.md#query-with-spark) lists the options.

    Args:
        session: A `SparkSession` of Spark 4. Every worker must have this package and
            reach the files by the same path or URL.
    """
    from .spark_source import QresSource
    session.dataSource.register(QresSource)
