"""dask_filters.py: filters in the form that `dask.dataframe.read_parquet` accepts."""

import datetime
import functools
import math
import operator
from collections.abc import Sequence
from decimal import Decimal
from typing import Any

import numpy as np

from .errors import ColumnError, UsageError
from .pushdown import NANOSECONDS, Clause, Condition, Time, Value, either

OPERATORS = {"==": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le,
             ">": operator.gt, ">=": operator.ge}
Term = tuple[str, str, Any]


def to_constant(column: Any, value: Any) -> Any:
    """Rounds a value as pandas would, so that pruning agrees with the comparison."""
    import pandas
    if pandas.isna(value):
        raise ValueError("a null or NaN matches no row")
    if column.dtype.kind == "M":
        value = pandas.Timestamp(value)
        return value.tz_localize(column.dt.tz) if value.tz is None else value
    if column.dtype.kind == "m":
        return pandas.Timedelta(value)
    if column.dtype.kind in "biuf" and isinstance(value, (str, bytes, datetime.date)):
        raise TypeError("expected a number")
    if column.dtype.kind == "f":
        with np.errstate(over="ignore"):
            return float(np.dtype(f"f{column.dtype.itemsize}").type(value))
    return value.item() if isinstance(value, np.number) else value


def to_value(constant: Any) -> Value:
    if hasattr(constant, "asm8"):  # a Timestamp or a Timedelta
        return Time(int(constant.asm8.view("i8")) * NANOSECONDS[constant.unit],
                    isinstance(constant, datetime.datetime))
    is_known = isinstance(constant, (int, float, str, bytes, Decimal))
    return constant if is_known else None


def evaluate(column: Any, comparison: str, value: Any) -> Any:
    """Null and NaN never match."""
    matches = column.notna().to_numpy(bool, copy=True)
    values = column[matches]
    found = (OPERATORS[comparison](values, value) if comparison in OPERATORS
             else values.isin(value) == (comparison == "in"))
    matches[matches.copy()] = found.to_numpy(bool)
    return matches


def parse_term(term: Any, columns: dict[str, Any]) -> Term:
    if not isinstance(term, (tuple, list)) or len(term) != 3 or term[1] not in (
            *OPERATORS, "=", "in", "not in"):
        raise UsageError(f"invalid filter {term!r}: expected (column, operator, value) "
                         f"with one of {', '.join(OPERATORS)}, in, not in")
    name, comparison, value = term[0], "==" if term[1] == "=" else term[1], term[2]
    if name not in columns:
        raise ColumnError(f"filter on unknown column \"{name}\"; available columns: "
                          f"{', '.join(columns)}")
    try:
        if comparison in OPERATORS:
            value = to_constant(columns[name], value)
        elif isinstance(value, (str, bytes)):
            raise TypeError("expected a list of values")
        else:
            value = [to_constant(columns[name], one) for one in value]
        evaluate(columns[name], comparison, value)
    except (TypeError, ValueError) as error:
        raise UsageError(f"invalid filter {term!r}: {error}") from error
    return name, comparison, value


def term_clauses(term: Term, column: Any) -> list[Clause]:
    name, comparison, value = term
    if comparison == "not in" or column.dtype == "category" and comparison[0] in "<>":
        return []
    if comparison == "in":
        return either([()], [tuple(Condition(name, "==", to_value(one))
                                   for one in value)])
    found: list[Clause] = [(Condition(name, comparison, to_value(value)),)]
    if column.dtype.kind == "f":  # to the library, NaN exceeds every number
        found.append((Condition(name, "<=", math.inf),))
    return found


class Filters:
    """Lists of terms, of which one must hold entirely."""

    def __init__(self, given: Sequence[Any], columns: dict[str, Any]) -> None:
        """`columns` has an empty series for each name."""
        is_nested = bool(given) and all(
            isinstance(one, list) and one and not isinstance(one[0], str)
            for one in given)
        self.lists = [[parse_term(term, columns) for term in terms]
                      for terms in (given if is_nested else [given])]
        self.names = [name for terms in self.lists for name, _, _ in terms]
        self.clauses = tuple(functools.reduce(either, (
            [one for term in terms for one in term_clauses(term, columns[term[0]])]
            for terms in self.lists)))

    def match(self, columns: dict[str, Any]) -> Any:
        return np.any([np.all([evaluate(columns[name], *rest) for name, *rest in terms],
                              axis=0) for terms in self.lists], axis=0)
