"""polars_frames.py: chosen rows as a polars frame, without pyarrow or pandas."""

import functools
from typing import Any, Optional

import numpy as np

from .arrow import require
from .arrow_reading import Request, Selection, in_units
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


def concatenate(polars: Any, parts: list[Any]) -> Any:
    """An integer is the row count of a file without the column."""
    found = [polars.Series([None] * part, dtype=polars.Null) if isinstance(part, int)
             else part for part in parts]
    if len(found) == 1:
        return found[0]
    # A file without values says nothing about the type.
    typed = [one for one in found if one.null_count() < len(one)] or [
        next(part for part in parts if not isinstance(part, int))]
    if any(one.dtype != typed[0].dtype for one in typed):
        found = [one.cast(polars.String)
                 if one.dtype in (polars.Categorical, polars.Enum) else one
                 for one in found]
        typed = [one for one in found if one.null_count() < len(one)]
    frames = [(one if one.null_count() < len(one) else typed[0].clear(len(one))
               ).to_frame("values") for one in found]
    return polars.concat(frames, how="vertical_relaxed").to_series()


def to_polars(selection: Selection) -> Any:
    polars = require("polars")
    arrays = selection.arrays()
    # Numbers stand in for the names, which polars would alter if they are empty.
    numbers = {name: str(i) for i, name in enumerate(selection.fields)}
    parts = [(dict(zip(names, frame.get_columns())), len(frame)) if names else
             ({}, frame) for names, frame in selection.read(
        [name for name in selection.fields if name not in arrays],
        lambda field: Request(numbers[field.name], polars_zone(polars, field.zone),
                              is_for_polars=True), polars.DataFrame)]
    columns = {}
    for name, field in selection.fields.items():
        series = (from_numpy(polars, arrays[name], field) if name in arrays else
                  concatenate(polars, [own.get(name, rows) for own, rows in parts]))
        columns[name] = with_categories(polars, series, field)
    return polars.DataFrame(columns)
