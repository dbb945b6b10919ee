"""polars_predicates.py: extracts conditions from a polars predicate.

polars exposes the structure of an expression only as JSON, which may change between
versions. Anything that is not recognised gives no condition, and so prunes nothing.
"""

import functools
import json
import math
from typing import Any, Callable, Optional

from .pushdown import (
    ALTERNATIVES_MAX,
    NANOSECONDS,
    Clause,
    Condition,
    Time,
    Value,
    either,
)

OPERATORS = {"Eq": "==", "NotEq": "!=", "Lt": "<", "LtEq": "<=", "Gt": ">",
             "GtEq": ">="}
MIRRORED = str.maketrans("<>", "><")
DAY_NS = 86400 * 10 ** 9
UNITS = {"Milliseconds": "ms", "Microseconds": "us", "Nanoseconds": "ns"}
# JSON has the exact value of these types, unlike that of a Float32.
EXACT: dict[str, Any] = {"Float64": float, "String": str, **{
    f"{sign}Int{bits}": int for sign in ("", "U") for bits in (8, 16, 32, 64)}}

Constant = tuple[Value, Any]  # with its polars type


def parse(expression: Any) -> Any:
    return json.loads(expression.meta.serialize(format="json"))


class Node:
    """An expression with its kind, such as "Column", and the body of its JSON."""

    def __init__(self, tree: Any, expression: Callable[[], Any]) -> None:
        self.tree, self.expression = tree, expression  # most nodes need only the tree
        self.body: Any
        self.kind, self.body = (next(iter(self.tree.items()))
                                if isinstance(self.tree, dict) else (self.tree, None))
        self.function = self.body["function"] if self.kind == "Function" else {}

    @functools.cached_property
    def operands(self) -> list[tuple[Any, Any]]:
        return [(parse(one), one) for one in self.expression().meta.pop()]

    def find_operand(self, tree: Any) -> Any:
        """`pop` does not promise an order."""
        return self.operands[[own for own, _ in self.operands].index(tree)][1]

    def inputs(self) -> list["Node"]:
        trees = ([self.body["left"], self.body["right"]] if self.kind == "BinaryExpr"
                 else [self.body["expr"]] if self.kind == "Cast"
                 else self.body["input"])
        return [Node(one, functools.partial(self.find_operand, one)) for one in trees]

    def is_constant(self) -> bool:
        if self.kind == "Literal":
            return "Series" not in self.body and "Range" not in self.body
        return (self.kind in ("BinaryExpr", "Cast") or "TemporalExpr" in self.function
                or "StringExpr" in self.function) and all(
                    one.is_constant() for one in self.inputs())


class Translator:
    def __init__(self, polars: Any, schema: dict[str, Any]) -> None:
        self.polars, self.schema = polars, schema

    def clauses(self, node: Node) -> list[Clause]:
        """Clauses that every row satisfies for which the expression is true."""
        if node.kind == "Column":
            return [(Condition(node.body, "==", 1),)]
        if node.kind == "BinaryExpr":
            return self.binary(node.body["op"], *node.inputs())
        if isinstance(node.function, dict) and "Boolean" in node.function:
            return self.test(node.function["Boolean"], *node.inputs())
        return []

    def binary(self, operator: str, left: Node, right: Node) -> list[Clause]:
        if operator == "And":
            return self.clauses(left) + self.clauses(right)
        if operator == "Or":
            return either(self.clauses(left), self.clauses(right))
        if operator not in OPERATORS:
            return []
        if left.is_constant():
            return self.compare(right, OPERATORS[operator].translate(MIRRORED),
                                self.constant(left))
        return self.compare(left, OPERATORS[operator], self.constant(right))

    def test(self, test: Any, first: Node, *others: Node) -> list[Clause]:
        if isinstance(test, str):
            found = {"IsNull": "null", "IsNotNull": "not null", "Not": "=="}.get(test)
            is_known = first.kind == "Column" and found is not None
            return [(Condition(first.body, str(found), 0),)] if is_known else []
        if "IsBetween" in test:
            closed = test["IsBetween"]["closed"]
            return (self.compare(first, ">" if closed in ("Right", "None") else ">=",
                                 self.constant(others[0]))
                    + self.compare(first, "<" if closed in ("Left", "None") else "<=",
                                   self.constant(others[1])))
        return self.member(first, self.evaluate(others[0])) if "IsIn" in test else []

    def member(self, column: Node, constant: Any) -> list[Clause]:
        values = constant[0] if constant is not None else None
        if not isinstance(values, self.polars.Series) or len(values) > ALTERNATIVES_MAX:
            return []
        found: list[Clause] = [()]
        for i in range(len(values)):
            value = self.value(values.slice(i, 1))
            found = either(found, self.compare(column, "==", (value, values.dtype)))
        return found

    def evaluate(self, node: Node) -> Any:
        """A series with the value of a constant, or None."""
        return (self.polars.select(node.expression()).to_series() if node.is_constant()
                else None)

    def constant(self, node: Node) -> Constant:
        """Reads common literals from the JSON, since `evaluate` runs a query."""
        scalar = node.body.get("Scalar", {}) if node.kind == "Literal" else {}
        for name, value in scalar.items():
            if type(value) is EXACT.get(name):
                return value, getattr(self.polars, name)
            if name == "Datetime" and value[2] is None:
                unit = UNITS[value[1]]
                return Time(value[0] * NANOSECONDS[unit]), self.polars.Datetime(unit)
        series = self.evaluate(node)
        return (None, None) if series is None else (self.value(series), series.dtype)

    def compare(self, column: Node, comparison: str,
                constant: Constant) -> list[Clause]:
        value, value_type = constant
        if value is None:
            return []
        if column.kind != "Column":
            return self.compare_rounded(column, comparison, value)
        polars, dtype = self.polars, self.schema[column.body]
        if dtype in (polars.Categorical, polars.Enum):  # they have their own order
            is_exact = comparison in ("==", "!=")
        else:
            is_exact = dtype == value_type
        return [(Condition(column.body, comparison, value),)] if is_exact else []

    def compare_rounded(self, node: Node, comparison: str,
                        value: Value) -> list[Clause]:
        """Bounds a timestamp of which the date or a coarser unit is compared."""
        margin = self.rounding(node)
        if margin is None or not isinstance(value, Time) or comparison == "!=":
            return []
        (column,) = node.inputs()
        if column.kind != "Column":
            return []
        return [(Condition(column.body, side, Time(value.nanoseconds + sign * margin)),)
                for side, sign in ((">", -1), ("<", 1)) if comparison[0] in (side, "=")]

    def rounding(self, node: Node) -> Optional[int]:
        """How far the operation can move a timestamp, in any time zone."""
        target = node.body["dtype"].get("Literal", "") if node.kind == "Cast" else ""
        if node.function == {"TemporalExpr": "Date"} or target == "Date":
            return 2 * DAY_NS
        return NANOSECONDS["ms"] if "Datetime" in target else None

    def value(self, constant: Any) -> Value:
        polars, dtype = self.polars, constant.dtype
        if len(constant) != 1 or constant.null_count() or dtype.is_nested():
            return None
        if dtype.is_temporal():
            unit = (DAY_NS if dtype == polars.Date else 1 if dtype == polars.Time
                    else NANOSECONDS[dtype.time_unit])
            return Time(constant.to_physical()[0] * unit,
                        dtype in (polars.Date, polars.Datetime))
        value: Value = constant[0]
        # JSON does not tell NaN and the infinities apart, so `inputs` may not either.
        return None if isinstance(value, float) and not math.isfinite(value) else value


def extract_clauses(polars: Any, predicate: Any,
                    schema: dict[str, Any]) -> tuple[Clause, ...]:
    try:
        root = Node(parse(predicate), lambda: predicate)
        return tuple(Translator(polars, schema).clauses(root))
    except (AttributeError, LookupError, RecursionError, TypeError, ValueError,
            polars.exceptions.PolarsError):
        return ()
