"""pushdown.py: the conditions of a query as filters of the library (qres-scan.h).

A condition that a file cannot evaluate exactly is left out, so the library may return
too many rows but never too few. The caller applies its whole predicate again.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING, Any, Optional, Union

from ._native import ffi, lib
from .logical import Logical

if TYPE_CHECKING:
    from .table_files import Reader

COMPARISONS = {"==": lib.QRES_EQUAL, "!=": lib.QRES_NOT_EQUAL, "<": lib.QRES_LESS,
               "<=": lib.QRES_LESS_EQUAL, ">": lib.QRES_GREATER,
               ">=": lib.QRES_GREATER_EQUAL, "null": lib.QRES_IS_NULL,
               "not null": lib.QRES_IS_NOT_NULL}
NANOSECONDS = {"s": 10 ** 9, "ms": 10 ** 6, "us": 1000, "ns": 1}
ALTERNATIVES_MAX = 32  # each takes a pass over the rows


@dataclass(frozen=True)
class Time:
    """A timestamp since 1970 UTC, or else a duration or a time of day."""

    nanoseconds: int
    is_timestamp: bool = True


Value = Union[int, float, str, bytes, Decimal, Time, None]


@dataclass(frozen=True)
class Condition:
    name: str
    comparison: str  # a key of COMPARISONS
    value: Value = None


Clause = tuple[Condition, ...]  # joined by OR; clauses are joined by AND


def either(left: list[Clause], right: list[Clause]) -> list[Clause]:
    """Clauses that follow from `left` OR `right`."""
    return [one + other for one in left for other in right
            if len(one + other) <= ALTERNATIVES_MAX][:ALTERNATIVES_MAX]


def integer_scalar(kind: int, value: int, divisor: int = 1) -> Optional[dict[str, Any]]:
    quotient, rest = divmod(value, divisor)
    is_exact = not rest and -1 << 63 <= quotient < 1 << 63
    return {"kind": kind, "integer": quotient} if is_exact else None


def to_scalar(value: Value, kind: int, logical: Logical) -> Optional[dict[str, Any]]:
    """The members of a struct qres_scalar, if the value suits the column."""
    if kind == lib.QRES_TEXT:
        # Other strings may differ from their stored bytes, if those are not UTF-8.
        if isinstance(value, str) and value.isascii() and logical.type == "plain":
            value = value.encode()
        elif not isinstance(value, bytes) or logical.type != "binary":
            return None
        return {"kind": kind, "text": ffi.new("char[]", value), "size": len(value)}
    if isinstance(value, Time):
        count = value.nanoseconds
        if value.is_timestamp and kind >= lib.QRES_TIME:
            return integer_scalar(lib.QRES_TIME, count) or integer_scalar(
                lib.QRES_TIME_US, count, 1000)
        if not value.is_timestamp and kind < lib.QRES_TIME and logical.time_unit:
            return integer_scalar(kind, count, NANOSECONDS[logical.time_unit])
    elif logical.type == "decimal":
        if isinstance(value, Decimal) and value.is_finite():
            numerator, denominator = value.as_integer_ratio()
            return integer_scalar(kind, numerator * 10 ** logical.scale, denominator)
    elif kind < lib.QRES_TIME and not logical.time_unit:
        if isinstance(value, int):
            return integer_scalar(lib.QRES_I64, value)
        # Engines round larger integers before they compare them with a float.
        if isinstance(value, float) and (kind <= lib.QRES_F32 or abs(value) < 2 ** 53):
            return {"kind": lib.QRES_F64, "real": value}
    return None


def to_filter(file: "Reader", condition: Condition) -> Optional[dict[str, Any]]:
    """The members of a struct qres_filter, if the file can evaluate it."""
    if condition.name not in file.kinds or file.has_noted_type(condition.name):
        return None
    place, kind = file.places[condition.name], file.kinds[condition.name]
    field = file.fields[place]
    value = {} if condition.comparison.endswith("null") else to_scalar(
        condition.value, kind, field.logical)
    name = ffi.new("char[]", file.stored[place].encode("utf-8", "surrogateescape"))
    return None if value is None else {
        "name": name, "comparison": COMPARISONS[condition.comparison], "value": value}


def lend_filters(file: "Reader", clauses: Iterable[Clause], selection: Any,
                 keep: list[Any]) -> None:
    """Sets the filters of a struct qres_selection; `keep` holds their memory."""
    filters: list[dict[str, Any]] = []
    for clause in clauses:
        found = [one for condition in clause if (one := to_filter(file, condition))]
        if len(found) == len(clause):
            filters += [{**one, "is_alternative": i > 0} for i, one in enumerate(found)]
    keep += [filters, ffi.new("struct qres_filter[]", filters)]
    selection.filters, selection.filter_count = keep[-1], len(filters)
