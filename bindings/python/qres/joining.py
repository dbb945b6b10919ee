"""joining.py: concatenates arrays that were decoded from each file separately.

Columns normally get their common type from the library; datasets.py has the exceptions.
"""

from typing import Any, Optional, Union

import numpy as np

from .casting import Array, cast_exactly, null_array, null_mask
from .errors import DataError


def cast_all(arrays: list[Array], dtype: "np.dtype[Any]") -> Optional[list[Array]]:
    found = [cast_exactly(np.ma.getdata(array), dtype) for array in arrays]
    cast = [array for array in found if array is not None]
    return cast if len(cast) == len(arrays) else None


def as_objects(array: Array) -> Array:
    """astype(object) would turn nanoseconds into integers."""
    plain = np.ma.getdata(array)
    objects = np.empty(len(plain), object)
    objects[:] = list(plain) if plain.dtype.kind in "mM" else plain.tolist()
    return objects


def unify(name: str, arrays: list[Array]) -> list[Array]:
    """The arrays in one type that holds all values; objects as a last resort."""
    kinds = {array.dtype.kind for array in arrays}
    is_time = kinds in ({"M"}, {"m"})
    if is_time or kinds <= set("biuf"):
        own = list(dict.fromkeys(array.dtype for array in arrays))
        between = [np.dtype(f"{own[0].kind}8[us]")] if is_time else []
        for dtype in (np.result_type(*own), *own, *between):
            cast = cast_all(arrays, dtype)
            if cast is not None:
                return cast
    if is_time:
        raise DataError(f"column {name}: no time unit covers both the range and the "
                        "precision of all files; read the files separately")
    return [as_objects(array) for array in arrays]


def join(name: str, parts: list[Union[Array, int]]) -> Array:
    """Concatenates; an integer is the row count of a file without the column."""
    arrays = {i: part for i, part in enumerate(parts) if not isinstance(part, int)}
    if len({array.dtype for array in arrays.values()}) > 1:
        # A file without values says nothing about the type.
        arrays = {i: array for i, array in arrays.items()
                  if not null_mask(array).all()} or dict([next(iter(arrays.items()))])
    cast = dict(zip(arrays, unify(name, list(arrays.values()))))
    dtype = next(iter(cast.values())).dtype
    sizes = [part if isinstance(part, int) else len(part) for part in parts]
    values = np.concatenate([cast[i] if i in cast else null_array(size, dtype)
                             for i, size in enumerate(sizes)])
    mask = np.concatenate([np.ma.getmaskarray(arrays[i]) if i in arrays
                           else np.ones(size, bool) for i, size in enumerate(sizes)])
    if dtype.kind == "f":  # null integers were 0 before they became floats
        values[mask] = np.nan
    return np.ma.MaskedArray(values, mask) if mask.any() else values
