"""__init__.py: lossless and error-bounded compression of sensor time series.

    table = qres.open("fleet.qres")  # or a CSV file, a directory or a glob pattern
    table["temp_c"]                  # a NumPy array, masked where values are null
    table.read(["temp_c"], start="2025-06-01", stop="2025-06-02").to_pandas()
    qres.write("out.qres", frame, max_error={"temp_c": 0.05})
    weights = qres.Swarm("http://localhost:7380").average(weights)
"""

import importlib as _importlib
import typing as _typing
from importlib.util import find_spec as _find_spec

if _typing.TYPE_CHECKING:
    from .anomaly_detection import Anomalies, Anomaly, AnomalyEvent, anomalies
    from .arrays import compress, decompress
    from .block_sums import ClassSums, class_sums
    from .converting import Converted, convert
    from .dask_frames import read_dask
    from .dask_writing import to_qres
    from .duckdb_connection import connect_duckdb, duckdb_extension
    from .errors import (
        ColumnError,
        DataError,
        FileError,
        FileTakenError,
        MissingFileError,
        Notice,
        QresError,
        SpaceError,
        SwarmAccessError,
        SwarmConnectionError,
        SwarmTimeoutError,
        UsageError,
    )
    from .fields import Field
    from .flower_training import FlowerResult, FlowerStep, train_flower
    from .merging import Change, Merged, history, merge
    from .polars_scan import scan_polars
    from .spark_session import register_spark
    from .swarm_client import Swarm
    from .swarm_results import (
        SwarmEvaluation,
        SwarmHistoryEntry,
        SwarmModel,
        SwarmPolicy,
    )
    from .tables import Rows, Table
    from .tables import open_table as open
    from .watching import Event, Watched, watch
    from .weights import load_weights, save_weights
    from .writing import append, sink_polars, write

    __version__: str
    # The names under which QRES was published.
    compress_adaptive = compress
    decompress_adaptive = decompress

__all__ = [
    "Anomalies", "Anomaly", "AnomalyEvent", "Change", "ClassSums", "ColumnError",
    "Converted", "DataError", "Event", "Field", "FileError", "FileTakenError",
    "FlowerResult", "FlowerStep", "Merged", "MissingFileError", "Notice", "QresError",
    "Rows", "SpaceError", "Swarm", "SwarmAccessError", "SwarmConnectionError",
    "SwarmEvaluation", "SwarmHistoryEntry", "SwarmModel", "SwarmPolicy",
    "SwarmTimeoutError", "Table", "UsageError", "Watched", "anomalies", "append",
    "class_sums", "compress", "compress_adaptive", "connect_duckdb", "convert",
    "decompress", "decompress_adaptive", "duckdb_extension", "history", "load_weights",
    "merge", "open", "read_dask", "register_spark", "save_weights", "scan_polars",
    "sink_polars", "to_qres", "train_flower", "watch", "write"]

# The same by module, for use at run time.
_EXPORTS = {
    "anomaly_detection": "Anomalies Anomaly AnomalyEvent anomalies",
    "arrays": "compress compress_adaptive decompress decompress_adaptive",
    "block_sums": "ClassSums class_sums",
    "calls": "__version__",
    "converting": "Converted convert",
    "dask_frames": "read_dask",
    "dask_writing": "to_qres",
    "duckdb_connection": "connect_duckdb duckdb_extension",
    "errors": "ColumnError DataError FileError FileTakenError MissingFileError Notice "
              "QresError SpaceError SwarmAccessError SwarmConnectionError "
              "SwarmTimeoutError UsageError",
    "fields": "Field",
    "flower_training": "FlowerResult FlowerStep train_flower",
    "merging": "Change Merged history merge",
    "polars_scan": "scan_polars",
    "spark_session": "register_spark",
    "swarm_client": "Swarm",
    "swarm_results": "SwarmEvaluation SwarmHistoryEntry SwarmModel SwarmPolicy",
    "tables": "Rows Table open",
    "watching": "Event Watched watch",
    "weights": "load_weights save_weights",
    "writing": "append sink_polars write",
}
_ALIASES = {"compress_adaptive": "compress", "decompress_adaptive": "decompress",
            "open": "open_table", "__version__": "VERSION"}


def _load(name: str) -> object:
    """Imports a module on first use, because most programs need few of them."""
    module = next((one for one in _EXPORTS if name in _EXPORTS[one].split()), None)
    if module is not None:
        globals()[name] = getattr(_importlib.import_module(f"qres.{module}"),
                                  _ALIASES.get(name, name))
    elif name.isidentifier() and name[0] != "_" and _find_spec(f"qres.{name}"):
        _importlib.import_module(f"qres.{name}")
    else:
        raise AttributeError(f"module 'qres' has no attribute {name!r}")
    return globals()[name]


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__, "__version__"})


if not _typing.TYPE_CHECKING:  # which would then accept any name
    __getattr__ = _load
