"""dask_statistics.py: answers len, count, min and max with the index of a dataset.

This extends Dask's query optimizer, whose classes are not a public interface. If they
cannot be imported, `read_dask` returns a frame that reads all partitions instead.
"""

import contextlib
import importlib
from typing import Any, Optional

import numpy as np

from ._native import lib
from .casting import null_mask
from .dask_parts import FilePart, open_part
from .datasets import Dataset
from .errors import QresError
from .pushdown import Condition
from .table_files import Choice

collection, expressions, reductions, sources = (
    importlib.import_module(f"dask.dataframe.dask_expr.{name}")
    for name in ("_collection", "_expr", "_reductions", "io.io"))
Projection, Literal = expressions.Projection, expressions.Literal
Count, Len, Max, Min = reductions.Count, reductions.Len, reductions.Max, reductions.Min
FromMap: Any = sources.FromMapProjectable


def scalar_value(scalar: Any) -> Any:
    """The value of a struct qres_scalar; timestamps are in nanoseconds."""
    if scalar.kind <= lib.QRES_F32:
        return scalar.real
    if scalar.kind == lib.QRES_U64:
        return scalar.integer % (1 << 64)
    return scalar.integer * (1000 if scalar.kind == lib.QRES_TIME_US else 1)


def has_plain_order(dataset: Dataset, name: str) -> bool:
    """Whether pandas orders the values as the statistics do."""
    field = dataset.field(name)
    # Only NumPy's floats skip NaN like a null.
    counts_nan = field.logical.has_nan and dataset.note.flavors[dataset.places[name]]
    return (field.logical.type == "plain" and field.dtype.kind in "iufM"
            and field.categories is None and not counts_nan
            and not dataset.has_noted_type(name))


def find_extreme_rows(dataset: Dataset, name: str, sign: int) -> Optional[list[int]]:
    """The first row of each row group that may have the largest `sign` * value.

    Statistics are bounds that no row needs to reach, so the most promising row group
    is decoded. Only those whose bound exceeds its actual values can improve on it.
    """
    groups, statistics = dataset.group_statistics(
        Choice([], clauses=((Condition(name, "not null"),),)))
    bounds = {group: sign * scalar_value(one.max if sign > 0 else one.min)
              for group, one in zip(groups, statistics) if one.has_bounds}
    if len(bounds) < 2:
        return None
    best = max(bounds, key=bounds.__getitem__)
    column = dataset.read(Choice([name], first=best.first, end=best.end))[name]
    values = np.ma.getdata(column)[~null_mask(column)]
    if not len(values) or values.dtype != dataset.field(name).dtype:
        return None
    extreme = values.max() if sign > 0 else values.min()
    if values.dtype.kind != "M":
        reached = extreme.item()
    elif values.dtype == "M8[ns]":
        reached = int(extreme.view("i8"))
    else:
        reached = int(extreme.astype("M8[us]").view("i8")) * 1000
    return [group.first for group in groups
            if group == best or group not in bounds or bounds[group] > sign * reached]


class ReadTable(FromMap):  # type: ignore[misc]
    """All rows of a table. Its last operand is a `FilePart` of all files."""

    _parameters = [*FromMap._parameters, "table"]
    _defaults = {**FromMap._defaults, "table": None}

    def _simplify_up(self, parent: Any, dependents: Any) -> Any:
        table: Optional[FilePart] = self.operand("table")
        found = None
        if table is not None and not self._filtered:
            # A scheduler may lack access to the files. Workers report real faults.
            with contextlib.suppress(QresError, OSError):
                found = self.shorten(parent, dependents, table)
        return super()._simplify_up(parent, dependents) if found is None else found

    def shorten(self, parent: Any, dependents: Any, table: FilePart) -> Any:
        """An expression with the result of `parent` that reads less, or None."""
        if type(parent) is Len:
            if table.files.is_typed:
                return Literal(table.files.row_count)
            # Rows of text may be malformed, so the workers count them.
            return Len(self.substitute_parameters(
                {"columns": [], "_series": False, "table": None}))
        if type(parent) is Projection and self.ndim == 2 and parent.ndim == 1:
            users = {type(one()) for one in dependents[parent._name]}
            return self.substitute_parameters(
                {"columns": parent.columns, "_series": True}
            ) if users and users <= {Count, Max, Min} else None
        if type(parent) not in (Count, Max, Min) or self.ndim != 1:
            return None
        dataset, (name,) = open_part(table), self.columns
        if not has_plain_order(dataset, name):
            return None
        if type(parent) is Count:
            is_full = dataset.is_typed and not dataset.row_groups(
                Choice([], clauses=((Condition(name, "null"),),)))
            return Literal(np.int64(dataset.row_count)) if is_full else None
        rows = parent.skipna and find_extreme_rows(
            dataset, name, 1 if type(parent) is Max else -1)
        parts = self.iterables[0]
        if rows:
            firsts = [one.start + one.choice.first for one in parts]
            parts = [parts[i] for i in np.unique(
                np.searchsorted(firsts, rows, "right") - 1)]
        return type(parent)(self.substitute_parameters(
            {"iterables": [parts], "table": None}), *parent.operands[1:])


def with_statistics(frame: Any, table: FilePart) -> Any:
    """`frame` is from `from_map`, and has all rows of `table`."""
    if type(frame.expr) is not FromMap:
        return frame
    return collection.new_collection(ReadTable(*frame.expr.operands, table))
