"""xarray_frames.py: xarray datasets and arrays as pandas frames, and back.

A table has one row for each combination of the dimensions. The attribute with the key
None records whether a variable is a coordinate, and which dimensions it has. The
dimensions of a dataset are the index. Those of an array are columns, as in its Arrow
stream, and the attribute `dims` of the column "" lists them.
"""

import contextlib
import importlib
from typing import Any

from .attributes import Attributes, pack_attrs, unpack_attrs
from .errors import UsageError
from .fields import Field


def is_xarray(value: Any) -> bool:
    return hasattr(type(value), "to_dataframe") and any(
        base.__module__.startswith("xarray.") for base in type(value).__mro__)


def flatten(data: Any) -> tuple[Any, Attributes]:
    """A pandas frame, and the attributes of its columns."""
    if not data.dims:
        raise UsageError(f"cannot write this {type(data).__name__}: expected an xarray "
                         "Dataset or DataArray with at least one dimension")
    if is_array := not hasattr(type(data), "data_vars"):
        name = "values" if data.name is None else data.name
        while name in data.coords or name in data.dims:
            name = f"{name}_values"
        data = data.to_dataset(name=name)
    widest = max((one.dims for one in data.variables.values()), key=len)
    frame = data.to_dataframe([*dict.fromkeys([*widest, *data.dims])])
    frame = frame.drop(columns=frame.index.names, errors="ignore")  # stacked levels
    if len(data.dims) == 1 and not data.indexes:
        frame = frame.reset_index(drop=True)
    dims, pairs = list(frame.index.names), []
    if is_array and None not in dims:
        frame, pairs = frame.reset_index(), pack_attrs({"dims": dims}, "")
        first = [name for name in data.coords if name in frame]
        frame = frame[list(dict.fromkeys([*first, *frame]))]
    frame.attrs = data.attrs
    for name, variable in data.variables.items():
        attrs = dict(variable.attrs)
        if name not in dims and (name in data.coords
                                 or variable.ndim < len(data.dims)):
            attrs[None] = [name in data.coords, list(variable.dims)]
        pairs += pack_attrs(attrs, str(name))
    return frame, pairs


def units_of(pairs: Attributes) -> dict[str, str]:
    return {owner: value for (owner, key), value in pairs
            if owner and key == "units" and value and isinstance(value, str)}


def to_xarray(frame: Any, fields: list[Field], pairs: Attributes) -> Any:
    pandas, xarray = map(importlib.import_module, ("pandas", "xarray"))
    frame = frame.astype({name: object for name, dtype in frame.dtypes.items()
                          if isinstance(dtype, pandas.StringDtype)})
    dims = unpack_attrs(pandas, pairs, "").get("dims")
    if dims and all(name in frame for name in dims):
        frame = frame.set_index(dims)
    try:
        data = xarray.Dataset.from_dataframe(frame).assign_attrs(frame.attrs)
    except ValueError as error:
        raise UsageError(f"{error}; remove the duplicates, or use to_pandas") from error
    if frame.index.nlevels > 1:  # the levels were sorted
        with contextlib.suppress(KeyError):
            data = data.sel({name: frame.index.unique(name).to_numpy()
                             for name in frame.index.names})
    units = {one.name: {"units": one.unit} for one in fields if one.unit}
    for name in list(data.variables):
        attrs = units.get(str(name), {}) | unpack_attrs(pandas, pairs, str(name))
        is_coordinate, dims = attrs.pop(None, (False, data.dims))
        whole = data.variables[name]
        if whole.size and (repeated := set(whole.dims) - set(dims)):
            part = whole.isel(dict.fromkeys(repeated, 0))
            if part.ndim == len(dims) and part.broadcast_equals(whole):
                data[name] = part  # unless appended rows have other values
        data.variables[name].attrs = attrs
        data = data.set_coords(name) if is_coordinate else data
    return data
