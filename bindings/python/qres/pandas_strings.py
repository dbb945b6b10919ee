"""pandas_strings.py: string columns of pandas as Arrow buffers, without objects.

The library has the layout of Arrow's large_string. Where a function returns None,
the caller converts each string instead, with the same result.
"""

import sys
from typing import Any, Optional

import numpy as np

from .columns import Column
from .labels import make_dtype, string_flavor

ARROW_FLAVORS = ("arrow:string", "arrow:large_string")
NULLS = {"NoneType": "", "NAType": ":NA", "NaTType": ":NaT"}


def null_flavor(null: Any) -> str:
    """The end of the flavor of objects whose first null is this one."""
    return NULLS.get(type(null).__name__, ":nan")


def to_large_strings(pyarrow: Any, series: Any, flavor: str) -> Any:
    if "arrow" in flavor:
        chunks = series.array.__arrow_array__()
        if chunks.type != pyarrow.large_string():
            chunks = chunks.cast(pyarrow.large_string())
        return chunks.chunk(0) if chunks.num_chunks == 1 else chunks.combine_chunks()
    objects = np.asarray(series.array)
    if sys.modules["pandas"].api.types.infer_dtype(objects) != "string":
        return None
    try:
        return pyarrow.array(objects, pyarrow.large_string(), from_pandas=True)
    except (TypeError, ValueError):  # surrogates, or an unusual null
        return None


def pack_strings(name: str, series: Any) -> Optional[Column]:
    """A column with `packed` strings, if pandas has imported pyarrow."""
    pyarrow, dtype = sys.modules.get("pyarrow"), series.dtype
    if pyarrow is None or dtype.kind not in "OU" or not len(series):
        return None
    flavor = f"arrow:{getattr(dtype, 'pyarrow_dtype', '')}"
    if flavor not in ARROW_FLAVORS:
        flavor = "object" if isinstance(dtype, np.dtype) else string_flavor(dtype)
    array = to_large_strings(pyarrow, series, flavor) if flavor else None
    if array is None:
        return None
    _, offsets, data = array.buffers()
    missing = None
    if array.null_count:
        missing = array.is_null().to_numpy(zero_copy_only=False)
        if flavor == "object":
            flavor += null_flavor(series.array[missing.argmax()])
    return Column(name, np.broadcast_to(np.empty(1, object), len(array)), missing,
                  flavor=flavor, packed=(data, np.frombuffer(
                      offsets, "i8", len(array) + 1, 8 * array.offset)))


def arrow_string_dtype(pandas: Any, flavor: str) -> Any:
    """The type of strings with this flavor, if pandas can make it of large_string."""
    pyarrow = sys.modules.get("pyarrow")
    if pyarrow is None or pandas.__version__.startswith(("2.0.", "2.1.")):
        return None
    if flavor in ARROW_FLAVORS:
        return pandas.ArrowDtype(pyarrow.type_for_alias(flavor.removeprefix("arrow:")))
    dtype = (make_dtype(pandas, flavor) if flavor.startswith("str") else
             None if flavor else pandas.Series(np.array([""], object)).dtype)
    return dtype if getattr(dtype, "storage", None) == "pyarrow" else None
