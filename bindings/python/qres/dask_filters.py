"""dask_filters.py: filters in the form that `dask.dataframe.read_parquet` accepts."""

import datetime
import functools
import math
import operator
from collections.abc import Sequence
from decimal import Decimal
from numbers import Number
from typing import Any

import numpy as np

from .casting import null_mask
from .errors import ColumnError, UsageError
from .fields import Field
from .pushdown import NANOSECONDS, Clause, Condition, Time, Value, either
from .zones import make_zone

OPERATORS = {"==": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le,
             ">": operator.gt, ">=": operator.ge}
Term = tuple[str, str, Any]


def to_timestamp(pandas: Any, field: Field, value: Any) -> Any:
    """In UTC without a zone, like the decoded values."""
    value = pandas.Timestamp(value)
    if value.tz is None and field.zone is not None and field.logical.type != "date":
        value = value.tz_localize(make_zone(field.zone, ""), "NaT", "NaT")
    if value is pandas.NaT:
        raise ValueError("the time is ambiguous or does not exist; add its UTC offset")
    return value if value.tz is None else value.tz_convert(None)


def to_constant(field: Field, value: Any) -> Any:
    """Rounds a value as pandas would, so that pruning agrees with the comparison."""
    import pandas
    kind = field.dtype.kind
    if not pandas.api.types.is_scalar(value):
        raise TypeError('expected one value; for several, use "in"')
    if pandas.isna(value):
        raise ValueError("a null or NaN matches no row")
    is_number = isinstance(value, (Number, np.bool_)) and not isinstance(
        value, np.timedelta64)
    if is_number != (kind in "biuf" or field.logical.type == "decimal"):
        raise TypeError("expected a " + (
            "number" if not is_number else "string" if kind == "O" else "time"))
    if kind == "M":
        return to_timestamp(pandas, field, value)
    if kind == "m":
        return pandas.Timedelta(str(value) if isinstance(value, datetime.time)
                                else value)
    if kind == "f":
        with np.errstate(over="ignore"):
            return float(field.dtype.type(value))
    if field.logical.type == "decimal":
        return Decimal(str(value))
    return value.item() if isinstance(value, np.generic) else value


def to_value(constant: Any) -> Value:
    if hasattr(constant, "asm8"):  # a Timestamp or a Timedelta
        return Time(int(constant.asm8.view("i8")) * NANOSECONDS[constant.unit],
                    isinstance(constant, datetime.datetime))
    is_known = isinstance(constant, (int, float, str, bytes, Decimal))
    return constant if is_known else None


def evaluate(column: Any, comparison: str, value: Any) -> Any:
    """Null and NaN never match."""
    import pandas
    matches = ~null_mask(column)
    present = np.ma.getdata(column)[matches]
    values = pandas.Series(present, dtype={"O": object, "f": "f8"}.get(
        present.dtype.kind))
    found = (OPERATORS[comparison](values, value) if comparison in OPERATORS
             else values.isin(value) == (comparison == "in"))
    matches[matches.copy()] = found.to_numpy(bool)
    return matches


def by_rank(field: Field, comparison: str, value: Any) -> tuple[str, Any]:
    """Ordered categories compare by their position; appended values come last."""
    if field.categories is None or not field.logical.is_ordered or (
            comparison[0] not in "<>"):
        return comparison, value
    places = np.flatnonzero(evaluate(field.categories, "==", value))
    if not len(places):
        raise ValueError("the value is not a category")
    lower = field.categories[:places[0] + (comparison in ("<=", ">"))]
    return "in" if comparison[0] == "<" else "not in", list(lower)


def parse_term(term: Any, columns: dict[str, Field]) -> Term:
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
        return (name, *by_rank(columns[name], comparison, value))
    except (TypeError, ValueError) as error:
        raise UsageError(f"invalid filter {term!r}: {error}") from error


def term_clauses(term: Term, column: Field) -> list[Clause]:
    name, comparison, value = term
    if comparison == "not in":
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

    def __init__(self, given: Sequence[Any], columns: dict[str, Field]) -> None:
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
