"""bounded_codecs.py: QRES, SZ3 and rounding followed by pco, with error bounds."""

import time
from collections.abc import Sequence

import numpy as np
from pysz import sz, szAlgorithm, szConfig, szErrorBoundMode

from .column_views import narrow, parse_table
from .corpus_files import Array, Source
from .round_trips import raw_options, run_qres, search_pco

SZ3_ALGORITHMS = ("INTERP_LORENZO", "INTERP", "LORENZO_REG", "NOPRED")
MARGIN = 1 - 1e-6  # keeps the rounding error of rescaling within the bound
SCALE_SIZE = 4  # bytes counted for the scale of a column


def read_measurements(source: Source) -> Array:
    """The fractional columns that vary, with nulls filled, as rows by channels."""
    series = [
        column.views["float64"][np.maximum(column.present.cumsum() - 1, 0)]
        for column in parse_table(source)[1]
        if "float64" in column.views
    ]
    return np.column_stack([values for values in series if np.ptp(values) > 0])


def verify_bound(
    codec: str, values: Array, restored: Array, bounds: Array | float
) -> None:
    errors = np.abs(restored.reshape(values.shape) - values)
    if not np.all(errors <= bounds):
        raise SystemExit(f"{codec}: error is {np.max(errors / bounds)} times the bound")


def run_bounded(
    command: Sequence[str], array: Array, bounds: Array
) -> tuple[int, float]:
    """The size of the QRES file, and the CPU seconds to write it."""
    option = ",".join(f"{index}={one!r}" for index, one in enumerate(bounds.tolist()))
    size, restored, spent_s = run_qres(
        [*command, *raw_options(array), "--max-error", option], array.tobytes()
    )
    verify_bound(" ".join(command), array, np.frombuffer(restored), bounds)
    return size, spent_s


def compress_sz3(values: Array, bound: float, algorithm: str) -> Array:
    config = szConfig()
    config.errorBoundMode = szErrorBoundMode.ABS
    config.absErrorBound = bound
    config.cmprAlgo = getattr(szAlgorithm, algorithm)
    return np.asarray(sz.compress(np.ascontiguousarray(values), config)[0])


def search_sz3(values: Array, bound: float) -> tuple[int, Array]:
    """The size and the restored values for the best algorithm."""
    packed = min((compress_sz3(values, bound, one) for one in SZ3_ALGORITHMS), key=len)
    return len(packed), sz.decompress(packed, values.dtype, values.shape)[0]


def sz3_size(array: Array, bounds: Array) -> int:
    """The best of separate columns and of all columns in one or two dimensions."""
    sizes = [0]
    for values, bound in zip(array.T, bounds, strict=True):
        size, restored = search_sz3(values, bound)
        verify_bound("SZ3", values, restored, bound)
        sizes[0] += size
    scaled = (array / bounds).T
    for layout in (scaled, scaled.ravel()):
        size, restored = search_sz3(layout, MARGIN)
        verify_bound("SZ3", array, restored.reshape(scaled.shape).T * bounds, bounds)
        sizes.append(size + SCALE_SIZE * len(bounds))
    return min(sizes)


def sz3_seconds(array: Array, bounds: Array) -> float:
    """The CPU time for the default algorithm on the concatenated columns."""
    start_s = time.process_time()
    compress_sz3((array / bounds).T.ravel(), MARGIN, SZ3_ALGORITHMS[0])
    return time.process_time() - start_s


def bounded_sizes(array: Array, bounds: Array) -> dict[str, int]:
    steps = 2 * MARGIN * bounds
    counts = np.rint(array / steps)
    verify_bound("rounding", array, counts * steps, bounds)
    rounded = sum(SCALE_SIZE + search_pco(narrow(one))[0] for one in counts.T)
    return {"SZ3": sz3_size(array, bounds), "rounding + pco": rounded}
