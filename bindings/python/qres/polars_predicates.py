"""polars_predicates.py: extracts conditions from a polars predicate.

polars exposes the structure of an expression only as JSON, which may change between
versions. Anything that is not recognised gives no condition, and so prunes nothing.
"""

import json
import math
from typing import Any, Optional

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


class Node:
    """An expression with its kind, such as "Column", and the body of its JSON."""

    def __init__(self, expression: Any) -> None:
        self.expression = expression
        self.tree = json.loads(expression.meta.serialize(format="json"))
        self.body: Any
        self.kind, self.body = (next(iter(self.tree.items()))
                                if isinstance(self.tree, dict) else (self.tree, None))
        self.function = self.body["function"] if self.kind == "Function" else {}

    def inputs(self) -> list["Node"]:
        """The operands in their order, which `pop` does not promise."""
        found = [Node(one) for one in self.expression.meta.pop()]
        trees = ([self.body["left"], self.body["right"]] if self.kind == "BinaryExpr"
                 else [self.body["expr"]] if self.kind == "Cast"
                 else self.body["input"])
        return [found[[one.tree for one in found].index(tree)] for tree in trees]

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
                                self.evaluate(left))
        return self.compare(left, OPERATORS[operator], self.evaluate(right))

    def test(self, test: Any, first: Node, *others: Node) -> list[Clause]:
        if isinstance(test, str):
            found = {"IsNull": "null", "IsNotNull": "not null", "Not": "=="}.get(test)
            is_known = first.kind == "Column" and found is not None
            return [(Condition(first.body, str(found), 0),)] if is_known else []
        if "IsBetween" in test:
            closed = test["IsBetween"]["closed"]
            return (self.compare(first, ">" if closed in ("Right", "None") else ">=",
                                 self.evaluate(others[0]))
                    + self.compare(first, "<" if closed in ("Left", "None") else "<=",
                                   self.evaluate(others[1])))
        return self.member(first, self.evaluate(others[0])) if "IsIn" in test else []

    def member(self, column: Node, constant: Any) -> list[Clause]:
        values = constant[0] if constant is not None else None
        if not isinstance(values, self.polars.Series) or len(values) > ALTERNATIVES_MAX:
            return []
        found: list[Clause] = [()]
        for i in range(len(values)):
            found = either(found, self.compare(column, "==", values.slice(i, 1)))
        return found

    def evaluate(self, node: Node) -> Any:
        """A series with the value of a constant, or None."""
        return (self.polars.select(node.expression).to_series() if node.is_constant()
                else None)

    def compare(self, column: Node, comparison: str, constant: Any) -> list[Clause]:
        value = None if constant is None else self.value(constant)
        if value is None:
            return []
        if column.kind != "Column":
            return self.compare_rounded(column, comparison, value)
        polars, dtype = self.polars, self.schema[column.body]
        if dtype in (polars.Categorical, polars.Enum):  # they have their own order
            is_exact = comparison in ("==", "!=")
        else:
            is_exact = dtype == constant.dtype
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
        return tuple(Translator(polars, schema).clauses(Node(predicate)))
    except (AttributeError, LookupError, RecursionError, TypeError, ValueError,
            polars.exceptions.PolarsError):
        return ()
