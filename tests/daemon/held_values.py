"""held_values.py: random sensor readings, and the alerts that they must raise.

The model knows no timers, restarts or queues: a value holds until the next known one,
and a rule fires when its condition has held for its duration. The condition includes
the rule's schedule and its second series.
"""

from __future__ import annotations

import math
import operator
import random
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from datetime import datetime
from typing import NamedTuple
from zoneinfo import ZoneInfo

STEP_S = 30  # of all timestamps; durations end between two steps
BATCH_S = 600
LEARNING_S = 3 * BATCH_S  # in which the recorder sees how a logger uploads
ZONE = ZoneInfo("Asia/Tokyo")  # in which the readings cross midnight
DAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")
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
    kind: str  # firing, recovered, or ended if the value has not recovered
    since_s: int | None  # the start of the excursion that fires
    due_s: int


class Hours(NamedTuple):
    """Minutes after the local midnight with which `day` begins."""

    day: int
    start: int
    end: int

    def __str__(self) -> str:
        return f"{DAYS[self.day]} " + "-".join(
            f"{minute // 60 % 24:02}:{minute % 60:02}" for minute in self[1:])

    def covers(self, time_s: int) -> bool:
        local = datetime.fromtimestamp(time_s, ZONE)
        days = (local.weekday() - self.day) % 7
        return self.start <= (days * 24 + local.hour) * 60 + local.minute < self.end


@dataclass(frozen=True)
class Rule:
    name: str
    field: str
    operator: str
    limit: int | str
    duration_s: int
    clear: int | None = None
    clears_always: bool = False
    during: tuple[Hours, ...] = ()
    excepted: tuple[Hours, ...] = ()
    needs_closed_door: bool = False

    def __str__(self) -> str:
        return (f"{self.name}: room*:{self.field}{{id=*}} {self.operator} {self.limit}"
                + " and room_door:door = closed" * self.needs_closed_door
                + f" for {self.duration_s}s" * (self.duration_s != 0)
                + f" clear {self.clear}" * (self.clear is not None)
                + " always" * self.clears_always
                + "".join(f" during {hours}" for hours in self.during)
                + "".join(f" except {hours}" for hours in self.excepted))

    @property
    def is_gated(self) -> bool:
        return bool(self.during or self.excepted or self.needs_closed_door)

    def is_open(self, time_s: int, doors: list[Row]) -> bool:
        door = [row.value for row in doors if row.time_s <= time_s][-1:]
        return ((not self.during or any(hours.covers(time_s) for hours in self.during))
                and not any(hours.covers(time_s) for hours in self.excepted)
                and (not self.needs_closed_door or door == ["closed"]))

    def find_moments(self, rows: list[Row], doors: list[Row],
                     end_s: int) -> Iterator[tuple[Row, bool]]:
        """The samples, and the held value whenever the rule may open or close."""
        doors = list(keep_samples(doors))
        samples = list(keep_samples(rows))
        for row, next_s in zip(samples, [*(r.time_s for r in samples[1:]), end_s]):
            yield row, self.is_open(row.time_s, doors)
            if self.is_gated:
                for time_s in range(row.time_s // 10 * 10 + 10, next_s, 10):
                    yield Row(time_s, time_s, row.value), self.is_open(time_s, doors)

    def predict(self, rows: list[Row], fired: Collection[int], doors: list[Row] = (),
                end_s: int = 0) -> Iterator[Change]:
        """If the end of a short excursion is delayed, either outcome is right.

        Only then does it consult `fired`, the starts of the excursions that did fire.
        """
        meets = OPERATORS[self.operator]
        since_s, is_firing = None, False
        for row, is_open in self.find_moments(rows, doors, end_s):
            if since_s is not None and not is_firing:
                due_s = since_s + self.duration_s
                is_excused = row.is_delayed and row.sent_s > due_s and since_s in fired
                if is_firing := row.time_s > due_s or is_excused:
                    yield Change("firing", since_s, due_s)
            is_clearing = is_firing or (self.clears_always and since_s is not None)
            is_met = meets(row.value, (is_clearing and self.clear) or self.limit)
            if not (is_met and is_open):
                if is_firing:
                    yield Change("ended" if is_met else "recovered", None, row.time_s)
                since_s, is_firing = None, False
            elif since_s is None:
                since_s = row.time_s
        if since_s is not None and not is_firing:
            yield Change("firing", since_s, since_s + self.duration_s)

    def find_excursions(self, rows: list[Row], doors: list[Row],
                        end_s: int) -> list[range]:
        """With hindsight, when the order of arrival no longer matters."""
        rows, doors = (sorted(each, key=lambda r: r.time_s) for each in (rows, doors))
        return find_spans(self.predict(rows, (), doors, end_s), end_s)


def find_spans(changes: Iterable[Change], end_s: int) -> list[range]:
    times = [change.since_s or change.due_s for change in changes]
    return list(map(range, times[::2], [*times[1::2], end_s]))


def keep_samples(rows: list[Row]) -> Iterator[Row]:
    """The known values that are not older than one before."""
    newest_s = -math.inf
    for row in rows:
        if row.value not in UNKNOWN and row.time_s >= newest_s:
            newest_s = row.time_s
            yield row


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


def draw_business_rules(chance: random.Random) -> list[Rule]:
    """For readings from 21:00 on a Sunday, of which the last values hold on Monday."""
    def hours(*lengths: int) -> Hours:
        start = chance.randrange(21 * 60, 24 * 60)
        return Hours(chance.choice((6, 6, 6, 5)), start, start + chance.choice(lengths))

    warm, cold, ajar = draw_rules(chance)
    return [
        replace(warm, name="thaw", needs_closed_door=True,
                clears_always=warm.clear is not None),
        replace(cold, name="frost", excepted=(hours(5, 20), hours(20, 45))),
        replace(ajar, name="intruder", during=(hours(30, 90), hours(60, 200)),
                excepted=(hours(10),)),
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


def draw_repairs(chance: random.Random, field: str, span: range) -> list[Row]:
    """A radio sensor. Parity repairs its lost rows after later ones have arrived."""
    rows, lost, value = [], [], VALUES[field][0]
    for time_s in span[:: 2 * STEP_S]:
        if time_s > span.start + LEARNING_S and chance.random() < 0.2:
            value = chance.choice(VALUES[field])
        if time_s > span.start + LEARNING_S and chance.random() < 0.15:
            lost.append(Row(0, time_s, value))
            continue
        rows.append(Row(time_s, time_s, value))
        if chance.random() < 0.4:
            rows += [row._replace(sent_s=time_s) for row in lost]
            lost = []
    return rows


def draw_flaps(chance: random.Random, field: str, span: range) -> list[Row]:
    """A device whose value changes with nearly every row for hours."""
    start_s = chance.randrange(span.start + STEP_S, span.start + 3600, STEP_S)
    return [Row(span.start, span.start, VALUES[field][0]),
            *(Row(time_s, time_s, chance.choice(VALUES[field]))
              for time_s in range(start_s, span.stop, 2 * STEP_S))]
