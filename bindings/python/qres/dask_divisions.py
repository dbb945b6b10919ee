"""dask_divisions.py: the ranges of values in row groups and partitions."""

from typing import Any, Optional

import numpy as np

from ._native import lib
from .casting import Array, null_mask
from .datasets import Dataset
from .pushdown import NANOSECONDS, Condition
from .table_files import Choice, RowGroup
from .table_parts import Range

Span = tuple[Any, Any]  # bounds of the values, which no row needs to reach


def has_plain_order(dataset: Dataset, name: str) -> bool:
    """Whether pandas orders the values as the statistics do."""
    field = dataset.field(name)
    # Only NumPy's floats skip NaN like a null.
    counts_nan = field.logical.has_nan and dataset.note.flavors[dataset.places[name]]
    return (field.logical.type == "plain" and field.dtype.kind in "iufM"
            and field.categories is None and not counts_nan
            and not dataset.has_noted_type(name))


def scalar_value(scalar: Any, dtype: Any) -> Any:
    """A struct qres_scalar as a number. Timestamps count the unit of `dtype`."""
    if scalar.kind <= lib.QRES_F32:
        return scalar.real
    if scalar.kind == lib.QRES_U64:
        return scalar.integer % (1 << 64)
    if dtype.kind != "M":
        return scalar.integer
    return (scalar.integer * (1000 if scalar.kind == lib.QRES_TIME_US else 1)
            // NANOSECONDS[np.datetime_data(dtype)[0]])


def stored_spans(dataset: Dataset, name: str,
                 allows_nulls: bool) -> dict[RowGroup, Optional[Span]]:
    """The row groups that may have values, with their spans if those are known."""
    dtype = dataset.field(name).dtype
    groups, statistics = dataset.group_statistics(
        Choice([], clauses=((Condition(name, "not null"),),)))
    return {group: (scalar_value(one.min, dtype), scalar_value(one.max, dtype))
            if one.has_bounds and (allows_nulls or not one.may_have_nulls) else None
            for group, one in zip(groups, statistics)}


def read_values(dataset: Dataset, name: str, group: RowGroup) -> Array:
    """Those that are not null, as in a `Span`; none if they have another type."""
    column = dataset.read(Choice([name], first=group.first, end=group.end))[name]
    values = np.ma.getdata(column)[
        ~null_mask(column) & (column.dtype == dataset.field(name).dtype)]
    return values.view("i8") if values.dtype.kind == "M" else values


def divide(dataset: Dataset, name: str,
           runs: list[list[RowGroup]]) -> Optional[tuple[list[Range], list[int]]]:
    """The rows of each partition, and the lower bound of each but the first.

    Rows at the end of a run that equal the next bound move to the next partition.
    Returns None if the runs overlap otherwise, or if the column has nulls.
    """
    stored, spans = stored_spans(dataset, name, False), dict[RowGroup, Span]()
    for group in (group for run in runs for group in run):
        if not (span := stored.get(group)):
            values = read_values(dataset, name, group)
            if len(values) != group.end - group.first:
                return None
            span = int(values.min()), int(values.max())
        spans[group] = span
    bounds = [min(spans[group][0] for group in run) for run in runs[1:]]
    if any(spans[group][1] > bound
           for run, bound in zip(runs, bounds) for group in run):
        return None
    firsts, ends = [run[0].first for run in runs], [run[-1].end for run in runs]
    for i, (run, bound) in enumerate(zip(runs, bounds)):
        for group in (one for one in reversed(run) if spans[one][1] == bound):
            values = read_values(dataset, name, group)
            if count := int((values == bound).sum()):
                if (group.end != ends[i] or len(values) != group.end - group.first
                        or (values[-count:] != bound).any()):
                    return None
                ends[i] = firsts[i + 1] = group.end - count
    if any(first == end for first, end in zip(firsts, ends)):
        return None
    return list(zip(firsts, ends)), bounds
