"""lossless_rivals.py: the competitors' sizes for whole tables and arrays."""

import io
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from itertools import product
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow
import vortex
from pyarrow import parquet

from .column_views import Column, narrow, parse_table, split_array
from .corpus_files import Array, Source
from .openzl_search import search_openzl
from .round_trips import search_pco, verify, xz_size, zstd_size

Search = Callable[[Array], tuple[int, str]]
SEARCHES: dict[str, Search] = {"OpenZL": search_openzl, "pco": search_pco}
# By NumPy kind, in addition to PLAIN and the dictionary.
PARQUET_ENCODINGS = {
    "i": ("DELTA_BINARY_PACKED", "BYTE_STREAM_SPLIT"),
    "f": ("BYTE_STREAM_SPLIT",),
    "O": ("DELTA_BYTE_ARRAY", "DELTA_LENGTH_BYTE_ARRAY"),
}
PARQUET_LEVELS = {"none": None, "gzip": 6, "zstd": 19, "brotli": 11}
PARQUET_FINALIST_COUNT = 2
Setting = tuple[Any, str, str]  # Arrow array, encoding, codec


def search_text(search: Search, cells: Array) -> tuple[int, str]:
    words, codes = np.unique(cells, return_inverse=True)
    size, method = search(narrow(codes))
    return min(
        (size + zstd_size("\n".join(words).encode()), f"dictionary, {method}"),
        (zstd_size("\n".join(cells).encode()), "zstd"),
    )


def search_column(search: Search, column: Column) -> tuple[int, str]:
    """The size of the best view with its null mask, and a description."""
    mask = 0 if column.present.all() else search(column.present.astype("i1"))[0]
    results = []
    for kind, view in column.views.items():
        size, method = search_text(search, view) if kind == "text" else search(view)
        results.append((mask + size, f"{kind}: {method}"))
    return min(results)


def arrow_views(column: Column) -> Iterator[tuple[str, Any]]:
    """The NumPy kind and the nullable Arrow array of each view."""
    rows = pyarrow.array(column.present.cumsum() - 1, mask=~column.present)
    for view in column.views.values():
        yield view.dtype.kind, pyarrow.array(view).take(rows)


def make_table(arrays: list[Any]) -> Any:
    """Columns are numbered, since their names are counted with the header."""
    fields = [
        pyarrow.field(str(index), array.type, array.null_count > 0)
        for index, array in enumerate(arrays)
    ]
    return pyarrow.table(arrays, schema=pyarrow.schema(fields))


def write_parquet(settings: list[Setting]) -> bytes:
    table = make_table([array for array, _, _ in settings])
    encodings = {str(i): encoding for i, (_, encoding, _) in enumerate(settings)}
    codecs = {str(i): codec for i, (_, _, codec) in enumerate(settings)}
    out = io.BytesIO()
    parquet.write_table(
        table,
        out,
        use_dictionary=[key for key, one in encodings.items() if one == "dictionary"],
        column_encoding={
            key: one for key, one in encodings.items() if one != "dictionary"
        },
        compression=codecs,
        compression_level={
            key: PARQUET_LEVELS[one] for key, one in codecs.items() if one != "none"
        },
        max_rows_per_page=len(table),
        write_statistics=False,
        store_schema=False,
    )
    return out.getvalue()


def search_parquet(column: Column) -> Setting:
    """Ranks views and encodings with gzip, then tries all codecs on the best."""

    def size(setting: Setting) -> int:
        return len(write_parquet([setting]))

    settings = [
        (array, encoding, "gzip")
        for kind, array in arrow_views(column)
        for encoding in ("PLAIN", "dictionary", *PARQUET_ENCODINGS[kind])
    ]
    finalists = sorted(settings, key=size)[:PARQUET_FINALIST_COUNT]
    pairs = product(finalists, PARQUET_LEVELS)
    return min(
        ((array, encoding, codec) for (array, encoding, _), codec in pairs), key=size
    )


def parquet_size(columns: list[Column]) -> int:
    settings = [search_parquet(column) for column in columns]
    packed = write_parquet(settings)
    table = make_table([array for array, _, _ in settings])
    verify("Parquet", parquet.read_table(io.BytesIO(packed)).equals(table))
    return len(packed)


def write_vortex(table: Any, path: Path) -> int:
    vortex.io.VortexWriteOptions.compact().write(table, str(path))
    return path.stat().st_size


def vortex_size(columns: list[Column]) -> int:
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory, "table.vortex")
        table = make_table(
            [
                min(
                    (array for _, array in arrow_views(column)),
                    key=lambda array: write_vortex(make_table([array]), path),
                )
                for column in columns
            ]
        )
        size = write_vortex(table, path)
        restored = vortex.open(str(path)).to_arrow().read_all()
        verify("Vortex", restored.cast(table.schema).equals(table))
        return size


def search_columns(columns: list[Column]) -> dict[str, int]:
    return {
        name: sum(search_column(search, column)[0] for column in columns)
        for name, search in SEARCHES.items()
    }


def table_sizes(source: Source) -> dict[str, int]:
    text, columns = parse_table(source)
    sizes = search_columns(columns)
    sizes |= {"Vortex": vortex_size(columns), "Parquet": parquet_size(columns)}
    header = zstd_size(text)
    sizes = {name: header + size for name, size in sizes.items()}
    return sizes | {"xz": xz_size(source.read())}


def array_sizes(arrays: list[Array]) -> dict[str, int]:
    sizes: Counter[str] = Counter()
    for array in arrays:
        sizes.update(search_columns(split_array(array)))
        sizes["xz"] += xz_size(array.tobytes())
    return dict(sizes)
