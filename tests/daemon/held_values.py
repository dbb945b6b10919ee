"""held_values.py: random sensor readings, and the alerts that they must raise.

The model knows no timers, restarts or queues: a value holds until the next known one,
and a rule fires when its condition has held for its duration.
"""

from __future__ import annotations

import math
import operator
import random
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import NamedTuple

STEP_S = 30  # of all timestamps; durations end between two steps
BATCH_S = 600
LEARNING_S = 3 * BATCH_S  # in which the recorder sees how a logger uploads
OPERATORS = {">": operator.gt, ">=": operator.ge, "<": operator.lt, "<=": operator.le,
             "=": operator.eq, "!=": operator.ne}
UNKNOWN = (None, "unavailable", "unknown", "nan")  # None: the row lacks the field
# The first value meets no rule.
VALUES = {"temp": (-19, -19, -17, -16, -15, -6, -6, -24, -25, -30),
          "door": ("closed", "closed", "open", "open", "tilted")}


class Row(NamedTuple):
    sent_s: int
    time_s: int
    value: int | str | None
    is_delayed: bool = False  # by more than the recorder can expect


class Change(NamedTuple):
    kind: str
    since_s: int | None  # the start of the excursion that fires
    due_s: int


@dataclass(frozen=True)
class Rule:
    name: str
    field: str
    operator: str
    limit: int | str
    duration_s: int
    clear: int | None = None

    def __str__(self) -> str:
        return (f"{self.name}: room*:{self.field}{{id=*}} {self.operator} {self.limit}"
                + f" for {self.duration_s}s" * (self.duration_s != 0)
                + f" clear {self.clear}" * (self.clear is not None))

    def predict(self, rows: list[Row], fired: Collection[int]) -> Iterator[Change]:
        """If the end of a short excursion is delayed, either outcome is right.

        Only then does it consult `fired`, the starts of the excursions that did fire.
        """
        meets = OPERATORS[self.operator]
        since_s, is_firing, newest_s = None, False, -math.inf
        for row in rows:
            if row.value in UNKNOWN or row.time_s < newest_s:
                continue
            newest_s = row.time_s
            if since_s is not None and not is_firing:
                due_s = since_s + self.duration_s
                is_excused = row.is_delayed and row.sent_s > due_s and since_s in fired
                if is_firing := row.time_s > due_s or is_excused:
                    yield Change("firing", since_s, due_s)
            if not meets(row.value, (is_firing and self.clear) or self.limit):
                if is_firing:
                    yield Change("recovered", None, row.time_s)
                since_s, is_firing = None, False
            elif since_s is None:
                since_s = row.time_s
        if since_s is not None and not is_firing:
            yield Change("firing", since_s, since_s + self.duration_s)


def draw_rules(chance: random.Random) -> list[Rule]:
    def duration_s() -> int:
        return chance.choice((0, 45, 135, 315, 315, 615, 1215))

    return [
        Rule("warm", "temp", chance.choice((">", ">=")), -15, duration_s(),
             chance.choice((None, -17))),
        Rule("cold", "temp", chance.choice(("<", "<=")), -25, duration_s(),
             chance.choice((None, -23))),
        Rule("ajar", "door", *chance.choice((("=", "open"), ("!=", "closed"))),
             duration_s()),
    ]


def draw_changes(chance: random.Random, field: str, span: range) -> list[Row]:
    """A device that sends each change at once, and sometimes an outdated row."""
    time_s = span.start
    rows = [Row(time_s, time_s, VALUES[field][0])]
    while (time_s := time_s + STEP_S * chance.choice((1, 2, 4, 10, 20, 60))) in span:
        if chance.random() < 0.2:
            rows.append(Row(time_s, time_s, chance.choice(UNKNOWN)))
            continue
        rows.append(Row(time_s, time_s, chance.choice(VALUES[field])))
        if chance.random() < 0.2:
            rows.append(Row(time_s + chance.choice((0, STEP_S)),
                            time_s - chance.choice((10, 400, 9010)),
                            chance.choice(VALUES[field])))
    return rows


def draw_backlogs(chance: random.Random, field: str, span: range) -> list[Row]:
    """A device that keeps its rows while its network is down."""
    rows = draw_changes(chance, field, span)
    for length_s in (300, 900, 5400):
        end_s = chance.randrange(span.start + length_s + STEP_S, span.stop, STEP_S)
        rows = [row._replace(sent_s=end_s, is_delayed=True)
                if 0 < end_s - row.sent_s <= length_s else row for row in rows]
    return rows


def draw_batches(chance: random.Random, field: str, span: range) -> list[Row]:
    """A logger that uploads its samples regularly. The first batches are normal."""
    rows, value = [], VALUES[field][0]
    for time_s in span[:: 2 * STEP_S]:
        if time_s > span.start + LEARNING_S and chance.random() < 0.2:
            value = chance.choice(UNKNOWN if chance.random() < 0.2 else VALUES[field])
        rows.append(Row(time_s - time_s % BATCH_S + BATCH_S, time_s, value))
    return rows
