"""casting.py: conversions between types that change no value."""

from typing import Any, Optional, Union

import numpy as np
from numpy.typing import NDArray

Array = NDArray[Any]


def null_mask(values: Array) -> Array:
    """True for masked cells, NaN and NaT."""
    plain = np.ma.getdata(values)
    mask: Array = np.ma.getmaskarray(values)
    return mask | (plain != plain) if plain.dtype.kind in "fmM" else mask


def null_array(count: int, dtype: "np.dtype[Any]") -> Array:
    """The values under the mask of missing cells: NaN, NaT, None or 0."""
    filler = {"f": np.nan, "m": "NaT", "M": "NaT", "O": None}.get(dtype.kind, 0)
    return np.full(count, filler, dtype)


def cast_exactly(values: Array, dtype: Union[str, "np.dtype[Any]"]) -> Optional[Array]:
    """The values in another type, or None if that would change any of them."""
    if values.dtype == dtype:
        return values
    with np.errstate(all="ignore"):
        try:
            cast = values.astype(dtype)
            same = cast.astype(values.dtype) == values
        except (OverflowError, TypeError, ValueError):
            return None
        if values.dtype.kind in "iuf":
            # Integers wrap around or saturate, and may do the same on the way back.
            same &= (cast < 0) == (values < 0)
            for integers, other in ((values, cast), (cast, values)):
                if integers.dtype.kind in "iu" and other.dtype.kind == "f":
                    end = float(np.iinfo(integers.dtype).max + 1)
                    same &= np.abs(other.astype("f8")) <= end
                    same &= other.astype("f8") != end
        same |= (values != values) & (cast != cast)
    return cast if same.all() else None
