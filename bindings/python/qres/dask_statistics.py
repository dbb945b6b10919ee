"""dask_statistics.py: answers len, count, min and max with the index of a dataset.

This extends Dask's query optimizer, whose classes are not a public interface. If they
cannot be imported, `read_dask` returns a frame that reads all partitions instead.
"""

import contextlib
import functools
import importlib
from collections.abc import Sequence
from typing import Any, Optional

import numpy as np

from .dask_divisions import has_plain_order, read_values, stored_spans
from .datasets import Dataset
from .errors import QresError
from .pushdown import Condition
from .table_files import Choice, RowGroup
from .table_parts import FilePart, join_groups, make_parts, open_part, row_ranges

collection, expressions, reductions, sources = (
    importlib.import_module(f"dask.dataframe.dask_expr.{name}")
    for name in ("_collection", "_expr", "_reductions", "io.io"))
Projection, Literal = expressions.Projection, expressions.Literal
Count, Len, Max, Min = reductions.Count, reductions.Len, reductions.Max, reductions.Min
FromMap: Any = sources.FromMapProjectable


def find_extreme_groups(dataset: Dataset, name: str, is_max: bool) -> list[RowGroup]:
    """The row groups that may have the extreme value; none if that is unknown.

    Statistics are bounds that no row needs to reach, so the most promising row group
    is decoded. Only those whose bound exceeds its actual values can improve on it.
    """
    spans, sign = stored_spans(dataset, name, True), 1 if is_max else -1
    bounds = {group: sign * span[is_max] for group, span in spans.items() if span}
    if len(bounds) < 2:
        return []
    best = max(bounds, key=bounds.__getitem__)
    if not len(values := read_values(dataset, name, best)):
        return []
    reached = sign * (values.max() if is_max else values.min()).item()
    return [group for group in spans
            if group == best or group not in bounds or bounds[group] > reached]


class ReadTable(FromMap):  # type: ignore[misc]
    """All rows of a table. Its last operand is a `FilePart` of all files."""

    _parameters = [*FromMap._parameters, "table"]
    _defaults = {**FromMap._defaults, "table": None}

    @functools.cached_property
    def frame_meta(self) -> Any:
        """Dask would rebuild each column of the empty frame at every step."""
        meta = self.operand("user_meta")
        return meta if self.columns_operand is None else meta[self.columns_operand]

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
        changes: dict[str, Any] = {"table": None}
        if groups := parent.skipna and find_extreme_groups(
                dataset, name, type(parent) is Max):
            changes.update(user_divisions=None, iterables=[make_parts(
                dataset, Choice([]), row_ranges(join_groups(dataset, groups)))])
        return type(parent)(self.substitute_parameters(changes), *parent.operands[1:])


def read_table(reader: Any, parts: Sequence[Any], meta: Any, divisions: Any,
               table: FilePart) -> Any:
    """Like `from_map`, for partitions that have all rows of `table`."""
    return collection.new_collection(ReadTable(
        func=reader, iterables=[parts], columns=None, args=[], kwargs={},
        columns_arg_required=True, user_meta=meta, user_divisions=divisions,
        label="read-qres", table=table))
