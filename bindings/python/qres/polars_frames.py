"""polars_frames.py: chosen rows as a polars frame, without pyarrow or pandas."""

import functools
from typing import Any, Optional

import numpy as np

from .arrow import require
from .arrow_reading import Request, Selection, as_strings, in_units
from .casting import Array
from .errors import notify
from .fields import Field
from .zones import OFFSET


@functools.cache
def knows_zone(polars: Any, zone: str) -> bool:
    try:
        polars.Series([0]).cast(polars.Datetime("us", "UTC")).dt.convert_time_zone(zone)
    except polars.exceptions.PolarsError:
        return False
    return True


def polars_zone(polars: Any, zone: Optional[str]) -> Optional[str]:
    """polars knows only named zones; those of whole hours have the opposite sign."""
    if zone is None:
        return None
    if offset := OFFSET.fullmatch(zone):
        hours = int(offset[1] + offset[2])
        is_named = offset[3] == "00" and hours != 0 and -12 <= hours <= 14
        return f"Etc/GMT{-hours:+}" if is_named else "UTC"
    if knows_zone(polars, zone):
        return zone
    notify(f"unknown time zone {zone}; the timestamps are returned in UTC")
    return "UTC"


def from_numpy(polars: Any, array: Array, field: Field) -> Any:
    if array.dtype.kind == "O":
        return polars.Series(as_strings(array), dtype=polars.String)
    values = in_units(np.ma.getdata(array), ("ms", "us", "ns"))
    if values.dtype == np.float16 and not hasattr(polars, "Float16"):
        values = values.astype("f4")
    series = polars.Series(values)
    if np.ma.is_masked(array):
        series = series.scatter(np.flatnonzero(np.ma.getmaskarray(array)), None)
    zone = polars_zone(polars, field.zone)
    if zone is not None and series.dtype == polars.Datetime:
        series = series.dt.replace_time_zone("UTC").dt.convert_time_zone(zone)
    return series


def with_categories(polars: Any, series: Any, field: Field) -> Any:
    """Ordered strings become an Enum, in which appended values come last."""
    if field.categories is None or series.dtype not in (
            polars.String, polars.Categorical):
        return series
    if not field.logical.is_ordered:
        return (series.cast(polars.Categorical) if series.dtype == polars.String
                else series)
    series = series.cast(polars.String)
    listed = polars.Series(field.categories.tolist(), dtype=polars.String)
    values = polars.concat([listed, series.drop_nulls().alias("")])
    return series.cast(polars.Enum(values.unique(maintain_order=True)))


def to_polars(selection: Selection) -> Any:
    polars = require("polars")
    # Numbers stand in for the names, which polars would alter if they are empty.
    numbers = {name: str(i) for i, name in enumerate(selection.fields)}
    arrays, frame = selection.read(
        lambda field: Request(numbers[field.name], polars_zone(polars, field.zone),
                              is_for_polars=True), polars.DataFrame)
    columns = {}
    for name, field in selection.fields.items():
        series = (from_numpy(polars, arrays[name], field) if name in arrays else
                  frame[numbers[name]])
        columns[name] = with_categories(polars, series, field)
    return polars.DataFrame(columns)
