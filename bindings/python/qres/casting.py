"""casting.py: conversions between types that change no value."""

import math
from typing import Any, Optional, Union

import numpy as np
from numpy.typing import NDArray

from ._native import ffi, lib
from .errors import DataError

Array = NDArray[Any]
TICKS = {("s", 1): 10 ** 9, ("ms", 1): 10 ** 6, ("us", 1): 1000, ("ns", 1): 1}


def null_mask(values: Array) -> Array:
    """True for masked cells, NaN and NaT."""
    plain = np.ma.getdata(values)
    mask: Array = np.ma.getmaskarray(values)
    return mask | (plain != plain) if plain.dtype.kind in "fmM" else mask


def null_array(count: int, dtype: "np.dtype[Any]") -> Array:
    """The values under the mask of missing cells: NaN, NaT, None or 0."""
    filler = {"f": np.nan, "m": "NaT", "M": "NaT", "O": None}.get(dtype.kind, 0)
    return np.full(count, filler, dtype)


def with_none(objects: Array) -> Array:
    """An array of objects with None in place of its masked cells."""
    values: Array = np.ma.getdata(objects).copy()
    values[np.ma.getmaskarray(objects)] = None
    return values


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


def masked_nulls(count: int, dtype: "np.dtype[Any]") -> Array:
    return np.ma.MaskedArray(null_array(count, dtype), True)


def cast_masked(array: Array, dtype: "np.dtype[Any]") -> Optional[Array]:
    """`cast_exactly` for a column that may have nulls. Objects hold any value."""
    if array.dtype == dtype:
        return array
    plain, mask = np.ma.getdata(array), np.ma.getmaskarray(array)
    if (mask if plain.dtype.kind == dtype.kind else null_mask(array)).all():
        return masked_nulls(len(array), dtype)
    if dtype.kind == "O":  # astype would turn nanoseconds into integers
        return np.ma.MaskedArray(list(plain) if plain.dtype.kind in "mM" else plain,
                                 mask, object)
    if (values := cast_exactly(plain, dtype)) is None:
        return None
    if dtype.kind == "f":
        values[mask] = np.nan
    return np.ma.MaskedArray(values, mask)


def concatenate(name: str, arrays: list[Array]) -> Array:
    """For values that no type of the library holds: tries each type that might."""
    own = list(dict.fromkeys(one.dtype for one in [
        one for one in arrays if not null_mask(one).all()] or arrays))
    kinds = {dtype.kind for dtype in own}
    last = np.dtype(f"{own[0].kind}8[us]" if kinds in ({"M"}, {"m"}) else "O")
    is_alike = len(kinds) == 1 or kinds <= set("biuf")
    for dtype in (np.result_type(*own), *own, last) if is_alike else (last,):
        cast = [new for one in arrays if (new := cast_masked(one, dtype)) is not None]
        if len(cast) == len(arrays):
            values = np.concatenate(list(map(np.ma.getdata, cast)))
            mask = np.concatenate(list(map(np.ma.getmaskarray, cast)))
            return np.ma.MaskedArray(values, mask) if mask.any() else values
    raise DataError(f"column {name}: no time unit covers both the range and the "
                    "precision of all files; read the files separately")


def cast_times(values: Array, dtype: "np.dtype[Any]") -> Optional[Array]:
    """`cast_exactly` for timestamps and durations, faster between s, ms, us and ns."""
    old, new = (TICKS.get(np.datetime_data(one)) for one in (values.dtype, dtype))
    if old is None or new is None or old == new or not values.size:
        return cast_exactly(values, dtype)
    if old < new:
        cast = np.empty(values.shape, dtype)
        source, out = (ffi.from_buffer("int64_t[]", one.view("i8"))
                       for one in (np.require(values, None, ["C", "A"]), cast))
        is_exact = lib.kernel_divide_exactly(source, cast.size, new // old, out)
        return cast if is_exact else None
    counts = values.view("i8")[~np.isnat(values)]
    reach = max(-int(counts.min(initial=0)), int(counts.max(initial=0)))
    return values.astype(dtype) if reach * (old // new) < 1 << 63 else None


def round_float16(array: Array, bound: float) -> Array:
    """Rounds to multiples of a power of two, which float16 holds exactly."""
    step = 2.0 ** min(max(math.frexp(bound)[1], -24), 16)
    with np.errstate(all="ignore"):
        wide = array.astype("f8")
        rounded = (np.rint(wide / step) * step + 0.0).astype(array.dtype)
        # Missing-value codes lose digits in float16, so keep any large extreme.
        finite = wide[np.isfinite(wide)]
        is_code = np.isin(wide, (-999, finite.min(initial=-99), finite.max(initial=99)))
        return np.where((np.abs(rounded - wide) <= bound) & ~is_code, rounded, array)
